//! The tickets that connectors make in other systems.

use std::collections::BTreeSet;

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;

use super::Kind;
use crate::state::detection::findings::Severity;
use crate::state::storage::record::record;

/// A ticket as its system last showed it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RemoteTicket {
    /// Its ID in that system's API.
    pub id: String,
    /// The number that people use.
    pub number: String,
    /// Its page.
    pub url: String,
    /// The name of its status.
    pub status: String,
    /// Whether that status ends it.
    pub is_closed: bool,
}

record!(RemoteTicket { id, number, url, status, is_closed });

/// The ticket of one work item or finding at one connector.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ticket {
    /// The connector's URL. An ID means nothing at another one.
    pub system: String,
    /// The sites whose data it may hold; `None` for all.
    pub scope: Option<Vec<SiteId>>,
    /// The text by which a search finds it.
    pub marker: String,
    /// A person asked for it, so it needs no filter.
    pub is_requested: bool,
    /// The start of a creation whose outcome is unknown.
    pub attempted_at: Option<Timestamp>,
    /// The creations in a row that got no answer.
    pub unanswered: u8,
    /// The reads in a row that did not find it.
    pub misses: u8,
    /// `None` until it is known to exist.
    pub remote: Option<RemoteTicket>,
    /// Its latest comment says that the work has ended here.
    pub is_end_reported: bool,
    /// The reason why its system rejected the latest request.
    pub rejection: Option<String>,
    /// Its latest turn in a sync.
    pub checked_at: Option<Timestamp>,
}

record!(Ticket {
    system,
    scope,
    marker,
    is_requested,
    attempted_at,
    unanswered,
    misses,
    remote,
    is_end_reported,
    rejection,
    checked_at
});

impl Ticket {
    /// Whether its system no longer shows it.
    pub const fn is_missing(&self) -> bool {
        self.remote.is_some() && self.misses > 0
    }
}

impl Kind for Ticket {
    const NAME: &str = "ticket";
    const VERSION: u16 = 1;
}

/// The state of a ticket's subject when it was last sent to the ticket system. It has the ticket's key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TicketContent {
    /// The severity.
    pub severity: Severity,
    /// The deadline.
    pub due: Timestamp,
    /// The hashes of its units and of its incident's steps, sorted.
    pub members: Vec<u64>,
}

record!(TicketContent { severity, due, members });

impl TicketContent {
    /// Sorts the members.
    pub fn new(severity: Severity, due: Timestamp, members: impl IntoIterator<Item = u64>) -> Self {
        Self { severity, due, members: Vec::from_iter(BTreeSet::from_iter(members)) }
    }
}

impl Kind for TicketContent {
    const NAME: &str = "ticket-content";
    const VERSION: u16 = 1;
}
