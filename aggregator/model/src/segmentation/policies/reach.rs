//! What each group of hosts can reach.

use serde::{Deserialize, Serialize};

use crate::ToSchema;
use crate::sets::{Direction, Family, ServiceKind};

/// The verdict of the rules for every address and service.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReachTable {
    /// They divide all services, for each direction and IP family.
    pub columns: Vec<ReachColumn>,
    /// They divide all addresses.
    pub rows: Vec<ReachRow>,
}

/// Services that have the same verdict for every address.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReachColumn {
    /// `outbound` if the device opens the connection, else `inbound`.
    #[schema(value_type = String, example = "inbound")]
    pub direction: Direction,
    /// `ipv4` or `ipv6`.
    #[schema(value_type = String, example = "ipv4")]
    pub family: Family,
    /// `ransomware-paths`, `administration`, `web`, `dhcp` or `other`.
    #[schema(value_type = String, example = "web")]
    pub kind: ServiceKind,
    /// Such as `tcp 22-23`, `icmp` or `other protocols`.
    pub services: Vec<String>,
}

/// Addresses at the other end.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReachRow {
    /// `peer`, `network`, `multicast`, `other-internal` or `internet`.
    #[schema(value_type = String, example = "peer")]
    pub kind: ReachRowKind,
    /// Display name.
    pub name: String,
    /// Its addresses.
    pub prefixes: Vec<String>,
    /// One for each column; null if the row has no address of that family.
    pub cells: Vec<Option<ReachCell>>,
}

/// The verdict for one row and column.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReachCell {
    /// `open`, `closed`, or `hosts` if it is open only for some.
    #[schema(value_type = String, example = "open")]
    pub state: ReachState,
    /// The addresses and prefixes for which it is open, if the state is `hosts`.
    pub hosts: Vec<String>,
}

/// Hosts with the same access to the devices.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct ReachGroup {
    /// `inbound` if they may reach the devices, `outbound` if the devices may reach them, or `cut-off`.
    pub side: String,
    /// A host's name, or the number of hosts of each kind.
    pub title: String,
    /// The services.
    pub detail: String,
    /// The networks of its hosts, in words; empty if it has no host.
    pub place: String,
    /// Whether the devices were seen to exchange this traffic.
    pub learned: bool,
    /// Whether whole networks may use a path of ransomware to the devices. Such groups come first.
    pub wide_open: bool,
    /// The names of all its members.
    pub members: Vec<String>,
}

wardmesh_common::closed_set! {
    pub enum ReachRowKind {
        Peer = "peer",
        Network = "network",
        Multicast = "multicast",
        OtherInternal = "other-internal",
        Internet = "internet",
    }
    pub enum ReachState { Open = "open", Closed = "closed", Hosts = "hosts" }
}
