//! Writes one policy, or all policies and patches of a site, as the rules of a firewall or switch.

use std::collections::BTreeSet;
use std::sync::Arc;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::{
    Approval, Draft, Prefix, Resolution, Revision,
};
use wardmesh_segmentation::ipv6::{drop_prefixes, uncovered};
use wardmesh_segmentation::level::Level;
use wardmesh_segmentation::resolve::{left_out, new_central_stations, refreshed, resolve};
use wardmesh_segmentation::ruleset::Ruleset;
use wardmesh_segmentation::rulesets::{Export, Format, Options, combined};
use wardmesh_segmentation::selection::Selection;
use wardmesh_segmentation::simulate::simulated_igmp;
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::History;
use wardmesh_segmentation::{networks, stamp};
use wardmesh_vulnerabilities::exposures::Catalogue;

use crate::format::time;
use crate::requester::Requester;
use crate::segmentation::patches::flaws_of;
use crate::segmentation::policies::refusal;
use crate::segmentation::rollouts::Enforceable;
use crate::{Error, ErrorKind, QueryApi, aside};

/// The format and options of an export.
pub struct Request {
    pub format: Format,
    pub enforce: bool,
    pub networks: Vec<Prefix>,
    pub options: Options,
    pub now: Timestamp,
    /// The expiry of the token that fetches a list, if it is near.
    pub token_end: Option<Timestamp>,
}

/// A revision with its addresses at a site, and the lines of its header.
struct Prepared {
    policy: Arc<Revision>,
    resolution: Resolution,
    notes: Vec<String>,
    /// False for an approval that predates the rule for IGMP.
    allows_igmp: bool,
    digest: Option<String>,
}

impl Prepared {
    fn monitoring(
        policy: Arc<Revision>,
        site: &Site,
        resolution: Resolution,
        notes: Vec<String>,
    ) -> Self {
        let digest = Some(stamp::of_monitoring(&policy, &site.id));
        Self { policy, resolution, notes, allows_igmp: true, digest }
    }

    /// `limits` are the networks to which the export is limited.
    fn approved(approved: Enforceable, site: &Site, limits: &[Prefix]) -> Self {
        let Enforceable { policy, approval, frozen, .. } = approved;
        let alone = if approval.is_by_one_person() { ", without a second approver" } else { "" };
        let Approval { simulation, approvers, .. } = approval;
        let digest = stamp::of(&policy, &site.id, &frozen, limits);
        let mut notes = vec![
            format!("Approved by: {}{alone}", Vec::from_iter(approvers.into_keys()).join(", ")),
            format!("Simulation: {} of {} flows blocked", simulation.blocked, simulation.flows),
        ];
        notes.extend(simulation.warnings.iter().map(|text| format!("Warning: {text}")));
        let allows_igmp = simulated_igmp(&simulation.resolution);
        if !allows_igmp {
            notes.push("Warning: these rules were approved without IGMP, which multicast needs. Simulate and approve again to allow it.".to_owned());
        }
        Self { policy, resolution: simulation.resolution, notes, allows_igmp, digest }
    }

    /// Keeps the rules of some devices; for a network policy, those of their subnets.
    fn select(&mut self, site: &Site, devices: &BTreeSet<DeviceId>) {
        let whole = self.resolution.clone();
        self.resolution.devices.retain(|_, id| devices.contains(&site.whole_of(*id)));
        let addresses = devices.iter().flat_map(|id| site.addresses(*id)).copied();
        networks::restrict_to_subnets(&mut self.resolution, site, addresses);
        // The stamp would vouch for the rules that are left out.
        if self.resolution != whole && self.digest.take().is_some() {
            self.notes.push("No stamp, because this is a part of the rules. To check a part, export it with --network.".to_owned());
        }
    }
}

impl Request {
    /// Adds the rest of the header and applies `network`. Refuses a format that would stop none of a patch's attacks.
    fn complete(
        &self,
        part: &mut Prepared,
        site: &Site,
        catalogue: &Catalogue,
    ) -> Result<(), String> {
        let Prepared { policy, resolution, notes, .. } = part;
        let Draft { definition, target, .. } = &policy.content;
        notes.extend(self.token_end.map(|end| {
            format!("Warning: the token that fetched this list expires at {}.", time(end))
        }));
        // Hosts come and go in a covered network, and its export must not change with them.
        let is_by_device = !networks::is_network_policy(definition);
        let stations = new_central_stations(resolution, site).filter(|_| is_by_device);
        notes.extend(stations.map(|text| format!("Warning: {text}")));
        let flaws =
            target.advisory.as_deref().and_then(|id| flaws_of(catalogue, id)).unwrap_or_default();
        let rules = Ruleset::new(definition, resolution);
        // The site's own rule decides what a list of addresses filters.
        let filters_udp = self.format.filters_udp() || !self.format.has_rules();
        let gaps: Vec<_> = flaws.iter().filter_map(|flaw| flaw.gap(&rules, filters_udp)).collect();
        if self.enforce
            && !filters_udp
            && gaps.len() == flaws.len()
            && flaws.iter().any(|flaw| flaw.is_udp)
        {
            return Err(format!(
                "{} cannot protect against {}: export nftables, suricata or aerleon-stateful",
                self.format.name,
                gaps.join("; ")
            ));
        }
        notes.extend(
            gaps.iter().chain(&target.not_covered).map(|text| format!("Not covered: {text}")),
        );
        if is_by_device {
            let missing =
                left_out(&Selection::of(site, &policy.content).subjects, resolution, site);
            notes.extend(missing.iter().map(|text| format!("Left out: {text}")));
        }
        notes
            .extend(self.networks.iter().map(|network| format!("Limited to devices in {network}")));
        networks::restrict(resolution, &self.networks);
        if networks::lacks_ipv6(resolution) {
            notes.push("Not covered: IPv6, because no IPv6 network is named.".to_owned());
        } else if is_by_device
            && target.finding.is_none()
            && !uncovered(resolution, site, self.format.ipv6).is_empty()
        {
            notes.push(
                "Not covered: IPv6 stays open at any address of a device that these rules lack."
                    .to_owned(),
            );
        }
        Ok(())
    }

    /// Refuses a format whose enforcement point would filter traffic that no sensor sees.
    fn export<'a>(&self, part: &'a Prepared, site: &'a Site) -> Result<Export<'a>, String> {
        let rules =
            Ruleset::with_igmp(&part.policy.content.definition, &part.resolution, part.allows_igmp);
        let is_by_device = !networks::is_network_policy(&part.policy.content.definition);
        let unseen = if self.enforce && self.format.is_port_acl() && is_by_device {
            site.unseen_subnets(&rules)
        } else {
            BTreeSet::new()
        };
        if let Some(subnet) = unseen.first() {
            return Err(format!(
                "{} filters the traffic within {subnet}, such as that to a central station, and no sensor sees it: \
                mirror that VLAN, allow the subnet in both directions, or export a format for the router",
                self.format.name
            ));
        }
        Ok(Export {
            policy: &part.policy,
            site: &site.id,
            resolution: &part.resolution,
            rules: vec![rules],
            enforce: self.enforce,
            now: self.now,
            notes: part.notes.clone(),
            digests: vec![part.digest.clone()],
            format: self.format,
            options: self.options.clone(),
        })
    }
}

/// A policy's share of a combined export.
enum Share {
    Rules(Box<Prepared>),
    /// With the reason.
    LeftOut(String),
}

impl QueryApi {
    /// Runs `work` on all recorded traffic of a policy's devices at one site.
    pub async fn study_policy<T: Send + 'static>(
        &self,
        asked: &Requester,
        policy: Arc<Revision>,
        site: &str,
        work: impl FnOnce(&Arc<Revision>, &History<'_>) -> Result<T, String> + Send + 'static,
    ) -> Result<T, Error> {
        let extent = self.extent(asked, Some(site), [None, None])?;
        let extent = if Level::of(&policy.content.definition) == Level::Services {
            extent
        } else {
            extent.surveyed()
        };
        let revision = Arc::clone(&policy);
        self.study_site(asked, extent, policy, move |history| work(&revision, history)).await
    }

    /// A policy's rules at a site. Blocking rules come from an approval, by default the last complete one.
    /// Monitoring rules come from the recorded traffic, by default for the latest revision.
    pub async fn export_policy(
        &self,
        asked: &Requester,
        name: &str,
        revision: Option<u64>,
        site: &str,
        request: Request,
    ) -> Result<String, Error> {
        let policy = self.policy(asked, name, revision)?;
        let enforce = request.enforce;
        let limits = request.networks.clone();
        let catalogue = self.catalogue(asked).await?;
        let render = move |mut part: Prepared, site: &Site| {
            request.complete(&mut part, site, &catalogue)?;
            request.export(&part, site)?.render()
        };
        if enforce {
            let site = self.inventory_at(asked, site).await?;
            let approved = self.enforceable(asked, name, revision, &site).await?;
            let number = approved.policy.number;
            if revision.is_none() && self.view(asked).is_rolled_back(name, number) {
                return Err(refusal(format!(
                    "the approved revision {number} was rolled back: simulate and approve the restored one, or name revision {number}"
                )));
            }
            let text = aside(move || render(Prepared::approved(approved, &site, &limits), &site));
            return text.await?.map_err(refusal);
        }
        let work = move |policy: &Arc<Revision>, history: &History<'_>| {
            let (resolution, notes) = resolve(&policy.content.definition, history);
            render(
                Prepared::monitoring(Arc::clone(policy), history.site, resolution, notes),
                history.site,
            )
        };
        self.study_policy(asked, policy, site, work).await
    }

    /// The rules of every policy and patch for some devices of a site, or for all. The header names those that are left out.
    pub async fn combine_policies(
        &self,
        asked: &Requester,
        site: Site,
        selected: Option<BTreeSet<DeviceId>>,
        request: Request,
    ) -> Result<String, Error> {
        let catalogue = self.catalogue(asked).await?;
        let is_selected =
            |id: DeviceId| selected.as_ref().is_none_or(|all| all.contains(&site.whole_of(id)));
        // An approval still covers a device that has since changed class, and a network that a draft has dropped.
        let is_approved_for = |name: &str| {
            let view = self.view(asked);
            let Some(rollout) = view.rollout(name, &site.id) else { return false };
            let standing = view.standing_approval(name, &rollout);
            standing.as_deref().into_iter().chain(&rollout.approval).any(|one| {
                let resolution = &one.simulation.resolution;
                let is_by_network =
                    resolution.devices.is_empty() && !networks::covers_nothing(resolution);
                is_by_network || resolution.devices.values().copied().any(is_selected)
            })
        };
        let mut policies = self.view(asked).latest_policies();
        policies.retain(|one| {
            Selection::of(&site, &one.content).subjects.into_iter().any(is_selected)
                || is_approved_for(&one.name)
        });
        let mut parts = Vec::new();
        let mut left_out = Vec::new();
        for latest in policies {
            match self.share_of(asked, &latest, &site, &request).await? {
                Share::Rules(mut part) => {
                    drop_prefixes(&mut part.resolution);
                    request.complete(&mut part, &site, &catalogue).map_err(refusal)?;
                    selected.iter().for_each(|devices| part.select(&site, devices));
                    parts.extend((!networks::covers_nothing(&part.resolution)).then_some(*part));
                }
                Share::LeftOut(reason) => {
                    left_out.push(format!("Left out: {}, because {reason}", latest.name));
                }
            }
        }
        let Some(first) = parts.first_mut() else {
            let reasons = left_out.join(". ");
            let detail =
                format!("no policy or patch covers the selected devices at {}. {reasons}", site.id);
            return Err(refusal(detail.trim_end()));
        };
        first.notes.extend(left_out);
        let text = aside(move || {
            let exports: Result<Vec<_>, _> =
                parts.iter().map(|part| request.export(part, &site)).collect();
            combined::render(&exports?)
        });
        text.await?.map_err(refusal)
    }

    /// Blocking rules come from the approved revision, and monitoring rules from the latest simulation.
    async fn share_of(
        &self,
        asked: &Requester,
        latest: &Revision,
        site: &Site,
        request: &Request,
    ) -> Result<Share, Error> {
        if latest.content.target.finding.is_some() {
            return Ok(Share::LeftOut("it is a block with an end of its own".to_owned()));
        }
        if networks::is_network_policy(&latest.content.definition)
            && !request.format.names_addresses()
        {
            return Ok(Share::LeftOut(format!("{} cannot cover networks", request.format.name)));
        }
        let Some(rollout) = self.view(asked).rollout(&latest.name, &site.id) else {
            return Ok(Share::LeftOut("it was not simulated here".to_owned()));
        };
        let part = if request.enforce {
            match self.enforceable(asked, &latest.name, None, site).await {
                Ok(approved) => Prepared::approved(approved, site, &request.networks),
                Err(error) if error.kind == ErrorKind::Refused => {
                    return Ok(Share::LeftOut(error.detail));
                }
                Err(error) => return Err(error),
            }
        } else {
            let policy = self.policy(asked, &latest.name, Some(rollout.simulation.revision))?;
            let resolution = refreshed(rollout.simulation.resolution.clone(), site);
            Prepared::monitoring(policy, site, resolution, Vec::new())
        };
        Ok(Share::Rules(Box::new(part)))
    }
}
