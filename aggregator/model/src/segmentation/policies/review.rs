//! What to decide before approving a policy.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{DeviceId, SiteId};

use crate::ToSchema;
use crate::segmentation::policies::reach::{ReachGroup, ReachTable};
use crate::sets::{NeedStatus, PolicyQuestionKind};

/// The facts to know before approving a policy. A patch and a block have only `cautions`.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
#[schema(as = PolicyReview)]
pub struct ReviewView {
    /// The traffic that these classes may need although the history lacks it.
    pub needs: Vec<NeedView>,
    /// The care networks that the level `boundary` opens.
    pub networks: Vec<CareNetwork>,
    /// Hosts that a person must decide on.
    pub decisions: Vec<HostDecision>,
    /// The open needs, the networks in which only some hosts are allowed, and the names whose addresses move.
    pub questions: Vec<PolicyQuestion>,
    /// The other warnings about the rules.
    pub cautions: Vec<PolicyCaution>,
    /// The reach table; null in a simulation of several sites.
    pub reach: Option<ReachTable>,
}

/// A need of a class.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = PolicyNeed)]
pub struct NeedView {
    /// Its name, such as `alarms`.
    pub need: String,
    /// The question for clinical engineering.
    pub question: String,
    /// The profile or standard that describes it.
    pub source: String,
    /// `seen` in the history, `allowed` by the rules, or `open`.
    #[schema(value_type = String, example = "seen")]
    pub status: NeedStatus,
    /// For an open need, the hosts that serve it for other classes or sites.
    pub hosts: Vec<String>,
}

/// A network that may use any port but those of administration.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct CareNetwork {
    /// Its prefix.
    pub prefix: String,
    /// Its hosts that are neither medical nor servers, each with its address and name.
    pub other_hosts: Vec<String>,
}

/// A doubtful host.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct HostDecision {
    /// Its address.
    pub address: String,
    /// The doubt, whether the rules admit it, and the remedy.
    pub reason: String,
}

/// A question whose answer can change the rules.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PolicyQuestion {
    /// A need's name, a network's prefix, or `dns:NAME`.
    pub id: String,
    /// `need`, `network` or `name`.
    #[schema(value_type = String, example = "need")]
    pub kind: PolicyQuestionKind,
    /// The question.
    pub question: String,
    /// The traffic that is blocked without an answer.
    pub detail: String,
    /// The addresses that the answer `yes` allows, unless it names others.
    pub proposed: Vec<String>,
}

/// A warning about the rules.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct PolicyCaution {
    /// Such as `flat-network` or `ipv6-open`.
    pub kind: String,
    /// Whether the rules leave open what they are meant to close.
    pub severe: bool,
    /// A few words.
    pub headline: String,
    /// The whole text.
    pub text: String,
    /// The hosts, networks, services or formats that it is about.
    pub hosts: Vec<String>,
}

/// A device that the rules apply to.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReviewedDevice {
    /// Device ID.
    #[schema(value_type = String, example = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    pub id: DeviceId,
    /// Display name.
    pub name: String,
}

/// One revision at one site, as its approval shows it.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct SiteReview {
    /// Site ID.
    #[schema(value_type = String, example = "st-jude")]
    pub site: SiteId,
    /// Revision number.
    pub revision: u64,
    /// Whether the addresses are those of the recorded simulation, which an approval freezes. Otherwise they are today's.
    pub simulated: bool,
    /// Number of devices that the policy applies to.
    pub devices: usize,
    /// Those devices, by name.
    pub subjects: Vec<ReviewedDevice>,
    /// The addresses that a block cuts them off from, each with its host's name.
    pub offenders: Vec<String>,
    /// Whether a second approver is needed.
    pub life_support: bool,
    /// Number of recorded flows.
    pub flows: u64,
    /// Those of them that the rules block.
    pub blocked: u64,
    /// Those of these that were answered.
    pub blocked_answered: u64,
    /// Their connections, each with its device's name.
    pub in_use: Vec<String>,
    /// Days with recorded traffic.
    pub days: u64,
    /// The days that a policy should be tested on.
    pub recommended_days: u64,
    /// The site's other hosts; null for a patch or a block.
    pub hosts_before: Option<usize>,
    /// Those of them that can still open a connection to the devices.
    pub hosts_after: Option<usize>,
    /// `closed`, `limited` or `open`, in the wider direction; null for a patch or a block.
    #[schema(value_type = Option<String>)]
    pub internet: Option<InternetAccess>,
    /// The reach table as at most four groups of hosts for each side.
    pub groups: Vec<ReachGroup>,
    /// The recorded answer to each question that has one.
    pub answers: BTreeMap<String, String>,
    /// Gaps in the recorded traffic, inferred roles and devices that exports leave out.
    pub limits: Vec<String>,
    #[serde(flatten)]
    pub review: ReviewView,
}

wardmesh_common::closed_set! {
    pub enum InternetAccess { Closed = "closed", Limited = "limited", Open = "open" }
}
