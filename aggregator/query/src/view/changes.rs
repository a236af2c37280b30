//! The change feed within the caller's scope.

use wardmesh_common::time::Timestamp;
use wardmesh_connectors::sinks::feed::Reader;
use wardmesh_connectors::sinks::message::Message;
use wardmesh_domain::state::detection::sinks::{Cursor, Filter, Sink};

use super::View;

impl View<'_> {
    /// A reader whose filter is narrowed to the caller's sites.
    pub fn reader(&self, mut filter: Filter, after: u64, link_url: String) -> Reader {
        filter.sites = filter.sites.or_else(|| self.principal.sites.clone());
        filter.sites.iter_mut().for_each(|sites| sites.retain(|site| self.principal.sees(site)));
        Reader {
            sink: None,
            tenant: self.tenant().clone(),
            filter,
            cursor: Cursor { change: after, audit: None },
            link_url,
        }
    }

    pub fn is_at_campaign(&self, reader: &Reader) -> bool {
        reader.is_at_campaign(&self.state)
    }

    pub fn next_change(&self, reader: &mut Reader) -> Option<Message> {
        reader.step(&self.state)
    }

    pub fn last_change(&self) -> u64 {
        self.state.last_change()
    }

    /// The last retained change before a time. Without one it is 0, so that evicted changes show as a gap.
    pub fn last_change_before(&self, at: Timestamp) -> u64 {
        self.state
            .changes_after(0)
            .take_while(|change| change.at < at)
            .last()
            .map_or(0, |change| change.number)
    }

    pub fn backlog(&self, sink: &Sink) -> u64 {
        sink.backlog(&self.state)
    }
}
