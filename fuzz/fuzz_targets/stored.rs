//! Fuzzes the readers of ClickHouse rows and rollup files.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    _ = wardmesh_node::fuzzing::stored(bytes);
});
