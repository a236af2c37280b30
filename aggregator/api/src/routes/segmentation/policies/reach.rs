//! A policy's reach table, and its summary as groups of hosts, in JSON.

use wardmesh_model::segmentation::policies::reach::{
    ReachCell, ReachColumn, ReachGroup, ReachRow, ReachRowKind, ReachState, ReachTable,
};
use wardmesh_segmentation::picture::Group;
use wardmesh_segmentation::reach::{Cell, Reach, Row, Subject};
use wardmesh_segmentation::site::Site;

fn texts(items: impl IntoIterator<Item = impl ToString>) -> Vec<String> {
    items.into_iter().map(|one| one.to_string()).collect()
}

fn reach_cell(cell: Cell) -> ReachCell {
    match cell {
        Cell::Open => ReachCell { state: ReachState::Open, hosts: Vec::new() },
        Cell::Closed => ReachCell { state: ReachState::Closed, hosts: Vec::new() },
        Cell::Hosts(hosts) => ReachCell { state: ReachState::Hosts, hosts: texts(hosts) },
    }
}

fn reach_row(reach: &Reach, row: &Row, site: &Site) -> ReachRow {
    let (kind, name) = match &row.subject {
        Subject::Peer(peer) => (ReachRowKind::Peer, peer.to_string()),
        Subject::Network(prefix) => (ReachRowKind::Network, site.network_name(*prefix)),
        Subject::Multicast => (ReachRowKind::Multicast, "Multicast and broadcast".to_owned()),
        Subject::OtherInternal => {
            (ReachRowKind::OtherInternal, "Other internal addresses".to_owned())
        }
        Subject::Internet => (ReachRowKind::Internet, "The internet".to_owned()),
    };
    let cells = reach.columns.iter().map(|column| reach.cell(row, column).map(reach_cell));
    ReachRow { kind, name, prefixes: texts(row.prefixes()), cells: cells.collect() }
}

pub(super) fn reach_table(reach: &Reach, site: &Site) -> ReachTable {
    let columns = reach.columns.iter().map(|column| ReachColumn {
        direction: column.direction,
        family: column.family,
        kind: column.kind,
        services: texts(&column.services),
    });
    let rows = reach.rows.iter().map(|row| reach_row(reach, row, site));
    ReachTable { columns: columns.collect(), rows: rows.collect() }
}

pub(super) fn reach_group(group: Group) -> ReachGroup {
    ReachGroup {
        side: group.direction.map_or_else(|| "cut-off".to_owned(), |one| one.to_string()),
        title: group.title,
        detail: group.detail,
        place: group.place,
        learned: group.is_learned,
        wide_open: group.is_wide_open,
        members: group.members,
    }
}
