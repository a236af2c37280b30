//! Fuzzes the readers of version ranges and other short texts.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    wardmesh_node::fuzzing::phrases(bytes);
});
