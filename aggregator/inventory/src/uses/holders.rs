//! Tells the successive holders of an address apart by their systems.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::sharing::{Sharing, values};
use wardmesh_domain::state::inventory::standing::{Period, SIGHTINGS_MIN};

use super::Standing;
use super::signs::{LAPSES_AFTER, established_if};

/// A sensor repeats a host's traits this often, so a system may be present for this long after its last sign.
pub(crate) const SIGN_INTERVAL: Duration = Duration::from_hours(1);

/// A host shows its system within this time of its first packet.
const ARRIVAL: Duration = Duration::from_mins(2);

/// Observations that are further apart than this may be those of two sessions.
const SESSION_GAP: Duration = Duration::from_hours(8);

/// NetBIOS cuts names to this length.
const NAME_BYTES: usize = 15;

/// The attributes in which a client names itself, and no other host.
const NAMES: [&str; 2] = ["dhcp.hostname", "ntlm.host"];

/// The spelling in which host names are compared.
pub fn plain_name(name: &str) -> String {
    let label = name.split('.').next().unwrap_or(name);
    label.get(..NAME_BYTES).unwrap_or(label).to_ascii_lowercase()
}

/// The initial TTL in a value of `tcp.syn`. It tells families of operating systems apart.
pub fn family(stack: &str) -> &str {
    stack.split(':').next().unwrap_or(stack)
}

/// The values of one trait.
pub(crate) type Systems = BTreeMap<String, Period>;

fn systems(row: &Device, keys: &[&str], read: fn(&str) -> Option<String>) -> Systems {
    let mut all = Systems::new();
    for value in values(row).filter(|value| keys.contains(&value.key)) {
        if let Some(system) = read(value.text) {
            let known = all.entry(system).or_insert(value.period);
            *known = known.joined(value.period);
        }
    }
    all
}

pub(super) fn names(row: &Device) -> Systems {
    systems(row, &NAMES, |name| Some(plain_name(name)))
}

pub(crate) fn dhcp_names(row: &Device) -> Systems {
    systems(row, &["dhcp.hostname"], |name| Some(plain_name(name)))
}

pub(super) fn families(row: &Device) -> Systems {
    systems(row, &["tcp.syn"], |stack| Some(family(stack).to_owned()))
}

/// The first word of a browser's platform, such as `Macintosh`.
fn platforms(row: &Device) -> Systems {
    systems(row, &["http.user_agent"], |agent| {
        let word = agent.strip_prefix("Mozilla/5.0 (")?.split([' ', ';', ')']).next()?;
        (word != "compatible").then(|| word.to_owned())
    })
}

/// The standing of an address as one that changes hands.
pub(super) fn turnover(row: &Device) -> Option<Standing> {
    let is_pool = row.sharing() == Some(Sharing::Pool);
    let standing = |systems: Systems| {
        // A scanner or a forger shows a system once.
        let mut all: Vec<_> = systems.into_values().filter(|one| one.sightings > 1).collect();
        all.sort_by_key(|one| one.last);
        let [.., former, current] = all[..] else { return None };
        let has_left =
            former.last < current.first || current.last.since(former.last) > SIGN_INTERVAL;
        let regulars = all.iter().filter(|one| one.sightings >= SIGHTINGS_MIN).count();
        let lasting = || all.iter().filter(|one| one.has_lasted());
        let take_turns = lasting()
            .any(|one| lasting().any(|other| one != other && !one.overlap(*other).is_zero()));
        // A host that was installed or named anew changes once.
        let is_believed = take_turns || regulars > 2;
        let is_recent = row.last_seen.since(former.last) < LAPSES_AFTER;
        (is_believed || is_recent).then_some(established_if(is_believed && (has_left || is_pool)))
    };
    standing(families(row)).max(standing(names(row)))
}

/// The time from which observations are those of an address's current holder; `None` if it has had only one.
pub fn current_since(row: &Device) -> Option<Timestamp> {
    let mut selves = platforms(row);
    let serials = systems(row, &["dicom.serial", "hl7.serial"], |serial| Some(serial.to_owned()));
    // Equipment may have a browser, so a platform is another holder's only if it was last seen at another time.
    selves.retain(|_, own| {
        serials
            .values()
            .all(|unit| unit.last.since(own.last).max(own.last.since(unit.last)) > SESSION_GAP)
    });
    selves.extend(serials);
    let starts = [names(row), families(row), platforms(row), selves].map(|systems| {
        let mut all: Vec<_> = systems.into_values().collect();
        all.sort_by_key(|one| one.last);
        let [.., former, current] = all[..] else { return None };
        // Only the first and the last time of a value are kept, so the time of a return is not known.
        let arrived = match current.first > former.last {
            true => current.first,
            false => current.last.min(former.last.plus(SIGN_INTERVAL)),
        };
        Some(arrived.minus(ARRIVAL).max(former.last.shifted(1)))
    });
    starts.into_iter().flatten().max()
}

/// Whether an IP address alone may stand for a device at a time, as in a scan or a list.
/// It does not for a unit behind a NAT, or before a pool's current holder arrived.
pub fn answers_at_address(device: &Device, at: Timestamp) -> bool {
    match device.sharing() {
        Some(Sharing::Pool) => current_since(device).is_none_or(|since| since <= at),
        Some(Sharing::Packets | Sharing::Units) => {
            !device.answers().is_some_and(|answers| answers.traits.fixed_function)
        }
        _ => true,
    }
}
