//! The devices that have equal exposures. A filter tests each device and each flaw once, and never their pairs.

use wardmesh_common::id::{DeviceId, SiteId};

use super::{Group, Selection, Survey};
use crate::exposures::{Advised, Hit, Part, Standing, Urgency};

pub struct Cohort<'a> {
    survey: &'a Survey,
    group: &'a Group,
}

/// An exposure that each device of a cohort has.
#[derive(Clone, Copy)]
pub struct SharedExposure<'a> {
    pub advisory: &'a Advised,
    pub part: &'a Part,
    pub hit: &'a Hit,
    pub standing: Standing,
    pub urgency: Option<Urgency>,
    pub priority: u16,
}

impl SharedExposure<'_> {
    /// A manufacturer's letter has a rating, and no CVSS score.
    pub fn is_letter(&self) -> bool {
        self.advisory.notice.id.starts_with(crate::advisories::letter::PREFIX)
    }

    pub fn fixed_version(&self) -> Option<String> {
        self.part.matched(self.advisory, self.hit).fixed_version.clone()
    }

    /// A CSAF advisory may have further CVEs, for its other products.
    pub fn cves(&self) -> &[String] {
        self.hit.as_stated().map_or(&self.advisory.notice.cves, |matched| &matched.cves)
    }
}

impl Survey {
    pub fn cohorts(&self) -> impl Iterator<Item = Cohort<'_>> {
        self.groups.iter().map(|group| Cohort { survey: self, group })
    }
}

impl<'a> Cohort<'a> {
    /// Each device with its sites.
    pub fn devices(&self) -> impl Iterator<Item = (DeviceId, &'a [SiteId])> {
        self.group
            .members
            .iter()
            .map(|one| (one.id, &self.survey.site_sets[one.sites as usize][..]))
    }

    pub fn exposures(&self) -> Vec<SharedExposure<'a>> {
        let catalogue = &*self.survey.catalogue;
        let mut runs = Vec::new();
        self.group.add_runs(&Selection::default(), &mut runs);
        let each = runs.iter().flat_map(|run| {
            run.from(0).map(|(step, (rank, advisory))| SharedExposure {
                advisory: &catalogue.advisories[advisory as usize],
                part: run.part(),
                hit: &run.part().hits[run.positions()[step] as usize],
                standing: run.standing,
                urgency: run.urgency(catalogue, step),
                priority: rank.0.score(),
            })
        });
        each.collect()
    }
}
