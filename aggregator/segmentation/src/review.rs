//! The facts that a person needs before approving a policy, all read from its reach table.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Family, Prefix, Resolution,
};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_inventory::host_kinds::is_care_device;

use crate::addresses::AddressSet;
use crate::answers::{Limited, Moving, limited_networks, moving_names};
use crate::ipv6::{self, Cover};
use crate::learn::add_entries;
use crate::level::Level;
use crate::needs::{self, Assessed, Status};
use crate::networks::exceptions_role;
use crate::reach::{Column, Reach, Service, Subject};
use crate::resolve::resolve;
use crate::roles::Derived;
use crate::ruleset::{Ruleset, addresses_of};
use crate::rulesets::FORMATS;
use crate::sample;
use crate::simulate::replay;
use crate::site::Site;
use crate::traffic::{Distrust, History};
use crate::warnings::{Kind, Warning};

#[derive(Debug)]
pub struct Review {
    pub reach: Reach,
    pub needs: Vec<Assessed>,
    /// The care networks that the rules open, each with its hosts that are neither medical nor servers.
    pub networks: BTreeMap<Prefix, Vec<String>>,
    /// The hosts that a person must decide on, each with the reason.
    pub decisions: BTreeMap<IpAddr, String>,
    /// The warnings that are not part of the forecast.
    pub warnings: Vec<Warning>,
    pub(super) limited: BTreeMap<Prefix, Limited>,
    /// The vendors' names whose next address would be blocked.
    pub(super) moving: BTreeMap<String, Moving>,
}

/// The effect of one level on the same devices and traffic.
#[derive(Debug)]
pub struct Comparison {
    pub level: Level,
    /// The site's other hosts.
    pub hosts_before: usize,
    /// Those of them that can still open a connection to the devices.
    pub hosts_after: usize,
    /// Recorded flows.
    pub blocked: u64,
    pub open_needs: Vec<&'static str>,
}

impl Review {
    pub fn of(
        knowledge: &Knowledge,
        definition: &Definition,
        resolution: &Resolution,
        history: &History<'_>,
        cover: Cover,
    ) -> Self {
        let level = Level::of(definition);
        let reach = Reach::of(definition, resolution, history, cover);
        let opened =
            resolution.peers.get(&Derived::Care.peer()).filter(|_| level == Level::Boundary);
        let networks = opened.into_iter().flatten().filter(|prefix| prefix.host().is_none());
        // The narrower levels are meant to admit single hosts.
        let limited = match level {
            Level::Contain | Level::Boundary => {
                limited_networks(definition, resolution, &reach, history)
            }
            Level::Peers | Level::Services => BTreeMap::new(),
        };
        let mut moving = moving_names(definition, history);
        moving.retain(|_, name| level == Level::Boundary && name.is_limited(&reach));
        let mut review = Self {
            needs: needs::assess(knowledge, &reach, resolution, history),
            networks: networks.map(|prefix| (*prefix, other_hosts(history, *prefix))).collect(),
            decisions: decisions(&reach, history),
            warnings: Vec::new(),
            limited,
            moving,
            reach,
        };
        review.warnings.extend(wide_open(&review.reach));
        review.warnings.extend(excepted_equipment(resolution, history.site));
        review.warnings.extend(review.address_warnings(resolution, history));
        review.warnings.extend(match level {
            Level::Boundary => review.boundary_warnings(history),
            Level::Contain => contain_warnings(resolution),
            Level::Peers | Level::Services => Vec::new(),
        });
        review
    }

    /// The warnings that stand for its questions.
    pub(super) fn risks(&self) -> impl Iterator<Item = Warning> {
        let networks = self.limited.iter().filter_map(|(network, one)| one.warning(*network));
        self.needs.iter().filter_map(Assessed::warning).chain(networks)
    }

    fn address_warnings(&self, resolution: &Resolution, history: &History<'_>) -> Vec<Warning> {
        let site = history.site;
        let undecided =
            self.decisions.iter().map(|(ip, reason)| Kind::Undecided(reason.clone()).about([ip]));
        let is_by_network = history.networks().is_some();
        let addresses = history.subjects.iter().flat_map(|id| site.addresses(*id));
        let leased = addresses.filter(|ip| !is_by_network && site.is_leased(**ip));
        let computers = history.selection.bystanders(site).into_iter();
        let formats = FORMATS.iter().filter(|format| {
            site.has_ipv6()
                && (!is_by_network || format.names_addresses())
                && !ipv6::uncovered(resolution, site, format.ipv6).is_empty()
        });
        let others = [
            Kind::LeasedDevices.about(leased),
            Kind::Computers.about(computers.map(|ip| labelled(site, ip))),
            Kind::SharedAddresses.about(shared_addresses(&self.reach, resolution, history)),
            Kind::Ipv6Open.about(formats.map(|format| format.name)),
        ];
        undecided.chain(others).flatten().collect()
    }

    fn boundary_warnings(&self, history: &History<'_>) -> Vec<Warning> {
        let site = history.site;
        let is_open = |addresses: &AddressSet| {
            self.reach.blocked(Direction::Inbound, Service::UNNAMED, addresses).is_empty()
        };
        let is_open_network = |prefix: &&Prefix| is_open(&AddressSet::from_iter([**prefix]));
        let addresses = history.subjects.iter().flat_map(|id| site.addresses(*id));
        let subnets: BTreeSet<_> = addresses.map(|ip| site.subnet_of(*ip)).collect();
        let flat = subnets.iter().filter(|subnet| !other_hosts(history, **subnet).is_empty());
        let unknown = self.reach.addresses(&Subject::OtherInternal).only(Family::V4);
        let hosts = self.networks.keys().map(ToString::to_string).collect();
        let mut all = vec![Some(Warning { kind: Kind::CareNetworks, hosts })];
        all.extend(self.networks.iter().map(|(one, hosts)| Kind::OtherHosts(*one).about(hosts)));
        all.extend([
            Kind::FlatNetwork.about(flat),
            Kind::ClosedSubnets.about(subnets.iter().filter(|one| !is_open_network(one))),
            Kind::NetworksWithoutZone.about(history.care().inferred.iter().filter(is_open_network)),
            (!is_open(&unknown)).then(|| Kind::NewNetwork.alone()),
        ]);
        all.into_iter().flatten().collect()
    }
}

fn wide_open(reach: &Reach) -> Option<Warning> {
    let columns = || reach.columns.iter().filter(|column| !column.wide_networks().is_empty());
    let networks: AddressSet = columns().flat_map(Column::wide_networks).collect();
    let callers = match networks.intersection(&reach.external).is_empty() {
        true => sample(networks.prefixes()),
        false => "parts or all of the internet".to_owned(),
    };
    Kind::WideOpen(callers).about(BTreeSet::from_iter(columns().flat_map(|one| &one.services)))
}

fn excepted_equipment(resolution: &Resolution, site: &Site) -> Option<Warning> {
    let exceptions = addresses_of(&exceptions_role(), resolution).without(&site.exempt);
    let devices = site.hosts.values().filter(|host| is_care_device(&host.device));
    let excepted = devices.flat_map(|host| &host.addresses).filter(|ip| exceptions.contains(**ip));
    Kind::ExceptedEquipment.about(excepted.map(|ip| labelled(site, *ip)))
}

fn contain_warnings(resolution: &Resolution) -> Vec<Warning> {
    let offices = resolution.peers.get(&Derived::OfficeZones.peer());
    let unzoned = offices.is_none_or(Vec::is_empty).then(|| Kind::NoOfficeZone.alone());
    [Kind::FirstStep.alone()].into_iter().chain(unzoned).collect()
}

/// The relay and pool addresses that the rules apply to, or admit although they stop strangers.
fn shared_addresses(reach: &Reach, resolution: &Resolution, history: &History<'_>) -> Vec<String> {
    let covered = reach.privileged().union(&resolution.devices.keys().copied().collect());
    let mut all = Vec::new();
    for host in history.site.all_hosts() {
        if let Some(shared) = host.shared.as_ref().filter(|one| one.hides_hosts()) {
            let addresses = host.addresses.iter().filter(|ip| covered.contains(**ip));
            all.extend(
                addresses.map(|ip| format!("{ip} ({} {})", shared.standing.as_str(), shared.kind)),
            );
        }
    }
    all
}

fn other_hosts(history: &History<'_>, Prefix(network): Prefix) -> Vec<String> {
    let (site, others) = (history.site, &history.care().others);
    let held = site.holders.range(network.network()..=network.broadcast());
    let held = held.filter(|(ip, id)| {
        others.contains(id) && !history.subjects.contains(id) && site.addresses(**id).contains(ip)
    });
    held.map(|(ip, _)| labelled(site, *ip)).collect()
}

/// An address, followed by its holder's name if it has one.
pub(super) fn labelled(site: &Site, ip: IpAddr) -> String {
    match site.name_at(ip) {
        name if name == ip.to_string() => name,
        name => format!("{ip} {name}"),
    }
}

/// The doubtful hosts that have talked to the devices or that the rules admit, the doubtful internet peers,
/// and the hosts that lose care if they are equipment.
fn decisions(reach: &Reach, history: &History<'_>) -> BTreeMap<IpAddr, String> {
    let site = history.site;
    let admitted = reach.callers();
    let privileged = reach.privileged();
    let peers: BTreeSet<_> =
        history.conversations.iter().filter(|one| one.answered).map(|one| one.peer_ip()).collect();
    let mut all = BTreeMap::new();
    for host in site.all_hosts().filter(|host| site.is_doubtful(host.device.id)) {
        let (reason, remedy) = match site.suspicions.attacks.contains_key(&host.device.id) {
            true => ("is the source of an open attack finding", "block it, or resolve the finding"),
            false => ("has a provisional medical class", "label its class"),
        };
        let is_medical = site.has(host.device.id)
            && host.device.category().is_some_and(|category| category.as_str() == "medical");
        for ip in host
            .addresses
            .iter()
            .filter(|ip| is_medical || privileged.contains(**ip) || peers.contains(ip))
        {
            let outcome = if admitted.contains(*ip) { "is admitted" } else { "is left out" };
            all.insert(*ip, format!("{reason}, and {outcome}: {remedy}"));
        }
    }
    for one in
        history.conversations.iter().filter(|one| one.distrust == Some(Distrust::LoneInternetPeer))
    {
        if !reach.passes(one.direction, one.service(), one.peer.ip) {
            let text = format!(
                "is an internet peer without a name that only {} began to use lately, and is left out: add an entry if it is needed",
                site.name(one.device)
            );
            all.insert(one.peer.ip, text);
        }
    }
    for one in history.conversations.iter().filter(|one| history.may_be_care(one)) {
        let is_routed = !site.share_subnet(one.address, one.peer.ip);
        if is_routed && !reach.passes(one.direction, one.service(), one.peer_ip()) {
            let text = format!(
                "may be equipment, and would lose {}: label its class, and learn again",
                one.describe()
            );
            all.extend(site.addresses(one.device).first().map(|ip| (*ip, text)));
        }
    }
    all
}

/// The number of the site's other hosts, and of those that can open a connection to the devices.
pub fn hosts_before_and_after(reach: &Reach, history: &History<'_>) -> (usize, usize) {
    let callers = reach.callers();
    let others = history.site.hosts.iter().filter(|(id, _)| !history.subjects.contains(id));
    let hosts = others.map(|(_, host)| &host.addresses).filter(|all| !all.is_empty());
    let admitted = hosts.clone().filter(|all| all.iter().any(|ip| callers.contains(*ip)));
    (hosts.count(), admitted.count())
}

/// The policy's own entries at each level.
pub fn compare(
    knowledge: &Knowledge,
    definition: &Definition,
    history: &History<'_>,
    cover: Cover,
) -> Vec<Comparison> {
    let own = Level::of(definition);
    let mut learned = definition.clone();
    if own == Level::Contain {
        // It lacks most of the entries that an allow-list needs.
        Level::Services.apply(&mut learned);
        add_entries(&mut learned, std::slice::from_ref(history), |_, _| true);
    }
    let at_level = |level: Level| {
        let mut definition = if level == own { definition.clone() } else { learned.clone() };
        if level != own {
            level.apply(&mut definition);
        }
        let resolution = resolve(&definition, history).0;
        let reach = Reach::of(&definition, &resolution, history, cover);
        let (hosts_before, hosts_after) = hosts_before_and_after(&reach, history);
        let blocked = replay(&Ruleset::new(&definition, &resolution), history).1;
        let needs = needs::assess(knowledge, &reach, &resolution, history).into_iter();
        let open = needs.filter(|one| one.status == Status::Open);
        Comparison {
            level,
            hosts_before,
            hosts_after,
            blocked: blocked.iter().map(|(one, _)| one.totals.flows).sum(),
            open_needs: open.map(|one| one.need.name.as_str()).collect(),
        }
    };
    let levels = Level::WITH_CONTAIN.into_iter();
    levels
        .filter(|level| history.networks().is_none() || level.suits_networks())
        .map(at_level)
        .collect()
}
