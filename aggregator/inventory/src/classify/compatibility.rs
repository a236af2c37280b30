//! Discards a Windows version that a program sends for compatibility, if the host's own stack is another system's.

use super::claim::{Claim, Field};

/// The attributes that a system's kernel or DHCP client decides.
const STACK: [&str; 3] = ["tcp.syn", "dhcp.parameter_list", "dhcp.vendor_class"];

/// Attributes in which other systems claim a Windows, each with the start of the names that they claim.
const BORROWED: [(&str, &str); 5] = [
    ("http.user_agent", "Windows"),
    ("ssdp.user_agent", "Windows"),
    ("netbios.os_version", "Windows"),
    // macOS and FreeRDP
    ("ntlm.os_version", "Windows 7"),
    // Storage boxes and printers
    ("smb.native_os", "Windows 2000"),
];

pub(super) fn drop_contradicted(claims: &mut Vec<Claim<'_>>) {
    // Apple's stack gives a vendor, and no system.
    let is_system = |one: &&Claim<'_>| one.field == Field::Os || one.value == "Apple";
    let mut stacks =
        claims.iter().filter(|one| STACK.contains(&one.key())).filter(is_system).peekable();
    if stacks.peek().is_some() && stacks.all(|one| !one.value.starts_with("Windows")) {
        claims.retain(|one| {
            one.field != Field::Os
                || !BORROWED
                    .iter()
                    .any(|(key, name)| one.key() == *key && one.value.starts_with(name))
        });
    }
}
