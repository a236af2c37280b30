//! Proposes a time-limited block of a finding's acting hosts. It never isolates a medical device.

use std::collections::BTreeSet;
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, FindingId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::{Endpoint, Facts};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Peer, Target, Verdict,
};
use wardmesh_domain::uses::Use;

use super::sample_of;
use super::site::{Devices, Site};
use super::traffic::History;
use crate::host_kinds::is_care_device;
use crate::identity::provisional::is_provisional;

/// The dependent devices that a message names.
const NAMED_MAX: usize = 20;

pub struct Block {
    pub finding: FindingId,
    pub facts: Facts,
    pub affected: Vec<DeviceId>,
    /// The sources of an incident's findings; `None` for any other finding.
    pub actors: Option<Vec<Endpoint>>,
    /// The operator's choice of the offender.
    pub peer: Option<IpAddr>,
    pub expires: Timestamp,
}

/// A host to block.
struct Offender {
    /// `None` for an external or unknown host.
    device: Option<DeviceId>,
    addresses: Vec<IpAddr>,
}

/// Whether a host was an ordinary computer or an intruder, and looks medical only because it has begun to fetch studies.
fn is_new_viewer(site: &Site, host: &Device) -> bool {
    let claims = host.belief().conflicts.iter().filter(|one| one.field == Field::Class);
    let class = host.class().filter(|_| host.category() == Some(Category::Medical));
    is_provisional(host, site.suspicions.intrusions.get(&host.id).copied())
        && claims.chain(class).all(|one| &*one.value == "imaging-workstation")
}

impl Offender {
    fn of(site: &Site, end: Endpoint) -> Option<Self> {
        let device = end.device.and_then(|id| site.host(id)).map(|host| host.id);
        let addresses =
            device.map_or_else(|| Vec::from_iter(end.ip), |id| site.addresses(id).to_vec());
        (!addresses.is_empty()).then_some(Self { device, addresses })
    }

    /// The medical devices that call it, and the devices that are reached through it.
    fn dependents(&self, history: &History<'_>) -> Option<String> {
        let site = history.site;
        let id = self.device?;
        // An intruder can make its victims call it.
        let attacked = site.suspicions.attacks.get(&id).map(|attacks| attacks.first);
        let calls = history.conversations.iter().filter(|one| {
            one.device == id
                && !one.is_outbound()
                && one.is_use()
                && one.protocol.has_ports()
                && attacked.is_none_or(|began| one.totals.first < began)
        });
        let callers: Devices = calls.filter_map(|one| one.peer.device).collect();
        let all = site.select(|device| {
            let via = site.via(device.id);
            let is_medical = device.category() == Some(Category::Medical)
                && site.has_standing(device)
                || is_care_device(device);
            via.contains(&id)
                || is_medical && via.iter().chain([&device.id]).any(|one| callers.contains(one))
        });
        (!all.is_empty()).then(|| sample_of(all.iter().map(|id| site.name(*id)), NAMED_MAX))
    }

    /// Its use, unless that is `single`.
    fn sharing(&self, site: &Site) -> Option<String> {
        let Some(id) = self.device else {
            let kind = site.uses.declared(&site.id, self.addresses[0]);
            return kind.filter(|kind| *kind != Use::Single).map(|kind| format!("declared {kind}"));
        };
        site.shared(id).map(|one| format!("{} {}", one.standing.as_str(), one.kind))
    }

    fn name(&self, site: &Site) -> String {
        self.device.map_or_else(|| self.addresses[0].to_string(), |id| site.name(id))
    }

    /// The reason that only a person may choose it.
    fn needs_choice(&self, history: &History<'_>) -> Option<String> {
        Some(format!("{}, and block it with --peer {}", self.caution(history)?, self.addresses[0]))
    }

    /// The reason that cutting it off may harm care.
    fn caution(&self, history: &History<'_>) -> Option<String> {
        let site = history.site;
        let dependents = self.dependents(history);
        let shared = self.sharing(site).map(|kind| format!("has a shared address ({kind})"));
        let reason = match self.device.and_then(|id| site.host(id)) {
            Some(host) if site.provisional.contains(&host.id) && !is_new_viewer(site, host) => {
                "has just begun to look like a medical device"
            }
            _ if shared.is_some() => shared.as_deref()?,
            Some(host)
                if host.category() == Some(Category::Medical) && !is_new_viewer(site, host)
                    || is_care_device(host) =>
            {
                "takes part in care"
            }
            Some(host) if host.value(Field::Class) == Some("domain-controller") => {
                "is a domain controller"
            }
            Some(host) if host.is_gateway() => "is a router, and may translate addresses",
            _ if dependents.is_some() => "serves other devices",
            _ => return None,
        };
        Some(format!(
            "{} {reason}: check what depends on it{}",
            self.name(site),
            dependents.map(|names| format!(" ({names})")).unwrap_or_default(),
        ))
    }
}

impl Block {
    /// The operator's choice, an incident's actors, the external host that was called, or else the finding's source.
    fn offenders(&self, site: &Site) -> Vec<Offender> {
        let Facts { source, peer, .. } = self.facts;
        let is_internal =
            |end: Option<Endpoint>| end.and_then(|end| end.device).is_some_and(|id| site.has(id));
        let calls_outside =
            is_internal(source) && peer.is_some_and(|peer| peer.ip.is_some()) && !is_internal(peer);
        let ends = match (self.peer, &self.actors) {
            (Some(ip), _) => {
                let device = site.holders.get(&ip).copied();
                // Its other addresses may be those of a service or of other hosts.
                if device.is_some_and(|id| site.shared(id).is_some()) {
                    return vec![Offender { device, addresses: vec![ip] }];
                }
                vec![Endpoint { ip: Some(ip), device, mac: None }]
            }
            (None, Some(actors)) => actors.clone(),
            (None, None) => Vec::from_iter(if calls_outside { peer } else { source }),
        };
        ends.into_iter().filter_map(|end| Offender::of(site, end)).collect()
    }

    /// The devices whose traffic [`Self::propose`] needs.
    pub fn suspects(&self, site: &Site) -> Devices {
        self.offenders(site).iter().filter_map(|one| one.device).collect()
    }

    /// The offenders that care may depend on, each with the reason.
    pub(super) fn cautions(&self, history: &History<'_>) -> Vec<String> {
        let offenders = self.offenders(history.site);
        Vec::from_iter(BTreeSet::from_iter(offenders.iter().filter_map(|one| one.caution(history))))
    }

    pub fn propose(&self, history: &History<'_>) -> Result<Draft, String> {
        let site = history.site;
        let mut offenders = self.offenders(site);
        let mut spared = BTreeSet::new();
        offenders.retain(|one| {
            let reason = self.peer.is_none().then(|| one.needs_choice(history)).flatten();
            reason.map(|reason| spared.insert(reason)).is_none()
        });
        let addresses: BTreeSet<_> =
            offenders.iter().flat_map(|one| one.addresses.iter().copied()).collect();
        if addresses.is_empty() {
            return Err(spared.into_iter().reduce(|all, one| format!("{all}; {one}")).unwrap_or_else(|| "the finding names no offender that has a current address: choose one with --peer".to_owned()));
        }
        if let Some(prefix) =
            site.do_not_block.iter().find(|prefix| addresses.iter().any(|ip| prefix.0.contains(ip)))
        {
            return Err(format!(
                "{prefix} is a central station or on the do-not-block list of {}",
                site.id
            ));
        }
        let ends = [self.facts.source, self.facts.peer].into_iter().filter_map(|end| end?.device);
        let mut devices: Devices =
            self.affected.iter().copied().chain(ends).map(|id| site.whole_of(id)).collect();
        let medical = site.select(|device| {
            device.category() == Some(Category::Medical) && site.has_standing(device)
        });
        // The other devices may need a medical host.
        let mut hosts = offenders.iter().filter_map(|one| site.host(one.device?));
        if hosts.all(|host| !medical.contains(&host.id) || is_new_viewer(site, host)) {
            devices.extend(medical);
        }
        devices.retain(|id| site.has(*id) && offenders.iter().all(|one| one.device != Some(*id)));
        if devices.is_empty() {
            return Err(format!("the finding names no other device at {} to protect", site.id));
        }
        let peer = Peer::role("offender");
        let definition = Definition {
            draft: true,
            default: Verdict::Allow,
            entries: Direction::BOTH
                .map(|direction| Entry::new(Verdict::Deny, direction, peer.clone()))
                .into(),
            bindings: [(
                site.id.to_string(),
                [(peer, addresses.into_iter().map(Into::into).collect())].into(),
            )]
            .into(),
            ..Definition::default()
        };
        let target = Target {
            advisory: None,
            finding: Some(self.finding),
            expires: Some(self.expires),
            devices: [(site.id.clone(), devices.into_iter().collect())].into(),
            not_covered: vec!["Traffic of the offender with other hosts, from another address, or within its own subnet.".to_owned()],
        };
        let harmed = offenders.iter().filter_map(|one| {
            Some(format!(
                "These devices depend on {}: {}.",
                one.name(site),
                one.dependents(history)?
            ))
        });
        Ok(Draft {
            definition,
            target,
            origin: format!("proposed from {}", self.finding),
            warnings: spared
                .into_iter()
                .map(|reason| format!("Not blocked: {reason}."))
                .chain(harmed)
                .collect(),
        })
    }
}
