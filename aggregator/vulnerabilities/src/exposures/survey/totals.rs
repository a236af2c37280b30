//! Counts a survey's devices: by advisory, by software, by site, and by how far they were checked.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

use wardmesh_common::id::SiteId;

use super::{Counts, Group, InstalledCount, Selection, Survey};
use crate::exposures::Urgency;
use crate::exposures::{Checked, Coverage, Feeds, Part, Question, Rank, Standing};

/// An advisory that matches devices, or a software with many CVEs.
#[derive(Clone, Debug)]
pub struct Lead {
    /// For a software, its most urgent one.
    pub advisory: u32,
    /// The highest among its exposures.
    pub rank: Rank,
    /// Devices that it may affect.
    pub devices: u32,
    pub folded: Option<Arc<Part>>,
    /// The highest among its open exposures.
    pub urgency: Option<Urgency>,
}

/// The devices of an advisory or a software.
#[derive(Debug, Default)]
pub struct Tally {
    pub sites: BTreeMap<SiteId, Counts>,
    /// Listed equipment that has no site.
    pub without_site: Option<Counts>,
    pub versions: BTreeMap<InstalledCount, u32>,
}

impl Survey {
    /// The matching advisories, by priority, then severity, then number of devices.
    pub fn leads(&self, is_folded: bool) -> &[Lead] {
        self.leads[usize::from(is_folded)]
            .get_or_init(|| self.leads_of(&Selection { is_folded, ..Selection::default() }))
    }

    /// Like [`Self::leads`], for the selected software only. It is not cached.
    pub fn leads_of(&self, selection: &Selection) -> Vec<Lead> {
        let (is_folded, mut runs) = (selection.is_folded, Vec::new());
        let mut by_advisory: Vec<Option<Lead>> = vec![None; self.catalogue.advisories.len()];
        let mut by_software = HashMap::<String, Option<Lead>>::new();
        for group in &self.groups {
            group.add_runs(selection, &mut runs);
            for run in runs.drain(..) {
                let part = Some(&group.assessment.parts[run.part])
                    .filter(|part| is_folded && part.is_folded);
                let devices = if run.standing.is_open() { group.members.len() as u32 } else { 0 };
                for (step, (Reverse(rank), advisory)) in run.from(0) {
                    let slot = match part {
                        Some(part) => by_software.entry(part.label()).or_default(),
                        None => &mut by_advisory[advisory as usize],
                    };
                    let lead = slot.get_or_insert_with(|| Lead {
                        advisory,
                        rank,
                        devices: 0,
                        folded: part.cloned(),
                        urgency: None,
                    });
                    lead.devices += devices;
                    lead.urgency =
                        lead.urgency.into_iter().chain(run.urgency(&self.catalogue, step)).min();
                    if rank > lead.rank {
                        (lead.advisory, lead.rank) = (advisory, rank);
                    }
                }
            }
        }
        let mut leads: Vec<_> =
            by_advisory.into_iter().chain(by_software.into_values()).flatten().collect();
        leads.sort_by_cached_key(|one| {
            (
                Reverse((one.rank, one.devices)),
                one.advisory,
                one.folded.as_ref().map(|part| part.label()),
            )
        });
        leads
    }

    /// The devices that an advisory matches.
    pub fn tally(&self, advisory: u32) -> Tally {
        let (mut installed, advised) =
            (HashMap::new(), &self.catalogue.advisories[advisory as usize]);
        self.count(|group| {
            let run = group.run_of(advisory)?;
            let part = run.part();
            let version = installed.entry(std::ptr::from_ref(part).addr()).or_insert_with(|| {
                let decided =
                    part.matched(advised, &part.hits[part.position(advisory)?]).version.clone();
                decided.or_else(|| {
                    part.software
                        .installed
                        .versions
                        .first()
                        .filter(|_| part.software.is_banner)
                        .cloned()
                })
            });
            Some(InstalledCount {
                name: part.software.installed.name.clone(),
                version: version.clone(),
                standing: run.standing,
            })
        })
    }

    /// The devices with a software, each under the status of its most urgent exposure.
    pub fn tally_software(&self, part: &Part) -> Tally {
        let (selection, mut runs) =
            (Selection { is_folded: true, ..Selection::default() }, Vec::new());
        let version = part.software.installed.versions.first();
        let is_it = |other: &Part| {
            other.is_folded
                && other.name == part.name
                && other.software.installed.versions.first() == version
        };
        self.count(|group| {
            group.assessment.parts.iter().find(|other| is_it(other))?;
            group.add_runs(&selection, &mut runs);
            let standing =
                runs.drain(..).filter(|run| is_it(run.part())).map(|run| run.standing).min()?;
            Some(InstalledCount { name: part.name.clone(), version: version.cloned(), standing })
        })
    }

    fn count<'a>(
        &'a self,
        mut installed: impl FnMut(&'a Group) -> Option<InstalledCount>,
    ) -> Tally {
        let (mut tally, mut by_set) =
            (Tally::default(), vec![Counts::default(); self.site_sets.len()]);
        for (group, installed) in
            self.groups.iter().filter_map(|group| Some((group, installed(group)?)))
        {
            group.places.iter().for_each(|(set, count)| {
                by_set[*set as usize][installed.standing as usize] += count
            });
            *tally.versions.entry(installed).or_default() += group.members.len() as u32;
        }
        for (sites, counts) in self
            .site_sets
            .iter()
            .zip(by_set)
            .filter(|(_, counts)| *counts != [0; Standing::ALL.len()])
        {
            let add = |totals: &mut Counts| {
                totals.iter_mut().zip(counts).for_each(|(total, count)| *total += count)
            };
            sites.iter().for_each(|site| add(tally.sites.entry(site.clone()).or_default()));
            if sites.is_empty() {
                add(tally.without_site.get_or_insert_default());
            }
        }
        tally
    }

    /// How far the selected devices were checked: for all of some questions, or else against the feeds as a whole.
    pub fn coverage(
        &self,
        selection: &Selection,
        questions: &[Question<'_>],
        current: Feeds,
    ) -> Coverage {
        let mut coverage = Coverage::default();
        for (Group { assessment, .. }, members) in self.members(selection) {
            let each: Vec<_> = questions.iter().map(|one| assessment.checked_for(one)).collect();
            let checked = match each.iter().filter_map(|one| one.gap()).min() {
                _ if questions.is_empty() => assessment.checked(current),
                None => Checked::Fully,
                Some(gap) if each.iter().all(|one| matches!(one, Checked::Not(_))) => {
                    Checked::Not(gap)
                }
                Some(gap) => Checked::Partly(gap),
            };
            coverage.add(checked, members.len() as u64);
        }
        coverage
    }

    /// How many of the selected devices have a model, which a recall needs to match.
    pub fn recall_coverage(&self, selection: &Selection, is_current: bool) -> Coverage {
        let mut coverage = Coverage::default();
        for (group, members) in self.members(selection) {
            coverage.add(
                group
                    .assessment
                    .checked_for_recalls(!self.catalogue.recalls.is_empty(), is_current),
                members.len() as u64,
            );
        }
        coverage
    }
}
