//! Fuzzes the readers of a proxy's settings and responses.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| {
    _ = wardmesh_sensor::uplink::fuzz_proxy(bytes);
});
