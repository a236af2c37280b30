//! All exposures of a tenant at one moment.
//!
//! A large fleet has hundreds of millions of pairs of device and CVE, so none is stored. Devices that rank alike form a
//! group, and a query merges the groups' sorted lists.

mod cohorts;
mod ranking;
mod totals;

use std::cmp::Reverse;
use std::collections::{BTreeSet, HashMap};
use std::sync::{Arc, OnceLock};

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::vulnerabilities::device_dispositions::{Remedy, Treatments};
use wardmesh_domain::state::vulnerabilities::sboms::Model;
use wardmesh_inventory::cmms::unseen::Unseen;

pub use self::cohorts::{Cohort, SharedExposure};
pub use self::ranking::{Cursor, Selection};
pub use self::totals::{Lead, Tally};

use super::assessment::Assessment;
use super::priority::Rank;
use super::reach::Offered;
use super::recorded::index::watch_keys;
use super::{Assessed, Catalogue, Equipment, Matcher, SOFTWARE_PREFIX, Standing};

/// An exposure's place in the ranking.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Surveyed {
    /// The priority's score, the highest first.
    pub score: Reverse<u16>,
    /// The device.
    pub device: DeviceId,
    /// The advisory's position in the catalogue.
    pub advisory: u32,
    /// The exposure's status.
    pub standing: Standing,
    rank: Rank,
    /// A position among the survey's sets of sites.
    sites: u32,
}

#[derive(Clone, Copy, Debug)]
struct Member {
    id: DeviceId,
    sites: u32,
    is_seen: bool,
}

/// Everything beside the software that ranks a device's exposures.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Context {
    offered: Offered,
    criticality: u16,
    /// The sorted advisories that have a disposition, each with its status as a position in [`Standing::ALL`].
    treated: Vec<(u32, u8)>,
}

#[derive(Debug)]
struct Group {
    assessment: Arc<Assessment>,
    context: Context,
    /// Sorted by ID.
    members: Vec<Member>,
    /// The number of members at each set of sites.
    places: Vec<(u32, u32)>,
}

impl Group {
    /// The status of an advisory that has a disposition.
    fn treated(&self, advisory: u32) -> Option<Standing> {
        let all = &self.context.treated;
        let at = all.binary_search_by_key(&advisory, |(own, _)| *own).ok()?;
        Standing::ALL.get(usize::from(all[at].1)).copied()
    }
}

/// Exposures by status, in the order of [`Standing::ALL`].
pub type Counts = [u32; Standing::ALL.len()];

/// Devices with one version of a product that an advisory names.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct InstalledCount {
    /// The product as the devices name it.
    pub name: String,
    /// Its version, if that is known.
    pub version: Option<String>,
    /// Their status.
    pub standing: Standing,
}

/// What was found in a fleet.
#[derive(Debug, Default)]
pub struct Survey {
    /// What it was matched against.
    pub catalogue: Arc<Catalogue>,
    groups: Vec<Group>,
    site_sets: Vec<Vec<SiteId>>,
    unseen: HashMap<DeviceId, Unseen>,
    /// The results of [`Self::leads`], unfolded and folded.
    leads: [OnceLock<Vec<Lead>>; 2],
    /// Filled only for the functions that return references.
    ranked: OnceLock<Vec<Surveyed>>,
    tallies: OnceLock<Vec<OnceLock<Box<Tally>>>>,
}

impl Survey {
    /// The exposures after a place, the most urgent first. The first call puts all of them in memory.
    pub fn ranked(&self, after: Option<(u16, DeviceId, u32)>) -> impl Iterator<Item = &Surveyed> {
        let ranked = self.ranked.get_or_init(|| {
            let mut all: Vec<_> = self.select(&Selection::default(), None).collect();
            all.sort_unstable();
            all
        });
        let place = |one: &Surveyed| (one.score, one.device, one.advisory);
        let after = after.map(|(score, device, advisory)| (Reverse(score), device, advisory));
        ranked
            .iter()
            .skip(after.map_or(0, |after| ranked.partition_point(|one| place(one) <= after)))
    }

    /// Where the exposure's device was seen.
    #[must_use]
    pub fn sites(&self, one: &Surveyed) -> &[SiteId] {
        self.site_sets.get(one.sites as usize).map_or(&[], Vec::as_slice)
    }

    /// A CMMS entry that has no device, if anything matches it.
    pub fn unseen(&self, id: DeviceId) -> Option<&Unseen> {
        self.unseen.get(&id)
    }

    fn groups_of<'a>(&'a self, model: &'a Model) -> impl Iterator<Item = &'a Group> {
        let (key, groups) =
            (model.id(), self.groups.iter().filter(|group| group.assessment.has_hits()));
        groups.filter(move |group| group.assessment.is_of(&self.catalogue, &key, model))
    }

    /// The name of the software through which an advisory matches a model.
    pub fn software_of(&self, advisory: &str, model: &Model) -> Option<String> {
        let (at, _) = self.catalogue.find(advisory)?;
        self.groups_of(model).find_map(|Group { assessment, .. }| {
            Some(assessment.parts[assessment.find(at)?.0].software.installed.name.clone())
        })
    }

    /// The number of a model's units that a disposition's advisory or software matches, at one site or at all.
    pub fn count_model(&self, subject: &str, model: &Model, site: Option<&SiteId>) -> usize {
        let (advisory, software) =
            (self.catalogue.find(subject), subject.strip_prefix(SOFTWARE_PREFIX));
        let groups = self.groups_of(model).filter(|Group { assessment, .. }| {
            advisory.is_some_and(|(at, _)| assessment.find(at).is_some())
                || assessment
                    .parts
                    .iter()
                    .any(|part| Some(&*part.software.installed.name) == software)
        });
        let is_there =
            |sites: u32| site.is_none_or(|site| self.site_sets[sites as usize].contains(site));
        let places = groups.flat_map(|group| &group.places);
        places.filter(|(sites, _)| is_there(*sites)).map(|(_, count)| *count as usize).sum()
    }

    /// The number of a model's devices whose own disposition of a subject differs from one for the model.
    pub fn count_overruled(
        &self,
        treatments: &Treatments,
        tenant: &TenantId,
        subject: &str,
        (model, site): (&Model, Option<&SiteId>),
        remedy: Remedy,
    ) -> usize {
        let since = self.catalogue.find(subject).map(|(_, one)| one.since).unwrap_or_default();
        let members = self.groups_of(model).flat_map(|group| &group.members);
        let there = members.filter(|one| {
            site.is_none_or(|site| self.site_sets[one.sites as usize].contains(site))
        });
        let own = there.filter_map(|one| treatments.of(tenant, one.id, (subject, since)));
        own.filter(|one| one.treat.remedy != Some(remedy)).count()
    }

    /// The number of units that the SBOM at a position describes.
    pub fn count_sbom(&self, at: usize) -> usize {
        let groups = self.groups.iter().filter(|group| group.assessment.sboms.contains(&at));
        groups.map(|group| group.members.len()).sum()
    }

    /// The positions of recalls, each with units that it matches. A position may repeat.
    pub fn recalled(
        &self,
    ) -> impl Iterator<Item = (usize, impl ExactSizeIterator<Item = DeviceId>)> {
        self.groups.iter().flat_map(|group| {
            group.assessment.recalls.iter().map(|at| (*at, group.members.iter().map(|one| one.id)))
        })
    }

    pub const fn catalogue(&self) -> &Arc<Catalogue> {
        &self.catalogue
    }

    /// Its approximate size, without the catalogue.
    pub fn bytes(&self) -> usize {
        let members: usize = self.groups.iter().map(|group| group.members.len()).sum();
        members * size_of::<Member>()
            + self.groups.len() * size_of::<Group>()
            + self.unseen.len() * 512
    }

    /// The products that the watch list lacks.
    pub fn unwatched(&self) -> Vec<String> {
        let mut met = BTreeSet::new();
        let assessments = self
            .groups
            .iter()
            .map(|group| &group.assessment)
            .filter(|one| met.insert(Arc::as_ptr(one).addr()));
        let own = assessments.flat_map(|one| one.own()).flat_map(watch_keys);
        let keys: BTreeSet<_> = own.chain(self.catalogue.standing_keys()).collect();
        keys.into_iter().filter(|key| self.catalogue.imports.generation_of(key).is_none()).collect()
    }

    fn cached_tally(&self, advisory: u32) -> Option<&Tally> {
        let all = self
            .tallies
            .get_or_init(|| self.catalogue.advisories.iter().map(|_| OnceLock::new()).collect());
        Some(all.get(advisory as usize)?.get_or_init(|| Box::new(self.tally(advisory))))
    }

    /// The versions that devices have of what an advisory names, with their number.
    pub fn versions(&self, advisory: u32) -> impl Iterator<Item = (&InstalledCount, u32)> {
        self.cached_tally(advisory)
            .into_iter()
            .flat_map(|tally| &tally.versions)
            .map(|(one, count)| (one, *count))
    }
}

/// Builds a survey from one device after another.
pub struct Surveyor<'a> {
    matcher: Matcher<'a>,
    survey: Survey,
    /// The position of each group, by the address of its assessment.
    groups: HashMap<(usize, Context), usize>,
    site_sets: HashMap<Vec<SiteId>, u32>,
}

impl<'a> Surveyor<'a> {
    /// One that has seen no device yet.
    #[must_use]
    pub fn new(catalogue: &'a Arc<Catalogue>, treatments: &'a Treatments) -> Self {
        Self {
            matcher: Matcher::new(catalogue, treatments),
            survey: Survey { catalogue: Arc::clone(catalogue), ..Survey::default() },
            groups: HashMap::new(),
            site_sets: HashMap::new(),
        }
    }

    /// Adds a device, as it is shown.
    pub fn look(&mut self, device: &Device) {
        self.add(&self.matcher.assess(device));
    }

    /// Adds a listed unit that has no device.
    pub fn look_unseen(&mut self, tenant: &TenantId, unseen: Unseen) {
        let assessed = self.matcher.assess_equipment(tenant, Equipment::Unseen(&unseen));
        self.add(&assessed);
        if !assessed.assessment.is_empty() {
            self.survey.unseen.insert(unseen.id, unseen);
        }
    }

    fn add(&mut self, assessed: &Assessed<'_>) {
        if let Some(group) = self.group_of(assessed) {
            let (equipment, sites) =
                (assessed.equipment, self.site_set(assessed.equipment.sites()));
            self.add_member(group, equipment.id(), sites, matches!(equipment, Equipment::Seen(_)));
        }
    }

    pub const fn matcher(&self) -> &Matcher<'a> {
        &self.matcher
    }

    /// The position of the group that ranks like some equipment; `None` if that is retired.
    pub fn group_of(&mut self, assessed: &Assessed<'_>) -> Option<usize> {
        if assessed.is_retired {
            return None;
        }
        let (groups, assessment) = (&mut self.survey.groups, &assessed.assessment);
        let treated = assessed
            .treated
            .keys()
            .filter_map(|at| Some((*at, assessed.exposure(*at)?.standing as u8)));
        let (offered, criticality) = match assessment.has_hits() {
            true => (assessed.offered, assessed.criticality().weight),
            false => Default::default(),
        };
        let key = (
            Arc::as_ptr(assessment).addr(),
            Context { offered, criticality, treated: treated.collect() },
        );
        Some(*self.groups.entry(key).or_insert_with_key(|(_, context)| {
            let (assessment, context) = (Arc::clone(assessment), context.clone());
            groups.push(Group { assessment, context, members: Vec::new(), places: Vec::new() });
            groups.len() - 1
        }))
    }

    /// The position of a set of sites.
    pub fn site_set(&mut self, sites: Vec<SiteId>) -> u32 {
        *self.site_sets.entry(sites).or_insert_with_key(|sites| {
            self.survey.site_sets.push(sites.clone());
            self.survey.site_sets.len() as u32 - 1
        })
    }

    pub fn add_member(&mut self, group: usize, id: DeviceId, sites: u32, is_seen: bool) {
        self.survey.groups[group].members.push(Member { id, sites, is_seen });
    }

    /// What was found.
    #[must_use]
    pub fn finish(mut self) -> Survey {
        for Group { members, places, .. } in &mut self.survey.groups {
            members.sort_unstable_by_key(|one| one.sites);
            *places = members
                .chunk_by(|a, b| a.sites == b.sites)
                .map(|all| (all[0].sites, all.len() as u32))
                .collect();
            members.sort_unstable_by_key(|one| one.id);
            members.shrink_to_fit();
        }
        self.survey
    }
}
