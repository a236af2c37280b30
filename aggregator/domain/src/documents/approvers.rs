//! The credentials with which a policy was approved at one site. The key is that of its [`NeedAnswers`](super::NeedAnswers).

use std::collections::BTreeMap;

use super::Kind;
use crate::state::storage::record::record;

/// The credential of each approver, by lower-case name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Approvers {
    /// The ID of the credential, and its issuer. Records from 0.4.0 go on with that issuer's own issuers.
    pub credentials: BTreeMap<String, (String, Vec<String>)>,
}

record!(Approvers { credentials });

impl Kind for Approvers {
    const NAME: &str = "approvers";
    const VERSION: u16 = 1;
}
