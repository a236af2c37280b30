//! Entry points for `fuzz/`. Each returns whether a parser accepted the input.

pub use wardmesh_analysis::fuzzing::{documents, filters, packs, phrases, scans, tables};
use wardmesh_api::http::fuzz_sign_in;
use wardmesh_connectors::clickhouse::row;
pub use wardmesh_connectors::inventories::fuzzing::netbox;
use wardmesh_raft::rpc::Report;
use wardmesh_store::rollups;

/// ClickHouse rows and rollup files.
#[must_use]
pub fn stored(bytes: &[u8]) -> bool {
    row::decode(&mut { bytes }).is_some() | rollups::fuzzing::decode(bytes)
}

/// A sign-in's cookie and return path, and a node's version string.
///
/// # Panics
/// If a return path is no valid header, or a version string changes its meaning when it is written again.
#[must_use]
pub fn headers(bytes: &[u8]) -> bool {
    let report = Report::parse(&String::from_utf8_lossy(bytes));
    assert_eq!(Report::parse(&report.to_string()), report);
    fuzz_sign_in(bytes) | (report.to_string().as_bytes() == bytes)
}
