//! Single connections from the event archive, with the Community IDs that packet stores find them by.

use std::net::IpAddr;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_store::{EVENTS_PER_PAGE_MAX, EventQuery};

use crate::QueryApi;
use crate::access::principal::Principal;

/// The archived events in which to look for connections.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Search {
    /// The archive is indexed by the client. Without one, all events of the span are read.
    pub client: Option<DeviceId>,
    pub since: Timestamp,
    pub until: Timestamp,
}

/// One TCP or UDP connection.
#[derive(Clone, Copy, Debug)]
pub struct Connection {
    pub client: (IpAddr, u16),
    pub server: (IpAddr, u16),
    pub transport: Transport,
    pub start: Timestamp,
    pub end: Timestamp,
}

impl Connection {
    /// `None` for other events, and for a flow that sums several connections.
    pub fn of(event: &Event) -> Option<Self> {
        let service = event.service.as_ref().filter(|_| event.kind == EventKind::Flow)?;
        let length = std::time::Duration::from_millis(event.count("duration_ms").unwrap_or(0));
        matches!(service.transport, Transport::Tcp | Transport::Udp).then_some(Self {
            client: (event.device.ip?, event.count("client_port")?.try_into().ok()?),
            server: (event.peer?.ip?, service.port?),
            transport: service.transport,
            start: event.observed_at,
            end: event.observed_at.plus(length),
        })
    }

    /// Version 1 with seed 0, as specified at <https://github.com/corelight/community-id-spec>.
    pub fn community_id(&self) -> String {
        let ends = [self.client.min(self.server), self.client.max(self.server)];
        let mut input = vec![0, 0];
        for (ip, _) in ends {
            match ip {
                IpAddr::V4(ip) => input.extend(ip.octets()),
                IpAddr::V6(ip) => input.extend(ip.octets()),
            }
        }
        input.extend([if self.transport == Transport::Tcp { 6 } else { 17 }, 0]);
        input.extend(ends.iter().flat_map(|(_, port)| port.to_be_bytes()));
        format!(
            "1:{}",
            data_encoding::BASE64.encode(digest(&SHA1_FOR_LEGACY_USE_ONLY, &input).as_ref())
        )
    }
}

impl QueryApi {
    /// Visits the connections in the first `pages` pages of events, until `visit` returns false.
    /// Returns `None` if the archive is busy or cannot be read.
    pub async fn connections(
        &self,
        principal: &Principal,
        search: Search,
        pages: usize,
        mut visit: impl FnMut(&SiteId, Connection) -> bool,
    ) -> Option<()> {
        let _permit = self.scanner().ok()?;
        let mut query = EventQuery {
            device: search.client,
            since: Some(search.since),
            until: Some(search.until),
            ..EventQuery::all(principal.tenant.clone(), EVENTS_PER_PAGE_MAX)
        };
        for _ in 0..pages {
            let page = self.events(principal, query.clone()).await.ok()?;
            let mut found =
                page.events.iter().filter_map(|one| Some((&one.site, Connection::of(&one.event)?)));
            if !found.all(|(site, connection)| visit(site, connection)) || page.next.is_none() {
                break;
            }
            query.after = page.next;
        }
        Some(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn community_ids_are_those_of_the_specification_in_either_direction() {
        for (transport, ends, expected) in [
            (
                Transport::Tcp,
                ["128.232.110.120:34855", "66.35.250.204:80"],
                "1:LQU9qZlK+B5F3KDmev6m5PMibrg=",
            ),
            (
                Transport::Udp,
                ["192.168.1.52:54585", "8.8.8.8:53"],
                "1:d/FP5EW3wiY1vCndhwleRRKHowQ=",
            ),
        ] {
            let [one, other] = ends
                .map(|end| end.parse::<std::net::SocketAddr>().unwrap())
                .map(|end| (end.ip(), end.port()));
            for (client, server) in [(one, other), (other, one)] {
                let (start, end) = Default::default();
                assert_eq!(
                    Connection { client, server, transport, start, end }.community_id(),
                    expected
                );
            }
        }
    }
}
