//! Sensors that deliver nothing, and traffic that sensors received but could not read.

use wardmesh_common::doctor::{Finding, MIRRORED, Say, unread_frames};
use wardmesh_model::system::sensors::{SensorState, SensorView};

/// Counters of lost NetFlow, what they count, and the remedy. Missing templates are normal after a start.
const NETFLOW_LOSSES: [(&str, &str, &str); 7] = [
    (
        "template_overdue",
        "sets still had no template after 35 minutes",
        "set the exporter's template interval to 60 seconds",
    ),
    ("unread_bytes", "bytes fitted no template", "check the exporter"),
    (
        "unknown_exporter",
        "datagrams came from an unlisted sender",
        "add the sender in the sensor's log to 'exporters'",
    ),
    ("unknown_format", "datagrams were in another format", "export NetFlow v5, v9 or IPFIX"),
    ("malformed", "datagrams were damaged", "check the exporter"),
    (
        "fields_missing",
        "records lacked addresses, protocol or counters",
        "add them to the exporter's template",
    ),
    (
        "sequence_gaps",
        "gaps show lost datagrams",
        "check the path, and raise net.core.rmem_max to 16 MiB",
    ),
];

fn unread_exports(count: impl Fn(&str) -> u64) -> impl Iterator<Item = Finding> {
    NETFLOW_LOSSES.into_iter().filter_map(move |(key, what, fix)| {
        let lost = count(&format!("dropped.netflow.{key}"));
        (lost > 0).then(|| {
            Finding::doubtful("netflow", format!("{lost} {what}"), fix).measured(key, lost)
        })
    })
}

fn absence(state: SensorState) -> Option<Finding> {
    let on_host = "run 'wardmesh-sensor doctor' on its host";
    let (says, fix) = match state {
        SensorState::Silent => ("no data for five minutes", on_host),
        SensorState::Enrolled => ("no data since it enrolled", on_host),
        SensorState::Quarantined => {
            ("quarantined, so its data is refused", "see 'wardmesh sensors list'")
        }
        SensorState::Unknown => {
            ("not checked: this node has no contact with a leader", "ask another node")
        }
        SensorState::Online | SensorState::Revoked => return None,
    };
    Some(Finding::doubtful("sensor", says, fix))
}

/// Judges the state and the health counters of each sensor that is not revoked.
pub(super) fn judge(sensors: &[SensorView], say: Say<'_>) {
    for sensor in sensors.iter().filter(|sensor| sensor.revoked_at.is_none()) {
        let count = |key: &str| sensor.health.get(key).copied().unwrap_or(0);
        let unfinished = Some(count("dropped.logs.unfinished")).filter(|logs| *logs > 0).map(|logs| {
            let what = format!("{logs} logs were rotated away while the sensor was stopped, so their last lines may be missing");
            Finding::doubtful("logs", what, "keep rotated logs uncompressed in their folder for a day").measured("unfinished", logs)
        });
        // The list of faults has the hosts whose frames are cut now, and this count never falls.
        let is_graded = sensor.health.contains_key(MIRRORED);
        let unread = unread_frames(count).into_iter();
        for finding in absence(sensor.state)
            .into_iter()
            .chain(unread.filter(|finding| !is_graded || finding.check != "truncated"))
            .chain(unread_exports(count))
            .chain(unfinished)
        {
            say(finding.of(format!("{}/{}", sensor.site, sensor.name)));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::testing::described::completed;

    #[test]
    fn dropped_netflow_is_reported_with_its_sensor() {
        let health = serde_json::json!({"dropped.netflow.unknown_exporter": 20, "dropped.netflow.no_template": 3});
        let mut said = String::new();
        let sensor = serde_json::json!({"site": "a", "name": "core", "health": health});
        super::judge(&[completed("Sensor", sensor)], &mut |finding| said += &finding.to_string());
        assert_eq!(
            said,
            "! netflow a/core: 20 datagrams came from an unlisted sender; add the sender in the sensor's log to 'exporters'"
        );
    }
}
