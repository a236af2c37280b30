//! Advisories, exposures, scanners and risk.

pub(crate) mod advisories;
pub(crate) mod exposures;
pub(crate) mod feeds;
pub(crate) mod models;
pub(crate) mod recalls;
pub(crate) mod risks;
pub(crate) mod sboms;
pub(crate) mod scans;
