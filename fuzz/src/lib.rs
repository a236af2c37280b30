//! What is done with hostile bytes, a file for each target: the same bodies under libFuzzer
//! (`fuzz_targets`) and over saved and generated inputs (`tests/robust`). A body fails by panicking.

pub mod capture;
pub mod decode;
pub mod dissect;
pub mod logs;
pub mod netflow;
pub mod pipeline;
mod records;
pub mod wire;

pub use records::record;
use wardmesh_node::fuzzing;

/// A target by its name, which is also that of its file of inputs.
#[derive(Clone, Copy, Debug)]
pub struct Target {
    /// As `cargo fuzz run` knows it.
    pub name: &'static str,
    /// What is done with an input.
    pub run: fn(&[u8]),
}

/// All of them.
pub const TARGETS: &[Target] = &[
    Target { name: "capture", run: capture::run },
    Target { name: "decode", run: decode::run },
    Target { name: "dissect", run: dissect::run },
    Target { name: "logs", run: logs::run },
    Target { name: "pipeline", run: pipeline::run },
    Target { name: "wire", run: wire::run },
    Target { name: "netflow", run: netflow::run },
    Target { name: "documents", run: |bytes| _ = fuzzing::documents(bytes) },
    Target { name: "packs", run: |bytes| _ = fuzzing::packs(bytes) },
    Target { name: "filters", run: |bytes| _ = fuzzing::filters(bytes) },
    Target { name: "phrases", run: |bytes| _ = fuzzing::phrases(bytes) },
    Target { name: "tables", run: |bytes| _ = fuzzing::tables(bytes) },
    Target { name: "scans", run: |bytes| _ = fuzzing::scans(bytes) },
    Target { name: "stored", run: |bytes| _ = fuzzing::stored(bytes) },
    Target { name: "headers", run: |bytes| _ = fuzzing::headers(bytes) },
    Target { name: "proxy", run: |bytes| _ = wardmesh_sensor::uplink::fuzz_proxy(bytes) },
    Target { name: "snmp", run: wardmesh_sensor::fuzz_snmp },
    Target { name: "netbox", run: |bytes| _ = fuzzing::netbox(bytes) },
];
