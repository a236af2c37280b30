//! Creates the cluster through the node's API. Each step blocks and can be repeated.

use std::time::{Duration, Instant};

use wardmesh_node::config::Config;

use super::Running;
use crate::commands::prelude::*;
use crate::failure::Exit;

/// How long a request is retried while the node elects itself or replays its log.
const RETRY_TIMEOUT: Duration = Duration::from_secs(20);
const POLL: Duration = Duration::from_millis(100);

pub(super) fn retry<T>(request: impl Fn() -> Result<T, Failure>) -> Result<T, Failure> {
    let begun = Instant::now();
    loop {
        match request() {
            Err(failure)
                if failure.exit() == Exit::Unavailable && begun.elapsed() < RETRY_TIMEOUT =>
            {
                std::thread::sleep(POLL);
            }
            result => return result,
        }
    }
}

/// Creates the cluster, or waits to be added to one. Then records the node's addresses if they changed.
///
/// A member of a larger cluster needs no quorum to get through: its sensor spools until there is one.
pub(super) fn cluster(running: &Running) -> anyhow::Result<()> {
    let client = &running.client;
    loop {
        let status = client.get("/api/v1/cluster", &[])?;
        let members = status["members"].as_array().map_or(&[][..], Vec::as_slice);
        let own = members.iter().find(|member| member["id"] == status["node_id"]);
        let has_cluster = !status["cluster"].is_null();
        match own {
            Some(own) if members.len() > 1 || (has_cluster && !status["leader"].is_null()) => {
                if let Err(cause) = update_addresses(&running.config, own, client) {
                    note(&format!(
                        "warning: the cluster still has this node's old addresses: {cause}"
                    ));
                }
                return Ok(());
            }
            _ if !has_cluster && !running.settings().join => initialise(running, client)?,
            _ => {}
        }
        std::thread::sleep(POLL);
    }
}

fn initialise(running: &Running, client: &Client) -> anyhow::Result<()> {
    match retry(|| client.post("/api/v1/cluster/init", &json!({"expect": 1}))) {
        // The log had not been replayed yet.
        Err(Failure::Problem(problem)) if problem.code == "already-initialised" => Ok(()),
        Err(Failure::Problem(problem)) if problem.status == 507 => Err(Failure::Problem(problem))
            .context(
                "cannot create the cluster: a node needs 512 MiB of free space (disk.low_bytes)",
            ),
        result => result.map(drop).with_context(|| {
            let address = &running.config.raft.advertise;
            format!("cannot create the cluster at {address} (--advertise must name this machine)")
        }),
    }
}

fn update_addresses(config: &Config, member: &Value, client: &Client) -> Result<(), Failure> {
    let is_current = member["name"] == config.node.name
        && member["raft_address"] == config.raft.advertise
        && member["ingest_address"] == config.ingest.advertise
        && member["http_address"] == config.http.advertise;
    if !is_current {
        let body = json!({"address": config.raft.advertise, "voter": member["voter"]});
        match retry(|| client.post("/api/v1/cluster/members", &body)) {
            // The node has reported them itself in the meantime.
            Err(Failure::Problem(problem)) if problem.code == "already-member" => {}
            result => drop(result?),
        }
    }
    Ok(())
}

/// The path of a link that creates the first administrator; `None` if there are people already, as after a restore.
pub(super) fn first_administrator(Running { client, .. }: &Running) -> Option<String> {
    let invitation = retry(|| client.post("/api/v1/people/first-administrator", &json!({})));
    invitation.ok().map(|invitation| at(&invitation, "/path"))
}
