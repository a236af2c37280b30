//! Advisories, KEV, EPSS and dispositions.

pub mod advisories;
pub mod dispositions;
pub mod exploited;
pub mod feeds;
pub mod publications;
pub mod recalls;
pub mod sboms;
pub mod scores;
pub mod treatments;
