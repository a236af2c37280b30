//! Flow totals and their hosts as JSON.

use std::collections::{BTreeSet, HashMap};

use wardmesh_inventory::flows::Total;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_store::rollups::End;

use crate::access::principal::Principal;
use crate::routes::prelude::*;

/// One end of a flow.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = FlowHost)]
pub(crate) struct HostView {
    /// ID of the device that held the address at the time, if any.
    id: Option<String>,
    /// Device name, DNS or TLS name, or else the address.
    name: String,
    /// IP address used.
    ip: String,
    /// Device class.
    class: Option<String>,
    /// Whether the address is outside the tenant's networks.
    external: bool,
}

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
            id: end.device.map(|id| id.to_string()),
            name: public_name.map(str::to_owned).or(name).unwrap_or_else(|| end.ip.to_string()),
            ip: end.ip.to_string(),
            class: class.flatten(),
            external: end.external,
        }
    }
}

pub(crate) const fn direction(is_inbound: bool) -> &'static str {
    if is_inbound { "inbound" } else { "outbound" }
}

/// Traffic between a device and a peer over one service, for one hour or day.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = FlowSum)]
pub(super) struct FlowView {
    /// Start of the hour or day.
    from: String,
    /// ID of the device that opened the flow, or that an external peer connected to.
    device: Option<String>,
    /// Site ID.
    site: String,
    /// IP address of the end that is not `device`.
    peer: Option<String>,
    /// Name of `peer`: the DNS or TLS name of a public host, or the name of a device.
    peer_name: Option<String>,
    /// Whether the peer is outside the tenant's networks.
    external: bool,
    /// The inside address that an external peer connected to; null if the device opened the flow.
    inbound_to: Option<String>,
    /// Same as `external`.
    outside: bool,
    /// Transport: `tcp`, `udp`, `icmp`, `link` or `ip-<number>`.
    transport: Option<String>,
    /// Server port.
    port: Option<u16>,
    /// Application protocol, if recognised from the payload.
    protocol: Option<String>,
    /// Number of flow intervals with traffic.
    flows: u64,
    /// Packets in both directions.
    packets: u64,
    /// Bytes in both directions.
    bytes: u64,
    /// The device that the filters selected; without such a filter, the same as `device`.
    local: HostView,
    /// The other end.
    remote: HostView,
    /// `outbound` if `local` opened the flow, otherwise `inbound`.
    direction: &'static str,
    /// Bytes that `local` sent.
    bytes_sent: u64,
    /// Bytes that `local` received.
    bytes_received: u64,
    /// Whether the server answered. A TCP reset is no answer.
    answered: bool,
    /// Time of the first packet.
    first_seen: String,
    /// Time of the last packet.
    last_seen: String,
    /// Community ID of one of its connections. Null on a page of more than 200 totals, and if the
    /// event archive does not give one quickly.
    community_id: Option<String>,
}

impl FlowView {
    pub(super) fn of(
        (total, community_id): (&Total, Option<String>),
        wanted: &BTreeSet<DeviceId>,
        hosts: &mut Hosts<'_>,
    ) -> Self {
        let (Total { group, counts, .. }, is_inbound) = (total, total.is_inbound(wanted));
        let client = (hosts.of(&total.initiator, None), counts.bytes);
        let server = (hosts.of(&group.responder, group.peer_name.as_deref()), counts.peer_bytes);
        let ((device, _), (peer, _)) =
            if total.is_from_outside() { (&server, &client) } else { (&client, &server) };
        let (local, remote) = if is_inbound { (&server, &client) } else { (&client, &server) };
        Self {
            from: time(group.from),
            device: device.id.clone(),
            site: group.site.to_string(),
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

    pub(super) fn order(&self) -> impl Ord {
        (
            &self.from,
            &self.device,
            &self.site,
            &self.peer,
            &self.transport,
            self.port,
            &self.protocol,
        )
    }
}
