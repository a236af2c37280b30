//! An external dynamic list (EDL): the addresses of a policy's devices or of one role, one on each line.

use wardmesh_domain::state::resources::segmentation::{Peer, Verdict};

use super::lists::PAN_OS_ADDRESSES_MAX as ADDRESSES_MAX;
use super::{Export, join};
use crate::level::Level;
use crate::patch::KNOWN_PEERS;

pub(super) const ROLLBACK: &str = "disable the firewall rules that use this list";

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
                    join(export.resolution.named_peers().map(|(peer, _)| peer), ", ")
                )
            };
            let mut prefixes = peers.get(peer).ok_or_else(unknown)?.clone();
            // A firewall that admits a patch's known peers by this list needs those of each service.
            if *peer == Peer::role(KNOWN_PEERS) && export.policy.content.target.advisory.is_some() {
                let admitting = export
                    .policy
                    .content
                    .definition
                    .entries
                    .iter()
                    .filter(|entry| entry.action == Verdict::Allow);
                for entry in admitting {
                    prefixes.extend(peers.get(&entry.peer).into_iter().flatten());
                    prefixes.extend(if let Peer::Network(prefix) = entry.peer {
                        Some(prefix)
                    } else {
                        None
                    });
                }
            }
            (peer.to_string(), prefixes.iter().map(ToString::to_string).collect())
        }
    };
    if lines.len() > ADDRESSES_MAX {
        return Err(format!(
            "the list has {} addresses and the limit is {ADDRESSES_MAX}: split it with --network",
            lines.len()
        ));
    }
    if export.is_expired() || lines.is_empty() {
        lines = vec![super::lists::PAN_OS_EMPTY.to_owned()];
    }
    let content = format!(
        "This lists {subject}. Your firewall rule supplies the ports, the direction and the action."
    );
    let others = format!(
        "Other lists, with --list: {}",
        join(export.resolution.named_peers().map(|(peer, _)| peer), ", ")
    );
    let level = Level::of(&export.policy.content.definition);
    let closed = (level != Level::Services).then(|| format!("A list cannot hold the level {level}: close administration in your own rules, or export aerleon-stateful."));
    let preconditions: Vec<_> =
        [&content, &others].into_iter().chain(&closed).map(String::as_str).collect();
    Ok(export.document(None, &preconditions, ROLLBACK, lines))
}
