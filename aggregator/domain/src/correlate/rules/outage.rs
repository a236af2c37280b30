//! Sensors and sites of which nothing is heard or seen: no finding there means nothing then.

use std::collections::BTreeMap;

use wardmesh_common::rule::RuleName;

use super::super::{Blindness, Outage, Rule, Severity, Subject, Verdict, Watch};

/// Raises `sensor-silent`; counts outages.
pub(super) struct SensorSilent;

/// Raises `sensor-blind`; counts outages.
pub(super) struct SensorBlind;

/// Raises `site-blind`; counts its sensors.
pub(super) struct SiteBlind;

impl Rule for SensorSilent {
    fn cause(&self) -> &'static str {
        RuleName::SensorSilent.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::SensorSilent]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Sensor(watch) = subject else { return None };
        let outage = watch.silent?;
        let what = match outage.lasts {
            true => "says nothing: what happens there is not seen",
            false => "was silent and is heard again; what it saw meanwhile comes late",
        };
        Some(of_sensor(RuleName::SensorSilent, watch, outage, what))
    }
}

impl Rule for SensorBlind {
    fn cause(&self) -> &'static str {
        RuleName::SensorBlind.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::SensorBlind]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Sensor(watch) = subject else { return None };
        let outage = watch.blind?;
        let what = match outage.lasts {
            true => "runs and gets no frame: the mirror port or tap gives it nothing",
            false => "got no frame for a while and gets some again",
        };
        Some(of_sensor(RuleName::SensorBlind, watch, outage, what))
    }
}

fn of_sensor(rule: RuleName, watch: &Watch<'_>, outage: Outage, what: &str) -> Verdict {
    Verdict {
        rule,
        subject: watch.sensor.to_string(),
        severity: Severity::Medium,
        title: format!("Sensor {} at {} {what}", watch.name, watch.site),
        sites: vec![watch.site.clone()],
        devices: Vec::new(),
        count: outage.count,
        first_seen: outage.first_at,
        last_seen: outage.last_at,
        evidence: Vec::new(),
        detail: BTreeMap::new(),
        over: !outage.lasts,
    }
}

impl Rule for SiteBlind {
    fn cause(&self) -> &'static str {
        RuleName::SiteBlind.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::SiteBlind]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Site(Blindness { site, sensors, out, at }) = subject else { return None };
        let over = out < sensors || *sensors == 0;
        let what = match over {
            true if *sensors == 0 => "has no sensor any more: nobody watches it",
            true => "is seen again",
            false => "is not seen at all: nothing that is missing here is a sign of peace",
        };
        Some(Verdict {
            rule: RuleName::SiteBlind,
            subject: site.to_string(),
            severity: Severity::High,
            title: format!("{site} {what}"),
            sites: vec![(*site).clone()],
            devices: Vec::new(),
            count: u64::from(*out),
            first_seen: *at,
            last_seen: *at,
            evidence: Vec::new(),
            detail: BTreeMap::new(),
            over,
        })
    }
}
