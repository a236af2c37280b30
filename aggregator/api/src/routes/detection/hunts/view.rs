//! A hunt as the API shows it.

use wardmesh_detection::findings::Host;
use wardmesh_detection::indicators::Remarks;
use wardmesh_domain::state::detection::hunts::{Search, indicator_of};
use wardmesh_domain::state::detection::indicator_hits::IndicatorHit;
use wardmesh_domain::state::detection::v1::hunts::INDICATORS_MAX;
use wardmesh_model::detection::hunts::{HitView, HuntView, IndicatorRemarks, UnsearchedPeriod};

use crate::routes::prelude::*;

/// Devices of a hit that are named.
const NAMED_MAX: usize = 3;

fn hit_view(state: &View<'_>, hunt: &Search, hit: &IndicatorHit) -> HitView {
    let answered = state.answered_only(hunt, hit);
    let hosts = hit
        .devices
        .iter()
        .filter(|id| answered.len() == hit.devices.len() || !answered.contains(id))
        .take(NAMED_MAX)
        .filter_map(|id| Some(Host::of(&*state.device(*id)?)));
    HitView {
        indicator: hit.indicator.clone(),
        kind: hit.kind(),
        site: hit.site.clone(),
        count: hit.count,
        first_seen: time(hit.period.from),
        last_seen: time(hit.period.to),
        devices: hit.devices.to_vec(),
        dns_answer_only: answered.to_vec(),
        more_devices: hit.has_more_devices,
        device_names: hosts.filter_map(|host| host.name.or(host.ip).or(host.mac)).collect(),
        evidence: hit.period.evidence,
    }
}

pub(super) fn hunt_view(state: &View<'_>, hunt: &Search) -> HuntView {
    let hits = state.hits_of(hunt).iter().map(|hit| hit_view(state, hunt, hit)).collect();
    HuntView { hits, ..hunt_without_hits(state, hunt) }
}

pub(super) fn with_remarks(hunt: HuntView, remarks: Remarks) -> HuntView {
    let Remarks { skipped_count, skipped, widened_count, widened } = remarks;
    let remarks = IndicatorRemarks { skipped_count, skipped, widened_count, widened };
    HuntView { remarks: Some(remarks), ..hunt }
}

pub(super) fn hunt_without_hits(state: &View<'_>, hunt: &Search) -> HuntView {
    let gaps = hunt.gaps.iter().map(|gap| UnsearchedPeriod {
        site: None,
        cause: None,
        from: time_of(gap.from),
        until: time(gap.until),
    });
    let gaps = gaps.chain(state.data_gaps_of(hunt).into_iter().map(|gap| UnsearchedPeriod {
        site: Some(gap.site),
        cause: Some(gap.cause),
        from: gap.from,
        until: gap.until,
    }));
    HuntView {
        id: hunt.id,
        state: hunt.state(state.at()),
        indicators: state
            .indicators_of(hunt)
            .lines()
            .take(INDICATORS_MAX)
            .map(|line| indicator_of(line).to_owned())
            .collect(),
        indicator_count: hunt.indicator_count,
        sites: hunt.options.sites.to_vec(),
        lookup: hunt.options.is_lookup,
        expires: time_of(hunt.options.watch_until),
        since: time_of(hunt.options.since),
        unsearched: gaps.collect(),
        incomplete: hunt.has_failed_read,
        events: hunt.events,
        met: hunt.hit_count,
        truncated: hunt.is_truncated,
        hits: Vec::new(),
        remarks: None,
        feed: state.feed_of(hunt).map(str::to_owned),
        reason: hunt.reason.clone(),
        by: hunt.by.clone(),
        at: time(hunt.at),
    }
}
