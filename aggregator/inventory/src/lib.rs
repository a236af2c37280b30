//! x

pub mod annotations;
pub mod classify;
pub mod cmms;
pub mod device_journal;
pub mod flows;
pub mod host_kinds;
pub mod identity;
pub mod keys;
pub mod local_time;
pub mod look_alikes;
pub mod networks;
pub mod oui_registry;
pub mod profiling;
pub mod scanner_exports;
pub mod services;
pub mod summary;
#[cfg(any(test, feature = "testkit"))]
pub mod testkit;
pub mod uses;
pub mod utilisation;
pub mod version;
#[cfg(any(test, feature = "testkit"))]
pub mod ward;
pub mod windows;
pub mod words;
