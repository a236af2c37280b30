//! Advisories, KEV, EPSS and dispositions.

pub mod advisories;
pub mod device_dispositions;
pub mod dispositions;
pub mod epss;
pub mod feeds;
pub mod kev;
pub mod publications;
pub mod recalls;
pub mod sboms;
