//! Finds the care networks and care hosts. `docs/reference/segmentation.md` states the rules.
//!
//! ```text
//! zones ─────────────────────────────────────► care networks
//! inventory + survey ─► each host's part ─┬─► each subnet without a zone, until a person gives it one
//!                                         └─► care hosts
//! ```

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::DeviceId;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::standing::LASTING;
use wardmesh_domain::state::resources::segmentation::{Direction, Prefix};
use wardmesh_inventory::host_kinds::{
    is_a, is_care_device, is_care_host, is_office_host, is_proxy,
};
use wardmesh_inventory::services::administration;
use wardmesh_store::rollups::End;

use crate::addresses::AddressSet;
use crate::services::INFRASTRUCTURE;
use crate::site::{Devices, Host, Site};
use crate::survey::Survey;
use crate::traffic::{Conversation, History};

const CARE_ZONES: [&str; 2] = ["clinical", "server"];

/// Protocols that only clinical systems speak.
const CLINICAL: [&str; 7] = ["astm", "dicom", "dicomweb", "fhir", "hl7", "poct1a", "sdc"];

#[derive(Debug, Default)]
pub(super) struct Care {
    pub(super) networks: Vec<Prefix>,
    /// Those of this site that have no zone.
    pub(super) inferred: Vec<Prefix>,
    /// The addresses of care hosts, also those within the networks.
    pub(super) hosts: BTreeSet<IpAddr>,
    /// The site's hosts that are neither medical, servers nor network equipment.
    pub(super) others: Devices,
    all: AddressSet,
}

/// What a host means for its subnet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    /// A medical device with a fixed function, or nurse call.
    Device,
    ClinicalServer,
    /// A computer that takes part in care, such as a viewer.
    ClinicalClient,
    /// It serves other subnets.
    Server,
    /// It has a medical class that its traffic does not bear out.
    Unproven,
    /// A router, a switch, or a shared address with the class of a unit behind it. It has no vote.
    Infrastructure,
    Other,
}

/// Whether hosts on the internet call it.
fn is_public(device: &Device) -> bool {
    !device.router && device.services.iter().any(|one| one.serves && one.outside)
}

/// What the traffic shows of a site's hosts.
#[derive(Default)]
struct Conduct {
    /// They serve medical devices, or a clinical protocol to another subnet.
    clinical_servers: Devices,
    clinical_clients: Devices,
    /// They serve other subnets.
    servers: Devices,
}

impl Conduct {
    fn of_survey(site: &Site, survey: &Survey) -> Self {
        let (mut conduct, host) = (Self::default(), |end: &End| site.host(end.device?));
        for ((end, protocol, port), calls) in survey.lasting() {
            let Some(server) = host(end) else { continue };
            let subnet = site.subnet_of(end.ip).0;
            let callers: Vec<_> = (calls.callers.iter())
                .filter_map(|one| Some((host(one)?, !subnet.contains(&one.ip))))
                .filter(|(caller, _)| !site.is_doubtful(caller.id))
                .collect();
            if calls.application.as_deref().is_some_and(|name| CLINICAL.contains(&name)) {
                // Two computers of one subnet may be trying something out.
                for (caller, _) in callers.iter().filter(|(one, is_remote)| {
                    *is_remote || is_care_device(one) || is_care_device(server)
                }) {
                    conduct.clinical_servers.insert(server.id);
                    conduct.clinical_clients.insert(caller.id);
                }
            } else if administration::find(Direction::Inbound, *protocol, *port)
                .is_none_or(|one| one.own_servers)
            {
                let devices = callers.iter().filter(|(one, _)| is_care_device(one)).count();
                if 2 * devices > callers.len() && !INFRASTRUCTURE.contains(port) {
                    conduct.clinical_servers.insert(server.id);
                }
                // One caller from elsewhere may be a management server that polls every computer.
                let remote = || callers.iter().filter(|(_, is_remote)| *is_remote);
                if remote().count() > 1 || remote().any(|(one, _)| is_care_device(one)) {
                    conduct.servers.insert(server.id);
                }
            }
        }
        conduct
    }

    /// Without the traffic, a device's record shows which protocols it has used for long.
    fn of_inventory(site: &Site) -> Self {
        let having = |serves: bool| {
            site.select(|device| {
                let mut lasting = device.services.iter().filter(|one| {
                    one.serves == serves && one.last_seen.since(one.first_seen) >= LASTING
                });
                lasting
                    .any(|one| one.protocol.as_deref().is_some_and(|name| CLINICAL.contains(&name)))
            })
        };
        Self {
            clinical_servers: having(true),
            clinical_clients: having(false),
            servers: Devices::new(),
        }
    }

    fn with(mut self, other: &Self) -> Self {
        self.clinical_servers.extend(&other.clinical_servers);
        self.clinical_clients.extend(&other.clinical_clients);
        self.servers.extend(&other.servers);
        self
    }

    fn part(&self, site: &Site, device: &Device) -> Part {
        let id = device.id;
        let is_medical = is_care_host(device);
        let is_labelled = is_medical && device.label_of(Field::Class).is_some();
        let is_viewer = is_a(device, "imaging-workstation");
        match () {
            () if site.is_doubtful(id) || is_office_host(device) => Part::Other,
            // A balancer that devices call is a server in its own right.
            () if site.hides_hosts(id) => {
                let is_server = self.clinical_servers.contains(&id)
                    && (is_a(device, "load-balancer") || is_a(device, "clinical-server"));
                match () {
                    () if is_server => Part::ClinicalServer,
                    () if is_medical || device.category() == Some(Category::Network) => {
                        Part::Infrastructure
                    }
                    () => Part::Other,
                }
            }
            () if is_care_device(device) => Part::Device,
            () if device.router || is_proxy(device) => Part::Infrastructure,
            () if !is_viewer && (is_labelled || self.clinical_servers.contains(&id)) => {
                Part::ClinicalServer
            }
            () if is_labelled
                || self.clinical_clients.contains(&id)
                || self.clinical_servers.contains(&id) =>
            {
                Part::ClinicalClient
            }
            () if device.category() == Some(Category::Network) => Part::Infrastructure,
            () if self.servers.contains(&id)
                || is_a(device, "server")
                || is_a(device, "storage") =>
            {
                Part::Server
            }
            () if is_medical => Part::Unproven,
            () => Part::Other,
        }
    }
}

/// The hosts of one subnet.
#[derive(Default)]
struct Subnet {
    parts: Vec<Part>,
    /// The internet calls one of them, as in a DMZ.
    is_public: bool,
    /// One of them is a server of the policy's devices.
    has_own_server: bool,
}

impl Subnet {
    /// Whether it is a care network while it has no zone. Servers that care does not use need a person's answer.
    fn counts(&self) -> bool {
        is_care_subnet(&self.parts)
            && (self.has_own_server
                || self.parts.contains(&Part::Device)
                || self.parts.contains(&Part::ClinicalServer) && !self.is_public)
    }
}

/// At least half of the hosts must be medical or servers. It takes a device or two such computers, so that one viewer opens no subnet.
fn is_care_subnet(parts: &[Part]) -> bool {
    let count = |wanted: &[Part]| parts.iter().filter(|part| wanted.contains(part)).count();
    let hosts = parts.len() - count(&[Part::Infrastructure]);
    2 * count(&[Part::Other]) <= hosts
        && (count(&[Part::Device]) > 0
            || count(&[Part::ClinicalServer, Part::ClinicalClient, Part::Server]) > 1)
}

/// A subnet with hosts and without a zone.
pub struct Unzoned<'a> {
    pub prefix: Prefix,
    /// No list, DHCP server or router has given its length.
    pub is_assumed: bool,
    pub devices: Vec<&'a Device>,
    /// The zone that its hosts suggest; empty if most of them have no class.
    pub zone: &'static str,
    /// It has a medical device or a clinical server.
    pub has_care: bool,
}

/// The subnets that are left to the vote. One with only routers and switches needs no zone.
pub fn unzoned(site: &Site) -> Vec<Unzoned<'_>> {
    let conduct = Conduct::of_inventory(site);
    let zoned = site.with_zone();
    let mut subnets = BTreeMap::<_, Vec<_>>::new();
    for host in site.hosts.values().filter(|host| host.device.is_counted()) {
        let outside = host.addresses.iter().filter(|ip| !zoned.contains(**ip));
        for subnet in BTreeSet::from_iter(outside.map(|ip| site.subnet_of(*ip))) {
            subnets.entry(subnet).or_default().push(host);
        }
    }
    let each = subnets.into_iter().filter_map(|(prefix, hosts)| {
        let parts: Vec<_> = hosts.iter().map(|host| conduct.part(site, &host.device)).collect();
        let has_care = parts.contains(&Part::Device) || parts.contains(&Part::ClinicalServer);
        Some(Unzoned {
            prefix,
            has_care,
            is_assumed: !site.networks.contains(&prefix),
            zone: suggested_zone(site, &hosts, &parts, has_care)?,
            devices: hosts.iter().map(|host| &*host.device).collect(),
        })
    });
    each.collect()
}

fn suggested_zone(
    site: &Site,
    hosts: &[&Host],
    parts: &[Part],
    has_care: bool,
) -> Option<&'static str> {
    let count =
        |is_counted: &dyn Fn(&Host) -> bool| hosts.iter().filter(|host| is_counted(host)).count();
    let remote = count(&|host| site.hides_hosts(host.device.id) && host.device.mac().is_none());
    let building = count(&|host| host.device.category() == Some(Category::Building));
    let office = count(&|host| is_office_host(&host.device));
    let serving =
        count(&|host| host.device.services.iter().any(|one| one.serves) && !host.device.router);
    let endpoints = count(&|host| !host.device.router);
    let unidentified = count(&|host| host.device.value(Field::Class).is_none());
    let devices = parts.iter().filter(|part| **part == Part::Device).count();
    Some(match () {
        () if !has_care && office == 0 && hosts.iter().any(|host| is_public(&host.device)) => "dmz",
        () if is_care_subnet(parts) && parts.contains(&Part::Device) => "clinical",
        () if is_care_subnet(parts) => "server",
        () if 2 * remote > hosts.len() => "vpn",
        () if parts.iter().all(|part| *part == Part::Infrastructure) => return None,
        () if 2 * unidentified > endpoints => "",
        // A ward's unidentified hosts must not outvote its medical devices.
        () if 2 * devices + unidentified > endpoints => "clinical",
        () if 2 * building > endpoints => "building",
        () if office == 0 && 2 * serving > endpoints => "server",
        () => "office",
    })
}

/// One site's own judgement.
struct Judgement {
    care: Care,
    /// The networks whose zone is another.
    zoned_otherwise: AddressSet,
}

/// `own_servers` are the addresses of the hosts that serve the policy's devices.
fn judge(site: &Site, conduct: &Conduct, own_servers: &BTreeSet<IpAddr>) -> Judgement {
    let networks = site.zoned(&CARE_ZONES);
    let zoned = site.with_zone();
    let mut care = Care::default();
    let mut subnets = BTreeMap::<_, Subnet>::new();
    for host in site.hosts.values() {
        let part = conduct.part(site, &host.device);
        if matches!(part, Part::Device | Part::ClinicalServer | Part::ClinicalClient) {
            care.hosts.extend(&host.addresses);
        }
        care.others.extend((part == Part::Other).then_some(host.device.id));
        let is_public = is_public(&host.device);
        let is_own_server = (part == Part::ClinicalServer || part == Part::Server && !is_public)
            && host.addresses.iter().any(|ip| own_servers.contains(ip));
        for prefix in BTreeSet::from_iter(host.addresses.iter().map(|ip| site.subnet_of(*ip))) {
            let subnet = subnets.entry(prefix).or_default();
            subnet.parts.push(part);
            subnet.is_public |= is_public;
            subnet.has_own_server |= is_own_server;
        }
    }
    let voted = |is_care: bool| -> AddressSet {
        let chosen = subnets.iter().filter(|(_, subnet)| subnet.counts() == is_care);
        chosen.map(|(prefix, _)| *prefix).collect()
    };
    let inferred = voted(true).without(&voted(false)).without(&zoned);
    care.networks = networks.union(&inferred).prefixes();
    care.inferred = inferred.prefixes();
    Judgement { care, zoned_otherwise: zoned.without(&networks) }
}

impl Care {
    /// The care of a site and of the others, unless their addresses mean something else here.
    pub(super) fn of(history: &History<'_>) -> Self {
        let site = history.site;
        let conduct = match history.survey().is_empty() {
            true => Conduct::of_inventory(site),
            false => Conduct::of_survey(site, history.survey()),
        };
        // A host that administers the devices is none of their servers.
        let is_served = |one: &&Conversation| {
            one.is_clinical()
                && (one.is_outbound()
                    || !administration::is_ransomware_path(one.protocol, one.port))
        };
        let own_servers: BTreeSet<_> =
            history.trusted().filter(is_served).map(Conversation::peer_ip).collect();
        let Judgement { mut care, zoned_otherwise } = judge(site, &conduct, &own_servers);
        let mut networks: AddressSet = care.networks.iter().copied().collect();
        for other in history.others.iter().filter(|other| other.id != site.id) {
            // The servers in a data centre count as they would at this site.
            let is_there = |id: &DeviceId| other.has(*id) && !site.has(*id);
            let servers = own_servers
                .iter()
                .copied()
                .filter(|ip| site.any_holder(*ip).is_some_and(|id| is_there(&id)));
            let servers = BTreeSet::from_iter(servers);
            let with_servers = (!servers.is_empty()
                || conduct.clinical_servers.iter().any(is_there))
            .then(|| judge(other, &Conduct::of_inventory(other).with(&conduct), &servers).care);
            let theirs = with_servers.as_ref().unwrap_or_else(|| {
                other
                    .care
                    .get_or_init(|| judge(other, &Conduct::of_inventory(other), &servers).care)
            });
            let local =
                care.others.iter().filter_map(|id| site.host(*id)).flat_map(|host| &host.ips);
            // A routed host that the other site knows may be seen from there.
            let local = local.filter(|one| one.on_link || other.holder(one.ip).is_none());
            let taken = local
                .map(|one| site.subnet_of(one.ip))
                .collect::<AddressSet>()
                .union(&zoned_otherwise);
            networks = networks
                .union(&theirs.networks.iter().copied().collect::<AddressSet>().without(&taken));
            care.hosts.extend(theirs.hosts.iter().filter(|ip| !taken.contains(**ip)));
        }
        care.all = networks.union(&care.hosts.iter().copied().collect());
        care.networks = networks.prefixes();
        care
    }

    pub(super) fn contains(&self, ip: IpAddr) -> bool {
        self.all.contains(ip)
    }
}
