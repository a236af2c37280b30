//! The exposures of one software before dispositions. Every device with that software shares them.
//!
//! An old operating system has thousands, so a hit keeps only what ranks it. The rest is evaluated again when it is shown.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::sync::Arc;

use super::priority::signs_weight;
use super::reach::Access;
use super::recorded::evaluate::{Evaluator, Finding};
use super::recorded::index::Names;
use super::software::{Kind, Software};
use super::{Advised, Catalogue, Match, Standing};

/// From this number of CVE records on, tables and notifications show a software as one entry.
const FOLDED_FROM: usize = 5;

/// The CVSS score, in tenths, of an advisory that gives none.
pub(crate) const CVSS_DEFAULT: u8 = 70;

#[derive(Clone, Debug)]
pub struct Hit {
    /// The position in the catalogue.
    pub advisory: u32,
    pub standing: Standing,
    /// The highest base score, in tenths.
    pub cvss: Option<u8>,
    pub is_exploited: bool,
    /// The highest EPSS probability, in parts per million.
    pub(crate) likelihood: Option<u32>,
    pub(crate) access: Access,
    /// The match, unless it follows from CVE records alone.
    stated: Option<Box<Match>>,
}

impl Hit {
    pub(super) fn stated(matched: Match) -> Self {
        let Match { advisory, standing, cvss, likelihood, access, .. } = matched;
        let is_exploited = !matched.exploited.is_empty();
        Self {
            advisory: advisory as u32,
            standing,
            cvss,
            is_exploited,
            likelihood,
            access,
            stated: Some(Box::new(matched)),
        }
    }

    fn recorded(at: u32, advised: &Advised, found: &Finding<'_>) -> Self {
        let (cvss, access) = advised.severity_of(found.record);
        let mut cves = advised.cves_of(found.record);
        Self {
            advisory: at,
            standing: found.standing,
            cvss,
            likelihood: cves.clone().filter_map(|cve| advised.likelihood_of(cve)).max(),
            is_exploited: cves.any(|cve| advised.exploited.contains(cve)),
            access: access.through(found.service),
            stated: None,
        }
    }

    pub(crate) fn as_stated(&self) -> Option<&Match> {
        self.stated.as_deref()
    }

    /// Orders hits as the default weights of the risk score do.
    fn strength(&self) -> u64 {
        u64::from(self.cvss.unwrap_or(CVSS_DEFAULT))
            * (1_000_000 + u64::from(self.likelihood.unwrap_or(0)))
    }
}

/// Hits whose order is the same for every device.
#[derive(Clone, Debug)]
pub(super) struct Bucket {
    /// Positions among the hits, the most urgent first.
    pub(super) hits: Vec<u32>,
    /// The position of the hit that adds most to a risk score.
    pub(super) strongest: u32,
}

#[derive(Clone, Debug)]
pub struct Part {
    pub software: Arc<Software>,
    /// The software's name, spelt alike for all units of a catalogued model.
    pub name: String,
    /// In catalogue order.
    pub(super) hits: Vec<Hit>,
    pub(super) buckets: Vec<Bucket>,
    pub is_folded: bool,
    /// The highest version that a hit names as its fix.
    pub fixed_version: Option<String>,
    /// The advisory that names that version.
    pub(super) fixed_by: Option<u32>,
    pub(super) names: Names,
    /// The advisories that name the software and have no hit, because its version or its packages are not known.
    pub(super) undecided: Vec<u32>,
}

impl Part {
    pub(super) fn new(software: Arc<Software>, name: String, hits: Vec<Hit>) -> Self {
        let (buckets, fixed_version, fixed_by, names, undecided) = Default::default();
        let mut part = Self {
            software,
            name,
            hits,
            buckets,
            is_folded: false,
            fixed_version,
            fixed_by,
            names,
            undecided,
        };
        part.sort();
        part
    }

    /// Matches a software against all CVE records.
    pub(super) fn recorded(catalogue: &Catalogue, software: Arc<Software>) -> Self {
        let index = catalogue.index();
        let names = index.names(&catalogue.knowledge, &software);
        let evaluator = Evaluator::new(&software, &names);
        // A system that is only known as Linux or Windows would match thousands of records.
        let is_vague = software.kind == Kind::OperatingSystem && software.is_unversioned();
        let (mut hits, mut undecided, mut fixes) = (Vec::new(), Vec::new(), Vec::new());
        let earlier = catalogue.carried.take(&software, &names);
        for at in index.advisories(&names) {
            if let Some((part, old)) =
                earlier.as_ref().and_then(|one| Some((&one.part, one.position(at)?)))
            {
                hits.extend(
                    part.position(old).map(|hit| Hit { advisory: at, ..part.hits[hit].clone() }),
                );
                undecided.extend(part.undecided.binary_search(&old).map(|_| at));
                continue;
            }
            let advised = &catalogue.advisories[at as usize];
            match evaluator
                .evaluate(advised)
                .filter(|found| found.standing != Standing::NotAffected)
            {
                Some(_) if software.is_guess() || is_vague && advised.exploited.is_empty() => {
                    undecided.push(at)
                }
                None if software.is_distribution() => undecided.push(at),
                Some(found) => {
                    hits.push(Hit::recorded(at, advised, &found));
                    fixes.extend(found.fixed_version().map(|version| (version, at)));
                }
                None => {}
            }
        }
        let (newest, fixed_by) = fixes
            .into_iter()
            .max_by_key(|(version, _)| wardmesh_inventory::keys::natural_key(version))
            .unzip();
        // A hospital cannot update a component by itself.
        let fixed_version = newest.filter(|_| !software.is_from_sbom()).map(str::to_owned);
        hits.shrink_to_fit();
        let name = if hits.is_empty() { String::new() } else { catalogue.standard_name(&software) };
        let part = Self::new(Arc::clone(&software), name, hits);
        Self { fixed_version, fixed_by, names, undecided, ..part.folded() }
    }

    /// Makes it one entry of tables if it has many hits.
    pub(super) fn folded(self) -> Self {
        Self { is_folded: self.hits.len() >= FOLDED_FROM, ..self }
    }

    /// Fills the buckets.
    pub(super) fn sort(&mut self) {
        let hit = |at: &u32| &self.hits[*at as usize];
        let kind = |at: &u32| (hit(at).standing, hit(at).is_exploited, hit(at).access);
        let mut all: Vec<u32> = (0..self.hits.len() as u32).collect();
        all.sort_by_key(|at| (kind(at), Reverse((signs_weight(hit(at)), hit(at).cvss))));
        let buckets = all.chunk_by(|a, b| kind(a) == kind(b)).map(|hits| Bucket {
            strongest: self.strongest(hits.iter().copied()).unwrap_or_default(),
            hits: hits.to_vec(),
        });
        self.buckets = buckets.collect();
    }

    pub(super) fn strongest(&self, among: impl Iterator<Item = u32>) -> Option<u32> {
        among.min_by_key(|at| Reverse(self.hits[*at as usize].strength()))
    }

    /// The position of the hit for an advisory.
    pub(super) fn position(&self, advisory: u32) -> Option<usize> {
        self.hits.binary_search_by_key(&advisory, |hit| hit.advisory).ok()
    }

    /// A hit's own fix, or the version that removes all of the software's CVE records.
    pub(super) fn fix_of<'a>(&'a self, hit: &'a Hit) -> Option<&'a String> {
        hit.as_stated().map_or(&self.fixed_version, |matched| &matched.fixed_version).as_ref()
    }

    /// The number of its hits, and of the known exploited ones.
    pub fn counts(&self) -> (usize, usize) {
        let exploited =
            self.buckets.iter().filter(|one| self.hits[one.strongest as usize].is_exploited);
        (self.hits.len(), exploited.map(|one| one.hits.len()).sum())
    }

    /// The name of its entry in tables: a model, or a software with its version.
    pub fn label(&self) -> String {
        let version = self.software.installed.versions.first();
        version.map_or_else(|| self.name.clone(), |version| format!("{} {version}", self.name))
    }

    pub(super) fn matched<'a>(&'a self, advised: &Advised, hit: &'a Hit) -> Cow<'a, Match> {
        if let Some(matched) = &hit.stated {
            return Cow::Borrowed(matched);
        }
        let evaluator = Evaluator::new(&self.software, &self.names);
        let found = evaluator.evaluate(advised);
        let cves: Vec<_> =
            found.iter().flat_map(|found| advised.cves_of(found.record)).cloned().collect();
        let reason = found.map(|found| found.reason(&self.software)).unwrap_or_default();
        let fixed_version = found.and_then(|found| found.fixed_version()).map(str::to_owned);
        let name = &self.software.installed.name;
        let remedy = match self.software.is_from_sbom() {
            true => fixed_version.as_ref().map(|version| {
                format!("Ask the manufacturer for firmware with {name} {version} or later.")
            }),
            false => fixed_version
                .as_ref()
                .map(|version| format!("Update {name} to {version} or later.")),
        };
        Cow::Owned(Match {
            advisory: hit.advisory as usize,
            product: found.map_or(0, |found| advised.position_of(found.product)),
            installed: self.software.installed.clone(),
            version: found.and_then(|found| found.version).map(str::to_owned),
            standing: hit.standing,
            reason: self.software.with_conflict(reason),
            exploited: cves.iter().filter(|cve| advised.exploited.contains(cve)).cloned().collect(),
            cves,
            likelihood: hit.likelihood,
            cvss: hit.cvss,
            access: hit.access,
            remedy: advised.remedy(usize::MAX).or(remedy).filter(|_| hit.standing.is_open()),
            fixed_version: fixed_version.filter(|_| self.fixed_version.is_some()),
            is_bounded: false,
        })
    }
}
