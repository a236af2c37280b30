//! The end of a model's support, as its manufacturer has stated it.

use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::storage::record::record;

/// The end of support of one model.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ModelSupport {
    /// The manufacturer; empty for any.
    pub vendor: String,
    /// The model's name.
    pub model: String,
    /// The last second of support.
    pub ends_at: Timestamp,
    /// The source of the date, such as a letter.
    pub source: String,
}

record!(ModelSupport { vendor, model, ends_at, source });

impl Kind for ModelSupport {
    const NAME: &str = "model-support";
    const VERSION: u16 = 1;
}
