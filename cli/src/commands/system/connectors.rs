//! `wardmesh connectors`: scheduled syncs with inventories, ticket systems and threat feeds.

use std::path::PathBuf;
use std::time::Duration;

use serde::Serialize;

use crate::commands::inventory::fields::assignment;
use crate::commands::prelude::*;
use crate::output::text;
use crate::{input, list};

const PATH: &str = "/api/v1/connectors";

const LIST: &[Column] = &[
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "TYPE", cell: |one| at(one, "/type") },
    Column { heading: "STATUS", cell: |one| at(one, "/status") },
    Column { heading: "SYNCED", cell: |one| at(one, "/synced_at") },
    Column { heading: "ERROR", cell: |one| at(one, "/error") },
    Column { heading: "URL", cell: |one| at(one, "/url") },
    Column { heading: "RESULT", cell: |one| at(one, "/result/summary") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh connectors add netbox --type netbox --url https://netbox.example.org --secret-file netbox\n  \
    wardmesh connectors test netbox\n  \
    wardmesh connectors sync netbox")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Add NetBox, an equipment list, a ticket system or a TAXII feed
    #[command(after_help = "Examples:\n  \
        wardmesh connectors add netbox --type netbox --url https://netbox.example.org --secret-file netbox --write-back\n  \
        wardmesh connectors add cmms --type list --url https://cmms.example.org/export.csv --column serial='Mfr SN' --every 1d\n  \
        wardmesh connectors add desk --type redmine --url https://redmine.example.org --secret-file desk --project biomed --work '*'\n  \
        wardmesh connectors add isac --type taxii --url https://taxii.example.org/api1/collections/ID/ --secret-file isac\n\n\
        --secret-file and --url-file name a file in the secrets directory of every node, as for sinks.")]
    Add(Box<Add>),
    /// List connectors with their latest sync
    #[command(after_help = "Example:\n  wardmesh connectors list")]
    List,
    /// Read the source and preview the changes
    #[command(after_help = "Example:\n  wardmesh connectors test netbox")]
    Test {
        /// Select the connector by name
        name: String,
    },
    /// Sync now, and wait for the result
    #[command(after_help = "Example:\n  wardmesh connectors sync netbox")]
    Sync {
        /// Select the connector by name
        name: String,
        /// Preview the changes, as 'test' does
        #[arg(long, conflicts_with = "allow_removals")]
        dry_run: bool,
        /// Remove missing entries even if the source looks incomplete
        #[arg(long)]
        allow_removals: bool,
    },
    /// Remove a connector; its list, networks and tickets stay
    #[command(after_help = "Example:\n  wardmesh connectors remove netbox")]
    Remove {
        /// Select the connector by name
        name: String,
    },
}

/// Serialises as the request's body.
#[derive(clap::Args, Debug, Serialize)]
struct Add {
    /// Name the connector
    name: String,
    /// Read this kind of source
    #[arg(long = "type", value_name = "TYPE", value_parser = ["netbox", "list", "servicenow", "jira", "jira-data-center", "redmine", "taxii"])]
    #[serde(rename = "type")]
    kind: String,
    /// Read from this URL
    #[arg(long, required_unless_present = "url_file", conflicts_with = "url_file")]
    url: Option<String>,
    /// Read a secret URL from this file on the nodes
    #[arg(long, value_name = "NAME")]
    url_file: Option<String>,
    /// Read the token or password from this file on the nodes
    #[arg(long, value_name = "NAME")]
    secret_file: Option<String>,
    /// Also trust the certificate authorities in this local PEM file for the source
    #[arg(long, value_name = "FILE")]
    #[serde(skip)]
    source_ca: Option<PathBuf>,
    /// Sync this often (5m for tickets) [default: 1h]
    #[arg(long, value_name = "SPAN")]
    every: Option<String>,
    /// Set an inventory's default site, or limit tickets or a feed to this site
    #[arg(long)]
    site: Option<String>,
    /// Replace all settings of an existing connector
    #[arg(long)]
    replace: bool,
    /// Map a NetBox site that is named differently (repeatable)
    #[arg(long, value_name = "SLUG=SITE", value_parser = assignment, help_heading = "NetBox")]
    #[serde(skip)]
    site_map: Vec<(String, String)>,
    /// Write the wardmesh_ custom fields of matched devices
    #[arg(long, help_heading = "NetBox")]
    write_back: bool,
    /// Create the medical devices that NetBox lacks, with status 'staged'
    #[arg(long, help_heading = "NetBox")]
    stage: bool,
    /// Read a field from this column, or from this custom field of NetBox (repeatable)
    #[arg(long = "column", value_name = "FIELD=HEADING")]
    columns: Vec<String>,
    /// Read this worksheet
    #[arg(long, help_heading = "List")]
    sheet: Option<String>,
    /// Log in as this user, with the password in --secret-file
    #[arg(long)]
    username: Option<String>,
    /// Make tickets in this Jira or Redmine project
    #[arg(long, help_heading = "Tickets")]
    #[serde(skip_serializing_if = "Option::is_none")]
    project: Option<String>,
    /// Use this Jira issue type (default: Task), or this Redmine tracker's number
    #[arg(long, value_name = "TYPE", help_heading = "Tickets")]
    #[serde(skip_serializing_if = "Option::is_none")]
    issue_type: Option<String>,
    /// Make a ticket for each work item with such a device, such as 'severity:>=high'
    #[arg(long, value_name = "FILTER", allow_hyphen_values = true, help_heading = "Tickets")]
    #[serde(skip_serializing_if = "Option::is_none")]
    work: Option<String>,
    /// Make a ticket for each such finding, such as 'severity:>=high'
    #[arg(long, value_name = "FILTER", allow_hyphen_values = true, help_heading = "Tickets")]
    #[serde(skip_serializing_if = "Option::is_none")]
    findings: Option<String>,
    /// Set a further field of each ticket, as text or JSON; high:NAME is for one severity (repeatable)
    #[arg(long, value_name = "NAME=VALUE", value_parser = assignment, help_heading = "Tickets")]
    #[serde(skip)]
    field: Vec<(String, String)>,
}

fn describe(heading: &str, result: &Value) -> String {
    let lines =
        ["changes", "remarks"].iter().flat_map(|member| result[member].as_array()).flatten();
    lines.fold(format!("{heading}: {}.", at(result, "/summary")), |all, line| {
        format!("{all}\n  {}", wardmesh_common::text::visible(&text(line)))
    })
}

fn wait(access: &Access, name: &str) -> Result<Value, Failure> {
    loop {
        let (all, _) = list::collect(access, (PATH, Vec::new()), Limit::ALL)?;
        let connector = all.into_iter().find(|one| one["name"] == name).unwrap_or_default();
        if connector["status"] != "running" {
            return Ok(connector);
        }
        std::thread::sleep(Duration::from_millis(500));
    }
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (client, path) =
        (access.client(), |name: &str, action: &str| format!("{PATH}/{}{action}", segment(name)));
    let (answer, summary) = match verb {
        Verb::List => return list::print_all(access, PATH, LIST, out),
        Verb::Add(add) => {
            let mut body = json!(add);
            body["ca"] = add.source_ca.as_deref().map(input::text).transpose()?.into();
            body["site_map"] = add.site_map.iter().cloned().collect();
            body["fields"] = add.field.iter().cloned().collect();
            let summary = format!(
                "Added connector {0}. Preview it with 'wardmesh connectors test {0}', and start it with 'wardmesh connectors sync {0}'.",
                add.name
            );
            (client.post(PATH, &body)?, summary)
        }
        Verb::Test { name } | Verb::Sync { name, dry_run: true, .. } => {
            let result = client.post(&path(name, "/test"), &json!({}))?;
            let summary = describe("Preview, nothing was changed", &result);
            (result, summary)
        }
        Verb::Sync { name, allow_removals, .. } => {
            client
                .post(&path(name, &format!("/sync?allow_removals={allow_removals}")), &json!({}))?;
            note("The leader runs the sync. It goes on if you stop waiting.");
            let connector = wait(access, name)?;
            if let Some(error) = connector["error"].as_str() {
                return Err(anyhow::anyhow!(
                    "connector {name}: {}",
                    wardmesh_common::text::visible(error)
                )
                .into());
            }
            let summary = describe("Synced", &connector["result"]);
            (connector, summary)
        }
        Verb::Remove { name } => {
            client.delete(&path(name, ""), &[])?;
            (
                json!({"name": name, "removed": true}),
                format!("Removed connector {name}. Its list and networks stay."),
            )
        }
    };
    match access.output {
        Format::Table => Ok(writeln!(out, "{summary}")?),
        format => Ok(output::thing(&answer, format, out)?),
    }
}
