//! Fuzzes the readers of an SNMP agent's tables.

#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| wardmesh_sensor::fuzz_snmp(bytes));
