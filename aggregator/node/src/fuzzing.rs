//! Entry points for `fuzz/`. Each returns whether a parser accepted the input.

use wardmesh_api::http::fuzz_sign_in;
use wardmesh_connectors::clickhouse::row;
pub use wardmesh_connectors::inventories::fuzzing::netbox;
pub use wardmesh_query::fuzzing::{documents, filters, packs, phrases, scans, tables};
use wardmesh_raft::rpc::Report;
use wardmesh_store::rollups;

/// Decodes the bytes as a ClickHouse row and as a rollup file.
#[must_use]
pub fn stored(bytes: &[u8]) -> bool {
    row::decode(&mut { bytes }).is_some() | rollups::fuzzing::decode(bytes)
}

/// Parses the bytes as a sign-in's cookie, return path and Basic credentials, and as a node's
/// version string.
///
/// # Panics
/// If the parsed return path is not a valid header value, or the parsed version changes when it is
/// formatted and parsed again.
#[must_use]
pub fn headers(bytes: &[u8]) -> bool {
    let report = Report::parse(&String::from_utf8_lossy(bytes));
    assert_eq!(Report::parse(&report.to_string()), report);
    fuzz_sign_in(bytes) | (report.to_string().as_bytes() == bytes)
}
