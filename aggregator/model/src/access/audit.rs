//! Entries of the audit log.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::TenantId;

use crate::ToSchema;

/// An audit log entry.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Deed)]
pub struct DeedView {
    /// Tenant that owns the entry.
    #[schema(value_type = String, example = "default")]
    pub tenant: TenantId,
    /// Sequence number within the tenant, starting at 1.
    pub number: u64,
    /// Commit time, with nanosecond precision.
    pub at: String,
    /// Actor: the credential name, `admin`, or `host` for the node's own host; empty if unknown.
    pub by: String,
    /// Client IP address.
    pub from: Option<String>,
    /// Action, such as `label`, `merge`, `split` or `finding`; `unauthorized` or `denied` for
    /// rejected requests.
    pub what: String,
    /// ID of the target resource.
    pub about: String,
    /// The title or name of the finding or device that `about` names, while it exists.
    pub title: Option<String>,
    /// Details of the action.
    pub detail: String,
    /// Reason for the action.
    pub reason: Option<String>,
    /// SHA-256 of the entry, including the tenant and `previous`, as 64 hexadecimal digits. Check
    /// it with `wardmesh audit verify`.
    pub hash: String,
    /// Hash of the previous entry; zeros for the first.
    pub previous: String,
    /// The actor's own name, if the actor is a person. This and the next two members are outside the hash.
    pub person: Option<String>,
    /// The ID of the token or session, or a word such as `admin-token`; null if unknown.
    pub credential: Option<String>,
    /// Creator of that token or of the person's account, or the identity provider.
    pub issuer: Option<String>,
}
