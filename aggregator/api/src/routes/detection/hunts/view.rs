//! A hunt as the API shows it.

use wardmesh_detection::findings::Host;
use wardmesh_detection::indicators::Remarks;
use wardmesh_domain::state::detection::hunts::{Search, indicator_of};
use wardmesh_domain::state::detection::indicator_hits::IndicatorHit;
use wardmesh_domain::state::detection::v1::hunts::INDICATORS_MAX;

use crate::routes::prelude::*;

/// Devices of a hit that are named.
const NAMED_MAX: usize = 3;

/// A search of stored events for indicators of compromise (IOCs).
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Hunt)]
pub(super) struct HuntView {
    /// Hunt ID.
    id: u64,
    /// Hunt status: `running`, `watching`, `done`, or `lost` if the node that searched the archive
    /// stopped. Start a lost hunt again.
    state: &'static str,
    /// The first 1,024 indicators searched for.
    indicators: Vec<String>,
    /// Number of indicators searched for.
    indicator_count: u32,
    /// Searched sites; empty for all.
    sites: Vec<String>,
    /// Whether hits raise no findings.
    lookup: bool,
    /// End of the watch; null if new traffic is not matched.
    expires: Option<String>,
    /// Start of the requested time range.
    since: Option<String>,
    /// Periods that could not be searched, because their events are deleted, unrecorded or unavailable, or a site had no data.
    /// Complete once the hunt is no longer `running`.
    unsearched: Vec<UnsearchedPeriod>,
    /// Whether ClickHouse was unavailable or lacked events. Repeat such a hunt when it has recovered.
    incomplete: bool,
    /// Number of events scanned.
    events: u64,
    /// Number of listed hits, counting each indicator once per site.
    met: u32,
    /// Whether the limit of listed hits was reached.
    truncated: bool,
    /// Hits by indicator and site; empty in list responses.
    hits: Vec<HitView>,
    /// Entries that are not searched for as written; only in the answer that starts a hunt.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<IndicatorRemarks>)]
    remarks: Option<Remarks>,
    /// The connector whose threat feed it follows.
    feed: Option<String>,
    /// Reason for the hunt.
    reason: String,
    /// User who started the hunt.
    by: String,
    /// Start time.
    at: String,
}

/// The entries of a list that are not searched for as written.
#[derive(ToSchema)]
#[expect(dead_code, reason = "describes `Remarks`")]
struct IndicatorRemarks {
    /// Number of entries that were left out.
    skipped_count: usize,
    /// The first 1,000 of them, each with the reason.
    skipped: Vec<String>,
    /// Number of entries that match more than they say, such as a URL, which matches its host.
    widened_count: usize,
    /// The first 1,000 of them.
    widened: Vec<String>,
}

/// A period that a hunt could not search.
#[derive(Debug, Serialize, ToSchema)]
struct UnsearchedPeriod {
    /// The site that had no data; null for a period of all sites.
    site: Option<String>,
    /// For a site: `not-begun`, `not-seen` or `incomplete`, as in `meta.without_data`.
    cause: Option<&'static str>,
    /// Start; null for all earlier time.
    from: Option<String>,
    /// End.
    until: String,
}

/// The matches of one indicator at one site.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Hit)]
struct HitView {
    /// Matched indicator.
    indicator: String,
    /// Indicator type: `address`, `network`, `domain`, `client` (JA4) or `certificate`.
    kind: &'static str,
    /// Site ID.
    site: String,
    /// Number of matching events.
    count: u64,
    /// Time of the earliest matching event.
    first_seen: String,
    /// Time of the latest matching event.
    last_seen: String,
    /// IDs of up to 256 matching devices.
    devices: Vec<String>,
    /// Whether further devices matched.
    more_devices: bool,
    /// Those of the devices that only got the address in a DNS answer, and were not seen to contact it.
    dns_answer_only: Vec<String>,
    /// Names or addresses of the first three devices. Devices that only got a DNS answer are named only if there is no other.
    device_names: Vec<String>,
    /// ID of the first matching event in commit order.
    evidence: String,
}

impl HitView {
    fn of(state: &View<'_>, hunt: &Search, hit: &IndicatorHit) -> Self {
        let answered = state.answered_only(hunt, hit);
        let hosts = hit
            .devices
            .iter()
            .filter(|id| answered.len() == hit.devices.len() || !answered.contains(id))
            .take(NAMED_MAX)
            .filter_map(|id| Some(Host::of(&*state.device(*id)?)));
        Self {
            indicator: hit.indicator.clone(),
            kind: hit.kind(),
            site: hit.site.to_string(),
            count: hit.count,
            first_seen: time(hit.period.from),
            last_seen: time(hit.period.to),
            devices: hit.devices.iter().map(ToString::to_string).collect(),
            dns_answer_only: answered.iter().map(ToString::to_string).collect(),
            more_devices: hit.has_more_devices,
            device_names: hosts.filter_map(|host| host.name.or(host.ip).or(host.mac)).collect(),
            evidence: hit.period.evidence.to_string(),
        }
    }
}

impl HuntView {
    pub(super) fn of(state: &View<'_>, hunt: &Search) -> Self {
        let hits = state.hits_of(hunt).iter().map(|hit| HitView::of(state, hunt, hit)).collect();
        Self { hits, ..Self::without_hits(state, hunt) }
    }

    pub(super) fn with(self, remarks: Remarks) -> Self {
        Self { remarks: Some(remarks), ..self }
    }

    pub(super) fn without_hits(state: &View<'_>, hunt: &Search) -> Self {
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
        Self {
            id: hunt.id,
            state: hunt.state(state.at()),
            indicators: state
                .indicators_of(hunt)
                .lines()
                .take(INDICATORS_MAX)
                .map(|line| indicator_of(line).to_owned())
                .collect(),
            indicator_count: hunt.indicator_count,
            sites: hunt.options.sites.iter().map(ToString::to_string).collect(),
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
}
