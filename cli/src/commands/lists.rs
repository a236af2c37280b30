//! `wardmesh list`, and the `--filter` of the other commands.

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
    wardmesh list connections --filter 'server.category:medical -hour:6..21' --group client --count\n  \
    wardmesh list exposures --fields")]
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
    /// Print these fields, such as serial,location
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
    /// Print the fields of this kind instead of its rows
    #[arg(long)]
    fields: bool,
    #[command(flatten)]
    limit: Limit,
    #[command(flatten)]
    access: Access,
}

pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let Args { kind, access, .. } = args;
    let client = access.client();
    if args.fields {
        let kinds = client.whole("/api/v1/lists")?.items;
        let fields =
            kinds.iter().filter(|one| one["name"] == **kind).flat_map(|one| items(&one["fields"]));
        return list::print_rows(
            (access.output, FIELDS),
            Limit::ALL,
            fields.cloned().collect(),
            out,
        );
    }
    let saved =
        args.view.as_ref().map(|name| super::views::list_query(&client, name, kind)).transpose()?;
    let zone = args.tz.clone().or_else(|| own_zone().filter(|_| saved.is_none()));
    let mut query = list::query([
        ("query", &saved),
        ("sort", &args.sort),
        ("group", &args.group),
        ("columns", &args.columns),
        ("tz", &zone),
    ]);
    query.extend(list::repeated("filter", &args.filter));
    // The pages of one command share a scan of the traffic.
    query.extend(
        matches!(&**kind, "connections" | "policy-rules").then(|| ("max_age", "1m".to_owned())),
    );
    let path = format!("/api/v1/lists/{kind}");
    let first = client.get(&path, &[&query[..], &[("limit", "1".to_owned())]].concat())?;
    let summary = &first["summary"];
    if args.count {
        print_counts(summary, access.output, out)?;
        list::caveats(&first["meta"]);
    } else {
        let groups = items(&summary["group"]);
        let columns = groups
            .iter()
            .chain(items(&summary["columns"]).iter().filter(|one| !groups.contains(one)));
        let member = if access.output == Format::Table { "cells" } else { "values" };
        let mut lister = Lister::of_pointers(
            access.output,
            columns.map(|one| format!("/{member}/{}", at(one, "/name"))).collect(),
            out,
        );
        let fetched = list::fetch(access, (&path, query), args.limit, |rows| lister.page(rows))?;
        lister.finish()?;
        fetched.explain(out)?;
    }
    let terms =
        Vec::from_iter(items(&summary["terms"]).iter().map(|term| at(term, "/text"))).join(" ");
    for limit in items(&summary["limits"]) {
        note(&format!("note: {}", wardmesh_common::text::visible(&at(limit, ""))));
    }
    if let Some(corrected) = summary["corrected"].as_str() {
        note(&format!("note: did you mean --filter '{corrected}'?"));
    } else if !terms.is_empty() && terms != args.filter.join(" ") {
        note(&format!("note: the filter in effect is '{terms}'"));
    }
    Ok(())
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
