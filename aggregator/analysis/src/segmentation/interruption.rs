//! Finds the calls that have gone unanswered since rules were deployed, and tells an interruption of care from an attempt.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_domain::state::profile::Category;
use wardmesh_domain::state::segmentation::{
    Definition, Deployment, Direction, Entry, Peer, Protocol, Verdict,
};

use super::addresses::AddressSet;
use super::administration;
use super::care::{is_care_device, is_office_host};
use super::roles::Derived;
use super::ruleset::{Ruleset, addresses_of, effective_entries};
use super::traffic::{Conversation, History};

/// A peer that tries at most this many ports is not scanning, however many devices it calls.
const OWN_PORTS_MAX: usize = 2;

pub(super) struct Interruption<'a> {
    pub(super) call: &'a Conversation,
    /// The entry that is meant to allow it.
    allowing: Option<Entry>,
    /// The deployed entry that drops it.
    pub(super) blocking: Option<Entry>,
    /// It is blocked, and its peer is a care host or one that the policy allows.
    pub(super) is_cut: bool,
}

/// The unanswered calls under one deployment.
#[derive(Default)]
pub(super) struct Calls<'a> {
    pub(super) interrupted: Vec<Interruption<'a>>,
    /// Scans and attempts at administration between a device and a care host.
    pub(super) attempts: Vec<&'a Conversation>,
}

impl<'a> Calls<'a> {
    pub(super) fn under(
        definition: &Definition,
        deployment: &Deployment,
        history: &'a History<'_>,
    ) -> Self {
        let (rules, entries) =
            (Ruleset::new(definition, &deployment.resolution), effective_entries(definition, true));
        let mut answered_at = BTreeMap::new();
        for one in history.conversations.iter().filter(|one| one.answered && one.is_outbound()) {
            let latest = answered_at
                .entry((one.device, meant_for(&entries, deployment, one)))
                .or_insert(one.totals.last);
            *latest = one.totals.last.max(*latest);
        }
        let unanswered: Vec<_> = (history.conversations.iter())
            .filter(|one| {
                !one.answered
                    && one.totals.last > deployment.at
                    && rules.devices.contains(one.address)
            })
            .collect();
        let (peers, mut calls) =
            (Peers::new(definition, deployment, history, &unanswered), Self::default());
        for call in unanswered {
            let blocking =
                rules.blocker(call.direction, call.peer.ip, call.protocol, call.port).cloned();
            let is_with_care = blocking.is_some() && peers.is_care(call);
            let is_cut = is_with_care && !peers.is_attempt(call);
            let allowing = meant_for(&entries, deployment, call).filter(|at| {
                match answered_at.get(&(call.device, Some(*at))) {
                    Some(latest) => *latest < call.totals.last,
                    // Some UDP services never answer.
                    None => call.protocol == Protocol::TCP,
                }
            });
            if is_cut || allowing.is_some() {
                calls.interrupted.push(Interruption {
                    call,
                    allowing: allowing.map(|at| entries[at].clone()),
                    blocking,
                    is_cut,
                });
            } else if is_with_care {
                calls.attempts.push(call);
            }
        }
        calls
    }
}

/// The index of the entry whose name or role a device's own call is meant for.
fn meant_for(entries: &[Entry], deployment: &Deployment, one: &Conversation) -> Option<usize> {
    let is_meant = |entry: &Entry| match &entry.peer {
        Peer::Name(name) => one.totals.names.contains(name.as_str()),
        // The wide roles hold hosts that may never have answered.
        peer if Derived::of(peer).is_some() => false,
        // A range of ports says nothing about the role of an unknown host.
        Peer::Role(_) => {
            deployment
                .resolution
                .peers
                .get(&entry.peer)
                .into_iter()
                .flatten()
                .any(|prefix| prefix.0.contains(&one.peer.ip))
                || !one.peer.external && entry.ports.is_some_and(|ports| ports.first == ports.last)
        }
        _ => false,
    };
    let is_call = one.is_outbound() && one.protocol.has_ports();
    entries.iter().position(|entry| {
        is_call
            && entry.action == Verdict::Allow
            && entry.covers(Direction::Outbound, one.protocol, one.port)
            && is_meant(entry)
    })
}

/// The standing of the hosts at the other end.
struct Peers<'h> {
    history: &'h History<'h>,
    /// The care networks and hosts at the approval.
    care: AddressSet,
    /// The hosts of the policy's own roles.
    known: AddressSet,
    /// The ports on which each caller got no answer.
    tried: BTreeMap<IpAddr, BTreeSet<u16>>,
}

impl<'h> Peers<'h> {
    fn new(
        definition: &Definition,
        deployment: &Deployment,
        history: &'h History<'h>,
        unanswered: &[&Conversation],
    ) -> Self {
        let roles = definition
            .entries
            .iter()
            .filter(|one| one.action == Verdict::Allow && matches!(one.peer, Peer::Role(_)));
        let roles = roles.filter(|one| {
            !matches!(Derived::of(&one.peer), Some(Derived::Care | Derived::Multicast))
        });
        let mut tried = BTreeMap::<_, BTreeSet<_>>::new();
        unanswered
            .iter()
            .for_each(|one| _ = tried.entry(one.source()).or_default().insert(one.port));
        Self {
            history,
            care: addresses_of(&Derived::Care.peer(), &deployment.resolution),
            known: roles
                .filter_map(|one| deployment.resolution.peers.get(&one.peer))
                .flatten()
                .copied()
                .collect(),
            tried,
        }
    }

    fn is_care(&self, call: &Conversation) -> bool {
        let (site, ip) = (self.history.site, call.peer.ip);
        let host = call.peer.device.and_then(|id| site.host(id));
        let is_medical = host.is_some_and(|one| {
            is_care_device(one)
                || one.category() == Some(Category::Medical) && site.has_standing(one)
        });
        is_medical
            || self.known.contains(ip)
            || self.care.contains(ip) && !host.is_some_and(is_office_host)
    }

    fn is_attempt(&self, call: &Conversation) -> bool {
        let (source, is_known) = (call.source(), self.known.contains(call.peer.ip));
        let is_suspect = self.history.scanners.contains(&source)
            || self.history.site.suspicions.is_attacker(source);
        // A server that is cut off from all its devices looks like a scanner.
        let is_scan = is_suspect
            && (!is_known
                || self.tried.get(&source).is_some_and(|ports| ports.len() > OWN_PORTS_MAX));
        is_scan
            || administration::find(call.direction, call.protocol, call.port)
                .is_some_and(|service| !(service.own_servers && is_known))
    }
}

impl Interruption<'_> {
    /// The rule that most likely stops the call.
    pub(super) fn likely_rule(&self) -> String {
        match (&self.blocking, &self.allowing) {
            (Some(entry), Some(allowing)) => format!(
                "'{entry}', because {} is not among the addresses of '{allowing}'",
                self.call.peer.ip
            ),
            (Some(entry), None) => format!("'{entry}', because no earlier entry allows it"),
            (None, allowing) => {
                let allowing = allowing.as_ref().map(ToString::to_string).unwrap_or_default();
                format!(
                    "none as exported: '{allowing}' lets it pass, so check the server and the loaded rules"
                )
            }
        }
    }
}
