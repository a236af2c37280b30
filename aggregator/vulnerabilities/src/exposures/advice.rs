//! Chooses the version to advise for a product, by matching each candidate as if it were installed.
//!
//! A candidate is the end of a range that includes the version before it. A source has therefore listed it, and for that train.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_inventory::keys::natural_key;

use super::assessment::Assessment;
use super::software::Software;
use super::{Catalogue, Hit, Kind, Part, Standing};

/// Each candidate leads to at most one further one. Real chains have up to three.
const TRIALS_MAX: usize = 8;

/// A flaw that was published this long before a version's own fixes is unlikely to be in it.
const OUTDATED_AFTER: Duration = Duration::from_hours(3 * 365 * 24);

/// An update that closes some flaws of a product, and opens no exploited one.
#[derive(Debug)]
pub struct Update {
    pub(crate) version: String,
    /// The product's flaws that the version still has, as positions in the catalogue. The most severe is first.
    pub(crate) stays_open: Arc<[u32]>,
    /// Those that are worth naming: a source says that the version has them.
    /// A record that is years older than the version only lacks an upper bound.
    pub(crate) named: Vec<u32>,
}

/// An open flaw of one version.
struct Flaw<'a> {
    part: &'a Part,
    hit: &'a Hit,
}

impl Flaw<'_> {
    fn fix(&self, catalogue: &Catalogue) -> Option<String> {
        // An old system has thousands of flaws without one.
        self.latest_fix()?;
        let advised = &catalogue.advisories[self.hit.advisory as usize];
        self.part.matched(advised, self.hit).fixed_version.clone()
    }

    fn latest_fix(&self) -> Option<&String> {
        self.part.fix_of(self.hit).filter(|_| self.hit.standing != Standing::Unknown)
    }
}

fn open_flaws(assessment: &Assessment, is_wanted: impl Fn(&Part) -> bool) -> Vec<Flaw<'_>> {
    let wanted = assessment.open_hits().filter(|(part, _)| is_wanted(part));
    wanted.map(|(part, hit)| Flaw { part, hit }).collect()
}

fn order(version: &str) -> impl Ord + use<> {
    natural_key(version.trim_start_matches(['v', 'V']))
}

/// A candidate with the flaws that it leaves open.
struct Trial {
    exploited: usize,
    update: Update,
}

/// The lowest candidate among those that leave the fewest flaws open, exploited ones first.
/// `None` if no candidate closes a flaw, or if the product has exploited flaws and none closes one of those.
pub(super) fn update(catalogue: &Catalogue, present: &Assessment, name: &str) -> Option<Update> {
    let flaws = open_flaws(present, |part| part.name == name);
    let mut fixes =
        Vec::from_iter(flaws.iter().filter_map(|flaw| Some((flaw.latest_fix()?, flaw.part))));
    fixes.dedup_by_key(|(version, _)| *version);
    let (first, part) = fixes.into_iter().max_by_key(|(version, _)| order(version))?;
    let advisories = |is_wanted: fn(&Hit) -> bool| -> BTreeSet<u32> {
        flaws.iter().filter(|flaw| is_wanted(flaw.hit)).map(|flaw| flaw.hit.advisory).collect()
    };
    let own = advisories(|_| true);
    let exploited = advisories(|hit| hit.is_exploited);

    // A model and the program of its name are one product, and an update changes both.
    let has_flaw = |one: &Software| flaws.iter().any(|flaw| *flaw.part.software == *one);
    let namesakes = present.own().filter(|one| **one != *part.software && has_flaw(one));
    let installed = Vec::from_iter([&*part.software].into_iter().chain(namesakes));

    let mut trials = Vec::new();
    let mut next = Some(first.clone());
    for _ in 0..TRIALS_MAX {
        let Some(version) = next.take() else { break };
        let updated = Vec::from_iter(installed.iter().map(|one| one.updated_to(&version)));
        // An advisory about a model may depend on its operating system.
        let systems = present.own().filter(|one| {
            part.software.kind == Kind::Firmware && one.kind == Kind::OperatingSystem
        });
        let all = Vec::from_iter(updated.iter().chain(systems).cloned());
        let assessment = catalogue.assess_software(&all);
        let (mut blocking, others): (Vec<_>, Vec<_>) =
            open_flaws(&assessment, |part| updated.contains(&part.software))
                .into_iter()
                .partition(|flaw| flaw.hit.is_exploited || own.contains(&flaw.hit.advisory));
        // A record that lists versions names no fix, but the fix of a later flaw may include it.
        let later = blocking.iter().filter_map(|flaw| flaw.fix(catalogue));
        next = later
            .max_by_key(|fix| order(fix))
            .or_else(|| blocking.first().and(others.iter().find_map(Flaw::latest_fix)).cloned())
            .filter(|fix| order(fix) > order(&version));
        blocking.sort_by_key(|flaw| {
            (std::cmp::Reverse((flaw.hit.is_exploited, flaw.hit.cvss)), flaw.hit.advisory)
        });
        let mut stays_open = Vec::from_iter(blocking.iter().map(|flaw| flaw.hit.advisory));
        stays_open.dedup();
        let still_exploited = stays_open.iter().filter(|at| exploited.contains(at)).count();
        let opens_none = stays_open.iter().all(|at| own.contains(at));
        let helps = match exploited.len() {
            0 => stays_open.len() < own.len(),
            before => still_exploited < before,
        };
        if opens_none && helps {
            let published = |at: &u32| catalogue.advisories[*at as usize].published();
            let released =
                own.iter().filter(|at| !stays_open.contains(at)).filter_map(published).max();
            let is_outdated = |at: &u32| {
                let times = published(at).zip(released);
                !exploited.contains(at)
                    && times.is_some_and(|(flaw, fix)| fix.since(flaw) > OUTDATED_AFTER)
            };
            let stated = blocking.iter().filter(|flaw| flaw.hit.standing != Standing::Unknown);
            let mut named = Vec::from_iter(stated.map(|flaw| flaw.hit.advisory));
            named.retain(|at| !is_outdated(at));
            named.dedup();
            let version = version.trim_end_matches(':').to_owned();
            let update = Update { version, stays_open: stays_open.into(), named };
            trials.push(Trial { exploited: still_exploited, update });
        }
    }
    let best = trials.into_iter().min_by_key(|one| (one.exploited, one.update.stays_open.len()));
    best.map(|trial| trial.update)
}
