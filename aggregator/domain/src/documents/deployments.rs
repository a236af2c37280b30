//! The facts about a policy at one site that its rollout lacks. Each key is that of the site's [`NeedAnswers`](super::NeedAnswers).

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::resources::segmentation::{Approval, Prefix};
use crate::state::storage::record::record;

/// The last complete approval. It counts only while the rollout's own approval waits for a second person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct EarlierApproval {
    /// The approval as the rollout held it.
    pub approval: Approval,
}

record!(EarlierApproval { approval });

impl From<Approval> for EarlierApproval {
    fn from(approval: Approval) -> Self {
        Self { approval }
    }
}

impl Kind for EarlierApproval {
    const NAME: &str = "earlier-approval";
    const VERSION: u16 = 1;
}

/// The export that a confirmation named, and the latest search for it in the equipment's listing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleCheck {
    /// Identifies the deployment.
    pub confirmed_at: Timestamp,
    /// The prefixes to which the export was limited; empty for none.
    pub networks: Vec<Prefix>,
    /// The export's stamp.
    pub stamp: String,
    /// `None` if no listing was given.
    pub checked_at: Option<Timestamp>,
    /// The latest listing lacked the rules.
    pub is_missing: bool,
}

record!(RuleCheck { confirmed_at, networks, stamp, checked_at, is_missing });

impl Kind for RuleCheck {
    const NAME: &str = "rule-check";
    const VERSION: u16 = 1;
}

/// The devices that deployed rules cover now. The leader keeps it current.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RuleCoverage {
    /// Identifies the deployment.
    pub confirmed_at: Timestamp,
    /// Devices whose every address is in the rules.
    pub covered: u64,
    /// Devices that the policy is meant for, with an address that the rules lack.
    pub outside: u64,
    /// The covered devices of a network policy, or none while its rules are known to have no effect.
    /// Other policies have theirs in the deployment.
    pub protected: Option<Vec<DeviceId>>,
}

record!(RuleCoverage { confirmed_at, covered, outside, protected });

impl Kind for RuleCoverage {
    const NAME: &str = "rule-coverage";
    const VERSION: u16 = 1;
}

/// Rules that only count or log are loaded. They protect nothing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RuleMonitoring {
    /// The revision that they were exported from.
    pub revision: u64,
    /// The name of their format.
    pub format: String,
}

record!(RuleMonitoring { revision, format });

impl Kind for RuleMonitoring {
    const NAME: &str = "rule-monitoring";
    const VERSION: u16 = 1;
}

/// The confirmed rules were exported after release 0.6.0, whose exports could open a network or miss a block's sessions.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CorrectedExport {
    /// The revision that was confirmed.
    pub revision: u64,
}

record!(CorrectedExport { revision });

impl Kind for CorrectedExport {
    const NAME: &str = "corrected-export";
    const VERSION: u16 = 1;
}
