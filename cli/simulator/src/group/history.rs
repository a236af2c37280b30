//! The demo's past weeks: a sample of all traffic each week, the pumps' status each hour, and remote service.

use std::time::Duration;

use wardmesh_common::time::Timestamp;

use super::sites::Site;
use super::{DemoGroup, Group, Sent, Stream, wan};
use crate::hospital::Hospital;
use crate::intruder::merged;
use crate::rng::Rng;
use crate::role::Role;
use crate::wire::Script;
use crate::{Frames, administration, hl7, intrusion};

const HOUR: Duration = Duration::from_hours(1);

/// The IPv4 addresses of an untagged packet, and an ARP sender's, begin within this many bytes.
const ADDRESSES_END: usize = 31;

/// The intrusion begins this many minutes before the start, and takes three hours.
const INTRUSION_MINUTES: u32 = 186;

/// Where the port counters of the hourly reports start: clear of the usual traffic of every site.
const REPORT_PORTS: u32 = 20_000;

/// Four pumps state whether they infuse in an hour since 1970.
fn report_pumps(script: &mut Script<'_>, hospital: &Hospital, hours: u64) {
    let pumps = hospital.devices.iter().filter(|device| device.role == Role::Pump).take(4);
    for (number, pump) in (0..).zip(pumps) {
        // The first infuses all day, the next two in shifts, and the last is a spare.
        let is_infusing = [0..22, 8..18, 13..21, 0..0][number].contains(&(hours % 24))
            && (number == 0 || (hours / 24 + 3) % 7 < 5);
        hl7::pump_status(script, hospital, pump, is_infusing);
        script.wait(1_000, 2_000);
    }
}

/// Whether the CT's vendor connects in an hour since 1970, which is `age` hours before the start.
///
/// It connects each Tuesday at 02:00 UTC, and once about two days before the start. That session is
/// at 01:00, 05:00 and so on, so it is never within the vendor's window of 02:00 to 04:00.
fn has_remote_service(hours: u64, age: u32) -> bool {
    hours % (7 * 24) == 5 * 24 + 2 || (49..53).contains(&age) && hours % 4 == 1
}

impl DemoGroup {
    /// A site's capture of the usual traffic, after the pumps' hourly reports a second before the start.
    pub fn with_pump_reports(&self, site: Site) -> Frames {
        let start = self.group.start;
        let reports = self.at_each_hospital([start.minus(Duration::from_secs(1))], report_pumps);
        self.capture(site, Box::new(merged(reports, self.usual(site, start))))
    }

    /// A site's capture of some days before the start. In the last three hours an intrusion goes
    /// from north through the centre to south.
    pub fn history(&self, site: Site, days: u32) -> Frames {
        let start = self.group.start;
        let times = (1..=days * 24).rev().map(|age| start.minus(HOUR * age));
        let hourly = self.at_each_hospital(times, |script, hospital, hours| {
            report_pumps(script, hospital, hours);
            if has_remote_service(hours, (hours_of(start) - hours) as u32) {
                let desk = intrusion::pc(hospital, 0);
                administration::rdp(script, (&desk.host, &hospital.server(Role::Ct).host));
            }
        });
        let attacked = Group {
            start: start.minus(Duration::from_mins(INTRUSION_MINUTES.into())),
            minutes: INTRUSION_MINUTES,
            intrusion_minute: (days > 0).then_some(0),
            ..self.group.clone()
        };
        let intrusion = attacked.attacks(&self.sites).into_iter();
        self.capture(site, Box::new(merged(self.samples(site, days), merged(hourly, intrusion))))
    }

    /// The whole group runs once a week. Its analysers run daily, so that a patch for them has enough history.
    fn samples(&self, site: Site, days: u32) -> Stream {
        let devices = self.hospitals().flat_map(|(_, hospital)| &hospital.devices);
        let analysers = devices.filter(|device| device.role == Role::Meter);
        let analysers = Vec::from_iter(analysers.map(|device| device.host.ip.octets()));
        let is_weekly = |age: u32| (days - age).is_multiple_of(7);
        let ages = (1..=days).rev().filter(|age| is_weekly(*age) || *age <= 14);
        let runs = ages.map(|age| {
            let (is_whole, analysers) = (is_weekly(age), analysers.clone());
            let run = self.usual(site, self.group.start.minus(HOUR * 24 * age + HOUR / 2));
            run.filter(move |(_, sent)| {
                let mut parts = sent.frame.array_windows().take(ADDRESSES_END);
                is_whole || parts.any(|part| analysers.contains(part))
            })
        });
        Box::new(Vec::from_iter(runs).into_iter().flatten())
    }

    /// Has one hospital after the other `play` at each time, which it is given in hours since 1970.
    fn at_each_hospital(
        &self,
        times: impl IntoIterator<Item = Timestamp>,
        play: impl Fn(&mut Script<'_>, &Hospital, u64),
    ) -> Stream {
        let mut ports = vec![REPORT_PORTS; self.sites.clinic.next_ordinal() as usize];
        let mut frames = Vec::new();
        for at in times {
            let chance = Rng::keyed(&[at.as_nanos()]);
            let mut script =
                Script::new(at.as_nanos(), chance, &mut ports).with_transit(wan::TRANSIT);
            for (origin, hospital) in self.hospitals() {
                play(&mut script, hospital, hours_of(at));
                let sent = |(at, frame)| (Timestamp::from_nanos(at), Sent { origin, frame });
                frames.extend(script.frames.drain(..).map(sent));
            }
        }
        frames.sort_by_key(|(at, _)| *at);
        Box::new(frames.into_iter())
    }
}

fn hours_of(at: Timestamp) -> u64 {
    at.as_millis() / 3_600_000
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weeks_and_reports_are_in_time_order() {
        let start = Timestamp::from_parts(1_767_600_000, 0);
        for site in [Site::Centre, Site::South] {
            let history = DemoGroup::new(start, 1, false).history(site, 8);
            let times = Vec::from_iter(history.map(|(at, _)| at));
            assert!(times.is_sorted() && times[0] < start.minus(HOUR * 24 * 8), "{site:?}");
        }
    }

    #[test]
    fn one_remote_session_is_outside_the_window_at_any_start() {
        // 1 January 1970 was a Thursday.
        let tuesday = 5 * 24;
        for start in 1000..1000 + 7 * 24 {
            let sessions = (1..=7 * 24)
                .map(|age| (start - u64::from(age), age))
                .filter(|(hours, age)| has_remote_service(*hours, *age));
            let (inside, outside): (Vec<_>, Vec<_>) = sessions
                .partition(|(hours, _)| (tuesday + 2..tuesday + 4).contains(&(hours % (7 * 24))));
            assert_eq!((inside.len(), outside.len()), (1, 1), "start in hour {start}");
        }
    }
}
