//! An exposure as the API shows it.

use serde::Serialize;
use utoipa::ToSchema;
use wardmesh_analysis::exposures::{Assessed, Match, Priority, Rated, Term};
use wardmesh_domain::state::device_dispositions::Treatment;
use wardmesh_domain::state::dispositions::Target;

use super::super::advisories::{AdvisedView, cvss};
use super::EquipmentView;
use crate::http::format::{time, time_of};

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
    /// Those CVEs that are known exploited, according to the latest imported KEV
    /// catalogue.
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
    /// The device's product that determined the status.
    installed: InstalledView,
    /// The advisory's product that determined the status.
    affected: AdvisedView,
    /// Active disposition, if any.
    treatment: Option<TreatmentView>,
}

/// The priority of an exposure: the product of three factors.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Priority)]
struct PriorityView {
    /// Exposure priority, from 0 to 1,000.
    score: u16,
    /// Confidence that the device is vulnerable.
    exposure: TermView,
    /// Likelihood of exploitation.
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
}

/// The disposition of an exposure.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Treatment)]
pub(super) struct TreatmentView {
    /// Equipment that the disposition covers: `device`, `model` or `virtual_patch`.
    scope: &'static str,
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
    /// The exposure to one advisory, if there is any.
    pub(super) fn find(assessed: &Assessed<'_>, advisory: &str) -> Option<Self> {
        assessed
            .exposures()
            .find(|one| one.advisory.notice.id == advisory)
            .map(|one| Self::of(assessed, &one))
    }

    /// All exposures, highest score first.
    pub(super) fn ranked(assessed: &Assessed<'_>) -> Vec<Self> {
        let mut views: Vec<_> = assessed.exposures().map(|one| Self::of(assessed, &one)).collect();
        views.sort_by_key(|view| std::cmp::Reverse(view.priority.score));
        views
    }

    fn of(assessed: &Assessed<'_>, exposure: &Rated<'_>) -> Self {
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
        } = exposure.matched.clone();
        Self {
            id: format!("{}~{}", equipment.device, advisory.notice.id),
            equipment,
            advisory: advisory.notice.id.clone(),
            title: advisory.notice.title.clone(),
            cves,
            known_exploited: exploited,
            cvss: exposure.matched.cvss.map(cvss),
            likelihood,
            remedy,
            fixed_version,
            state: exposure.standing.as_str(),
            reason,
            priority: PriorityView::of(assessed.priority(exposure)),
            installed: InstalledView {
                name: installed.name,
                version: version.or_else(|| installed.versions.into_iter().next()),
                source: installed.source.as_str(),
            },
            affected: AdvisedView::of(advisory, advisory.product(product)),
            treatment: exposure.treatment.map(|one| TreatmentView::of(one, exposure.target)),
        }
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
            state: treatment.treat.remedy.map(|remedy| remedy.as_str()),
            reason: treatment.reason.clone(),
            by: treatment.by.clone(),
            at: time(treatment.at),
            until: time_of(treatment.treat.until),
        }
    }
}
