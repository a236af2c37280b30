//! The grounds for taking two rows for one device, each with the test that it still holds.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::SiteId;
use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::identity::Identity;
use wardmesh_domain::state::inventory::links::{Ground, Link};
use wardmesh_domain::state::inventory::sharing::Sharing;
use wardmesh_domain::state::{Feature, State};

use super::description::{DICOM_SERIAL, Trait, are_clones, differ, have_met, is_serial_number};
use crate::summary::built_in;

/// The ports of one network card have MAC addresses that are this close.
const CARD_ADDRESSES: u64 = 16;

/// The row that another may be merged into. `holds` must agree.
pub(super) fn find(state: &State, row: &Device) -> Option<Link> {
    let (to, ground) = match &row.identity {
        _ if state.whole_of(row.id) != row.id => return None,
        Identity::Address { site, ip, .. } => (lessee(state, row, (site, *ip))?, Ground::Lease),
        Identity::Equipment { .. } => (sole_reporter(state, row)?, Ground::SoleUnit),
        Identity::Mac { .. } | Identity::LocalMac { .. } => (team_mate(state, row)?, Ground::Team),
    };
    Some(Link { to: to.id, ground })
}

pub(super) fn holds(state: &State, row: &Device, Link { to, ground }: Link) -> bool {
    let Some(other) = state.device(&row.tenant, to) else { return false };
    match ground {
        // A later lease may show whose the address was.
        Ground::Lease => row.mac().is_none() && !differ(row, other),
        Ground::Team => !row.router && !other.router && !differ(row, other),
        Ground::SoleUnit => reports_one_unit(other) && !differ(row, other),
        Ground::Modality => {
            let serial = own_serial(state, row);
            serial.is_some() && serial == own_serial(state, other) && !are_clones(row, other)
        }
    }
}

/// The device whose lease of an address had ended when the address was next used, unless it has moved on.
fn lessee<'a>(state: &'a State, row: &Device, (site, ip): (&SiteId, IpAddr)) -> Option<&'a Device> {
    let holders = state.holders_of(&row.tenant, site, ip);
    let earlier = &holders[..holders.iter().rposition(|(holder, _)| holder.id == row.id)?];
    let (station, until) = earlier.iter().rfind(|(holder, _)| holder.mac().is_some())?;
    let until = (*until)?;
    let has_moved = station.ips.iter().any(|other| {
        other.ip != ip
            && other.ip.is_ipv4() == ip.is_ipv4()
            && other.last_seen > until
            && other.first_seen < row.last_seen
    });
    (!has_moved && !station.router).then_some(*station)
}

/// The other port of a team: one that answers ARP for the address that this port only sends from, or one on the same
/// card that had the address and the name before.
fn team_mate<'a>(state: &'a State, row: &Device) -> Option<&'a Device> {
    let mut addresses = row.ips.iter().filter(|own| own.ip.is_ipv4());
    let address = addresses.next().filter(|_| addresses.next().is_none())?;
    let ([here], Some(mac)) = (&row.sites[..], row.mac()) else { return None };
    let number =
        |MacAddress([a, b, c, d, e, f]): MacAddress| u64::from_be_bytes([0, 0, a, b, c, d, e, f]);
    let is_mate = |other: &&Device| {
        let Some(own) = other.mac().filter(|own| *own != mac && own.0[..3] == mac.0[..3]) else {
            return false;
        };
        let only_sends = !address.on_link
            && other.ips.iter().any(|one| one.ip == address.ip && one.on_link)
            && !row.believed_facts().any(|fact| fact.key().starts_with("dhcp."))
            && have_met(row, other);
        let took_over = other.first_seen < row.first_seen
            && number(own).abs_diff(number(mac)) <= CARD_ADDRESSES
            && !row.answers().is_some_and(|answers| answers.traits.fixed_function)
            && [Trait::Name, Trait::AeTitle]
                .iter()
                .any(|which| which.is_shared(row, other) == Some(true));
        only_sends || took_over
    };
    state
        .holders_of(&row.tenant, &here.site, address.ip)
        .into_iter()
        .map(|(holder, _)| holder)
        .find(is_mate)
}

/// The only host that sends a unit's messages, if the unit has no address of its own.
fn sole_reporter<'a>(state: &'a State, unit: &Device) -> Option<&'a Device> {
    let reporters =
        state.reporters_of(unit).into_iter().filter(|_| state.parts_of(unit).is_empty());
    let mut sources = reporters
        .filter_map(|id| state.device(&unit.tenant, id))
        .filter(|host| !host.receives_hl7() && host.sharing() != Some(Sharing::Calls));
    let first = sources.next()?;
    sources.all(|other| other.id == first.id).then_some(first)
}

/// Whether a host has only ever reported for one unit, and shows no sign of being a gateway.
fn reports_one_unit(host: &Device) -> bool {
    const GATEWAY_WORDS: [&str; 6] =
        ["central", "gateway", "gw", "middleware", "server", "station"];
    let names_gateway = |name: &str| {
        let mut words = name.split(|sign: char| !sign.is_alphabetic());
        words.any(|word| GATEWAY_WORDS.contains(&word.to_lowercase().as_str()))
    };
    let is_system = |class| {
        let knowledge = built_in();
        knowledge.class(class).intermediary
            || knowledge.is_a(class, "central-station")
            || knowledge.is_a(class, "server")
    };
    host.believed_facts().filter(|fact| fact.key() == "hl7.unit_id").count() == 1
        && !host.is_hl7_relay()
        && !host.value(Field::Class).is_some_and(is_system)
        && ![Field::Application, Field::Hostname]
            .iter()
            .flat_map(|field| host.values(*field))
            .any(names_gateway)
}

/// The serial number in a row's DICOM objects, if the classifier takes it for the device's own.
fn own_serial<'a>(state: &'a State, row: &Device) -> Option<&'a str> {
    let whole = state.device(&row.tenant, state.whole_of(row.id))?;
    let serial =
        &*whole.answer(Field::Serial).filter(|one| one.source.as_str() == DICOM_SERIAL)?.value;
    let mut own = row.believed_facts().filter(|fact| fact.key() == DICOM_SERIAL).peekable();
    (is_serial_number(serial) && own.peek().is_some() && own.all(|fact| fact.value() == serial))
        .then_some(serial)
}

/// The rows that store objects with one AE title and serial number, by site, or by vendor and model
/// if they state those.
#[derive(Default)]
pub(super) struct Modalities<'a>(BTreeMap<(Maker<'a>, &'a str, &'a str), Vec<&'a Device>>);

/// Among which modalities a serial number is unique.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Maker<'a> {
    Stated(&'a str, &'a str),
    AnyAt(&'a SiteId),
}

impl<'a> Modalities<'a> {
    pub(super) fn add(&mut self, state: &'a State, row: &'a Device) {
        if let Some(serial) = own_serial(state, row)
            && let Some(title) = row.value(Field::AeTitle)
        {
            let stated =
                |key| row.believed_facts().find(|fact| fact.key() == key).map(|fact| fact.value());
            let maker = match stated("dicom.manufacturer").zip(stated("dicom.model")) {
                Some((vendor, model)) if state.has(Feature::OneNetwork) => {
                    Maker::Stated(vendor, model)
                }
                _ => Maker::AnyAt(&row.first_site),
            };
            self.0.entry((maker, title, serial)).or_default().push(row);
        }
    }

    /// Links each routed row to the first, unless it was on the network together with an earlier one.
    /// Hosts that are active together are two devices, such as a scanner and its workstation.
    pub(super) fn links(self) -> Vec<(&'a Device, Link)> {
        let mut links = Vec::new();
        for mut rows in self.0.into_values() {
            rows.sort_by_key(|row| row.first_seen);
            for (at, row) in rows.iter().enumerate().skip(1) {
                if row.mac().is_none() && rows[..at].iter().all(|earlier| !have_met(earlier, row)) {
                    links.push((*row, Link { to: rows[0].id, ground: Ground::Modality }));
                }
            }
        }
        links
    }
}
