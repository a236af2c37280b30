//! Advisories, exposures, scanners and risk.

pub(crate) mod assessment;
pub(crate) mod catalogue;
pub(crate) mod exposures;
pub mod models;
pub mod products;
pub mod risk_trend;
pub mod scan_import;
