//! `wardmesh flows`: traffic by device, peer and service, for each hour or day.

use std::cmp::{Ordering, Reverse};
use std::collections::HashMap;

use crate::commands::prelude::*;
use crate::list::{self, query, repeated};
use crate::resolve;

mod groups;

pub(crate) use groups::Span;

const TABLE: &[Column] = &[
    Column { heading: "FROM", cell: |flow| at(flow, "/from").replace(":00.000Z", "Z") },
    Column { heading: "DEVICE", cell: |flow| at(flow, "/local/name") },
    Column { heading: "DIRECTION", cell: |flow| at(flow, "/direction") },
    Column { heading: "PEER", cell: |flow| at(flow, "/remote/name") },
    Column { heading: "SERVICE", cell: service },
    Column { heading: "BYTES", cell: |flow| size(&flow["bytes"]) },
    Column {
        heading: "PEER CLASS",
        cell: |flow| {
            if flow["remote"]["external"] == true {
                "external".to_owned()
            } else {
                at(flow, "/remote/class")
            }
        },
    },
    Column { heading: "PEER IP", cell: |flow| at(flow, "/remote/ip") },
    Column { heading: "SITE", cell: |flow| at(flow, "/site") },
    Column { heading: "ANSWERED", cell: |flow| at(flow, "/answered") },
];

/// For CSV, whose columns keep their places, and for servers that do not name the ends.
const LIST: &[Column] = &[
    Column { heading: "FROM", cell: |flow| at(flow, "/from") },
    Column { heading: "DEVICE", cell: |flow| at(flow, "/device") },
    Column { heading: "SITE", cell: |flow| at(flow, "/site") },
    Column { heading: "PEER", cell: |flow| at(flow, "/peer") },
    Column { heading: "OUTSIDE", cell: |flow| at(flow, "/outside") },
    Column { heading: "PROTOCOL", cell: |flow| at(flow, "/protocol") },
    Column { heading: "TRANSPORT", cell: |flow| at(flow, "/transport") },
    Column { heading: "PORT", cell: |flow| at(flow, "/port") },
    Column { heading: "BYTES", cell: |flow| at(flow, "/bytes") },
    Column { heading: "PACKETS", cell: |flow| at(flow, "/packets") },
    Column { heading: "PEER NAME", cell: |flow| at(flow, "/peer_name") },
    Column { heading: "INBOUND TO", cell: |flow| at(flow, "/inbound_to") },
    Column { heading: "LOCAL", cell: |flow| at(flow, "/local/name") },
    Column { heading: "DIRECTION", cell: |flow| at(flow, "/direction") },
    Column { heading: "REMOTE", cell: |flow| at(flow, "/remote/name") },
    Column { heading: "REMOTE IP", cell: |flow| at(flow, "/remote/ip") },
    Column { heading: "REMOTE CLASS", cell: |flow| at(flow, "/remote/class") },
];

fn service(flow: &Value) -> String {
    let text =
        format!("{} {}/{}", at(flow, "/protocol"), at(flow, "/transport"), at(flow, "/port"));
    text.trim_matches([' ', '/']).to_owned()
}

/// A byte count in decimal units.
fn size(bytes: &Value) -> String {
    bytesize::ByteSize(bytes.as_u64().unwrap_or_default()).display().si().to_string()
}

/// Names the span of an empty answer, and the latest event if that is earlier, as after a replay.
fn explain_empty(client: &Client, meta: &Value) {
    let Some(since) = meta["since"].as_str() else {
        return note(&format!(
            "note: no traffic is recorded before {}",
            meta["until"].as_str().unwrap_or("now")
        ));
    };
    note(&format!(
        "note: nothing matches in the traffic from {since} to {}",
        meta["until"].as_str().unwrap_or("now")
    ));
    let sites = client.whole("/api/v1/sites").map(|page| page.items).unwrap_or_default();
    if let Some(latest) = sites
        .iter()
        .filter_map(|site| site["last_event"].as_str())
        .filter(|latest| *latest < since)
        .max()
    {
        note(&format!(
            "hint: a site's latest event is from {latest}; try --since {latest:.10}T00:00:00Z"
        ));
    }
}

/// Summarise network flows by device, peer and service
#[derive(clap::Args, Debug)]
#[command(
    after_help = "Example:\n  wardmesh flows list --device dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX --since=-7d"
)]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List flow totals by day or hour (default: the last 24 hours)
    #[command(after_help = "Examples:\n  \
        wardmesh flows list --device dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX --by hour\n  \
        wardmesh flows list --advisory ICSMA-22-174-01 --since=-7d\n\n\
        Without --since, covers the 24 hours before --until, or before now.\n\
        Replayed flows keep their capture times: use --since for older captures.")]
    List {
        /// Filter by the device at either end: ID, name or address (repeatable)
        #[arg(long, value_name = "ID")]
        device: Vec<String>,
        /// Filter by devices that this advisory may affect
        #[arg(long)]
        advisory: Option<String>,
        /// Filter by site
        #[arg(long)]
        site: Option<String>,
        /// Aggregate by hour or day (default: day)
        #[arg(long)]
        by: Option<String>,
        /// Include flows observed since this time (2026-01-05T08:00:00Z or -7d)
        #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
        since: Option<String>,
        /// Include flows observed before this time (2026-01-06T08:00:00Z or -1h)
        #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
        until: Option<String>,
        /// Order by time or bytes (default: time, but bytes in a table for --device)
        #[arg(long, value_parser = ["time", "bytes"])]
        sort: Option<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Show which classes, zones, VLANs or sites talk to each other
    #[command(after_help = "Example:\n  wardmesh flows matrix --by zone --site stj --since=-14d")]
    Matrix {
        /// Group hosts by this property
        #[arg(long, default_value = "class", value_parser = ["class", "zone", "vlan", "site"])]
        by: String,
        #[command(flatten)]
        span: Span,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match &args.verb {
        Verb::Matrix { by, span } => groups::matrix(&args.access, by, span, out),
        Verb::List { device, advisory, site, by, since, until, sort, limit } => {
            let named = [
                ("advisory", advisory),
                ("site", site),
                ("by", by),
                ("since", since),
                ("until", until),
                ("sort", sort),
            ];
            let by_size = sort
                .as_ref()
                .map_or(args.access.output == Format::Table && !device.is_empty(), |sort| {
                    sort == "bytes"
                });
            print(
                &args.access,
                [query(named), repeated("device", device)].concat(),
                (*limit, by_size),
                out,
            )
        }
    }
}

fn print(
    access: &Access,
    mut asked: Query,
    (limit, by_size): (Limit, bool),
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let (client, mut sums, mut meta) = (access.client(), Sums::default(), Value::Null);
    resolve::in_query(&client, &mut asked)?;
    let is_in_order = !by_size || asked.iter().any(|(name, _)| *name == "sort");
    let has_names = |rows: &[Value]| rows.first().is_none_or(|row| row["local"].is_object());
    let columns = |rows: &[Value]| {
        if access.output == Format::Table && has_names(rows) { TABLE } else { LIST }
    };
    let mut pages = client.pages("/api/v1/flows", asked.clone(), usize::MAX).peekable();
    // Totals from rollups are whole, so later pages cannot change them.
    if let Some(Ok(first)) = pages.peek()
        && is_in_order
        && !first.items.is_empty()
        && has_names(&first.items)
        && first.meta["history_from"].is_null()
    {
        let mut lister = Lister::new(access.output, columns(&first.items), out);
        let (mut left, mut is_cut) = (limit.items(), false);
        while !is_cut && let Some(mut page) = pages.next().transpose()? {
            is_cut = page.items.len() > left;
            page.items.truncate(left);
            (left, meta) = (left - page.items.len(), page.meta);
            lister.page(page.items)?;
        }
        lister.finish()?;
        out.flush()?;
        resolve::check_filters(&client, &asked, true)?;
        limit.tell(is_cut);
        list::caveats(&meta);
        return Ok(());
    }
    for page in pages {
        let page = page?;
        meta = page.meta;
        page.items.into_iter().for_each(|row| sums.add(row));
    }
    let (is_empty, mut rows) = (sums.rows.is_empty(), sums.rows);
    resolve::check_filters(&client, &asked, !is_empty)?;
    if by_size {
        rows.sort_by_key(|row| Reverse(row["bytes"].as_u64()));
    }
    list::print_rows((access.output, columns(&rows)), limit, rows, out)?;
    out.flush()?;
    if is_empty {
        explain_empty(&client, &meta);
    }
    list::caveats(&meta);
    Ok(())
}

/// What is summed up in a row; the rest tells rows apart.
const SUMMED: [&str; 5] = ["flows", "packets", "bytes", "bytes_sent", "bytes_received"];

/// Members of which a joined row takes the lower or the higher value.
const EXTREMES: [(&str, Ordering); 3] = [
    ("first_seen", Ordering::Less),
    ("last_seen", Ordering::Greater),
    ("answered", Ordering::Greater),
];

/// Rows in the order in which they came. An hour or day that took an answer too long comes again with the next one.
#[derive(Default)]
struct Sums {
    rows: Vec<Value>,
    places: HashMap<String, usize>,
}

impl Sums {
    fn add(&mut self, row: Value) {
        let mut key = row.clone();
        if let Some(fields) = key.as_object_mut() {
            fields.retain(|name, _| {
                !SUMMED.contains(&name.as_str()) && EXTREMES.iter().all(|(one, _)| one != name)
            });
        }
        let place = *self.places.entry(key.to_string()).or_insert(self.rows.len());
        let Some(known) = self.rows.get_mut(place) else { return self.rows.push(row) };
        for (name, wanted) in EXTREMES {
            if row[name].to_string().cmp(&known[name].to_string()) == wanted {
                known[name] = row[name].clone();
            }
        }
        for name in SUMMED.into_iter().filter(|name| !row[name].is_null()) {
            let [one, other] = [&known[name], &row[name]].map(|sum| sum.as_u64().unwrap_or(0));
            known[name] = one.saturating_add(other).into();
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn what_came_in_two_parts_is_one_row() {
        let row = |peer: &str, bytes: u64| json!({"from": "x", "peer": peer, "flows": 1, "packets": 2, "bytes": bytes});
        let mut sums = Sums::default();
        for (peer, bytes) in [("a", 5), ("b", 1), ("a", 7)] {
            sums.add(row(peer, bytes));
        }
        let expected = json!({"from": "x", "peer": "a", "flows": 2, "packets": 4, "bytes": 12});
        assert_eq!(sums.rows, [expected, row("b", 1)]);
    }
}
