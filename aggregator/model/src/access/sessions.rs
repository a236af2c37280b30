//! Open sessions of the console.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;
use crate::sets::{Role, SignInMethod};

/// A sign-in to the console.
#[derive(Deserialize, Serialize, ToSchema)]
pub struct ConsoleSession {
    /// Session ID.
    #[schema(example = "ses_5feceb66ffc86f38")]
    pub id: String,
    /// Name of the user.
    pub name: String,
    /// Sign-in method: `password`, `oidc` or `token`.
    #[schema(value_type = String, example = "password")]
    pub method: SignInMethod,
    /// RBAC roles.
    #[schema(value_type = Vec<String>)]
    pub roles: Vec<Role>,
    /// Site scope; null for all sites.
    #[schema(value_type = Option<Vec<String>>)]
    pub sites: Option<Vec<SiteId>>,
    /// Sign-in time.
    #[schema(value_type = String, format = DateTime)]
    pub at: Time,
    /// Expiry time.
    #[schema(value_type = String, format = DateTime)]
    pub until: Time,
}
