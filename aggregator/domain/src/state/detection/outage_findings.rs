//! Turns the outages of sensors into findings: one for each outage, and one for a series of them.
//!
//! ```text
//! a site's sensors ─► the outage rules ─► condition + the finding's phase ─► next phase ─► finding
//! ```
//!
//! `site-blind` stands for all of a site's sensors. A finding holds its own history: `detail` has the phase and the
//! length of the series, and `last_seen` is the latest failure or recovery. Live status comes from the sensors' rows.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::findings::{Cause, Finding, Status};
use super::raise::{succeeded, watch};
use crate::correlate::{Blindness, Outage, Subject, Verdict};
use crate::state::sensing::sensors::Sensor;
use crate::state::storage::text::{REASON_LENGTH_MAX, clipped_to};
use crate::state::{Entry, State};

/// Sensors report once a minute, each at its own second, so one cause stops or restores them within this time.
const TOGETHER_WITHIN: Duration = Duration::from_mins(2);

/// An outage that begins this soon after the last one continues its series.
const REPEATED_WITHIN: Duration = Duration::from_hours(24);

/// The observed time without an outage that resolves a series.
const STEADY_AFTER: Duration = Duration::from_hours(1);

/// Members of a finding's `detail`.
const PHASE: &str = "outage";
const SERIES: &str = "recent_outages";

#[derive(Clone, Copy, PartialEq, Eq)]
enum Phase {
    Ongoing,
    /// Working again after a repeated outage, but not yet steady.
    Recovering,
    Ended,
}

impl Phase {
    const fn as_str(self) -> &'static str {
        match self {
            Self::Ongoing => "ongoing",
            Self::Recovering => "recovering",
            Self::Ended => "ended",
        }
    }

    /// A finding from before apply version 5 has only its status.
    fn of(finding: &Finding) -> Self {
        let stored = finding.detail.get(PHASE).and_then(|word| {
            [Self::Ongoing, Self::Recovering, Self::Ended]
                .into_iter()
                .find(|phase| phase.as_str() == word)
        });
        stored.unwrap_or(if finding.status.is_pending() { Self::Ongoing } else { Self::Ended })
    }
}

/// The present condition of a sensor or a site.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Condition {
    Working,
    Out,
    /// Out as part of an outage that has, or is about to have, another finding.
    Covered,
    /// A site without sensors.
    Unwatched,
}

struct Observation {
    cause: Cause,
    verdict: Verdict,
    condition: Condition,
}

/// The outages behind one finding.
#[derive(Clone, Copy)]
struct Series {
    phase: Phase,
    outages: u64,
    /// The latest failure or recovery.
    turned_at: Timestamp,
}

impl Series {
    const NONE: Self = Self { phase: Phase::Ended, outages: 0, turned_at: Timestamp::EPOCH };

    fn of(finding: &Finding, now: Timestamp) -> Self {
        Self {
            phase: Phase::of(finding),
            outages: finding.detail.get(SERIES).and_then(|text| text.parse().ok()).unwrap_or(1),
            // The cluster's time may have been corrected backwards.
            turned_at: finding.last_seen.min(now),
        }
    }

    fn next(self, condition: Condition, now: Timestamp, watched_since: Timestamp) -> Self {
        let is_repeat = now.since(self.turned_at) < REPEATED_WITHIN;
        let is_steady = now.since(self.turned_at.max(watched_since)) >= STEADY_AFTER;
        let turn = |phase, outages| Self { phase, outages, turned_at: now };
        match (self.phase, condition) {
            (_, Condition::Unwatched) => turn(Phase::Ended, self.outages),
            (Phase::Ongoing, Condition::Working) if self.outages > 1 => {
                turn(Phase::Recovering, self.outages)
            }
            (Phase::Ongoing, Condition::Working) => turn(Phase::Ended, self.outages),
            (Phase::Recovering, Condition::Working) if is_steady => {
                Self { phase: Phase::Ended, ..self }
            }
            (Phase::Ongoing, _) | (_, Condition::Working) | (Phase::Ended, Condition::Covered) => {
                self
            }
            (Phase::Ended, Condition::Out) if !is_repeat => turn(Phase::Ongoing, 1),
            (_, Condition::Out | Condition::Covered) => {
                turn(Phase::Ongoing, self.outages.saturating_add(1))
            }
        }
    }
}

fn has_just_ended(outage: Option<Outage>, now: Timestamp) -> bool {
    let lately = now.minus(TOGETHER_WITHIN)..=now;
    outage.is_some_and(|outage| !outage.lasts && lately.contains(&outage.last_at))
}

/// The sensors that are out, such as `core (silent), icu (no traffic)`.
fn faults(out: &[&Sensor]) -> String {
    let fault = |sensor: &&Sensor| {
        let is_silent = sensor.silent.is_some_and(|outage| outage.lasts);
        format!("{} ({})", sensor.name, if is_silent { "silent" } else { "no traffic" })
    };
    let faults: Vec<_> = out.iter().map(fault).collect();
    clipped_to(&faults.join(", "), REASON_LENGTH_MAX).to_owned()
}

impl State {
    /// Updates the outage findings of some sites. `selects` accepts all of a site's sensors or none.
    pub(super) fn review_outages(&mut self, entry: &mut Entry, selects: impl Fn(&Sensor) -> bool) {
        let mut sites = BTreeMap::<_, Vec<&Sensor>>::new();
        for sensor in self.tables.sensors.in_row_order().filter(|sensor| selects(sensor)) {
            sites.entry((&sensor.tenant, &sensor.site)).or_default().push(sensor);
        }
        sites.retain(|_, sensors| sensors.iter().any(|one| one.silent.or(one.blind).is_some()));
        let mut observations = Vec::new();
        for ((tenant, site), mut sensors) in sites {
            // Retirement revokes the sensors one at a time.
            let is_retired = self.is_site_retired(tenant, site);
            sensors.retain(|sensor| sensor.is_watching() && !is_retired);
            sensors.sort_unstable_by_key(|sensor| sensor.id);
            observations.extend(self.observe_site(tenant, site, &sensors));
            let is_site_wide = sensors.iter().all(|sensor| self.is_near_outage(sensor));
            for sensor in sensors {
                observations.extend(self.observe_sensor(sensor, is_site_wide));
            }
        }
        observations.into_iter().for_each(|one| self.follow_outage(entry, one));
    }

    /// Whether a sensor is out, is about to be, or has just recovered.
    fn is_near_outage(&self, sensor: &Sensor) -> bool {
        let now = self.core.at;
        let (silent, blind) =
            sensor.outages(now.plus(TOGETHER_WITHIN), self.core.watched_since, self.is_v1());
        let is_just_back = has_just_ended(sensor.silent, now) || has_just_ended(sensor.blind, now);
        sensor.is_out() || silent || blind || is_just_back
    }

    fn observe_site(
        &self,
        tenant: &TenantId,
        site: &SiteId,
        sensors: &[&Sensor],
    ) -> Option<Observation> {
        let out: Vec<_> = sensors.iter().copied().filter(|sensor| sensor.is_out()).collect();
        let blindness = Blindness {
            site,
            sensors: sensors.len() as u32,
            out: out.len() as u32,
            at: self.core.at,
        };
        let (cause, mut verdict) = self.judged(tenant, &Subject::Site(blindness)).pop()?;
        let condition = match verdict.over {
            true if sensors.is_empty() => Condition::Unwatched,
            true => Condition::Working,
            false => Condition::Out,
        };
        if condition == Condition::Out {
            verdict.detail.insert("sensors".to_owned(), faults(&out));
        }
        Some(Observation { cause, verdict, condition })
    }

    fn observe_sensor(&self, sensor: &Sensor, is_site_wide: bool) -> Vec<Observation> {
        let mut verdicts = self.judged(&sensor.tenant, &Subject::Sensor(watch(sensor)));
        verdicts.retain(|(_, verdict)| {
            matches!(verdict.rule, RuleName::SensorSilent | RuleName::SensorBlind)
        });
        // A blind sensor that falls silent is still in the same outage.
        let is_reported = verdicts.iter().any(|(cause, verdict)| {
            !verdict.over
                && self
                    .finding_by_cause(cause)
                    .is_some_and(|known| self.status_of(known).is_pending())
        });
        // After a long silence, a sensor counts as blind until it reports its first frames.
        let is_starting = has_just_ended(sensor.silent, self.core.at);
        let mut is_covered = is_site_wide || is_reported || is_starting;
        let mut observations = Vec::new();
        for (cause, verdict) in verdicts {
            let condition = match verdict.over {
                true => Condition::Working,
                false if is_covered => Condition::Covered,
                false => Condition::Out,
            };
            is_covered |= condition == Condition::Out;
            observations.push(Observation { cause, verdict, condition });
        }
        observations
    }

    /// Moves a finding to its next phase. Only a change of its status sends a message.
    fn follow_outage(&mut self, entry: &mut Entry, observation: Observation) {
        let Observation { cause, verdict, condition } = observation;
        let known = self.finding_by_cause(&cause);
        let before = known.map_or(Series::NONE, |known| Series::of(known, entry.at));
        let series = before.next(condition, entry.at, self.core.watched_since);
        if before.phase == Phase::Ended && series.phase == Phase::Ended {
            return;
        }
        let mut next = Finding::of(cause, verdict, entry.at);
        next.last_seen = series.turned_at;
        next.detail.insert(PHASE.to_owned(), series.phase.as_str().to_owned());
        next.detail.insert(SERIES.to_owned(), series.outages.to_string());
        if series.phase == Phase::Recovering {
            next.title =
                format!("{}, but is not yet steady after {} outages", next.title, series.outages);
        }
        let Some(known) = known else {
            self.put_finding(entry, next, false);
            return;
        };
        let has_failed = series.phase == Phase::Ongoing && before.phase != Phase::Ongoing;
        let is_new_series = has_failed && series.outages == 1;
        if !is_new_series {
            next.first_seen = next.first_seen.min(known.first_seen);
        }
        let status = match known.status {
            Status::Resolved if has_failed => Status::Open,
            status if status.is_pending() && series.phase == Phase::Ended => Status::Resolved,
            status => status,
        };
        let next = succeeded(known, next, status, entry.at);
        if next != *known {
            self.store_finding(next);
        }
    }
}
