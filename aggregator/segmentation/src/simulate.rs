//! Replays a site's recorded traffic against one revision.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_domain::state::resources::segmentation::{
    Direction, Entry, Resolution, Revision, Simulation,
};
use wardmesh_inventory::classify::Knowledge;

use crate::forecast::{Forecast, forecast};
use crate::ipv6::Cover;
use crate::resolve::{left_out, resolve};
use crate::review::Review;
use crate::roles::Derived;
use crate::ruleset::Ruleset;
use crate::traffic::{Conversation, History};
use crate::{sample, stamp};

/// Longer than a weekend.
const STALE: Duration = Duration::from_hours(4 * 24);

/// Names the devices that have been seen long after their last flow.
fn stale(history: &History<'_>) -> Option<String> {
    let mut latest = BTreeMap::new();
    for one in &history.conversations {
        let last = latest.entry(one.device).or_insert((one.totals.last, one.address));
        *last = (one.totals.last, one.address).max(*last);
    }
    latest.retain(|id, (last, _)| {
        history.site.hosts.get(id).is_some_and(|host| host.device.last_seen.since(*last) > STALE)
    });
    let devices = latest.values().map(|(last, ip)| format!("{ip} ({:.10})", last.to_string()));
    (!latest.is_empty()).then(|| format!("These devices at {} were seen for days after their last simulated flow, so their needs may have changed: {}.", history.site.id, sample(devices)))
}

pub struct Simulated<'a> {
    /// The result to record.
    pub simulation: Simulation,
    pub forecast: Forecast,
    /// `None` for a patch or a block.
    pub review: Option<Review>,
    /// The warnings about the recorded traffic and the addresses, which have no type.
    pub limits: Vec<String>,
    /// Each blocked conversation with the entry that blocks it, answered ones first.
    pub blocked: Vec<(&'a Conversation, Entry)>,
}

/// Simulates a revision with today's addresses, or again with the `recorded` ones of an earlier simulation.
pub fn simulate<'a>(
    policy: &Revision,
    history: &'a History<'_>,
    knowledge: &Knowledge,
    recorded: Option<&Resolution>,
    cover: Cover,
) -> Simulated<'a> {
    let site = history.site;
    let definition = &policy.content.definition;
    let (current, notes) = resolve(definition, history);
    let mut resolution = recorded.cloned().unwrap_or(current);
    let (flows, blocked) = replay(&Ruleset::new(definition, &resolution), history);
    let mut forecast = forecast(&policy.content, &resolution, history);
    let is_policy = policy.content.target.is_policy();
    let review = is_policy.then(|| Review::of(knowledge, definition, &resolution, history, cover));
    forecast.risks.extend(review.iter().filter(|_| flows > 0).flat_map(Review::risks));

    let mut limits = [history.blind_spots(), notes].concat();
    limits.extend(stale(history));
    let missing = left_out(&history.subjects, &resolution, site);
    if !missing.is_empty() {
        limits.push(format!("Left out of exports at {}: {}.", site.id, sample(missing)));
    }
    let working = || blocked.iter().map(|(one, _)| *one).filter(|one| one.answered);
    let mut warnings = Vec::from_iter(working().next().map(|_| {
        format!(
            "The rules would have blocked {} answered flows at {}: {}.",
            working().map(|one| one.totals.flows).sum::<u64>(),
            site.id,
            sample(working().map(Conversation::describe))
        )
    }));
    let typed = forecast.risks.iter().chain(review.iter().flat_map(|one| &one.warnings));
    warnings.extend(typed.map(|warning| warning.sentence(&site.id)));
    warnings.extend(limits.iter().cloned());
    // The monitor tells an interruption of care by these addresses, at every level.
    if policy.content.target.finding.is_none() {
        resolution
            .peers
            .entry(Derived::Care.peer())
            .or_insert_with(|| Derived::Care.addresses(history).into_iter().collect());
    }
    resolution.record_igmp();
    stamp::mark(&mut resolution);
    // Blocking a peer interrupts that peer too.
    let peers = working().filter_map(|one| one.peer.device);
    let simulation = Simulation {
        revision: policy.number,
        // A ventilator may join a network tomorrow.
        life_support: history.networks().is_some()
            || site.has_life_support(knowledge, history.subjects.iter().copied().chain(peers)),
        blocked: blocked.iter().map(|(one, _)| one.totals.flows).sum(),
        resolution,
        flows,
        warnings,
    };
    Simulated { simulation, forecast, review, limits, blocked }
}

/// Whether the rules that were simulated allow IGMP. Release 0.4.0 added that entry without a record of it, and the
/// care networks at the same time.
pub fn simulated_igmp(resolution: &Resolution) -> bool {
    resolution.records_igmp() || resolution.peers.contains_key(&Derived::Care.peer())
}

/// The number of flows, and each blocked conversation with the entry that blocks it, answered ones first.
pub(super) fn replay<'a>(
    rules: &Ruleset,
    history: &'a History<'_>,
) -> (u64, Vec<(&'a Conversation, Entry)>) {
    let site = history.site;
    let (mut flows, mut blocked) = (0, Vec::new());
    let is_other_end = |_: &Conversation, next: &Conversation| {
        next.direction == Direction::Inbound && next.is_between_subjects
    };
    for ends in history.conversations.chunk_by(is_other_end) {
        flows += ends.first().map_or(0, |one| one.totals.flows);
        blocked.extend(ends.iter().filter(|one| !site.exempt.contains(one.address)).find_map(
            |one| {
                Some((
                    one,
                    rules.blocker(one.direction, one.peer_ip(), one.protocol, one.port)?.clone(),
                ))
            },
        ));
    }
    blocked.sort_by_key(|(one, _)| Reverse((one.answered, one.totals.flows)));

    (flows, blocked)
}
