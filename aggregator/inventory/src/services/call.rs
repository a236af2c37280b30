//! The service of one connection, for detection's questions to the knowledge of protocols, needs and administration.

use wardmesh_common::net::Transport;
use wardmesh_domain::state::resources::segmentation::Protocol;
use wardmesh_store::rollups::Row;

#[derive(Clone, Copy, Debug)]
pub struct Call<'a> {
    pub protocol: Protocol,
    pub port: u16,
    pub application: Option<&'a str>,
}

impl<'a> Call<'a> {
    /// `None` unless it is a TCP or UDP port.
    pub fn new(
        transport: Transport,
        port: Option<u16>,
        application: Option<&'a str>,
    ) -> Option<Self> {
        let protocol = match transport {
            Transport::Tcp => Protocol::TCP,
            Transport::Udp => Protocol::UDP,
            _ => return None,
        };
        Some(Self { protocol, port: port?, application })
    }

    pub fn of(row: &'a Row) -> Option<Self> {
        Self::new(row.transport, row.port, row.protocol.as_deref())
    }
}
