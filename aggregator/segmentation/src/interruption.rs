//! Judges the calls that have gone unanswered since rules were deployed: a cut of care, an attempt, or an outage.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::DeviceId;
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::{
    Deployment, Direction, Entry, Peer, Ports, Prefix, Protocol, Verdict,
};
use wardmesh_inventory::host_kinds::{is_care_host, is_office_host, is_proxy};
use wardmesh_inventory::services::administration;
use wardmesh_inventory::summary::built_in;

use crate::addresses::AddressSet;
use crate::deployed::Deployed;
use crate::ipv6::Cover;
use crate::needs::{self, Need, has_alarms};
use crate::outage;
use crate::roles::Derived;
use crate::ruleset::{addresses_of, effective_entries};
use crate::selection::may_be_equipment;
use crate::services::next_ports;
use crate::site::{Devices, Site};
use crate::traffic::{Conversation, History};

/// A peer that tries at most this many ports is not scanning, however many devices it calls.
const OWN_PORTS_MAX: usize = 2;

/// A caller's subnet counts as one of peers if at least one in this many of its hosts is a peer.
const HOSTS_FOR_EACH_PEER_MAX: usize = 4;

/// The reason to take a blocked call for care, the strongest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Ground {
    CareHost,
    UsedByClass,
    NeededByClass,
    UsedByNeighbours,
    WorkedBefore,
}

impl Ground {
    pub(super) const fn text(self) -> &'static str {
        match self {
            Self::CareHost => "the peer is a care host",
            Self::UsedByClass => "the devices use this service with other hosts",
            Self::NeededByClass => "such devices may need this service",
            Self::UsedByNeighbours => "the peer's network uses this service or these devices",
            Self::WorkedBefore => "it worked before the rules, and the host may be equipment",
        }
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Outcome {
    /// The rules block care.
    Cut(Ground),
    Scan,
    /// Maintenance, or a care host's attempt at administration.
    Attempt,
    /// The rules block a stranger, or a computer at a covered address.
    Stopped,
    /// The rules allow it, and the server has stopped answering.
    Outage,
    /// The same, too briefly to tell from a lost packet or a restart.
    Waiting,
}

pub(super) struct Call<'a> {
    pub(super) conversation: &'a Conversation,
    /// The entry that is meant to allow it.
    allowing: Option<Entry>,
    /// The deployed entry that drops it.
    pub(super) blocking: Option<Entry>,
    pub(super) outcome: Outcome,
}

/// The server that a device's own call is for. An answer from any host of it ends an outage.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Server {
    /// The name or role of the entry with this index.
    Entry(usize),
    /// A TCP port of the care hosts, which no entry names.
    Port(u16),
}

/// The time of a conversation's last answer. A one-way mirror shows none, but a client sends data only after one.
fn last_answer(one: &Conversation, is_two_way: bool) -> Timestamp {
    if one.answered && !is_two_way { one.totals.last } else { one.totals.last_reply }
}

/// The calls under one deployment to which nothing came back. A reset has passed the rules, which drop silently.
pub(super) fn unanswered<'a>(deployed: &Deployed, history: &'a History<'_>) -> Vec<Call<'a>> {
    let deployment = &deployed.deployment;
    let site = history.site;
    let rules = deployed.rules();
    let with_ipv6 = deployed.with_ipv6(site, Cover::Mac);
    let is_silent = |one: &Conversation| {
        let is_covered = rules.devices.contains(one.address)
            || one.address.is_ipv6() && with_ipv6.contains(&one.device);
        // Only routers get a network policy's rules.
        let is_local =
            || history.networks().is_some() && site.share_subnet(one.address, one.peer.ip);
        one.totals.last_silent > deployment.at && is_covered && !is_local()
    };
    let blocker =
        |one: &Conversation| rules.blocker(one.direction, one.peer.ip, one.protocol, one.port);
    let silent: Vec<_> = history.conversations.iter().filter(|one| is_silent(one)).collect();
    if silent.is_empty() {
        return Vec::new();
    }
    let failed: Vec<_> = silent.iter().copied().filter(|one| !one.answered).collect();
    let judge = Judge::new(deployed, history, &failed);
    let entries = effective_entries(deployed.definition(), true);
    let server_of = |one: &Conversation| {
        let named = meant_for(&entries, deployment, one).map(Server::Entry);
        named.or_else(|| judge.is_vital(one).then_some(Server::Port(one.port)))
    };
    let callers: BTreeSet<_> = silent.iter().map(|one| one.device).collect();
    let mut by_server = BTreeMap::<(DeviceId, Server), Vec<_>>::new();
    for one in history.conversations.iter().filter(|one| callers.contains(&one.device)) {
        if let Some(server) = server_of(one).filter(|_| !one.is_bystander) {
            by_server.entry((one.device, server)).or_default().push(one);
        }
    }
    let working = history.conversations.iter().filter(|one| one.answered && one.is_outbound());
    let working: BTreeSet<_> = working.map(|one| (one.peer.ip, one.service())).collect();
    // A server that has never answered anybody is a stale setting, and the rules are not its cause.
    let is_known = |one: &Conversation| working.contains(&(one.peer.ip, one.service()));

    let calls = silent.into_iter().filter_map(|one| {
        let server = server_of(one);
        let all = server.and_then(|server| by_server.get(&(one.device, server)));
        let all = all.map_or(&[][..], Vec::as_slice);
        let is_two_way =
            all.iter().any(|one| one.answered && one.totals.last_reply > Timestamp::EPOCH);
        let answered_at =
            all.iter().map(|one| last_answer(one, is_two_way)).max().unwrap_or_default();
        let was_answered = all.iter().any(|one| one.answered);
        // Some UDP services never answer.
        let is_waiting =
            answered_at < one.totals.last_silent && (was_answered || one.protocol == Protocol::TCP);
        let allowing = match server {
            Some(Server::Entry(at)) if is_waiting => Some(entries[at].clone()),
            _ => None,
        };
        let blocking = blocker(one).cloned();
        let outcome = match &blocking {
            Some(_) if one.answered => return None,
            Some(_) => judge.outcome(one, allowing.is_some()),
            None if all.is_empty() || !is_waiting || !is_known(one) => return None,
            None => {
                let allowed = all
                    .iter()
                    .filter(|one| is_silent(one) && is_known(one) && blocker(one).is_none());
                let silences = allowed.map(|one| &one.totals.silences);
                let interval = all.iter().filter_map(|one| one.totals.interval).min();
                match outage::is_lasting(silences, answered_at.max(deployment.at), interval) {
                    true => Outcome::Outage,
                    false => Outcome::Waiting,
                }
            }
        };
        Some(Call { conversation: one, allowing, blocking, outcome })
    });
    calls.collect()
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

/// Whether a device has alarms or is life support.
pub(super) fn is_vital(site: &Site, device: DeviceId) -> bool {
    site.host(device).is_some_and(|host| has_alarms(built_in(), host))
        || site.has_life_support(built_in(), [device])
}

/// Whether a call logs on to a device, or reaches another of its closed ports from outside care.
fn is_maintenance(call: &Conversation, is_care: bool) -> bool {
    !call.is_outbound()
        && administration::is_listed(call.direction, call.protocol, call.port)
        && (!is_care || administration::is_logon(call.protocol, call.port))
}

/// The facts by which a blocked call is judged.
struct Judge<'h> {
    history: &'h History<'h>,
    /// The care networks and hosts at the approval.
    care: AddressSet,
    /// The hosts of the policy's own roles.
    known: AddressSet,
    guests: AddressSet,
    /// A patch or block is meant to stop strangers on the services that the devices use.
    is_patch: bool,
    /// The services that the devices have used.
    used: BTreeSet<(Direction, Protocol, Ports)>,
    /// The internal hosts with which they have used any, by subnet.
    peers: BTreeMap<Prefix, BTreeSet<IpAddr>>,
    /// The peers and ports that worked before the rules with hosts that may be equipment.
    worked: BTreeSet<(Direction, IpAddr, u16)>,
    /// Also those that were answered with `not-needed`, because an answer can be wrong.
    needs: Vec<&'static Need>,
    /// The devices with alarms or life support.
    vital: Devices,
    /// The ports on which each caller got no answer.
    tried: BTreeMap<IpAddr, BTreeSet<u16>>,
}

impl<'h> Judge<'h> {
    fn new(deployed: &Deployed, history: &'h History<'h>, silent: &[&Conversation]) -> Self {
        let resolution = &deployed.deployment.resolution;
        let roles = deployed.definition().entries.iter().filter(|one| {
            let is_wide = matches!(
                Derived::of(&one.peer),
                Some(Derived::Care | Derived::Multicast | Derived::WebNetworks(..))
            );
            one.action == Verdict::Allow && matches!(one.peer, Peer::Role(_)) && !is_wide
        });
        let is_policy = deployed.policy.content.target.is_policy();
        let mut tried = BTreeMap::<_, BTreeSet<_>>::new();
        silent.iter().for_each(|one| _ = tried.entry(one.source()).or_default().insert(one.port));
        // A blocked datagram is no precedent for the next.
        let uses = || {
            history
                .trusted()
                .filter(|one| one.answered || one.totals.first <= deployed.deployment.at)
        };
        let mut peers = BTreeMap::<_, BTreeSet<_>>::new();
        for one in uses().filter(|one| one.is_clinical() && !one.peer.external) {
            peers.entry(history.site.subnet_of(one.peer_ip())).or_default().insert(one.peer_ip());
        }
        let worked = history
            .conversations
            .iter()
            .filter(|one| one.totals.first <= deployed.deployment.at && history.may_be_care(one));
        Self {
            history,
            worked: worked.map(|one| (one.direction, one.peer_ip(), one.port)).collect(),
            care: addresses_of(&Derived::Care.peer(), resolution),
            known: roles
                .filter_map(|one| resolution.peers.get(&one.peer))
                .flatten()
                .copied()
                .collect(),
            is_patch: !is_policy,
            guests: history.site.zoned(&["guest"]),
            used: uses().map(|one| (one.direction, one.protocol, next_ports(one))).collect(),
            peers,
            needs: needs::applying(built_in(), history),
            vital: history
                .subjects
                .iter()
                .copied()
                .filter(|id| is_policy && is_vital(history.site, *id))
                .collect(),
            tried,
        }
    }

    /// `is_meant` tells whether an entry is for this service, but lacks the peer.
    fn outcome(&self, call: &Conversation, is_meant: bool) -> Outcome {
        let is_care = self.is_care(call);
        let ground = self.ground(call, is_care).or(is_meant.then_some(Ground::UsedByClass));
        // A ward's computer may show the record. One that has only inherited an address is named by `policy-drift`.
        let is_in_ward = self.history.networks().is_some();
        let has_worked = self.worked.contains(&(call.direction, call.peer_ip(), call.port))
            && may_be_equipment(self.history.site, call.device);
        match ground {
            Some(Ground::CareHost) if call.is_bystander && is_in_ward && !self.is_scan(call) => {
                Outcome::Cut(Ground::CareHost)
            }
            _ if has_worked && !self.is_scan(call) => Outcome::Cut(Ground::WorkedBefore),
            _ if call.is_bystander => Outcome::Stopped,
            None if !is_care => Outcome::Stopped,
            _ if self.is_scan(call) => Outcome::Scan,
            Some(Ground::CareHost) => Outcome::Cut(Ground::CareHost),
            Some(ground) if !is_maintenance(call, is_care) => Outcome::Cut(ground),
            _ => Outcome::Attempt,
        }
    }

    /// Whether a call goes from a device with alarms or life support to a care host.
    fn is_vital(&self, call: &Conversation) -> bool {
        let site = self.history.site;
        call.is_outbound()
            && call.protocol == Protocol::TCP
            && self.vital.contains(&call.device)
            && self.is_care(call)
            && !site.share_subnet(call.address, call.peer.ip)
    }

    fn ground(&self, call: &Conversation, is_care: bool) -> Option<Ground> {
        let is_known = self.known.contains(call.peer.ip);
        let is_listed = administration::is_listed(call.direction, call.protocol, call.port);
        let is_web = administration::find(call.direction, call.protocol, call.port)
            .is_some_and(|service| service.own_servers);
        let is_outsider =
            !call.is_outbound() && (call.peer.external || self.guests.contains(call.peer.ip));
        let is_proxy = self.history.site.holder(call.peer.ip).is_some_and(is_proxy);
        Some(match () {
            () if is_care && (!is_listed || is_web && is_known) && !is_proxy => Ground::CareHost,
            () if self.is_patch => return None,
            () if self.used.contains(&(call.direction, call.protocol, next_ports(call))) => {
                Ground::UsedByClass
            }
            () if is_outsider => return None,
            () if self.needs.iter().any(|need| need.explains(call)) => Ground::NeededByClass,
            () if !is_listed && self.is_usual_there(call) => Ground::UsedByNeighbours,
            () if (!is_listed || is_web) && self.is_beside_a_peer(call) => Ground::UsedByNeighbours,
            () => return None,
        })
    }

    fn is_care(&self, call: &Conversation) -> bool {
        let site = self.history.site;
        let host = call.peer.device.and_then(|id| site.host(id));
        host.is_some_and(|one| is_care_host(one) && site.has_standing(one))
            || self.known.contains(call.peer.ip)
            || self.care.contains(call.peer.ip) && !host.is_some_and(is_office_host)
    }

    /// Whether the devices have peers in the peer's subnet. One viewer among many computers says nothing about their calls.
    fn is_beside_a_peer(&self, call: &Conversation) -> bool {
        let site = self.history.site;
        let subnet = site.subnet_of(call.peer.ip);
        let hosts = || site.holders.range(subnet.0.network()..=subnet.0.broadcast()).count();
        self.peers.get(&subnet).is_some_and(|peers| {
            call.is_outbound() || peers.len() * HOSTS_FOR_EACH_PEER_MAX >= hosts()
        })
    }

    /// Whether a host of the peer's subnet has had the peer's part in this service before.
    fn is_usual_there(&self, call: &Conversation) -> bool {
        let transport = match call.protocol {
            Protocol::TCP => Transport::Tcp,
            Protocol::UDP => Transport::Udp,
            _ => return false,
        };
        let site = self.history.site;
        let Prefix(subnet) = site.subnet_of(call.peer.ip);
        let held = site.holders.range(subnet.network()..=subnet.broadcast());
        let hosts = held.filter_map(|(_, id)| site.host(*id)).filter(|host| !host.router);
        let mut services = hosts.flat_map(|host| &host.services);
        services.any(|one| {
            (one.transport, one.port) == (transport, Some(call.port))
                && one.serves == call.is_outbound()
                && one.first_seen < call.totals.first
        })
    }

    fn is_scan(&self, call: &Conversation) -> bool {
        let source = call.source();
        let is_suspect = self.history.scanners.contains(&source)
            || self.history.site.suspicions.is_attacker(source);
        // A server or a desk that is cut off from all its devices looks like a scanner.
        let is_familiar = self.known.contains(call.peer.ip)
            || self.is_beside_a_peer(call)
                && !administration::is_ransomware_path(call.protocol, call.port);
        let has_few_ports = self.tried.get(&source).is_none_or(|all| all.len() <= OWN_PORTS_MAX);
        is_suspect && !(is_familiar && has_few_ports)
    }
}

impl Call<'_> {
    pub(super) const fn is_cut(&self) -> bool {
        matches!(self.outcome, Outcome::Cut(_))
    }

    /// Whether it may be an attack although nothing answered: a scan, or administration that is not clearly care.
    pub(super) fn is_attempt(&self) -> bool {
        let one = self.conversation;
        match self.outcome {
            Outcome::Scan | Outcome::Attempt => true,
            Outcome::Cut(Ground::CareHost) => false,
            Outcome::Cut(_) => administration::is_listed(one.direction, one.protocol, one.port),
            Outcome::Stopped | Outcome::Outage | Outcome::Waiting => false,
        }
    }

    /// Whether it belongs in a `policy-interruption` finding.
    pub(super) fn is_interruption(&self) -> bool {
        self.is_cut() || self.outcome == Outcome::Outage
    }

    /// The rule that most likely stops the call.
    pub(super) fn likely_rule(&self) -> String {
        match (&self.blocking, &self.allowing) {
            (Some(entry), Some(allowing)) => format!(
                "'{entry}', because {} is not among the addresses of '{allowing}'",
                self.conversation.peer.ip
            ),
            (Some(entry), None) => format!("'{entry}', because no earlier entry allows it"),
            (None, Some(allowing)) => format!(
                "none as exported: '{allowing}' lets it pass, so check the server and the loaded rules"
            ),
            (None, None) => {
                "none as exported: the level lets it pass, so check the server and the loaded rules"
                    .to_owned()
            }
        }
    }
}
