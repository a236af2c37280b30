//! `wardmesh activity`: who changed what, by title.

use crate::commands::prelude::*;
use crate::list::{self, repeated};

const LIST: &[Column] = &[
    Column { heading: "AT", cell: |one| at(one, "/at") },
    Column {
        heading: "BY",
        cell: |one| at(one, if one["person"].is_string() { "/person" } else { "/by" }),
    },
    Column { heading: "CHANGE", cell: |one| at(one, "/action") },
    Column { heading: "SUBJECT", cell: |one| at(one, "/title") },
    Column { heading: "NOTE", cell: |one| at(one, "/note") },
    Column { heading: "DETAIL", cell: |one| at(one, "/detail") },
];

#[derive(clap::Args, Debug)]
#[command(
    after_help = "Examples:\n  wardmesh activity --since 12h\n  wardmesh activity --by biomed@example.org --site north"
)]
pub(crate) struct Args {
    /// Start at this date or time, or this long ago
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
    /// End at this time
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    until: Option<String>,
    /// Filter by author (repeatable)
    #[arg(long, value_name = "NAME")]
    by: Vec<String>,
    /// Filter by site (repeatable)
    #[arg(long)]
    site: Vec<String>,
    #[command(flatten)]
    limit: Limit,
    #[command(flatten)]
    access: Access,
}

pub(crate) fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let period = list::query([("since", &args.since), ("until", &args.until)]);
    let query = [period, repeated("by", &args.by), repeated("site", &args.site)].concat();
    list::print(&args.access, ("/api/v1/activity", query), args.limit, LIST, out)
}
