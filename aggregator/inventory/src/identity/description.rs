//! Compares what two rows say about themselves.

use std::time::Duration;

use wardmesh_domain::correlate::overlap;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::facts::DNS_NAME;
use wardmesh_domain::state::inventory::presence::VISIT_GAP;
use wardmesh_domain::state::inventory::standing::Period;

use crate::summary::built_in;
use crate::uses::holders;

pub(super) const DICOM_SERIAL: &str = "dicom.serial";

/// A device that changes between a cable and the wireless network seems to be on both for up to one visit gap.
const AT_ONCE: Duration = VISIT_GAP.saturating_mul(2);

/// What a host says of itself, in any protocol.
#[derive(Clone, Copy)]
pub(super) enum Trait {
    Name,
    AeTitle,
    Model,
    Serial,
    /// The initial TTL of its TCP stack.
    Family,
}

impl Trait {
    /// A row's values, in a spelling that can be compared.
    pub(super) fn of(self, row: &Device) -> Vec<(String, Period)> {
        let (field, key) = match self {
            Self::Name => (Some(Field::Hostname), ""),
            Self::AeTitle => (Some(Field::AeTitle), ""),
            Self::Model => (Some(Field::Model), "dicom.model"),
            Self::Serial => (Some(Field::Serial), DICOM_SERIAL),
            Self::Family => (None, "tcp.syn"),
        };
        let evidence = row.believed().filter(|one| {
            Some(one.field) == field && !one.source.is_given() && one.source.as_str() != DNS_NAME
        });
        let facts = row.believed_facts().filter(|one| one.key() == key);
        let all = evidence
            .map(|one| (&*one.value, one.period()))
            .chain(facts.map(|one| (one.value(), one.period())));
        all.map(|(value, period)| (self.spelling(value), period)).collect()
    }

    fn spelling(self, value: &str) -> String {
        match self {
            Self::Name => holders::plain_name(value),
            Self::Family => holders::family(value).to_owned(),
            Self::AeTitle | Self::Model | Self::Serial => value.to_lowercase(),
        }
    }

    /// Whether two rows share a value; `None` if one has none.
    pub(super) fn is_shared(self, one: &Device, other: &Device) -> Option<bool> {
        let (own, theirs) = (self.of(one), self.of(other));
        let is_shared = own.iter().any(|(value, _)| theirs.iter().any(|(other, _)| other == value));
        (!own.is_empty() && !theirs.is_empty()).then_some(is_shared)
    }
}

/// False for a filler such as `0000`.
pub(super) fn is_serial_number(text: &str) -> bool {
    text.chars().any(|sign| sign.is_ascii_digit() && !text.starts_with(sign))
}

/// Whether two rows describe different devices.
pub(super) fn differ(one: &Device, other: &Device) -> bool {
    let traits = [Trait::Name, Trait::AeTitle, Trait::Model, Trait::Serial, Trait::Family];
    let equipment = |row: &Device| {
        let class = row
            .answer(Field::Class)
            .filter(|_| row.answers().is_some_and(|all| all.traits.fixed_function))?;
        Some(class.value.clone()).filter(|class| !built_in().class(class).generic)
    };
    traits.iter().any(|which| which.is_shared(one, other) == Some(false))
        || equipment(one).zip(equipment(other)).is_some_and(|(own, theirs)| own != theirs)
}

/// The time for which two rows were on the network together.
fn time_together(one: &Device, other: &Device) -> Duration {
    let visits = |row: &Device| {
        Vec::from_iter(
            row.sites.iter().flat_map(|here| &here.visits).filter(|one| !one.broken).copied(),
        )
    };
    let (own, theirs) = (visits(one), visits(other));
    let pairs = own.iter().flat_map(|own| theirs.iter().map(move |other| (own, other)));
    pairs
        .map(|(own, other)| own.to.min(other.to).since(own.from.max(other.from)))
        .max()
        .unwrap_or_default()
}

/// Whether two rows were on the network at the same time, however briefly.
pub(super) fn have_met(one: &Device, other: &Device) -> bool {
    one.sites
        .iter()
        .any(|own| other.sites.iter().any(|theirs| overlap(&own.visits, &theirs.visits)))
}

/// Whether two hosts report one serial number in turn, from different IPv4 addresses, while both are on the network.
pub(super) fn are_clones(one: &Device, other: &Device) -> bool {
    let has_own_address = |row: &Device, other: &Device| {
        let mut addresses = row.ips.iter().filter(|own| own.ip.is_ipv4()).peekable();
        addresses.peek().is_some() && addresses.all(|own| !other.has_ip(own.ip))
    };
    if !has_own_address(one, other) || !has_own_address(other, one) {
        return false;
    }
    let theirs = Trait::Serial.of(other);
    let take_turns = Trait::Serial.of(one).iter().any(|(serial, own)| {
        theirs.iter().any(|(value, period)| value == serial && !own.overlap(*period).is_zero())
    });
    let whole_time = one.last_seen.max(other.last_seen).since(one.first_seen.min(other.first_seen));
    take_turns && time_together(one, other) >= AT_ONCE.min(whole_time / 2)
}
