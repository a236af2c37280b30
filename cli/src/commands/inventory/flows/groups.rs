//! `wardmesh flows matrix`: traffic totalled over a whole span.

use super::size;
use crate::commands::prelude::*;
use crate::list::{self, query};

const MATRIX: &[Column] = &[
    Column { heading: "FROM", cell: |cell| at(cell, "/from") },
    Column { heading: "TO", cell: |cell| at(cell, "/to") },
    Column { heading: "CLIENTS", cell: |cell| at(cell, "/clients") },
    Column { heading: "SERVERS", cell: |cell| at(cell, "/servers") },
    Column { heading: "BYTES", cell: |cell| at(cell, "/bytes") },
    Column { heading: "SERVICES", cell: services },
    Column { heading: "ANSWERED", cell: |cell| at(cell, "/answered") },
];

fn services(row: &Value) -> String {
    let named = row["services"].as_array().map_or(0, Vec::len) as u64;
    match row["service_count"].as_u64().unwrap_or(0).saturating_sub(named) {
        0 => at(row, "/services"),
        more => format!("{} and {more} more", at(row, "/services")),
    }
}

#[derive(clap::Args, Debug)]
pub(crate) struct Span {
    /// Filter by site
    #[arg(long)]
    site: Option<String>,
    /// Include traffic since this time (2026-01-05T08:00:00Z or -7d; default: all)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
    /// Include traffic before this time (2026-01-06T08:00:00Z or -1h)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    until: Option<String>,
    #[command(flatten)]
    limit: Limit,
}

impl Span {
    /// Prints a list over the span. `summary` may give a note about its rows.
    pub(crate) fn print(
        &self,
        access: &Access,
        (path, mut asked): (&str, Query),
        columns: &[Column],
        summary: impl Fn(&[Value]) -> Option<String>,
        out: &mut dyn Write,
    ) -> Result<(), Failure> {
        asked.extend(query([("site", &self.site), ("since", &self.since), ("until", &self.until)]));
        let mut rows = Vec::new();
        let fetched = list::fetch(access, (path, asked), self.limit, |page| {
            rows.extend(page);
            Ok(())
        })?;
        if access.output == Format::Table {
            rows.iter_mut().for_each(|row| row["bytes"] = size(&row["bytes"]).into());
        }
        let (summary, mut lister) = (summary(&rows), Lister::new(access.output, columns, out));
        lister.page(rows)?;
        lister.finish()?;
        out.flush()?;
        if fetched.rows == 0 {
            super::explain_empty(&access.client(), &fetched.meta);
            list::caveats(&fetched.meta);
            return Ok(());
        }
        summary.iter().for_each(|summary| note(summary));
        fetched.explain(out)
    }
}

pub(super) fn matrix(
    access: &Access,
    by: &str,
    span: &Span,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let hint = |rows: &[Value]| {
        let has_unknown =
            matches!(by, "zone" | "vlan") && rows.iter().any(|row| row["from"] == "unknown");
        has_unknown.then(|| {
            format!(
                "note: 'wardmesh networks set CIDR --site SITE --{by} VALUE' assigns unknown hosts"
            )
        })
    };
    span.print(access, ("/api/v1/flows/matrix", vec![("by", by.to_owned())]), MATRIX, hint, out)
}
