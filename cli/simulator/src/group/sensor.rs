//! A group's sensors, and the share of its site's frames that each one captures.

use std::fmt;

use super::sites::{Site, Sites};
use super::{Group, Stream, wan};
use crate::Frames;
use crate::hospital::Hospital;
use crate::rng::{Rng, text_key};
use crate::router::Router;
use crate::wire::{addresses, is_to_many, tagged};

/// A sensor of a [`Group`]. It sees every VLAN of its site, and each packet once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, clap::ValueEnum)]
pub enum Sensor {
    /// The data centre, which also sees the clinic's traffic to it
    Centre,
    /// The first hospital
    North,
    /// The second hospital
    South,
    /// The second hospital's other sensor (needs --imperfect)
    #[value(name = "south-2")]
    South2,
    /// The hospital behind NAT (needs --imperfect)
    West,
}

/// How two sensors of one site share its traffic.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Overlap {
    /// Both see every frame.
    Copies,
    /// The second sees unicast packets from a lower to a higher IP address, and the first all other frames.
    Directions,
}

impl Sensor {
    /// The sensor's site.
    #[must_use]
    pub const fn site(self) -> Site {
        match self {
            Self::Centre => Site::Centre,
            Self::North => Site::North,
            Self::South | Self::South2 => Site::South,
            Self::West => Site::West,
        }
    }

    /// The sensor's number at its site, from 1.
    #[must_use]
    pub const fn number(self) -> u8 {
        if matches!(self, Self::South2) { 2 } else { 1 }
    }

    fn receives(self, frame: &[u8], second_sensor: Option<Overlap>) -> bool {
        if self.site() != Site::South || second_sensor != Some(Overlap::Directions) {
            return true;
        }
        let is_ascending =
            !is_to_many(frame) && addresses(frame).is_some_and(|[from, to]| from < to);
        is_ascending == (self == Self::South2)
    }
}

/// The site's name, and the number of a second sensor: `south-2`.
impl fmt::Display for Sensor {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.number() {
            1 => out.write_str(self.site().name()),
            number => write!(out, "{}-{number}", self.site().name()),
        }
    }
}

impl Group {
    /// The sensors that the group has.
    #[must_use]
    pub fn sensors(&self) -> Vec<Sensor> {
        let mut sensors = vec![Sensor::Centre, Sensor::North, Sensor::South];
        if self.second_sensor.is_some() {
            sensors.push(Sensor::South2);
        }
        if self.has_west {
            sensors.push(Sensor::West);
        }
        sensors
    }

    /// A sensor's frames, with VLAN tags and the times of its clock. A sensor that the group lacks has none.
    pub fn capture(&self, sensor: Sensor) -> Frames {
        let (sites, site) = (Sites::of(self), sensor.site());
        let Some(hospital) = sites.get(site).filter(|_| self.sensors().contains(&sensor)) else {
            return Box::new(std::iter::empty());
        };
        let stream = self.stream(&sites, |origin| wan::reaches(origin, site));
        let (second_sensor, loss) = (self.second_sensor, u64::from(self.loss_per_mille));
        let offset = self.clock_offsets.get(&sensor).map_or(0, |ms| ms.saturating_mul(1_000_000));
        let mut chance =
            Rng::keyed(&[self.seed, text_key("loss"), sensor as u64, self.start.as_nanos()]);
        let frames = mirrored(site, hospital, stream, move |frame| {
            sensor.receives(frame, second_sensor) && chance.below(1_000) >= loss
        });
        Box::new(frames.map(move |(at, frame)| (at.shifted(offset), frame)))
    }
}

/// Each packet that passes a site, once and with its VLAN tag. `is_kept` is given the untagged frame.
pub(super) fn mirrored(
    site: Site,
    hospital: &Hospital,
    stream: Stream,
    mut is_kept: impl FnMut(&[u8]) -> bool + Send + 'static,
) -> Frames {
    let legs = Router::new(hospital, wan::frames_at(site, hospital.clone(), stream));
    let legs = legs.filter(move |leg| !leg.is_second && is_kept(&leg.frame));
    Box::new(legs.map(|leg| (leg.at, tagged(&leg.frame, leg.subnet.vlan()))))
}
