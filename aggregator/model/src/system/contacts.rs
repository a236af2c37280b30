//! Whom to call at a site.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Teams;

/// A desk or person to call. At least one of `phone` and `email` is required.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SiteContact {
    /// Staff group.
    #[schema(inline, value_type = Teams)]
    pub role: String,
    /// Name of the desk or person.
    pub name: String,
    /// Phone, extension or pager number.
    pub phone: Option<String>,
    /// E-mail address.
    pub email: Option<String>,
}

/// All contacts of a site.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SiteContacts {
    /// Site ID. Optional in a request, where it must match the path.
    pub site: Option<String>,
    /// At most 25 contacts, in calling order.
    pub contacts: Vec<SiteContact>,
}
