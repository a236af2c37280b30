//! Recognises another system behind a device's address: a host that borrowed it, or a successor that kept it.
//!
//! A system is another if its TCP stack is of another family, or if its name changes together with its stack or its
//! DHCP request. An update or a new name alone is not.

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::facts::DNS_NAME;
use wardmesh_domain::state::inventory::standing::Period;

use super::observations::{Observation, Succession, TOGETHER};
use crate::uses::holders::{self, SIGN_INTERVAL};

const STACK: &str = "tcp.syn";
const DHCP_REQUEST: &str = "dhcp.parameter_list";

/// A device may show several systems while it starts.
const START_UP: Duration = Duration::from_mins(10);

/// A system that appeared after another.
pub(super) struct Newcomer<'a> {
    /// Its name, or else its stack.
    pub(super) sign: Observation<'a>,
    period: Period,
    /// It has lasted, and the earlier system was not seen since.
    pub(super) has_succeeded: bool,
}

impl Newcomer<'_> {
    /// Whether it has not been there for as long as a system must be.
    pub(super) fn is_visitor(&self, device_since: Timestamp) -> bool {
        !self.period.has_lasted() && self.period.span() < self.period.first.since(device_since)
    }

    /// Whether an observation appeared while it was there.
    pub(super) fn may_have_caused(&self, one: &Observation<'_>) -> bool {
        let stay = self.period.first.minus(TOGETHER)..=self.period.last.plus(SIGN_INTERVAL);
        stay.contains(&one.period.first) && !one.has_standing
    }

    /// Whether an observation is of the system that it has replaced.
    pub(super) fn outdates(&self, one: &Observation<'_>) -> bool {
        self.has_succeeded && one.period.last < self.period.first.minus(TOGETHER)
    }
}

/// The part of a value that tells systems apart, if an observation has one of this kind.
type Trait = fn(&Observation<'_>) -> Option<String>;

fn name(one: &Observation<'_>) -> Option<String> {
    (one.field() == Some(Field::Hostname) && one.key != DNS_NAME)
        .then(|| holders::plain_name(one.value))
}

fn family(one: &Observation<'_>) -> Option<String> {
    (one.key == STACK).then(|| holders::family(one.value).to_owned())
}

fn stack(one: &Observation<'_>) -> Option<String> {
    (one.key == STACK).then(|| one.value.to_owned())
}

fn dhcp_request(one: &Observation<'_>) -> Option<String> {
    (one.key == DHCP_REQUEST).then(|| one.value.to_owned())
}

/// The observations whose trait differs from all earlier ones, each with whether those have ceased.
fn changes<'a>(all: &[Observation<'a>], read: Trait) -> Vec<(Observation<'a>, bool)> {
    let known: Vec<_> = all.iter().filter_map(|one| Some((one, read(one)?))).collect();
    let changed = known.iter().filter_map(|(one, value)| {
        let earlier = || known.iter().filter(|(old, _)| old.period.first < one.period.first);
        let is_change = earlier()
            .any(|(old, _)| one.period.first.since(old.period.first) > START_UP)
            && earlier().all(|(_, old)| old != value);
        is_change.then(|| (**one, earlier().all(|(old, _)| old.period.last < one.period.first)))
    });
    changed.collect()
}

pub(super) fn newcomers<'a>(all: &[Observation<'a>]) -> Vec<Newcomer<'a>> {
    let newcomer = |(sign, has_ceased): (Observation<'a>, bool), period: Period| Newcomer {
        sign,
        period,
        has_succeeded: has_ceased && period.has_lasted() && sign.succession == Succession::Current,
    };
    let mut found = Vec::new();
    for renamed in changes(all, name) {
        let (own, traits) =
            (renamed.0.period, [changes(all, stack), changes(all, dhcp_request)].concat());
        let is_near = |other: &Period| {
            other.first.since(own.first).max(own.first.since(other.first)) <= SIGN_INTERVAL
        };
        let near = traits.iter().map(|(one, _)| one.period).filter(is_near);
        let period = near.reduce(Period::joined).map(|near| near.joined(own));
        found.extend(period.map(|period| newcomer(renamed, period)));
    }
    found.extend(changes(all, family).into_iter().map(|change| newcomer(change, change.0.period)));
    found
}
