//! A policy's reach table, and its summary as groups of hosts, in JSON.

use wardmesh_segmentation::picture::Group;
use wardmesh_segmentation::reach::{Cell, Reach, Row, Subject};
use wardmesh_segmentation::site::Site;

use crate::routes::prelude::*;

fn texts(items: impl IntoIterator<Item = impl ToString>) -> Vec<String> {
    items.into_iter().map(|one| one.to_string()).collect()
}

/// The verdict of the rules for every address and service.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ReachTable {
    /// They divide all services, for each direction and IP family.
    columns: Vec<ReachColumn>,
    /// They divide all addresses.
    rows: Vec<ReachRow>,
}

/// Services that have the same verdict for every address.
#[derive(Debug, Serialize, ToSchema)]
struct ReachColumn {
    /// `outbound` if the device opens the connection, else `inbound`.
    direction: String,
    /// `ipv4` or `ipv6`.
    family: String,
    /// `ransomware-paths`, `administration`, `web`, `dhcp` or `other`.
    kind: &'static str,
    /// Such as `tcp 22-23`, `icmp` or `other protocols`.
    services: Vec<String>,
}

/// Addresses at the other end.
#[derive(Debug, Serialize, ToSchema)]
struct ReachRow {
    /// `peer`, `network`, `multicast`, `other-internal` or `internet`.
    kind: &'static str,
    /// Display name.
    name: String,
    /// Its addresses.
    prefixes: Vec<String>,
    /// One for each column; null if the row has no address of that family.
    cells: Vec<Option<ReachCell>>,
}

/// The verdict for one row and column.
#[derive(Debug, Serialize, ToSchema)]
struct ReachCell {
    /// `open`, `closed`, or `hosts` if it is open only for some.
    state: &'static str,
    /// The addresses and prefixes for which it is open, if the state is `hosts`.
    hosts: Vec<String>,
}

impl ReachCell {
    fn of(cell: Cell) -> Self {
        match cell {
            Cell::Open => Self { state: "open", hosts: Vec::new() },
            Cell::Closed => Self { state: "closed", hosts: Vec::new() },
            Cell::Hosts(hosts) => Self { state: "hosts", hosts: texts(hosts) },
        }
    }
}

impl ReachRow {
    fn of(reach: &Reach, row: &Row, site: &Site) -> Self {
        let (kind, name) = match &row.subject {
            Subject::Peer(peer) => ("peer", peer.to_string()),
            Subject::Network(prefix) => ("network", site.network_name(*prefix)),
            Subject::Multicast => ("multicast", "Multicast and broadcast".to_owned()),
            Subject::OtherInternal => ("other-internal", "Other internal addresses".to_owned()),
            Subject::Internet => ("internet", "The internet".to_owned()),
        };
        let cells = reach.columns.iter().map(|column| reach.cell(row, column).map(ReachCell::of));
        Self { kind, name, prefixes: texts(row.prefixes()), cells: cells.collect() }
    }
}

impl ReachTable {
    pub(super) fn of(reach: &Reach, site: &Site) -> Self {
        let columns = reach.columns.iter().map(|column| ReachColumn {
            direction: column.direction.to_string(),
            family: column.family.to_string(),
            kind: column.kind.as_str(),
            services: texts(&column.services),
        });
        let rows = reach.rows.iter().map(|row| ReachRow::of(reach, row, site));
        Self { columns: columns.collect(), rows: rows.collect() }
    }
}

/// Hosts with the same access to the devices.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct ReachGroup {
    /// `inbound` if they may reach the devices, `outbound` if the devices may reach them, or `cut-off`.
    side: String,
    /// A host's name, or the number of hosts of each kind.
    title: String,
    /// The services.
    detail: String,
    /// The networks of its hosts, in words; empty if it has no host.
    place: String,
    /// Whether the devices were seen to exchange this traffic.
    learned: bool,
    /// Whether whole networks may use a path of ransomware to the devices. Such groups come first.
    wide_open: bool,
    /// The names of all its members.
    members: Vec<String>,
}

impl ReachGroup {
    pub(super) fn of(group: Group) -> Self {
        Self {
            side: group.direction.map_or_else(|| "cut-off".to_owned(), |one| one.to_string()),
            title: group.title,
            detail: group.detail,
            place: group.place,
            learned: group.is_learned,
            wide_open: group.is_wide_open,
            members: group.members,
        }
    }
}
