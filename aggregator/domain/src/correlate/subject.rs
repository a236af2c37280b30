//! What rules look at, as the state shows it: plain values.

use std::fmt;

use wardmesh_common::id::{DeviceId, NodeId, SensorId, SiteId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::EventRef;

/// What a rule looks at: whatever a command changed.
#[derive(Clone, Debug)]
pub enum Subject<'a> {
    /// A device.
    Device(Stays<'a>),
    /// A sensor.
    Sensor(Watch<'a>),
    /// A volume that ran full, or has room again.
    Volume(Shortage<'a>),
    /// A node's clock.
    NodeClock(NodeClock<'a>),
    /// A node's certificates.
    NodeCertificate {
        /// The node.
        node: NodeId,
        /// Its name for people.
        name: &'a str,
        /// When one of them had not been renewed in time.
        overdue: Outage,
    },
    /// What the sensors of a site noticed of one kind.
    Incident(Incident<'a>),
    /// The same at all sites.
    Spread(Spread<'a>),
    /// How much of a site is seen.
    Site(Blindness<'a>),
    /// All devices of one maker, model and firmware.
    Kin(Kin<'a>),
    /// Where a sign of an attack was met.
    Sighted(Sighted<'a>),
}

/// Where a sign of an attack was met.
#[derive(Clone, Debug)]
pub struct Sighted<'a> {
    /// `address`, `domain`, `client` or `certificate`.
    pub kind: &'static str,
    /// The sign.
    pub value: &'a str,
    /// The sites, sorted.
    pub sites: Vec<SiteId>,
    /// Some of the devices that met it.
    pub devices: Vec<DeviceId>,
    /// Events that have to do with it.
    pub count: u64,
    /// The earliest one.
    pub first_seen: Timestamp,
    /// The latest one.
    pub last_seen: Timestamp,
    /// The first one at each site.
    pub evidence: Vec<EventRef>,
}

/// How much of a site is seen.
#[derive(Clone, Copy, Debug)]
pub struct Blindness<'a> {
    /// The facility.
    pub site: &'a SiteId,
    /// Sensors that were ever heard there.
    pub sensors: u32,
    /// Those of them that are silent or blind.
    pub out: u32,
    /// The leader's time.
    pub at: Timestamp,
}

/// All devices of one maker, model and firmware.
#[derive(Clone, Copy, Debug)]
pub struct Kin<'a> {
    /// The maker.
    pub vendor: &'a str,
    /// The model.
    pub model: &'a str,
    /// The firmware; empty where nobody says it.
    pub firmware: &'a str,
    /// How many they are.
    pub devices: u32,
    /// Where they are.
    pub sites: &'a [SiteId],
    /// What they do.
    pub conducts: &'a [Conduct],
    /// Bytes a day of all of them.
    pub daily: u64,
    /// The most of one, and which.
    pub busiest: (u64, DeviceId),
    /// The leader's time.
    pub at: Timestamp,
}

/// One way to behave, and who does.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Conduct {
    /// What it is: `dicom`, `tcp 23 outside`.
    pub what: String,
    /// How many do it.
    pub count: u32,
    /// The first of them.
    pub devices: Vec<DeviceId>,
}

/// Times in which something did not work, by the leader's time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outage {
    /// When the first began.
    pub first_at: Timestamp,
    /// When the latest began or ended.
    pub last_at: Timestamp,
    /// How many there were.
    pub count: u64,
    /// Whether one lasts.
    pub lasts: bool,
}

impl Outage {
    /// What a look at `at` makes of what was known; `None` while there never was one.
    #[must_use]
    pub fn follow(known: Option<Self>, at: Timestamp, lasts: bool) -> Option<Self> {
        let first = Self { first_at: at, last_at: at, count: 0, lasts: false };
        let known = known.or(lasts.then_some(first))?;
        let count = known.count.saturating_add(u64::from(lasts && !known.lasts));
        let last_at = if known.lasts == lasts && known.count > 0 { known.last_at } else { at };
        Some(Self { last_at, count, lasts, ..known })
    }
}

/// What the sensors of a site noticed of one kind.
#[derive(Clone, Copy, Debug)]
pub struct Incident<'a> {
    /// What sensors call it.
    pub name: &'a str,
    /// The facility.
    pub site: &'a SiteId,
    /// The earliest event (event time).
    pub first_seen: Timestamp,
    /// The latest one (event time).
    pub last_seen: Timestamp,
    /// How often it was noticed.
    pub count: u64,
    /// When it went on lately, in order of time.
    pub spells: &'a [Spell],
    /// Who did it; some of them where they are many.
    pub devices: &'a [DeviceId],
    /// The earliest event in the log.
    pub evidence: EventRef,
    /// What the latest of it was; empty where nobody says.
    pub latest: &'a str,
}

/// A time in which something went on, by event time, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Spell {
    /// The first event.
    pub from: Timestamp,
    /// The last one.
    pub to: Timestamp,
    /// The first event in the log.
    pub evidence: EventRef,
}

/// One kind of incident over all sites of a tenant.
#[derive(Clone, Debug)]
pub struct Spread<'a> {
    /// Where it was noticed, in the order of the sites' names.
    pub hit: Vec<Incident<'a>>,
    /// Where it was not.
    pub spared: Vec<&'a SiteId>,
    /// Where nobody could see it: no sensor hears anything there now.
    pub unseen: Vec<&'a SiteId>,
}

/// What names one device in the whole world.
#[derive(Clone, Copy, Debug)]
pub enum Named<'a> {
    /// A universally administered MAC address.
    Mac(MacAddress),
    /// An EUI-64 that a gateway says of a device for which it reports.
    Equipment(&'a str),
}

impl fmt::Display for Named<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Mac(mac) => mac.fmt(f),
            Self::Equipment(id) => f.write_str(id),
        }
    }
}

/// Where a device was.
#[derive(Clone, Debug)]
pub struct Stays<'a> {
    /// The device.
    pub device: DeviceId,
    /// What joins it over sites, where something does.
    pub name: Option<Named<'a>>,
    /// Its sites.
    pub stays: Vec<Stay<'a>>,
}

/// A device at one site.
#[derive(Clone, Copy, Debug)]
pub struct Stay<'a> {
    /// The facility.
    pub site: &'a SiteId,
    /// The first sight (event time).
    pub first_seen: Timestamp,
    /// The last one (event time).
    pub last_seen: Timestamp,
    /// Unbroken stays in order of time.
    pub visits: &'a [Visit],
    /// Visits more, which were joined to others because there were too many.
    pub joined: u64,
    /// The first sight in the log.
    pub evidence: EventRef,
}

/// A stay, by event time, both ends included.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Visit {
    /// The first sight.
    pub from: Timestamp,
    /// The last one.
    pub to: Timestamp,
    /// It is several, long ago, between which the device was away.
    pub broken: bool,
}

/// A sensor as rules see it.
#[derive(Clone, Copy, Debug)]
pub struct Watch<'a> {
    /// The sensor.
    pub sensor: SensorId,
    /// Its name for people.
    pub name: &'a str,
    /// Where it stands.
    pub site: &'a SiteId,
    /// Signs that an older image of it was restored.
    pub forked: Option<Fork>,
    /// Signs that it runs twice.
    pub cloned: Option<&'a Clones>,
    /// When its clock was wrong.
    pub clock: Option<ClockFault>,
    /// When nothing came from it.
    pub silent: Option<Outage>,
    /// When it was heard and saw nothing.
    pub blind: Option<Outage>,
    /// When it had not renewed its certificate in time.
    pub overdue: Option<Outage>,
    /// When other machines tried the token that had admitted it.
    pub contested: Option<Contest>,
}

/// Other machines tried a token that had admitted one, by the leader's time.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Contest {
    /// The first time.
    pub first_at: Timestamp,
    /// The last one.
    pub last_at: Timestamp,
    /// How often.
    pub count: u64,
}

/// What a node or a sensor says of its volume, with what was said of it before.
#[derive(Clone, Debug)]
pub struct Shortage<'a> {
    /// Whether it is a node's; else a sensor's.
    pub of_node: bool,
    /// The node's or sensor's id.
    pub subject: String,
    /// Its name for people.
    pub name: &'a str,
    /// Where the sensor stands.
    pub site: Option<&'a SiteId>,
    /// The folder on a node's volume.
    pub path: Option<&'a str>,
    /// Whether it has room again.
    pub enough: bool,
    /// How often it ran full.
    pub times: u64,
    /// The leader's time of the first report.
    pub first_at: Timestamp,
    /// The leader's time of the latest report that it ran full.
    pub last_at: Timestamp,
    /// The event that said so first, where it was one.
    pub evidence: Option<EventRef>,
    /// More of what was said, by name.
    pub detail: &'a [(&'static str, String)],
    /// The events that a sensor's spool lost, in words.
    pub loss: Option<&'a str>,
}

/// A node's clock as rules see it.
#[derive(Clone, Copy, Debug)]
pub struct NodeClock<'a> {
    /// The node.
    pub node: NodeId,
    /// Its name for people.
    pub name: &'a str,
    /// When its clock was wrong.
    pub fault: ClockFault,
}

/// A clock that differed from the cluster's for longer than a step or a slow line takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClockFault {
    /// The leader's time when it was found first.
    pub first_at: Timestamp,
    /// The leader's time when it was found wrong, or right again, last.
    pub last_at: Timestamp,
    /// How often it went wrong.
    pub count: u64,
    /// That clock minus the cluster's when it was found last, nanoseconds.
    pub offset: i64,
    /// Whether it is wrong now.
    pub off: bool,
}

impl ClockFault {
    /// What a finding of a clock at `at` makes of what was known; `None` while nothing was ever wrong.
    #[must_use]
    pub fn follow(known: Option<Self>, at: Timestamp, offset: i64, off: bool) -> Option<Self> {
        let first = Self { first_at: at, last_at: at, count: 0, offset, off: false };
        let known = known.or(off.then_some(first))?;
        if known.off == off {
            return Some(known);
        }
        let count = known.count.saturating_add(u64::from(off));
        let offset = if off { offset } else { known.offset };
        Some(Self { last_at: at, count, offset, off, ..known })
    }
}

/// Signs that a disk or memory image was restored: a hello of a sensor that knows less of a start than
/// was applied of it, or a batch in the place of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Fork {
    /// The sensor's start, of the latest one.
    pub epoch: u64,
    /// The place in the lane, of the latest one.
    pub seq: u64,
    /// The leader's time of the first one.
    pub first_at: Timestamp,
    /// The leader's time of the latest one.
    pub last_at: Timestamp,
    /// How many there were.
    pub count: u64,
    /// Where the first such batch lies in the log.
    pub evidence: Option<EventRef>,
}

/// Two starts of one sensor that go on beside each other: the older one sent what it sealed after the
/// newer one had begun.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Clones {
    /// The older start, and where it is, `address:port`, empty where nobody told.
    pub older: (u64, String),
    /// The newer start, and where it is.
    pub newer: (u64, String),
    /// The leader's time when it was noticed.
    pub first_at: Timestamp,
    /// The leader's time when the older one spoke again after the newer last.
    pub last_at: Timestamp,
    /// How often it did.
    pub count: u64,
    /// The start that spoke last.
    pub speaking: u64,
    /// The first event that shows it.
    pub evidence: EventRef,
}
