//! The health checks of `wardmesh doctor` and of the console's health page. They only read the API.

use serde_json::Value;
use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::wording;

mod access;
mod capacity;
mod cluster;
mod faults;
mod integrations;
mod node;
mod sensors;

/// Networks that one line names.
const NAMED_MAX: usize = 3;

/// The HTTP status and the message of a request that failed. The status is 0 without an answer.
pub type Unanswered = (u16, String);

/// Reads an API path. With `true` it is a list, whose pages are all in `data`.
pub type Read<'a> = &'a dyn Fn(&str, bool) -> Result<Value, Unanswered>;

/// Checks the cluster, given the answer of `/cluster`. `each_member` adds the checks of one node.
pub fn check_cluster(
    read: Read<'_>,
    known: &Value,
    each_member: &dyn Fn(&Value, Say<'_>),
    say: Say<'_>,
) {
    if let Some(answer) = checked("cluster", read("/api/v1/cluster/members", false), say) {
        let members = answer["data"].as_array().cloned().unwrap_or_default();
        cluster::judge(known, &members, say);
        members.iter().for_each(|member| each_member(member, say));
    }
    if !known["cluster"].is_null() {
        check_tenant(read, say);
    }
}

/// Checks the sensors, clock, machine, networks, capacity, integrations and access settings.
pub fn check_tenant(read: Read<'_>, say: Say<'_>) {
    if let Some(sensors) = list(read, "sensors", "/api/v1/sensors", say) {
        sensors::judge(&sensors, say);
    }
    if let Some(answer) = checked("capture", read("/api/v1/faults", false), say) {
        faults::judge(&answer, wardmesh_common::clock::now(), say);
    }
    networks(read, say);
    switches(read, say);
    if let Some(capacity) = checked("capacity", read("/api/v1/capacity", false), say) {
        capacity::judge(&capacity, say);
    }
    integrations::check(read, say);
    access::recommend(read, say);
}

/// Checks the disk, certificates, digest and account key of the node that `read` and `metrics` come from.
pub fn check_node(name: &str, read: Read<'_>, metrics: Result<String, Unanswered>, say: Say<'_>) {
    let of = format!("{name} (disk, certificates and digest)");
    if let Some(text) = checked("node", metrics, &mut |finding| say(finding.of(&of))) {
        node::judge(name, &text, say);
    }
    access::check_key(name, read, say);
}

/// The time and size of the `latest_backup` in a cluster's status.
pub fn describe_backup(backup: &Value) -> String {
    match backup["bytes"].as_u64() {
        Some(bytes) => format!("{}, {}", at(backup, "/at"), wording::bytes(bytes)),
        None => "none recorded".to_owned(),
    }
}

/// Names some networks in one line: `10.1.0.0/24 at a, 10.2.0.0/24 at b and 7 more`.
pub fn name_networks(networks: &[Value]) -> String {
    let name = |network| format!("{} at {}", at(network, "/prefix"), at(network, "/site"));
    let named = networks.iter().take(NAMED_MAX).map(name).collect::<Vec<_>>().join(", ");
    match networks.len().saturating_sub(NAMED_MAX) {
        0 => named,
        rest => format!("{named} and {rest} more"),
    }
}

fn at(value: &Value, pointer: &str) -> String {
    match value.pointer(pointer) {
        None | Some(Value::Null) => String::new(),
        Some(Value::String(text)) => text.clone(),
        Some(other) => other.to_string(),
    }
}

/// The answer to a check's request. A failure is reported, so that silence means that the check passed.
fn checked<T>(check: &'static str, answer: Result<T, Unanswered>, say: Say<'_>) -> Option<T> {
    let unchecked = |(status, cause): Unanswered| {
        let fix = match status {
            401 | 403 => "use an operator's token for all sites",
            400 | 404 | 410 | 422 => "upgrade the node",
            _ => "run 'wardmesh doctor' again",
        };
        say(Finding::doubtful(check, format!("not checked: {}", cause.trim_end_matches('.')), fix));
    };
    answer.map_err(unchecked).ok()
}

fn list(read: Read<'_>, check: &'static str, path: &str, say: Say<'_>) -> Option<Vec<Value>> {
    checked(check, read(path, true), say)
        .map(|list| list["data"].as_array().cloned().unwrap_or_default())
}

/// Names each switch whose latest poll failed.
fn switches(read: Read<'_>, say: Say<'_>) {
    let all = list(read, "switches", "/api/v1/networks/switches", say).unwrap_or_default();
    for switch in all.iter().filter(|switch| switch["fault"].is_string()) {
        let [name, address, site, fault] =
            ["/name", "/address", "/site", "/fault"].map(|member| at(switch, member));
        let fix = "check the sensor's snmp source; see 'wardmesh networks switches'";
        say(Finding::doubtful("switches", format!("{name} ({address}) at {site}: {fault}"), fix));
    }
}

/// Warns of configured networks that no sensor sees.
fn networks(read: Read<'_>, say: Say<'_>) {
    let blind = list(read, "networks", "/api/v1/networks?blind_spot=true", say).unwrap_or_default();
    if !blind.is_empty() {
        let says = format!("no sensor sees {}", name_networks(&blind));
        let fix = "add them to a mirror session; see 'wardmesh networks list --blind-spots'";
        say(Finding::doubtful("networks", says, fix).measured("blind_spots", blind.len()));
    }
}
