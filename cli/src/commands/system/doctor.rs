//! `wardmesh doctor`: checks every node and this machine, and suggests fixes. It changes nothing.

use wardmesh_console::doctor::{self as checks, Unanswered};
use wardmesh_sensor::doctor::{self, Finding, Say, Verdict};

use crate::access::{Consistency, Server};
use crate::commands::prelude::*;

mod machine;
#[cfg(test)]
mod tests;

/// What `doctor --help` ends with.
pub(crate) const EXAMPLES: &str = "Examples:\n  wardmesh doctor\n  \
    wardmesh doctor --server http://agg-1:8443,http://agg-2:8443\n  \
    wardmesh doctor -o json | jq '.findings[] | select(.verdict != \"good\")'\n\n\
    Results: ✓ passed, ! warning, ✗ failed. Exits with 1 if any check fails.\n\
    To diagnose a sensor, run 'wardmesh-sensor doctor' on its host.";

/// Arguments of `wardmesh doctor`.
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
        Format::Json | Format::Ndjson | Format::Fhir => doctor::Format::Json,
    };
    let mut has_doubt = false;
    let healthy = doctor::report(format, out, |say| {
        look(&args.access, &mut |finding| {
            has_doubt |= matches!(finding.verdict, Verdict::Doubtful | Verdict::Bad);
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
            let each_member = |member: &Value, say: Say<'_>| check_node(&access, member, say);
            checks::check_cluster(
                &|path, is_list| read(&client, path, is_list),
                &known,
                &each_member,
                say,
            );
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

fn read(client: &Client, path: &str, is_list: bool) -> Result<Value, Unanswered> {
    let answer = match is_list {
        true => client
            .pages(path, Vec::new(), usize::MAX)
            .collect_items()
            .map(|list| json!({"data": list.items})),
        false => client.get(path, &[]),
    };
    answer.map_err(unanswered)
}

fn unanswered(failure: Failure) -> Unanswered {
    (if let Failure::Problem(problem) = &failure { problem.status } else { 0 }, failure.to_string())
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
    let metrics = metrics(&client).map_err(unanswered);
    checks::check_node(&name, &|path, is_list| read(&client, path, is_list), metrics, say);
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
