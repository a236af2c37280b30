//! `wardmesh detection`: coverage and the learning period.

use crate::commands::prelude::*;
use crate::list;

const COVERAGE: &[Column] = &[
    Column { heading: "SITE", cell: |row| at(row, "/site") },
    Column { heading: "BEHAVIOUR", cell: |row| at(row, "/behaviour") },
    Column { heading: "RULE", cell: |row| at(row, "/rule") },
    Column { heading: "STATE", cell: |row| at(row, "/state").replace('_', " ") },
    Column { heading: "REASON", cell: |row| at(row, "/reason") },
];

const LINKS: &[Column] = &[
    Column { heading: "SITE", cell: |site| at(site, "/id") },
    Column { heading: "PACKET LINK", cell: |site| at(site, "/packet_link") },
];

const PERIODS: &[Column] = &[
    Column { heading: "SITE", cell: |site| at(site, "/id") },
    Column {
        heading: "LEARNING PERIOD",
        cell: |site| site["learning_period_seconds"].as_u64().map(duration).unwrap_or_default(),
    },
    Column { heading: "LEARNING UNTIL", cell: |site| at(site, "/learning_until") },
];

/// A duration in the largest unit that divides it.
fn duration(seconds: u64) -> String {
    let mut units = [(86_400, 'd'), (3_600, 'h'), (60, 'm')].into_iter();
    let (size, unit) = units.find(|(size, _)| seconds.is_multiple_of(*size)).unwrap_or((1, 's'));
    format!("{}{unit}", seconds / size)
}

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh detection coverage --site stj\n  \
    wardmesh detection set --learning-period 14d")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Show each site's learning period and when it ends
    #[command(after_help = "Example:\n  wardmesh detection show")]
    Show,
    /// Set how long sites and devices are observed before deviations are reported
    #[command(
        after_help = "Example:\n  wardmesh detection set --learning-period 36h --site clinic-7"
    )]
    Set {
        /// Learn for this long, such as 14d or 36h; 'default' removes the setting
        #[arg(long, value_name = "DURATION")]
        learning_period: String,
        /// Apply to this site only (default: all sites)
        #[arg(long)]
        site: Option<String>,
        /// Record this reason in the audit log
        #[arg(long, default_value = "")]
        reason: String,
    },
    /// List each attack behaviour as watched, still learning or not visible
    #[command(after_help = "Example:\n  wardmesh detection coverage --site stj")]
    Coverage {
        /// Filter by site
        #[arg(long)]
        site: Option<String>,
    },
    /// Link a site's findings to its own packet store
    #[command(after_help = "Example:\n  wardmesh detection packet-link --site stj \
        'https://arkime.example.org/sessions?expression=communityId==%22{community_id}%22&startTime={start}&stopTime={end}'\n\n\
        Placeholders: {community_id}, {source}, {destination}, {port}, and {start} and {end} in Unix seconds.")]
    PacketLink {
        /// Use this URL with placeholders; 'none' removes the link
        template: String,
        /// Apply to this site
        #[arg(long)]
        site: String,
        /// Record this reason in the audit log
        #[arg(long, default_value = "")]
        reason: String,
    },
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    match verb {
        Verb::Show => list::print_all(access, "/api/v1/sites", PERIODS, out),
        Verb::Set { learning_period, site, reason } => {
            let period = Some(learning_period).filter(|period| *period != "default");
            let body = json!({"period": period, "site": site, "reason": reason});
            client.put("/api/v1/detection/learning-period", &body)?;
            list::print_all(access, "/api/v1/sites", PERIODS, out)
        }
        Verb::Coverage { site } => {
            let request = ("/api/v1/detection/coverage", list::query([("site", site)]));
            list::print(access, request, Limit::ALL, COVERAGE, out)
        }
        Verb::PacketLink { template, site, reason } => {
            let template = Some(template).filter(|template| *template != "none");
            let body = json!({"template": template, "site": site, "reason": reason});
            client.put("/api/v1/detection/packet-link", &body)?;
            list::print_all(access, "/api/v1/sites", LINKS, out)
        }
    }
}
