//! What is at stake at one device: whether it treats patients, which finding is its alarm, and who depends on it.
//!
//! A ward reads these before it unplugs anything, so a doubt never gives an all-clear.

use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;
use wardmesh_model::detection::findings::{Alarm, FindingView, Involvement};
use wardmesh_model::inventory::devices::{DeviceDetail, PatientCare};
use wardmesh_model::inventory::impact::{Dependents, Impact};
use wardmesh_model::sets::{Category, Severity};
use wardmesh_model::system::data_gaps::PeriodWithoutData;

pub fn patient_care(detail: &DeviceDetail) -> Option<PatientCare> {
    let is_medical = detail.in_effect.life_support == Some(true)
        || detail.device.category == Some(Category::Medical);
    care(is_medical, detail.zone.as_deref(), detail.device.class.as_deref())
}

fn care(is_medical: bool, zone: Option<&str>, class: Option<&str>) -> Option<PatientCare> {
    match (zone, class) {
        _ if is_medical => Some(PatientCare::Medical),
        // Much equipment looks like a plain computer until it speaks.
        (Some("clinical"), None | Some("computer")) => Some(PatientCare::Possible),
        _ => None,
    }
}

/// What a finding means for any of `devices`, whose part it already has.
pub fn alarm(finding: &FindingView, devices: &[DeviceId]) -> Option<Alarm> {
    let rank = rank(finding.involvement?, finding.rule == RuleName::Incident, finding.severity)?;
    let to_disconnect = finding.advice.iter().filter(|advice| advice.disconnect);
    let mut hosts = to_disconnect.filter_map(|advice| advice.host.as_ref()?.device);
    Some(Alarm { rank, disconnect: hosts.any(|id| devices.contains(&id)) })
}

/// Any incident outranks any single finding. A device that did not answer an attacker has no alarm.
const fn rank(involvement: Involvement, is_incident: bool, severity: Severity) -> Option<u8> {
    match (involvement, is_incident, severity) {
        (Involvement::Reached, ..) => None,
        (_, true, Severity::Critical) => Some(5),
        (_, true, Severity::High) => Some(4),
        (_, true, _) => Some(3),
        (_, false, Severity::Critical) => Some(2),
        (_, false, Severity::High) => Some(1),
        (_, false, _) => None,
    }
}

/// The first that holds, so that `None` is left only if nothing was seen and nothing could hide.
pub(super) fn dependents(impact: &Impact) -> Dependents {
    let cases = [
        (impact.life_support > 0, Dependents::LifeSupport),
        (impact.medical_devices > 0, Dependents::Medical),
        (!impact.unidentified.is_empty(), Dependents::Unidentified),
        (impact.unplaced > 0, Dependents::Unplaced),
        (impact.short_history, Dependents::TooEarly),
        (impact.without_data.iter().any(PeriodWithoutData::is_interruption), Dependents::DataGaps),
    ];
    cases.into_iter().find_map(|(holds, case)| holds.then_some(case)).unwrap_or(Dependents::None)
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    #[test]
    fn an_unidentified_host_in_a_clinical_network_may_treat_patients() {
        assert_eq!(care(true, Some("office"), Some("infusion-pump")), Some(PatientCare::Medical));
        assert_eq!(care(false, Some("clinical"), None), Some(PatientCare::Possible));
        assert_eq!(care(false, Some("clinical"), Some("computer")), Some(PatientCare::Possible));
        assert_eq!(care(false, Some("clinical"), Some("printer")), None);
        assert_eq!(care(false, Some("office"), None), None);
    }

    #[test]
    fn an_incident_outranks_a_critical_finding_and_an_unanswered_probe_is_no_alarm() {
        let own = |is_incident, severity| rank(Involvement::Answered, is_incident, severity);
        let rising = [
            own(false, Severity::Medium),
            own(false, Severity::High),
            own(false, Severity::Critical),
            own(true, Severity::Medium),
            own(true, Severity::High),
            own(true, Severity::Critical),
        ];
        assert!(rising[0].is_none() && rising.is_sorted_by(|lower, higher| lower < higher));
        assert_eq!(rank(Involvement::Reached, true, Severity::Critical), None);
    }

    #[test]
    fn each_doubt_withholds_the_all_clear() {
        const AT: &str = "2026-03-02T12:00:00.000Z";
        let with = |member: &str, value: Value| {
            let mut impact = json!({
                "name": "", "at": AT, "hour": "", "tz": "", "since": AT, "medical_devices": 0, "life_support": 0,
                "usually_in_use": 0, "unknown": 0, "quietest": [], "devices": [], "unidentified": [], "unplaced": 0,
                "short_history": false, "without_data": [], "not_checked": [], "caution": "", "dependents": "none",
            });
            impact[member] = value;
            dependents(&serde_json::from_value(impact).unwrap())
        };
        let host = json!([{ "id": DeviceId::default(), "display_name": "" }]);
        let gap = |cause| json!([{ "site": "north", "until": AT, "cause": cause }]);
        assert_eq!(with("life_support", json!(1)), Dependents::LifeSupport);
        assert_eq!(with("medical_devices", json!(1)), Dependents::Medical);
        assert_eq!(with("unidentified", host), Dependents::Unidentified);
        assert_eq!(with("unplaced", json!(1)), Dependents::Unplaced);
        assert_eq!(with("short_history", json!(true)), Dependents::TooEarly);
        assert_eq!(with("without_data", gap("not-seen")), Dependents::DataGaps);
        assert_eq!(with("without_data", gap("not-begun")), Dependents::None);
    }
}
