//! An external dynamic list (EDL): the addresses of a policy's devices or of one role, one on each line.

use super::{Export, join};

/// Most PAN-OS models skip addresses beyond this number without an error.
const ADDRESSES_MAX: usize = 50_000;

pub(super) fn render(export: &Export<'_>) -> Result<String, String> {
    let peers = &export.resolution.peers;
    let (subject, mut lines): (_, Vec<_>) = match &export.options.list {
        None => (
            "the protected devices".to_owned(),
            export.resolution.devices.keys().map(ToString::to_string).collect(),
        ),
        Some(peer) => {
            let unknown = || {
                format!(
                    "{peer} is not bound at {}; the lists are {}",
                    export.site,
                    join(peers.keys(), ", ")
                )
            };
            (
                peer.to_string(),
                peers.get(peer).ok_or_else(unknown)?.iter().map(ToString::to_string).collect(),
            )
        }
    };
    if lines.len() > ADDRESSES_MAX {
        return Err(format!(
            "the list has {} addresses and the limit is {ADDRESSES_MAX}: split it with --network",
            lines.len()
        ));
    }
    if export.is_expired() {
        lines.clear();
    }
    let content = format!(
        "This lists {subject}. Your firewall rule supplies the ports, the direction and the action."
    );
    let others = format!("Other lists, with --list: {}", join(peers.keys(), ", "));
    Ok(export.document(
        '#',
        &[&content, &others],
        "disable the firewall rules that use this list",
        lines,
    ))
}
