//! The caller's identity, and credentials for programs.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::{SiteId, TenantId};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Roles;
use crate::members::Time;
use crate::sets::Role;

/// The authenticated caller.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct WhoAmI {
    /// Name recorded in the audit log; `host` for the node's own host.
    pub name: String,
    /// RBAC roles.
    #[schema(value_type = Vec<String>)]
    pub roles: Vec<Role>,
    /// The caller's tenant.
    #[schema(value_type = String, example = "default")]
    pub tenant: TenantId,
    /// Site scope; null for all sites.
    #[schema(value_type = Option<Vec<String>>)]
    pub sites: Option<Vec<SiteId>>,
    /// Token expiry time; null if there is none.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub until: Option<Time>,
    /// The operations that the roles and scope allow, such as `GET /api/v1/sites`.
    pub operations: Vec<String>,
    /// The person's own name; null for a caller who is no person.
    pub person: Option<String>,
    /// The person's teams.
    pub teams: Vec<String>,
    /// The ID of the token or session, or a word such as `admin-token`.
    pub credential: String,
    /// Seconds without use after which the console session ends; null if there is no limit.
    pub idle_timeout: Option<u64>,
}

/// Metadata of an API token, without the secret.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Credential)]
pub struct CredentialView {
    /// Credential ID.
    #[schema(example = "crd_5feceb66ffc86f38")]
    pub id: String,
    /// Token status: `active`, `expired` or `revoked`.
    #[schema(value_type = String, example = "active")]
    pub state: CredentialState,
    /// Name of the token holder.
    pub name: String,
    /// RBAC role.
    #[schema(value_type = String, example = "viewer")]
    pub role: Role,
    /// Tenant that the token can access.
    #[schema(value_type = String, example = "default")]
    pub tenant: TenantId,
    /// Site scope; empty for all sites.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Expiry time.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
    /// Time of last use, accurate to one hour.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub used_at: Option<Time>,
    /// User who created the token.
    pub by: String,
    /// Creation time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
}

/// Settings of a new API token.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewCredential {
    /// Name of the user or service, at most 128 bytes. Recorded in the audit log.
    #[schema(example = "grafana")]
    pub name: String,
    /// RBAC role.
    #[schema(value_type = Roles, inline)]
    pub role: String,
    /// Site scope. Defaults to the caller's scope.
    #[serde(default)]
    pub sites: Vec<String>,
    /// Tenant. Defaults to the caller's; only cluster administrators may choose another.
    #[serde(default)]
    pub tenant: Option<String>,
    /// Token lifetime. Defaults to 90 days.
    #[serde(default)]
    #[schema(example = "30d")]
    pub ttl: Option<String>,
}

/// A new API token with its secret.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct CredentialCreated {
    /// Secret token, shown once and not stored.
    pub token: String,
    /// After a sign-in: send it with the next one, which other clients' failures then do not delay.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub client_mark: Option<String>,
    #[serde(flatten)]
    pub credential: CredentialView,
}

wardmesh_common::closed_set! {
    pub enum CredentialState { Active = "active", Expired = "expired", Revoked = "revoked" }
}
