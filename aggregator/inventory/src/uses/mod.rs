//! Derives the use of an address for all consumers. `docs/reference/networks.md` states the rules.
//!
//! ```text
//! documents ─────────────────────────────────┐
//! facts ─► units, holders ─► signs ─► belief ─┴─► use, standing, evidence
//! ```
//!
//! Suspicion withholds trust. Only an established use changes a record or excuses a finding.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::documents::{self, AddressUse};
pub use wardmesh_domain::documents::{Addresses, Use};
use wardmesh_domain::state::State;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::sharing::Sharing;

pub mod holders;
mod signs;
pub mod units;

pub use signs::{Sign, bridging};

/// An address that a device has not used for this long says nothing about it.
const CURRENT: Duration = Duration::from_hours(24);

wardmesh_common::closed_set! {
    /// How far a use can be relied on.
    pub enum Standing {
        /// A sign shows it, and may be forged.
        Suspected = "suspected",
        /// The rule of belief, a zone, a role or a label shows it.
        Established = "established",
        /// An `address-use` document states it.
        Declared = "declared",
    }
}

/// The use of an address that is not `single`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Shared {
    /// The use.
    pub kind: Use,
    /// The best standing of its signs.
    pub standing: Standing,
    /// The address that a declaration would name.
    pub address: Addresses,
    /// The signs of this use.
    pub evidence: BTreeMap<Sign, Standing>,
}

impl Shared {
    /// Whether it is this use, beyond suspicion.
    pub fn is(&self, kind: Use) -> bool {
        self.kind == kind && self.standing > Standing::Suspected
    }

    /// Whether any host may be behind the address. A gateway or a service only speaks for itself.
    pub fn hides_hosts(&self) -> bool {
        self.kind != Use::Service && self.evidence.keys().any(|sign| !sign.is_of_gateway())
    }

    /// Whether a sign is beyond suspicion.
    fn shows(&self, sign: Sign) -> bool {
        self.evidence.get(&sign) > Some(&Standing::Suspected)
    }

    /// Whether the host's units are devices of their own.
    pub fn separates_units(&self) -> bool {
        let signs = [Sign::Units, Sign::ForwardedUnits, Sign::RepeatedCall, Sign::BorrowedTitles];
        signs.into_iter().any(|sign| self.shows(sign))
    }

    /// The effect on the record of the row that it was derived for.
    pub fn sharing(&self, row: &Device) -> Option<Sharing> {
        let shows = |signs: &[Sign]| signs.iter().any(|sign| self.shows(*sign));
        match self.kind {
            // A suspicion of another use does not bring earlier holders back.
            _ if self.standing == Standing::Suspected => {
                row.sharing().filter(|old| *old == Sharing::Pool && self.kind != Use::Pool)
            }
            Use::Relay if shows(&[Sign::RepeatedCall, Sign::BorrowedTitles]) => {
                Some(Sharing::Calls)
            }
            Use::Relay if shows(&[Sign::Units]) => Some(Sharing::Units),
            Use::Relay if shows(&[Sign::HopCounts, Sign::TcpStacks, Sign::Declaration]) => {
                let has_units = row.is_hl7_relay() && !row.receives_hl7();
                Some(if has_units { Sharing::Units } else { Sharing::Packets })
            }
            Use::Pool => {
                // A host with a MAC address has its own row, whichever IP address it gets.
                let is_reused = row.mac().is_none() || matches!(self.address, Addresses::Mac(_));
                let has_turned =
                    row.sharing() == Some(Sharing::Pool) || holders::current_since(row).is_some();
                (is_reused && has_turned).then_some(Sharing::Pool)
            }
            Use::Service => row.further_address().map(|_| Sharing::Service),
            Use::Relay | Use::Single => None,
        }
    }
}

/// A tenant's declarations. Read them once for many devices.
#[derive(Clone, Debug, Default)]
pub struct Uses {
    declared: BTreeMap<SiteId, BTreeMap<Addresses, Use>>,
    /// The prefix lengths among them.
    lengths: BTreeSet<u8>,
}

impl Uses {
    /// Reads the declarations. The list of uses reports those that this build cannot decode.
    pub fn read(state: &State, tenant: &TenantId) -> Self {
        let mut uses = Self::default();
        for document in documents::all::<AddressUse>(state, tenant).flatten() {
            let AddressUse { site, addresses, kind } = document.value;
            if let Addresses::Prefix(prefix) = addresses {
                uses.lengths.insert(prefix.prefix_len());
            }
            uses.declared.entry(site).or_default().insert(addresses, kind);
        }
        uses
    }

    /// The declared use of an IP address. The longest prefix decides.
    pub fn declared(&self, site: &SiteId, ip: IpAddr) -> Option<Use> {
        let all = self.declared.get(site)?;
        let mut prefixes = self.lengths.iter().rev().flat_map(|length| IpNet::new(ip, *length));
        prefixes.find_map(|prefix| all.get(&Addresses::Prefix(prefix.trunc())).copied())
    }

    /// The declaration for a row's MAC address, or else for one of its IP addresses.
    pub fn declaration(&self, row: &Device) -> Option<AddressUse> {
        let site = site_of(row);
        let all = self.declared.get(site)?;
        let found = |addresses, kind| AddressUse::new(site.clone(), addresses, kind);
        let by_ip =
            |ip: IpAddr| Some(found(Addresses::Prefix(ip.into()), self.declared(site, ip)?));
        let by_mac =
            row.mac().map(Addresses::Mac).and_then(|mac| Some(found(mac, *all.get(&mac)?)));
        by_mac.or_else(|| current_ips(row).find_map(by_ip))
    }

    /// The use of a device's addresses; `None` if all are `single`.
    pub fn of(&self, state: &State, device: &Device) -> Option<Shared> {
        let rows = state.members(&device.tenant, device.id);
        // The caller's copy of the device may be limited to some sites.
        let rows = rows.filter(|row| device.is_at(site_of(row)));
        let all = rows.filter_map(|row| self.of_row(state, row));
        all.max_by_key(|one| (one.hides_hosts(), one.standing))
    }

    /// The use of one row's address; `None` if it is `single`.
    pub fn of_row(&self, state: &State, row: &Device) -> Option<Shared> {
        let mac = row.mac().map(Addresses::Mac);
        let ip =
            current_ips(row).min_by_key(IpAddr::is_ipv6).map(|ip| Addresses::Prefix(ip.into()));
        let address = ip.or(mac)?;
        let mut evidence = signs::of(state, row);
        if evidence.contains_key(&Sign::Bridged)
            && self.station_use(state, row) == Some(Use::Single)
        {
            evidence.remove(&Sign::Bridged);
        }
        if let Some(AddressUse { addresses, kind, .. }) = self.declaration(row) {
            let own = evidence.into_keys().filter(|sign| sign.kind() == Some(kind));
            let standing = Standing::Declared;
            let mut evidence: BTreeMap<_, _> = own.map(|sign| (sign, standing)).collect();
            if evidence.is_empty() {
                evidence.insert(Sign::Declaration, standing);
            }
            let shared = Shared { kind, standing, address: addresses, evidence };
            return (kind != Use::Single).then_some(shared);
        }
        let site = site_of(row);
        for ip in current_ips(row) {
            if state.authorisation(&row.tenant, site, &[HostRole::Proxy], ip).is_some() {
                evidence.insert(Sign::ProxyRole, Standing::Established);
            }
            if state.network_of(&row.tenant, site, ip).is_some_and(|network| network.is_pool()) {
                evidence.insert(Sign::Zone, Standing::Established);
            }
        }
        // A whole clinic may be behind one address of a VPN, so a zone yields to any sign of that.
        let (best, _) = evidence.iter().max_by_key(|(sign, standing)| {
            let counts = if **sign == Sign::Zone { Standing::Suspected } else { **standing };
            (counts, std::cmp::Reverse(**sign))
        })?;
        let kind = best.kind()?;
        let address = mac.filter(|_| best.is_of_mac()).unwrap_or(address);
        evidence.retain(|sign, _| sign.kind() == Some(kind));
        Some(Shared { kind, standing: *evidence.values().max()?, address, evidence })
    }

    /// The declared use of the MAC address that a further address is sent from.
    pub fn station_use(&self, state: &State, row: &Device) -> Option<Use> {
        let declared = self.declaration(state.device(&row.tenant, row.carriers().next()?)?)?;
        matches!(declared.addresses, Addresses::Mac(_)).then_some(declared.kind)
    }
}

/// The site at which a row was last seen.
pub fn site_of(row: &Device) -> &SiteId {
    row.sites.iter().max_by_key(|here| here.last_seen).map_or(&row.first_site, |here| &here.site)
}

fn current_ips(row: &Device) -> impl Iterator<Item = IpAddr> {
    let latest = row.ips.iter().map(|own| own.last_seen).max().unwrap_or_default();
    row.ips.iter().filter(move |own| latest.since(own.last_seen) < CURRENT).map(|own| own.ip)
}

/// The devices through which a device is reached: its relays, its bridge, or a service's machines.
pub fn via(state: &State, device: &Device) -> Vec<DeviceId> {
    let rows = state.members(&device.tenant, device.id);
    let rows = rows.filter(|row| device.last_seen.since(row.last_seen) < CURRENT);
    let has_address = rows.clone().any(|row| !row.ips.is_empty());
    let rows = rows.filter(|row| !has_address || !row.ips.is_empty());
    let mut all: BTreeSet<_> =
        rows.flat_map(Device::carriers).map(|id| state.whole_of(id)).collect();
    if !has_address {
        all.extend(state.reporters_of(device));
    }
    all.remove(&state.whole_of(device.id));
    all.into_iter().collect()
}

/// The other machines of the established services that a device is a machine of.
pub fn fellow_machines(state: &State, uses: &Uses, device: &Device) -> Vec<DeviceId> {
    let rows = state.members(&device.tenant, device.id);
    let services = rows.flat_map(|row| signs::services_run_by(state, row));
    let services =
        services.filter(|row| uses.of_row(state, row).is_some_and(|one| one.is(Use::Service)));
    let machines = services.flat_map(Device::carriers).map(|id| state.whole_of(id));
    Vec::from_iter(BTreeSet::from_iter(machines.filter(|id| *id != device.id)))
}
