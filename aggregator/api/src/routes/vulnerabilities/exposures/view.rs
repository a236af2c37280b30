//! An exposure as the API shows it.

use std::cmp::Reverse;

use wardmesh_domain::documents::Deadlines;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Treatment;
use wardmesh_domain::state::vulnerabilities::dispositions::Target;
use wardmesh_model::vulnerabilities::exposures::{
    ExposureView, GroupView, InstalledView, PriorityView, TermView, TreatmentScope, TreatmentView,
};
use wardmesh_vulnerabilities::exposures::{
    Assessed, Match, Priority, Rated, SOFTWARE_PREFIX, Selection, Term,
};

use crate::query::format::cvss;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::advisories::details::advised_at;
use crate::routes::vulnerabilities::exposures::equipment::equipment_view;
use crate::routes::vulnerabilities::exposures::software::claim_view;

pub(super) fn exposed_software(exposure: &ExposureView) -> &str {
    &exposure.installed.name
}

/// The decision in force, in words, unless it is the device's own one of this breadth.
pub(super) fn add_wider_decision(exposure: &ExposureView, is_for_software: bool) -> Option<String> {
    let TreatmentView { scope, software, state, by, at, .. } = exposure.treatment.as_ref()?;
    let breadth = match (*scope, software) {
        (TreatmentScope::Model, _) => "the whole model".to_owned(),
        (TreatmentScope::VirtualPatch, _) => "a virtual patch".to_owned(),
        (_, Some(name)) if !is_for_software => format!("all vulnerabilities of {name}"),
        _ => return None,
    };
    Some(format!("{by} recorded '{}' for {breadth} on {at:.10}", (*state)?))
}

/// A device's exposures, the most urgent first.
pub(super) fn ranked_exposure(
    assessed: &Assessed<'_>,
    selection: &Selection,
    deadlines: Deadlines,
) -> Vec<ExposureView> {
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
    all.iter().filter_map(|one| selected_exposure(assessed, one, selection, deadlines)).collect()
}

/// An exposure with the counts of its software, if the selection folds that.
pub(super) fn selected_exposure(
    assessed: &Assessed<'_>,
    exposure: &Rated<'_>,
    selection: &Selection,
    deadlines: Deadlines,
) -> Option<ExposureView> {
    let group = (selection.is_folded && selection.advisories.is_empty() && exposure.part.is_folded)
        .then(|| {
            let siblings = assessed
                .siblings(exposure)
                .filter(|one| selection.has_state(one.standing) && !assessed.is_repeat(one));
            let (cves, known_exploited) = siblings.fold((0, 0), |(all, exploited), one| {
                (all + 1, exploited + usize::from(one.hit.is_exploited))
            });
            GroupView { software: exposure.part.label(), cves, known_exploited }
        });
    Some(ExposureView { group, ..exposure_view(assessed, exposure, deadlines)? })
}

pub(super) fn exposure_view(
    assessed: &Assessed<'_>,
    exposure: &Rated<'_>,
    deadlines: Deadlines,
) -> Option<ExposureView> {
    let (advisory, equipment) = (exposure.advisory, equipment_view(assessed.equipment));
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
    Some(ExposureView {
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
        state: exposure.standing,
        reason: match assessed.is_reopened(exposure) {
            true => format!("{reason}; this was seen after a fix was recorded"),
            false => reason,
        },
        priority: priority_view(assessed.priority(exposure)),
        urgency,
        act_within_days: urgency.map(|urgency| urgency.days(deadlines)),
        installed: InstalledView {
            name: installed.name,
            version: version.or_else(|| installed.versions.into_iter().next()),
            source: installed.source.as_str().to_owned(),
            conflict: claim_view(&exposure.part.software),
        },
        affected: advised_at(advisory, product)?,
        treatment: exposure.treatment.map(|one| treatment_view(one, exposure.target)),
        group: None,
    })
}

fn priority_view(priority: Priority) -> PriorityView {
    let term = |Term { weight, because }: Term| TermView { weight, because };
    PriorityView {
        score: priority.score,
        exposure: term(priority.exposure),
        exploitation: term(priority.exploitation),
        criticality: term(priority.criticality),
    }
}

pub(super) fn treatment_view(treatment: &Treatment, target: Option<&Target>) -> TreatmentView {
    TreatmentView {
        scope: match target {
            None | Some(Target::Entry(_)) => TreatmentScope::Device,
            Some(Target::Model(_)) => TreatmentScope::Model,
            Some(Target::Patch(_)) => TreatmentScope::VirtualPatch,
        },
        software: treatment.treat.advisory.strip_prefix(SOFTWARE_PREFIX).map(str::to_owned),
        state: treatment.treat.remedy,
        reason: treatment.reason.clone(),
        by: treatment.by.clone(),
        at: time(treatment.at),
        until: time_of(treatment.treat.until),
    }
}
