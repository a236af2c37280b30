//! The products that vulnerability feeds name, and the links from a hospital's models to them.
//!
//! A product is written `vendor:name`, in lower case: `cisco:ip phone 7841`.

use serde::{Deserialize, Serialize};
use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::record;

/// One product of a feed, with the hints that rank it for a model.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
pub struct FeedProduct {
    /// `vendor:name`.
    pub name: String,
    /// A record lists it as an operating system.
    pub is_system: bool,
    /// The proper names and model numbers in one record's description.
    pub words: String,
    /// The first two numbers of the versions that records list. Only a name without a number has them.
    pub releases: Vec<String>,
    /// The products that records list as the shared firmware of this hardware.
    pub systems: Vec<String>,
}

record!(FeedProduct { name, is_system, words, releases, systems });

/// Products of the records that one import left out. Later imports add documents, and change none.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProductList {
    /// Those that were new, or had new hints.
    pub products: Vec<FeedProduct>,
}

record!(ProductList { products });

impl Kind for ProductList {
    const NAME: &str = "product-list";
    const VERSION: u16 = 1;
}

/// The decisions about one model's products.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ProductLink {
    /// The manufacturer; empty if the units have none.
    pub vendor: String,
    /// The model's name.
    pub model: String,
    /// The products that are the model, or its firmware.
    pub is: Vec<String>,
    /// The candidates that were rejected.
    pub is_not: Vec<String>,
    /// The products of an imported file that wait for a decision.
    pub imported: Vec<String>,
    /// The author of the latest change.
    pub by: String,
    /// Its time.
    pub at: Timestamp,
}

record!(ProductLink { vendor, model, is, is_not, imported, by, at });

impl Kind for ProductLink {
    const NAME: &str = "product-link";
    const VERSION: u16 = 1;
}
