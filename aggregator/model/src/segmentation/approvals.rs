//! Who approved a policy.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// One approver of a revision.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Approver {
    /// Name in the audit log.
    pub by: String,
    /// The person's own name, if `by` is a person.
    pub person: Option<String>,
    /// The token or session; null for an approval from before apply version 4.
    pub credential: Option<String>,
    /// Creator of that token or of the person's account, or the identity provider.
    pub issuer: Option<String>,
    /// Another approver who made this token, or who invited or reset this person within seven days, directly or through others.
    pub issued_by_approver: Option<String>,
    /// The people and tokens that did so for both this approver and another.
    pub shared_issuers: Vec<String>,
    /// Either finding as a sentence; null if the approver is independent.
    pub warning: Option<String>,
}
