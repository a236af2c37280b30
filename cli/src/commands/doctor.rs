//! `wardmesh doctor`: checks every node and this machine, and suggests fixes. It changes nothing.
//!
//! The checks are pure functions of the collected answers.

use wardmesh_sensor::doctor::{self, Finding, Say, Verdict};

use crate::access::{Consistency, Server};
use crate::commands::networks;
use crate::commands::prelude::*;
use crate::failure::Exit;

mod access;
mod capacity;
mod cluster;
mod integrations;
mod machine;
mod node;
mod sensors;
#[cfg(test)]
mod tests;

/// What `doctor --help` ends with.
pub(crate) const EXAMPLES: &str = "Examples:\n  wardmesh doctor\n  \
    wardmesh doctor --server http://agg-1:8443,http://agg-2:8443\n  \
    wardmesh doctor -o json | jq '.findings[] | select(.verdict != \"good\")'\n\n\
    Results: ✓ passed, ! warning, ✗ failed. Exits with 1 if any check fails.\n\
    To diagnose a sensor, run 'wardmesh-sensor doctor' on its host.";

/// See [`crate::cli::Ask::Doctor`].
#[derive(clap::Args, Debug)]
pub struct Args {
    /// Also exit with 1 after a warning, such as a check that could not run
    #[arg(long)]
    strict: bool,
    #[command(flatten)]
    access: Access,
}

/// Examines the cluster.
///
/// # Errors
/// [`Failure`] where something is wrong with it, or the output cannot be written.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let format = match args.access.output {
        Format::Table | Format::Csv => doctor::Format::Text,
        Format::Json | Format::Ndjson => doctor::Format::Json,
    };
    let mut has_doubt = false;
    let healthy = doctor::report(format, out, |say| {
        look(&args.access, &mut |finding| {
            has_doubt |= finding.verdict != Verdict::Good;
            say(finding);
        });
        Ok(())
    })?;
    if healthy && has_doubt && args.strict {
        return Err(anyhow::anyhow!("not every check passed: see the lines with !").into());
    }
    let wrong = || anyhow::anyhow!("something is wrong: see the lines with ✗").into();
    healthy.then_some(()).ok_or_else(wrong)
}

/// Runs every check, and reports those that could not run.
pub(crate) fn look(access: &Access, say: Say<'_>) {
    // Local reads work without a quorum.
    let access = Access { consistency: Some(Consistency::Local), ..access.clone() };
    let client = access.client();
    match client.get("/api/v1/cluster", &[]) {
        Ok(known) => {
            if let Some(members) = list(&client, "cluster", "/api/v1/cluster/members", say) {
                cluster::judge(&known, &members, say);
                members.iter().for_each(|member| check_node(&access, member, say));
            }
            if !known["cluster"].is_null() {
                check_tenant(&client, say);
            }
        }
        Err(cause) => say(Finding::bad(
            "server",
            cause.to_string(),
            "start a node, or name one that runs with --server",
        )),
    }
    if access.server.iter().any(Server::is_own_host) {
        machine::look(say);
    }
}

fn check_tenant(client: &Client, say: Say<'_>) {
    if let Some(sensors) = list(client, "sensors", "/api/v1/sensors", say) {
        sensors::judge(&sensors, say);
    }
    coverage(client, say);
    switches(client, say);
    if let Some(capacity) = checked("capacity", client.get("/api/v1/capacity", &[]), say) {
        capacity::judge(&capacity, say);
    }
    integrations::check(client, say);
    access::recommend(client, say);
}

/// The answer to a check's request. A failure is reported, so that silence means that the check passed.
fn checked<T>(check: &'static str, answer: Result<T, Failure>, say: Say<'_>) -> Option<T> {
    let unchecked = |failure: Failure| {
        let fix = match failure.exit() {
            Exit::Auth => "use an operator's token for all sites",
            Exit::NotFound | Exit::Usage => "upgrade the node",
            _ => "run 'wardmesh doctor' again",
        };
        let says = format!("not checked: {failure}");
        say(Finding::doubtful(check, says.trim_end_matches('.'), fix));
    };
    answer.map_err(unchecked).ok()
}

fn list(client: &Client, check: &'static str, path: &str, say: Say<'_>) -> Option<Vec<Value>> {
    checked(check, client.whole(path), say).map(|page| page.items)
}

/// Names each switch whose latest poll failed.
fn switches(client: &Client, say: Say<'_>) {
    let all = list(client, "switches", networks::SWITCHES_PATH, say).unwrap_or_default();
    for switch in all.iter().filter(|switch| switch["fault"].is_string()) {
        let [name, address, site, fault] = ["/name", "/address", "/site", "/fault"]
            .map(|member| crate::output::at(switch, member));
        say(Finding::doubtful(
            "switches",
            format!("{name} ({address}) at {site}: {fault}"),
            "check the sensor's snmp source; see 'wardmesh networks switches'",
        ));
    }
}

/// Warns of configured networks that no sensor sees.
fn coverage(client: &Client, say: Say<'_>) {
    let blind = checked("networks", networks::blind_spots(client), say).unwrap_or_default();
    if !blind.is_empty() {
        let says = format!("no sensor sees {}", networks::summary(&blind));
        let fix = "add them to a mirror session; see 'wardmesh networks list --blind-spots'";
        say(Finding::doubtful("networks", says, fix).measured("blind_spots", blind.len()));
    }
}

/// Checks a node's disk, certificates and digest by its own metrics.
fn check_node(access: &Access, member: &Value, say: Say<'_>) {
    if member["last_contact_ms"].is_null() {
        return;
    }
    let (name, address) = (at(member, "/name"), at(member, "/http_address"));
    let Some(client) = way_to(access, member) else {
        let says = format!(
            "{address} does not lead to this node from here, so its disk, certificates and digest were not checked"
        );
        let fix = "run 'wardmesh doctor' on its machine, or set http.listen and http.advertise";
        return say(Finding::doubtful("api", says, fix).of(name));
    };
    let of = format!("{name} (disk, certificates and digest)");
    if let Some(text) = checked("node", metrics(&client), &mut |finding| say(finding.of(&of))) {
        node::judge(&name, &text, say);
    }
    access::check_key(&name, &client, say);
}

/// A client of one member, where its API can be reached from here: an address such as 127.0.0.1 leads to
/// another node.
pub(crate) fn way_to(access: &Access, member: &Value) -> Option<Client> {
    let advertised = access.server.first()?.beside(&at(member, "/http_address"));
    // Behind a tunnel or a port forward, only the address given by the user reaches the node.
    advertised.into_iter().chain(access.server.iter().cloned()).find_map(|server| {
        let client = Access { server: vec![server], ..access.clone() }.client();
        let asked = client.get("/api/v1/cluster", &[]).ok()?;
        (asked["node_id"] == member["id"]).then_some(client)
    })
}

/// A node's metrics as Prometheus reads them.
pub(crate) fn metrics(client: &Client) -> Result<String, Failure> {
    let mut text = Vec::new();
    client.download("/metrics", &[], &mut text)?;
    Ok(String::from_utf8_lossy(&text).into_owned())
}
