//! `wardmesh work`: work items and their units.

use clap::ArgGroup;
use serde::Serialize;
use wardmesh_common::text::visible;

use crate::api::patch;
use crate::commands::prelude::*;
use crate::list::{self, repeated};
use crate::output::wrapped;
use crate::resolve;

const PATH: &str = "/api/v1/work-items";

const LIST: &[Column] = &[
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "STATUS", cell: |one| at(one, "/status") },
    Column { heading: "DUE", cell: due },
    Column { heading: "DONE", cell: progress },
    Column { heading: "TITLE", cell: |one| at(one, "/title") },
    Column { heading: "OWNER", cell: |one| at(one, "/owner") },
    Column { heading: "TICKET", cell: |one| at(one, "/ticket") },
];

const UNITS: &[Column] = &[
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "STATE", cell: |one| at(one, "/state") },
    Column { heading: "FIRMWARE", cell: |one| at(one, "/firmware") },
    Column { heading: "SITE", cell: |one| at(one, "/site") },
    Column { heading: "LOCATION", cell: |one| at(one, "/location") },
    Column { heading: "IDLE", cell: |one| at(one, "/idle") },
    Column {
        heading: "WHY",
        cell: |one| one["by"].as_str().map_or_else(|| at(one, "/reason"), |by| format!("by {by}")),
    },
    Column { heading: "PORT", cell: |one| at(one, "/attachment") },
    Column { heading: "SERIAL", cell: |one| at(one, "/serial") },
    Column { heading: "LAST SEEN", cell: |one| at(one, "/last_seen") },
    Column { heading: "DEVICE", cell: |one| at(one, "/device") },
];

const ACCEPTANCES: &[Column] = &[
    Column {
        heading: "EXPIRES",
        cell: |one| {
            format!(
                "{:.10}{}",
                at(one, "/until"),
                if one["expired"] == true { " expired" } else { "" }
            )
        },
    },
    Column { heading: "ADVISORY", cell: |one| at(one, "/advisory") },
    Column { heading: "STATE", cell: |one| at(one, "/state") },
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "BY", cell: |one| at(one, "/by") },
    Column { heading: "REASON", cell: |one| at(one, "/reason") },
    Column { heading: "SCOPE", cell: |one| at(one, "/scope") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "DECIDED", cell: |one| at(one, "/at") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh work create --advisory ICSMA-23-194-01 --owner biomed --due 2027-03-31\n  \
    wardmesh work list --mine\n  \
    wardmesh work update 7 --ticket CHG0012345 --done pump-3")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Turn an advisory, recall, remedy, incident or selection of devices into work
    #[command(
        after_help = "Examples:\n  wardmesh work create --advisory CVE-2017-0144 --site north --owner imaging\n  \
        wardmesh work create --remedy encrypt:DICOM --due 90d\n\n\
        `wardmesh risks --by action -o json` has each remedy's key."
    )]
    Create(Box<Create>),
    /// List open work by due date
    #[command(after_help = "Example:\n  wardmesh work list --status overdue")]
    List {
        /// Filter by status; open includes overdue (repeatable)
        #[arg(long, value_parser = ["open", "overdue", "closed"], default_value = "open")]
        status: Vec<String>,
        /// Filter by owner, or none (repeatable)
        #[arg(long)]
        owner: Vec<String>,
        /// List only your own work and that of your teams
        #[arg(long)]
        mine: bool,
        /// Filter by site (repeatable)
        #[arg(long)]
        site: Vec<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Show a work item and its devices, with their locations and idle times
    #[command(
        after_help = "Examples:\n  wardmesh work get 7\n  wardmesh work get 7 --state open -o csv"
    )]
    Get {
        /// Select the work item by number
        id: u64,
        /// List only the devices in this state (repeatable)
        #[arg(long, value_parser = ["open", "fixed", "done", "deferred", "removed"])]
        state: Vec<String>,
        /// Give idle times in this IANA time zone [default: UTC]
        #[arg(long, value_name = "ZONE")]
        tz: Option<String>,
    },
    /// Change a work item, or mark its devices
    #[command(
        after_help = "Example:\n  wardmesh work update 7 --done pump-3 --note 'updated at the depot'"
    )]
    Update {
        /// Select the work item by number
        id: u64,
        #[command(flatten)]
        fields: Fields,
        /// Mark this device as done, by name, serial, asset tag or ID (repeatable)
        #[arg(long, value_name = "DEVICE")]
        done: Vec<String>,
        /// Reopen this device (repeatable)
        #[arg(long, value_name = "DEVICE")]
        reopen: Vec<String>,
        /// Open or close the item
        #[arg(long, value_parser = ["open", "closed"])]
        status: Option<String>,
    },
    /// Close a work item
    #[command(after_help = "Example:\n  wardmesh work close 7 --note 'the last two were sold'")]
    Close {
        /// Select the work item by number
        id: u64,
        /// Add this note; required while devices are open
        #[arg(long)]
        note: Option<String>,
    },
    /// Create the ticket of a work item or a finding, or show the one that it has
    #[command(after_help = "Example:\n  wardmesh work ticket 7")]
    Ticket {
        /// Select the work item by number, or the finding by ID
        subject: String,
        /// Use this ticket connector, if there are several
        #[arg(long, value_name = "NAME")]
        connector: Option<String>,
        /// Replace a ticket that is closed, missing or never confirmed
        #[arg(long)]
        again: bool,
    },
    /// Show or set the deadlines by urgency, and the share of work done in time
    #[command(
        after_help = "Examples:\n  wardmesh work deadlines\n  wardmesh work deadlines --now 3 --routine 90"
    )]
    Deadlines(Deadlines),
    /// List accepted and mitigated risks by expiry
    #[command(after_help = "Example:\n  wardmesh work acceptances --within 90d")]
    Acceptances {
        /// List only those that expire within this span, or have expired
        #[arg(long, value_name = "SPAN")]
        within: Option<String>,
        /// Filter by site (repeatable)
        #[arg(long)]
        site: Vec<String>,
        #[command(flatten)]
        limit: Limit,
    },
}

/// Serialises as the request's body.
#[derive(clap::Args, Debug, Serialize)]
struct Deadlines {
    /// Set the days for the urgency now
    #[arg(long, value_name = "DAYS")]
    now: Option<u16>,
    /// Set the days for the urgency soon
    #[arg(long, value_name = "DAYS")]
    soon: Option<u16>,
    /// Set the days for the urgency routine
    #[arg(long, value_name = "DAYS")]
    routine: Option<u16>,
}

#[derive(clap::Args, Debug, Serialize)]
struct Fields {
    /// Set the title
    #[arg(long)]
    title: Option<String>,
    /// Assign it to this person or team
    #[arg(long)]
    owner: Option<String>,
    /// Set the due date (2027-03-31 or 14d); by default it follows from the urgency
    #[arg(long, value_name = "DATE")]
    due: Option<String>,
    /// Record the number of a ticket
    #[arg(long)]
    ticket: Option<String>,
    /// Record the link to a ticket
    #[arg(long, value_name = "URL")]
    ticket_url: Option<String>,
    /// Add this note; do not include patient names
    #[arg(long)]
    note: Option<String>,
}

/// Serialises as the request's body.
#[derive(clap::Args, Debug, Serialize)]
#[command(group(ArgGroup::new("subject").required(true).args(["advisory", "recall", "remedy", "finding", "devices", "filter"])))]
struct Create {
    /// Fix this advisory or CVE
    #[arg(long, value_name = "ID")]
    advisory: Option<String>,
    /// Follow this recall
    #[arg(long, value_name = "ID")]
    recall: Option<String>,
    /// Apply this remedy, such as encrypt:DICOM
    #[arg(long, value_name = "KEY")]
    remedy: Option<String>,
    /// Respond to this incident or finding
    #[arg(long, value_name = "ID")]
    finding: Option<String>,
    /// Work on this device, by ID, name, address or serial number (repeatable; needs --title)
    #[arg(long = "device", value_name = "DEVICE", requires = "title")]
    #[serde(skip)]
    devices: Vec<String>,
    /// Work on the devices that a filter selects now, such as 'class:infusion-pump location:ICU'
    #[arg(long, value_name = "FILTER", requires = "title", allow_hyphen_values = true, value_parser = crate::commands::lists::query_string)]
    #[serde(skip_serializing_if = "Option::is_none")]
    filter: Option<String>,
    /// Limit it to this site (repeatable)
    #[arg(long = "site", value_name = "SITE")]
    sites: Vec<String>,
    /// Close a recalled device when it reports this firmware or a later one
    #[arg(long, value_name = "VERSION")]
    fixed_version: Option<String>,
    #[command(flatten)]
    #[serde(flatten)]
    fields: Fields,
}

fn due(item: &Value) -> String {
    format!("{:.10}", at(item, "/due"))
}

fn tickets(subject: &Value) -> impl Iterator<Item = String> {
    subject["tickets"].as_array().into_iter().flatten().map(|one| {
        let parts =
            ["number", "summary", "error", "url"].iter().filter_map(|member| one[member].as_str());
        format!("{}: {}", at(one, "/connector"), Vec::from_iter(parts).join("; "))
    })
}

fn progress(item: &Value) -> String {
    format!("{} of {}", at(item, "/done"), at(item, "/total"))
}

/// Names are looked up among the item's devices, which include equipment that no sensor has seen.
fn unit_ids(client: &Client, id: u64, names: &[String]) -> Result<Vec<String>, Failure> {
    if names.is_empty() {
        return Ok(Vec::new());
    }
    let units = client.whole(&format!("{PATH}/{id}/units"))?.items;
    let find = |name: &String| {
        let is_named = |unit: &&Value| {
            ["/device", "/name", "/serial", "/asset_tag"]
                .iter()
                .any(|key| at(unit, key).eq_ignore_ascii_case(name))
        };
        match units.iter().filter(is_named).collect::<Vec<_>>()[..] {
            [only] if !name.is_empty() => Ok(at(only, "/device")),
            _ => resolve::any_device(client, name),
        }
    };
    names.iter().map(find).collect()
}

fn show(
    access: &Access,
    id: u64,
    query: crate::api::Query,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let (mut item, path) =
        (access.client().get(&format!("{PATH}/{id}"), &[])?, format!("{PATH}/{id}/units"));
    let (units, _) = list::collect(access, (&path, query), Limit::ALL)?;
    if matches!(access.output, Format::Json | Format::Ndjson) {
        item["units"] = units.into();
        return Ok(output::thing(&item, access.output, out)?);
    } else if access.output == Format::Table {
        wrapped(&format!("Work {id}: "), &at(&item, "/title"), out)?;
        let deferred = item["deferred"]
            .as_u64()
            .filter(|count| *count > 0)
            .map(|count| format!(", {count} accepted, mitigated or out of service"))
            .unwrap_or_default();
        let urgency = item["urgency"].as_str();
        let rank = urgency.map_or_else(|| at(&item, "/severity"), |word| format!("urgency {word}"));
        let lines = [
            ("Status    ", format!("{}, {rank}, due {}", at(&item, "/status"), due(&item))),
            (
                "Progress  ",
                format!(
                    "{} done, {} confirmed by the network{deferred}",
                    progress(&item),
                    at(&item, "/confirmed")
                ),
            ),
            ("Owner     ", at(&item, "/owner")),
            ("Ticket    ", format!("{} {}", at(&item, "/ticket"), at(&item, "/ticket_url"))),
        ];
        let notes = item["notes"].as_array().into_iter().flatten().map(|one| {
            (
                "Note      ",
                format!("{:.10} {}: {}", at(one, "/at"), at(one, "/by"), at(one, "/text")),
            )
        });
        lines
            .into_iter()
            .chain(tickets(&item).map(|text| ("Connector ", text)))
            .chain(notes)
            .try_for_each(|(label, text)| wrapped(label, &text, out))?;
        writeln!(out)?;
        note(
            "note: equipment of unknown model or software is not counted; confirm idle times at the bedside",
        );
    }
    list::print_rows((access.output, UNITS), Limit::ALL, units, out)
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let change = |id: &u64, body: &Value| client.patch(&format!("{PATH}/{id}"), "*", body);
    let (done, item) = match verb {
        Verb::Ticket { subject, connector, again } => {
            let answer = client.post(
                &format!("/api/v1/tickets/{}", segment(subject)),
                &json!({"connector": connector, "again": again}),
            )?;
            return match access.output {
                Format::Table => Ok(tickets(&answer)
                    .try_for_each(|ticket| writeln!(out, "{}", visible(&ticket)))?),
                format => Ok(output::thing(&answer, format, out)?),
            };
        }
        Verb::List { status, owner, mine, site, limit } => {
            let user =
                mine.then(|| client.get("/api/v1/whoami", &[])).transpose()?.unwrap_or_default();
            let names =
                [&user["name"]].into_iter().chain(user["teams"].as_array().into_iter().flatten());
            let me = names.filter_map(Value::as_str).map(|name| ("owner", name.to_owned()));
            let query = [
                repeated("status", status),
                repeated("owner", owner),
                repeated("site", site),
                Vec::from_iter(me),
            ]
            .concat();
            return list::print(access, (PATH, query), *limit, LIST, out);
        }
        Verb::Get { id, state, tz } => {
            return show(
                access,
                *id,
                [repeated("state", state), list::query([("tz", tz)])].concat(),
                out,
            );
        }
        Verb::Deadlines(days) => {
            let path = format!("{PATH}/deadlines");
            let current = match days.now.or(days.soon).or(days.routine) {
                Some(_) => client.patch(&path, "*", &json!(days))?,
                None => client.get(&path, &[])?,
            };
            return Ok(output::thing(&current, access.output, out)?);
        }
        Verb::Acceptances { within, site, limit } => {
            let query = [list::query([("within", within)]), repeated("site", site)].concat();
            return list::print(access, ("/api/v1/acceptances", query), *limit, ACCEPTANCES, out);
        }
        Verb::Create(new) => {
            let mut body = json!(new);
            if !new.devices.is_empty() {
                let ids = new.devices.iter().map(|name| resolve::any_device(&client, name));
                body["devices"] = ids.collect::<Result<Vec<_>, _>>()?.into();
            }
            ("Created", client.post(PATH, &body)?)
        }
        Verb::Update { id, fields, done, reopen, status } => {
            let Fields { title, owner, due, ticket, ticket_url, note } = fields;
            let mut body = patch([
                ("title", title),
                ("owner", owner),
                ("due", due),
                ("ticket", ticket),
                ("ticket_url", ticket_url),
                ("note", note),
                ("status", status),
            ]);
            (body["done"], body["reopen"]) =
                (unit_ids(&client, *id, done)?.into(), unit_ids(&client, *id, reopen)?.into());
            ("Updated", change(id, &body)?)
        }
        Verb::Close { id, note } => {
            ("Closed", change(id, &json!({"status": "closed", "note": note}))?)
        }
    };
    if matches!(verb, Verb::Create(_) | Verb::Update { fields: Fields { owner: Some(_), .. }, .. })
    {
        crate::commands::access::people::check_owner(&client, item["owner"].as_str());
    }
    match access.output {
        Format::Table => Ok(writeln!(
            out,
            "{done} work {}: {} done, due {}. {}",
            at(&item, "/id"),
            progress(&item),
            due(&item),
            visible(&at(&item, "/title"))
        )?),
        format => Ok(output::thing(&item, format, out)?),
    }
}
