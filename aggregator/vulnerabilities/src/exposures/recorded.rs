//! Matches software against CVE records.
//!
//! ```text
//! Software ─► subject ─► index ─► the keys that name it ─► evaluate ─► a finding for each CVE
//!                 └─► filter ─► the records that an import keeps
//! ```

pub(super) mod derived;
pub(super) mod evaluate;
pub(super) mod filter;
pub(super) mod index;
pub(super) mod similar;
pub(super) mod subject;
