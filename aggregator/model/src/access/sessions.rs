//! Requests and answers: sessions.

use serde::Serialize;

use crate::ToSchema;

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
    pub roles: Vec<&'static str>,
    /// Site scope; null for all sites.
    pub sites: Option<Vec<String>>,
    /// Sign-in time.
    pub at: String,
    /// Expiry time.
    pub until: String,
}
