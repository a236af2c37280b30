//! Both sides of a connection through the whole pipeline, for protocols where each depends on the other.

use std::time::Duration;

use wardmesh_common::event::{Event, EventKind};
use wardmesh_common::time::Timestamp;

use crate::decode::Segment;
use crate::dissect::DISSECTORS;
use crate::flow::Limits;
use crate::flow::tests::{KEY, flags, packet};
use crate::pipeline::Pipeline;

/// The client's and the server's host.
const HOSTS: [u8; 2] = [1, 2];

/// Connections of one client to one server, a second between any two segments.
pub(in crate::dissect) struct Talk {
    pipeline: Pipeline,
    events: Vec<Event>,
    now: Timestamp,
    ports: [u16; 2],
    sequences: [u32; 2],
}

impl Talk {
    /// A client that has not called yet.
    pub(in crate::dissect) fn to(port: u16) -> Self {
        Self {
            pipeline: Pipeline::new(DISSECTORS, KEY, Limits::default()),
            events: Vec::new(),
            now: Timestamp::from_parts(1_000, 0),
            ports: [40_000, port],
            sequences: [10, 70],
        }
    }

    /// Calls.
    pub(in crate::dissect) fn open(mut self) -> Self {
        self.ports[0] += 1;
        self.sequences = [10, 70];
        self.send(0, "S", b"").send(1, "SA", b"")
    }

    /// The client says something.
    pub(in crate::dissect) fn say(self, bytes: &[u8]) -> Self {
        self.send(0, "A", bytes)
    }

    /// The server says something.
    pub(in crate::dissect) fn answer(self, bytes: &[u8]) -> Self {
        self.send(1, "A", bytes)
    }

    /// The capture misses so many bytes of one side: 0 is the client.
    pub(in crate::dissect) fn miss(mut self, side: usize, count: u32) -> Self {
        self.sequences[side] += count;
        self
    }

    fn send(mut self, side: usize, marks: &str, payload: &[u8]) -> Self {
        let segment = Segment::Tcp {
            source: self.ports[side],
            destination: self.ports[1 - side],
            sequence: self.sequences[side],
            flags: flags(marks),
            payload,
            wire_length: payload.len() as u32,
        };
        let ends = (HOSTS[side], HOSTS[1 - side]);
        let packet = packet(self.now, ends, payload.len(), segment);
        self.pipeline.push_packet(&packet, &mut self.events);
        self.sequences[side] += payload.len() as u32 + u32::from(marks.contains('S'));
        self.now = self.now.plus(Duration::from_secs(1));
        self
    }

    /// All that was reported, in which no canary may be.
    #[track_caller]
    pub(in crate::dissect) fn finish(mut self) -> Vec<Event> {
        self.pipeline.finish(&mut self.events);
        let shown = format!("{:?}", self.events);
        assert!(!shown.to_lowercase().contains("canary"), "{shown}");
        self.events
    }

    /// What was said, `sender's host key=value`, and the signals: `!name about host`.
    #[track_caller]
    pub(in crate::dissect) fn told(self) -> Vec<String> {
        let host = |event: &Event| event.device.ip.unwrap().to_string()[7..].to_owned();
        let mut told = Vec::new();
        for event in self.finish() {
            let (host, attributes) = (host, &event.attributes);
            match event.kind {
                _ if !event.values("usage.observed_minutes").is_empty() => {}
                _ if attributes.iter().any(|one| one.key.starts_with("calls.")) => {}
                EventKind::Observation => told.extend(
                    attributes
                        .iter()
                        .map(|a| format!("{} {}={}", host(&event), a.key, a.values.join("|"))),
                ),
                EventKind::Signal => {
                    told.push(format!("!{} of {}", event.values("signal.name")[0], host(&event)));
                }
                _ => {}
            }
        }
        told
    }
}
