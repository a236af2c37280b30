//! An exposure as the API shows it.

use std::cmp::Reverse;

use wardmesh_domain::documents::Deadlines;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Treatment;
use wardmesh_domain::state::vulnerabilities::dispositions::Target;
use wardmesh_vulnerabilities::exposures::{
    Assessed, Match, Priority, Rated, SOFTWARE_PREFIX, Selection, Term, Urgency,
};

use super::super::advisories::AdvisedView;
use super::EquipmentView;
use super::software::ClaimView;
use crate::query::format::cvss;
use crate::routes::prelude::*;

/// A match between a device and an advisory.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Exposure)]
pub(super) struct ExposureView {
    /// Exposure ID: the device ID and advisory ID, joined by `~`.
    #[schema(example = "dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX~ICSMA-22-174-01")]
    id: String,
    #[serde(flatten)]
    equipment: EquipmentView,
    /// Advisory ID.
    advisory: String,
    /// Advisory title.
    title: String,
    /// The advisory's CVE IDs that concern the device's products.
    cves: Vec<String>,
    /// The key of each flaw: its CVE ID, or else the advisory's ID. A device's rows with the same key are sources about one flaw.
    flaws: Vec<String>,
    /// Those CVEs that are known exploited, according to the imported KEV catalogue
    /// or their own records.
    known_exploited: Vec<String>,
    /// Highest CVSS base score among those CVEs.
    cvss: Option<f64>,
    /// Highest EPSS probability among those CVEs, in parts per million.
    likelihood: Option<u32>,
    /// The advisory's main remediation for the product.
    remedy: Option<String>,
    /// First version that is not affected, if the advisory states one.
    fixed_version: Option<String>,
    /// Exposure status: `affected`, `likely`, `unknown`, `mitigated`, `accepted`, `fixed` or
    /// `not_affected`.
    state: &'static str,
    /// Reason for the exposure status.
    reason: String,
    /// Exposure priority and its factors.
    priority: PriorityView,
    /// When to act: `now`, `soon` or `routine`. Null unless the exposure is open.
    urgency: Option<&'static str>,
    /// The days within which to act, by its urgency.
    act_within_days: Option<u16>,
    /// The device's product that determined the status.
    installed: InstalledView,
    /// The advisory's product that determined the status.
    affected: AdvisedView,
    /// Active disposition, if any.
    treatment: Option<TreatmentView>,
    /// With `group=software`: the exposures of the same software that this one stands for.
    #[serde(skip_serializing_if = "Option::is_none")]
    group: Option<GroupView>,
}

/// The CVEs of one software.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = ExposureGroup)]
pub(super) struct GroupView {
    /// Name and version, for the `software` filter.
    pub(super) software: String,
    /// Number of CVEs.
    pub(super) cves: usize,
    /// Number of known exploited CVEs.
    pub(super) known_exploited: usize,
}

/// The priority of an exposure: the product of three factors.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Priority)]
struct PriorityView {
    /// Exposure priority, from 0 to 1,000.
    score: u16,
    /// Confidence that the device is vulnerable.
    exposure: TermView,
    /// Likelihood of an attack: the signs of exploitation, and the way to the flaw.
    exploitation: TermView,
    /// Criticality of the device.
    criticality: TermView,
}

/// One factor of an exposure priority.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = PriorityTerm)]
struct TermView {
    /// Weight, from 0 to 1,000.
    weight: u16,
    /// Explanation of the weight.
    because: String,
}

/// A product reported by a device.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = InstalledProduct)]
struct InstalledView {
    /// Product name, as reported or derived from the software name.
    name: String,
    /// Version that determined the status, or else the first observed version.
    version: Option<String>,
    /// Source attribute, such as `dicom.implementation_version_name`.
    source: &'static str,
    /// Each version with its source, if the device and a label or the CMMS disagree.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    conflict: Vec<ClaimView>,
}

/// The disposition of an exposure.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Treatment)]
pub(super) struct TreatmentView {
    /// Equipment that the disposition covers: `device`, `model` or `virtual_patch`.
    scope: &'static str,
    /// Present if it covers all flaws of this software.
    #[serde(skip_serializing_if = "Option::is_none")]
    software: Option<String>,
    /// Disposition: `mitigated`, `accepted` or `fixed`.
    state: Option<&'static str>,
    /// Reason for the disposition.
    reason: String,
    /// User who made the change.
    by: String,
    /// Time the disposition was set.
    at: String,
    /// Expiry time; null for no expiry.
    until: Option<String>,
}

impl ExposureView {
    pub(super) fn software(&self) -> &str {
        &self.installed.name
    }

    /// The decision in force, in words, unless it is the device's own one of this breadth.
    pub(super) fn wider_decision(&self, is_for_software: bool) -> Option<String> {
        let TreatmentView { scope, software, state, by, at, .. } = self.treatment.as_ref()?;
        let breadth = match (*scope, software) {
            ("model", _) => "the whole model".to_owned(),
            ("virtual_patch", _) => "a virtual patch".to_owned(),
            (_, Some(name)) if !is_for_software => format!("all vulnerabilities of {name}"),
            _ => return None,
        };
        Some(format!("{by} recorded '{}' for {breadth} on {at:.10}", (*state)?))
    }

    /// A device's exposures, the most urgent first.
    pub(super) fn ranked(
        assessed: &Assessed<'_>,
        selection: &Selection,
        deadlines: Deadlines,
    ) -> Vec<Self> {
        let (mut all, criticality) =
            (Vec::from_iter(assessed.exposures()), assessed.criticality().weight);
        all.sort_by_cached_key(|one| {
            (Reverse(assessed.rank(one, criticality)), &one.advisory.notice.id)
        });
        all.retain(|one| !(selection.is_folded && assessed.is_repeat(one)));
        let mut folded = Vec::new();
        all.retain(|one| {
            let is_repeated = selection.is_folded
                && one.part.is_folded
                && folded.contains(&std::ptr::from_ref(one.part));
            folded.extend(
                (one.part.is_folded && !is_repeated && selection.is_folded)
                    .then_some(std::ptr::from_ref(one.part)),
            );
            !is_repeated
        });
        all.iter().filter_map(|one| Self::selected(assessed, one, selection, deadlines)).collect()
    }

    /// An exposure with the counts of its software, if the selection folds that.
    pub(super) fn selected(
        assessed: &Assessed<'_>,
        exposure: &Rated<'_>,
        selection: &Selection,
        deadlines: Deadlines,
    ) -> Option<Self> {
        let group =
            (selection.is_folded && selection.advisories.is_empty() && exposure.part.is_folded)
                .then(|| {
                    let siblings = assessed.siblings(exposure).filter(|one| {
                        selection.has_state(one.standing) && !assessed.is_repeat(one)
                    });
                    let (cves, known_exploited) = siblings.fold((0, 0), |(all, exploited), one| {
                        (all + 1, exploited + usize::from(one.hit.is_exploited))
                    });
                    GroupView { software: exposure.part.label(), cves, known_exploited }
                });
        Some(Self { group, ..Self::of(assessed, exposure, deadlines)? })
    }

    pub(super) fn of(
        assessed: &Assessed<'_>,
        exposure: &Rated<'_>,
        deadlines: Deadlines,
    ) -> Option<Self> {
        let (advisory, equipment) = (exposure.advisory, EquipmentView::of(assessed.equipment));
        let Match {
            installed,
            version,
            reason,
            cves,
            exploited,
            likelihood,
            remedy,
            fixed_version,
            product,
            ..
        } = exposure.matched().into_owned();
        let urgency = assessed.urgency(exposure);
        Some(Self {
            id: format!("{}~{}", equipment.device, advisory.notice.id),
            equipment,
            advisory: advisory.notice.id.clone(),
            title: advisory.notice.title.clone(),
            flaws: if cves.is_empty() { vec![advisory.notice.id.clone()] } else { cves.clone() },
            cves,
            known_exploited: exploited,
            cvss: exposure.hit.cvss.map(cvss),
            likelihood,
            remedy,
            fixed_version,
            state: exposure.standing.as_str(),
            reason: match assessed.is_reopened(exposure) {
                true => format!("{reason}; this was seen after a fix was recorded"),
                false => reason,
            },
            priority: PriorityView::of(assessed.priority(exposure)),
            urgency: urgency.map(Urgency::as_str),
            act_within_days: urgency.map(|urgency| urgency.days(deadlines)),
            installed: InstalledView {
                name: installed.name,
                version: version.or_else(|| installed.versions.into_iter().next()),
                source: installed.source.as_str(),
                conflict: ClaimView::of(&exposure.part.software),
            },
            affected: AdvisedView::at(advisory, product)?,
            treatment: exposure.treatment.map(|one| TreatmentView::of(one, exposure.target)),
            group: None,
        })
    }
}

impl PriorityView {
    fn of(priority: Priority) -> Self {
        let term = |Term { weight, because }: Term| TermView { weight, because };
        Self {
            score: priority.score,
            exposure: term(priority.exposure),
            exploitation: term(priority.exploitation),
            criticality: term(priority.criticality),
        }
    }
}

impl TreatmentView {
    pub(super) fn of(treatment: &Treatment, target: Option<&Target>) -> Self {
        Self {
            scope: match target {
                None | Some(Target::Entry(_)) => "device",
                Some(Target::Model(_)) => "model",
                Some(Target::Patch(_)) => "virtual_patch",
            },
            software: treatment.treat.advisory.strip_prefix(SOFTWARE_PREFIX).map(str::to_owned),
            state: treatment.treat.remedy.map(|remedy| remedy.as_str()),
            reason: treatment.reason.clone(),
            by: treatment.by.clone(),
            at: time(treatment.at),
            until: time_of(treatment.treat.until),
        }
    }
}
