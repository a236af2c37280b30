//! Fuzzes the filter language of the lists.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    wardmesh_node::fuzzing::filters(bytes);
});
