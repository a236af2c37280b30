//! A policy's effect on past traffic.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::resources::segmentation::{Peer, Prefix};

use crate::ToSchema;
use crate::inventory::summary::NamedDevice;
use crate::members::Time;
use crate::segmentation::policies::review::ReviewView;
use crate::sets::{Direction, PolicyLevel};
use crate::system::data_gaps::PeriodWithoutData;

/// The traffic to simulate on.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
pub struct SimulatePolicy {
    /// Site ID; by default all sites.
    pub site: Option<String>,
    /// Start of the traffic, in RFC 3339 or as `-14d`; by default all history.
    pub since: Option<String>,
    /// End of the traffic.
    pub until: Option<String>,
    /// Revision; by default the latest.
    pub revision: Option<u64>,
    /// The export format, which decides whether IPv6 is covered; by default `nftables`.
    pub format: Option<String>,
    /// The `next_offset` of an earlier answer. A continued simulation is not recorded again.
    pub offset: usize,
}

/// The result of a simulation.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PolicySimulation {
    /// Policy name.
    pub name: String,
    /// Simulated revision.
    pub revision: u64,
    /// Totals for each site.
    pub sites: Vec<SiteSimulation>,
    /// Up to 10,000 conversations that would have been blocked: by site, answered ones first.
    pub blocked: Vec<BlockedFlow>,
    /// The `offset` that continues `blocked`; null at its end.
    pub next_offset: Option<usize>,
    /// Gaps in the recorded traffic, inferred roles and devices that exports leave out.
    pub warnings: Vec<String>,
    /// Those of the warnings that are not the forecast, which each site has.
    pub limits: Vec<String>,
    /// The periods for which a simulated site lacks data.
    pub without_data: Vec<PeriodWithoutData>,
}

/// The totals of a simulation at one site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct SiteSimulation {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Number of devices that the policy applies to.
    pub devices: usize,
    /// Number of flows evaluated.
    pub flows: u64,
    /// Number of flows that would have been blocked; null without any traffic.
    pub blocked: Option<u64>,
    /// Whether a second approver is needed.
    pub life_support: bool,
    /// What the history cannot prove.
    pub forecast: ForecastView,
    /// Addresses of each role and name.
    #[schema(value_type = BTreeMap<String, Vec<String>>)]
    pub bindings: BTreeMap<Peer, Vec<Prefix>>,
    /// The same entries at each level. A patch and a block have none.
    pub levels: Vec<LevelEffect>,
    #[serde(flatten)]
    pub review: ReviewView,
}

/// The effect of one level.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct LevelEffect {
    /// `boundary`, `peers`, `services` or `contain`.
    #[schema(value_type = String, example = "contain")]
    pub level: PolicyLevel,
    /// The site's other hosts.
    pub hosts_before: usize,
    /// Those of them that can still open a connection to the devices.
    pub hosts_after: usize,
    /// Recorded flows that it would have blocked.
    pub blocked: u64,
    /// The traffic that it blocks, in words.
    pub blocks: String,
    /// The needs that it leaves open.
    pub open_needs: Vec<String>,
}

/// A test on the later half of the history, and the risks that no replay shows.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = PolicyForecast)]
pub struct ForecastView {
    /// End of the traffic from which trial rules were learned; null without traffic, and for a block.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub learned_until: Option<Time>,
    /// Later flows that the trial rules would have blocked.
    pub blocked: u64,
    /// Reasons that the next connection may be blocked. They also lead `warnings`.
    pub risks: Vec<ForecastRisk>,
}

/// A reason that the next connection may be blocked.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ForecastRisk {
    /// `new-traffic`, `moving-address`, `leased-address`, `unseen-path`, `other-sites`, `open-need` or `limited-network`.
    pub kind: String,
    /// Description, with examples.
    pub text: String,
}

/// The flows between one device and one peer on one service.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct BlockedFlow {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// The policy's device.
    pub device: Option<NamedDevice>,
    /// Its address at the time.
    pub address: String,
    /// `outbound` if the device opened the flows, else `inbound`.
    #[schema(value_type = String, example = "inbound")]
    pub direction: Direction,
    /// Address of the peer.
    pub peer: String,
    /// Device name or DNS name of the peer.
    pub peer_name: Option<String>,
    /// `tcp`, `udp`, `icmp` or an IP protocol number.
    pub protocol: String,
    /// Server port.
    pub port: Option<u16>,
    /// Whether the server answered, so that blocking would interrupt something.
    pub answered: bool,
    /// Number of flows.
    pub flows: u64,
    /// Bytes in both directions.
    pub bytes: u64,
    /// Time of the first packet.
    #[schema(value_type = String, format = DateTime)]
    pub first_seen: Time,
    /// Time of the last packet.
    #[schema(value_type = String, format = DateTime)]
    pub last_seen: Time,
    /// The entry that blocks them.
    pub entry: String,
}
