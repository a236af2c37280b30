//! `wardmesh audit`: lists and verifies the audit log of changes and denied requests.

use std::path::PathBuf;

use crate::commands::prelude::*;
use crate::list::{self, repeated};

mod chain;

const LIST: &[Column] = &[
    Column { heading: "NUMBER", cell: |deed| at(deed, "/number") },
    Column { heading: "AT", cell: |deed| at(deed, "/at") },
    Column { heading: "BY", cell: |deed| at(deed, "/by") },
    Column { heading: "FROM", cell: |deed| at(deed, "/from") },
    Column { heading: "WHAT", cell: |deed| at(deed, "/what") },
    Column { heading: "ABOUT", cell: |deed| at(deed, "/about") },
    Column { heading: "DETAIL", cell: |deed| at(deed, "/detail") },
    Column { heading: "REASON", cell: |deed| at(deed, "/reason") },
];

/// List and verify the audit log of changes and denied requests
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh audit list --what denied\n  wardmesh audit verify")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List audit entries, newest first
    #[command(after_help = "Examples:\n  wardmesh audit list -n 20\n  \
        wardmesh audit list --about dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX\n  \
        wardmesh audit list -o ndjson > audit.ndjson")]
    List {
        /// Filter by the ID of the affected object (repeatable)
        #[arg(long, value_name = "ID")]
        about: Vec<String>,
        /// Filter by actor (repeatable)
        #[arg(long, value_name = "NAME")]
        by: Vec<String>,
        /// Filter by action, such as denied or grant (repeatable)
        #[arg(long, value_name = "KIND")]
        what: Vec<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Verify the audit log's hash chain and report the first invalid entry
    #[command(after_help = "Examples:\n  wardmesh audit verify\n  \
        wardmesh audit verify audit.ndjson --contains 5feceb66ffc86f38d952786c6d696c79c2dbc239dd4e91b46729d73a27fb57e9\n\n\
        Store the printed hash outside the cluster. Pass it to --contains next time to\n\
        detect truncation of the log.")]
    Verify {
        /// Verify this unfiltered JSON or NDJSON export (default: the cluster's log)
        file: Option<PathBuf>,
        /// Require an entry with this hash
        #[arg(long, value_name = "HASH")]
        contains: Option<String>,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output; or an entry that does not fit.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match &args.verb {
        Verb::List { about, by, what, limit } => {
            let asked = [("about", about), ("by", by), ("what", what)];
            let asked = asked.into_iter().flat_map(|(name, values)| repeated(name, values));
            list::print(&args.access, ("/api/v1/audit", asked.collect()), *limit, LIST, out)
        }
        Verb::Verify { file, contains } => {
            let entries = match file {
                Some(file) => {
                    let opened = std::fs::File::open(file);
                    let opened =
                        opened.map_err(|cause| Failure::unreadable(file.display(), &cause))?;
                    chain::read(std::io::BufReader::new(opened))?
                }
                None => {
                    let (client, mut entries) = (args.access.client(), Vec::new());
                    for page in client.pages("/api/v1/audit", Vec::new(), usize::MAX) {
                        entries.extend(page?.items.into_iter().map(chain::Item::from));
                    }
                    entries
                }
            };
            let whole = chain::verify(entries, contains.as_deref())?;
            Ok(output::thing(&whole, args.access.output, out)?)
        }
    }
}
