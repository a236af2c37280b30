//! The health checks of `wardmesh doctor` and of the console's health page. They only read the API.
//!
//! The CLI may ask a node of another release. An answer that cannot be read makes its check a warning, and the other checks still run.

use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use wardmesh_common::doctor::{Finding, Say};
use wardmesh_common::wording;
use wardmesh_model::inventory::networks::{NetworkView, SwitchView};
use wardmesh_model::system::cluster::{BackupView, ClusterView, MemberStatusView};

use crate::text::Text;

mod access;
mod capacity;
mod cluster;
mod faults;
mod integrations;
mod node;
mod sensors;
#[cfg(test)]
mod tests;

/// Networks that one line names.
const NAMED_MAX: usize = 3;

/// The HTTP status and the message of a request that failed. The status is 0 without an answer.
pub type Unanswered = (u16, String);

/// Reads an API path. With `true` it is a list, whose pages are all in `data`.
pub type Read<'a> = &'a dyn Fn(&str, bool) -> Result<Value, Unanswered>;

/// The part of a list that every [`Read`] returns.
#[derive(Deserialize)]
struct Items {
    data: Vec<Value>,
}

/// Checks the cluster, given the answer of `/cluster`. `each_member` adds the checks of one node.
pub fn check_cluster(
    read: Read<'_>,
    known: &Value,
    each_member: &dyn Fn(&Value, Say<'_>),
    say: Say<'_>,
) {
    let known: Option<ClusterView> = readable("cluster", known, say);
    if let Some(answer) = checked("cluster", read("/api/v1/cluster/members", false), say) {
        let items = readable("cluster", &answer, say).map(|items: Items| items.data);
        // A count of some of the members would misjudge the quorum.
        let members: Option<Vec<MemberStatusView>> = items
            .as_ref()
            .and_then(|items| items.iter().map(|item| readable("cluster", item, say)).collect());
        cluster::judge(known.as_ref(), members.as_deref(), say);
        items.iter().flatten().for_each(|member| each_member(member, say));
    }
    if known.as_ref().is_none_or(cluster::is_founded) {
        check_tenant(read, say);
    }
}

/// Checks the sensors, clock, machine, networks, capacity, integrations and access settings.
pub fn check_tenant(read: Read<'_>, say: Say<'_>) {
    if let Some(sensors) = list(read, "sensors", "/api/v1/sensors", say) {
        sensors::judge(&sensors, say);
    }
    if let Some(answer) = get(read, "capture", "/api/v1/faults", say) {
        faults::judge(&answer, wardmesh_common::clock::now(), say);
    }
    networks(read, say);
    switches(read, say);
    if let Some(capacity) = get(read, "capacity", "/api/v1/capacity", say) {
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
    match Option::<BackupView>::deserialize(backup) {
        Ok(backup) => backup_in_words(backup.as_ref()),
        Err(error) => cannot_be_read(&error),
    }
}

pub(crate) fn backup_in_words(backup: Option<&BackupView>) -> String {
    match backup {
        Some(backup) => format!("{}, {}", backup.at, wording::bytes(backup.bytes)),
        None => "none recorded".to_owned(),
    }
}

/// Names some networks in one line: `10.1.0.0/24 at a, 10.2.0.0/24 at b and 7 more`.
pub fn name_networks(networks: &[Value]) -> String {
    match networks.iter().map(NetworkView::deserialize).collect::<Result<Vec<_>, _>>() {
        Ok(networks) => networks_in_words(&networks),
        Err(error) => cannot_be_read(&error),
    }
}

fn networks_in_words(networks: &[NetworkView]) -> String {
    let name = |network: &NetworkView| format!("{} at {}", network.prefix, network.site);
    let named = networks.iter().take(NAMED_MAX).map(name).collect::<Vec<_>>().join(", ");
    match networks.len().saturating_sub(NAMED_MAX) {
        0 => named,
        rest => format!("{named} and {rest} more"),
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

fn cannot_be_read(error: &serde_json::Error) -> String {
    format!("the node's answer cannot be read ({error})")
}

/// An answer as its type. One that does not fit is reported.
fn readable<T: DeserializeOwned>(check: &'static str, answer: &Value, say: Say<'_>) -> Option<T> {
    let unchecked = |error| say(unreadable(check, "not checked", &error));
    T::deserialize(answer).map_err(unchecked).ok()
}

fn unreadable(check: &'static str, skipped: &str, error: &serde_json::Error) -> Finding {
    let says = format!("{skipped}: {}", cannot_be_read(error));
    Finding::doubtful(check, says, "run 'wardmesh doctor' of the node's own release")
}

fn get<T: DeserializeOwned>(
    read: Read<'_>,
    check: &'static str,
    path: &str,
    say: Say<'_>,
) -> Option<T> {
    let answer = checked(check, read(path, false), say)?;
    readable(check, &answer, say)
}

/// The readable items of a list, or `None` if the request failed. The other items are reported in one line.
fn list<T: DeserializeOwned>(
    read: Read<'_>,
    check: &'static str,
    path: &str,
    say: Say<'_>,
) -> Option<Vec<T>> {
    let answer = checked(check, read(path, true), say)?;
    let all = readable(check, &answer, say).map_or_default(|items: Items| items.data);
    let (mut items, mut errors) = (Vec::new(), Vec::new());
    for item in &all {
        match T::deserialize(item) {
            Ok(item) => items.push(item),
            Err(error) => errors.push(error),
        }
    }
    if let Some(error) = errors.first() {
        say(unreadable(check, &format!("{} of {} not checked", errors.len(), all.len()), error));
    }
    Some(items)
}

/// Names each switch whose latest poll failed.
fn switches(read: Read<'_>, say: Say<'_>) {
    let all = list(read, "switches", "/api/v1/networks/switches", say).unwrap_or_default();
    for SwitchView { name, address, site, fault, .. } in all {
        let Some(fault) = fault else { continue };
        let address = address.text();
        let fix = "check the sensor's snmp source; see 'wardmesh networks switches'";
        say(Finding::doubtful("switches", format!("{name} ({address}) at {site}: {fault}"), fix));
    }
}

/// Warns of configured networks that no sensor sees.
fn networks(read: Read<'_>, say: Say<'_>) {
    let blind = list(read, "networks", "/api/v1/networks?blind_spot=true", say).unwrap_or_default();
    if !blind.is_empty() {
        let says = format!("no sensor sees {}", networks_in_words(&blind));
        let fix = "add them to a mirror session; see 'wardmesh networks list --blind-spots'";
        say(Finding::doubtful("networks", says, fix).measured("blind_spots", blind.len()));
    }
}
