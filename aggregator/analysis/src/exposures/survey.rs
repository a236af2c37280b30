//! All exposures of a tenant at one moment, the most urgent first, and counted by site and by version.
//!
//! A fleet is looked through in pieces and off the state's lock; what is kept of an exposure is its place in the ranking.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::sync::{Arc, OnceLock};

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_domain::state::cmms::Item;
use wardmesh_domain::state::device_dispositions::Treatments;
use wardmesh_domain::state::devices::Device;
use wardmesh_domain::state::sboms::Model;

use super::assessment::Assessment;
use super::priority::score;
use super::{Assessed, Catalogue, Equipment, Match, Matcher, Standing, Unseen};

/// An exposure's place in the ranking.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Surveyed {
    /// The priority's score, the highest first.
    pub score: Reverse<u16>,
    /// The device.
    pub device: DeviceId,
    /// The advisory's place in the catalogue.
    pub advisory: u32,
    /// How the one stands to the other.
    pub standing: Standing,
    is_seen: bool,
    group: u32,
}

impl Surveyed {
    /// False for listed equipment that no sensor has seen, whose ID names no device.
    #[doc(hidden)]
    pub const fn is_seen(&self) -> bool {
        self.is_seen
    }
}

/// Equipment with the same products at the same sites.
#[derive(Debug)]
struct Group {
    assessment: Arc<Assessment>,
    sites: Vec<SiteId>,
    members: Vec<DeviceId>,
    /// One for each match of the assessment.
    counts: Vec<Counts>,
}

/// Exposures by how they stand, in the order of [`Standing::ALL`].
pub type Counts = [u32; Standing::ALL.len()];

/// Devices with one version of a product that an advisory names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct InstalledCount {
    /// The product as the devices name it.
    pub name: String,
    /// Its version; none where nobody has seen it.
    pub version: Option<String>,
    /// How they stand to the advisory.
    pub standing: Standing,
}

/// What was found in a fleet.
#[derive(Debug, Default)]
pub struct Survey {
    /// What it was held against.
    pub catalogue: Arc<Catalogue>,
    ranked: Vec<Surveyed>,
    /// The result of [`Self::advisories`].
    leading: OnceLock<Vec<Surveyed>>,
    groups: Vec<Group>,
    unseen: HashMap<DeviceId, Unseen>,
    by_site: BTreeMap<(u32, SiteId), Counts>,
    without_site: BTreeMap<u32, Counts>,
    by_version: BTreeMap<(u32, InstalledCount), u32>,
}

impl Survey {
    /// The exposures after a place, the most urgent first.
    pub fn ranked(&self, after: Option<(u16, DeviceId, u32)>) -> impl Iterator<Item = &Surveyed> {
        let place = |one: &Surveyed| (one.score, one.device, one.advisory);
        let after = after.map(|(score, device, advisory)| (Reverse(score), device, advisory));
        let from = after.map_or(0, |after| self.ranked.partition_point(|one| place(one) <= after));
        self.ranked.iter().skip(from)
    }

    /// Where the exposure's device was seen.
    #[must_use]
    pub fn sites(&self, one: &Surveyed) -> &[SiteId] {
        self.groups.get(one.group as usize).map_or(&[], |group| group.sites.as_slice())
    }

    /// Whether an exposure is to the advisory with this ID, or has this CVE.
    #[doc(hidden)]
    pub fn concerns(&self, one: &Surveyed, id: &str) -> bool {
        self.catalogue.advisory(one.advisory as usize).is_some_and(|advised| advised.has_id(id))
            || self.matched(one).is_some_and(|matched| {
                matched.cves.iter().any(|cve| cve.eq_ignore_ascii_case(id.trim()))
            })
    }

    fn matched(&self, one: &Surveyed) -> Option<&Match> {
        let matches = &self.groups.get(one.group as usize)?.assessment.matches;
        matches.get(
            matches.binary_search_by_key(&(one.advisory as usize), |known| known.advisory).ok()?,
        )
    }

    #[doc(hidden)]
    pub fn unseen(&self, id: DeviceId) -> Option<&Unseen> {
        self.unseen.get(&id)
    }

    /// The number of a model's units that an advisory matches, at one site or at all.
    #[doc(hidden)]
    pub fn count_model(&self, advisory: u32, model: &Model, site: Option<&SiteId>) -> usize {
        let key = model.id();
        let groups = self.groups.iter().filter(|Group { assessment, sites, .. }| {
            site.is_none_or(|site| sites.contains(site))
                && assessment.matches.iter().any(|one| one.advisory == advisory as usize)
                && assessment.is_of(&self.catalogue, &key, model)
        });
        groups.map(|group| group.members.len()).sum()
    }

    /// The number of units that the SBOM at a position describes.
    #[doc(hidden)]
    pub fn count_sbom(&self, at: usize) -> usize {
        self.groups
            .iter()
            .filter(|group| group.assessment.sboms.contains(&at))
            .map(|group| group.members.len())
            .sum()
    }

    /// The positions of recalls, each with units that it matches. A position may repeat.
    #[doc(hidden)]
    pub fn recalled(&self) -> impl Iterator<Item = (usize, &[DeviceId])> {
        self.groups.iter().flat_map(|group| {
            group.assessment.recalls.iter().map(|at| (*at, group.members.as_slice()))
        })
    }

    /// The highest-ranked exposure of each advisory, in the order of the ranking.
    #[doc(hidden)]
    pub fn advisories(&self) -> Vec<&Surveyed> {
        self.leading.get_or_init(|| self.find_leading()).iter().collect()
    }

    fn find_leading(&self) -> Vec<Surveyed> {
        let mut is_met = vec![false; self.catalogue.advisories.len()];
        let is_first =
            |one: &&Surveyed| !std::mem::replace(&mut is_met[one.advisory as usize], true);
        let mut first: Vec<_> = self.ranked.iter().filter(is_first).copied().collect();
        first.sort_unstable_by_key(|one| (one.score, one.advisory));
        first
    }

    #[doc(hidden)]
    pub const fn catalogue(&self) -> &Arc<Catalogue> {
        &self.catalogue
    }

    /// The exposures to an advisory of listed equipment that has no site.
    #[doc(hidden)]
    pub fn without_site(&self, advisory: u32) -> Option<&Counts> {
        self.without_site.get(&advisory)
    }

    /// The exposures to an advisory, site by site.
    pub fn at_sites(&self, advisory: u32) -> impl Iterator<Item = (&SiteId, &Counts)> {
        let all = self.by_site.iter().skip_while(move |((known, _), _)| *known < advisory);
        let all = all.take_while(move |((known, _), _)| *known == advisory);
        all.map(|((_, site), counts)| (site, counts))
    }

    /// The versions that devices have of what an advisory names, with their number.
    pub fn versions(&self, advisory: u32) -> impl Iterator<Item = (&InstalledCount, u32)> {
        let all = self.by_version.iter().filter(move |((known, _), _)| *known == advisory);
        all.map(|((_, installed), count)| (installed, *count))
    }
}

/// Looks through a fleet.
pub struct Surveyor<'a> {
    matcher: Matcher<'a>,
    survey: Survey,
    /// The position of each group, by the address of its assessment and its sites.
    groups: HashMap<(usize, Vec<SiteId>), usize>,
}

impl<'a> Surveyor<'a> {
    /// One that has seen no device yet.
    #[must_use]
    pub fn new(catalogue: &'a Arc<Catalogue>, treatments: &'a Treatments) -> Self {
        Self {
            matcher: Matcher::new(catalogue, treatments),
            survey: Survey { catalogue: Arc::clone(catalogue), ..Survey::default() },
            groups: HashMap::new(),
        }
    }

    /// Takes a device in, as it is shown.
    pub fn look(&mut self, device: &Device) {
        let assessed = self.matcher.assess(device);
        if !assessed.assessment.is_empty() {
            self.add(&assessed);
        }
    }

    /// Takes in a CMMS entry that has no device.
    #[doc(hidden)]
    pub fn look_unseen(&mut self, tenant: &TenantId, item: &Item<'_>) {
        if !self.survey.catalogue.assess_listed(item.listed).is_empty() {
            let unseen = Unseen::of(item);
            self.add(&self.matcher.assess_equipment(tenant, Equipment::Unseen(&unseen)));
            self.survey.unseen.insert(unseen.id, unseen);
        }
    }

    fn add(&mut self, assessed: &Assessed<'_>) {
        let (Survey { groups, ranked, .. }, assessment) = (&mut self.survey, &assessed.assessment);
        let key = (Arc::as_ptr(assessment).addr(), assessed.equipment.sites());
        let at = *self.groups.entry(key).or_insert_with_key(|(_, sites)| {
            let counts = vec![Counts::default(); assessment.matches.len()];
            groups.push(Group {
                assessment: Arc::clone(assessment),
                sites: sites.clone(),
                members: Vec::new(),
                counts,
            });
            groups.len() - 1
        });
        let (device, is_seen) =
            (assessed.equipment.id(), matches!(assessed.equipment, Equipment::Seen(_)));
        groups[at].members.push(device);
        let criticality = assessed.criticality().weight;
        for (one, counts) in assessed.exposures().zip(&mut groups[at].counts) {
            counts[one.standing as usize] += 1;
            let (score, advisory) = (
                Reverse(score(one.standing, one.matched, criticality)),
                one.matched.advisory as u32,
            );
            ranked.push(Surveyed {
                score,
                device,
                advisory,
                standing: one.standing,
                is_seen,
                group: at as u32,
            });
        }
    }

    /// What was found.
    #[must_use]
    pub fn finish(mut self) -> Survey {
        let Survey { ranked, groups, by_site, without_site, by_version, .. } = &mut self.survey;
        ranked.sort_unstable();
        for group in groups.iter() {
            for (matched, counts) in group.assessment.matches.iter().zip(&group.counts) {
                let advisory = matched.advisory as u32;
                let add = |totals: &mut Counts| {
                    totals.iter_mut().zip(counts).for_each(|(total, count)| *total += count)
                };
                group
                    .sites
                    .iter()
                    .for_each(|site| add(by_site.entry((advisory, site.clone())).or_default()));
                if group.sites.is_empty() {
                    add(without_site.entry(advisory).or_default());
                }
                for (standing, count) in
                    Standing::ALL.into_iter().zip(counts).filter(|(_, count)| **count > 0)
                {
                    let (name, version) = (matched.installed.name.clone(), matched.version.clone());
                    *by_version
                        .entry((advisory, InstalledCount { name, version, standing }))
                        .or_default() += count;
                }
            }
        }
        self.survey
    }
}
