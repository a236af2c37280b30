//! `wardmesh devices`: the inventory and its evidence.

use crate::commands::prelude::*;
use crate::commands::vulnerabilities::exposures;
use crate::list::{self, repeated};
use crate::resolve;

mod annotate;
pub(crate) mod columns;
pub(crate) mod fhir;
pub(crate) mod filter;
mod import;
mod label;
pub(crate) mod query;
mod remove;
mod service;
mod summary;

use label::Label;

const EXPLAINED: &[Column] = &[
    Column { heading: "FIELD", cell: |row| at(row, "/field") },
    Column { heading: "VALUE", cell: |row| at(row, "/value") },
    Column { heading: "CONFIDENCE", cell: |row| at(row, "/confidence") },
    Column { heading: "PACK", cell: |row| at(row, "/pack") },
    Column {
        heading: "EVIDENCE",
        cell: |row| {
            let facts = row["evidence"].as_array().into_iter().flatten();
            let facts = facts.map(|fact| format!("{}={}", at(fact, "/key"), at(fact, "/value")));
            facts.collect::<Vec<_>>().join("; ")
        },
    },
];

const RECONCILED: &[Column] = &[
    Column { heading: "KIND", cell: |row| at(row, "/kind") },
    Column { heading: "DEVICE", cell: |row| at(row, "/device") },
    Column { heading: "ASSET TAG", cell: |row| at(row, "/asset_tag") },
    Column { heading: "SERIAL", cell: |row| at(row, "/serial") },
    Column { heading: "VENDOR", cell: |row| at(row, "/vendor") },
    Column { heading: "MODEL", cell: |row| at(row, "/model") },
    Column { heading: "DIFFERENCES", cell: |row| at(row, "/differences") },
    Column { heading: "SITE", cell: |row| at(row, "/site") },
    Column { heading: "NAME", cell: |row| at(row, "/name") },
    Column { heading: "FIRMWARE", cell: |row| at(row, "/firmware") },
    Column { heading: "LOCATION", cell: |row| at(row, "/location") },
    Column { heading: "LIST", cell: |row| at(row, "/list") },
];

const HISTORY: &[Column] = &[
    Column { heading: "SINCE", cell: |row| at(row, "/at") },
    Column { heading: "WHAT", cell: |row| at(row, "/what") },
    Column { heading: "VALUE", cell: |row| at(row, "/value") },
    Column { heading: "SOURCE", cell: |row| at(row, "/source") },
    Column { heading: "SITE", cell: |row| at(row, "/site") },
    Column { heading: "BY", cell: |row| at(row, "/by") },
    Column { heading: "REASON", cell: |row| at(row, "/reason") },
];

const EVIDENCE: &[Column] = &[
    Column { heading: "FIELD", cell: |row| at(row, "/field") },
    Column { heading: "VALUE", cell: |row| at(row, "/value") },
    Column { heading: "SOURCE", cell: |row| at(row, "/source") },
    Column { heading: "WEIGHT", cell: |row| at(row, "/weight") },
    Column { heading: "FIRST SEEN", cell: |row| at(row, "/first_seen") },
    Column { heading: "LAST SEEN", cell: |row| at(row, "/last_seen") },
    Column { heading: "SITE", cell: |row| at(row, "/site") },
    Column { heading: "SIGHTINGS", cell: |row| at(row, "/sightings") },
];

/// Query and label the device inventory, and compare it with equipment lists
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh list devices --filter site:a\n  \
    wardmesh devices get pump-3\n  \
    wardmesh devices evidence pump-3")]
#[command(mut_arg("output", |output| output.value_parser(fhir::formats())))]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Count devices by model, firmware or any other filter
    #[command(after_help = "Examples:\n  wardmesh devices count --by site,risk\n  \
        wardmesh devices count --class infusion-pump --by model,firmware")]
    Count(Box<query::Count>),
    /// Show a device's details
    #[command(after_help = "Examples:\n  wardmesh devices get pump-3\n  \
        wardmesh devices get 10.20.1.7 -o json | jq .services")]
    Get {
        /// Select the device by ID, or by a unique name, address, serial or asset tag
        device: String,
    },
    /// Explain a device's classification, with confidence and supporting facts
    #[command(after_help = "Example:\n  wardmesh devices explain pump-3")]
    Explain {
        /// Select the device by ID, or by a unique name, address, serial or asset tag
        device: String,
    },
    /// Show the evidence for each device attribute, with its source and weight
    #[command(after_help = "Examples:\n  wardmesh devices evidence pump-3\n  \
        wardmesh devices evidence pump-3 -o ndjson | jq 'select(.field == \"class\")'")]
    Evidence {
        /// Select the device by ID, or by a unique name, address, serial or asset tag
        device: String,
    },
    /// List a device's firmware, operating system, servers, toolkits and components
    #[command(after_help = "Example:\n  wardmesh devices software pump-3")]
    Software {
        /// Select the device by ID, name, address, serial or asset tag, also a listed one
        device: String,
    },
    /// Show a device's last 1,000 changes, newest first
    #[command(after_help = "Example:\n  wardmesh devices history pump-3")]
    History {
        /// Select the device by ID, or by a unique name, address, serial or asset tag
        device: String,
    },
    /// Set manual labels such as owner, location, criticality and class
    #[command(after_help = "Examples:\n  \
        wardmesh devices label pump-3 --name 'Pump 7' --location 'ward 7'\n  \
        wardmesh devices label pump-3 pump-4 --life-support true --lifecycle approved\n  \
        wardmesh devices label pump-3 --owner ''   # clears the label\n\n\
        Labels override observed values and are never overwritten by them.\n\
        An empty value clears a text label.")]
    Label(Box<Label>),
    /// Add notes, tags and values of custom fields to devices
    #[command(
        after_help = "Example:\n  wardmesh devices annotate pump-3 --tag loaner --field next_pm=2027-03-31 --note 'battery replaced'"
    )]
    Annotate(annotate::Annotate),
    /// Take a device out of service, or return it
    #[command(after_help = "Examples:\n  \
        wardmesh devices set-service pump-3 out-of-service --reason repair --until 14d\n  \
        wardmesh devices set-service pump-3 in-service\n\n\
        Its exposures still count, and its open work is deferred.\n\
        Returning to the network ends the state.")]
    SetService(service::SetService),
    /// Show where a device is plugged in, and where it was before
    #[command(after_help = "Example:\n  wardmesh devices attachments pump-3")]
    Attachments {
        /// Select the device by ID, name, address or serial number
        device: String,
    },
    /// Show whether a device is in use, and its usual week
    #[command(
        alias = "utilization",
        after_help = "Example:\n  wardmesh devices utilisation pump-3"
    )]
    Utilisation {
        /// Select the device by ID, name, address or serial number
        device: String,
        #[command(flatten)]
        history: super::utilisation::History,
    },
    /// Merge duplicate devices, such as two interfaces of one machine
    #[command(after_help = "Example:\n  wardmesh devices merge pump-3 \
        10.20.1.8 --reason 'wired and wireless interface of one pump'")]
    Merge {
        /// Keep this device's ID for the merged device
        device: String,
        /// Merge these devices into it
        #[arg(required = true)]
        parts: Vec<String>,
        /// Record this reason in the audit log
        #[arg(long)]
        reason: String,
    },
    /// Undo a merge, or split off members; they are not merged again automatically
    #[command(after_help = "Example:\n  wardmesh devices split pump-3 \
        --reason 'two pumps of one ward'")]
    Split {
        /// Select the device by ID, or by a unique name, address, serial or asset tag
        device: String,
        /// Split off these members (default: those merged by hand, or else all)
        parts: Vec<String>,
        /// Record this reason in the audit log
        #[arg(long)]
        reason: String,
    },
    /// Import an equipment list (CSV or xlsx), replacing the earlier one
    #[command(after_help = "Examples:\n  wardmesh devices import --dry-run equipment.xlsx\n  \
        wardmesh devices import --site east east.csv --column 'asset_tag=Plant Code'\n\n\
        Each --site and --list has its own list; without either, the default list is\n\
        replaced. Entries missing from the file are removed from that list only.\n\
        Rows match devices by serial number, MAC address or asset tag, now or when they\n\
        appear, and their values become labels. Exits with 8 if any row is rejected.\n\
        Fields: asset_tag, serial, mac, ip, site, name, manufacturer, model, class,\n\
        firmware, os, owner, location, care_area, criticality, life_support\n\
        Limits: 50 MiB and 524,288 rows")]
    Import(Box<import::Import>),
    /// Show the imported equipment lists
    #[command(after_help = "Example:\n  wardmesh devices lists")]
    Lists,
    /// Remove the devices of a network that the sensors exclude, with their traffic
    #[command(
        after_help = "Example:\n  wardmesh devices remove --site north --subnet 10.99.0.0/16"
    )]
    Remove(remove::Remove),
    /// Delete an equipment list with the values that it gave its devices
    #[command(after_help = "Example:\n  wardmesh devices remove-list site:east")]
    RemoveList {
        /// Select the list by name, as shown by `devices lists`
        name: String,
    },
    /// Compare discovered devices with the imported equipment lists
    #[command(after_help = "Examples:\n  wardmesh devices reconcile\n  \
        wardmesh devices reconcile --kind unseen -o csv\n\n\
        Kinds: unlisted (on the network only), unseen (in a list only),\n\
        differing (in both, with conflicting attributes)")]
    Reconcile {
        /// Filter by kind: unlisted, unseen or differing (repeatable)
        #[arg(long)]
        kind: Vec<String>,
        /// Filter by site (repeatable)
        #[arg(long)]
        site: Vec<String>,
        /// Show only the entries of this list
        #[arg(long, value_name = "NAME")]
        list: Option<String>,
        /// Search tags, serial numbers, names, vendors, models, firmware and locations
        #[arg(long, value_name = "TEXT")]
        search: Option<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// List the advisories that match a device, with their exposure status
    #[command(after_help = "Example:\n  wardmesh devices exposures pump-3")]
    Exposures {
        /// Select the device by ID, or by a unique name, address, serial or asset tag
        device: String,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    if access.output == Format::Fhir && !matches!(args.verb, Verb::Get { .. }) {
        return Err(Failure::Usage("-o fhir is for `list devices` and `devices get`".to_owned()));
    }
    let client = access.client();
    let path = |device: &str, rest: &str| {
        resolve::any_device(&client, device).map(|id| format!("/api/v1/devices/{id}{rest}"))
    };
    let show = |device, out| Ok(query::show(device, access.output, out)?);
    let changed = |device: serde_json::Value, what: &str, out: &mut dyn Write| match access.output
        == Format::Table
    {
        true => Ok(crate::output::wrapped(
            what,
            &crate::output::summary::joined(&device, &["/display_name", "/id"], " "),
            out,
        )?),
        false => Ok(query::show(device, access.output, out)?),
    };
    match &args.verb {
        Verb::Count(count) => count.run(access, out),
        Verb::Get { device } => show(client.get(&path(device, "")?, &[])?, out),
        Verb::Explain { device } => {
            list::print_all(access, &path(device, "/classification")?, EXPLAINED, out)
        }
        Verb::Evidence { device } => {
            list::print_all(access, &path(device, "/evidence")?, EVIDENCE, out)
        }
        Verb::History { device } => {
            list::print_all(access, &path(device, "/history")?, HISTORY, out)
        }
        Verb::Remove(removal) => removal.run(access, out),
        Verb::SetService(change) => change.run(access, out),
        Verb::Annotate(annotate) => annotate.run(access, out),
        Verb::Attachments { device } => {
            let (places, _) =
                list::collect(access, (&path(device, "/attachments")?, Vec::new()), Limit::ALL)?;
            if places.is_empty() {
                crate::access::note(
                    "note: no source has reported its port; see `wardmesh networks import-ports --help`",
                );
            }
            list::print_rows((access.output, columns::ATTACHMENTS), Limit::ALL, places, out)
        }
        Verb::Utilisation { device, history } => {
            super::utilisation::device(access, &path(device, "/utilisation")?, history, out)
        }
        Verb::Label(label) if label.has_filter() || access.output == Format::Table => {
            let summary = label.apply_together(&client)?;
            match access.output {
                crate::output::Format::Table => {
                    Ok(writeln!(out, "{}", crate::output::at(&summary, "/summary"))?)
                }
                format => Ok(crate::output::thing(&summary, format, out)?),
            }
        }
        Verb::Label(label) => match <[_; 1]>::try_from(label.apply(&client)?) {
            Ok([only]) => show(only, out),
            Err(several) => {
                let mut lister = crate::output::Lister::new(access.output, columns::TABLE, out);
                lister.page(several)?;
                Ok(lister.finish()?)
            }
        },
        Verb::Merge { device, parts, reason } => {
            let body = json!({"device": device, "parts": parts, "reason": reason});
            let merged = client.post("/api/v1/devices/merge", &body)?;
            for warning in merged["warnings"].as_array().into_iter().flatten() {
                crate::access::note(&format!("warning: {}", crate::output::at(warning, "")));
            }
            changed(merged, "Merged into ", out)
        }
        Verb::Split { device, parts, reason } => {
            let body = json!({"parts": parts, "reason": reason});
            changed(client.post(&path(device, "/split")?, &body)?, "Split ", out)
        }
        Verb::Import(import) => import.run(access, out),
        Verb::Lists => list::print_all(access, import::LISTS_PATH, import::LISTS, out),
        Verb::RemoveList { name } => {
            let path = format!("{}/{}", import::LISTS_PATH, crate::api::segment(name));
            access.client().delete(&path, &[]).map(drop)
        }
        Verb::Reconcile { kind, site, list, search, limit } => {
            let asked = [
                repeated("kind", kind),
                repeated("site", site),
                list::query([("list", list), ("q", search)]),
            ]
            .concat();
            list::print(access, ("/api/v1/devices/reconciliation", asked), *limit, RECONCILED, out)
        }
        Verb::Exposures { device } => {
            exposures::print_of_device(access, &path(device, "/exposures")?, out)
        }
        Verb::Software { device } => {
            let path = path(device, "/software")?;
            list::print(access, (&path, Vec::new()), Limit::ALL, columns::SOFTWARE, out)
        }
    }
}
