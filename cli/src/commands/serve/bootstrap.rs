//! Creates the cluster and enrols the built-in sensor through the node's API. Both steps block and can
//! be repeated.

use std::time::{Duration, Instant};

use tokio::runtime::Handle;
use wardmesh_aggregator::config::Config;
use wardmesh_sensor::enrolment::{EnrolError, Papers};

use super::addresses::local;
use super::directory::ENROLMENT_TOKEN;
use super::{Instance, configs};
use crate::commands::prelude::*;
use crate::failure::Exit;

/// How long a request is retried while the node elects itself or replays its log.
const RETRY_TIMEOUT: Duration = Duration::from_secs(20);
const POLL: Duration = Duration::from_millis(100);

fn retry<T>(request: impl Fn() -> Result<T, Failure>) -> Result<T, Failure> {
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
pub(super) fn cluster(instance: &Instance, client: &Client) -> anyhow::Result<()> {
    loop {
        let status = client.get("/api/v1/cluster", &[])?;
        let members = status["members"].as_array().map_or(&[][..], Vec::as_slice);
        let own = members.iter().find(|member| member["id"] == status["node_id"]);
        let has_cluster = !status["cluster"].is_null();
        match own {
            Some(own) if members.len() > 1 || (has_cluster && !status["leader"].is_null()) => {
                if let Err(cause) = update_addresses(&instance.config, own, client) {
                    note(&format!(
                        "warning: the cluster still has this node's old addresses: {cause}"
                    ));
                }
                return Ok(());
            }
            _ if !has_cluster && !instance.settings.join => initialise(instance, client)?,
            _ => {}
        }
        std::thread::sleep(POLL);
    }
}

fn initialise(instance: &Instance, client: &Client) -> anyhow::Result<()> {
    match retry(|| client.post("/api/v1/cluster/init", &json!({"expect": 1}))) {
        // The log had not been replayed yet.
        Err(Failure::Problem(problem)) if problem.code == "already-initialised" => Ok(()),
        result => result.map(drop).with_context(|| {
            let address = &instance.config.raft.advertise;
            format!("cannot create the cluster at {address} (--advertise must name this machine)")
        }),
    }
}

fn update_addresses(config: &Config, member: &Value, client: &Client) -> Result<(), Failure> {
    let is_current = member["raft_address"] == config.raft.advertise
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

/// Enrols the built-in sensor unless it has an identity.
pub(super) fn enrol(instance: &Instance, client: &Client) -> anyhow::Result<()> {
    let Instance { directory, addresses, settings, config, .. } = instance;
    if directory.is_enrolled() {
        return Ok(());
    }
    let papers = Papers::kept(&configs::sensor_identity(directory));
    let papers = papers.context("the sensor's certificate and key must share one file")?;
    let nodes = [local(addresses.ingest).to_string()];
    let redeem = |token: &str| {
        let token = token.parse()?;
        anyhow::Ok(Handle::current().block_on(papers.enrol(&nodes, &token, &config.node.name)))
    };
    define_site(&settings.site, client)?;
    // The token of an interrupted start yields the same sensor again, unless it has expired.
    let resumed = directory.read(ENROLMENT_TOKEN)?.map(|token| redeem(&token)).transpose()?;
    let enrolled = match resumed {
        None | Some(Err(EnrolError::Refused { .. })) => {
            let body = json!({"site": settings.site, "reason": "built-in sensor"});
            let token = at(&retry(|| client.post("/api/v1/enrolment-tokens", &body))?, "/token");
            directory.write(ENROLMENT_TOKEN, &token)?;
            redeem(&token)?
        }
        Some(result) => result,
    };
    enrolled.context("cannot enrol the built-in sensor")?;
    Ok(std::fs::remove_file(directory.path(ENROLMENT_TOKEN))?)
}

/// An existing site keeps its title.
fn define_site(site: &str, client: &Client) -> Result<(), Failure> {
    let sites = retry(|| client.pages("/api/v1/sites", Vec::new(), usize::MAX).collect_items())?;
    if !sites.items.iter().any(|known| known["id"] == site) {
        retry(|| client.post("/api/v1/sites", &json!({"site": site, "title": site})))?;
    }
    Ok(())
}

/// The path of a link that creates the first administrator; `None` if there are people already, as after a restore.
pub(super) fn first_administrator(client: &Client) -> Option<String> {
    let invitation = retry(|| client.post("/api/v1/people/first-administrator", &json!({})));
    invitation.ok().map(|invitation| at(&invitation, "/path"))
}
