//! Who calls each internal service of a site, whatever its class.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::standing::LASTING;
use wardmesh_domain::state::resources::segmentation::Protocol;
use wardmesh_store::rollups::{End, Row};

use crate::services::EPHEMERAL;

/// A server with its transport and port. All ephemeral ports count as the first.
pub(super) type Listener = (End, Protocol, u16);

#[derive(Debug)]
pub(super) struct Calls {
    pub(super) application: Option<Arc<str>>,
    pub(super) callers: BTreeSet<End>,
    first: Timestamp,
    last: Timestamp,
}

#[derive(Debug, Default)]
pub(super) struct Survey(BTreeMap<Listener, Calls>);

impl Survey {
    pub(super) fn add(&mut self, row: &Row) {
        let protocol = match row.transport {
            Transport::Tcp => Protocol::TCP,
            Transport::Udp => Protocol::UDP,
            _ => return,
        };
        let is_internal = !row.initiator.external && !row.responder.external;
        let Some(port) = row.port.filter(|_| is_internal && row.is_answered()) else { return };
        let (first, last) = (row.counts.first, row.counts.last);
        let calls = (self.0.entry((row.responder, protocol, port.min(EPHEMERAL.first))))
            .or_insert_with(|| Calls { application: None, callers: BTreeSet::new(), first, last });
        calls.callers.insert(row.initiator);
        (calls.first, calls.last) = (calls.first.min(first), calls.last.max(last));
        if row.protocol > calls.application {
            calls.application.clone_from(&row.protocol);
        }
    }

    /// Each client with its server and port.
    pub(super) fn calls(&self) -> impl Iterator<Item = (End, End, u16)> {
        self.0.iter().flat_map(|((server, _, port), calls)| {
            calls.callers.iter().map(|client| (*client, *server, *port))
        })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The services that have lasted, unlike a test. A survey of less than a day cannot tell, and gives all.
    pub(super) fn lasting(&self) -> impl Iterator<Item = (&Listener, &Calls)> {
        let (first, last) =
            (self.0.values().map(|one| one.first).min(), self.0.values().map(|one| one.last).max());
        let is_short = first.zip(last).is_none_or(|(first, last)| last.since(first) < 2 * LASTING);
        self.0.iter().filter(move |(_, calls)| is_short || calls.last.since(calls.first) >= LASTING)
    }
}
