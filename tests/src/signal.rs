//! Sends signals with the shell's own `kill`, because a minimal system has no such program.

use std::process::Command;

/// Sends a signal such as `STOP` to a process ID, or to a process group's with a minus sign.
pub fn send(name: &str, target: impl std::fmt::Display) {
    let status = Command::new("sh").arg("-c").arg(format!("kill -s {name} -- {target}")).status();
    assert!(status.unwrap().success(), "{name} to {target}");
}
