//! Finds a Community ID for each flow total in the event archive.
//!
//! A total begins with a connection, so only the moment of its first packet is searched. The work
//! then depends on the totals that a page shows, and not on their period or the site's traffic.

use std::time::Duration;

use wardmesh_common::net::Transport;
use wardmesh_inventory::flows::Total;

use crate::access::principal::Principal;
use crate::query::inventory::connections::{Connection, Search};
use crate::routes::prelude::*;

/// A page with more totals gets no IDs.
const TOTALS_MAX: usize = 200;

/// The pages of events that all searches read together.
const PAGES_MAX: usize = 16;

/// Moments that are closer share a search. Sensors sum flows for this long, so the same batches hold both.
const GAP_MAX: Duration = Duration::from_mins(10);

/// The rollups round their times.
const ROUNDING: Duration = Duration::from_secs(1);

/// A greater error of a sensor's clock is not allowed for.
const CLOCK_ERROR_MAX: Duration = Duration::from_mins(1);

/// A search, and the positions of the totals that it is for.
struct Lookup {
    search: Search,
    totals: Vec<usize>,
}

/// The ID of each total, if the archive gives one quickly.
pub(super) async fn find(
    api: &Api,
    principal: &Principal,
    totals: &[Total],
) -> Vec<Option<String>> {
    let mut ids = vec![None; totals.len()];
    if totals.len() > TOTALS_MAX {
        return ids;
    }
    let slack = slack(api, principal);
    let mut lookups = plan(totals, slack, |total| total.initiator.device);
    if lookups.len() > PAGES_MAX {
        lookups = plan(totals, slack, |_| None);
        lookups.truncate(PAGES_MAX);
    }
    let pages = PAGES_MAX / lookups.len().max(1);
    for Lookup { search, totals: mut open } in lookups {
        let identify = |site: &SiteId, connection: Connection| {
            for at in open.extract_if(.., |at| includes(&totals[*at], site, &connection, slack)) {
                ids[at] = Some(connection.community_id());
            }
            !open.is_empty()
        };
        if api.connections(principal, search, pages, identify).await.is_none() {
            break;
        }
    }
    ids
}

/// How far a time of the rollups, by the cluster's clock, may be from its event's, by a sensor's.
fn slack(api: &Api, principal: &Principal) -> Duration {
    let view = api.view_of(principal);
    let error = view.sensors().map(|sensor| sensor.clock_offset.unsigned_abs()).max();
    ROUNDING + Duration::from_nanos(error.unwrap_or(0)).min(CLOCK_ERROR_MAX)
}

/// Groups the TCP and UDP totals by their client and the time of their first packet.
fn plan(
    totals: &[Total],
    slack: Duration,
    client_of: fn(&Total) -> Option<DeviceId>,
) -> Vec<Lookup> {
    let has_id =
        |at: &usize| matches!(totals[*at].group.transport, Transport::Tcp | Transport::Udp);
    let mut order: Vec<usize> = (0..totals.len()).filter(has_id).collect();
    order.sort_by_key(|at| (client_of(&totals[*at]), totals[*at].counts.first));
    let mut lookups = Vec::<Lookup>::new();
    for at in order {
        let first = totals[at].counts.first;
        let search = Search {
            client: client_of(&totals[at]),
            since: first.minus(slack),
            until: first.plus(slack),
        };
        let near = lookups.last_mut().filter(|last| {
            last.search.client == search.client && search.since.since(last.search.until) <= GAP_MAX
        });
        match near {
            Some(last) => {
                last.search.until = search.until;
                last.totals.push(at);
            }
            None => lookups.push(Lookup { search, totals: vec![at] }),
        }
    }
    lookups
}

fn includes(total: &Total, site: &SiteId, connection: &Connection, slack: Duration) -> bool {
    let Total { group, counts, initiator, .. } = total;
    let period = counts.first.minus(slack)..=counts.last.plus(slack);
    group.site == *site
        && group.transport == connection.transport
        && group.port == Some(connection.server.1)
        && group.responder.ip == connection.server.0
        && initiator.ip == connection.client.0
        && period.contains(&connection.start)
}
