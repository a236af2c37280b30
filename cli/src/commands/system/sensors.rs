//! `wardmesh sensors`: lists, enrols, quarantines and revokes sensors.

use std::io::{self, IsTerminal};

use wardmesh_common::id::{SensorId, SiteId};

use crate::access::confirm;
use crate::commands::prelude::*;
use crate::list::{self, repeated};

/// Columns of `sensors list`.
pub(crate) const LIST: &[Column] = &[
    Column { heading: "SENSOR", cell: |sensor| at(sensor, "/id") },
    Column { heading: "SITE", cell: |sensor| at(sensor, "/site") },
    Column { heading: "NAME", cell: |sensor| at(sensor, "/name") },
    Column { heading: "STATE", cell: |sensor| at(sensor, "/state") },
    Column { heading: "VERSION", cell: |sensor| at(sensor, "/version") },
    Column { heading: "EVENTS", cell: |sensor| at(sensor, "/events") },
    Column { heading: "LOST", cell: |sensor| at(sensor, "/lost_events") },
    Column { heading: "LAST RECEIVED", cell: |sensor| at(sensor, "/last_received") },
    Column { heading: "CERTIFICATE UNTIL", cell: |sensor| at(sensor, "/certificate_until") },
];

/// List, enrol, quarantine and revoke sensors
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh sensors list --state silent\n  \
    wardmesh sensors enrol --site a --name icu-span-1")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List sensors
    #[command(after_help = "Examples:\n  wardmesh sensors list --site a\n  \
        wardmesh sensors list -o json | jq '.[] | {id, last_received}'\n\n\
        States: online, silent, enrolled (never connected), quarantined, revoked,\n\
        unknown")]
    List {
        /// Filter by site (repeatable)
        #[arg(long)]
        site: Vec<String>,
        /// Filter by state (repeatable; see the list below)
        #[arg(long)]
        state: Vec<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Enrol a sensor whose certificate you issue yourself
    #[command(after_help = "Examples:\n  wardmesh sensors enrol --site a --name icu-span-1\n  \
        wardmesh sensors enrol --site a --name icu-span-1 --id 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11\n\n\
        The sensor's certificate must contain the printed UUID. To have the cluster\n\
        issue the certificate, use 'wardmesh token create' instead.")]
    Enrol {
        /// Assign the sensor to this site
        #[arg(long)]
        site: SiteId,
        /// Set the sensor's display name
        #[arg(long)]
        name: String,
        /// Use this UUID from the sensor's certificate (default: a random UUID)
        #[arg(long, value_name = "UUID")]
        id: Option<SensorId>,
    },
    /// Rename a sensor
    #[command(after_help = "Example:\n  \
        wardmesh sensors rename 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11 --name 'core switch, room 2.17'")]
    Rename {
        /// Select the sensor by UUID, as shown by `sensors list`
        id: SensorId,
        /// Set the sensor's display name
        #[arg(long)]
        name: String,
    },
    /// Disconnect a sensor until it is approved; it spools its events meanwhile
    #[command(
        after_help = "Example:\n  wardmesh sensors quarantine 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11"
    )]
    Quarantine {
        /// Select the sensor by UUID, as shown by `sensors list`
        id: SensorId,
    },
    /// Approve a sensor that is quarantined or awaiting approval
    #[command(
        after_help = "Example:\n  wardmesh sensors approve 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11"
    )]
    Approve {
        /// Select the sensor by UUID, as shown by `sensors list`
        id: SensorId,
    },
    /// Revoke a sensor permanently and disconnect it; its past events are kept
    #[command(
        after_help = "Examples:\n  wardmesh sensors revoke 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11\n  \
        wardmesh sensors revoke 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11 --yes"
    )]
    Revoke {
        /// Select the sensor by UUID, as shown by `sensors list`
        id: SensorId,
        /// Skip the confirmation prompt
        #[arg(short, long)]
        yes: bool,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::List { site, state, limit } => {
            let mut asked = repeated("site", site);
            asked.extend(repeated("state", state));
            list::print(access, ("/api/v1/sensors", asked), *limit, LIST, out)
        }
        Verb::Enrol { site, name, id } => enrol(access, (site, name, *id), out),
        Verb::Rename { id, name } => {
            let known = access.client().get(&format!("/api/v1/sensors/{id}"), &[])?;
            let body = json!({"sensor": id.to_string(), "site": known["site"], "name": name});
            let renamed = access.client().post("/api/v1/sensors", &body)?;
            Ok(output::changed(
                &renamed,
                &format!("Renamed sensor {id} to {name}."),
                access.output,
                out,
            )?)
        }
        Verb::Quarantine { id } => settle(access, *id, "quarantine", out),
        Verb::Approve { id } => settle(access, *id, "approve", out),
        Verb::Revoke { id, yes } => {
            if !yes {
                let what = format!("sensor {id} will never be admitted again");
                let terminal = io::stdin().is_terminal();
                confirm((&what, &id.to_string()), &mut io::stdin().lock(), terminal)?;
            }
            let path = format!("/api/v1/sensors/{id}/revoke");
            let answer = access.client().post(&path, &json!({}))?;
            Ok(output::changed(&answer, &format!("Revoked sensor {id}."), access.output, out)?)
        }
    }
}

fn settle(access: &Access, id: SensorId, verb: &str, out: &mut dyn Write) -> Result<(), Failure> {
    let (client, path) = (access.client(), format!("/api/v1/sensors/{id}"));
    client.post(&format!("{path}/{verb}"), &json!({}))?;
    let sensor = client.get(&path, &[])?;
    let line = format!("Sensor {id} is now {}.", at(&sensor, "/state"));
    Ok(output::changed(&sensor, &line, access.output, out)?)
}

fn enrol(
    access: &Access,
    (site, name, id): (&SiteId, &str, Option<SensorId>),
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let id = id.map_or_else(draw, Ok)?;
    let body = json!({"sensor": id.to_string(), "site": site.as_str(), "name": name});
    let sensor = access.client().post("/api/v1/sensors", &body)?;
    note(&format!("its certificate must name spiffe://<cluster>/tenant/default/sensor/{id}"));
    Ok(output::changed(&sensor, &format!("Enrolled sensor {name} as {id}."), access.output, out)?)
}

/// A UUID of version 4 (RFC 9562 section 5.4).
fn draw() -> Result<SensorId, Failure> {
    let mut bytes = [0; 16];
    let drawn = getrandom::fill(&mut bytes);
    drawn.map_err(|cause| anyhow::anyhow!("the machine has no randomness: {cause}"))?;
    Ok(SensorId::from_random(bytes))
}
