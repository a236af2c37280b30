//! The daily values of the headline figures.

use std::collections::BTreeMap;

use super::Kind;
use crate::state::storage::record::record;

/// The figures of one site, or of the tenant, on some consecutive days.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct FigureDays {
    /// By UTC day since 1970: whether the day was imported, and the value of each figure by its key.
    pub days: BTreeMap<u64, (bool, BTreeMap<String, u64>)>,
}

record!(FigureDays { days });

impl Kind for FigureDays {
    const NAME: &str = "figure-days";
    const VERSION: u16 = 1;
}
