//! Replays a site's recorded traffic against one revision.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_domain::classify::Knowledge;
use wardmesh_domain::state::segmentation::{Direction, Entry, Resolution, Revision, Simulation};

use super::forecast::Risk;
use super::forecast::{Forecast, forecast};
use super::resolve::{left_out, resolve};
use super::review::Review;
use super::roles::Derived;
use super::ruleset::Ruleset;
use super::sample;
use super::site::Site;
use super::traffic::{Conversation, History};

/// Begins each warning of a simulation that comes from its forecast.
pub(super) const FORECAST: &str = "Forecast: ";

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

/// The result to record, the forecast, and each blocked conversation with the entry that blocks it, answered ones first.
pub fn simulate<'a>(
    policy: &Revision,
    history: &'a History<'_>,
    others: &[Site],
    knowledge: &Knowledge,
) -> (Simulation, Forecast, Vec<(&'a Conversation, Entry)>) {
    let (site, definition) = (history.site, &policy.content.definition);
    let (mut resolution, notes) = resolve(definition, history);
    let rules = Ruleset::new(definition, &resolution);
    let (flows, blocked) = replay(&rules, history);
    let mut forecast = forecast(&policy.content, &resolution, history, others);
    let review = policy
        .content
        .target
        .is_policy()
        .then(|| Review::of(knowledge, definition, &resolution, history));
    let open = review.iter().flat_map(|one| &one.needs).filter_map(|need| need.risk(history));
    forecast.risks.extend(open.filter(|_| flows > 0).map(|text| Risk { kind: "open-need", text }));
    let risks = forecast.risks.iter().map(|risk| format!("{FORECAST}{}", risk.text)).collect();
    let mut warnings = [
        risks,
        review.map(|one| one.warnings(history)).unwrap_or_default(),
        history.blind_spots(),
        notes,
    ]
    .concat();
    let working: Vec<_> = blocked.iter().map(|(one, _)| *one).filter(|one| one.answered).collect();
    if !working.is_empty() {
        let (count, examples) = (
            working.iter().map(|one| one.totals.flows).sum::<u64>(),
            sample(working.iter().map(|one| one.describe())),
        );
        warnings.insert(
            0,
            format!(
                "The rules would have blocked {count} answered flows at {}: {examples}.",
                site.id
            ),
        );
    }
    warnings.extend(stale(history));
    let missing = left_out(&history.subjects, &resolution, site);
    if !missing.is_empty() {
        warnings.push(format!("Left out of exports at {}: {}.", site.id, sample(missing)));
    }
    // The monitor tells an interruption of care by these addresses, at every level.
    if policy.content.target.finding.is_none() {
        resolution
            .peers
            .entry(Derived::Care.peer())
            .or_insert_with(|| Derived::Care.addresses(history).into_iter().collect());
    }
    resolution.record_igmp();
    // Blocking a peer interrupts that peer too.
    let peers =
        blocked.iter().filter(|(one, _)| one.answered).filter_map(|(one, _)| one.peer.device);
    let simulation = Simulation {
        revision: policy.number,
        life_support: site
            .has_life_support(knowledge, history.subjects.iter().copied().chain(peers)),
        blocked: blocked.iter().map(|(one, _)| one.totals.flows).sum(),
        resolution,
        flows,
        warnings,
    };
    (simulation, forecast, blocked)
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
        next.direction == Direction::Inbound
            && next.peer.device.is_some_and(|id| history.subjects.contains(&site.whole_of(id)))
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
