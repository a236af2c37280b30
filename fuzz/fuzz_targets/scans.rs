//! Fuzzes the readers of scanners' reports.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    wardmesh_node::fuzzing::scans(bytes);
});
