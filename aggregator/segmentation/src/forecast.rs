//! What a replay of the history cannot prove: the next connection may differ from all earlier ones.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::ServiceSeen;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Peer, Protocol, Resolution, Verdict,
};

use crate::answers::{internet_calls, moving_names};
use crate::learn::add_entries;
use crate::level::Level;
use crate::patch;
use crate::resolve::resolve;
use crate::roles::Derived;
use crate::ruleset::Ruleset;
use crate::services::EPHEMERAL;
use crate::traffic::{Conversation, History, span};
use crate::warnings::{Kind, Warning};

#[derive(Clone, Debug, Default)]
pub struct Forecast {
    /// The end of the earlier half of the history, from which a trial policy was learned.
    pub learned_until: Option<Timestamp>,
    /// The flows of the later half that the trial policy would have blocked.
    pub blocked: u64,
    pub risks: Vec<Warning>,
}

/// A block has no forecast: it names the one host that it stops.
pub(super) fn forecast(policy: &Draft, resolution: &Resolution, history: &History<'_>) -> Forecast {
    if policy.target.finding.is_some() || history.conversations.is_empty() {
        return Forecast::default();
    }
    let rules = Ruleset::new(&policy.definition, resolution);
    let middle =
        span(&history.conversations).map(|(first, last)| first.plus(last.since(first) / 2));
    let later = middle.map(|middle| held_out(policy, history, middle)).unwrap_or_default();
    let blocked = later.iter().map(|one| one.totals.flows).sum();
    // A network policy has no rules for switch ports.
    let unseen = match history.networks() {
        Some(_) => BTreeSet::new(),
        None => history.site.unseen_subnets(&rules),
    };
    let risks = [
        Kind::NewTraffic(blocked)
            .about(BTreeSet::from_iter(later.iter().map(|one| one.describe()))),
        Kind::MovingAddress.about(moving_addresses(&policy.definition, history)),
        Kind::LeasedPeers.about(leased_peers(&rules, resolution, history)),
        Kind::UnseenPath.about(unseen),
        Kind::OtherSites.about(needs_elsewhere(&rules, history)),
    ];
    Forecast { learned_until: middle, blocked, risks: risks.into_iter().flatten().collect() }
}

/// The conversations that began after a time, and that rules from the earlier ones would block.
fn held_out<'a>(
    policy: &Draft,
    history: &'a History<'_>,
    middle: Timestamp,
) -> Vec<&'a Conversation> {
    let earlier = [history.until(middle)];
    let mut trial = Definition::default();
    match policy.target.is_policy() {
        true => {
            add_entries(&mut trial, &earlier, |_, _| true);
            Level::of(&policy.definition).apply(&mut trial);
        }
        false => {
            let denials =
                policy.definition.entries.iter().filter(|entry| entry.action == Verdict::Deny);
            trial = Definition { entries: denials.cloned().collect(), ..trial };
            patch::admit_known_peers(&mut trial, &earlier);
        }
    }
    // A name's new address is a risk of its own.
    let mut resolution = resolve(&trial, history).0;
    for (peer, prefixes) in &mut resolution.peers {
        if let Some(role) = Derived::of(peer).filter(|one| !matches!(one, Derived::WebNetworks(..)))
        {
            *prefixes = role.addresses(&earlier[0]).into_iter().collect();
        }
    }
    let rules = Ruleset::new(&trial, &resolution);
    let later = history.trusted().filter(|one| {
        one.totals.first > middle && (one.answered || one.direction == Direction::Outbound)
    });
    later
        .filter(|one| rules.blocker(one.direction, one.peer_ip(), one.protocol, one.port).is_some())
        .collect()
}

/// The peers that use DHCP, and whose traffic would be blocked at another address of their subnet.
fn leased_peers(
    rules: &Ruleset,
    resolution: &Resolution,
    history: &History<'_>,
) -> BTreeSet<String> {
    let site = history.site;
    let by_address = history.trusted().filter(|one| {
        // No host has the address of its network.
        let elsewhere = site.subnet_of(one.peer_ip()).0.network();
        resolution.owners.contains_key(&one.peer_ip())
            && rules.blocker(one.direction, elsewhere, one.protocol, one.port).is_some()
    });
    let peers: BTreeSet<_> = by_address.map(|one| one.peer_ip()).collect();
    peers.into_iter().filter(|ip| site.is_leased(*ip)).map(|ip| ip.to_string()).collect()
}

/// Allowed external names that had several addresses, and allowed external servers without a name.
fn moving_addresses(definition: &Definition, history: &History<'_>) -> BTreeSet<String> {
    let names = moving_names(definition, history).into_iter();
    let named = names.map(|(name, one)| format!("{name} ({} addresses)", one.addresses.len()));
    let nameless = internet_calls(definition, history).filter_map(|(one, entry)| {
        let is_by_address = entry.peer == Peer::Network(one.peer.ip.into());
        (is_by_address && one.protocol == Protocol::TCP)
            .then(|| format!("{} (no name)", entry.peer))
    });
    named.chain(nameless).collect()
}

/// The services that most units of a model use at another site, and that the rules allow with no host here.
fn needs_elsewhere(rules: &Ruleset, history: &History<'_>) -> BTreeSet<String> {
    let models: BTreeSet<_> =
        history.subjects.iter().filter_map(|id| history.site.value(*id, Field::Model)).collect();
    let mut needs = BTreeSet::new();
    for other in history.others.iter().filter(|other| other.id != history.site.id) {
        let mut by_model = BTreeMap::<_, (usize, BTreeMap<_, usize>)>::new();
        for device in
            other.hosts.values().map(|host| &host.device).filter(|device| device.sites.len() == 1)
        {
            let Some(model) = device.value(Field::Model).filter(|model| models.contains(model))
            else {
                continue;
            };
            let (units, users) = by_model.entry(model).or_default();
            *units += 1;
            BTreeSet::from_iter(device.services.iter().filter_map(need))
                .into_iter()
                .for_each(|one| *users.entry(one).or_default() += 1);
        }
        let common = by_model
            .values()
            .flat_map(|(units, users)| users.iter().filter(move |(_, count)| 2 * **count > *units));
        needs.extend(common.map(|(service, _)| *service));
    }
    needs.retain(|(direction, protocol, port)| !rules.has_peers_for(*direction, *protocol, *port));
    needs
        .iter()
        .map(|(direction, protocol, port)| format!("{direction} {protocol} {port}"))
        .collect()
}

fn need(seen: &ServiceSeen) -> Option<(Direction, Protocol, u16)> {
    let protocol = match seen.transport {
        Transport::Tcp => Protocol::TCP,
        Transport::Udp => Protocol::UDP,
        _ => return None,
    };
    let direction = if seen.serves { Direction::Inbound } else { Direction::Outbound };
    Some((direction, protocol, seen.port.filter(|port| !EPHEMERAL.contains(*port))?))
}
