//! Fuzzes the readers of CSV and workbooks.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    wardmesh_node::fuzzing::tables(bytes);
});
