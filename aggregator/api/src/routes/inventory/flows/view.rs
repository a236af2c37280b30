//! Flow totals and their hosts as JSON.

use std::collections::{BTreeSet, HashMap};

use wardmesh_inventory::flows::Total;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_model::inventory::flows::{FlowDirection, FlowView, HostView};
use wardmesh_store::rollups::End;

use crate::access::principal::Principal;
use crate::routes::prelude::*;

/// Names hosts. It takes the state once for each device, so that a long answer does not hold up ingest.
pub(crate) struct Hosts<'a> {
    api: &'a Api,
    principal: &'a Principal,
    known: HashMap<DeviceId, Option<DeviceSummary>>,
}

impl<'a> Hosts<'a> {
    pub(crate) fn new(api: &'a Api, principal: &'a Principal) -> Self {
        Self { api, principal, known: HashMap::new() }
    }

    pub(crate) fn of(&mut self, end: &End, public_name: Option<&str>) -> HostView {
        let device = end.device.and_then(|id| {
            self.known
                .entry(id)
                .or_insert_with(|| self.api.view_of(self.principal).summary(id))
                .clone()
        });
        let (name, class) = device.map(|device| (device.name, device.class)).unzip();
        HostView {
            id: end.device,
            name: public_name.map(str::to_owned).or(name).unwrap_or_else(|| end.ip.to_string()),
            ip: end.ip.to_string(),
            class: class.flatten(),
            external: end.external,
        }
    }
}

pub(crate) const fn direction(is_inbound: bool) -> FlowDirection {
    if is_inbound { FlowDirection::Inbound } else { FlowDirection::Outbound }
}

pub(super) fn flow_view(
    (total, community_id): (&Total, Option<String>),
    wanted: &BTreeSet<DeviceId>,
    hosts: &mut Hosts<'_>,
) -> FlowView {
    let (Total { group, counts, .. }, is_inbound) = (total, total.is_inbound(wanted));
    let client = (hosts.of(&total.initiator, None), counts.bytes);
    let server = (hosts.of(&group.responder, group.peer_name.as_deref()), counts.peer_bytes);
    let ((device, _), (peer, _)) =
        if total.is_from_outside() { (&server, &client) } else { (&client, &server) };
    let (local, remote) = if is_inbound { (&server, &client) } else { (&client, &server) };
    FlowView {
        from: time(group.from),
        device: device.id,
        site: group.site.clone(),
        peer: Some(peer.ip.clone()),
        peer_name: (peer.name != peer.ip).then(|| peer.name.clone()),
        external: peer.external,
        inbound_to: total.is_from_outside().then(|| device.ip.clone()),
        outside: peer.external,
        transport: Some(group.transport.to_string()),
        port: group.port,
        protocol: group.protocol.as_deref().map(str::to_owned),
        flows: counts.flows,
        packets: counts.total_packets(),
        bytes: counts.total_bytes(),
        local: local.0.clone(),
        remote: remote.0.clone(),
        direction: direction(is_inbound),
        bytes_sent: local.1,
        bytes_received: remote.1,
        answered: total.is_answered,
        first_seen: time(counts.first),
        last_seen: time(counts.last),
        community_id,
    }
}

pub(super) fn flow_order(flow: &FlowView) -> impl Ord {
    (&flow.from, &flow.device, &flow.site, &flow.peer, &flow.transport, flow.port, &flow.protocol)
}
