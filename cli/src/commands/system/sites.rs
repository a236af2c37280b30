//! `wardmesh sites`: the facilities.

use std::io::BufRead;
use std::io::{self, IsTerminal};

use wardmesh_common::id::SiteId;

use crate::access::confirm;
use crate::commands::prelude::*;
use crate::list;

/// Columns of `sites list`.
pub(crate) const LIST: &[Column] = &[
    Column { heading: "SITE", cell: |site| at(site, "/id") },
    Column { heading: "TITLE", cell: |site| at(site, "/title") },
    Column { heading: "HEALTH", cell: |site| at(site, "/health") },
    Column { heading: "SENSORS", cell: |site| at(site, "/sensors") },
    Column { heading: "DEVICES", cell: |site| at(site, "/devices") },
    Column { heading: "EVENTS", cell: |site| at(site, "/events") },
    Column { heading: "LAST EVENT", cell: |site| at(site, "/last_event") },
    Column {
        heading: "ENDS",
        cell: |site| {
            at(site, if site["retired_at"].is_null() { "/ends_at" } else { "/retired_at" })
        },
    },
];

/// List, add and retire sites (facilities)
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh sites list\n  \
    wardmesh sites add stj --title 'St John, main campus'")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List sites
    #[command(
        after_help = "Examples:\n  wardmesh sites list\n  wardmesh sites list -o json | jq '.[].id'"
    )]
    List {
        #[command(flatten)]
        limit: Limit,
    },
    /// Add a site or change its title
    #[command(
        after_help = "Examples:\n  wardmesh sites add stj --title 'St John, main campus'\n  \
        wardmesh sites add clinic-7 --ends 2027-03-31"
    )]
    Add {
        /// Set the permanent site ID (lower-case letters, digits and inner hyphens)
        id: SiteId,
        /// Set the display name (default: the site ID)
        #[arg(long)]
        title: Option<String>,
        /// Retire the site after this day (UTC), at this time, or after a duration such as 30d
        #[arg(long, value_name = "WHEN")]
        ends: Option<String>,
    },
    /// Set or clear the end date of a site
    #[command(
        after_help = "Examples:\n  wardmesh sites set clinic-7 --ends 30d\n  wardmesh sites set clinic-7 --ends never"
    )]
    Set {
        #[command(flatten)]
        site: Target,
        /// Retire the site after this day (UTC), at this time, after a duration, or 'never'
        #[arg(long, value_name = "WHEN")]
        ends: String,
    },
    /// Retire a site: revoke its sensors and enrolment tokens, and keep its history
    #[command(
        after_help = "Example:\n  wardmesh sites retire clinic-7 --equipment moved --reason 'clinic closed'"
    )]
    Retire {
        #[command(flatten)]
        site: Target,
        /// Say what became of its equipment (default: ask, or moved with --yes)
        #[arg(long, value_parser = EQUIPMENT)]
        equipment: Option<String>,
        /// Skip the confirmation prompt
        #[arg(long)]
        yes: bool,
    },
    /// Reopen a retired site, so that sensors can be enrolled again
    #[command(after_help = "Example:\n  wardmesh sites reopen clinic-7")]
    Reopen(Target),
}

#[derive(clap::Args, Debug)]
struct Target {
    /// Select the site by ID
    id: SiteId,
    /// Record this reason in the audit log
    #[arg(long, default_value = "")]
    reason: String,
}

const EQUIPMENT: [&str; 2] = ["moved", "retired"];

fn ask_about_equipment(input: &mut dyn BufRead) -> Result<String, Failure> {
    note("what became of its equipment? Type 'moved' if it goes to other sites, or 'retired':");
    let mut line = String::new();
    input.read_line(&mut line)?;
    let answer = EQUIPMENT.into_iter().find(|one| *one == line.trim()).map(str::to_owned);
    answer.ok_or_else(|| Failure::Usage("nothing was done: answer 'moved' or 'retired'".to_owned()))
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    let client = access.client();
    let site = match &args.verb {
        Verb::List { limit } => {
            return list::print(access, ("/api/v1/sites", Vec::new()), *limit, LIST, out);
        }
        Verb::Add { id, title, ends } => {
            let title = title.as_deref().unwrap_or(id.as_str());
            let body = json!({"site": id.as_str(), "title": title, "ends_at": ends});
            client.post("/api/v1/sites", &body)?
        }
        Verb::Set { site: Target { id, reason }, ends } => {
            let body =
                json!({"ends_at": Some(ends).filter(|ends| *ends != "never"), "reason": reason});
            client.put(&format!("/api/v1/sites/{id}/end-date"), &body)?
        }
        Verb::Retire { site: Target { id, reason }, equipment, yes } => {
            if !yes {
                let what = format!("the sensors of site {id} will be revoked");
                confirm((&what, id.as_str()), &mut io::stdin().lock(), io::stdin().is_terminal())?;
            }
            let equipment = match equipment {
                None if !yes => Some(ask_about_equipment(&mut io::stdin().lock())?),
                given => given.clone(),
            };
            let body =
                json!({"reason": reason, "equipment": equipment.as_deref().unwrap_or("moved")});
            client.post(&format!("/api/v1/sites/{id}/retire"), &body)?
        }
        Verb::Reopen(Target { id, reason }) => {
            client.post(&format!("/api/v1/sites/{id}/reopen"), &json!({"reason": reason}))?
        }
    };
    let line = match &args.verb {
        Verb::Retire { .. } => "Retired",
        Verb::Reopen(_) => "Reopened",
        _ => "Saved",
    };
    Ok(output::changed(&site, &format!("{line} site {}.", at(&site, "/id")), access.output, out)?)
}
