//! Sensors, events and commands for tests: what a sensor would send, without one.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use bytes::Bytes;
use wardmesh_common::event::{Attribute, Counter, Event, EventKind, Party, Peer, Service};
use wardmesh_common::id::{ClusterId, SensorId, SiteId, TenantId};
use wardmesh_common::map::HashKey;
use wardmesh_common::net::{MacAddress, Transport};
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::frame::{Frame, Schema, Seal, seal};
use wardmesh_common::wire::v1::BatchBuilder;

use super::State;
use super::command::{Action, Command, DefineSite, Enrol, OpenEpoch, Submission};
use super::detection::findings::{Finding, Severity};
use super::detection::hunts::{NewSearch, Options, SearchReport};
use super::detection::indicator_hits::IndicatorHit;
use super::detection::sinks::{AddSink, Filter, Format, Settings, SinkType, Topic};
use super::effects::Effects;
use super::intents::{Decision, Intent};
use super::inventory::devices::Device;
use super::pipeline::flows::COUNTERS;
use super::receipt::{BatchReceipt, Receipt};
use crate::correlate::Spell;

/// Seconds after the scene's beginning, 2026-01-05T08:00:00Z.
pub fn at(seconds: u64) -> Timestamp {
    Timestamp::from_parts(1_767_600_000 + seconds, 0)
}

pub fn tenant() -> TenantId {
    TenantId::default_tenant()
}

pub fn site(name: &str) -> SiteId {
    name.parse().unwrap()
}

pub fn sensor(number: u8) -> SensorId {
    SensorId([number; 16])
}

pub fn mac(text: &str) -> MacAddress {
    text.parse().unwrap()
}

/// A sighting of a station.
pub fn sighting(station: &str, seconds: u64) -> Event {
    Event {
        observed_at: at(seconds),
        kind: EventKind::Sighting,
        interface: 0,
        device: Party { mac: Some(mac(station)), ip: None, vlan: None },
        peer: None,
        service: None,
        attributes: Vec::new(),
        counters: Vec::new(),
    }
}

/// A station that says things: `key=value|value`.
pub fn says(station: &str, seconds: u64, what: &[&str]) -> Event {
    let attribute = |text: &&str| {
        let (key, values) = text.split_once('=').unwrap();
        Attribute {
            key: key.to_owned().into(),
            values: values.split('|').map(str::to_owned).collect(),
        }
    };
    let protocol = what.first().and_then(|first| first.split('.').next()).unwrap_or("none");
    let protocol = Some(protocol.to_owned().into());
    Event {
        kind: EventKind::Observation,
        service: Some(Service { transport: Transport::Tcp, port: Some(104), protocol }),
        attributes: what.iter().map(attribute).collect(),
        ..sighting(station, seconds)
    }
}

pub fn from_ip(event: Event, ip: [u8; 4]) -> Event {
    Event { device: Party { ip: Some(ip.into()), ..event.device }, ..event }
}

pub fn to(event: Event, station: &str) -> Event {
    let peer = Peer { mac: Some(mac(station)), ip: None, port: Some(104) };
    Event { peer: Some(peer), ..event }
}

pub fn sink_filter(topic: Topic) -> Filter {
    Filter { topics: vec![topic], min_severity: Severity::Informational, sites: None }
}

pub fn sink(kind: SinkType, format: Format, topic: Topic) -> Box<AddSink> {
    let settings = Settings {
        name: "siem".to_owned(),
        kind,
        format,
        filter: sink_filter(topic),
        url: None,
        url_file: None,
        secret_file: None,
        ca: None,
        username: None,
        from: None,
        to: Vec::new(),
    };
    Box::new(AddSink { settings, destination: String::new(), backfill: false, replace: false })
}

pub fn host(number: u8) -> Party {
    Party {
        mac: Some(MacAddress([0, 0x1b, 0x21, 0, 0, number])),
        ip: Some([10, 0, 0, number].into()),
        vlan: None,
    }
}

/// An answered TCP flow.
pub fn flow(from: Party, to: Party, port: u16, seconds: u64, bytes: u64) -> Event {
    let counters = COUNTERS.into_iter().zip([5, bytes, 4, 1_000, 0]);
    Event {
        kind: EventKind::Flow,
        device: from,
        peer: Some(Peer { mac: to.mac, ip: to.ip, port: Some(port) }),
        service: Some(Service { transport: Transport::Tcp, port: Some(port), protocol: None }),
        counters: counters.map(|(key, value)| Counter { key: key.into(), value }).collect(),
        ..sighting("00:1b:21:00:00:01", seconds)
    }
}

/// The last place of a lane.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tail {
    pub seq: u64,
    pub chain: u64,
}

/// What one start of a sensor sends.
#[derive(Clone, Debug)]
pub struct Feed {
    pub sensor: SensorId,
    pub epoch: u64,
    pub interface: String,
    pub marks: [Tail; 2],
    /// When the next batch is sealed, by the sensor's clock.
    pub sealed_at: Timestamp,
}

impl Feed {
    pub fn new(sensor: SensorId, epoch: u64) -> Self {
        Self {
            sensor,
            epoch,
            interface: "eth0".to_owned(),
            marks: Default::default(),
            sealed_at: at(10 * 31_536_000),
        }
    }

    /// The next batch of the bulk lane.
    pub fn batch(&mut self, events: &[Event]) -> Bytes {
        self.batch_on(Lane::Bulk, events)
    }

    pub(crate) fn batch_on(&mut self, lane: Lane, events: &[Event]) -> Bytes {
        let mut builder = BatchBuilder::new(self.sensor, std::slice::from_ref(&self.interface));
        events.iter().for_each(|event| builder.push(event));
        let (archive, count) = builder.finish().unwrap();
        self.seal(lane, Schema::Batch, &archive, count)
    }

    pub fn seal(&mut self, lane: Lane, schema: Schema, archive: &[u8], events: u32) -> Bytes {
        let mark = &mut self.marks[usize::from(lane.number())];
        let with = Seal {
            schema,
            lane,
            events,
            epoch: self.epoch,
            seq: mark.seq + 1,
            sealed_at: self.sealed_at,
            previous_chain: mark.chain,
        };
        let bytes = seal(&with, archive, true);
        let chain = Frame::open(&bytes).unwrap().header.chain;
        *mark = Tail { seq: mark.seq + 1, chain };
        bytes
    }

    pub fn submission(&self, frame: Bytes) -> Submission {
        Submission { sensor: self.sensor, clock_offset: 0, frame }
    }
}

/// Steps the calendar as the leader does.
pub fn step_clock(state: &mut State, seconds: i64) {
    let to = state.at().shifted(seconds * 1_000_000_000);
    let action = Intent::SetCalendar(to).into_action(tenant());
    state.apply(state.applied() + 1, &Command::new(state.times().log.max(to), action));
}

/// A founded state whose log goes on by itself.
#[derive(Clone, Debug)]
pub struct Fleet {
    pub state: State,
    pub now: Timestamp,
    /// Applies a command. The inventory's fleets also commit the classifications that follow.
    pub step: fn(&mut State, &Command) -> Effects,
}

fn apply_next(state: &mut State, command: &Command) -> Effects {
    state.apply(state.applied() + 1, command)
}

impl Fleet {
    /// One sensor at each site, in order: `sensor(1)` with epoch 1 open, and so on.
    pub fn at(sites: &[&str]) -> Self {
        Self::of_version(super::command::newest_version(), sites)
    }

    /// The same, bootstrapped at an apply version.
    pub fn of_version(apply_version: u16, sites: &[&str]) -> Self {
        let mut fleet = Self { state: State::new(), now: at(86_400), step: apply_next };
        let (cluster, key) = (ClusterId([9; 16]), HashKey([7; 16]));
        let action = Action::Found { cluster, key, admin_token: [1; 32] };
        fleet.state.apply(1, &Command { apply_version, at: fleet.now, action });
        for (number, name) in (1..).zip(sites) {
            fleet.define(name);
            assert_eq!(fleet.enrol(number, name), Receipt::Accepted);
            fleet.open(number, u64::from(number), &[]);
        }
        fleet
    }

    pub fn apply(&mut self, action: Action) -> Effects {
        (self.step)(&mut self.state, &Command::new(self.now, action))
    }

    /// Applies one command, without the classifications that the leader would commit after it.
    pub fn apply_alone(&mut self, action: Action) -> Effects {
        apply_next(&mut self.state, &Command::new(self.now, action))
    }

    pub fn baseline_rows(&self) -> usize {
        self.state.tables.baseline.len()
    }

    pub fn decide(&mut self, intent: Intent) -> Receipt {
        let (tenant, by, reason) = (tenant(), "admin".to_owned(), String::new());
        self.apply(Action::Decide(Decision { tenant, by, reason, intent })).receipt
    }

    /// Runs a hunt that hits this many indicators at a site, and returns its ID.
    pub fn hunt(&mut self, name: &str, hits: u32, is_lookup: bool) -> u64 {
        let (hunt, options) =
            (self.state.applied() + 1, Options { is_lookup, ..Options::default() });
        self.decide(Intent::StartSearch(NewSearch { options, list: "example".into() }));
        let hit = |number| IndicatorHit {
            indicator: format!("h{number}.example"),
            site: site(name),
            count: 1,
            period: Spell { from: self.now, to: self.now, evidence: Default::default() },
            devices: Vec::new(),
            has_more_devices: false,
        };
        let report =
            SearchReport { hunt, hits: (0..hits).map(hit).collect(), ..Default::default() };
        assert_eq!(self.decide(Intent::ReportSearch(report)), Receipt::Accepted);
        hunt
    }

    /// Writes audit entries without a command for each.
    pub fn fill_audit_log(&mut self, entries: u64) {
        for _ in 0..entries {
            self.state.append_audit(
                self.now,
                (&tenant(), "", ""),
                ("", String::new(), String::new()),
            );
        }
    }

    /// Steps the calendar as the leader does. `now` remains the log's time.
    pub fn step_clock(&mut self, seconds: i64) {
        step_clock(&mut self.state, seconds);
        self.now = self.state.times().log;
    }

    /// Continues from a snapshot of the state.
    pub fn restart(&mut self) {
        let mut bytes = Vec::new();
        self.state.write(&mut bytes).unwrap();
        self.state = State::read_to_end(&mut bytes.as_slice()).unwrap();
    }

    pub fn define(&mut self, name: &str) -> Receipt {
        let (tenant, site, title) = (tenant(), site(name), name.to_uppercase());
        self.apply(Action::DefineSite(DefineSite { tenant, site, title })).receipt
    }

    pub fn enrol(&mut self, number: u8, name: &str) -> Receipt {
        let (sensor, tenant, site) = (sensor(number), tenant(), site(name));
        let name = format!("sensor-{number}");
        self.apply(Action::Enrol(Enrol { sensor, tenant, site, name })).receipt
    }

    pub fn open(&mut self, number: u8, epoch: u64, held: &[u64]) -> Receipt {
        let (sensor, held) = (sensor(number), held.to_vec());
        let tenant = TenantId::default_tenant();
        let (lane, tails, remote) = (Lane::Bulk, Vec::new(), String::new());
        let version = "0.1.0".into();
        let open = OpenEpoch { sensor, tenant, epoch, held, lane, tails, remote, version };
        self.apply(Action::OpenEpoch(open)).receipt
    }

    /// A start says hello on the bulk lane as the sensor does: with what it knows of each start.
    pub fn hello(&mut self, feed: &Feed, held: &[&Feed], remote: &str) -> Receipt {
        let tail = |feed: &Feed| feed.marks[1].seq;
        self.apply(Action::OpenEpoch(OpenEpoch {
            sensor: feed.sensor,
            tenant: tenant(),
            epoch: feed.epoch,
            held: held.iter().map(|held| held.epoch).collect(),
            lane: Lane::Bulk,
            tails: std::iter::once(tail(feed)).chain(held.iter().map(|held| tail(held))).collect(),
            remote: remote.to_owned(),
            version: "0.1.0".to_owned(),
        }))
        .receipt
    }

    pub fn feed(&self, number: u8) -> Feed {
        Feed::new(sensor(number), u64::from(number))
    }

    /// The answer to one batch.
    pub fn submit(&mut self, feed: &Feed, frame: Bytes) -> BatchReceipt {
        let effects = self.apply(Action::Ingest(vec![feed.submission(frame)]));
        let Receipt::Ingested(mut receipts) = effects.receipt else { panic!("not ingested") };
        receipts.remove(0)
    }

    /// Applies the events as the feed's next batch.
    pub fn hear(&mut self, feed: &mut Feed, events: &[Event]) {
        let frame = feed.batch(events);
        assert_eq!(self.submit(feed, frame), BatchReceipt::Applied);
    }

    pub fn device(&self, station: &str) -> &Device {
        let devices = self.state.devices_by_mac(&tenant(), mac(station));
        assert_eq!(devices.len(), 1, "{station}");
        devices[0]
    }

    pub fn devices(&self) -> Vec<&Device> {
        self.state.devices(&tenant(), None).collect()
    }

    pub fn findings(&self) -> Vec<&Finding> {
        self.state.findings(&tenant(), None).collect()
    }
}

/// A small generator for tests (xorshift64*); the seed is printed by whoever uses it.
#[derive(Clone, Debug)]
pub struct Dice(u64);

impl Dice {
    pub fn new(seed: u64) -> Self {
        Self(seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1)
    }

    pub fn roll(&mut self, sides: u64) -> u64 {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        (self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 33) % sides
    }
}
