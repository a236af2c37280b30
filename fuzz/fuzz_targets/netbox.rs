//! Fuzzes the readers of NetBox's objects.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    wardmesh_node::fuzzing::netbox(bytes);
});
