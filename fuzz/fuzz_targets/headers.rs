//! Fuzzes the readers of sign-in cookies, return paths and nodes' version strings.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    _ = wardmesh_node::fuzzing::headers(bytes);
});
