//! The effects of responding to an incident: what a block would cut, and which care depends on the hosts that were reached.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::Serialize;
use wardmesh_common::id::{DeviceId, FindingId};
use wardmesh_domain::state::detection::alerts::Endpoint;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::Draft;
use wardmesh_inventory::host_kinds::{is_care_device, is_care_host};
use wardmesh_inventory::summary::built_in;

use crate::block::Block;
use crate::services::INFRASTRUCTURE;
use crate::site::{Devices, Site};
use crate::traffic::History;

/// The hosts of one finding.
pub struct Path {
    pub finding: FindingId,
    pub source: Option<Endpoint>,
    /// The devices that it called, and whether each answered.
    pub targets: BTreeMap<DeviceId, bool>,
    /// It is a scan, which also tried addresses without a device.
    pub has_other_targets: bool,
}

pub struct Incident {
    pub block: Block,
    pub paths: Vec<Path>,
}

/// The API's `FindingConsequences` schema describes each member.
#[derive(Debug, Default, Serialize)]
pub struct Consequences {
    pub site: String,
    pub refusal: Option<String>,
    pub cautions: Vec<String>,
    pub blocked: Vec<String>,
    pub protected_count: usize,
    pub cut: Vec<String>,
    pub partly_cut: Vec<String>,
    pub usual_cut: Vec<String>,
    pub subnets: Vec<String>,
    pub dependents: Vec<Dependents>,
    pub care_areas: Vec<String>,
}

/// The medical devices of one class that call a server.
#[derive(Debug, Serialize)]
pub struct Dependents {
    pub server: String,
    pub class: String,
    pub count: usize,
    pub life_support: bool,
    pub care_areas: Vec<String>,
}

fn care_area(site: &Site, id: DeviceId) -> Option<String> {
    site.value(id, Field::CareArea).or(site.value(id, Field::Location)).map(str::to_owned)
}

impl Incident {
    fn answered(&self) -> Devices {
        let targets = self.paths.iter().flat_map(|path| &path.targets);
        targets.filter(|(_, answered)| **answered).map(|(id, _)| *id).collect()
    }

    /// The clinical servers that answered, and those that act.
    fn servers(&self, site: &Site) -> Devices {
        let actors = self.paths.iter().filter_map(|path| Some(site.whole_of(path.source?.device?)));
        let is_server = |id: &DeviceId| {
            site.host(*id).is_some_and(|host| is_care_host(host) && !is_care_device(host))
        };
        actors.chain(self.answered()).filter(is_server).collect()
    }

    /// The devices whose traffic [`Self::consequences`] needs.
    pub fn subjects(&self, site: &Site) -> Devices {
        &self.block.suspects(site) | &self.servers(site)
    }

    pub fn consequences(&self, all: &[History<'_>]) -> Consequences {
        let mut consequences = Consequences {
            site: self.block.home.to_string(),
            cautions: self.block.cautions(all),
            ..Consequences::default()
        };
        match self.block.propose(all) {
            Ok(draft) => self.add_block(all, &draft, &mut consequences),
            Err(refusal) => consequences.refusal = Some(refusal),
        }
        let reached = self.answered();
        let mut areas = BTreeSet::new();
        // A call between two sites is in the history of both.
        let mut clients = BTreeMap::<_, BTreeMap<DeviceId, &Site>>::new();
        for history in all {
            let site = history.site;
            let is_at_stake =
                |id: &&DeviceId| site.has(**id) && site.host(**id).is_some_and(is_care_device);
            areas.extend(reached.iter().filter(is_at_stake).filter_map(|id| care_area(site, *id)));
            for (key, devices) in self.clients(history, &reached) {
                clients.entry(key).or_default().extend(devices.into_iter().map(|id| (id, site)));
            }
        }
        for ((server, class), devices) in clients {
            let own =
                BTreeSet::from_iter(devices.iter().filter_map(|(id, site)| care_area(site, *id)));
            consequences.dependents.push(Dependents {
                server: server.to_string(),
                class: class.to_owned(),
                count: devices.len(),
                life_support: all
                    .iter()
                    .any(|one| one.site.has_life_support(built_in(), devices.keys().copied())),
                care_areas: own.iter().cloned().collect(),
            });
            areas.extend(own);
        }
        consequences.care_areas = Vec::from_iter(areas);
        consequences
    }

    /// The medical devices that call each server and were not reached themselves, by class.
    fn clients<'a>(
        &self,
        history: &History<'a>,
        reached: &Devices,
    ) -> BTreeMap<(DeviceId, &'a str), Devices> {
        let site = history.site;
        let servers = self.servers(site);
        let mut clients = BTreeMap::<_, Devices>::new();
        for call in &history.conversations {
            let is_service =
                call.is_use() && !call.is_outbound() && !INFRASTRUCTURE.contains(&call.port);
            let client = call.peer.device.filter(|id| is_service && !reached.contains(id));
            if let Some(client) =
                client.and_then(|id| site.host(id)).filter(|one| is_care_device(one))
                && servers.contains(&call.device)
            {
                let class = client.value(Field::Class).unwrap_or_default();
                clients.entry((call.device, class)).or_default().insert(client.id);
            }
        }
        clients
    }

    fn add_block(&self, all: &[History<'_>], draft: &Draft, consequences: &mut Consequences) {
        let cuts = Vec::from_iter(all.iter().filter_map(|history| Cut::of(history, draft)));
        for path in &self.paths {
            let Some(from) = path.source.and_then(|source| source.ip) else { continue };
            let is_cut = |to: &&DeviceId| cuts.iter().any(|cut| cut.parts(from, **to));
            match path.targets.keys().filter(is_cut).count() {
                0 => {}
                all if all == path.targets.len() && !path.has_other_targets => {
                    consequences.cut.push(path.finding.to_string())
                }
                _ => consequences.partly_cut.push(path.finding.to_string()),
            }
        }
        let mut usual = BTreeSet::new();
        let mut blocked = BTreeSet::new();
        let mut subnets = BTreeSet::new();
        for cut in &cuts {
            let site = cut.history.site;
            let calls = cut.history.conversations.iter();
            let earlier = calls.filter(|one| one.is_use() && one.totals.first < self.block.began);
            let peers = earlier
                .filter_map(|one| one.peer.device.filter(|peer| cut.parts(one.address, *peer)));
            usual.extend(peers.map(|id| site.name(id)));
            for ip in &cut.offenders {
                let holder = site.any_holder(*ip);
                let mut sites = all.iter().map(|history| history.site);
                let home = sites.find(|other| holder.is_some_and(|id| other.has(id)));
                blocked.insert(home.unwrap_or(site).name_at(*ip));
                subnets.extend(home.map(|home| home.network_name(home.subnet_of(*ip))));
            }
            consequences.protected_count += cut.protected.len();
        }
        consequences.usual_cut = Vec::from_iter(usual);
        consequences.blocked = Vec::from_iter(blocked);
        consequences.subnets = Vec::from_iter(subnets);
    }
}

/// A block at one site.
struct Cut<'a> {
    history: &'a History<'a>,
    offenders: BTreeSet<IpAddr>,
    protected: Devices,
}

impl<'a> Cut<'a> {
    fn of(history: &'a History<'a>, draft: &Draft) -> Option<Self> {
        let site = &history.site.id;
        let bound = draft.definition.bindings.get(site.as_str())?.values().flatten();
        let offenders = bound.map(|prefix| prefix.0.addr()).collect();
        let protected = draft.target.devices.get(site)?.iter().copied().collect();
        Some(Self { history, offenders, protected })
    }

    /// The rules sit on a router, so they cut no traffic within an offender's subnet.
    fn parts(&self, from: IpAddr, to: DeviceId) -> bool {
        let site = self.history.site;
        let subnet = site.subnet_of(from);
        self.offenders.contains(&from)
            && self.protected.contains(&to)
            && !site.addresses(to).iter().any(|ip| subnet.0.contains(ip))
    }
}
