//! x

pub mod advisories;
pub mod exposures;
pub mod feeds;
pub mod recalls;
pub mod risk;
pub mod sbom;
pub mod scans;
