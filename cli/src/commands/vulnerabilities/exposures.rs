//! `wardmesh exposures`: the devices that advisories match.

mod set;

use crate::commands::prelude::*;
use crate::feeds;
use crate::list;

/// Columns for CSV. Scripts rely on their order, so new ones go last.
pub(crate) const LIST: &[Column] = &[
    Column { heading: "PRIORITY", cell: |one| at(one, "/priority/score") },
    Column { heading: "STATE", cell: |one| at(one, "/state") },
    Column { heading: "ADVISORY", cell: |one| at(one, "/advisory") },
    Column { heading: "EXPLOITED", cell: |one| at(one, "/known_exploited") },
    Column { heading: "DEVICE", cell: |one| at(one, "/device") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "PRODUCT", cell: |one| at(one, "/installed/name") },
    Column { heading: "VERSION", cell: |one| at(one, "/installed/version") },
    Column { heading: "AFFECTED", cell: |one| at(one, "/affected/versions") },
    Column { heading: "WHY", cell: |one| at(one, "/reason") },
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "SEEN", cell: |one| at(one, "/seen") },
    Column { heading: "LOCATION", cell: |one| at(one, "/location") },
    Column { heading: "CVSS", cell: |one| at(one, "/cvss") },
    Column { heading: "FIXED IN", cell: |one| at(one, "/fixed_version") },
    Column { heading: "ASSET TAG", cell: |one| at(one, "/asset_tag") },
    Column { heading: "SERIAL", cell: |one| at(one, "/serial") },
    Column { heading: "URGENCY", cell: |one| at(one, "/urgency") },
    Column { heading: "FLAWS", cell: |one| at(one, "/flaws") },
];

const PRIORITY: Column = Column { heading: "PRIORITY", cell: priority };
const ADVISORY: Column = Column { heading: "ADVISORY", cell: advisory };

/// The priority on the scale of the risk score, from 0 to 100.
pub(crate) fn priority(row: &Value) -> String {
    let score = row["priority"]["score"].as_u64().or(row["score"].as_u64());
    score.map(|per_mille| per_mille.div_ceil(10).to_string()).unwrap_or_default()
}

/// The advisory, and the counts of the software that the row stands for.
pub(crate) fn advisory(row: &Value) -> String {
    let (id, group) = (at(row, "/advisory"), &row["group"]);
    match group["cves"].as_u64() {
        Some(count @ 2..) => {
            format!("{id} +{} CVEs ({} exploited)", count - 1, group["known_exploited"])
        }
        _ => id,
    }
}

/// A narrow terminal leaves out the last of these columns.
const TABLE: &[Column] = &[
    Column { heading: "ACT", cell: |one| at(one, "/urgency") },
    PRIORITY,
    Column { heading: "STATE", cell: |one| at(one, "/state") },
    ADVISORY,
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "SEEN", cell: |one| at(one, "/seen") },
    Column { heading: "PRODUCT", cell: |one| at(one, "/installed/name") },
    Column { heading: "VERSION", cell: |one| at(one, "/installed/version") },
    Column { heading: "WHY", cell: |one| at(one, "/reason") },
    Column { heading: "ASSET TAG", cell: |one| at(one, "/asset_tag") },
    Column { heading: "CVSS", cell: |one| at(one, "/cvss") },
    Column { heading: "EXPLOITED", cell: |one| at(one, "/known_exploited") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "LOCATION", cell: |one| at(one, "/location") },
];

const DISPOSITIONS: &[Column] = &[
    Column { heading: "ADVISORY", cell: |one| at(one, "/advisory") },
    Column { heading: "MODEL", cell: |one| at(one, "/model") },
    Column { heading: "STATE", cell: |one| at(one, "/treatment/state") },
    Column { heading: "DEVICES", cell: |one| at(one, "/devices") },
    Column { heading: "UNTIL", cell: |one| at(one, "/treatment/until") },
    Column { heading: "VENDOR", cell: |one| at(one, "/vendor") },
    Column { heading: "FIRMWARE", cell: |one| at(one, "/firmware") },
    Column { heading: "SITE", cell: |one| at(one, "/site") },
    Column { heading: "REASON", cell: |one| at(one, "/treatment/reason") },
];

pub(crate) fn columns(access: &Access) -> &'static [Column] {
    match access.output {
        Format::Table => TABLE,
        _ => LIST,
    }
}

/// Asks for one row for each software with many CVEs, if the output is a table.
pub(crate) fn grouping(access: &Access) -> Query {
    match access.output {
        Format::Table => vec![("group", "software".to_owned())],
        _ => Vec::new(),
    }
}

/// Rank vulnerable devices by risk and record dispositions
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh list exposures --filter state:affected\n  \
    wardmesh exposures matrix\n  \
    wardmesh exposures set dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX ICSMA-22-174-01 --state mitigated --reason 'behind a filter'")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Count matching devices per advisory and site
    #[command(after_help = "Example:\n  wardmesh exposures matrix")]
    Matrix {
        #[command(flatten)]
        limit: Limit,
    },
    /// Record a disposition for devices or a model: mitigated, accepted or fixed
    Set(Box<set::Args>),
    /// List the dispositions that cover whole models
    #[command(after_help = "Example:\n  wardmesh exposures dispositions")]
    Dispositions {
        #[command(flatten)]
        limit: Limit,
    },
}

const MATRIX: &[Column] = &[
    Column { heading: "PRIORITY", cell: |one| at(one, "/score") },
    Column { heading: "ADVISORY", cell: |one| at(one, "/advisory") },
    Column { heading: "EXPLOITED", cell: |one| at(one, "/known_exploited") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "TITLE", cell: |one| at(one, "/title") },
];

const MATRIX_TABLE: &[Column] = &[
    PRIORITY,
    ADVISORY,
    Column { heading: "EXPLOITED", cell: |one| at(one, "/known_exploited") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "CVSS", cell: |one| at(one, "/cvss") },
    Column {
        heading: "TITLE",
        cell: |one| at(one, if one["group"].is_object() { "/group/software" } else { "/title" }),
    },
];

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::Matrix { limit } => {
            let columns = if access.output == Format::Table { MATRIX_TABLE } else { MATRIX };
            print(access, ("/api/v1/exposures/matrix", grouping(access)), *limit, columns, out)
        }
        Verb::Set(args) => set::run(args, access, out),
        Verb::Dispositions { limit } => {
            list::print(access, ("/api/v1/dispositions", Vec::new()), *limit, DISPOSITIONS, out)
        }
    }
}

/// Prints a list that depends on the feeds. If it is empty, says which are missing or stale.
pub(crate) fn print(
    access: &Access,
    request: (&str, Query),
    limit: Limit,
    columns: &[Column],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut lister = Lister::new(access.output, columns, out);
    let fetched = list::fetch(access, request, limit, |items| lister.page(items))?;
    lister.finish()?;
    fetched.explain(out)?;
    if fetched.rows == 0 && fetched.meta["coverage"].is_null() {
        feeds::warn(&access.client());
    }
    Ok(())
}

/// Prints the exposures of one device, whose route has no pages and takes no limit.
pub(crate) fn print_of_device(
    access: &Access,
    path: &str,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let answer = access.client().get(path, &grouping(access))?;
    let mut lister = Lister::new(access.output, columns(access), out);
    lister.page(answer["data"].as_array().cloned().unwrap_or_default())?;
    lister.finish()?;
    out.flush()?;
    list::caveats(&answer["meta"]);
    Ok(())
}
