//! The products that a model is, or may be.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::sets::Relation;

use crate::members::Time;

/// The products that a model is, or may be.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
pub struct ModelProducts {
    /// Manufacturer, as given or as the units have it.
    pub vendor: Option<String>,
    /// Model name.
    pub model: String,
    /// The products that match the model's name exactly, and need no link.
    pub matched: BTreeSet<String>,
    /// The linked products and the candidates, the closest first; with `q`, the products that resemble it.
    pub products: Vec<ModelProduct>,
    /// The firmware versions beyond the first 100. A link may open further flaws in them.
    pub versions_untried: usize,
    /// The rejected products.
    pub rejected: Vec<String>,
    /// Those of them whose exposures stay, because the model's own name matches them or their family.
    pub still_matched: BTreeSet<String>,
    /// The author of the latest decision.
    pub decided_by: Option<String>,
    /// Its time.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub decided_at: Option<Time>,
}

/// A source's product for one model.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ModelProduct {
    /// `vendor:name`.
    pub product: String,
    /// `is`, `is_not`, `imported` or `undecided`.
    #[schema(value_type = String, example = "undecided")]
    pub relation: Relation,
    /// Whether it is probably the model or its firmware. While undecided, it may keep the model from being `checked`.
    pub strong: bool,
    /// The proper names in a source's description of it.
    pub described_with: String,
    /// Up to five stored advisories that a link would open, the most severe first.
    pub opens: Vec<String>,
    /// The most advisories that a link would open for one unit.
    pub opens_count: usize,
    /// Whether one of them is known to be exploited.
    pub known_exploited: bool,
    /// Whether imports have left out some of its records. The next update after a link fetches them.
    pub records_missing: bool,
}
