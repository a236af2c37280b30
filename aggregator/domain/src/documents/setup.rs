//! The steps of the set-up checklist that an administrator has skipped.

use super::Kind;
use crate::state::storage::record::record;

/// The skipped steps of a tenant.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct SkippedSteps {
    /// Their names.
    pub steps: Vec<String>,
}

record!(SkippedSteps { steps });

impl SkippedSteps {
    /// The key of the only document.
    pub const KEY: &str = "setup";
}

impl Kind for SkippedSteps {
    const NAME: &str = "skipped-steps";
    const VERSION: u16 = 1;
}
