//! Advisories, exposures, scanners and risk.

pub mod advisories;
pub mod exposures;
pub(crate) mod models;
pub(crate) mod product_links;
pub(crate) mod recalls;
pub(crate) mod risks;
pub(crate) mod sboms;
pub(crate) mod scans;
