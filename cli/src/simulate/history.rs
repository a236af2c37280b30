//! The weeks before a scenario, for the demo: a sample of all traffic each week, the pumps' status each hour, and remote service.

use std::time::Duration;

use wardmesh_common::time::Timestamp;

use super::hospital::Hospital;
use super::intruder::merged;
use super::intrusion;
use super::rng::Rng;
use super::role::Role;
use super::wire::Script;
use super::{Episode, Scenario, View, administration, hl7};

const HOUR: Duration = Duration::from_hours(1);

/// A tagged frame's IPv4 addresses begin within this many bytes.
const ADDRESSES_END: usize = 35;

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

impl Scenario {
    /// The pumps' hourly reports, a second before the start.
    pub(crate) fn pump_reports(
        &self,
        view: View,
    ) -> impl Iterator<Item = (Timestamp, Vec<u8>)> + use<> {
        let (hospital, at) =
            (self.hospital(view.layout()), self.start.minus(std::time::Duration::from_secs(1)));
        let mut ports = vec![30_000; hospital.devices.len()];
        let mut script = Script::new(at.as_nanos(), Rng::keyed(&[at.as_nanos()]), &mut ports);
        report_pumps(&mut script, &hospital, at.as_millis() / 3_600_000);
        let mut frames: Vec<_> = script
            .frames
            .into_iter()
            .map(|(at, frame)| (Timestamp::from_nanos(at), frame))
            .collect();
        frames.sort_by_key(|(at, _)| *at);
        view.capture(&hospital, frames.into_iter())
    }

    /// The frames of some days before the start, in the order of time. An intrusion fills the last three hours.
    pub(crate) fn history(
        &self,
        view: View,
        episodes: &'static [Episode],
        days: u32,
        has_intrusion: bool,
    ) -> impl Iterator<Item = (Timestamp, Vec<u8>)> {
        let hospital = self.hospital(view.layout());
        let (mut ports, mut reports) = (vec![0; hospital.devices.len()], Vec::new());
        for age in (1..=days * 24).rev() {
            let at = self.start.minus(HOUR * age);
            let hours = at.as_millis() / 3_600_000;
            let mut script = Script::new(at.as_nanos(), Rng::keyed(&[hours]), &mut ports);
            report_pumps(&mut script, &hospital, hours);
            let desk = hospital.devices.iter().find(|device| device.name == "pc-1");
            if let Some(desk) = desk.filter(|_| has_remote_service(hours, age)) {
                administration::rdp(&mut script, (&desk.host, &hospital.server(Role::Ct).host));
            }
            reports.extend(
                script.frames.into_iter().map(|(at, frame)| (Timestamp::from_nanos(at), frame)),
            );
        }
        if has_intrusion && days > 0 {
            let at = self.start.minus(HOUR * 3 + HOUR / 10).as_nanos();
            let mut script = Script::new(at, Rng::keyed(&[at]), &mut ports);
            intrusion::begin(&mut script, &hospital);
            reports.extend(
                script.frames.into_iter().map(|(at, frame)| (Timestamp::from_nanos(at), frame)),
            );
        }
        reports.sort_by_key(|(at, _)| *at);
        // The whole site runs once a week. Its analyser runs daily, so that a patch for it has enough history.
        let analyser = hospital
            .devices
            .iter()
            .find(|device| device.name == "poc-1")
            .map(|device| device.host.ip.octets());
        let scenario = self.clone();
        let runs = (1..=days)
            .rev()
            .filter(move |age| (days - age).is_multiple_of(7) || *age <= 14)
            .flat_map(move |age| {
                let day = Self {
                    start: scenario.start.minus(HOUR * 24 * age + HOUR / 2),
                    ..scenario.clone()
                };
                let is_weekly = (days - age).is_multiple_of(7);
                day.view_with(view, episodes).filter(move |(_, frame)| {
                    is_weekly
                        || analyser.is_some_and(|ip| {
                            frame.windows(4).take(ADDRESSES_END).any(|part| part == ip)
                        })
                })
            });
        merged(runs, view.capture(&hospital, reports.into_iter()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn weeks_and_reports_are_in_time_order() {
        let scenario = Scenario { minutes: 1, ..Scenario::of_site("a", 1) };
        let times: Vec<_> =
            scenario.history(View::Routed, &[], 8, true).map(|(at, _)| at).collect();
        assert!(times.is_sorted() && times[0] < scenario.start.minus(HOUR * 24 * 8));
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
