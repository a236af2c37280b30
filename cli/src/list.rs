//! What all lists share: how many items, the pages on their way out, and what an answer does not
//! know.

use std::io::{IsTerminal, Write};

use clap::Args;
use serde_json::Value;
use wardmesh_common::wording::counted;

use crate::access::{Access, note};
use crate::api::Query;
use crate::failure::Failure;
use crate::output::{Column, Format, Lister, at};
use crate::resolve;

/// The rows that a terminal gets without a flag.
const ON_TERMINAL: usize = 1_000;

/// How much of a list.
#[derive(Args, Clone, Copy, Debug)]
pub struct Limit {
    /// Print at most this many rows [default: 1000 on a terminal, and otherwise all]
    #[arg(short = 'n', long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,
    /// Print every row
    #[arg(long, conflicts_with = "limit")]
    all: bool,
}

impl Limit {
    pub(crate) const ALL: Self = Self { limit: None, all: true };

    pub(crate) const fn is_all(self) -> bool {
        self.all
    }

    pub(crate) fn items(self) -> usize {
        // Unit tests write to buffers, whichever terminal runs them.
        let is_screen = !self.all && !cfg!(test) && std::io::stdout().is_terminal();
        self.limit.map_or(if is_screen { ON_TERMINAL } else { usize::MAX }, |limit| limit as usize)
    }

    /// Says that there is more, where there is.
    pub(crate) fn tell(self, more: bool) {
        if more {
            note(&format!("note: only the first {}; --limit or --all asks for more", self.items()));
        }
    }
}

/// Query parameters from flags that were given.
pub fn query<'a>(flags: impl IntoIterator<Item = (&'static str, &'a Option<String>)>) -> Query {
    let given = flags.into_iter().filter_map(|(name, flag)| Some((name, flag.clone()?)));
    given.collect()
}

/// Query parameters from a flag that may be repeated.
pub fn repeated(name: &'static str, values: &[String]) -> Query {
    values.iter().map(|value| (name, value.clone())).collect()
}

/// Prints a list and says on standard error what is missing from it.
///
/// # Errors
/// Where a page cannot be got or the output not be written.
pub fn print(
    access: &Access,
    (path, query): (&str, Query),
    limit: Limit,
    columns: &[Column],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut lister = Lister::new(access.output, columns, out);
    let fetched = fetch(access, (path, query), limit, |items| lister.page(items))?;
    lister.finish()?;
    fetched.explain(out)
}

/// The outcome of [`fetch`].
pub(crate) struct Fetched {
    pub(crate) rows: usize,
    pub(crate) meta: Value,
    query: Query,
    limit: Limit,
    more: bool,
}

/// Passes each page of a list to `take`. Resolves device names, and rejects unknown sites and classes.
pub(crate) fn fetch(
    access: &Access,
    (path, query): (&str, Query),
    limit: Limit,
    mut take: impl FnMut(Vec<Value>) -> std::io::Result<()>,
) -> Result<Fetched, Failure> {
    let (client, mut resolved) = (access.client(), query.clone());
    resolve::in_query(&client, &mut resolved)?;
    let mut pages = client.pages(path, resolved, limit.items());
    let (mut rows, mut meta, mut missing) = (0, Value::Null, Vec::new());
    for page in &mut pages {
        let page = page?;
        (rows, meta) = (rows + page.items.len(), page.meta);
        missing.extend(meta["missing"].as_array().into_iter().flatten().cloned());
        missing.dedup();
        take(page.items)?;
    }
    if !missing.is_empty() {
        meta["missing"] = missing.into();
    }
    keep_queried_sites(&mut meta, &query);
    resolve::check_filters(&client, &query, rows > 0)?;
    Ok(Fetched { rows, meta, query, limit, more: pages.more() })
}

/// A silent sensor at a site that the query excludes does not make its answer incomplete.
fn keep_queried_sites(meta: &mut Value, query: &Query) {
    let sites: Vec<_> = query.iter().filter(|one| one.0 == "site").map(|one| &one.1).collect();
    if let Some(Value::Array(partial)) = meta.get_mut("partial_sites")
        && !sites.is_empty()
    {
        partial.retain(|id| sites.iter().any(|site| *id == site.to_lowercase()));
    }
}

/// Like [`fetch`], for a short list that is needed whole.
pub(crate) fn collect(
    access: &Access,
    request: (&str, Query),
    limit: Limit,
) -> Result<(Vec<Value>, Fetched), Failure> {
    let mut all = Vec::new();
    let fetched = fetch(access, request, limit, |items| {
        all.extend(items);
        Ok(())
    })?;
    Ok((all, fetched))
}

impl Fetched {
    /// Says on standard error, after the rows in `out`, why the list is empty or incomplete.
    pub(crate) fn explain(&self, out: &mut dyn Write) -> Result<(), Failure> {
        out.flush()?;
        if self.rows == 0 {
            let is_filter = |name| {
                !["sort", "by", "expand", "since", "group", "tz", "columns", "max_age", "nested"]
                    .contains(&name)
            };
            let filters = self.query.iter().filter(|(name, _)| is_filter(*name));
            let since = self.query.iter().find(|(name, _)| *name == "since");
            let since = self.meta["since"].as_str().or(since.map(|(_, time)| time.as_str()));
            let filters: Vec<_> = filters
                .map(|(name, value)| match (*name, value.as_str()) {
                    ("q", _) => format!("search '{value}'"),
                    (_, "true") => format!("--{}", name.replace('_', "-")),
                    _ => format!("{name} '{value}'"),
                })
                .chain(since.map(|time| format!("the time since {time}")))
                .collect();
            if !filters.is_empty() {
                note(&format!("note: no results match {}", filters.join(", ")));
            }
        }
        self.limit.tell(self.more);
        caveats(&self.meta);
        Ok(())
    }
}

/// Prints some rows of which all are there, as [`print()`] does.
///
/// # Errors
/// Where the output cannot be written.
pub(crate) fn print_rows(
    (format, columns): (Format, &[Column]),
    limit: Limit,
    mut rows: Vec<Value>,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let is_cut = rows.len() > limit.items();
    rows.truncate(limit.items());
    let mut lister = Lister::new(format, columns, out);
    lister.page(rows)?;
    lister.finish()?;
    limit.tell(is_cut);
    Ok(())
}

/// Prints every item of a list.
///
/// # Errors
/// Where it cannot be got or the output not be written.
pub(crate) fn print_all(
    access: &Access,
    path: &str,
    columns: &[Column],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let page = access.client().whole(path)?;
    let mut lister = Lister::new(access.output, columns, out);
    lister.page(page.items)?;
    lister.finish()?;
    caveats(&page.meta);
    Ok(())
}

/// One period of `without_data` or of a hunt's `unsearched`, such as `north from TIME to TIME`.
pub(crate) fn missing_period(period: &Value) -> String {
    let until = at(period, "/until");
    let span = match period["from"].as_str() {
        Some(from) => format!("from {from} to {until}"),
        None => format!("before {until}"),
    };
    let part = if period["cause"] == "incomplete" { ", in part" } else { "" };
    format!("{} {span}{part}", period["site"].as_str().unwrap_or("all sites"))
}

/// Says on standard error which sites lack data, each with its latest period.
pub(crate) fn without_data(periods: &Value) {
    const SITES_MAX: usize = 5;
    let all = periods.as_array().map_or(&[][..], Vec::as_slice);
    let sites = Vec::from_iter(all.chunk_by(|one, next| one["site"] == next["site"]));
    for (latest, earlier) in sites.iter().take(SITES_MAX).filter_map(|own| own.split_last()) {
        let more = match earlier.len() {
            0 => String::new(),
            count => format!(", and in {}", counted(count as u64, "earlier period")),
        };
        note(&format!("note: no data at {}{more}", missing_period(latest)));
    }
    if let more @ 1.. = sites.len().saturating_sub(SITES_MAX) {
        note(&format!("note: data is also missing at {}", counted(more as u64, "more site")));
    }
}

/// Says on standard error what an answer does not know.
pub fn caveats(meta: &Value) {
    for period in meta["missing"].as_array().into_iter().flatten() {
        let [from, until, reason] = ["from", "until", "reason"]
            .map(|name| period[name].as_str().unwrap_or("the beginning"));
        note(&format!("note: events from {from} until {until} may be missing: {reason}"));
    }
    without_data(&meta["without_data"]);
    coverage(&meta["coverage"]);
    let partial: Vec<_> =
        meta["partial_sites"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    if !partial.is_empty() {
        let sites = partial.join(", ");
        note(&format!("note: recent data is incomplete: a sensor is not reporting at {sites}"));
    }
}

/// Says on standard error which devices an answer about vulnerabilities covers.
pub(crate) fn coverage(coverage: &Value) {
    let notes = coverage["notes"].as_array().into_iter().flatten().chain([&coverage["summary"]]);
    notes.filter_map(Value::as_str).for_each(|text| note(&format!("coverage: {text}")));
    crate::feeds::warning(coverage).into_iter().for_each(|line| note(&line));
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_queried_sites_count_as_incomplete() {
        for (filter, value, expected) in [
            ("site", "B", json!(["b"])),
            ("site", "c", json!([])),
            ("class", "b", json!(["a", "b"])),
        ] {
            let mut meta = json!({ "partial_sites": ["a", "b"] });
            keep_queried_sites(&mut meta, &vec![(filter, value.to_owned())]);
            assert_eq!(meta["partial_sites"], expected, "{filter}={value}");
        }
    }
}
