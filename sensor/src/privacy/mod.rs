//! Keeps personal data out of events, as [`PrivacyConfig`] specifies.
//!
//! `names.rs` masks owners' names in host names, with the vocabulary in `words.rs`. `exclusion.rs`
//! drops the traffic of excluded VLANs and networks ([`Prefix`]). Both are applied before events
//! reach the spool, and neither does I/O.

use serde::{Deserialize, Deserializer, Serialize, de};

mod exclusion;
mod names;
mod prefix;
#[cfg(test)]
mod tests;
mod words;

pub(crate) use exclusion::Exclusion;
pub(crate) use names::mask;
pub use prefix::Prefix;

/// The `[privacy]` section of the configuration.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct PrivacyConfig {
    /// Replace the owner's name in a personal device's host name with `*`. Default: `true`.
    pub mask_owner_names: bool,
    /// Report the modality, manufacturer, model, serial number and software that stored DICOM objects name. Default:
    /// `true`.
    pub dicom_equipment: bool,
    /// Report each medical device's examinations and minutes in use, by the hour. Default: `true`.
    pub utilisation: bool,
    /// Up to 256 prefixes whose traffic is not reported.
    #[serde(deserialize_with = "networks")]
    pub exclude_networks: Vec<Prefix>,
    /// Report no traffic on these VLANs.
    #[serde(deserialize_with = "vlans")]
    pub exclude_vlans: Vec<u16>,
}

impl Default for PrivacyConfig {
    fn default() -> Self {
        Self {
            mask_owner_names: true,
            dicom_equipment: true,
            utilisation: true,
            exclude_networks: Vec::new(),
            exclude_vlans: Vec::new(),
        }
    }
}

/// Deserialises networks from a list, or from the comma-separated text of an environment variable.
fn networks<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Prefix>, D::Error> {
    let texts = wardmesh_common::config::list(deserializer)?;
    texts.into_iter().map(|text| text.try_into().map_err(de::Error::custom)).collect()
}

/// Deserialises VLAN IDs from a number, a list or comma-separated text.
fn vlans<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u16>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged, expecting = "expected VLAN ids (1 to 4094)")]
    enum Written {
        One(u16),
        List(Vec<u16>),
        Text(#[serde(deserialize_with = "wardmesh_common::config::list")] Vec<String>),
    }
    let parse =
        |id: &String| id.parse().map_err(|_| de::Error::custom(format!("'{id}' is not a VLAN id")));
    match Written::deserialize(deserializer)? {
        Written::One(id) => Ok(vec![id]),
        Written::List(ids) => Ok(ids),
        Written::Text(ids) => ids.iter().map(parse).collect(),
    }
}
