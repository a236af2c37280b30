//! One raw attribute value of a device, and the bounded list that holds them.

use wardmesh_common::id::SensorId;
use wardmesh_common::time::Timestamp;

use super::keys::{Keep, Key, tag};
use crate::state::inventory::evidence::{Origin, clipped};
use crate::state::storage::record::{Record, write_text};

/// Facts of one device. A typical device has 5 to 15.
const FACTS_MAX: usize = 64;

/// The prefix of the few facts that the aggregator records itself. They always have room.
const TIES: &str = "link.";

/// One value of one attribute, as observed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Fact {
    /// The key followed by the value, in one allocation.
    text: Box<str>,
    key_length: u8,
    tag: u16,
    pub first_seen: Timestamp,
    pub last_seen: Timestamp,
    pub(crate) sightings: u32,
    /// The sensor of the earliest event.
    pub sensor: SensorId,
}

impl Fact {
    pub fn key(&self) -> &str {
        self.text.get(..self.key_length.into()).unwrap_or_default()
    }

    pub fn value(&self) -> &str {
        self.text.get(self.key_length.into()..).unwrap_or_default()
    }

    /// Whether the aggregator has recorded it, and no sensor.
    pub fn is_tie(&self) -> bool {
        self.key().starts_with(TIES)
    }

    fn has_key(&self, key: Key<'_>) -> bool {
        self.tag == key.tag && self.key() == key.name
    }

    /// Adds the fact to those of another row of the same device.
    pub(in crate::state) fn merge_into(&self, facts: &mut Vec<Self>) {
        let is_same =
            |known: &&mut Self| (known.key(), known.value()) == (self.key(), self.value());
        let Some(known) = facts.iter_mut().find(is_same) else { return facts.push(self.clone()) };
        known.widen(self.sensor, self.first_seen, self.last_seen, self.sightings);
    }

    fn widen(&mut self, sensor: SensorId, first: Timestamp, last: Timestamp, sightings: u32) {
        if first < self.first_seen {
            (self.first_seen, self.sensor) = (first, sensor);
        }
        self.last_seen = self.last_seen.max(last);
        self.sightings = self.sightings.saturating_add(sightings);
    }
}

impl Record for Fact {
    fn write(&self, out: &mut Vec<u8>) {
        write_text(&self.text, out);
        self.key_length.write(out);
        ((self.first_seen, self.last_seen), (self.sightings, self.sensor)).write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        let (text, key_length) = <(Box<str>, u8)>::read(from)?;
        let tag = tag(text.get(..key_length.into())?);
        let ((first_seen, last_seen), (sightings, sensor)) = Record::read(from)?;
        Some(Self { text, key_length, tag, first_seen, last_seen, sightings, sensor })
    }

    fn visit_times(&mut self, visit: &mut dyn FnMut(&mut Timestamp)) {
        visit(&mut self.first_seen);
        visit(&mut self.last_seen);
    }
}

/// Records a value, and allocates only if it is new. True if the classification may change.
pub(super) fn note(facts: &mut Vec<Fact>, key: Key<'_>, value: &str, origin: Origin) -> bool {
    let Some(value) = key.keep.part(value).map(clipped).filter(|value| !value.is_empty()) else {
        return false;
    };
    let Origin { sensor, at, counts, keeps_standing } = origin;
    let (mut found, mut others, mut newest_other) = (None, 0, Timestamp::EPOCH);
    for (place, fact) in facts.iter().enumerate().filter(|(_, fact)| fact.has_key(key)) {
        if fact.value() == value {
            found = Some(place);
        } else {
            (others, newest_other) = (others + 1, newest_other.max(fact.first_seen));
        }
    }
    if let Some(place) = found {
        let (period, rivals) = (facts[place].period(), facts.iter().filter(|one| one.has_key(key)));
        if !(keeps_standing
            && key.keep.is_latest()
            && period.starts_anew(at, rivals.map(Fact::period)))
        {
            facts[place].widen(sensor, at, at, counts.into());
            let is_back = period.last < newest_other && newest_other <= at;
            return is_back || at < period.first;
        }
        facts.remove(place);
    }
    let is_crowded = others >= key.keep.limit(keeps_standing);
    if (is_crowded || facts.len() >= FACTS_MAX && !key.name.starts_with(TIES))
        && !evict(facts, key, is_crowded, origin)
    {
        return false;
    }
    facts.reserve_exact(1);
    facts.push(Fact {
        text: [key.name, value].concat().into(),
        key_length: key.name.len() as u8,
        tag: key.tag,
        first_seen: at,
        last_seen: at,
        sightings: counts.into(),
        sensor,
    });
    true
}

/// Removes a domain, or else the fact with the least standing. Domains replace nothing, so browsing causes no churn.
fn evict(facts: &mut Vec<Fact>, key: Key<'_>, same_key: bool, origin: Origin) -> bool {
    if key.keep == Keep::Domains {
        return false;
    }
    let candidates = facts.iter().enumerate();
    let oldest = candidates
        .filter(|(_, fact)| {
            fact.last_seen < origin.at && if same_key { fact.has_key(key) } else { !fact.is_tie() }
        })
        .min_by_key(|(_, fact)| {
            (Keep::of(fact.key()) != Keep::Domains, origin.rank(fact.period()))
        });
    oldest.map(|(place, _)| place).map(|place| facts.remove(place)).is_some()
}
