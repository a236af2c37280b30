//! Syslog over TLS (RFC 5425), TCP (RFC 6587) and UDP (RFC 5426).
//!
//! Syslog has no acknowledgements, and a write to a dead peer succeeds. Each batch therefore has its own
//! connection, which the sender half-closes: a receiver that has read everything closes too, and any other resets.

use std::io::{self, ErrorKind, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpStream, UdpSocket};
use std::sync::Arc;
use std::time::Duration;

use rustls::pki_types::ServerName;
use rustls::{ClientConfig, ClientConnection, StreamOwned};
use wardmesh_domain::state::detection::sinks::{Format, Settings};

use super::{Failure, TIMEOUT, Target, Transport};
use crate::outbound::Trust;
use crate::outbound::destinations::Destinations;
use crate::sinks::formats::syslog::record;
use crate::sinks::message::Message;

/// Keeps a backlog from overflowing the receiver's socket.
const DATAGRAM_PAUSE: Duration = Duration::from_millis(2);

/// The wait for an ICMP error after the last datagram.
const ICMP_WAIT: Duration = Duration::from_millis(100);

pub(super) struct Syslog {
    host: String,
    port: u16,
    destinations: Destinations,
    is_udp: bool,
    tls: Option<Arc<ClientConfig>>,
    counts_octets: bool,
    format: Format,
    node: String,
}

impl Syslog {
    pub(super) fn new(
        settings: &Settings,
        target: &Target,
        trust: &Trust,
        node: String,
    ) -> Result<Self, String> {
        let is_tls = target.url.scheme() == "tls";
        let framing = target.option("framing", ["octet-counting", "newline"])?;
        Ok(Self {
            host: target.host(),
            port: target.url.port().unwrap_or(if is_tls { 6514 } else { 514 }),
            destinations: trust.destinations.clone(),
            is_udp: target.url.scheme() == "udp",
            tls: is_tls.then(|| trust.tls()).transpose().map_err(|cause| cause.to_string())?,
            counts_octets: framing.map_or(is_tls, |framing| framing != "newline"),
            format: settings.format,
            node,
        })
    }

    fn stream(&self, address: SocketAddr, records: &[String]) -> io::Result<()> {
        let frame = |record: &String| match self.counts_octets {
            true => format!("{} {record}", record.len()),
            false => format!("{record}\n"),
        };
        let frames: String = records.iter().map(frame).collect();
        let mut socket = TcpStream::connect_timeout(&address, TIMEOUT)?;
        socket.set_nodelay(true)?;
        socket.set_read_timeout(Some(TIMEOUT))?;
        socket.set_write_timeout(Some(TIMEOUT))?;
        let Some(config) = &self.tls else {
            socket.write_all(frames.as_bytes())?;
            socket.shutdown(Shutdown::Write)?;
            await_close(&mut socket)?;
            return socket.take_error()?.map_or(Ok(()), Err);
        };
        let name = ServerName::try_from(self.host.clone()).map_err(io::Error::other)?;
        let connection =
            ClientConnection::new(Arc::clone(config), name).map_err(io::Error::other)?;
        let mut tls = StreamOwned::new(connection, socket);
        tls.write_all(frames.as_bytes())?;
        tls.conn.send_close_notify();
        tls.flush()?;
        await_close(&mut tls)
    }
}

impl Transport for Syslog {
    fn send(&self, batch: &[Message]) -> Result<(), Failure> {
        let records: Vec<_> =
            batch.iter().map(|message| record(self.format, message, &self.node)).collect();
        let addresses =
            self.destinations.resolve(&self.host, self.port).map_err(|cause| cause.to_string())?;
        let mut last = Failure::from("the host has no address".to_owned());
        for address in addresses {
            let sent = if self.is_udp {
                datagrams(address, &records)
            } else {
                self.stream(address, &records)
            };
            last = match sent {
                Ok(()) => return Ok(()),
                Err(cause) if cause.kind() == ErrorKind::WouldBlock => {
                    "timed out waiting for the receiver to read the messages and close the connection".to_owned().into()
                }
                Err(cause) => Failure::of_io(&cause),
            };
        }
        Err(last)
    }
}

fn await_close(stream: &mut impl Read) -> io::Result<()> {
    match stream.read(&mut [0]) {
        Ok(0) => Ok(()),
        Ok(_) => Err(io::Error::other(
            "the receiver answered, which syslog never does: check the scheme and port",
        )),
        // Many TLS servers close without a `close_notify`.
        Err(cause) if cause.kind() == ErrorKind::UnexpectedEof => Ok(()),
        Err(cause) => Err(cause),
    }
}

fn datagrams(address: SocketAddr, records: &[String]) -> io::Result<()> {
    let socket = UdpSocket::bind(if address.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" })?;
    socket.connect(address)?;
    for record in records {
        socket.send(record.as_bytes())?;
        std::thread::sleep(DATAGRAM_PAUSE);
    }
    std::thread::sleep(ICMP_WAIT);
    socket.take_error()?.map_or(Ok(()), Err)
}
