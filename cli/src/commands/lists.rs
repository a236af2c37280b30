//! `wardmesh list`, and the `--filter` of the other commands.

use crate::commands::detection::findings;
use crate::commands::inventory::devices;
use crate::commands::prelude::*;
use crate::list;
use crate::output::summary::items;

pub(crate) const KINDS: [&str; 8] = [
    "devices",
    "findings",
    "connections",
    "exposures",
    "work-units",
    "people",
    "detection-rules",
    "policy-rules",
];

/// A terminal has no room for more beside a finding's title, which carries the facts.
const QUEUE_COLUMNS: &str = "title,severity,status";

const FIELDS: &[Column] = &[
    Column { heading: "FIELD", cell: |one| at(one, "/name") },
    Column { heading: "HEADING", cell: |one| at(one, "/label") },
    Column { heading: "TYPE", cell: |one| at(one, "/type") },
    Column { heading: "VALUES", cell: |one| at(one, "/choices") },
];

pub(crate) fn own_zone() -> Option<String> {
    jiff::tz::TimeZone::system().iana_name().map(str::to_owned)
}

/// The parameters for some terms. Their times are in this machine's zone by default.
pub(crate) fn terms_query(terms: &[String], zone: Option<&String>) -> Query {
    let zone = terms.first().and_then(|_| zone.cloned().or_else(own_zone));
    [list::repeated("filter", terms), list::query([("tz", &zone)])].concat()
}

/// The name and value of a `--filter NAME=VALUE`; `None` for terms.
pub(crate) fn released_pair(text: &str) -> Option<(&str, &str)> {
    text.split_once('=').filter(|(name, _)| {
        name.chars().all(|one| one.is_ascii_alphabetic() || "_- ".contains(one))
    })
}

/// Terms for a command that changes or stores its selection. A forgotten `=` must not become a search.
pub(crate) fn terms_pair(text: &str) -> Result<(String, String), &'static str> {
    match text.contains([':', '"']) {
        true => Ok(("filter".to_owned(), text.to_owned())),
        false => Err("expected NAME=VALUE, or terms such as 'class:infusion-pump -site:a'"),
    }
}

/// A query string such as `class=ventilator&site=a` as it is, or else that of some terms.
pub(crate) fn query_string(text: &str) -> Result<String, &'static str> {
    if released_pair(text).is_some() {
        return Ok(text.to_owned());
    }
    let pairs = [terms_pair(text)?];
    Ok(url::form_urlencoded::Serializer::new(String::new())
        .extend_pairs(&pairs)
        .extend_pairs(zone_pair(&pairs))
        .finish())
}

/// The zone for some pairs, if they have terms and no zone.
pub(crate) fn zone_pair(pairs: &[(String, String)]) -> Option<(&'static str, String)> {
    let has = |wanted: &str| pairs.iter().any(|(name, _)| name == wanted);
    own_zone().filter(|_| has("filter") && !has("tz")).map(|zone| ("tz", zone))
}

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh list devices --filter 'class:infusion-pump -site:harbour seen:>3d' --columns serial,location\n  \
    wardmesh list findings --filter 'severity:>=high status:pending'\n  \
    wardmesh list connections --filter 'server.category:medical -hour:6..21' --group client --count\n  \
    wardmesh list exposures --fields")]
#[command(mut_arg("output", |output| output.value_parser(devices::fhir::formats())))]
#[command(disable_help_flag = true, arg = short_help())]
pub(crate) struct Args {
    /// List this kind of row
    #[arg(value_parser = KINDS)]
    kind: String,
    /// Filter by terms, or list every row with '*'
    #[arg(long, value_name = "TERMS", allow_hyphen_values = true)]
    filter: Vec<String>,
    /// Sort by up to two fields; a leading - descends
    #[arg(long, value_name = "FIELDS", allow_hyphen_values = true)]
    sort: Option<String>,
    /// Group by up to two fields
    #[arg(long, value_name = "FIELDS")]
    group: Option<String>,
    /// Print these fields, such as serial,location; devices also take 'all'
    #[arg(long, value_name = "FIELDS")]
    columns: Option<String>,
    /// Print the number of rows, or that of the largest groups
    #[arg(long)]
    count: bool,
    /// Read and print times in this IANA zone [default: this machine's]
    #[arg(long, value_name = "ZONE")]
    tz: Option<String>,
    /// Use the filter, order, groups and columns of a saved view
    #[arg(long, value_name = "NAME", conflicts_with = "filter")]
    view: Option<String>,
    /// List the seen devices as of this time (2026-01-05T08:00:00Z or -24h)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true, conflicts_with = "view")]
    at: Option<String>,
    /// Print the fields of this kind instead of its rows
    #[arg(long)]
    fields: bool,
    #[command(flatten)]
    limit: Limit,
    #[command(flatten)]
    access: Access,
}

/// The long help would add 70 lines on the options that every command has. `wardmesh help list` prints it.
fn short_help() -> clap::Arg {
    clap::Arg::new("help")
        .short('h')
        .long("help")
        .action(clap::ArgAction::HelpShort)
        .help("Print help")
}

pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let Args { kind, access, .. } = args;
    let client = access.client();
    if args.at.is_some() || access.output == Format::Fhir || args.columns.as_deref() == Some("all")
    {
        return export_devices(args, out);
    }
    if args.fields {
        let kinds = client.whole("/api/v1/lists")?.items;
        let fields =
            kinds.iter().filter(|one| one["name"] == **kind).flat_map(|one| items(&one["fields"]));
        let is_table = access.output == Format::Table;
        let fields = fields.filter(|field| !(is_table && field["superseded"] == true));
        return list::print_rows(
            (access.output, FIELDS),
            Limit::ALL,
            fields.cloned().collect(),
            out,
        );
    }
    let saved = args
        .view
        .as_ref()
        .map(|name| super::work::views::list_query(&client, name, kind))
        .transpose()?;
    let zone = args.tz.clone().or_else(|| own_zone().filter(|_| saved.is_none()));
    let mut query = list::query([
        ("query", &saved),
        ("sort", &args.sort),
        ("group", &args.group),
        ("columns", &args.columns),
        ("tz", &zone),
    ]);
    query.extend(list::repeated("filter", &args.filter));
    let rows = Rows { kind, query, limit: args.limit, is_counted: args.count };
    if rows.print(access, out)? == 0 && kind == "devices" {
        devices::filter::Filter::default().explain_empty(&client);
    }
    Ok(())
}

/// Only the route of devices has the past inventory, and the details of a full export.
fn export_devices(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    if args.kind != "devices" || args.group.is_some() || args.count || args.fields {
        let rule = "--at, --columns all and -o fhir are for `list devices`, without --group, --count or --fields";
        return Err(Failure::Usage(rule.to_owned()));
    }
    let mut export = match &args.view {
        Some(name) => super::work::views::device_flags(&args.access.client(), name)?,
        None => {
            // Equipment lists keep no history.
            let seen = if args.at.is_some() { "true" } else { "any" };
            let filter =
                devices::filter::Filter::of_terms(args.filter.clone(), args.tz.clone(), seen);
            devices::query::Export { sort: None, columns: Vec::new(), at: args.at.clone(), filter }
        }
    };
    if let Some(names) = &args.columns {
        export.columns = names.split(',').map(str::to_owned).collect();
    }
    export.sort = args.sort.clone().or(export.sort);
    export.run(&args.access, args.limit, out)
}

/// A request to `/lists`.
struct Rows<'a> {
    kind: &'a str,
    query: Query,
    limit: Limit,
    is_counted: bool,
}

impl Rows<'_> {
    /// Returns the number of rows that pass the filter.
    fn print(self, access: &Access, out: &mut dyn Write) -> Result<u64, Failure> {
        let Self { kind, mut query, limit, is_counted } = self;
        let filters = query.iter().filter(|(name, _)| *name == "filter");
        let typed = Vec::from_iter(filters.map(|(_, terms)| terms.as_str())).join(" ");
        // The pages of one command share a scan of the traffic.
        query.extend(
            matches!(kind, "connections" | "policy-rules").then(|| ("max_age", "1m".to_owned())),
        );
        // As in the console, an incident stands for its parts.
        let is_queue = kind == "findings" && access.output == Format::Table;
        query.extend(is_queue.then(|| ("nested", "true".to_owned())));
        if is_queue && !chooses_columns(&query) {
            query.push(("columns", QUEUE_COLUMNS.to_owned()));
        }
        let path = format!("/api/v1/lists/{kind}");
        let first =
            access.client().get(&path, &[&query[..], &[("limit", "1".to_owned())]].concat())?;
        let summary = &first["summary"];
        if is_counted {
            print_counts(summary, access.output, out)?;
            list::caveats(&first["meta"]);
        } else {
            let mut lister =
                Lister::of_pointers(access.output, pointers(summary, access.output, is_queue), out);
            let fetched = list::fetch(access, (&path, query), limit, |mut rows| {
                if is_queue {
                    rows.iter_mut().for_each(findings::shorten_row);
                }
                lister.page(rows)
            })?;
            lister.finish()?;
            fetched.explain(out)?;
        }
        explain(summary, &typed);
        let total = summary["total"].as_u64().unwrap_or_default();
        if total == 0 && kind == "findings" {
            note(findings::ONLY_WATCHED);
        }
        Ok(total)
    }
}

/// Whether a flag or a saved view names the columns.
fn chooses_columns(query: &Query) -> bool {
    let saved = query.iter().filter(|(name, _)| *name == "query");
    let mut saved = saved.flat_map(|(_, text)| url::form_urlencoded::parse(text.as_bytes()));
    query.iter().any(|(name, _)| *name == "columns") || saved.any(|(name, _)| name == "columns")
}

/// The places of the groups and columns in a row. The queue of findings begins with the ID that triage takes.
fn pointers(summary: &Value, format: Format, is_queue: bool) -> Vec<String> {
    let groups = items(&summary["group"]);
    let columns = items(&summary["columns"]).iter().filter(|one| !groups.contains(one));
    let mut names = Vec::from_iter(groups.iter().chain(columns).map(|one| at(one, "/name")));
    if is_queue {
        names.retain(|name| name != "id");
        names.insert(0, "id".to_owned());
    }
    let member = if format == Format::Table { "cells" } else { "values" };
    names.iter().map(|name| format!("/{member}/{name}")).collect()
}

/// Notes the limits of the records, and a filter that differs from the typed one.
fn explain(summary: &Value, typed: &str) {
    let terms =
        Vec::from_iter(items(&summary["terms"]).iter().map(|term| at(term, "/text"))).join(" ");
    for limit in items(&summary["limits"]) {
        note(&format!("note: {}", wardmesh_common::text::visible(&at(limit, ""))));
    }
    if let Some(corrected) = summary["corrected"].as_str() {
        note(&format!("note: did you mean --filter '{corrected}'?"));
    } else if !terms.is_empty() && terms != typed {
        note(&format!("note: the filter in effect is '{terms}'"));
    }
}

fn print_counts(summary: &Value, format: Format, out: &mut dyn Write) -> Result<(), Failure> {
    const GROUPS: &[Column] = &[
        Column { heading: "COUNT", cell: |one| at(one, "/count") },
        Column { heading: "GROUP", cell: |one| at(one, "/filter") },
    ];
    if items(&summary["group"]).is_empty() {
        return Ok(writeln!(out, "{}", summary["total"])?);
    }
    let groups = items(&summary["groups"]);
    list::print_rows((format, GROUPS), Limit::ALL, groups.to_vec(), out)?;
    if summary["group_count"] != groups.len() {
        note(&format!("note: only {} of {} groups", groups.len(), summary["group_count"]));
    }
    Ok(())
}
