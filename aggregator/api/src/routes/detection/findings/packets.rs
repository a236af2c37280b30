//! The connections behind a finding, and their links into the site's packet store.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::rule::RuleName;
use wardmesh_detection::findings::began;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_model::detection::findings::{FindingConnection, FindingPackets};

use crate::query::inventory::connections::{Connection, Search};
use crate::routes::detection::settings::packet_link::fill;
use crate::routes::prelude::*;

const CONNECTIONS_MAX: usize = 10;

/// The pages of events that are searched for them.
const PAGES_MAX: usize = 8;

/// A connection may begin before the evidence in it, and clocks differ.
const MARGIN: Duration = Duration::from_mins(2);

fn link(
    template: Option<&str>,
    id: Option<String>,
    ends: [Option<IpAddr>; 2],
    port: Option<u16>,
    [start, end]: [Timestamp; 2],
) -> Option<String> {
    let [source, destination] = ends.map(|ip| ip.map(|ip| ip.to_string()));
    let [start, end] = [start.minus(MARGIN), end.plus(MARGIN)]
        .map(|at| Some(at.since(Timestamp::default()).as_secs().to_string()));
    fill(template?, [id, source, destination, port.map(|port| port.to_string()), start, end])
}

pub(super) async fn finding_packets(api: &Api, asked: &Asked, finding: &Finding) -> FindingPackets {
    let ([site], false) = (finding.own_sites(), finding.rule == RuleName::Campaign) else {
        return FindingPackets::default();
    };
    let (facts, template) = {
        let state = api.view(asked);
        (state.finding_traffic(finding), state.packet_link(site).map(str::to_owned))
    };
    let Some(source) = facts.source.filter(|source| source.ip.is_some()) else {
        return FindingPackets::default();
    };
    let (peer, template, mut found) =
        (facts.peer.and_then(|peer| peer.ip), template.as_deref(), Vec::<Connection>::new());
    let collect = |at: &SiteId, one: Connection| {
        let is_meant = at == site
            && Some(one.client.0) == source.ip
            && peer.is_none_or(|peer| peer == one.server.0)
            && (facts.ports.contains(&one.server.1) || facts.ports.is_empty() && peer.is_some());
        if is_meant
            && !found.iter().any(|known| (known.client, known.server) == (one.client, one.server))
        {
            found.push(one);
        }
        found.len() < CONNECTIONS_MAX
    };
    let span = [began(finding), finding.last_seen];
    let search =
        Search { client: source.device, since: span[0].minus(MARGIN), until: span[1].plus(MARGIN) };
    api.connections(&asked.principal, search, PAGES_MAX, collect).await;
    let view = |one: &Connection| FindingConnection {
        community_id: one.community_id(),
        client: std::net::SocketAddr::from(one.client).to_string(),
        server: std::net::SocketAddr::from(one.server).to_string(),
        start: time(one.start),
        packet_link: link(
            template,
            Some(one.community_id()),
            [Some(one.client.0), Some(one.server.0)],
            Some(one.server.1),
            [one.start, one.end],
        ),
    };
    let community_id = found.first().map(Connection::community_id);
    let packet_link =
        link(template, community_id.clone(), [source.ip, peer], facts.ports.first().copied(), span);
    FindingPackets { community_id, packet_link, connections: found.iter().map(view).collect() }
}
