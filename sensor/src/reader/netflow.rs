//! Reads flow exports from a UDP socket.

use std::io::{self, ErrorKind};
use std::net::UdpSocket;
use std::time::{Duration, Instant};

use rustix::net::sockopt;
use wardmesh_common::clock;
use wardmesh_common::event::Event;

use super::{Outlet, POLL_INTERVAL, Read, Reader, random_key};
use crate::netflow::Collector;
use crate::privacy::Prefix;

const ALIVE_EVERY: Duration = Duration::from_secs(1);
const WARN_EVERY: Duration = Duration::from_secs(60);

/// A lower bound on the kernel's per-datagram overhead in a socket's receive buffer, in bytes.
const DATAGRAM_OVERHEAD: usize = 256;

/// A NetFlow socket with its allowed exporters and decoding state.
struct Exports<'a> {
    socket: &'a UdpSocket,
    exporters: &'a [Prefix],
    collector: Collector,
    buffer: Vec<u8>,
    warned: Option<Instant>,
}

impl<O: Outlet<Error = io::Error>> Reader<O> {
    /// Reads the datagrams of these exporters until the reader is stopped, and then those that are
    /// still queued. Datagrams from other senders are counted and dropped.
    pub(crate) fn netflow(mut self, socket: &UdpSocket, exporters: &[Prefix]) -> io::Result<Read> {
        // An earlier reader of this socket may have left it non-blocking.
        socket.set_nonblocking(false)?;
        socket.set_read_timeout(Some(POLL_INTERVAL))?;
        let mut exports = Exports {
            socket,
            exporters,
            collector: Collector::new(random_key()),
            buffer: vec![0; usize::from(u16::MAX)],
            warned: None,
        };
        let mut heard = Instant::now();
        let mut reported = Instant::now();
        let mut flows = Vec::new();
        while !self.is_stopped() {
            if reported.elapsed() >= ALIVE_EVERY {
                reported = Instant::now();
                self.outlet.report_alive()?;
            }
            self.receive(&mut exports)?;
            exports.collector.tick(clock::now(), &mut flows);
            if flows.is_empty() {
                self.report_idle(&mut heard);
            } else {
                heard = Instant::now();
            }
            self.push_flows(&mut flows)?;
        }
        self.receive_queued(&mut exports)?;
        exports.collector.finish(&mut flows);
        self.push_flows(&mut flows)?;
        self.finish()
    }

    /// Reads the queued datagrams, up to the size of the socket's receive buffer, so that a busy
    /// exporter cannot delay a stop indefinitely.
    fn receive_queued(&mut self, exports: &mut Exports<'_>) -> io::Result<()> {
        exports.socket.set_nonblocking(true)?;
        let mut room = sockopt::socket_recv_buffer_size(exports.socket)?;
        let mut flows = Vec::new();
        while room > 0
            && let Some(length) = self.receive(exports)?
        {
            room = room.saturating_sub(length + DATAGRAM_OVERHEAD);
            exports.collector.tick(clock::now(), &mut flows);
            self.push_flows(&mut flows)?;
        }
        Ok(())
    }

    /// Reads one datagram and returns its length, or `None` if none came.
    fn receive(&mut self, exports: &mut Exports<'_>) -> io::Result<Option<usize>> {
        let (length, from) = match exports.socket.recv_from(&mut exports.buffer) {
            Ok(received) => received,
            Err(cause)
                if matches!(cause.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) =>
            {
                return Ok(None);
            }
            Err(cause) => return Err(cause),
        };
        if exports.exporters.iter().any(|network| network.contains(from.ip())) {
            self.read.bytes += length as u64;
            for loss in exports.collector.push(from, &exports.buffer[..length], clock::now()) {
                self.pipeline.count_dropped(loss, 1);
            }
        } else {
            self.pipeline.count_dropped("netflow.unknown_exporter", 1);
            if exports.warned.is_none_or(|at| at.elapsed() >= WARN_EVERY) {
                tracing::warn!(sender = %from.ip(), "NetFlow is dropped: the sender is not in 'exporters'");
                exports.warned = Some(Instant::now());
            }
        }
        Ok(Some(length))
    }

    fn push_flows(&mut self, flows: &mut Vec<Event>) -> io::Result<()> {
        let now = clock::now();
        for flow in flows.drain(..) {
            self.pipeline.push_line(&mut vec![flow], now, &mut self.events);
        }
        self.pipeline.tick(now, &mut self.events);
        self.hand_over()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use wardmesh_common::id::SensorId;

    use super::super::Discard;
    use super::*;

    #[test]
    fn a_stopping_reader_reads_the_queued_datagrams() {
        let socket = UdpSocket::bind("127.0.0.1:0").unwrap();
        // A NetFlow v5 header without records.
        let mut datagram = [0; 24];
        datagram[1] = 5;
        for _ in 0..50 {
            socket.send_to(&datagram, socket.local_addr().unwrap()).unwrap();
        }
        let source = (SensorId::from_random([1; 16]), "netflow");
        let reader = Reader::new(source, random_key(), Discard, Arc::new(true.into()));
        let exporter = serde_json::from_value("127.0.0.1/32".into()).unwrap();
        let read = reader.netflow(&socket, &[exporter]).unwrap();
        assert_eq!(read.bytes, 50 * 24);
    }
}
