//! A copy of one site's inventory, with the addresses that are safe to write into rules.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;
use std::ops::Deref;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::id::{DeviceId, SiteId, TenantId};
pub(super) use wardmesh_common::net::is_link_local;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::{self, LookAlike};
use wardmesh_domain::state::inventory::devices::{Address, Device};
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::homes::Home;
use wardmesh_domain::state::inventory::networks::{Network, SiteNetwork};
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::resources::segmentation::{Definition, Prefix};
use wardmesh_domain::state::{State, Stored};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::host_kinds::{self, is_dhcp_client};
use wardmesh_inventory::identity::provisional::is_provisional;
use wardmesh_inventory::profiling::explain;
use wardmesh_inventory::summary::DeviceSummary;
use wardmesh_inventory::uses::{self, Shared, Uses};

use crate::addresses::AddressSet;
use crate::care::Care;
use crate::ruleset::Ruleset;
use crate::sample;
use crate::suspicion::Suspicions;

/// Devices that are read under one lock of the state.
const STEP: usize = 1_000;

/// An address that was unused for this long may have been given away unseen.
const STALE_AFTER: Duration = Duration::from_hours(30 * 24);

/// Two devices dispute an address if both used it this recently, in overlapping periods.
const DISPUTE_WINDOW: Duration = Duration::from_hours(1);

pub type Devices = BTreeSet<DeviceId>;

pub struct Host {
    pub device: Arc<Device>,
    /// Current and undisputed.
    pub addresses: Vec<IpAddr>,
    pub shared: Option<Shared>,
    /// The devices through which it is reached.
    pub via: Vec<DeviceId>,
}

fn answer_times(state: &State, tenant: &TenantId) -> BTreeMap<String, Timestamp> {
    let mut times = BTreeMap::new();
    for answer in documents::all::<LookAlike>(state, tenant).flatten().map(|typed| typed.value) {
        let latest = times.entry(answer.service).or_insert(answer.at);
        *latest = answer.at.max(*latest);
    }
    times
}

pub struct Site {
    pub id: SiteId,
    pub hosts: BTreeMap<DeviceId, Host>,
    /// The present holder of each address that a device has used.
    pub holders: BTreeMap<IpAddr, DeviceId>,
    /// The hosts of other sites that its own can reach, such as the servers of a data centre.
    far: BTreeMap<DeviceId, Host>,
    far_holders: BTreeMap<IpAddr, DeviceId>,
    /// The networks that may be another site's.
    pub unplaced: Vec<Home>,
    pub(super) networks: Vec<Prefix>,
    /// The same with their names, VLANs and zones, the shortest prefixes first.
    records: Vec<Network>,
    pub(super) do_not_block: BTreeSet<Prefix>,
    /// The addresses of the devices of that class, which their own traffic may claim.
    pub(super) central_stations: BTreeSet<Prefix>,
    /// Both of these, indexed for lookups.
    pub(super) exempt: AddressSet,
    pub(super) suspicions: Suspicions,
    pub(super) uses: Uses,
    /// The devices whose medical class, or claim to one, is provisional.
    pub provisional: Devices,
    /// The time of the latest answer about each service's look-alikes.
    answered_at: BTreeMap<String, Timestamp>,
    pub(super) silent_sensors: Vec<String>,
    wholes: BTreeMap<DeviceId, DeviceId>,
    last_event: Timestamp,
    /// While a step of the clock is unconfirmed, no address ages beyond this time.
    ages_until: Option<Timestamp>,
    /// The latest sight of any device. Unlike `last_event`, it leaves out the sensors' own reports.
    last_traffic: Timestamp,
    proxies: OnceLock<BTreeSet<Prefix>>,
    /// Its care networks and hosts by its inventory alone, which count at every other site.
    pub(super) care: OnceLock<Care>,
}

impl Site {
    /// Reads sites in steps, so that the state is never held for long.
    pub fn read<S: Deref<Target = State>>(
        state: impl Fn() -> S,
        tenant: &TenantId,
        ids: &[SiteId],
    ) -> Vec<Self> {
        let mut sites: BTreeMap<_, _> =
            ids.iter().map(|id| (id.clone(), Self::new(&state(), tenant, id))).collect();
        let mut far = BTreeMap::<_, Vec<_>>::new();
        for (site, home) in
            state().far_sites(tenant).into_iter().filter(|(site, _)| ids.contains(site))
        {
            far.entry(home).or_default().push(site);
        }
        let mut next = Some(None);
        while let Some(after) = next {
            let state = state();
            let (devices, last) = state.shared_devices(tenant, after, STEP);
            next = last.map(Some);
            for device in devices.iter().filter(|device| !device.is_external()) {
                for presence in &device.sites {
                    if let Some(site) = sites.get_mut(&presence.site) {
                        site.add(&state, device, presence.last_seen);
                    }
                }
                for id in device.present_sites().filter_map(|home| far.get(home)).flatten() {
                    sites.get_mut(id).into_iter().for_each(|site| site.add_far(&state, device));
                }
            }
        }
        sites.into_values().map(Self::finished).collect()
    }

    /// Reads only some of a site's devices. The result lacks the hosts that dispute an address or
    /// make a care network, so no rule may be written from it.
    pub(super) fn read_part<S: Deref<Target = State>>(
        state: impl Fn() -> S,
        tenant: &TenantId,
        id: &SiteId,
        devices: &Devices,
    ) -> Self {
        let mut site = Self::new(&state(), tenant, id);
        for step in Vec::from_iter(devices).chunks(STEP) {
            let state = state();
            let found = step.iter().filter_map(|id| state.shared_device(tenant, **id));
            for device in found.filter(|device| !device.is_external()) {
                if let Some(presence) = device.sites.iter().find(|one| one.site == *id) {
                    site.add(&state, &device, presence.last_seen);
                }
            }
        }
        site.finished()
    }

    fn finished(self) -> Self {
        self.without_stale().without_disputes().with_central_stations()
    }

    fn with_central_stations(mut self) -> Self {
        let is_station = |device: &Device| device.value(Field::Class) == Some("central-station");
        self.central_stations =
            self.addresses_where(|device| is_station(device) && self.has_standing(device));
        self.exempt = self.do_not_block.union(&self.central_stations).copied().collect();
        self
    }

    pub(super) fn addresses_where(&self, is_wanted: impl Fn(&Device) -> bool) -> BTreeSet<Prefix> {
        let hosts = self.all_hosts().filter(|host| is_wanted(&host.device));
        hosts.flat_map(|host| &host.addresses).map(|ip| Prefix::from(*ip)).collect()
    }

    pub(super) fn proxies(&self) -> &BTreeSet<Prefix> {
        self.proxies.get_or_init(|| self.addresses_where(host_kinds::is_proxy))
    }

    fn new(state: &State, tenant: &TenantId, id: &SiteId) -> Self {
        let homes = BTreeSet::from_iter(
            state
                .shared_networks(tenant)
                .into_iter()
                .filter_map(|one| one.far.contains(id).then_some((one.home, one.prefix))),
        );
        let is_reached = |Network { site, prefix, .. }: &Network| {
            let mut after = homes.range((site.clone(), *prefix)..);
            after.next().is_some_and(|(home, inner)| home == site && prefix.contains(inner))
        };
        let mut networks: Vec<_> = SiteNetwork::all(state)
            .filter(|row| row.tenant == *tenant)
            .filter(|row| row.network.site == *id || row.network.shared || is_reached(&row.network))
            .map(|row| &row.network)
            .collect();
        networks.sort_by_key(|one| (one.prefix.prefix_len(), one.site == *id));
        let sensors = state
            .sensors(tenant)
            .filter(|sensor| sensor.site == *id && sensor.revoked_at.is_none());
        let silent = sensors.filter(|sensor| {
            sensor.is_silent(state.at()) || sensor.blind.is_some_and(|outage| outage.lasts)
        });
        Self {
            id: id.clone(),
            hosts: BTreeMap::new(),
            holders: BTreeMap::new(),
            far: BTreeMap::new(),
            far_holders: BTreeMap::new(),
            unplaced: state.unplaced_networks(tenant, id).cloned().collect(),
            networks: networks.iter().map(|one| Prefix(one.prefix)).collect(),
            records: networks.into_iter().cloned().collect(),
            do_not_block: state.do_not_block(tenant, id).iter().copied().collect(),
            central_stations: BTreeSet::new(),
            exempt: AddressSet::default(),
            provisional: Devices::new(),
            answered_at: answer_times(state, tenant),
            uses: Uses::read(state, tenant),
            suspicions: Suspicions::at(state, tenant, id),
            silent_sensors: silent.map(|sensor| sensor.name.clone()).collect(),
            wholes: BTreeMap::new(),
            last_event: state.site(tenant, id).and_then(|site| site.last_event).unwrap_or_default(),
            ages_until: state.times().is_in_doubt().then(|| state.times().earlier()),
            last_traffic: Timestamp::EPOCH,
            proxies: OnceLock::new(),
            care: OnceLock::new(),
        }
    }

    fn add(&mut self, state: &State, device: &Arc<Device>, last_seen: Timestamp) {
        let mut held = Vec::<&Address>::new();
        for address in device.ips.iter().filter(|address| !is_link_local(address.ip)) {
            let holder = state.holder_of(
                &device.tenant,
                &self.id,
                address.ip,
                state.at().max(self.last_event),
            );
            self.holders.extend(holder.map(|holder| (address.ip, holder)));
            held.extend((holder == Some(device.id)).then_some(address));
        }
        let has_left = device
            .sites
            .iter()
            .filter_map(|other| other.visits.last())
            .any(|visit| visit.from > last_seen);
        let is_replaced = |old: &Address| {
            old.ip.is_ipv4()
                && held.iter().any(|new| new.ip.is_ipv4() && new.first_seen > old.last_seen)
        };
        let current = held.iter().filter(|one| !has_left && !is_replaced(one));
        self.last_traffic = self.last_traffic.max(last_seen);
        let addresses = current.map(|address| address.ip).collect();
        self.wholes.extend(state.parts_of(device).iter().map(|part| (*part, device.id)));
        if is_provisional(device, self.suspicions.attacks.get(&device.id).copied()) {
            self.provisional.insert(device.id);
        }
        let shared = self.uses.of(state, device);
        let via = uses::via(state, device);
        self.hosts.insert(device.id, Host { device: Arc::clone(device), addresses, shared, via });
    }

    fn add_far(&mut self, state: &State, device: &Arc<Device>) {
        let (tenant, now) = (&device.tenant, state.at().max(self.last_event));
        let held = device.held_addresses().map(|address| address.ip).filter(|ip| {
            *state.home_of(tenant, &self.id, *ip) != self.id
                && state.holder_of(tenant, &self.id, *ip, now) == Some(device.id)
        });
        let addresses = Vec::from_iter(held);
        if addresses.is_empty() {
            return;
        }
        self.far_holders.extend(addresses.iter().map(|ip| (*ip, device.id)));
        if is_provisional(device, self.suspicions.attacks.get(&device.id).copied()) {
            self.provisional.insert(device.id);
        }
        let (shared, via) = (self.uses.of(state, device), uses::via(state, device));
        self.far.insert(device.id, Host { device: Arc::clone(device), addresses, shared, via });
    }

    /// One of its own hosts, or a far one.
    pub(super) fn any_host(&self, device: DeviceId) -> Option<&Host> {
        self.hosts.get(&self.whole_of(device)).or_else(|| self.far.get(&device))
    }

    /// Its own hosts, and then the far ones.
    pub(super) fn all_hosts(&self) -> impl Iterator<Item = &Host> {
        self.hosts.values().chain(self.far_hosts(None))
    }

    /// The far hosts at the sites that a reader may see; `None` is all sites.
    pub(super) fn far_hosts(&self, scope: Option<&[SiteId]>) -> impl Iterator<Item = &Host> {
        self.far.values().filter(move |Host { device, .. }| {
            !self.has(device.id)
                && scope.is_none_or(|own| device.present_sites().any(|site| own.contains(site)))
        })
    }

    /// The present holder of one of its own addresses, or of a far one.
    pub(super) fn any_holder(&self, ip: IpAddr) -> Option<DeviceId> {
        self.holders.get(&ip).or_else(|| self.far_holders.get(&ip)).copied()
    }

    fn without_stale(mut self) -> Self {
        let now = self.ages_until.map_or(self.last_traffic, |limit| limit.min(self.last_traffic));
        for Host { device, addresses, .. } in self.hosts.values_mut() {
            let is_fresh = |one: &&Address| now.since(one.last_seen) < STALE_AFTER;
            addresses.retain(|ip| device.ips.iter().filter(is_fresh).any(|one| one.ip == *ip));
        }
        self
    }

    /// The time of the latest traffic, if any address may have changed hands since.
    pub(super) fn outdated_since(&self) -> Option<Timestamp> {
        Some(self.last_traffic)
            .filter(|at| !self.hosts.is_empty() && self.last_event.since(*at) >= STALE_AFTER)
    }

    fn without_disputes(mut self) -> Self {
        let mut disputed = BTreeSet::new();
        // Only a device of this site alone is known to have used its addresses here.
        for rival in self
            .hosts
            .values()
            .map(|host| &host.device)
            .filter(|one| !one.router && one.sites.len() == 1)
        {
            for claim in &rival.ips {
                let holder = self
                    .holders
                    .get(&claim.ip)
                    .filter(|id| **id != rival.id)
                    .and_then(|id| self.hosts.get(id));
                let own =
                    holder.and_then(|host| host.device.ips.iter().find(|own| own.ip == claim.ip));
                if own.is_some_and(|own| {
                    claim.last_seen > own.first_seen
                        && own.last_seen.since(claim.last_seen) < DISPUTE_WINDOW
                }) {
                    disputed.insert(claim.ip);
                }
            }
        }
        self.hosts.values_mut().for_each(|host| host.addresses.retain(|ip| !disputed.contains(ip)));
        self
    }

    /// The device that a stored ID means after merges.
    pub fn whole_of(&self, device: DeviceId) -> DeviceId {
        self.wholes.get(&device).copied().unwrap_or(device)
    }

    pub fn addresses(&self, device: DeviceId) -> &[IpAddr] {
        self.any_host(device).map_or(&[], |host| &host.addresses)
    }

    pub(super) fn host(&self, device: DeviceId) -> Option<&Device> {
        self.any_host(device).map(|host| &*host.device)
    }

    pub(super) fn holder(&self, ip: IpAddr) -> Option<&Device> {
        self.host(self.any_holder(ip)?)
    }

    pub(super) fn shared(&self, device: DeviceId) -> Option<&Shared> {
        self.any_host(device)?.shared.as_ref()
    }

    /// Whether a device's addresses may stand for any host, so that its class earns them no trust.
    pub(super) fn hides_hosts(&self, device: DeviceId) -> bool {
        self.shared(device).is_some_and(Shared::hides_hosts)
    }

    pub(super) fn via(&self, device: DeviceId) -> &[DeviceId] {
        self.hosts.get(&self.whole_of(device)).map_or(&[], |host| &host.via)
    }

    /// Whether an address was a device's until it was separated, as a service or a bridged host.
    pub(super) fn is_carried_by(&self, ip: IpAddr, device: DeviceId) -> bool {
        self.holders.get(&ip).is_some_and(|now| self.via(*now).contains(&self.whole_of(device)))
    }

    /// Whether the holder of an address is a DHCP client.
    pub(super) fn is_leased(&self, ip: IpAddr) -> bool {
        self.holder(ip).is_some_and(is_dhcp_client)
    }

    /// Whether two addresses are on one link, so that no router filters their traffic.
    pub(super) fn share_subnet(&self, one: IpAddr, other: IpAddr) -> bool {
        self.subnet_of(one).0.contains(&other)
    }

    /// The same, or whether the longest configured prefix of one holds the other: it may be one large link.
    pub(super) fn may_share_link(&self, one: IpAddr, other: IpAddr) -> bool {
        let longest = self.networks.iter().rfind(|network| network.0.contains(&one));
        self.share_subnet(one, other) || longest.is_some_and(|network| network.0.contains(&other))
    }

    /// Whether a device is the source of an open attack finding.
    pub fn is_attacker(&self, device: DeviceId) -> bool {
        self.suspicions.attacks.contains_key(&device)
    }

    /// The time at which an answer about look-alikes gave a device its class, if one did.
    pub(super) fn named_at(&self, device: DeviceId) -> Option<Timestamp> {
        let service = self.hosts.get(&device)?.device.class()?.source.look_alike_service()?;
        self.answered_at.get(service).copied()
    }

    /// Whether a device's class is provisional, or it is the source of an open attack finding.
    pub(super) fn is_doubtful(&self, device: DeviceId) -> bool {
        self.provisional.contains(&device) || self.is_attacker(device)
    }

    pub fn has(&self, device: DeviceId) -> bool {
        self.hosts.contains_key(&self.whole_of(device))
    }

    /// The start of the traffic that shows who serves what today.
    pub fn survey_start(&self) -> Timestamp {
        self.last_traffic.minus(STALE_AFTER)
    }

    /// Whether a device is on the do-not-block list.
    pub fn is_exempt_by_choice(&self, device: DeviceId) -> bool {
        self.addresses(device)
            .iter()
            .any(|ip| self.do_not_block.iter().any(|prefix| prefix.0.contains(ip)))
    }

    pub fn is_empty(&self) -> bool {
        self.hosts.is_empty()
    }

    /// The configured network of an address, or else its /24 or /64.
    pub(super) fn subnet_of(&self, ip: IpAddr) -> Prefix {
        let usual = IpNet::new_assert(ip, if ip.is_ipv4() { 24 } else { 64 }).trunc();
        let configured = self
            .networks
            .iter()
            .filter(|one| one.0.contains(&ip))
            .max_by_key(|one| one.0.prefix_len());
        // A larger prefix is more likely a range of subnets.
        configured
            .copied()
            .filter(|one| one.0.prefix_len() + 3 >= usual.prefix_len())
            .unwrap_or(Prefix(usual))
    }

    /// The addresses that have any zone.
    pub(super) fn with_zone(&self) -> AddressSet {
        let zoned = self.records.iter().filter(|one| !one.zone.is_empty());
        zoned.map(|one| Prefix(one.prefix)).collect()
    }

    /// The addresses in some zones. The longest prefix with a zone decides.
    pub(super) fn zoned(&self, zones: &[&str]) -> AddressSet {
        let zoned = self.records.iter().filter(|one| !one.zone.is_empty());
        zoned.fold(AddressSet::default(), |all, one| {
            let own = AddressSet::from_iter([Prefix(one.prefix)]);
            if zones.contains(&one.zone.as_str()) { all.union(&own) } else { all.without(&own) }
        })
    }

    /// A network, and the others that are configured with its VLAN.
    pub(super) fn on_vlan_of(&self, network: Prefix) -> impl Iterator<Item = Prefix> {
        let vlan =
            self.records.iter().rfind(|one| one.prefix == network.0).and_then(|one| one.vlan);
        let others = self.records.iter().filter(move |one| vlan.is_some() && one.vlan == vlan);
        others.map(|one| Prefix(one.prefix)).chain([network])
    }

    /// A network's configured name, or else its prefix.
    pub fn network_name(&self, network: Prefix) -> String {
        let named =
            self.records.iter().rfind(|one| one.prefix == network.0 && !one.name.is_empty());
        named.map_or_else(|| network.to_string(), |one| one.name.clone())
    }

    /// The name of an address's holder, or else the address.
    pub fn name_at(&self, ip: IpAddr) -> String {
        self.holders.get(&ip).map_or_else(|| ip.to_string(), |id| self.name(*id))
    }

    /// The same after its kind, as in `the office computer PC-7`.
    pub(super) fn described_at(&self, ip: IpAddr) -> String {
        let kind = self.holder(ip).map_or("host", host_kinds::noun);
        format!("the {kind} {}", self.name_at(ip))
    }

    /// Whether any network or host has a routed IPv6 address.
    pub(crate) fn has_ipv6(&self) -> bool {
        self.holders.keys().next_back().is_some_and(IpAddr::is_ipv6)
            || self.networks.iter().any(|prefix| prefix.0.addr().is_ipv6())
    }

    /// The subnets of the rules' devices whose inner traffic the rules filter, and in which no sensor hears ARP or neighbour discovery.
    pub fn unseen_subnets(&self, rules: &Ruleset) -> BTreeSet<Prefix> {
        let all = || {
            self.hosts.values().flat_map(|host| host.device.ips.iter().map(move |one| (host, one)))
        };
        let seen: BTreeSet<_> =
            all().filter(|(_, one)| one.on_link).map(|(_, one)| self.subnet_of(one.ip)).collect();
        // A link that is seen in one family is seen in both.
        let covered = all().filter(|(host, one)| {
            rules.devices.contains(one.ip)
                && host.addresses.contains(&one.ip)
                && !host.device.ips.iter().any(|own| own.on_link)
        });
        let subnets: BTreeSet<_> = covered.map(|(_, one)| self.subnet_of(one.ip)).collect();
        subnets
            .into_iter()
            .filter(|subnet| !seen.contains(subnet) && rules.filters(*subnet))
            .collect()
    }

    pub(super) fn value(&self, device: DeviceId, field: Field) -> Option<&str> {
        self.hosts.get(&device).or_else(|| self.far.get(&device))?.device.value(field)
    }

    /// A device as this site alone saw it, or a far one whose ID the caller was given.
    pub fn summary(&self, device: DeviceId) -> Option<DeviceSummary> {
        if let Some(far) = self.far.get(&device).filter(|_| !self.has(device)) {
            return Some(DeviceSummary::of(&far.device));
        }
        let whole = Cow::Borrowed(&*self.hosts.get(&self.whole_of(device))?.device);
        Device::within(whole, std::slice::from_ref(&self.id))
            .map(|device| DeviceSummary::of(&device))
    }

    /// A far host is named by its address, because this site's readers get the text.
    pub fn name(&self, device: DeviceId) -> String {
        match self.addresses(device).first().filter(|_| !self.has(device)) {
            Some(ip) => ip.to_string(),
            None => self.summary(device).map_or_else(|| device.to_string(), |summary| summary.name),
        }
    }

    pub fn select(&self, is_wanted: impl Fn(&Device) -> bool) -> Devices {
        self.hosts.iter().filter(|(_, host)| is_wanted(&host.device)).map(|(id, _)| *id).collect()
    }

    /// False for a device whose medical class is provisional.
    pub(super) fn has_standing(&self, device: &Device) -> bool {
        !self.provisional.contains(&device.id) || device.category() != Some(Category::Medical)
    }

    /// Names the devices that a policy would select if their class were not provisional.
    pub(super) fn provisional_note(&self, definition: &Definition) -> Option<String> {
        let left = self.select(|device| !self.has_standing(device) && definition.selects(device));
        (!left.is_empty()).then(|| format!(
            "Left out at {} because their class is provisional: {}. Label the class to include them.",
            self.id,
            sample(left.iter().map(|id| self.name(*id)))
        ))
    }

    pub fn has_life_support(
        &self,
        knowledge: &Knowledge,
        devices: impl IntoIterator<Item = DeviceId>,
    ) -> bool {
        let mut kinds = BTreeSet::new();
        devices.into_iter().filter_map(|id| self.any_host(id)).any(|host| {
            kinds.insert(
                [Field::Class, Field::Model, Field::LifeSupport]
                    .map(|field| host.device.value(field)),
            ) && explain(knowledge, &host.device).life_support
        })
    }
}
