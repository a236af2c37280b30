//! Proposes a time-limited block of a finding's acting hosts. It never isolates a medical device.

use std::collections::{BTreeMap, BTreeSet};
use std::net::IpAddr;

use wardmesh_common::id::{DeviceId, FindingId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::{Endpoint, Facts};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Peer, Prefix, Target, Verdict,
};
use wardmesh_inventory::host_kinds::is_care_device;
use wardmesh_inventory::identity::provisional::is_provisional;
use wardmesh_inventory::uses::Use;

use crate::review::labelled;
use crate::sample_of;
use crate::site::{Devices, Site};
use crate::traffic::{Conversation, History};

/// The dependent devices that a message names.
const NAMED_MAX: usize = 20;

pub struct Block {
    pub finding: FindingId,
    pub facts: Facts,
    pub affected: Vec<DeviceId>,
    /// The site of the finding, or of an incident's gravest step.
    pub home: SiteId,
    /// The sources of an incident's findings, with their sites; `None` for any other finding.
    pub actors: Option<Vec<(SiteId, Endpoint)>>,
    /// The start of its first step.
    pub began: Timestamp,
    /// The operator's choice of the offender.
    pub peer: Option<IpAddr>,
    pub expires: Timestamp,
    /// The finding's block that has not ended, whose offenders stay blocked.
    pub earlier: Option<Draft>,
    /// Whether a site has approved a revision of that block.
    pub is_earlier_approved: bool,
}

const REPLACES: &str = "This replaces the earlier proposal, which nobody has approved: \
    a medical host and another one cannot share a block.";

/// The role of a block's addresses.
fn offender_role() -> Peer {
    Peer::role("offender")
}

/// A host to block.
struct Offender<'b> {
    block: &'b Block,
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

fn is_medical(site: &Site, device: &Device) -> bool {
    device.category() == Some(Category::Medical) && site.has_standing(device)
}

/// Whether the other devices may need a host, so that it is cut off only from those of its finding.
fn may_be_needed(site: &Site, host: DeviceId) -> bool {
    site.host(host).is_some_and(|host| is_medical(site, host) && !is_new_viewer(site, host))
}

impl<'b> Offender<'b> {
    fn of(block: &'b Block, site: &Site, end: Endpoint) -> Option<Self> {
        let device = end.device.and_then(|id| site.host(id)).map(|host| host.id);
        let addresses =
            device.map_or_else(|| Vec::from_iter(end.ip), |id| site.addresses(id).to_vec());
        (!addresses.is_empty()).then_some(Self { block, device, addresses })
    }

    /// Some of the devices that depend on it at any of the sites.
    fn dependents(&self, all: &[History<'_>]) -> Option<String> {
        let id = self.device?;
        let names = all.iter().flat_map(|history| {
            self.dependents_at(id, history).into_iter().map(|id| history.site.name(id))
        });
        let names = Vec::from_iter(names);
        (!names.is_empty()).then(|| sample_of(names, NAMED_MAX))
    }

    /// The medical devices that call a host, and the devices that are reached through it.
    fn dependents_at(&self, id: DeviceId, history: &History<'_>) -> Devices {
        let site = history.site;
        // An intruder can make its victims call it.
        let attacked = site.suspicions.attacks.get(&id).map(|attacks| attacks.first);
        let calls = history.conversations.iter().filter(|one| {
            one.device == id
                && !one.is_outbound()
                && one.is_use()
                && one.protocol.has_ports()
                && attacked.is_none_or(|began| one.totals.first < began)
                && !self.block.is_step(site, one)
        });
        let callers: Devices = calls.filter_map(|one| one.peer.device).collect();
        site.select(|device| {
            let via = site.via(device.id);
            let is_medical = is_medical(site, device) || is_care_device(device);
            via.contains(&id)
                || is_medical && via.iter().chain([&device.id]).any(|one| callers.contains(one))
        })
    }

    /// Its use, unless that is `single`.
    fn sharing(&self, site: &Site) -> Option<String> {
        let Some(id) = self.device else {
            let kind = site.uses.declared(&site.id, self.addresses[0]);
            return kind.filter(|kind| *kind != Use::Single).map(|kind| format!("declared {kind}"));
        };
        site.shared(id).map(|one| format!("{} {}", one.standing.as_str(), one.kind))
    }

    /// Its name at its own site, or else its address.
    fn name(&self, all: &[History<'_>]) -> String {
        let home = self.device.zip(self.home(all));
        home.map_or_else(|| self.addresses[0].to_string(), |(id, site)| site.name(id))
    }

    fn home<'a>(&self, all: &[History<'a>]) -> Option<&'a Site> {
        all.iter()
            .map(|history| history.site)
            .find(|site| self.device.is_some_and(|id| site.has(id)))
    }

    /// The reason that only a person may choose it.
    fn needs_choice(&self, site: &Site, all: &[History<'_>]) -> Option<String> {
        let caution = self.caution(site, all)?;
        Some(format!("{caution}, and block it with --peer {}", self.addresses[0]))
    }

    /// The reason that cutting it off may harm care.
    fn caution(&self, site: &Site, all: &[History<'_>]) -> Option<String> {
        let Some(site) = self.home(all).or(self.device.is_none().then_some(site)) else {
            return Some(format!("{} is at another site: ask what depends on it", self.name(all)));
        };
        let dependents = self.dependents(all);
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
            self.name(all),
            dependents.map(|names| format!(" ({names})")).unwrap_or_default(),
        ))
    }
}

impl Block {
    /// The operator's choice, an incident's actors, the external host that was called, or else the
    /// finding's source. Another site's host counts where it is known, because sites may reuse its address.
    fn offenders(&self, site: &Site) -> Vec<Offender<'_>> {
        let Facts { source, peer, .. } = self.facts;
        let is_known = |end: Option<Endpoint>| end.and_then(|end| site.host(end.device?)).is_some();
        let is_at_home = site.id == self.home;
        let ends = match (self.peer, &self.actors) {
            (Some(ip), _) => {
                let device = site.any_holder(ip);
                // Its other addresses may be those of a service or of other hosts.
                if device.is_some_and(|id| site.shared(id).is_some()) {
                    return vec![Offender { block: self, device, addresses: vec![ip] }];
                }
                vec![Endpoint { ip: Some(ip), device, mac: None }]
            }
            (None, Some(actors)) => {
                let own =
                    actors.iter().filter(|(home, end)| *home == site.id || is_known(Some(*end)));
                own.map(|(_, end)| *end).collect()
            }
            _ if is_at_home
                && is_known(source)
                && !is_known(peer)
                && peer.is_some_and(|peer| peer.ip.is_some()) =>
            {
                Vec::from_iter(peer)
            }
            (None, None) => Vec::from_iter(source.filter(|_| is_at_home || is_known(source))),
        };
        ends.into_iter().filter_map(|end| Offender::of(self, site, end)).collect()
    }

    /// Whether one of an incident's actors began a call during it, as to take over the next host.
    fn is_step(&self, site: &Site, call: &Conversation) -> bool {
        let mut actors = self.actors.iter().flatten().filter_map(|(_, end)| end.device);
        call.totals.first >= self.began
            && actors.any(|id| call.peer.device == Some(site.whole_of(id)))
    }

    /// The devices whose traffic [`Self::propose`] needs.
    pub fn suspects(&self, site: &Site) -> Devices {
        self.offenders(site).iter().filter_map(|one| one.device).collect()
    }

    /// The offenders that care may depend on, each with the reason.
    pub(super) fn cautions(&self, all: &[History<'_>]) -> Vec<String> {
        let cautions = all.iter().flat_map(|History { site, .. }| {
            self.offenders(site).into_iter().filter_map(|one| one.caution(site, all))
        });
        Vec::from_iter(BTreeSet::from_iter(cautions))
    }

    /// Adds the earlier block to a new one. Its entries hold for all offenders, so both must protect the same devices.
    fn keep_earlier(&self, new: &mut Draft, all: &[History<'_>]) -> Result<(), String> {
        let Some(Draft { definition, target, .. }) = &self.earlier else { return Ok(()) };
        let is_added = |(site, roles): (&String, &BTreeMap<_, Vec<Prefix>>)| {
            let before = definition.bindings.get(site).and_then(|own| own.get(&offender_role()));
            let mut now = roles.get(&offender_role()).into_iter().flatten();
            now.any(|one| before.is_none_or(|before| !before.contains(one)))
        };
        if new.definition.bindings.iter().any(is_added) {
            // Blocking another host must not free the first one sooner.
            new.target.expires = new.target.expires.max(target.expires);
        }
        for (id, devices) in &target.devices {
            let bound =
                definition.bindings.get(id.as_str()).and_then(|own| own.get(&offender_role()));
            let bound = bound.map_or(&[][..], Vec::as_slice);
            let roles = new.definition.bindings.entry(id.to_string()).or_default();
            let addresses = roles.entry(offender_role()).or_default();
            let mut protected = Devices::from_iter(devices.iter().copied());
            protected.extend(new.target.devices.get(id).into_iter().flatten());
            if let Some(site) = all.iter().map(|one| one.site).find(|site| site.id == *id) {
                let hosts = |prefixes: &[Prefix]| {
                    Devices::from_iter(
                        prefixes.iter().filter_map(|one| site.any_holder(one.host()?)),
                    )
                };
                let (before, now) = (hosts(bound), hosts(addresses));
                let is_needed = |hosts: &Devices| hosts.iter().any(|id| may_be_needed(site, *id));
                if !addresses.is_empty() && is_needed(&before) != is_needed(&now) {
                    return Err(format!(
                        "the finding's block of {} cannot also hold {}, because a medical host is cut off from fewer devices than others: \
                        block it from one of its own findings",
                        sample_of(bound, NAMED_MAX),
                        sample_of(&*addresses, NAMED_MAX)
                    ));
                }
                protected.retain(|id| !before.contains(id) && !now.contains(id));
            }
            addresses.extend(bound);
            addresses.sort_unstable();
            addresses.dedup();
            new.target.devices.insert(id.clone(), Vec::from_iter(protected));
        }
        Ok(())
    }

    /// A site's devices that the finding names, and its medical devices, known or presumed.
    fn protected(&self, site: &Site, offenders: &[Offender<'_>]) -> Devices {
        let ends = [self.facts.source, self.facts.peer].into_iter().filter_map(|end| end?.device);
        let mut devices: Devices =
            self.affected.iter().copied().chain(ends).map(|id| site.whole_of(id)).collect();
        if !offenders.iter().filter_map(|one| one.device).any(|id| may_be_needed(site, id)) {
            devices.extend(site.select(|device| {
                is_medical(site, device) || is_care_device(device) || device.is_presumed_equipment()
            }));
        }
        devices.retain(|id| site.has(*id) && offenders.iter().all(|one| one.device != Some(*id)));
        devices
    }

    /// One block for all of the finding's sites.
    pub fn propose(&self, all: &[History<'_>]) -> Result<Draft, String> {
        if let Some(ip) = self.peer
            && Devices::from_iter(all.iter().filter_map(|one| one.site.any_holder(ip))).len() > 1
        {
            return Err(format!(
                "{ip} is another host at each site: block it from one of its own findings"
            ));
        }
        let peer = offender_role();
        let mut definition = Definition {
            draft: true,
            default: Verdict::Allow,
            entries: Direction::BOTH
                .map(|direction| Entry::new(Verdict::Deny, direction, peer.clone()))
                .into(),
            ..Definition::default()
        };
        let mut devices = BTreeMap::new();
        let mut has_offender = false;
        let mut spared = BTreeSet::new();
        let mut harmed = BTreeSet::new();
        for History { site, .. } in all {
            let mut offenders = self.offenders(site);
            offenders.retain(|one| {
                let reason = self.peer.is_none().then(|| one.needs_choice(site, all)).flatten();
                reason.map(|reason| spared.insert(reason)).is_none()
            });
            let addresses: BTreeSet<_> =
                offenders.iter().flat_map(|one| one.addresses.iter().copied()).collect();
            let mut exempt = site.do_not_block.iter();
            if let Some(prefix) =
                exempt.find(|prefix| addresses.iter().any(|ip| prefix.0.contains(ip)))
            {
                return Err(format!(
                    "{prefix} is a central station or on the do-not-block list of {}",
                    site.id
                ));
            }
            has_offender |= !addresses.is_empty();
            let protected = self.protected(site, &offenders);
            if addresses.is_empty() || protected.is_empty() {
                continue;
            }
            let bound = (peer.clone(), addresses.into_iter().map(Into::into).collect());
            definition.bindings.insert(site.id.to_string(), [bound].into());
            devices.insert(site.id.clone(), Vec::from_iter(protected));
            harmed.extend(offenders.iter().filter_map(|one| {
                Some(format!(
                    "These devices depend on {}: {}.",
                    one.name(all),
                    one.dependents(all)?
                ))
            }));
        }
        if !has_offender {
            return Err(spared.into_iter().reduce(|all, one| format!("{all}; {one}")).unwrap_or_else(|| "the finding names no offender that has a current address: choose one with --peer".to_owned()));
        }
        if devices.is_empty() {
            let sites = sample_of(all.iter().map(|one| &one.site.id), NAMED_MAX);
            return Err(format!("the finding names no other device at {sites} to protect"));
        }
        let target = Target {
            advisory: None,
            finding: Some(self.finding),
            expires: Some(self.expires),
            devices,
            not_covered: vec!["Traffic of the offender with other hosts, from another address, or within its own subnet.".to_owned()],
        };
        let mut draft = Draft {
            definition,
            target,
            origin: format!("proposed from {}", self.finding),
            warnings: spared
                .into_iter()
                .map(|reason| format!("Not blocked: {reason}."))
                .chain(harmed)
                .collect(),
        };
        let mut joined = draft.clone();
        match self.keep_earlier(&mut joined, all) {
            Ok(()) => Ok(joined),
            Err(cause) if self.is_earlier_approved => Err(cause),
            Err(_) => {
                draft.warnings.push(REPLACES.to_owned());
                Ok(draft)
            }
        }
    }
}

/// A block's addresses at a site, each with its holder's name. Empty for a policy or a patch.
pub fn offenders_at(block: &Draft, site: &Site) -> Vec<String> {
    let roles = block.definition.bindings.get(site.id.as_str());
    let bound =
        roles.filter(|_| block.target.finding.is_some()).and_then(|own| own.get(&offender_role()));
    let name = |one: &Prefix| one.host().map_or_else(|| one.to_string(), |ip| labelled(site, ip));
    bound.into_iter().flatten().map(name).collect()
}
