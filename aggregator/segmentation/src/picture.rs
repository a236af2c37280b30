//! The reach table as a few groups of hosts: those that may reach the devices, those that they may reach, and the rest.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::wording::{counted, label};
use wardmesh_domain::state::resources::segmentation::{Direction, Family};
use wardmesh_inventory::host_kinds;
use wardmesh_inventory::summary::DeviceSummary;

use crate::addresses::AddressSet;
use crate::reach::{Column, Kind, Reach, Service, Subject};
use crate::sample_of;
use crate::services::{is_group, next_ports};
use crate::site::Devices;
use crate::traffic::History;

/// The services that a group's description names.
const SERVICES_MAX: usize = 3;

/// The kinds of host, and the networks, that a group names.
const KINDS_MAX: usize = 3;
const NETWORKS_MAX: usize = 3;

/// Hosts with the same access.
#[derive(Debug)]
pub struct Group {
    /// `None` for those that are cut off.
    pub direction: Option<Direction>,
    pub title: String,
    pub detail: String,
    /// The networks of its hosts, as in `In Ward 4 and Servers`. Empty if it has no host.
    pub place: String,
    /// The devices were seen to exchange this traffic.
    pub is_learned: bool,
    /// Whole networks may use a path of ransomware to the devices.
    pub is_wide_open: bool,
    /// The names of its members.
    pub members: Vec<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Access {
    Closed,
    SomeServices,
    /// Every service that no rule names.
    MostPorts,
    EveryPort,
}

/// The access of one host, or of all of some addresses of one family.
fn access(reach: &Reach, direction: Direction, addresses: &AddressSet) -> Access {
    let in_family = |family: Family| {
        let own = addresses.only(family);
        let columns = || reach.filtered(direction).filter(move |column| column.family == family);
        let is_open = |column: &Column| column.open.intersection(&own) == own;
        match () {
            () if columns().all(|column| column.open.intersection(&own).is_empty()) => {
                Access::Closed
            }
            () if columns().all(is_open) => Access::EveryPort,
            () if columns().any(|column| column.is_general() && is_open(column)) => {
                Access::MostPorts
            }
            () => Access::SomeServices,
        }
    };
    in_family(Family::V4).max(in_family(Family::V6))
}

/// The wider of the internet's access in the two directions.
pub fn internet(reach: &Reach) -> Access {
    let each = Direction::BOTH.map(|direction| access(reach, direction, &reach.external));
    each[0].max(each[1])
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Extent {
    Host,
    /// A known network in which no host was seen.
    Network,
    /// The unknown networks, or the internet.
    Rest,
}

struct Party {
    name: String,
    /// A host's kind, or the word for a network.
    noun: &'static str,
    /// The name of a host's network.
    network: Option<String>,
    addresses: AddressSet,
    extent: Extent,
}

impl Party {
    /// A host has the widest access of its addresses.
    fn access(&self, reach: &Reach, direction: Direction) -> Access {
        if self.extent != Extent::Host {
            return access(reach, direction, &self.addresses);
        }
        let each = self.addresses.ranges().flat_map(|(first, last)| [first, last]);
        let each = each.map(|ip| access(reach, direction, &AddressSet::from_iter([ip])));
        each.max().unwrap_or(Access::Closed)
    }

    fn uses(&self, column: &Column) -> bool {
        !column.open.intersection(&self.addresses).is_empty()
    }
}

/// The names of the far hosts that the reader may see.
type FarNames = BTreeMap<DeviceId, String>;

fn parties(reach: &Reach, history: &History<'_>, far: &FarNames) -> Vec<Party> {
    let site = history.site;
    let others = site.hosts.iter().filter(|(id, _)| !history.subjects.contains(id));
    let others = others.chain(far.keys().filter_map(|id| Some((id, site.any_host(*id)?))));
    let hosts = others.filter(|(_, host)| !host.addresses.is_empty()).map(|(id, host)| Party {
        name: far.get(id).cloned().unwrap_or_else(|| site.name(*id)),
        noun: host_kinds::noun(&host.device),
        network: host.addresses.first().map(|ip| site.network_name(site.subnet_of(*ip))),
        addresses: host.addresses.iter().copied().collect(),
        extent: Extent::Host,
    });
    let held = far.keys().flat_map(|id| site.addresses(*id));
    let held: AddressSet = held.chain(site.holders.keys()).copied().collect();
    let rows = reach.rows.iter().filter_map(|row| {
        let (name, extent) = match row.subject {
            Subject::Network(prefix) if row.addresses.intersection(&held).is_empty() => {
                (site.network_name(prefix), Extent::Network)
            }
            Subject::OtherInternal => ("unknown networks".to_owned(), Extent::Rest),
            Subject::Internet => ("the internet".to_owned(), Extent::Rest),
            _ => return None,
        };
        Some(Party {
            name,
            noun: "network",
            network: None,
            addresses: row.addresses.clone(),
            extent,
        })
    });
    hosts.chain(rows).collect()
}

/// Distinct values with their numbers, the most frequent first.
fn by_frequency<T: Ord>(values: impl Iterator<Item = T>) -> Vec<(T, u64)> {
    let mut counts = BTreeMap::new();
    values.for_each(|value| *counts.entry(value).or_default() += 1);
    let mut counts = Vec::from_iter(counts);
    counts.sort_by_key(|(_, count)| std::cmp::Reverse(*count));
    counts
}

/// `In Ward 4, Servers`, after the kind of a single host.
fn place<'a>(kind: Option<&str>, networks: impl Iterator<Item = &'a str>) -> String {
    let networks = by_frequency(networks);
    let names = sample_of(networks.iter().map(|(name, _)| name), NETWORKS_MAX);
    match kind {
        _ if networks.is_empty() => String::new(),
        Some(kind) => format!("{} in {names}", label(kind)),
        None => format!("In {names}"),
    }
}

/// `pacs-1`, or `12 medical devices, 3 servers, 2 networks and the internet`.
fn title(parties: &[&Party]) -> String {
    let of = |extent| parties.iter().filter(move |one| one.extent == extent);
    let mut parts = Vec::new();
    if let [only] = of(Extent::Host).collect::<Vec<_>>()[..] {
        parts.push(only.name.clone());
    } else {
        let kinds =
            by_frequency(of(Extent::Host).map(|one| one.noun).filter(|noun| *noun != "host"));
        let named = &kinds[..kinds.len().min(KINDS_MAX)];
        parts.extend(named.iter().map(|(noun, count)| counted(*count, noun)));
        let others =
            of(Extent::Host).count() as u64 - named.iter().map(|(_, count)| count).sum::<u64>();
        let noun = if named.is_empty() { "host" } else { "other host" };
        parts.extend((others > 0).then(|| counted(others, noun)));
    }
    let networks = of(Extent::Network).count() as u64;
    parts.extend((networks > 0).then(|| counted(networks, "network")));
    let begins_with_rest = parts.is_empty();
    parts.extend(of(Extent::Rest).map(|rest| rest.name.clone()));
    let last = parts.pop().unwrap_or_default();
    let mut title =
        if parts.is_empty() { last } else { format!("{} and {last}", parts.join(", ")) };
    if let Some(first) = title.get_mut(..1).filter(|_| begins_with_rest) {
        first.make_ascii_uppercase();
    }
    title
}

fn group(direction: Option<Direction>, parties: &[&Party], detail: &str) -> Group {
    let kind = match parties {
        [only] => Some(only.noun),
        _ => None,
    };
    Group {
        direction,
        title: title(parties),
        detail: detail.to_owned(),
        place: place(kind, parties.iter().filter_map(|one| one.network.as_deref())),
        is_learned: false,
        is_wide_open: false,
        members: parties.iter().map(|one| one.name.clone()).collect(),
    }
}

fn services<'a>(columns: impl Iterator<Item = &'a Column>, most: usize) -> String {
    sample_of(columns.flat_map(|column| &column.services).collect::<BTreeSet<_>>(), most)
}

/// The access of a group with most ports, given the administration services that all of its members may use.
fn wide_detail(direction: Direction, shared: &[&Column]) -> String {
    let of = |kind| shared.iter().copied().filter(move |column| column.kind == kind);
    let has = |kind| of(kind).next().is_some();
    match () {
        () if has(Kind::RansomwarePaths) => {
            format!("Most ports, including {}", services(of(Kind::RansomwarePaths), SERVICES_MAX))
        }
        () if has(Kind::Administration) => {
            "Any port but file sharing and remote control".to_owned()
        }
        () if has(Kind::Web) && direction == Direction::Inbound => {
            "Any port but administration, and the devices' web ports".to_owned()
        }
        () => "Any port but administration".to_owned(),
    }
}

/// A group with most ports. It names the closed services that some members may use all the same.
fn wide_group(reach: &Reach, direction: Direction, parties: &[&Party]) -> Group {
    let is_absent =
        |party: &&Party, column: &Column| party.addresses.only(column.family).is_empty();
    let sensitive = reach.filtered(direction).filter(|column| {
        column.kind != Kind::Other && !parties.iter().all(|party| is_absent(party, column))
    });
    let (shared, closed): (Vec<_>, Vec<_>) = sensitive
        .partition(|column| parties.iter().all(|one| one.uses(column) || is_absent(one, column)));
    let mut group = group(Some(direction), parties, &wide_detail(direction, &shared));
    let mut privileged = Vec::new();
    for (party, member) in parties.iter().zip(&mut group.members) {
        let further = || closed.iter().copied().filter(|one| party.uses(one));
        if further().next().is_some() {
            *member += &format!(": also {}", services(further(), usize::MAX));
            let some = match further().all(|column| column.kind == Kind::Web) {
                true => "web ports".to_owned(),
                false => services(further(), SERVICES_MAX),
            };
            privileged.push((&party.name, some));
        }
    }
    match &privileged[..] {
        [] => {}
        [(name, further)] => group.detail += &format!(". {name} also has {further}"),
        several => {
            group.detail +=
                &format!(". {} of them also have some administration ports", several.len())
        }
    }
    group
}

/// The peers with which the devices were seen to exchange more than name and time service, and their addresses.
fn learned(
    reach: &Reach,
    history: &History<'_>,
    far: &FarNames,
    direction: Direction,
) -> Option<(Group, AddressSet)> {
    let mut peers = BTreeMap::<_, Devices>::new();
    let mut services = BTreeSet::new();
    let mut addresses = BTreeSet::new();
    for one in history.trusted().filter(|one| one.direction == direction && one.is_clinical()) {
        if !one.is_between_subjects
            && !is_group(one.peer.ip)
            && reach.passes(direction, one.service(), one.peer_ip())
        {
            let name = history.site.any_holder(one.peer_ip()).and_then(|id| far.get(&id).cloned());
            let name = name.unwrap_or_else(|| history.peer_name(one));
            peers.entry(name).or_default().insert(one.device);
            services.insert(Service::new(one.protocol, next_ports(one)));
            addresses.insert(one.peer_ip());
        }
    }
    let users: Devices = peers.values().flatten().copied().collect();
    let mut members: Vec<_> = peers.keys().cloned().collect();
    members.sort_by_key(|name| std::cmp::Reverse(peers[name].len()));
    let site = history.site;
    let hosts = addresses.iter().filter_map(|ip| Some((*ip, site.holder(*ip)?)));
    let networks =
        Vec::from_iter(hosts.clone().map(|(ip, _)| site.network_name(site.subnet_of(ip))));
    let kind =
        hosts.clone().next().filter(|_| members.len() == 1).map(|(_, host)| host_kinds::noun(host));
    let group = Group {
        direction: Some(direction),
        place: place(kind, networks.iter().map(String::as_str)),
        title: sample_of(&members, 1),
        detail: format!(
            "{}, with {}",
            sample_of(services, SERVICES_MAX),
            counted(users.len() as u64, "device")
        ),
        is_learned: true,
        is_wide_open: false,
        members,
    };
    (!peers.is_empty()).then(|| (group, addresses.into_iter().collect()))
}

fn allowed(
    reach: &Reach,
    history: &History<'_>,
    parties: &[Party],
    far: &FarNames,
    direction: Direction,
) -> Vec<Group> {
    let (learned, shown) = learned(reach, history, far, direction).unzip();
    let shown = shown.unwrap_or_default();
    let mut by_access = BTreeMap::<_, Vec<_>>::new();
    for party in parties {
        let own = party.access(reach, direction);
        let is_shown =
            party.extent == Extent::Host && !party.addresses.intersection(&shown).is_empty();
        // A learned peer is listed again only if it may use more than single services.
        if own > Access::SomeServices || own == Access::SomeServices && !is_shown {
            by_access.entry(own).or_default().push(party);
        }
    }
    let is_exempt = |party: &&Party| !party.addresses.intersection(&history.site.exempt).is_empty();
    let wide: AddressSet = reach.filtered(direction).flat_map(Column::wide_networks).collect();
    let describe = |access, members: Vec<&Party>| match access {
        Access::EveryPort if members.iter().all(is_exempt) => {
            group(Some(direction), &members, "Never blocked")
        }
        Access::EveryPort => group(Some(direction), &members, "Any port"),
        Access::MostPorts => wide_group(reach, direction, &members),
        Access::SomeServices | Access::Closed => {
            let columns = reach.filtered(direction);
            let open = columns.filter(|column| members.iter().any(|one| one.uses(column)));
            group(Some(direction), &members, &format!("Only {}", services(open, SERVICES_MAX)))
        }
    };
    let groups = by_access.into_iter().map(|(access, members)| {
        let is_wide_open = members.iter().any(|one| !one.addresses.intersection(&wide).is_empty());
        Group { is_wide_open, ..describe(access, members) }
    });
    let mut groups = Vec::from_iter(learned.into_iter().chain(groups));
    groups.sort_by_key(|group| !group.is_wide_open);
    groups
}

fn cut_off(reach: &Reach, parties: &[Party]) -> Vec<Group> {
    let is_closed = |party: &&Party| {
        Direction::BOTH.iter().all(|one| party.access(reach, *one) == Access::Closed)
    };
    let (hosts, rows): (Vec<_>, Vec<_>) =
        parties.iter().filter(is_closed).partition(|party| party.extent != Extent::Rest);
    let mut groups: Vec<_> = [hosts, rows]
        .iter()
        .filter(|members| !members.is_empty())
        .map(|members| group(None, members, "In both directions"))
        .collect();
    let strangers = reach.addresses(&Subject::OtherInternal).only(Family::V4);
    let closed = reach.filtered(Direction::Inbound).filter(|column| {
        column.family == Family::V4
            && column.kind == Kind::RansomwarePaths
            && column.open.intersection(&strangers).is_empty()
    });
    let mut services: Vec<_> = closed.flat_map(|column| &column.services).collect();
    services.sort_unstable();
    groups.extend((!services.is_empty()).then(|| Group {
        direction: None,
        title: "Administration by new hosts".to_owned(),
        detail: "Such as file sharing and remote desktop".to_owned(),
        place: String::new(),
        is_learned: false,
        is_wide_open: false,
        members: services.iter().map(ToString::to_string).collect(),
    }));
    groups
}

/// At most four groups for each direction, and three that are cut off.
///
/// Of other sites' hosts, they name those in the reader's `scope`.
pub fn groups(reach: &Reach, history: &History<'_>, scope: Option<&[SiteId]>) -> Vec<Group> {
    let far = history.site.far_hosts(scope);
    let far = far.map(|host| (host.device.id, DeviceSummary::of(&host.device).name)).collect();
    let parties = parties(reach, history, &far);
    let sides = [Direction::Inbound, Direction::Outbound].into_iter();
    let open = sides.flat_map(|direction| allowed(reach, history, &parties, &far, direction));
    open.chain(cut_off(reach, &parties)).collect()
}
