//! `wardmesh hunts`: searches the event history for indicators of compromise.

use wardmesh_domain::state::detection::v1::hunts::INDICATORS_MAX;

use crate::commands::prelude::*;
use crate::list;

mod start;

const LIST: &[Column] = &[
    Column { heading: "ID", cell: |hunt| at(hunt, "/id") },
    Column { heading: "STATE", cell: |hunt| at(hunt, "/state") },
    Column { heading: "EVENTS", cell: |hunt| at(hunt, "/events") },
    Column { heading: "HITS", cell: |hunt| at(hunt, "/met") },
    Column {
        heading: "INDICATORS",
        cell: |hunt| {
            if hunt["indicator_count"].as_u64() > Some(INDICATORS_MAX as u64) {
                indicators(hunt)
            } else {
                at(hunt, "/indicators")
            }
        },
    },
    Column { heading: "AT", cell: |hunt| at(hunt, "/at") },
    Column { heading: "BY", cell: |hunt| at(hunt, "/by") },
    Column { heading: "REASON", cell: |hunt| at(hunt, "/reason") },
];

const HITS: &[Column] = &[
    Column { heading: "INDICATOR", cell: |hit| at(hit, "/indicator") },
    Column { heading: "SITE", cell: |hit| at(hit, "/site") },
    Column { heading: "EVENTS", cell: |hit| at(hit, "/count") },
    Column { heading: "DEVICES", cell: devices_of },
    Column { heading: "LAST SEEN", cell: |hit| at(hit, "/last_seen") },
    Column { heading: "EVIDENCE", cell: |hit| at(hit, "/evidence") },
];

/// The devices that contacted an indicator, apart from those that only got it in a DNS answer.
fn devices_of(hit: &Value) -> String {
    let count = |member: &str| hit[member].as_array().map_or(0, Vec::len);
    let names = &hit["device_names"];
    match (count("devices"), count("dns_answer_only")) {
        (all, 0) => abridged(names, all),
        (all, answered) if all == answered => format!("{} (DNS answer only)", abridged(names, all)),
        (all, answered) => {
            format!("{} ({answered} more by DNS answer only)", abridged(names, all - answered))
        }
    }
}

/// Items of a list that a table cell shows.
const SHOWN_MAX: usize = 8;

/// Search archived and new events for indicators of compromise (IOCs)
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh hunts start 203.0.113.7 evil.example --since=-30d\n  \
    wardmesh hunts get 412")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List hunts, newest first
    #[command(after_help = "Example:\n  wardmesh hunts list")]
    List,
    /// Show a hunt's state and IOC matches
    #[command(after_help = "Example:\n  wardmesh hunts get 412 -o json | jq '.hits[].site'")]
    Get {
        /// Select the hunt by ID, as shown by `hunts list`
        id: u64,
    },
    /// Search the event history for IOCs, and optionally watch new traffic
    #[command(after_help = "Examples:\n  \
        wardmesh hunts start --lookup 198.51.100.0/24 'evil[.]example' --since=-30d\n  \
        wardmesh hunts start --file bundle.json --watch --expires 90d --reason 'H-ISAC alert'\n\n\
        A hunt takes up to 100,000 indicators and runs in the background; see its hits with\n\
        'wardmesh hunts get'. Without --lookup, each matched indicator raises a finding, and\n\
        matches at three sites raise a critical campaign. A URL matches its whole host.")]
    Start(start::Start),
    /// Stop watching a hunt's indicators
    #[command(after_help = "Example:\n  wardmesh hunts stop 412")]
    Stop {
        /// Select the hunt by ID, as shown by `hunts list`
        id: u64,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the file, of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    let hunt = match &args.verb {
        Verb::List => return list::print_all(access, "/api/v1/hunts", LIST, out),
        Verb::Get { id } => access.client().get(&format!("/api/v1/hunts/{id}"), &[])?,
        Verb::Start(start) => start.run(access)?,
        Verb::Stop { id } => {
            access.client().post(&format!("/api/v1/hunts/{id}/stop"), &json!({}))?
        }
    };
    let is_incomplete = hunt["incomplete"] == true && !matches!(args.verb, Verb::Stop { .. });
    match access.output {
        Format::Table => show(hunt, out)?,
        format => output::thing(&hunt, format, out)?,
    }
    if is_incomplete {
        return Err(Failure::Partial(
            "the hunt is incomplete, because ClickHouse was unavailable or lacked events: start it again when it has recovered".to_owned(),
        ));
    }
    Ok(())
}

fn show(mut hunt: Value, out: &mut dyn Write) -> std::io::Result<()> {
    let gaps = hunt["unsearched"].take();
    let gaps = gaps.as_array().map_or(&[][..], Vec::as_slice);
    hunt["unsearched"] = gaps.iter().map(list::missing_period).collect();
    hunt["indicators"] = json!(indicators(&hunt));
    let hits = hunt["hits"].take();
    if let Some(members) = hunt.as_object_mut() {
        members.retain(|name, value| {
            name != "remarks" && *value != false && !output::text(value).is_empty()
        });
    }
    output::thing(&hunt, Format::Table, out)?;
    writeln!(out)?;
    match hits.as_array().filter(|hits| !hits.is_empty()) {
        Some(hits) => Table::of(HITS, hits).print(out),
        None if hunt["state"] == "running" => {
            writeln!(out, "See the hits with: wardmesh hunts get {}", hunt["id"])
        }
        None if hunt["state"] == "lost" => {
            writeln!(out, "The search did not finish; start it again.")
        }
        None if hunt["incomplete"] == true => {
            writeln!(out, "No hits in the events that were read.")
        }
        None if !gaps.is_empty() => {
            let mut sites =
                Vec::from_iter(gaps.iter().map(|gap| gap["site"].as_str().unwrap_or("all sites")));
            sites.sort_unstable();
            sites.dedup();
            let periods = wardmesh_common::wording::counted(gaps.len() as u64, "period");
            let sites = abridged(&json!(sites), sites.len());
            writeln!(out, "No hits, but {periods} could not be searched, at {sites}.")
        }
        None => writeln!(out, "No hits in the searched period."),
    }
}

fn indicators(hunt: &Value) -> String {
    abridged(&hunt["indicators"], hunt["indicator_count"].as_u64().unwrap_or_default() as usize)
}

/// The first items of a list, and how many more of `count` there are.
fn abridged(list: &Value, count: usize) -> String {
    let shown: Vec<_> =
        list.as_array().into_iter().flatten().take(SHOWN_MAX).map(output::text).collect();
    match count.saturating_sub(shown.len()) {
        0 => shown.join(", "),
        more => format!("{} and {more} more", shown.join(", ")),
    }
}
