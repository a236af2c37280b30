//! Fuzzes the readers of fingerprint packs.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    wardmesh_node::fuzzing::packs(bytes);
});
