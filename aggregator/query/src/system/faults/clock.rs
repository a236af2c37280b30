//! Judges the clock after a step. A node cannot tell a fault from its correction, so it asks other clocks:
//! people's authenticators and the sensors.

use std::time::{Duration, Instant};

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::calendar::{NOTABLE_STEP, Times};
use wardmesh_domain::state::sensing::sensors::Sensor;
use wardmesh_domain::state::{Feature, Stored};
use wardmesh_model::system::faults::Fault;

use crate::QueryApi;

/// The cluster follows a step within seconds, so a larger difference means that it will not.
const OFFSET_MAX: Duration = Duration::from_secs(10);

/// A sensor that refuses the node's certificate tries again within this time.
const RETRIED_WITHIN: Duration = Duration::from_mins(2);

/// A smaller step cannot make a node's certificate invalid.
const CERTIFICATE_MARGIN: Duration = Duration::from_hours(10 * 24);

const SET_CLOCK: &str = "set the clock right, and let the machine follow a time server";

/// The latest codes that came to this node with a right password, each by [`Times::stepped`] at that moment.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Codes {
    pub(crate) accepted: Option<i64>,
    /// The calendar and this node's running time at the accepted code.
    pub(crate) accepted_at: Option<(Timestamp, Instant)>,
    pub(crate) refused: Option<i64>,
}

/// Everything that speaks for or against the calendar.
struct Evidence {
    times: Times,
    codes: Codes,
    has_accounts: bool,
    /// For each sensor, the nanoseconds by which the calendar is ahead of its clock.
    sensor_offsets: Vec<i64>,
    is_certificate_refused: bool,
}

fn size(nanos: i64) -> Duration {
    Duration::from_nanos(nanos.unsigned_abs())
}

/// Such as `10 hours ahead of`.
fn relation(nanos: i64) -> String {
    format!("{} {}", length(nanos), if nanos < 0 { "behind" } else { "ahead of" })
}

fn length(nanos: i64) -> String {
    let seconds = size(nanos).as_secs();
    let units = [(86_400, "days"), (3_600, "hours"), (60, "minutes")];
    let fitting = units.into_iter().find(|(length, _)| seconds >= 2 * length);
    let (length, unit) = fitting.unwrap_or((1, "seconds"));
    format!("{} {unit}", (seconds + length / 2) / length)
}

impl Evidence {
    fn is_current(&self, code: Option<i64>) -> bool {
        code.is_some_and(|stepped| size(stepped.saturating_sub(self.times.stepped)) < NOTABLE_STEP)
    }

    fn step(&self) -> i64 {
        self.times.calendar.offset_from(self.times.steady)
    }

    /// The reason to believe that the step was a fault.
    fn objection(&self) -> Option<&'static str> {
        let is_from_the_step = |offset: &i64| {
            offset.signum() == self.step().signum()
                && (NOTABLE_STEP..size(self.step()) + NOTABLE_STEP).contains(&size(*offset))
        };
        let objecting = self.sensor_offsets.iter().copied().filter(is_from_the_step).count();
        if self.is_current(self.codes.refused) {
            Some("an authenticator's code was refused")
        } else if objecting > 0 && 2 * objecting >= self.sensor_offsets.len() {
            Some("the sensors' clocks did not move with it")
        } else if self.is_certificate_refused && size(self.step()) >= CERTIFICATE_MARGIN {
            Some("a sensor refuses the dates of this node's certificate")
        } else if self.codes.accepted.is_some() || self.has_accounts && self.times.is_behind() {
            Some("authenticators that worked before may now be refused")
        } else {
            None
        }
    }

    fn fault(&self) -> Option<Fault> {
        if !self.times.is_in_doubt() || self.is_current(self.codes.accepted) {
            return None;
        }
        let found = format!("the clock is {} the running time", relation(self.step()));
        Some(match self.objection() {
            Some(objection) => Fault::failure(
                "clock",
                format!("{found}, and {objection}"),
                format!("{SET_CLOCK}; if it is right, the next sign-in with a code confirms it"),
            ),
            None => Fault::warning(
                "clock",
                match self.times.is_behind() {
                    true => format!("the clock was set back by {}", length(self.step())),
                    false => format!(
                        "the server was off for {}, or its clock stepped ahead",
                        length(self.step())
                    ),
                },
                format!(
                    "if it is not {:.16} UTC, {SET_CLOCK}",
                    self.times.calendar.to_rfc3339_millis()
                ),
            ),
        })
    }
}

impl QueryApi {
    pub(super) fn clock_fault(&self) -> Option<Fault> {
        let offset = self.backend.clock_offset().unwrap_or_default();
        let has_accounts = !self.tenants_with_accounts().is_empty();
        let is_alone = self.backend.status().members.len() < 2;
        let mut codes = *self.guard.codes.lock();
        let state = self.backend.state();
        if size(offset) > OFFSET_MAX {
            let message = format!("this node's clock is {} the cluster's time", relation(offset));
            let remedy = match offset < 0 && !state.has(Feature::Calendar) {
                true => format!("{SET_CLOCK}; if it is right, run 'wardmesh cluster upgrade'"),
                false => SET_CLOCK.to_owned(),
            };
            return Some(Fault::failure("clock", message, remedy));
        }
        // A step that only made up for a time without a quorum is none for a node that kept running.
        let has_kept_pace = |(at, since): (Timestamp, Instant)| {
            size(state.at().offset_from(at.plus(since.elapsed()))) < NOTABLE_STEP
        };
        if codes.accepted_at.is_some_and(has_kept_pace) {
            codes.accepted = Some(state.times().stepped);
        }
        let heard = Sensor::all(&state)
            .filter(|one| one.revoked_at.is_none() && !one.is_silent(state.at()));
        let sensor_offsets = heard.map(|sensor| sensor.clock_offset).collect();
        let is_certificate_refused = self
            .backend
            .dates_refused_at()
            .is_some_and(|at| size(at.offset_from(state.at())) < RETRIED_WITHIN);
        let evidence = Evidence {
            times: state.times(),
            codes,
            has_accounts,
            sensor_offsets,
            is_certificate_refused,
        };
        // Several nodes have confirmed each other.
        evidence.fault().filter(|fault| fault.failed || is_alone)
    }
}

#[test]
fn a_step_fails_the_check_only_if_another_clock_speaks_against_it() {
    const HOUR: i64 = 3_600_000_000_000;
    let none = Codes::default();
    let accepted = |stepped| Codes { accepted: Some(stepped), ..none };
    let refused = |stepped| Codes { refused: Some(stepped), ..none };
    for (why, step, codes, sensor_offsets, failed) in [
        ("no step", 0, refused(0), vec![HOUR], None),
        ("an outage", HOUR, none, vec![0, 0], Some(false)),
        ("a sign-in confirms it", HOUR, accepted(HOUR), vec![HOUR], None),
        ("a code worked before it", HOUR, accepted(0), vec![], Some(true)),
        ("a code is refused", HOUR, refused(HOUR), vec![], Some(true)),
        ("refused before a correction", HOUR, refused(9 * HOUR), vec![], Some(false)),
        ("the remote sensor disagrees", HOUR, none, vec![0, HOUR], Some(true)),
        ("one sensor has its own fault", HOUR, none, vec![0, 5 * HOUR], Some(false)),
        ("a sensor refuses the certificate", 9_000 * HOUR, none, vec![], Some(true)),
        ("too small to affect a certificate", HOUR, none, vec![], Some(false)),
        ("no outage goes back", -HOUR, none, vec![], Some(true)),
    ] {
        let mut fleet = wardmesh_inventory::testkit::fleet_at(&[]);
        fleet.step_clock(step / 1_000_000_000);
        let evidence = Evidence {
            times: fleet.state.times(),
            codes,
            has_accounts: true,
            sensor_offsets,
            is_certificate_refused: why.contains("certificate"),
        };
        assert_eq!(evidence.fault().map(|fault| fault.failed), failed, "{why}");
    }
}
