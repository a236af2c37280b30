//! Fuzzes the readers of advisories, feeds, SBOMs, MUD and indicators.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    wardmesh_node::fuzzing::documents(bytes);
});
