//! `wardmesh risks`: which devices to fix first, why and how.

use std::io;

use clap::ValueEnum;
use serde_json::Map;

use crate::commands::inventory::devices::columns::field_name;
use crate::commands::inventory::devices::filter::Filter;
use crate::commands::prelude::*;
use crate::output::{terminal_width, wrapped};
use crate::{feeds, list};

const DEVICES: &[Column] = &[
    Column { heading: "RISK", cell: |row| at(row, "/risk/score") },
    Column { heading: "NAME", cell: |row| at(row, "/name") },
    Column { heading: "IP", cell: address },
    Column { heading: "CLASS", cell: |row| at(row, "/class") },
    Column { heading: "MODEL", cell: |row| at(row, "/model") },
    Column { heading: "SITES", cell: |row| at(row, "/sites") },
    Column { heading: "LOCATION", cell: |row| at(row, "/location") },
    Column { heading: "ASSET TAG", cell: |row| at(row, "/asset_tag") },
    Column { heading: "ID", cell: |row| at(row, "/id") },
    Column { heading: "ACTION", cell: |row| at(row, "/actions/0") },
    Column { heading: "REASONS", cell: reasons },
];

const ACTIONS: &[Column] = &[
    Column { heading: "REDUCTION", cell: |row| at(row, "/reduction") },
    Column { heading: "DEVICES", cell: |row| at(row, "/devices") },
    Column { heading: "MAX RISK", cell: |row| at(row, "/max_risk") },
    Column { heading: "ACTION", cell: |row| at(row, "/action") },
    Column { heading: "EXAMPLES", cell: |row| at(row, "/examples") },
    Column { heading: "ADVISORIES", cell: |row| at(row, "/advisories") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh risks -n 10\n  \
    wardmesh risks --by action --class infusion-pump\n  \
    wardmesh risks --site a --risk 40 --all -o csv > risks.csv")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Option<Verb>,
    /// Rank devices or remedies
    #[arg(long, value_enum, default_value_t = By::Device)]
    by: By,
    #[command(flatten)]
    limit: Limit,
    #[command(flatten)]
    access: Access,
    #[command(flatten)]
    filter: Filter,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum By {
    /// Rank devices by their score, with reasons and the best remedy
    Device,
    /// Rank remedies by the points of risk that they remove in total
    Action,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Show or set the weights of the risk score, for all sites
    #[command(after_help = "Examples:\n  wardmesh risks weights\n  \
        wardmesh risks weights end_of_life=60 internet=10\n  wardmesh risks weights --reset")]
    Weights {
        /// Set a weight from 0 to 100
        #[arg(value_name = "NAME=WEIGHT", value_parser = assignment)]
        weights: Vec<(String, Value)>,
        /// Restore the defaults of all other weights
        #[arg(long)]
        reset: bool,
    },
}

fn assignment(text: &str) -> Result<(String, Value), &'static str> {
    let read = |(name, weight): (&str, &str)| {
        Some((field_name(name), weight.trim().parse::<u8>().ok()?.into()))
    };
    text.split_once('=')
        .and_then(read)
        .ok_or("expected a name and a whole number from 0 to 100, such as internet=10")
}

pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let Some(Verb::Weights { weights, reset }) = &args.verb else { return rank(args, out) };
    if !args.filter.query().is_empty() {
        return Err(Failure::Usage("weights apply to all devices: remove the filters".to_owned()));
    }
    let (client, path) = (args.access.client(), "/api/v1/risks/weights");
    let mut current = client.get(path, &[])?;
    let defaults = current.as_object().filter(|_| *reset).into_iter().flat_map(Map::keys);
    let change: Map<_, _> =
        defaults.map(|name| (name.clone(), Value::Null)).chain(weights.clone()).collect();
    if !change.is_empty() {
        current = client.patch(path, "*", &change.into())?;
    }
    Ok(output::thing(&current, args.access.output, out)?)
}

fn rank(Args { by, limit, access, filter, .. }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let paragraph = if matches!(by, By::Device) { write_device } else { write_action };
    let (path, columns) = match by {
        By::Device => ("/api/v1/risks", DEVICES),
        By::Action => ("/api/v1/risks/actions", ACTIONS),
    };
    let is_table = access.output == Format::Table;
    let mut request = (path, filter.query());
    if is_table && matches!(by, By::Action) {
        request.1.push(("sort", "urgency".to_owned()));
        request.1.push(("findings", "false".to_owned()));
    }
    // Reasons and remedies are sentences, which no terminal has room for in columns.
    let fetched = if is_table && terminal_width().is_some() {
        list::fetch(access, request, *limit, |rows| {
            rows.iter().try_for_each(|row| paragraph(row, out))
        })?
    } else {
        let mut lister = Lister::new(access.output, columns, out);
        let fetched = list::fetch(access, request, *limit, |rows| lister.page(rows))?;
        lister.finish()?;
        fetched
    };
    fetched.explain(out)?;
    if fetched.rows == 0 {
        if matches!(by, By::Action) {
            note("note: no selected device has a risk with a known remedy");
        }
        filter.explain_empty(&access.client());
    }
    // Missing feeds lower every score, not only those of an empty list.
    if fetched.meta["coverage"].is_null() {
        feeds::warn(&access.client());
    }
    Ok(())
}

/// Writes a ranked device as a paragraph.
pub(crate) fn write_device(row: &Value, out: &mut dyn Write) -> io::Result<()> {
    let facts = ["/class", "/model", "/asset_tag", "/location", "/sites"].map(|one| at(row, one));
    let name = at(row, "/name");
    let facts: Vec<_> = [address(row)]
        .into_iter()
        .chain(facts)
        .filter(|one| !one.is_empty() && *one != name)
        .collect();
    wrapped(
        &format!("Risk {:<3} ", at(row, "/risk/score")),
        &format!("{name} ({})", facts.join(", ")),
        out,
    )?;
    wrapped("    Why: ", &reasons(row), out)?;
    wrapped("     Do: ", &at(row, "/actions/0"), out)
}

fn write_action(row: &Value, out: &mut dyn Write) -> io::Result<()> {
    wrapped("", &at(row, "/action"), out)?;
    let effect =
        format!("{} points in total; highest score now {}", row["reduction"], row["max_risk"]);
    let deadline = row["act_within_days"]
        .as_u64()
        .map(|days| format!("{}, within {days} days", at(row, "/urgency")));
    wrapped("         Act: ", &deadline.unwrap_or_default(), out)?;
    wrapped("      Detail: ", &at(row, "/detail"), out)?;
    for item in row["work"].as_array().into_iter().flatten() {
        let progress = format!("{} of {} done", item["done"], item["total"]);
        let due = format!("due {:.10}", at(item, "/due"));
        let facts = [at(item, "/id"), at(item, "/owner"), progress, due];
        let facts = Vec::from_iter(facts.into_iter().filter(|one| !one.is_empty()));
        wrapped("        Work: ", &facts.join(", "), out)?;
    }
    wrapped("     Removes: ", &effect, out)?;
    wrapped("  Start with: ", &at(row, "/examples"), out)?;
    wrapped("  Advisories: ", &at(row, "/advisories"), out)
}

fn address(row: &Value) -> String {
    if row["seen"] == false { "not seen on the network".to_owned() } else { at(row, "/ip") }
}

/// A device's reasons with their points, on one line.
pub(crate) fn reasons(device: &Value) -> String {
    let reasons = device["risk"]["reasons"].as_array().into_iter().flatten();
    let each = reasons.map(|one| match one["multiplier"].as_str() {
        Some(factor) => format!("{} [x{factor}]", at(one, "/detail")),
        None => {
            format!("{} [{:+}]", at(one, "/detail"), one["points"].as_i64().unwrap_or_default())
        }
    });
    let risk = &device["risk"];
    let gap = risk["assessment_reason"].as_str().map(|reason| {
        let extent =
            if risk["assessment"] == "not_checked" { "not assessed" } else { "partly assessed" };
        format!("vulnerabilities {extent}: {reason}")
    });
    let conflicts = risk["conflicts"].as_array().into_iter().flatten().map(output::text);
    each.chain(conflicts).chain(gap).collect::<Vec<_>>().join("; ")
}
