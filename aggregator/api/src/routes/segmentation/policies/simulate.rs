//! Simulates a policy on recorded traffic, and records the result for approval.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_domain::state::resources::segmentation::{Entry, Peer, Prefix, Revision};
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_segmentation::review::Comparison;
use wardmesh_segmentation::rulesets::Format;
use wardmesh_segmentation::simulate::Simulated;
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::Conversation;

use super::review::ReviewView;
use crate::query::inventory::summary::DeviceSummarySchema;
use crate::query::segmentation::simulations::{Outcome, Trial};
use crate::query::system::data_gaps::PeriodWithoutData;
use crate::routes::prelude::*;

/// Blocked conversations in one answer, which then stays below 8 MB.
const LISTED_MAX: usize = 10_000;

operations! {
    POST "/api/v1/policies/{name}/simulate" => run: JUDGE, Sites, Scan, Seconds, Never, Bearer;
}

/// The traffic to simulate on.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct SimulatePolicy {
    /// Site ID; by default all sites.
    site: Option<String>,
    /// Start of the traffic, in RFC 3339 or as `-14d`; by default all history.
    since: Option<String>,
    /// End of the traffic.
    until: Option<String>,
    /// Revision; by default the latest.
    revision: Option<u64>,
    /// The export format, which decides whether IPv6 is covered; by default `nftables`.
    format: Option<String>,
    /// The `next_offset` of an earlier answer. A continued simulation is not recorded again.
    offset: usize,
}

/// The result of a simulation.
#[derive(Debug, Serialize, ToSchema)]
struct PolicySimulation {
    /// Policy name.
    name: String,
    /// Simulated revision.
    revision: u64,
    /// Totals for each site.
    sites: Vec<SiteSimulation>,
    /// Up to 10,000 conversations that would have been blocked: by site, answered ones first.
    blocked: Vec<BlockedFlow>,
    /// The `offset` that continues `blocked`; null at its end.
    next_offset: Option<usize>,
    /// Gaps in the recorded traffic, inferred roles and devices that exports leave out.
    warnings: Vec<String>,
    /// The periods for which a simulated site lacks data.
    without_data: Vec<PeriodWithoutData>,
}

impl PolicySimulation {
    fn of(policy: &Revision, outcomes: &[Outcome<'_>], offset: usize) -> Self {
        let blocked = || {
            outcomes.iter().flat_map(|outcome| {
                let site = outcome.history.site;
                outcome.simulated.blocked.iter().map(move |(one, entry)| (site, one, entry))
            })
        };
        let listed = blocked().skip(offset).take(LISTED_MAX);
        let mut warnings: Vec<_> =
            outcomes.iter().flat_map(|one| one.simulated.simulation.warnings.clone()).collect();
        if outcomes.is_empty() {
            warnings.push("No data: the policy applies to no device.".to_owned());
        }
        Self {
            name: policy.name.clone(),
            revision: policy.number,
            sites: outcomes
                .iter()
                .map(|one| SiteSimulation::of(one, outcomes.len() == 1))
                .collect(),
            blocked: listed.map(|(site, one, entry)| BlockedFlow::of(site, one, entry)).collect(),
            next_offset: offset.checked_add(LISTED_MAX).filter(|next| *next < blocked().count()),
            warnings,
            without_data: Vec::new(),
        }
    }
}

/// The totals of a simulation at one site.
#[derive(Debug, Serialize, ToSchema)]
struct SiteSimulation {
    /// Site ID.
    site: String,
    /// Number of devices that the policy applies to.
    devices: usize,
    /// Number of flows evaluated.
    flows: u64,
    /// Number of flows that would have been blocked; null without any traffic.
    blocked: Option<u64>,
    /// Whether a second approver is needed.
    life_support: bool,
    /// What the history cannot prove.
    forecast: ForecastView,
    /// Addresses of each role and name.
    #[schema(value_type = BTreeMap<String, Vec<String>>)]
    bindings: BTreeMap<Peer, Vec<Prefix>>,
    /// The same entries at each level. A patch and a block have none.
    levels: Vec<LevelEffect>,
    #[serde(flatten)]
    review: ReviewView,
}

/// The effect of one level.
#[derive(Debug, Serialize, ToSchema)]
struct LevelEffect {
    /// `boundary`, `peers`, `services` or `contain`.
    level: &'static str,
    /// The site's other hosts.
    hosts_before: usize,
    /// Those of them that can still open a connection to the devices.
    hosts_after: usize,
    /// Recorded flows that it would have blocked.
    blocked: u64,
    /// The traffic that it blocks, in words.
    blocks: &'static str,
    /// The needs that it leaves open.
    open_needs: Vec<&'static str>,
}

impl LevelEffect {
    fn of(one: &Comparison) -> Self {
        Self {
            level: one.level.as_str(),
            hosts_before: one.hosts_before,
            hosts_after: one.hosts_after,
            blocked: one.blocked,
            blocks: one.level.blocks(),
            open_needs: one.open_needs.clone(),
        }
    }
}

/// A test on the later half of the history, and the risks that no replay shows.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PolicyForecast)]
struct ForecastView {
    /// End of the traffic from which trial rules were learned; null without traffic, and for a block.
    learned_until: Option<String>,
    /// Later flows that the trial rules would have blocked.
    blocked: u64,
    /// Reasons that the next connection may be blocked. They also lead `warnings`.
    risks: Vec<ForecastRisk>,
}

/// A reason that the next connection may be blocked.
#[derive(Debug, Serialize, ToSchema)]
struct ForecastRisk {
    /// `new-traffic`, `moving-address`, `leased-address`, `unseen-path`, `other-sites`, `open-need` or `limited-network`.
    kind: &'static str,
    /// Description, with examples.
    text: String,
}

/// The flows between one device and one peer on one service.
#[derive(Debug, Serialize, ToSchema)]
struct BlockedFlow {
    /// Site ID.
    site: String,
    /// The policy's device.
    #[schema(value_type = Option<DeviceSummarySchema>)]
    device: Option<DeviceSummary>,
    /// Its address at the time.
    address: String,
    /// `outbound` if the device opened the flows, else `inbound`.
    direction: String,
    /// Address of the peer.
    peer: String,
    /// Device name or DNS name of the peer.
    peer_name: Option<String>,
    /// `tcp`, `udp`, `icmp` or an IP protocol number.
    protocol: String,
    /// Server port.
    port: Option<u16>,
    /// Whether the server answered, so that blocking would interrupt something.
    answered: bool,
    /// Number of flows.
    flows: u64,
    /// Bytes in both directions.
    bytes: u64,
    /// Time of the first packet.
    first_seen: String,
    /// Time of the last packet.
    last_seen: String,
    /// The entry that blocks them.
    entry: String,
}

impl BlockedFlow {
    fn of(site: &Site, one: &Conversation, entry: &Entry) -> Self {
        let peer = one.peer.device.and_then(|id| site.summary(id)).map(|peer| peer.name);
        Self {
            site: site.id.to_string(),
            device: site.summary(one.device),
            address: one.address.to_string(),
            direction: one.direction.to_string(),
            peer: one.peer.ip.to_string(),
            peer_name: peer.or_else(|| one.totals.names.first().map(ToString::to_string)),
            protocol: one.protocol.to_string(),
            port: one.protocol.has_ports().then_some(one.port),
            answered: one.answered,
            flows: one.totals.flows,
            bytes: one.totals.bytes,
            first_seen: time(one.totals.first),
            last_seen: time(one.totals.last),
            entry: entry.to_string(),
        }
    }
}

impl SiteSimulation {
    fn of(outcome: &Outcome<'_>, has_table: bool) -> Self {
        let Outcome { history, simulated, levels } = outcome;
        let Simulated { simulation, forecast, .. } = simulated;
        let risks = forecast.risks.iter();
        let risks =
            risks.map(|risk| ForecastRisk { kind: risk.name(), text: risk.text(&history.site.id) });
        Self {
            site: history.site.id.to_string(),
            devices: history.subjects.len(),
            flows: simulation.flows,
            blocked: (simulation.flows > 0).then_some(simulation.blocked),
            life_support: simulation.life_support,
            forecast: ForecastView {
                learned_until: forecast.learned_until.map(time),
                blocked: forecast.blocked,
                risks: risks.collect(),
            },
            bindings: simulation
                .resolution
                .named_peers()
                .map(|(peer, prefixes)| (peer.clone(), prefixes.clone()))
                .collect(),
            levels: levels.iter().map(LevelEffect::of).collect(),
            review: ReviewView::of(simulated, history, has_table),
        }
    }
}

/// List the recorded flows that a policy would have blocked
#[describe(tag = "policies", operation_id = "simulate_policy",
    request_body = SimulatePolicy,
    params(("name" = String, Path, description = "Policy name.")),
    responses((status = 200, body = PolicySimulation)))]
async fn run(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(wanted): Body<SimulatePolicy>,
) -> Reply {
    api.prepare_policies(&asked).await?;
    let extent = api.extent(
        &asked,
        wanted.site.as_deref(),
        [wanted.since.as_deref(), wanted.until.as_deref()],
    )?;
    let policy = api.policy(&asked, &name, wanted.revision)?;
    let format = wanted.format.as_deref().map(str::parse::<Format>).transpose();
    let format = format.map_err(|cause| Problem::field("/format", cause))?;
    let offset = wanted.offset;
    let mut without_data = extent.without_data(&api.view(&asked));
    let trial = Trial {
        policy: Arc::clone(&policy),
        extent,
        cover: format.map(|one| one.ipv6).unwrap_or_default(),
        is_recorded: offset == 0,
    };
    let show = move |outcomes: &[Outcome<'_>]| PolicySimulation::of(&policy, outcomes, offset);
    let (result, index) = api.simulate_policy(&asked, trial, show).await?;
    without_data.retain(|gap| result.sites.iter().any(|one| one.site == gap.site));
    Ok(applied_at(index, Json(PolicySimulation { without_data, ..result }).into_response()))
}
