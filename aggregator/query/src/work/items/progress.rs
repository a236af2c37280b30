//! Judges the units of a work item. A unit is fixed only by a version that it reports, never by silence.

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::work::{Origin, Progress, Task, Unit};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_inventory::keys::natural_key;
use wardmesh_inventory::summary::display_name;
use wardmesh_vulnerabilities::exposures::{Assessed, Equipment, REPORT_DELAY, Rated, Standing};
use wardmesh_vulnerabilities::risk::{Remedy, Risk};

/// Begins the subject of work on devices that a person has selected. Such work has the origin of a remedy.
pub const SELECTION_PREFIX: &str = "selection:";

/// A label or import reopens finished units for this long. The leader reviews them every few seconds, so an older one
/// cannot be the cause of a changed assessment.
pub const RECENT: Duration = Duration::from_hours(24);

/// The facts that the reviews of an item's units share.
pub struct Context<'a> {
    pub task: &'a Task,
    /// The catalogue's positions of the task's subject.
    pub advisories: &'a [u32],
    pub now: Timestamp,
    /// The latest [`RECENT`] import or removal of an SBOM, VEX document or pack.
    pub latest_import: Option<Timestamp>,
}

/// The time for work without an urgency: on a finding, a recall or an insecure service. A finding has less.
pub fn allowance(origin: Origin, severity: Severity) -> Duration {
    let days = if origin == Origin::Finding { [1, 3, 14, 30] } else { [7, 30, 90, 180] };
    let rank = [Severity::Critical, Severity::High, Severity::Medium]
        .iter()
        .position(|one| *one == severity);
    Duration::from_hours(24 * days[rank.unwrap_or(3)])
}

/// Whether a task is the work of an action, or on one of the advisories that the action addresses.
pub fn is_for_action(task: &Task, remedy: &Remedy, advisories: &[String]) -> bool {
    match task.origin {
        Origin::Remedy => remedy.is_named(&task.subject),
        Origin::Advisory => advisories.contains(&task.subject),
        Origin::Recall | Origin::Finding => false,
    }
}

/// A new unit, which needs the work.
pub fn unit(equipment: Equipment<'_>, at: Timestamp) -> Unit {
    let (name, site, version) = match equipment {
        Equipment::Seen(device) => {
            let latest = device.sites.iter().max_by_key(|here| here.last_seen);
            (
                display_name(device),
                latest.map(|here| here.site.clone()),
                version(device, Field::Software).map(|one| one.value.into()),
            )
        }
        Equipment::Unseen(unseen) => (
            unseen.name(),
            unseen.site.clone(),
            unseen.listed.value(Field::Software).map(str::to_owned),
        ),
    };
    let (is_seen, version) = (matches!(equipment, Equipment::Seen(_)), version.unwrap_or_default());
    Unit {
        device: equipment.id(),
        is_seen,
        name,
        site,
        version,
        progress: Progress::Open,
        reason: String::new(),
        by: String::new(),
        at,
    }
}

/// What the device reports, or else its label. A device without firmware has its operating system's version.
fn version(device: &Device, field: Field) -> Option<Evidence> {
    let reported = device.answer(field).filter(|one| !one.source.is_given()).map(|answer| {
        let all = device.derived_evidence().into_iter().chain(device.believed().cloned());
        let same = all.filter(|one| {
            one.field == field && one.value == answer.value && !one.source.is_given()
        });
        same.max_by_key(|one| one.last_seen).unwrap_or_else(|| answer.clone())
    });
    let own = reported.or_else(|| device.label_of(field).cloned());
    own.or_else(|| (field == Field::Software).then(|| version(device, Field::Platform))?)
}

// A unit stores these reasons, and `review` reads its state from them. They are a stored format: never reword one.
const UNMATCHED: &str =
    "It no longer matches, but no fixed version was seen. Check it, and mark it done";

const DECLARED: &str = "Its exposure is marked as fixed";
const CLEARED: &str = "The advisory or the device's software list no longer has it as affected";

/// Ends the reason of a finished unit that would be open if it were judged today.
const DOUBTED: &str = ". This is no longer confirmed: check it, and reopen it if needed";

fn reports(version: &str) -> String {
    format!("It reports {version}")
}

fn labelled(version: &str) -> String {
    format!("A label or equipment list says {version}. The device has not confirmed it")
}

/// A device's firmware, and also the reported one if a label or list differs from it. Both are assessed.
pub fn assessed_firmware(device: &Device) -> String {
    let shown = device.firmware().unwrap_or_default();
    match device
        .answer(Field::Software)
        .filter(|one| !one.source.is_given() && *one.value != *shown)
    {
        Some(reported) => format!("{shown} (reports {})", reported.value),
        None => shown.to_owned(),
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Need {
    /// Its version is one that the work replaces.
    Outdated,
    /// It needs the work, or may, and its version would not show that the work was done.
    Needed,
    Deferred(Standing),
    /// A disposition calls it fixed.
    Declared,
    /// Its version is not affected.
    Cleared,
    Unmatched,
}

fn need_of(rated: &Rated<'_>) -> Need {
    match (rated.hit.standing, rated.standing) {
        (Standing::NotAffected | Standing::Fixed, _) => Need::Cleared,
        (_, Standing::Accepted | Standing::Mitigated) => Need::Deferred(rated.standing),
        (_, Standing::Fixed) => Need::Declared,
        (Standing::Affected, _) if rated.is_outdated() => Need::Outdated,
        _ => Need::Needed,
    }
}

/// The instructions for one unit of a task, each followed by its source's words.
pub fn instructions(task: &Task, advisories: &[u32], risk: &Risk<'_>) -> Vec<String> {
    let flaws = exposures(task, advisories, risk).unwrap_or_default();
    let own = risk.steps().into_iter().filter(|step| {
        step.remedy.is_named(&task.subject)
            || flaws.iter().any(|flaw| flaw.part.name == step.remedy.subject)
    });
    own.flat_map(|step| [Some(step.remedy.instruction(None)), step.detail]).flatten().collect()
}

/// A device's exposures that a task is about. `None` for a task that is about none.
fn exposures<'r>(task: &Task, advisories: &[u32], risk: &'r Risk<'_>) -> Option<Vec<Rated<'r>>> {
    match (task.origin, task.subject.split_once(':')) {
        (Origin::Advisory, _) => {
            Some(advisories.iter().filter_map(|at| risk.assessed.exposure(*at)).collect())
        }
        (Origin::Remedy, Some(("update" | "mitigate" | "verify", product))) => {
            Some(risk.assessed.exposures().filter(|rated| rated.part.name == product).collect())
        }
        _ => None,
    }
}

fn need(
    task: &Task,
    exposures: Option<&[Rated<'_>]>,
    version: Option<&Evidence>,
    risk: &Risk<'_>,
) -> Need {
    if let Some(exposures) = exposures {
        return exposures.iter().map(need_of).min().unwrap_or(Need::Unmatched);
    }
    let key = |version: &str| natural_key(version.trim_start_matches(['v', 'V']));
    match (task.origin, task.subject.split_once(':')) {
        (Origin::Remedy, Some(("replace", _))) if !risk.is_unsupported() => Need::Unmatched,
        (Origin::Recall, _) if !task.fixed_version.is_empty() => {
            let numbered = version.filter(|one| {
                one.field == Field::Software
                    && one
                        .value
                        .trim_start_matches(['v', 'V'])
                        .starts_with(|c: char| c.is_ascii_digit())
            });
            numbered.map_or(Need::Needed, |one| {
                if key(&one.value) < key(&task.fixed_version) {
                    Need::Outdated
                } else {
                    Need::Cleared
                }
            })
        }
        _ => Need::Needed,
    }
}

/// Whether an input of a finished unit's assessment has changed. Without that, another verdict comes from another
/// release of Wardmesh, which must not reopen it.
fn has_new_input(
    context: &Context<'_>,
    unit: &Unit,
    device: &Device,
    seen: Option<&Evidence>,
    exposures: &[Rated<'_>],
    assessed: &Assessed<'_>,
) -> bool {
    // Choosing anew among versions that the lists had when the unit was finished adds nothing.
    let is_rechosen = |one: &Evidence| {
        (one.field, one.source) == (Field::Software, Source::INVENTORY)
            && assessed.listed_since.is_some_and(|since| since <= unit.at)
    };
    let reason = unit.reason.trim_end_matches(DOUBTED);
    let version = seen.map_or("", |one| &one.value);
    let is_same_version = match reason {
        DECLARED | CLEARED => version == unit.version,
        _ => reason == reports(version) || reason == labelled(version),
    };
    let is_outdated = seen.is_some_and(|seen| {
        let mut finished_with = device
            .believed()
            .filter(|one| one.field == seen.field && reason == reports(&one.value));
        finished_with.any(|one| one.last_seen > seen.last_seen)
    });
    let has_new_version = !is_same_version && !is_outdated && !seen.is_some_and(is_rechosen);
    let since = unit.at.max(context.now.minus(RECENT));
    let has_new_label = device
        .believed()
        .any(|one| one.source.is_given() && one.first_seen > since && !is_rechosen(one));
    let has_new_advisory = exposures.iter().any(|rated| rated.advisory.since.0 > since);
    let has_new_import = context.latest_import.is_some_and(|at| at > since);
    let has_lost_disposition = reason == DECLARED
        && !exposures.is_empty()
        && !exposures.iter().any(|one| assessed.is_reopened(one));
    has_new_version || has_new_label || has_new_advisory || has_lost_disposition || has_new_import
}

/// The unit as the device shows it now, if that is a change.
pub fn review(
    context: &Context<'_>,
    unit: &Unit,
    device: &Device,
    risk: &Risk<'_>,
) -> Option<Unit> {
    let Context { task, advisories, now, .. } = *context;
    let seen = version(device, Field::Software);
    let version = seen.as_ref().map_or("", |one| &one.value);
    let reported = seen.as_ref().filter(|one| !one.source.is_given());
    let is_ticked = unit.progress == Progress::Done && !unit.by.is_empty();
    let is_new = !version.is_empty() && version != unit.version;
    let exposures = exposures(task, advisories, risk);
    let (progress, reason) = match need(task, exposures.as_deref(), seen.as_ref(), risk) {
        _ if risk.assessed.is_retired => (Progress::Removed, "It is retired".to_owned()),
        Need::Cleared if reported.is_some() && is_new => (Progress::Fixed, reports(version)),
        Need::Outdated if unit.progress == Progress::Fixed => {
            (Progress::Open, format!("It reports {version} again"))
        }
        Need::Outdated
            if is_ticked
                && reported.is_some_and(|one| one.last_seen > unit.at.plus(REPORT_DELAY)) =>
        {
            (
                Progress::Open,
                format!("It still reported {version} after {} marked it done", unit.by),
            )
        }
        _ if is_ticked => return None,
        Need::Cleared if is_new => (Progress::Done, labelled(version)),
        Need::Cleared => (Progress::Done, CLEARED.to_owned()),
        Need::Declared => (Progress::Done, DECLARED.to_owned()),
        Need::Deferred(standing) => (
            Progress::Deferred,
            format!(
                "Its exposure is {}",
                if standing == Standing::Accepted { "accepted" } else { "mitigated" }
            ),
        ),
        Need::Unmatched if unit.progress == Progress::Fixed => return None,
        Need::Unmatched
            if reported.is_some()
                && is_new
                && !unit.version.is_empty()
                && task.origin == Origin::Remedy
                && task.subject.starts_with("replace:") =>
        {
            (Progress::Fixed, reports(version))
        }
        Need::Unmatched => (Progress::Open, UNMATCHED.to_owned()),
        Need::Outdated | Need::Needed
            if unit.progress == Progress::Open && unit.reason != UNMATCHED && !is_new =>
        {
            return None;
        }
        Need::Outdated | Need::Needed => (Progress::Open, String::new()),
    };
    let reopens =
        progress == Progress::Open && matches!(unit.progress, Progress::Fixed | Progress::Done);
    if reopens
        && !is_ticked
        && !has_new_input(
            context,
            unit,
            device,
            seen.as_ref(),
            &exposures.unwrap_or_default(),
            risk.assessed,
        )
    {
        let doubted = || Unit { reason: format!("{}{DOUBTED}", unit.reason), ..unit.clone() };
        return (!unit.reason.ends_with(DOUBTED)).then(doubted);
    }
    let version = if progress == Progress::Open && reason.is_empty() && is_new {
        version
    } else {
        &unit.version
    };
    let is_changed = (progress, &reason, version) != (unit.progress, &unit.reason, &unit.version);
    is_changed.then(|| Unit {
        progress,
        reason,
        version: version.to_owned(),
        by: String::new(),
        at: now,
        ..unit.clone()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stored_reasons_keep_their_released_words() {
        let reasons = [UNMATCHED, DECLARED, CLEARED, DOUBTED, &reports("2.0"), &labelled("2.0")];
        let released = [
            "It no longer matches, but no fixed version was seen. Check it, and mark it done",
            "Its exposure is marked as fixed",
            "The advisory or the device's software list no longer has it as affected",
            ". This is no longer confirmed: check it, and reopen it if needed",
            "It reports 2.0",
            "A label or equipment list says 2.0. The device has not confirmed it",
        ];
        assert_eq!(reasons, released);
    }
}
