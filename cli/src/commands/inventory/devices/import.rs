//! `wardmesh devices import` and `devices lists`.

use std::path::PathBuf;

use serde::Deserialize;
use wardmesh_common::text::{visible, visible_json};

use crate::commands::prelude::*;
use crate::list::{query, repeated};
use crate::table_import::{self, TableOptions};

pub(super) const LISTS_PATH: &str = "/api/v1/devices/lists";

pub(super) const LISTS: &[Column] = &[
    Column { heading: "NAME", cell: |list| at(list, "/name") },
    Column { heading: "SITE", cell: |list| at(list, "/site") },
    Column { heading: "ENTRIES", cell: |list| at(list, "/entries") },
    Column { heading: "MATCHED", cell: |list| at(list, "/matched") },
    Column { heading: "CHANGED", cell: |list| at(list, "/changed_at") },
    Column { heading: "INCOMPLETE", cell: |list| at(list, "/incomplete") },
];

/// Rows and removed entries that the table format names.
const SHOWN_MAX: usize = 100;

/// A longer JSON response is printed as it came: parsed, it would take ten times the memory.
const PARSED_BYTES_MAX: usize = 8 << 20;

#[derive(clap::Args, Debug)]
pub(super) struct Import {
    /// Show the column mapping, each row's outcome and the removals, without importing
    #[arg(long)]
    dry_run: bool,
    /// Import although over a tenth of the list, or a whole field, is removed
    #[arg(long)]
    allow_removals: bool,
    /// Replace the list of this site
    #[arg(long)]
    site: Option<String>,
    /// Replace the list with this name
    #[arg(long, value_name = "NAME")]
    list: Option<String>,
    #[command(flatten)]
    table: TableOptions,
    /// Say that a status means in-service, out-of-service, retired or planned (repeatable)
    #[arg(long, value_name = "TEXT=MEANING")]
    status: Vec<String>,
    /// Give the rows with a description a device class, or none (repeatable)
    #[arg(long, value_name = "DESCRIPTION=CLASS")]
    class: Vec<String>,
    /// Read this CSV or xlsx file, which must have a header row; - is standard input
    file: PathBuf,
}

#[derive(Deserialize)]
struct Counts {
    matched: usize,
    unmatched: usize,
    refused: usize,
    #[serde(default)]
    removed: usize,
}

impl Import {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let mut asked = query([("site", &self.site), ("list", &self.list)]);
        asked.push(("dry_run", self.dry_run.to_string()));
        asked.extend(self.allow_removals.then(|| ("allow_removals", "true".to_owned())));
        asked.extend(repeated("status", &self.status));
        asked.extend(repeated("class", &self.class));
        let is_brief = access.output == Format::Table;
        if is_brief {
            asked.push(("max_rows", SHOWN_MAX.to_string()));
        }
        let text = self.table.upload(
            &self.file,
            ("/api/v1/devices/import", asked),
            |path, kind, bytes| {
                table_import::client(access, bytes.len()).post_unparsed(path, kind, bytes)
            },
        )?;
        let counts: Counts = serde_json::from_str(&text).map_err(std::io::Error::from)?;
        if text.len() > PARSED_BYTES_MAX && matches!(access.output, Format::Json | Format::Ndjson) {
            writeln!(out, "{}", visible_json(&text))?;
        } else {
            let mut answer: Value = serde_json::from_str(&text).map_err(std::io::Error::from)?;
            let mut take = |name| answer.as_object_mut().filter(|_| is_brief)?.shift_remove(name);
            // The remarks have the unknown statuses.
            let [rows, _, descriptions] = ["rows", "statuses", "descriptions"].map(&mut take);
            if let Some(advice) =
                descriptions.as_ref().filter(|_| self.dry_run).and_then(class_advice)
            {
                note(&advice);
            }
            table_import::print(answer, access.output, out)?;
            rows.iter()
                .filter_map(Value::as_array)
                .try_for_each(|rows| print_rows(rows, &counts, out))?;
        }
        match counts.refused {
            0 if counts.matched + counts.unmatched == 0 => {
                Err(Failure::Partial("the file has no rows, so nothing was imported".to_owned()))
            }
            0 => Ok(()),
            count => Err(Failure::Partial(format!("{count} lines were refused: see rows"))),
        }
    }
}

/// Names the most frequent descriptions that nobody has given a class.
fn class_advice(descriptions: &Value) -> Option<String> {
    let unknown = descriptions.as_array()?.iter().filter(|one| one["meaning"].is_null());
    let named =
        Vec::from_iter(unknown.map(|one| format!("'{}' ({})", at(one, "/text"), one["rows"])));
    (!named.is_empty()).then(|| {
        format!(
            "these descriptions suggest no class: {}; give one with --class DESCRIPTION=CLASS",
            named.join(", ")
        )
    })
}

/// Prints lines instead of a table, which would cut long remarks off.
fn print_rows(rows: &[Value], counts: &Counts, out: &mut dyn Write) -> Result<(), Failure> {
    writeln!(out)?;
    for row in rows {
        let mut line = format!("line {}: {}", at(row, "/line"), at(row, "/status"));
        line.extend(
            row["device"].as_str().map(|device| format!(" {device} by {}", at(row, "/matched_by"))),
        );
        let notes =
            ["errors", "remarks"].into_iter().filter_map(|member| row[member].as_array()).flatten();
        line.extend(notes.filter_map(Value::as_str).map(|text| format!("; {text}")));
        writeln!(out, "{}", visible(&line))?;
    }
    if counts.matched + counts.unmatched + counts.refused > rows.len() || counts.removed > SHOWN_MAX
    {
        note(&format!(
            "at most {SHOWN_MAX} rows and removed entries are shown, refusals and remarks first; -o json has all"
        ));
    }
    Ok(())
}
