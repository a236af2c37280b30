//! `wardmesh scans`: the results of vulnerability scanners.

use std::path::PathBuf;

use crate::commands::prelude::*;
use crate::{input, list, table_import};

const PATH: &str = "/api/v1/scans";

const LIST: &[Column] = &[
    Column { heading: "SCANNER", cell: |one| at(one, "/scanner") },
    Column { heading: "DEVICES", cell: |one| at(one, "/devices") },
    Column { heading: "RESULTS", cell: |one| at(one, "/results") },
    Column { heading: "OLDEST", cell: |one| at(one, "/oldest") },
    Column { heading: "LATEST", cell: |one| at(one, "/latest") },
    Column { heading: "IMPORTED", cell: |one| at(one, "/imported_at") },
    Column { heading: "WAITING", cell: |one| at(one, "/waiting") },
];

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh scans import --site north weekly.nessus\n  wardmesh scans list"
)]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Import a CSV or XML report of Nessus, Tenable, Qualys or Greenbone
    #[command(after_help = "Example:\n  wardmesh scans import --site north weekly.nessus\n\n\
        A result joins the device that held its address at the scan's time.\n\
        A stored result that the report lacks is closed if the scan logged in and the export is whole, and deleted with --replace.")]
    Import(Import),
    /// Count the stored results of each scanner
    #[command(after_help = "Example:\n  wardmesh scans list")]
    List,
    /// Delete all results of a scanner
    #[command(after_help = "Example:\n  wardmesh scans remove nessus")]
    Remove {
        /// Name the scanner
        #[arg(value_parser = ["nessus", "qualys", "greenbone"])]
        scanner: String,
    },
}

#[derive(clap::Args, Debug)]
struct Import {
    /// Show the outcome without importing
    #[arg(long)]
    dry_run: bool,
    /// Join results only to the devices of this site
    #[arg(long)]
    site: Option<String>,
    /// Date the results that have no time (2026-01-05T08:00:00Z or -2d) [default: now]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    at: Option<String>,
    /// Delete the earlier results that this report lacks and could have found
    #[arg(long)]
    replace: bool,
    /// Read this report; - is standard input
    file: PathBuf,
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        Verb::Import(import) => import.run(access, out),
        Verb::List => list::print(access, (PATH, Vec::new()), Limit::ALL, LIST, out),
        Verb::Remove { scanner } => {
            access.client().delete(&format!("{PATH}/{scanner}"), &[])?;
            Ok(output::changed(
                &json!({"removed": scanner}),
                "Deleted the results.",
                access.output,
                out,
            )?)
        }
    }
}

impl Import {
    fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let mut query = list::query([("site", &self.site), ("at", &self.at)]);
        query
            .extend([("dry_run", self.dry_run.to_string()), ("replace", self.replace.to_string())]);
        let (file, length) = input::open_long(&self.file)?;
        let client = table_import::client(access, length as usize);
        let post = |path: &str| client.post_file(path, table_import::KIND, &file);
        let answer =
            table_import::send(&self.file, length as usize, ("/api/v1/scans/import", query), post)?;
        let [matched, unmatched, refused] =
            ["matched", "unmatched", "refused"].map(|name| answer[name].as_u64().unwrap_or(0));
        table_import::print(answer, access.output, out)?;
        match (matched, unmatched, refused) {
            (_, _, 1..) => {
                Err(Failure::Partial(format!("{refused} results were refused: see the remarks")))
            }
            (0, 1.., _) => Err(Failure::Partial(
                "no host of the report is a known device yet: see the remarks".to_owned(),
            )),
            _ => Ok(()),
        }
    }
}
