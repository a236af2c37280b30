//! The signs of a shared address in one row, each weighed by the rule of belief.

use std::collections::BTreeMap;
use std::sync::LazyLock;
use std::time::Duration;

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::sharing::{ADVERTISED, RELAY_SIGN, Sharing, TRANSLATES};
use wardmesh_domain::state::inventory::standing::{LASTING, Period, SIGHTINGS_MIN};
use wardmesh_domain::state::{State, is_dock, is_virtual};

use super::{Standing, Use, holders, site_of, units};
use crate::classify::Knowledge;

/// A suspicion ends when its sign has not been repeated for this long.
pub(super) const LAPSES_AFTER: Duration = Duration::from_hours(7 * 24);

/// The classes of hosts that speak for others.
const GATEWAYS: [&str; 5] =
    ["device-gateway", "interface-engine", "load-balancer", "serial-server", "web-proxy"];

/// Evidence of a use. Among signs of equal standing, the first decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Sign {
    Declaration,
    RepeatedCall,
    BorrowedTitles,
    Units,
    HopCounts,
    TcpStacks,
    Advertised,
    VirtualMac,
    Bridged,
    Holders,
    Zone,
    ProxyRole,
    ForwardedUnits,
    Gateway,
    Dock,
}

impl Sign {
    /// The evidence in words.
    pub const fn text(self) -> &'static str {
        match self {
            Self::Declaration => "a person declared it",
            Self::RepeatedCall => "it repeats the calls that it receives",
            Self::BorrowedTitles => "it calls under the AE titles of its callers",
            Self::Units => "different units send from it in the same period",
            Self::HopCounts => "its packets come from behind it",
            Self::TcpStacks => "different TCP stacks alternate on it",
            Self::Advertised => "VRRP, CARP or HSRP advertises it",
            Self::VirtualMac => "it has a virtual MAC address",
            Self::Bridged => "another host uses the same MAC address",
            Self::Holders => "one system has followed another on it",
            Self::Zone => "its network has the zone vpn or guest",
            Self::ProxyRole => "it is authorised as a proxy",
            Self::ForwardedUnits => "it forwards the data of several units",
            Self::Gateway => "its class or its messages show an intermediary",
            Self::Dock => "its MAC address is that of a dock or USB adapter",
        }
    }

    pub(super) const fn kind(self) -> Option<Use> {
        match self {
            Self::Declaration => None,
            Self::Advertised | Self::VirtualMac => Some(Use::Service),
            Self::Holders | Self::Zone | Self::Dock => Some(Use::Pool),
            _ => Some(Use::Relay),
        }
    }

    pub(super) const fn is_of_gateway(self) -> bool {
        matches!(self, Self::Gateway | Self::ForwardedUnits)
    }

    pub(super) const fn is_of_mac(self) -> bool {
        matches!(self, Self::VirtualMac | Self::Holders | Self::Dock)
    }
}

pub(super) const fn established_if(is_believed: bool) -> Standing {
    if is_believed { Standing::Established } else { Standing::Suspected }
}

/// Whether a row had no standing yet at a time, so that there was no record to protect.
fn was_new(row: &Device, at: Timestamp) -> bool {
    at.since(row.first_seen) < LASTING
}

/// Whether a row was known as a person's computer or phone at a time.
fn was_office_host(row: &Device, at: Timestamp) -> bool {
    static KNOWLEDGE: LazyLock<Knowledge> = LazyLock::new(Knowledge::built_in);
    let classes = row.former_answers(Field::Class).chain(row.answer(Field::Class));
    classes.filter(|class| at.since(class.first_seen) >= LASTING).any(|class| {
        ["workstation", "clinical-handset"].iter().any(|kind| KNOWLEDGE.is_a(&class.value, kind))
            || KNOWLEDGE.class(&class.value).category == Some(Category::Personal)
    })
}

/// The rule of belief. `is_confirmed` if another observation bears the sign out.
fn weigh(row: &Device, period: Period, is_confirmed: bool) -> Option<Standing> {
    let is_repeated = is_confirmed || period.sightings >= SIGHTINGS_MIN;
    let is_believed = was_new(row, period.first) && is_repeated
        || period.has_lasted() && !was_office_host(row, period.first);
    (is_believed || row.last_seen.since(period.last) < LAPSES_AFTER)
        .then_some(established_if(is_believed))
}

pub(super) fn of(state: &State, row: &Device) -> BTreeMap<Sign, Standing> {
    let mut all = BTreeMap::new();
    let mut note = |sign, standing: Option<Standing>| {
        let best = standing.max(all.get(&sign).copied());
        all.extend(best.map(|best| (sign, best)));
    };
    let relaying = relaying(row);
    // A standby shows no sign until it takes over.
    let is_standby = !relaying.is_empty()
        && services_run_by(state, row)
            .any(|service| advertised(state, service) == Some(Standing::Established));
    for (sign, period) in &relaying {
        let is_confirmed = relaying.len() > 1
            || row.is_hl7_relay()
            || matches!(sign, Sign::Units | Sign::ForwardedUnits | Sign::BorrowedTitles);
        note(*sign, weigh(row, *period, is_confirmed));
        note(*sign, is_standby.then_some(Standing::Established));
    }
    // Nobody calls it, so it is more likely the router of its units than an interface engine.
    if row.is_hl7_relay()
        && row.label_of(Field::Class).is_none()
        && !row.services.iter().any(|one| one.serves)
    {
        note(Sign::Units, Some(Standing::Suspected));
    } else {
        note(Sign::Gateway, gateway(row));
    }
    note(Sign::Advertised, advertised(state, row));
    let has_virtual_mac = row.mac().is_some_and(|mac| is_virtual(mac) || is_nlb_cluster(row, mac));
    note(Sign::VirtualMac, has_virtual_mac.then_some(Standing::Established));
    if state.whole_of(row.id) != row.id {
        note(Sign::Bridged, bridging(state, row));
    }
    let is_computer =
        row.is_general_purpose() || row.value(Field::Class) == Some("imaging-workstation");
    note(
        Sign::Dock,
        (is_computer && row.mac().is_some_and(is_dock)).then_some(Standing::Suspected),
    );
    // On a relay, systems take turns too.
    let is_pool = row.sharing() == Some(Sharing::Pool);
    if !row.router && (is_pool || relaying.is_empty() && (is_computer || row.mac().is_none())) {
        let turnover = holders::turnover(row);
        // Equipment gives up its record only by the rule of belief, or by a person's word.
        let most = established_if(is_computer || is_pool);
        note(Sign::Holders, turnover.map(|standing| standing.min(most)));
    }
    all
}

/// Windows Network Load Balancing, in unicast mode, makes a MAC address of `02:bf` and the cluster's IP address.
fn is_nlb_cluster(row: &Device, mac: MacAddress) -> bool {
    matches!(mac.0, [0x02, 0xbf, ip @ ..] if row.has_ip(ip.into()))
}

/// The signs that a host passes traffic on.
fn relaying(row: &Device) -> Vec<(Sign, Period)> {
    let titles = || row.evidence.iter().filter(|one| one.source.as_str() == "dicom.calling_ae");
    let mut all = Vec::new();
    for fact in &row.profile().facts {
        let sign = match (fact.key(), fact.value()) {
            // An interface engine passes messages on unchanged, and is still a clinical system.
            (RELAY_SIGN, "repeated-call") if row.receives_hl7() && titles().next().is_none() => {
                Sign::ForwardedUnits
            }
            (RELAY_SIGN, "repeated-call") => Sign::RepeatedCall,
            (RELAY_SIGN, "hop-counts") | (TRANSLATES, _) => Sign::HopCounts,
            (RELAY_SIGN, "tcp-stacks") => Sign::TcpStacks,
            ("relay.kind", "http" | "proxy") => Sign::Gateway,
            _ => continue,
        };
        all.push((sign, fact.period()));
    }
    let callers = row.facts_of("dicom.caller");
    let is_own = |title: &Evidence| {
        let mut called = row.evidence.iter().filter(|one| one.source.as_str() == "dicom.called_ae");
        called.any(|one| one.value == title.value)
    };
    let mut borrowed = titles()
        .filter(|title| callers.clone().any(|one| one.value() == &*title.value) && !is_own(title));
    all.extend(borrowed.nth(1).map(|title| (Sign::BorrowedTitles, title.period())));
    let is_server = callers.clone().count() > 1 || row.is_hl7_relay() && row.receives_hl7();
    let sign = if is_server { Sign::ForwardedUnits } else { Sign::Units };
    all.extend(units::together(row).map(|period| (sign, period)));
    all
}

fn gateway(row: &Device) -> Option<Standing> {
    let Some(class) = row.class().filter(|class| GATEWAYS.contains(&&*class.value)) else {
        return row.is_hl7_relay().then_some(Standing::Suspected);
    };
    let since = class.first_seen;
    let has_lasted = row.last_seen.since(since) >= LASTING && !was_office_host(row, since);
    Some(established_if(class.source.is_given() || was_new(row, since) || has_lasted))
}

/// The standing of a row's address as a virtual one.
fn advertised(state: &State, row: &Device) -> Option<Standing> {
    let Some(ip) = row.further_address() else {
        let own = row.facts_of(ADVERTISED);
        let own = own.filter(|fact| fact.value().parse().is_ok_and(|ip| row.has_ip(ip)));
        return own.filter_map(|fact| weigh(row, fact.period(), false)).max();
    };
    let machines = row.carriers().flat_map(|id| state.members(&row.tenant, id));
    machines.filter_map(|one| weigh(one, one.advertisement_of(ip)?.period(), true)).max()
}

/// The rows of the virtual addresses that a host has both advertised and answered for.
/// Anybody can do both, so equipment, a person's computer and a newcomer run no service.
pub(super) fn services_run_by<'a>(
    state: &'a State,
    row: &'a Device,
) -> impl Iterator<Item = &'a Device> {
    row.facts_of(ADVERTISED).filter_map(move |fact| {
        let ip = fact.value().parse().ok()?;
        let holder = state.holder_of(&row.tenant, site_of(row), ip, row.last_seen)?;
        let service =
            state.members(&row.tenant, holder).find(|one| one.further_address() == Some(ip))?;
        let has_answered =
            service.carriers().any(|id| state.whole_of(id) == state.whole_of(row.id));
        let is_known =
            was_new(service, row.first_seen) || row.last_seen.since(row.first_seen) >= LASTING;
        let was_equipment = row.answers().is_some_and(|all| all.traits.fixed_function)
            && row.class().is_some_and(|class| fact.first_seen.since(class.first_seen) >= LASTING);
        (has_answered && is_known && !was_equipment && !was_office_host(row, fact.first_seen))
            .then_some(service)
    })
}

/// The standing of a further address as another host behind its station's MAC address.
pub fn bridging(state: &State, row: &Device) -> Option<Standing> {
    row.further_address()?;
    let station = state.device(&row.tenant, row.carriers().next()?)?;
    let others = state.members(&row.tenant, station.id).filter(|one| {
        one.id != row.id && !one.ips.is_empty() && one.sharing() != Some(Sharing::Calls)
    });
    let periods = others.filter_map(|other| units::as_other_host(row, other));
    // Its own row has all that it has said, so separating a new address takes nothing from the station.
    periods.filter_map(|period| weigh(row, period, true)).max()
}
