//! Finds the observations at a shared address that describe other devices.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::sharing::{
    Sharing, Value, describes_equipment, protocol_of,
};

use super::observations::{Kind, Observation};
use crate::uses::{holders, units};

/// The prefixes of the attributes with which a client shows its name and system beyond its own link.
const CLIENT: [&str; 11] = [
    "calls.",
    "dns.query",
    "http.host",
    "http.user_agent",
    "kerberos.",
    "ldap.",
    "ntlm.",
    "rdp.",
    "smb.",
    "ssh.client",
    "tls.sni",
];

/// Removes the observations that a relay has passed on, or that a pool's earlier holders have left.
pub(super) fn take_foreign<'a>(
    device: &Device,
    all: &mut Vec<Observation<'a>>,
) -> Vec<Observation<'a>> {
    let Some(sharing) = device.sharing() else { return Vec::new() };
    let since = holders::current_since(device).unwrap_or_default();
    let has_dhcp_clients = holders::dhcp_names(device).len() > 1;
    let is_foreign = |one: &mut Observation<'a>| {
        let is_client = CLIENT.iter().any(|prefix| one.key.starts_with(prefix))
            || has_dhcp_clients && protocol_of(one.key) == "dhcp";
        let is_stack = protocol_of(one.key) == "tcp";
        let is_unit = describes_equipment(one.key) && device.resident().is_none()
            || matches!(one.kind, Kind::Service(_));
        match sharing {
            Sharing::Calls => is_client || is_unit,
            Sharing::Packets => is_client || is_stack,
            Sharing::Units => is_client || is_stack || is_unit,
            Sharing::Pool => one.period.last < since,
            Sharing::Service => false,
        }
    };
    all.extract_if(.., is_foreign).collect()
}

/// Removes the descriptions of all units but one, so that a record never combines two.
pub(super) fn take_other_units<'a>(
    device: &Device,
    all: &mut Vec<Observation<'a>>,
) -> Vec<Observation<'a>> {
    // The classifier knows these for intermediaries by the very mixture.
    if device.is_hl7_relay() && device.receives_hl7()
        || device.facts_of("serial.server").next().is_some()
    {
        return Vec::new();
    }
    let values = all.iter().map(|one| Value { key: one.key, text: one.value, period: one.period });
    let foreign = units::foreign_protocols(values);
    all.extract_if(.., |one| foreign.contains(&protocol_of(one.key))).collect()
}

/// Removes the versions that came only with other serial numbers than the record's. The values of one message have one time.
pub(super) fn take_other_versions<'a>(
    all: &mut Vec<Observation<'a>>,
    set_aside: &[Observation<'a>],
    serial_of: impl FnOnce(&[Observation<'a>]) -> Option<String>,
) -> Vec<Observation<'a>> {
    let serials: Vec<_> =
        all.iter().chain(set_aside).copied().filter(|one| units::is_serial(one.key)).collect();
    let has_rivals = serials.iter().any(|one| serials.iter().any(|other| other.is_rival_of(one)));
    let Some(serial) = has_rivals.then(|| serial_of(all)).flatten() else { return Vec::new() };
    let is_foreign = |version: &mut Observation<'a>| {
        let period = version.period;
        let (own, others): (Vec<&Observation<'_>>, Vec<_>) = serials
            .iter()
            .filter(|one| protocol_of(one.key) == protocol_of(version.key))
            .partition(|one| one.value == serial);
        let within = others
            .iter()
            .map(|one| one.period)
            .filter(|other| other.first <= period.last && period.first <= other.last);
        ["software", "firmware"].iter().any(|word| version.key.contains(word))
            && !own.is_empty()
            && own
                .iter()
                .all(|one| one.period.first != period.first && one.period.last != period.last)
            && within.clone().any(|other| other.first == period.first)
            && within.clone().any(|other| other.last == period.last)
            && within.map(|other| u64::from(other.sightings)).sum::<u64>()
                >= period.sightings.into()
    };
    all.extract_if(.., is_foreign).collect()
}
