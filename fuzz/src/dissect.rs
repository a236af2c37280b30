//! Messages for one dissector, whatever its probe says: a flow whose later bytes turn bad goes on.
//!
//! An input is the protocol's name and a line feed, what carries the bytes, how many of a stream's arrive
//! at once, the sender's port (EtherType, IP protocol) in two bytes, then the message.

use std::net::IpAddr;

use wardmesh_common::net::MacAddress;
use wardmesh_sensor::dissect::{
    Carrier, DISSECTORS, Dialogue, Dissector, Endpoint, Observations, Payload, Probe, Progress,
    StreamState,
};

/// Text of one observation: an event that is larger than a batch (112 KiB) would be left out.
const TEXT_BYTES_MAX: usize = 96 * 1024;

/// An input, read.
#[derive(Clone, Copy)]
pub struct Input<'a> {
    /// Who reads the message.
    pub dissector: &'static dyn Dissector,
    /// What carries it.
    pub carrier: Carrier,
    /// Bytes of a stream that arrive at once. If it is odd, the stream is the server's.
    pub step: u8,
    /// The sender's port, and with a step of 0 also the receiver's.
    pub port: u16,
    /// The message.
    pub bytes: &'a [u8],
}

impl<'a> Input<'a> {
    /// `None` where no dissector has the name.
    #[must_use]
    pub fn read(input: &'a [u8]) -> Option<Self> {
        let end = input.iter().position(|byte| *byte == b'\n')?;
        let (name, rest) = input.split_at(end);
        let dissector = *DISSECTORS.iter().find(|one| one.protocol().as_bytes() == name)?;
        let (&[_, carrier, step, high, low], bytes) = rest.split_first_chunk()?;
        let port = u16::from_be_bytes([high, low]);
        let carrier = match carrier {
            0 => Carrier::Tcp,
            1 => Carrier::Udp,
            2 => Carrier::Link(port),
            _ => Carrier::Ip(low),
        };
        Some(Self { dissector, carrier, step, port, bytes })
    }

    /// The input that is read as this.
    #[must_use]
    pub fn write(&self) -> Vec<u8> {
        let (carrier, port) = match self.carrier {
            Carrier::Tcp => (0, self.port),
            Carrier::Udp => (1, self.port),
            Carrier::Link(ethertype) => (2, ethertype),
            Carrier::Ip(protocol) => (3, protocol.into()),
        };
        let [high, low] = port.to_be_bytes();
        let head = [b'\n', carrier, self.step, high, low];
        [self.dissector.protocol().as_bytes(), &head, self.bytes].concat()
    }

    /// What a flow would hand over of this message's first bytes, between addresses of documentation.
    #[must_use]
    pub fn payload(&self, bytes: &'a [u8], ended: bool) -> Payload<'a> {
        let end = |last, port| Endpoint {
            mac: Some(MacAddress([2, 0, 0, 0, 0, last])),
            ip: Some(IpAddr::from([192, 0, 2, last])),
            port: Some(port),
        };
        let peer_port = if self.step == 0 { self.port } else { 50_000 };
        let (source, destination) = (end(1, self.port), end(2, peer_port));
        Payload { carrier: self.carrier, source, destination, bytes, ended }
    }
}

/// Hands the message over as a datagram, or as a stream that arrives in pieces.
pub fn run(input: &[u8]) {
    let Some(input) = Input::read(input) else { return };
    if input.carrier == Carrier::Tcp {
        stream(&input);
    } else {
        let payload = input.payload(input.bytes, true);
        input.dissector.probe(&payload);
        let _ = checked(&payload, |found| input.dissector.dissect(&payload, found));
    }
}

fn checked(payload: &Payload<'_>, read: impl FnOnce(&mut Observations) -> Progress) -> Progress {
    let mut found = Observations::default();
    let progress = read(&mut found);
    for said in &found.0 {
        let texts = said.attributes.iter().flat_map(|attribute| &attribute.values);
        let length: usize = texts.map(String::len).sum();
        assert!(length <= TEXT_BYTES_MAX, "{length} bytes of text from {}", payload.bytes.len());
    }
    progress
}

/// What a flow does with a stream, without its limits: a message is asked for until it is whole.
fn stream(input: &Input<'_>) {
    let step = usize::from(input.step).max(1) * 16;
    let (mut from, mut until) = (0, 0);
    let mut dialogue = Dialogue { from_server: input.step % 2 == 1, whole: true, note: 0 };
    let mut state = StreamState::default();
    while until < input.bytes.len() {
        until = (until + step).min(input.bytes.len());
        let ended = until == input.bytes.len();
        while let Some(held) = input.bytes.get(from..until).filter(|held| !held.is_empty()) {
            let payload = input.payload(held, ended);
            if input.dissector.probe(&payload) == Probe::Unsure && !ended {
                break;
            }
            let follow =
                |found: &mut _| input.dissector.follow(&payload, &mut dialogue, &mut state, found);
            match checked(&payload, follow) {
                Progress::Consumed(count) => {
                    assert!(count > 0, "no progress on {} bytes", held.len());
                    from = from.saturating_add(count);
                }
                Progress::NeedMore(count) => {
                    assert!(count > held.len(), "asks for {count} and has {}", held.len());
                    break;
                }
                Progress::Malformed { .. } => (from, state) = (until, StreamState::default()),
            }
        }
    }
}
