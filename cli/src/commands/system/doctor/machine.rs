//! Checks that the kernel's socket buffers are large enough for a node on this machine.

use std::fs;

use wardmesh_common::link::receive_buffer_errors;
use wardmesh_sensor::doctor::{Finding, Say};

/// What a node asks for on its ports for sensors and nodes, bytes.
const RECEIVE_BUFFER: u64 = 4 * 1024 * 1024;

/// Looks at the kernel's limits and counters.
pub(super) fn look(say: Say<'_>) {
    let granted = fs::read_to_string("/proc/sys/net/core/rmem_max");
    let lost = receive_buffer_errors();
    if let Some(granted) = granted.ok().and_then(|text| text.trim().parse().ok()) {
        say(buffer(granted, lost.unwrap_or_default()));
    }
}

fn buffer(granted: u64, lost: u64) -> Finding {
    let finding = match granted >= RECEIVE_BUFFER {
        true => Finding::good("receive buffer", format!("sockets get up to {granted} bytes")),
        false => Finding::doubtful(
            "receive buffer",
            format!("sockets get {granted} bytes; {lost} packets found no room since the boot"),
            format!("sysctl -w net.core.rmem_max={RECEIVE_BUFFER}, and the same in /etc/sysctl.d"),
        ),
    };
    finding.measured("rmem_max", granted).measured("rcvbuf_errors", lost)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_buffer_is_named_with_what_it_cost() {
        let small = buffer(212_992, 17).to_string();
        assert!(small.starts_with("! receive buffer") && small.contains("17 packets"), "{small}");
        assert!(buffer(RECEIVE_BUFFER, 0).to_string().starts_with('✓'));
    }
}
