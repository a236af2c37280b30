//! Reads flow exports from a UDP socket.

use std::io::{self, ErrorKind};
use std::net::UdpSocket;
use std::time::{Duration, Instant};

use wardmesh_common::clock;
use wardmesh_common::event::Event;

use super::{Outlet, PATIENCE, Read, Reader, random_key};
use crate::netflow::Collector;
use crate::privacy::Prefix;

const WARN_EVERY: Duration = Duration::from_secs(60);

impl<O: Outlet<Error = io::Error>> Reader<O> {
    /// Reads the datagrams of these exporters until it is stopped.
    pub(crate) fn netflow(mut self, socket: &UdpSocket, exporters: &[Prefix]) -> io::Result<Read> {
        socket.set_read_timeout(Some(PATIENCE))?;
        let (mut collector, mut heard) = (Collector::new(random_key()), Instant::now());
        let (mut buffer, mut flows) = (vec![0; usize::from(u16::MAX)], Vec::new());
        let mut warned = None;
        while !self.is_stopped() {
            match socket.recv_from(&mut buffer) {
                Ok((length, from))
                    if exporters.iter().any(|network| network.contains(from.ip())) =>
                {
                    self.read.bytes += length as u64;
                    for loss in collector.push(from, &buffer[..length], clock::now()) {
                        self.pipeline.count_dropped(loss, 1);
                    }
                }
                Ok((_, from)) => {
                    self.pipeline.count_dropped("netflow.unknown_exporter", 1);
                    if warned.is_none_or(|at: Instant| at.elapsed() >= WARN_EVERY) {
                        tracing::warn!(sender = %from.ip(), "NetFlow is dropped: the sender is not in 'exporters'");
                        warned = Some(Instant::now());
                    }
                }
                Err(cause)
                    if matches!(cause.kind(), ErrorKind::WouldBlock | ErrorKind::Interrupted) => {}
                Err(cause) => return Err(cause),
            }
            collector.tick(clock::now(), &mut flows);
            if flows.is_empty() {
                self.report_idle(&mut heard);
            } else {
                heard = Instant::now();
            }
            self.push_flows(&mut flows)?;
        }
        collector.finish(&mut flows);
        self.push_flows(&mut flows)?;
        self.finish()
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
