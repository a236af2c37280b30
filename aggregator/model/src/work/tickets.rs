//! Tickets in other systems.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::members::Time;

/// A ticket in another system.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Ticket)]
pub struct TicketView {
    /// Name of its connector.
    pub connector: String,
    /// `waiting`, `unconfirmed` after an unanswered request, `rejected`, `open`, `closed` or `missing`.
    #[schema(value_type = String, example = "waiting")]
    pub state: TicketState,
    /// The state in words, such as `closed there, not yet seen fixed`.
    pub summary: String,
    /// Its number.
    pub number: Option<String>,
    /// Its page.
    pub url: Option<String>,
    /// The name of its status there.
    pub status: Option<String>,
    /// The reason why the state may be outdated.
    pub error: Option<String>,
    /// Whether a person can ask for another in its place.
    pub replaceable: bool,
    /// Time at which it was last read.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub checked_at: Option<Time>,
}

/// The tickets of a work item or a finding.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Tickets {
    /// At most one for each connector.
    pub tickets: Vec<TicketView>,
    /// The connectors at which the caller can still make one.
    pub connectors: Vec<String>,
}

wardmesh_common::closed_set! {
    pub enum TicketState {
        Waiting = "waiting",
        Unconfirmed = "unconfirmed",
        Rejected = "rejected",
        Open = "open",
        Closed = "closed",
        Missing = "missing",
    }
}
