//! A hospital group with one routed address plan, as each of its sensors sees it.
//!
//! `sites` builds the sites from the usual roles. Their usual traffic and the attacks make one
//! stream of end-to-end frames. `wan` turns that stream into the frames at one site, `sensor` keeps
//! one sensor's share, and `truth` counts the same stream once. `demo` and `history` give the demo
//! its own sites and stream.
//!
//! Pure: equal groups give equal bytes. The hosts do not depend on the start or the length, so
//! groups that differ only in those continue each other.

mod demo;
mod history;
mod sensor;
mod sites;
mod truth;
mod wan;

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;

pub use demo::DemoGroup;
pub use sensor::{Overlap, Sensor};
pub(super) use sites::DEVICES_MIN;
pub use sites::Site;
pub use truth::{Conversation, Endpoint, GroupHost, Volume};

use crate::hospital::Device;
use crate::intruder::merged;
use crate::ordinary_it::MINUTE;
use crate::rng::{Rng, text_key};
use crate::subnets::Subnet;
use crate::wire::Script;
use crate::{Scenario, Traffic, episode, intrusion};
use sites::Sites;

/// The name of the group in host names and HL7 messages.
const NAME: &str = "group";
/// Where the attacks' port counters start: clear of the usual traffic of every site.
const ATTACK_PORTS: u32 = 24_000;

/// A data centre, the hospitals north and south, and a clinic without a sensor.
///
/// A number outside its range is taken for the range's nearer end.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Group {
    /// Decides MAC addresses, contents, times and losses.
    pub seed: u64,
    /// Hosts of those four sites, routers included; 26 to 60,000. The options add others.
    pub devices: u32,
    /// Length of the captures, minutes; 1 to 10,080.
    pub minutes: u32,
    /// When the captures begin, by a correct clock.
    pub start: Timestamp,
    /// How often devices speak, in per mille of the usual rate; 1 to 100,000.
    pub rate_per_mille: u32,
    /// The share of its frames that each sensor loses, independently of the others.
    pub loss_per_mille: u32,
    /// Milliseconds by which a sensor's clock is ahead. Other sensors' clocks are correct.
    pub clock_offsets: BTreeMap<Sensor, i64>,
    /// Adds [`Sensor::South2`].
    pub second_sensor: Option<Overlap>,
    /// Adds [`Site::West`], with as many hosts as north.
    pub has_west: bool,
    /// Adds fleets that never name themselves, with their servers at the centre.
    pub has_fleets: bool,
    /// The minute at which a PC at south scans the centre's servers and north's bedside subnet.
    pub scan_minute: Option<u32>,
    /// The minute at which an intrusion starts at north. It reaches south through the centre, and
    /// takes three hours or the rest of the capture.
    pub intrusion_minute: Option<u32>,
}

/// An untagged frame with the MAC addresses of both its ends.
struct Sent {
    /// The site whose activity it is part of. An address that two sites use means this one's host.
    origin: Site,
    frame: Vec<u8>,
}

/// Frames in order of sending.
type Stream = Box<dyn Iterator<Item = (Timestamp, Sent)> + Send>;

impl Group {
    /// A group at the usual rate, with all options off.
    #[must_use]
    pub fn new(seed: u64, devices: u32, minutes: u32, start: Timestamp) -> Self {
        Self {
            seed,
            devices,
            minutes,
            start,
            rate_per_mille: 1_000,
            loss_per_mille: 0,
            clock_offsets: BTreeMap::new(),
            second_sensor: None,
            has_west: false,
            has_fleets: false,
            scan_minute: None,
            intrusion_minute: None,
        }
    }

    /// The same group with 1 % loss, skewed clocks, a sensor for each direction at south, and west.
    #[must_use]
    pub fn imperfect(self) -> Self {
        let clock_offsets = BTreeMap::from([
            (Sensor::North, 3_000),
            (Sensor::South, -40_000),
            (Sensor::South2, -36_500),
            (Sensor::West, 90_000),
        ]);
        let second_sensor = Some(Overlap::Directions);
        Self { loss_per_mille: 10, clock_offsets, second_sensor, has_west: true, ..self }
    }

    fn scenario(&self) -> Scenario {
        let Self { seed, devices, minutes, rate_per_mille, start, .. } = *self;
        let devices = devices.max(DEVICES_MIN);
        Scenario { site: NAME.to_owned(), seed, devices, minutes, rate_per_mille, start }.clamped()
    }

    /// The attacks, and the usual traffic of the sites that `is_wanted`.
    fn stream(&self, sites: &Sites, is_wanted: impl Fn(Site) -> bool) -> Stream {
        let scenario = self.scenario();
        let mut stream: Stream = Box::new(self.attacks(sites).into_iter());
        for (origin, hospital) in sites.iter().filter(|(site, _)| is_wanted(*site)) {
            let traffic = Traffic::of(&scenario, hospital.clone());
            let sent = traffic.map(move |(at, frame)| (at, Sent { origin, frame }));
            stream = Box::new(merged(stream, sent));
        }
        stream
    }

    fn attacks(&self, sites: &Sites) -> Vec<(Timestamp, Sent)> {
        let scenario = self.scenario();
        let time = |minute: u32| {
            scenario.start.as_nanos() + u64::from(minute.min(scenario.minutes)) * MINUTE
        };
        let end = time(scenario.minutes);
        let mut frames = Vec::new();
        let mut play = |name: &str, minute: u32, attack: &dyn Fn(&mut Script<'_>)| {
            let mut ports = vec![ATTACK_PORTS; sites.south.next_ordinal() as usize];
            let chance = Rng::keyed(&[self.seed, text_key(name), time(minute)]);
            let mut script =
                Script::new(time(minute), chance, &mut ports).with_transit(wan::TRANSIT);
            attack(&mut script);
            frames.extend(script.frames.into_iter().filter(|(at, _)| *at < end));
        };
        if let Some(minute) = self.scan_minute {
            play("scan", minute, &|script| {
                let source = &scanner(sites).host;
                episode::sweep(script, source, &sites.centre, Subnet::SERVERS);
                episode::sweep(script, source, &sites.north, Subnet::BEDSIDE);
            });
        }
        if let Some(minute) = self.intrusion_minute {
            play("intrusion", minute, &|script| {
                intrusion::cross(script, &sites.north, &sites.south, end);
            });
        }
        frames.sort_by_key(|(at, _)| *at);
        let sent = |(at, frame)| (Timestamp::from_nanos(at), Sent { origin: Site::North, frame });
        frames.into_iter().map(sent).collect()
    }
}

fn scanner(sites: &Sites) -> &Device {
    intrusion::pc(&sites.south, 0)
}
