//! Advisories, exposures, scanners and risk.

pub mod advisories;
pub mod coverage;
pub mod exposures;
pub mod feeds;
pub mod models;
pub mod products;
pub mod recalls;
pub mod risks;
pub mod sboms;
pub mod scan_import;
pub mod scans;
