//! Lists a survey's exposures in the order of their priority, without putting them in memory.

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};

use wardmesh_common::id::{DeviceId, MintedId, SiteId};

use super::{Group, Member, Survey, Surveyed};
use crate::exposures::Urgency;
use crate::exposures::part::{Hit, Part};
use crate::exposures::{Catalogue, Rank, Standing};

/// The exposures that a query asks for. An empty list or `None` selects all.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    pub sites: Vec<SiteId>,
    pub devices: Vec<DeviceId>,
    pub seen: Option<bool>,
    /// Advisory IDs and CVEs.
    pub advisories: Vec<String>,
    pub states: Vec<Standing>,
    /// The leading words of a software's name and version.
    pub software: Vec<String>,
    /// Each flaw has one row, and a software with many gives only its most urgent exposure for each device.
    pub is_folded: bool,
}

impl Selection {
    pub fn has_state(&self, standing: Standing) -> bool {
        self.states.is_empty() || self.states.contains(&standing)
    }

    fn has_software(&self, part: &Part) -> bool {
        let starts = |title: &str, wanted: &String| {
            let parts = title.split_at_checked(wanted.len());
            parts.is_some_and(|(start, rest)| {
                start.eq_ignore_ascii_case(wanted) && !rest.starts_with(char::is_alphanumeric)
            })
        };
        self.software.is_empty()
            || [part.label(), part.software.title()]
                .iter()
                .any(|title| self.software.iter().any(|wanted| starts(title, wanted)))
    }

    /// A CSAF advisory may have the CVE for another of its products.
    fn has_advisory(&self, catalogue: &Catalogue, part: &Part, hit: &Hit) -> bool {
        let advised = &catalogue.advisories[hit.advisory as usize];
        let has_cve = |id: &str| {
            advised.notice.cves.len() == 1 && hit.as_stated().is_none()
                || part
                    .matched(advised, hit)
                    .cves
                    .iter()
                    .any(|cve| cve.eq_ignore_ascii_case(id.trim()))
        };
        self.advisories.iter().any(|id| advised.has_id(id) || has_cve(id))
    }
}

/// The place of an exposure in the ranking. It stays valid while devices come and go.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor(Reverse<Rank>, u32, DeviceId);

impl Cursor {
    pub const fn of(one: &Surveyed) -> Self {
        Self(Reverse(one.rank), one.advisory, one.device)
    }

    pub fn to_bytes(self) -> Vec<u8> {
        [&self.0.0.0.to_be_bytes()[..], &self.1.to_be_bytes(), &self.2.0.0.to_be_bytes()].concat()
    }

    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (rank, rest) = bytes.split_first_chunk()?;
        let (advisory, device) = rest.split_first_chunk()?;
        let device = DeviceId(MintedId(u128::from_be_bytes(device.try_into().ok()?)));
        Some(Self(Reverse(Rank(u64::from_be_bytes(*rank))), u32::from_be_bytes(*advisory), device))
    }
}

/// Hits of one part of one group that have one status, the most urgent first.
#[derive(Clone, Copy)]
pub(super) struct Run<'a> {
    pub(super) group: &'a Group,
    pub(super) part: usize,
    hits: Hits<'a>,
    pub(super) standing: Standing,
    /// It leaves out the CVE records for which an advisory's row stands.
    is_folded: bool,
}

#[derive(Clone, Copy)]
enum Hits<'a> {
    /// A bucket, in which treated and shadowed hits are skipped.
    Bucket(&'a [u32]),
    One(u32),
}

impl<'a> Run<'a> {
    pub(super) fn part(&self) -> &'a Part {
        &self.group.assessment.parts[self.part]
    }

    pub(super) fn positions(&self) -> &[u32] {
        match &self.hits {
            Hits::Bucket(all) => all,
            Hits::One(only) => std::slice::from_ref(only),
        }
    }

    fn key(&self, position: u32) -> (Reverse<Rank>, u32) {
        let (hit, context) = (&self.part().hits[position as usize], &self.group.context);
        (Reverse(Rank::of(self.standing, hit, context.offered, context.criticality)), hit.advisory)
    }

    /// Its hits from a step on, each with its step and its key.
    pub(super) fn from(&self, step: usize) -> impl Iterator<Item = (usize, (Reverse<Rank>, u32))> {
        let counts = |position: u32| {
            let hit = &self.part().hits[position as usize];
            let is_own = matches!(self.hits, Hits::One(_))
                || self.group.treated(hit.advisory).is_none()
                    && !self.group.assessment.is_shadowed(self.part, hit);
            is_own && !(self.is_folded && self.group.assessment.is_repeat(hit))
        };
        let rest = self.positions().iter().enumerate().skip(step);
        rest.filter(move |(_, position)| counts(**position))
            .map(|(step, position)| (step, self.key(*position)))
    }

    /// The urgency of the hit at a step; `None` unless it is open.
    pub(super) fn urgency(&self, catalogue: &Catalogue, step: usize) -> Option<Urgency> {
        let (hit, context) =
            (&self.part().hits[self.positions()[step] as usize], &self.group.context);
        let flaw = (&catalogue.advisories[hit.advisory as usize], hit);
        self.standing
            .is_open()
            .then(|| Urgency::of(flaw, context.offered.reach(hit.access), context.criticality))
    }

    /// The run of its first hit alone.
    fn first(&self) -> Option<((Reverse<Rank>, u32), Self)> {
        let (step, key) = self.from(0).next()?;
        Some((key, Self { hits: Hits::One(self.positions()[step]), ..*self }))
    }
}

impl Group {
    /// The run of one advisory.
    pub(super) fn run_of(&self, advisory: u32) -> Option<Run<'_>> {
        let (part, hit) = self.assessment.find(advisory)?;
        let standing =
            self.treated(advisory).unwrap_or(self.assessment.parts[part].hits[hit].standing);
        Some(Run { group: self, part, hits: Hits::One(hit as u32), standing, is_folded: false })
    }

    /// Adds the runs that a selection without advisories has.
    pub(super) fn add_runs<'a>(&'a self, selection: &Selection, runs: &mut Vec<Run<'a>>) {
        let treated: Vec<_> = self
            .context
            .treated
            .iter()
            .filter_map(|(advisory, _)| self.run_of(*advisory))
            .collect();
        for (at, part) in self
            .assessment
            .parts
            .iter()
            .enumerate()
            .filter(|(_, part)| selection.has_software(part))
        {
            let buckets = part.buckets.iter().map(|bucket| {
                let standing = part.hits[bucket.strongest as usize].standing;
                Run {
                    group: self,
                    part: at,
                    hits: Hits::Bucket(&bucket.hits),
                    standing,
                    is_folded: false,
                }
            });
            let own = buckets.chain(treated.iter().copied().filter(|run| run.part == at));
            let own = own
                .filter(|run| selection.has_state(run.standing))
                .map(|run| Run { is_folded: selection.is_folded, ..run });
            match selection.is_folded && part.is_folded {
                true => runs.extend(
                    own.filter_map(|run| run.first())
                        .min_by_key(|(key, _)| *key)
                        .map(|(_, run)| run),
                ),
                false => runs.extend(own),
            }
        }
    }
}

/// The next exposure of a run: its place, the run, the step within the run, and the member.
type Head = Reverse<(Cursor, u32, u32, u32)>;

struct Ranking<'a> {
    /// Each with a position in `members`.
    runs: Vec<(Run<'a>, usize)>,
    members: Vec<Cow<'a, [Member]>>,
    heads: BinaryHeap<Head>,
}

impl Ranking<'_> {
    /// The first exposure of a run from a step on that lies after a place.
    fn head(&self, at: usize, step: usize, after: Option<Cursor>) -> Option<Head> {
        let (run, members) = (&self.runs[at].0, &self.members[self.runs[at].1]);
        run.from(step).find_map(|(step, (rank, advisory))| {
            let is_before = |one: &Member| Some(Cursor(rank, advisory, one.id)) <= after;
            let member =
                if is_before(members.first()?) { members.partition_point(is_before) } else { 0 };
            Some(Reverse((
                Cursor(rank, advisory, members.get(member)?.id),
                at as u32,
                step as u32,
                member as u32,
            )))
        })
    }
}

impl Iterator for Ranking<'_> {
    type Item = Surveyed;

    fn next(&mut self) -> Option<Surveyed> {
        let Reverse((Cursor(rank, advisory, device), at, step, member)) = self.heads.pop()?;
        let (run, members) = &self.runs[at as usize];
        let members = &self.members[*members];
        let next = match members.get(member as usize + 1) {
            Some(next) => Some(Reverse((Cursor(rank, advisory, next.id), at, step, member + 1))),
            None => self.head(at as usize, step as usize + 1, None),
        };
        let (score, sites) = (Reverse(rank.0.score()), members[member as usize].sites);
        let surveyed =
            Surveyed { score, device, advisory, standing: run.standing, rank: rank.0, sites };
        self.heads.extend(next);
        Some(surveyed)
    }
}

impl Survey {
    /// The highest urgency among the open exposures to a selection's advisories.
    pub fn urgency(&self, selection: &Selection) -> Option<Urgency> {
        let advisories: BTreeSet<u32> =
            selection.advisories.iter().flat_map(|id| self.catalogue.select(id)).collect();
        let runs = self
            .members(selection)
            .flat_map(|(group, _)| advisories.iter().filter_map(move |at| group.run_of(*at)));
        runs.filter_map(|run| run.urgency(&self.catalogue, 0)).min()
    }

    /// The groups that have selected members, with these members.
    pub(super) fn members<'a, 's>(
        &'a self,
        selection: &'s Selection,
    ) -> impl Iterator<Item = (&'a Group, Cow<'a, [Member]>)> + use<'a, 's> {
        let Selection { sites, devices, seen, .. } = selection;
        let is_there: Vec<_> = self
            .site_sets
            .iter()
            .map(|own| sites.is_empty() || own.iter().any(|site| sites.contains(site)))
            .collect();
        let is_unfiltered = devices.is_empty() && seen.is_none() && !is_there.contains(&false);
        let wanted = BTreeSet::from_iter(devices);
        self.groups.iter().filter_map(move |group| {
            let all = group.members.as_slice();
            if is_unfiltered {
                return Some((group, Cow::Borrowed(all)));
            }
            let passes = |one: &Member| {
                is_there[one.sites as usize] && seen.is_none_or(|seen| seen == one.is_seen)
            };
            let members: Vec<_> = if wanted.is_empty() {
                all.iter().copied().filter(passes).collect()
            } else {
                // The members are sorted by ID.
                let find = |id: &&DeviceId| all.binary_search_by_key(*id, |one| one.id).ok();
                wanted.iter().filter_map(|id| Some(all[find(id)?])).filter(passes).collect()
            };
            (!members.is_empty()).then_some((group, Cow::Owned(members)))
        })
    }

    /// The selected exposures after a place, the most urgent first.
    pub fn select<'a>(
        &'a self,
        selection: &Selection,
        after: Option<Cursor>,
    ) -> impl Iterator<Item = Surveyed> + use<'a> {
        let advisories: BTreeSet<u32> =
            selection.advisories.iter().flat_map(|id| self.catalogue.select(id)).collect();
        let (mut ranking, mut runs) = (
            Ranking { runs: Vec::new(), members: Vec::new(), heads: BinaryHeap::new() },
            Vec::new(),
        );
        for (group, members) in self.members(selection) {
            if selection.advisories.is_empty() {
                group.add_runs(selection, &mut runs);
            }
            runs.extend(advisories.iter().filter_map(|at| group.run_of(*at)).filter(|run| {
                let (part, hit) = (run.part(), run.positions()[0] as usize);
                selection.has_state(run.standing)
                    && selection.has_software(part)
                    && selection.has_advisory(&self.catalogue, part, &part.hits[hit])
            }));
            ranking.runs.extend(runs.drain(..).map(|run| (run, ranking.members.len())));
            ranking.members.push(members);
        }
        let heads = ranking.runs.iter().enumerate().filter_map(|(at, (run, _))| {
            let is_passed = |position: &u32| {
                after.is_some_and(|Cursor(rank, advisory, _)| run.key(*position) < (rank, advisory))
            };
            ranking.head(at, after.map_or(0, |_| run.positions().partition_point(is_passed)), after)
        });
        ranking.heads = heads.collect::<Vec<_>>().into();
        ranking
    }
}
