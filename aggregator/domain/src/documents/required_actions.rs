//! The required action of each entry in the catalogue of known exploited vulnerabilities (KEV).

use std::collections::BTreeMap;

use super::Kind;
use crate::state::storage::record::record;

/// One entry's advice.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequiredAction {
    /// KEV's `requiredAction`.
    pub text: String,
    /// The addresses in its notes, which usually lead to the vendor's bulletin.
    pub links: Vec<String>,
}

record!(RequiredAction { text, links });

/// The advice for the CVEs of one year, which is the document's key.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequiredActions {
    /// By CVE ID.
    pub actions: BTreeMap<String, RequiredAction>,
}

record!(RequiredActions { actions });

impl Kind for RequiredActions {
    const NAME: &str = "required-actions";
    const VERSION: u16 = 1;
}
