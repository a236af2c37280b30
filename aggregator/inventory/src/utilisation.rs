//! When devices are in use: one device's week, a fleet's peak, and the quietest hours of a group.
//!
//! An hour is in use, idle or unknown. Unknown is never treated as idle.

use std::ops::Range;

use jiff::tz::TimeZone;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_store::rollups::HourOfUse;

use crate::classify::Knowledge;

pub const BEDSIDE: &str = "Use is inferred from network traffic. Confirm at the bedside before you disconnect, move or update a device.";

pub const DAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];
pub const WEEK_HOURS: usize = 7 * 24;

/// The observed minutes without use that make an hour idle.
const IDLE_MINUTES_MIN: u8 = 45;

/// A share of use is given only from this many observed minutes. A few busy minutes would read as 100 %.
pub const OBSERVED_MINUTES_MIN: u64 = 4 * 60;

/// Minutes by which sensors' reports may trail.
const REPORT_DELAY: u32 = 20;

wardmesh_common::closed_set! {
    /// How a class of device shows its use.
    pub enum Signal {
        Examinations = "examinations",
        Infusions = "infusions",
        Measurements = "measurements",
    }
}

const CLASSES: [(&str, Signal); 13] = [
    ("imaging-modality", Signal::Examinations),
    ("lab-analyser", Signal::Examinations),
    ("point-of-care-analyser", Signal::Examinations),
    ("ecg-recorder", Signal::Examinations),
    ("infusion-pump", Signal::Infusions),
    ("patient-monitor", Signal::Measurements),
    ("fetal-monitor", Signal::Measurements),
    ("gas-monitor", Signal::Measurements),
    ("pulse-oximeter", Signal::Measurements),
    ("ventilator", Signal::Measurements),
    ("anaesthesia-machine", Signal::Measurements),
    ("dialysis-machine", Signal::Measurements),
    ("incubator", Signal::Measurements),
];

impl Signal {
    /// `None` for a class whose use is not measured.
    pub fn of(device: &Device, knowledge: &Knowledge) -> Option<Self> {
        let class = device.value(Field::Class)?;
        CLASSES
            .into_iter()
            .find(|(ancestor, _)| knowledge.is_a(class, ancestor))
            .map(|(_, signal)| signal)
    }

    /// Removes what the signal does not support. Returns whether encryption makes the hours unknown.
    pub fn refine(self, hours: &mut [HourOfUse], uses_tls: bool) -> bool {
        if self != Self::Examinations {
            hours.iter_mut().for_each(|hour| hour.examinations = 0);
        }
        // A modality may query its worklist in clear and send its images over TLS.
        let is_hidden =
            uses_tls && self != Self::Infusions && hours.iter().all(|hour| hour.in_use == 0);
        if is_hidden {
            hours.fill(HourOfUse::default());
        }
        is_hidden
    }
}

pub fn uses_tls(device: &Device) -> bool {
    device.services.iter().any(|service| {
        !service.serves && matches!(service.protocol.as_deref(), Some("tls" | "dtls" | "quic"))
    })
}

/// `None` if it is unknown.
pub fn is_in_use(hour: HourOfUse) -> Option<bool> {
    (hour.in_use > 0 || hour.observed >= IDLE_MINUTES_MIN).then_some(hour.in_use > 0)
}

pub fn is_observed_enough(hours: &[HourOfUse]) -> bool {
    hours.iter().map(|hour| u64::from(hour.observed)).sum::<u64>() >= OBSERVED_MINUTES_MIN
}

/// Whether a device is in use now, and the number of final hours that show it. `minute` is that of the last hour.
pub fn current(hours: &[HourOfUse], minute: u32) -> (Option<bool>, usize) {
    let count = if minute < 2 * REPORT_DELAY { 2 } else { 1 };
    let recent = &hours[hours.len().saturating_sub(count)..];
    let observed: u32 = recent.iter().map(|hour| u32::from(hour.observed)).sum();
    let is_idle = observed + REPORT_DELAY >= minute + 60 * (count as u32 - 1);
    match recent.iter().rev().position(|hour| hour.in_use > 0) {
        Some(age) => (Some(true), age + 1),
        None => (is_idle.then_some(false), count),
    }
}

/// The local time of each hour of a span.
pub struct Calendar {
    /// Hours since 1970.
    pub hours: Range<u32>,
    pub zone: String,
    rules: TimeZone,
    slots: Vec<u8>,
}

impl Calendar {
    /// The days up to and including the hour of `until`.
    pub fn new(until: Timestamp, days: u32, zone: &str) -> Result<Self, String> {
        let rules = crate::local_time::zone(zone)?;
        let end = (until.as_millis() / 3_600_000) as u32 + 1;
        let mut calendar = Self {
            hours: end.saturating_sub(days * 24)..end,
            zone: zone.to_owned(),
            rules,
            slots: Vec::new(),
        };
        calendar.slots = (0..calendar.hours.len())
            .map(|at| calendar.slot_at(calendar.start(at)) as u8)
            .collect();
        Ok(calendar)
    }

    /// The start of the latest hour, within the span, that is `hour` o'clock on a weekday (0 is Monday) or on any day.
    pub fn latest(&self, weekday: Option<u8>, hour: u8) -> Option<Timestamp> {
        // An hour that a change of the clocks skips is replaced by the next.
        let is_reached = |at: usize| {
            self.slots[at] % 24 >= hour && weekday.is_none_or(|day| self.slots[at] / 24 == day)
        };
        let is_first =
            |at: usize| !is_reached(at - 1) || self.slots[at] / 24 != self.slots[at - 1] / 24;
        (1..self.slots.len())
            .rev()
            .find(|at| is_reached(*at) && is_first(*at))
            .map(|at| self.start(at))
    }

    pub fn start(&self, position: usize) -> Timestamp {
        Timestamp::from_parts((u64::from(self.hours.start) + position as u64) * 3_600, 0)
    }

    /// The local time at which the stored hour of `at` starts.
    fn local(&self, at: Timestamp) -> jiff::civil::DateTime {
        let second = (at.as_millis() / 3_600_000 * 3_600) as i64;
        self.rules.to_datetime(jiff::Timestamp::from_second(second).unwrap_or_default())
    }

    /// The hour of the week, from Monday 00:00.
    pub fn slot_at(&self, at: Timestamp) -> usize {
        let local = self.local(at);
        local.weekday().to_monday_zero_offset() as usize * 24 + local.hour() as usize
    }

    pub fn date(&self, position: usize) -> String {
        self.local(self.start(position)).date().to_string()
    }

    /// Such as `03:00`, or `03:30` in India.
    pub fn clock(&self, slot: usize) -> String {
        format!("{:02}:{:02}", slot % 24, self.local(self.start(self.hours.len())).minute())
    }

    pub fn week(&self, hours: &[HourOfUse]) -> Week {
        let mut week = [Slot::default(); WEEK_HOURS];
        for (hour, slot) in hours.iter().zip(&self.slots) {
            let (slot, state) = (&mut week[usize::from(*slot)], is_in_use(*hour));
            slot.known += u16::from(state.is_some());
            slot.in_use += u16::from(state == Some(true));
            slot.minutes += u16::from(hour.in_use);
        }
        week
    }
}

/// One hour of the week, over several weeks.
#[derive(Clone, Copy, Debug, Default)]
pub struct Slot {
    /// The weeks in which the hour was idle or in use.
    pub known: u16,
    pub in_use: u16,
    pub minutes: u16,
}

impl Slot {
    /// The share of the known weeks in which the hour was in use.
    pub fn share(self) -> Option<f64> {
        (self.known > 0).then(|| f64::from(self.in_use) / f64::from(self.known))
    }
}

pub type Week = [Slot; WEEK_HOURS];

/// A group of devices in one hour of the week.
#[derive(Clone, Copy, Debug, Default)]
pub struct Load {
    /// The expected number in use, among those that are known.
    pub in_use: f64,
    pub unknown: u32,
}

impl Load {
    pub fn add(&mut self, slot: Slot) {
        match slot.share() {
            None => self.unknown += 1,
            Some(share) => self.in_use += share,
        }
    }
}

/// The first hours of the quietest windows that do not overlap, each with its worst load. An unknown device counts as in use.
///
/// A window is left out if most observed devices are in use and no hour is much busier.
pub fn quietest(
    loads: &[Load; WEEK_HOURS],
    devices: u32,
    length: usize,
    most: usize,
) -> Vec<(usize, Load)> {
    let weight = |load: &Load| load.in_use + f64::from(load.unknown);
    let mut all: Vec<_> = (0..WEEK_HOURS)
        .filter_map(|start| {
            let window = (start..start + length).map(|slot| loads[slot % WEEK_HOURS]);
            Some((start, window.max_by(|one, other| weight(one).total_cmp(&weight(other)))?))
        })
        .filter(|(_, load)| load.unknown < devices)
        .collect();
    let share = |load: &Load| load.in_use / f64::from(devices - load.unknown);
    let peak = all.iter().map(|(_, load)| share(load)).fold(0.0, f64::max);
    all.retain(|(_, load)| share(load) < 0.5 || share(load) < 0.9 * peak);
    all.sort_by(|one, other| weight(&one.1).total_cmp(&weight(&other.1)));
    let mut chosen: Vec<(usize, Load)> = Vec::new();
    for (start, load) in all {
        // Windows that are half a day apart are different choices.
        let is_apart = |other: usize| {
            (length.max(12)..=WEEK_HOURS - length.max(12)).contains(&start.abs_diff(other))
        };
        if chosen.len() < most && chosen.iter().all(|(other, _)| is_apart(*other)) {
            chosen.push((start, load));
        }
    }
    chosen
}

/// The use of the units of one model, site or class.
#[derive(Debug, Default)]
pub struct Fleet {
    pub units: u32,
    pub used: u32,
    pub minutes: u64,
    pub observed_minutes: u64,
    pub examinations: u64,
    /// The units in use, for each hour.
    concurrent: Vec<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Verdict {
    Used,
    /// Idle for at least half of the span, and never in use.
    NeverUsed,
    Unknown,
}

impl Fleet {
    pub fn add(&mut self, hours: &[HourOfUse]) -> Verdict {
        self.concurrent.resize(hours.len(), 0);
        let (before, mut idle) = (self.minutes, 0);
        for (hour, concurrent) in hours.iter().zip(&mut self.concurrent) {
            *concurrent += u32::from(hour.in_use > 0);
            idle += usize::from(hour.observed >= IDLE_MINUTES_MIN);
            self.minutes += u64::from(hour.in_use);
            self.observed_minutes += u64::from(hour.observed);
            self.examinations += u64::from(hour.examinations);
        }
        self.units += 1;
        self.used += u32::from(self.minutes > before);
        match (self.minutes > before, 2 * idle >= hours.len()) {
            (true, _) => Verdict::Used,
            (false, true) => Verdict::NeverUsed,
            (false, false) => Verdict::Unknown,
        }
    }

    /// The latest hour with the most units in use, and their number.
    pub fn peak(&self) -> Option<(usize, u32)> {
        self.concurrent
            .iter()
            .copied()
            .enumerate()
            .max_by_key(|(_, units)| *units)
            .filter(|(_, units)| *units > 0)
    }
}
