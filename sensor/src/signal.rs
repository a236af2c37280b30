//! The sensor's detectors, which turn suspicious traffic into signal events with a reason and the
//! attributes that are its evidence.
//!
//! `Signals` receives the pipeline's events, TCP handshakes and ARP packets, and suppresses
//! repeats of a signal. Each file in `signal/` is one detector or a shared helper. A stateless
//! detector implements `Watcher` and is called from `Signals::event`. A detector that compares
//! flows belongs in `correlator.rs`, which must see all traffic of an interface. Some detectors
//! report measurements as observations instead, for the aggregator to evaluate.
//!
//! Memory use is bounded, and the caller supplies the time. A signal states what was seen and never
//! recommends an action, because the device may be treating a patient.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::event::{Attribute, Event, EventKind, Name, Party, Peer, Service};
use wardmesh_common::map::HashKey;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use crate::decode::Packet;
use correlator::Correlator;
use memory::Memory;
use probe::Probe;
use repeated_call::Call;
use segment::Segment;
pub(crate) use segment::mark_outer_vlan;
pub(crate) use usage::OBSERVED as USAGE;

mod address_conflict;
mod arp_poisoning;
mod cleartext_credentials;
mod correlator;
mod dicom_sweep;
mod effects;
mod hard_coded_peer;
mod leaving_in_clear;
mod legacy_protocol;
mod link_partner;
mod logons;
mod memory;
mod name_spoofing;
mod new_server;
mod pending;
mod probe;
mod pump_server;
mod repeated_call;
mod rhythm;
mod scan;
mod segment;
#[cfg(test)]
mod tests;
mod usage;

/// How long signals with the same [`About`] key are suppressed. Also the minimum time between two
/// reports of one scan target or one periodic connection.
const SILENCE: Duration = Duration::from_hours(1);

/// Replaces `SILENCE` for signals that describe a lasting state rather than an incident, such as a
/// protocol in daily use.
const SILENCE_OF_STATES: Duration = Duration::from_hours(24);
const STATES: [RuleName; 1] = [RuleName::LegacyProtocol];

/// A `Signal` with this name becomes an event of the kind `Observation`, without a name or reason.
const OBSERVATION: Option<RuleName> = None;

const ROUTINE: &str = "signal.routine";

/// Maximum signals remembered for repeat suppression.
const SAID_MAX: usize = 8_192;

/// A detector that examines events.
trait Watcher {
    /// Examines one event, and appends any resulting signals.
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>);
}

/// A detector's result, before it becomes an event.
#[derive(Clone, Debug, Default)]
struct Signal {
    /// The signal's name in kebab case, describing an event or a state: `address-conflict`.
    name: Option<RuleName>,
    /// A one-sentence explanation that does not repeat the evidence.
    reason: &'static str,
    at: Timestamp,
    interface: u16,
    /// The device that the signal is about.
    device: Party,
    /// The other party, such as the target.
    peer: Option<Peer>,
    service: Option<Service>,
    /// The attributes that are the evidence: parsed fields and counts, not raw payload.
    proof: Vec<Attribute>,
    /// Bypasses repeat suppression, because the signal carries new information, such as further
    /// targets.
    has_news: bool,
}

impl Signal {
    /// Creates a signal about an event's parties, with the attributes in `keys` as its evidence.
    fn of(event: &Event, name: RuleName, reason: &'static str, keys: &[&str]) -> Self {
        let shown = event.attributes.iter().filter(|said| keys.contains(&said.key.as_ref()));
        Self {
            name: Some(name),
            reason,
            at: event.observed_at,
            interface: event.interface,
            device: event.device,
            peer: event.peer,
            service: event.service.clone(),
            proof: shown.cloned().collect(),
            has_news: false,
        }
    }

    /// Creates an observation of a behaviour that may be normal for the host. `count` and `amount`
    /// are the behaviour's two measurements since its last report.
    fn behaviour(kind: &str, object: &str, [count, amount]: [u64; 2]) -> Self {
        let mut signal = Self { name: OBSERVATION, has_news: true, ..Self::default() };
        signal.show("signal.behaviour", vec![kind.to_owned()]);
        signal
            .show("signal.object", Vec::from_iter((!object.is_empty()).then(|| object.to_owned())));
        signal.show("signal.count", vec![count.to_string()]);
        signal.show("signal.amount", vec![amount.to_string()]);
        signal
    }

    /// Attributes the signal to the client that received a server's response.
    fn of_client(self, response: &Event) -> Option<Self> {
        let device = Party { mac: None, ip: response.peer?.ip, vlan: response.device.vlan };
        let peer =
            Peer { mac: None, ip: response.device.ip, port: response.service.as_ref()?.port };
        Some(Self {
            at: response.observed_at,
            interface: response.interface,
            device,
            peer: Some(peer),
            ..self
        })
    }

    fn show(&mut self, key: &'static str, values: Vec<String>) {
        if !values.is_empty() {
            self.proof.push(Attribute { key: Name::Borrowed(key), values });
        }
    }

    /// Marks the signal as routine with a benign explanation. The aggregator then lowers its
    /// severity.
    fn routine(&mut self, explanation: &str) {
        self.show(ROUTINE, vec![explanation.to_owned()]);
    }

    fn event(self) -> Event {
        let say =
            |key, text: &str| Attribute { key: Name::Borrowed(key), values: vec![text.to_owned()] };
        let (kind, attributes) = match self.name {
            OBSERVATION => (EventKind::Observation, Vec::new()),
            Some(name) => (
                EventKind::Signal,
                vec![say("signal.name", name.as_str()), say("signal.reason", self.reason)],
            ),
        };
        Event {
            observed_at: self.at,
            kind,
            interface: self.interface,
            device: self.device,
            peer: self.peer,
            service: self.service,
            attributes: attributes.into_iter().chain(self.proof).collect(),
            counters: Vec::new(),
        }
    }
}

/// The key for repeat suppression: a signal's name, source, peer and port, and whether it was
/// routine.
type About = (Option<RuleName>, Party, Option<IpAddr>, Option<u16>, bool);

/// All detectors, and their recent signals for repeat suppression.
pub(crate) struct Signals {
    correlator: Correlator,
    /// `Some` if several readers share one correlator. The correlator's input, called *clues*, is
    /// then queued here for forwarding instead of being evaluated.
    pub(crate) clues: Option<Vec<Event>>,
    said: Memory<About, Timestamp>,
    found: Vec<Signal>,
}

impl Signals {
    pub(crate) fn new(key: HashKey) -> Self {
        Self {
            correlator: Correlator::new(key),
            clues: None,
            said: Memory::new(key, SAID_MAX),
            found: Vec::new(),
        }
    }

    /// Forgets all history, after the clock was set back.
    pub(crate) fn reset(&mut self, key: HashKey) {
        *self = Self { clues: self.clues.take(), ..Self::new(key) };
    }

    /// Examines a packet, and appends any resulting signals to `out`.
    #[inline]
    pub(crate) fn packet(
        &mut self,
        packet: &Packet<'_>,
        outer_vlan: Option<u16>,
        now: Timestamp,
        out: &mut Vec<Event>,
    ) {
        let Some(probe) = Probe::of(packet, outer_vlan) else { return };
        match &mut self.clues {
            Some(clues) => clues.push(probe.encode()),
            None => self.correlator.probe(&probe, now, &mut self.found),
        }
        self.report(now, out);
    }

    /// Examines the packet with a client's first payload bytes, and appends any resulting signals
    /// to `out`.
    #[inline(never)]
    pub(crate) fn opening(
        &mut self,
        packet: &Packet<'_>,
        outer_vlan: Option<u16>,
        protocol: Option<&str>,
        now: Timestamp,
        out: &mut Vec<Event>,
    ) {
        let Some(call) = protocol.and_then(|protocol| Call::of(packet, outer_vlan, protocol))
        else {
            return;
        };
        match &mut self.clues {
            Some(clues) => clues.push(call.encode()),
            None => self.correlator.call(&call, &mut self.found),
        }
        self.report(now, out);
    }

    /// Examines an event, and appends any resulting signals to `out`.
    pub(crate) fn event(&mut self, event: &Event, now: Timestamp, out: &mut Vec<Event>) {
        // Sightings and health events have no service, and no detector needs them.
        if event.service.is_none() {
            return;
        }
        if Correlator::reads(event) {
            match &mut self.clues {
                Some(clues) => clues.push(event.clone()),
                None => self.correlator.event(event, now, &mut self.found),
            }
        }
        cleartext_credentials::CleartextCredentials.event(event, &mut self.found);
        hard_coded_peer::HardCodedPeer.event(event, &mut self.found);
        leaving_in_clear::LeavingInClear.event(event, &mut self.found);
        legacy_protocol::LegacyProtocol.event(event, &mut self.found);
        self.report(now, out);
    }

    /// Passes the correlator one input event that a reader queued in [`Self::clues`], and appends
    /// any resulting signals to `out`.
    pub(crate) fn clue(&mut self, clue: &Event, out: &mut Vec<Event>) {
        if let Some(call) = Call::decode(clue) {
            self.correlator.call(&call, &mut self.found);
        } else if let Some(probe) = Probe::decode(clue) {
            self.correlator.probe(&probe, probe.at, &mut self.found);
        } else {
            self.correlator.event(clue, clue.observed_at, &mut self.found);
        }
        self.report(clue.observed_at, out);
    }

    /// Examines an event from another tool's log or from NetFlow. A TCP flow stands in for the
    /// handshake packets that these sources lack.
    pub(crate) fn logged(&mut self, event: &Event, now: Timestamp, out: &mut Vec<Event>) {
        self.correlator.logged(event, now, &mut self.found);
        self.report(now, out);
    }

    /// Appends the held-back signals and measurement reports that are due at `now`.
    pub(crate) fn settle(&mut self, now: Timestamp, out: &mut Vec<Event>) {
        self.correlator.settle(now, &mut self.found);
        self.report(now, out);
    }

    /// Appends all pending signals, at the end of the input.
    pub(crate) fn finish(&mut self, now: Timestamp, out: &mut Vec<Event>) {
        self.correlator.usage.finish(&mut self.found);
        self.settle(
            now.plus(scan::FOLLOW_UP.max(effects::GATHER)).plus(address_conflict::BOND_WAIT),
            out,
        );
    }

    #[inline(always)]
    fn report(&mut self, now: Timestamp, out: &mut Vec<Event>) {
        // Fast path: there is almost never a signal.
        if !self.found.is_empty() {
            self.say(now, out);
        }
    }

    fn say(&mut self, now: Timestamp, out: &mut Vec<Event>) {
        for signal in self.found.drain(..) {
            if signal.has_news {
                out.push(signal.event());
                continue;
            }
            let is_routine = signal.proof.iter().any(|shown| shown.key == ROUTINE);
            let port = signal.service.as_ref().and_then(|service| service.port);
            let peer = signal.peer.and_then(|peer| peer.ip);
            let is_state = signal.name.is_some_and(|name| STATES.contains(&name));
            // For a signal in `STATES`, leave the MAC address out of the key if the IP address is
            // known. Only a server's own packets show its MAC address, so it would get two keys.
            let mac = signal.device.mac.filter(|_| !is_state || signal.device.ip.is_none());
            let last =
                self.said.of((signal.name, Party { mac, ..signal.device }, peer, port, is_routine));
            let silence = if is_state { SILENCE_OF_STATES } else { SILENCE };
            if *last == Timestamp::EPOCH || now.since(*last) >= silence {
                *last = now;
                out.push(signal.event());
            }
        }
    }
}
