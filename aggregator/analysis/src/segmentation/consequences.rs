//! The effects of responding to an incident: what a block would cut, and which care depends on the hosts that were reached.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use serde::Serialize;
use wardmesh_common::id::{DeviceId, FindingId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::Endpoint;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::Draft;

use super::block::Block;
use super::services::INFRASTRUCTURE;
use super::site::{Devices, Site};
use super::traffic::History;
use crate::host_kinds::{is_care_device, is_care_host};
use crate::summary::built_in;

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
    pub began: Timestamp,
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

fn care_areas<'a>(site: &Site, devices: impl IntoIterator<Item = &'a DeviceId>) -> Vec<String> {
    let area =
        |id: &DeviceId| site.value(*id, Field::CareArea).or(site.value(*id, Field::Location));
    let areas: BTreeSet<_> = devices.into_iter().filter_map(area).collect();
    areas.into_iter().map(str::to_owned).collect()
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

    pub fn consequences(&self, history: &History<'_>) -> Consequences {
        let site = history.site;
        let mut consequences = Consequences {
            site: site.id.to_string(),
            cautions: self.block.cautions(history),
            ..Consequences::default()
        };
        match self.block.propose(history) {
            Ok(draft) => self.add_block(history, &draft, &mut consequences),
            Err(refusal) => consequences.refusal = Some(refusal),
        }
        let reached = self.answered();
        let mut at_stake: Devices = reached
            .iter()
            .copied()
            .filter(|id| site.host(*id).is_some_and(is_care_device))
            .collect();
        for ((server, class), devices) in self.clients(history, &reached) {
            consequences.dependents.push(Dependents {
                server: server.to_string(),
                class: class.to_owned(),
                count: devices.len(),
                life_support: site.has_life_support(built_in(), devices.iter().copied()),
                care_areas: care_areas(site, &devices),
            });
            at_stake.extend(devices);
        }
        consequences.care_areas = care_areas(site, &at_stake);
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

    /// The rules sit on a router, so they cut no traffic within an offender's subnet.
    fn add_block(&self, history: &History<'_>, draft: &Draft, consequences: &mut Consequences) {
        let site = history.site;
        let bound = draft.definition.bindings.values().flat_map(|roles| roles.values().flatten());
        let offenders: BTreeSet<IpAddr> = bound.map(|prefix| prefix.0.addr()).collect();
        let protected: Devices = draft.target.devices.values().flatten().copied().collect();
        let is_cut = |from: IpAddr, to: DeviceId| {
            let subnet = site.subnet_of(from);
            offenders.contains(&from)
                && protected.contains(&to)
                && !site.addresses(to).iter().any(|ip| subnet.0.contains(ip))
        };
        for path in &self.paths {
            let Some(from) = path.source.and_then(|source| source.ip) else { continue };
            match path.targets.keys().filter(|to| is_cut(from, **to)).count() {
                0 => {}
                all if all == path.targets.len() && !path.has_other_targets => {
                    consequences.cut.push(path.finding.to_string())
                }
                _ => consequences.partly_cut.push(path.finding.to_string()),
            }
        }
        let earlier = history
            .conversations
            .iter()
            .filter(|one| one.is_use() && one.totals.first < self.began);
        let usual =
            earlier.filter_map(|one| one.peer.device.filter(|peer| is_cut(one.address, *peer)));
        let names = |all: BTreeSet<String>| Vec::from_iter(all);
        consequences.usual_cut = names(usual.map(|id| site.name(id)).collect());
        consequences.blocked = names(offenders.iter().map(|ip| site.name_at(*ip)).collect());
        let subnets = offenders.iter().filter(|ip| site.holder(**ip).is_some());
        consequences.subnets =
            names(subnets.map(|ip| site.network_name(site.subnet_of(*ip))).collect());
        consequences.protected_count = protected.len();
    }
}
