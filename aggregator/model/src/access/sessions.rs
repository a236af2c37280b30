//! Open sessions of the console.

use serde::Serialize;
use wardmesh_domain::state::resources::credentials::Role;

use crate::ToSchema;
use crate::members::Time;

/// A sign-in to the console.
#[derive(Serialize, ToSchema)]
pub struct ConsoleSession {
    /// Session ID.
    #[schema(example = "ses_5feceb66ffc86f38")]
    pub id: String,
    /// Name of the user.
    pub name: String,
    /// Sign-in method: `password`, `oidc` or `token`.
    pub method: &'static str,
    /// RBAC roles.
    #[schema(value_type = Vec<String>)]
    pub roles: Vec<Role>,
    /// Site scope; null for all sites.
    pub sites: Option<Vec<String>>,
    /// Sign-in time.
    #[schema(value_type = String)]
    pub at: Time,
    /// Expiry time.
    #[schema(value_type = String)]
    pub until: Time,
}
