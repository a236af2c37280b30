//! A device's facts, evidence and services as one list, each with its standing.

use std::time::Duration;

use wardmesh_common::id::SensorId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::{Device, ServiceSeen};
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_domain::state::inventory::standing::Period;

use crate::classify::Basis;
use crate::look_alikes::is_call;

/// Observations that appear within this time of each other belong to one episode.
pub(super) const TOGETHER: Duration = Duration::from_mins(2);

/// A service has no count. One that was seen again counts as seen often.
const SERVICE_SIGHTINGS: u32 = 3;

#[derive(Clone, Copy, Debug)]
pub(super) enum Kind<'a> {
    Fact,
    Evidence(&'a Evidence),
    Service(&'a ServiceSeen),
}

/// Whether another value of the same attribute has taken the place of one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Succession {
    Current,
    Replaced,
    /// Its successor has lasted, or a person has confirmed that.
    Former,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Observation<'a> {
    pub(super) key: &'a str,
    pub(super) value: &'a str,
    pub(super) kind: Kind<'a>,
    pub(super) period: Period,
    pub(super) sensor: SensorId,
    pub(super) succession: Succession,
    /// A person has entered a value that appeared with it.
    is_confirmed: bool,
    /// It is the version that the record has.
    is_recorded: bool,
    /// It has lasted or is confirmed, and no other value of its attribute has replaced it or is far more frequent.
    pub(super) has_standing: bool,
}

impl<'a> Observation<'a> {
    const fn new(
        (key, value): (&'a str, &'a str),
        kind: Kind<'a>,
        period: Period,
        sensor: SensorId,
    ) -> Self {
        let succession = Succession::Current;
        Self {
            key,
            value,
            kind,
            period,
            sensor,
            succession,
            is_confirmed: false,
            is_recorded: false,
            has_standing: false,
        }
    }

    /// Whether both are values of one attribute. A device has any number of services and domains.
    pub(super) fn is_rival_of(&self, other: &Self) -> bool {
        self.key == other.key
            && self.value != other.value
            && !matches!(self.key, "dns.query" | "http.host" | "tls.sni")
            && !is_call(self.key)
    }

    pub(super) fn is(&self, basis: &Basis) -> bool {
        match self.kind {
            _ if self.key != basis.key => false,
            Kind::Service(service) => {
                let name = format!("{}/{}", service.transport, service.port.unwrap_or(0));
                basis.value.split(' ').next() == Some(&name)
            }
            Kind::Fact | Kind::Evidence(_) => self.value == basis.value,
        }
    }

    pub(super) const fn field(&self) -> Option<Field> {
        if let Kind::Evidence(known) = self.kind { Some(known.field) } else { None }
    }

    fn succeeds(&self, old: &Self) -> Succession {
        let is_confirmed =
            self.is_confirmed && !old.is_confirmed && self.period.last > old.period.last;
        // A record returns to an earlier version only when that is reported again, whichever release accepted the update.
        let is_accepted = self.is_recorded && self.period.first > old.period.last;
        if is_confirmed || self.period.has_succeeded(old.period) {
            Succession::Former
        } else if (is_accepted || self.period.replaces(old.period)) && !old.is_confirmed {
            Succession::Replaced
        } else {
            Succession::Current
        }
    }
}

/// What traffic has shown of a device: the current values first, and among those the earliest.
pub(super) fn of(device: &Device) -> Vec<Observation<'_>> {
    let facts = device.profile().facts.iter().filter(|one| !one.is_tie());
    let facts = facts.map(|one| {
        Observation::new((one.key(), one.value()), Kind::Fact, one.period(), one.sensor)
    });
    let evidence = device.evidence.iter().filter(|one| is_observed(one)).map(|one| {
        Observation::new(
            (one.source.as_str(), &one.value),
            Kind::Evidence(one),
            one.period(),
            one.sensor,
        )
    });
    let services = device.services.iter().map(|one| {
        let key = if one.serves { "service.serves" } else { "service.uses" };
        let sightings = if one.last_seen > one.first_seen { SERVICE_SIGHTINGS } else { 1 };
        let period = Period { first: one.first_seen, last: one.last_seen, sightings };
        Observation::new((key, ""), Kind::Service(one), period, device.first_sensor)
    });
    let mut all: Vec<_> = facts.chain(evidence).chain(services).collect();
    let confirmed = confirmed_times(device, &all);
    for one in &mut all {
        one.is_confirmed = confirmed.contains(&one.period.first);
        one.is_recorded = device.records_version(one.key, one.value, one.period.first);
    }
    for at in 0..all.len() {
        let one = all[at];
        let rivals = || all.iter().filter(|other| other.is_rival_of(&one));
        let succession =
            rivals().map(|other| other.succeeds(&one)).max().unwrap_or(Succession::Current);
        let is_usual = || !rivals().any(|other| one.period.is_rare_beside(other.period));
        let has_standing = succession == Succession::Current
            && (one.is_confirmed || one.period.has_lasted() && is_usual());
        all[at] = Observation { succession, has_standing, ..one };
    }
    all.sort_by_key(|one| {
        (one.succession != Succession::Current, !one.has_standing, one.period.first)
    });
    all
}

/// False for labels, and for what follows from a MAC address.
pub(super) fn is_observed(evidence: &Evidence) -> bool {
    !evidence.source.is_given() && !evidence.source.as_str().starts_with("link.")
}

/// The first times of the values that a person has also entered.
fn confirmed_times(device: &Device, all: &[Observation<'_>]) -> Vec<Timestamp> {
    let labels = [Field::Model, Field::Serial, Field::Software].map(|field| device.label_of(field));
    let manual =
        labels.into_iter().flatten().filter(|label| label.source.as_str() == "people.said");
    let same = manual
        .flat_map(|label| all.iter().filter(|one| one.value.eq_ignore_ascii_case(&label.value)));
    same.map(|one| one.period.first).collect()
}

/// Groups observations by when they appeared, in order. A second value of an attribute begins a new episode.
pub(super) fn episodes(mut all: Vec<Observation<'_>>) -> Vec<Vec<Observation<'_>>> {
    all.sort_by_key(|one| one.period.first);
    let mut episodes: Vec<Vec<Observation<'_>>> = Vec::new();
    for event in all.chunk_by(|one, other| one.period.first == other.period.first) {
        let continues = |episode: &&mut Vec<Observation<'_>>| {
            episode
                .last()
                .is_some_and(|last| event[0].period.first.since(last.period.first) <= TOGETHER)
                && !event.iter().any(|new| episode.iter().any(|old| old.is_rival_of(new)))
        };
        match episodes.last_mut().filter(continues) {
            Some(episode) => episode.extend(event),
            None => episodes.push(event.to_vec()),
        }
    }
    episodes
}
