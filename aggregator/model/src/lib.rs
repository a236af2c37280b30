//! The API's JSON as Rust types.
//!
//! Each resource has a module in its subject's folder, such as [`inventory::devices`]. A list is an [`envelope::List`].
//! The doc comments are the descriptions of `openapi.json`.
//!
//! This crate computes nothing. From the crates below, it takes only IDs, times and the closed [`sets`] of words.
//! An answer that the console reads derives `Deserialize`. The CLI shares the report and the doctor, and may ask a node
//! of the previous release, so a new member of an answer that they read needs a default.
//!
//! # Example
//!
//! A request refuses a member that it does not know:
//!
//! ```
//! use wardmesh_model::system::contacts::SiteContacts;
//!
//! assert!(serde_json::from_str::<SiteContacts>(r#"{"contacts": []}"#).is_ok());
//! assert!(serde_json::from_str::<SiteContacts>(r#"{"contacts": [], "cite": "north"}"#).is_err());
//! ```

pub mod access;
pub mod choices;
pub mod detection;
pub mod envelope;
pub mod inventory;
pub mod lists;
pub mod members;
pub mod segmentation;
pub mod sets;
pub mod system;
pub mod tables;
pub mod vulnerabilities;
pub mod work;

#[cfg(feature = "testkit")]
use utoipa::ToSchema;
#[cfg(feature = "testkit")]
use wardmesh_describe as _;
#[cfg(not(feature = "testkit"))]
use wardmesh_describe::ToSchema;
