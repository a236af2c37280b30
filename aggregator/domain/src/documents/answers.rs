//! The approvers' answers to the open needs of a policy at one site.

use std::collections::BTreeMap;

use wardmesh_common::id::SiteId;

use super::Kind;
use crate::state::storage::record::record;

/// The answers about one revision.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NeedAnswers {
    /// The revision's number.
    pub revision: u64,
    /// The answer to each need, and who gave it.
    pub answers: BTreeMap<String, (String, String)>,
}

record!(NeedAnswers { revision, answers });

impl NeedAnswers {
    /// The document's key.
    pub fn key(policy: &str, site: &SiteId) -> String {
        format!("{site}/{policy}")
    }
}

impl Kind for NeedAnswers {
    const NAME: &str = "need-answers";
    const VERSION: u16 = 1;
}
