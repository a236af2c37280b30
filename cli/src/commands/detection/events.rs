//! `wardmesh events`: sensor events in log order.

use crate::commands::prelude::*;
use crate::list::{self, query};

mod export;
mod parquet;
mod tail;

const LIST: &[Column] = &[
    Column { heading: "OBSERVED AT", cell: |event| at(event, "/observed_at") },
    Column { heading: "SITE", cell: |event| at(event, "/site") },
    Column { heading: "KIND", cell: |event| at(event, "/kind") },
    Column { heading: "MAC", cell: |event| at(event, "/device/mac") },
    Column { heading: "IP", cell: |event| at(event, "/device/ip") },
    Column { heading: "PEER", cell: peer },
    Column { heading: "SERVICE", cell: service },
    Column { heading: "DETAIL", cell: detail },
];

/// List, follow or export sensor events
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh events list --site a --since=-1h\n  \
    wardmesh events tail --site a")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List events in commit order (default: the last 24 hours)
    #[command(after_help = "Examples:\n  wardmesh events list --site a --since=-1h\n  \
        wardmesh events list --device dev_01JGZ8K3M5N7P9Q1R3S5T7V9WX -n 20\n  \
        wardmesh events list --sensor 5f0c1c3e-8f5b-4d0e-9a53-0d5f5c0a7e11 -n 1000000 -o ndjson > events.ndjson\n\n\
        The 24-hour default does not apply with --since, --sensor or --device.\n\
        Replayed events keep their capture times: use --since for older captures.")]
    List {
        #[command(flatten)]
        filter: Filter,
        #[command(flatten)]
        limit: Limit,
    },
    /// Export events to a Parquet file (default: all retained events)
    #[command(
        after_help = "Example:\n  wardmesh events export events.parquet --site a --since=-7d\n\n\
        Exits with 8 if ClickHouse could not supply a period."
    )]
    Export(export::Args),
    /// Show one event, such as the evidence of a finding
    #[command(after_help = "Example:\n  wardmesh events get evt_412-0-17")]
    Get {
        /// Select the event by ID, as shown by `findings get`
        id: wardmesh_domain::correlate::EventRef,
    },
    /// Follow new events until Ctrl-C
    #[command(after_help = "Examples:\n  wardmesh events tail --site a\n  \
        wardmesh events tail --since=-10m --for 60 -o json | jq .service\n\n\
        With -o json, prints one event per line.")]
    Tail(tail::Args),
}

#[derive(clap::Args, Debug)]
struct Filter {
    /// Filter by device: its ID, or a unique name, address or serial
    #[arg(long)]
    device: Option<String>,
    /// Filter by site
    #[arg(long)]
    site: Option<String>,
    /// Filter by sensor UUID
    #[arg(long, value_name = "UUID")]
    sensor: Option<String>,
    /// Resume after the event with this ID, in commit order
    #[arg(long, value_name = "ID")]
    after: Option<String>,
    /// Select events observed since this time (2026-01-05T08:00:00Z or -1h)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
    /// Select events observed before this time (2026-01-05T09:00:00Z or -5m)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    until: Option<String>,
}

impl Filter {
    fn query(&self) -> Query {
        query([
            ("device", &self.device),
            ("site", &self.site),
            ("sensor", &self.sensor),
            ("after", &self.after),
            ("since", &self.since),
            ("until", &self.until),
        ])
    }
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (filter, limit) = match &args.verb {
        Verb::Get { id } => {
            let event = args.access.client().get(&format!("/api/v1/events/{id}"), &[])?;
            return Ok(crate::output::thing(&event, args.access.output, out)?);
        }
        Verb::List { filter, limit } => (filter, *limit),
        Verb::Export(wanted) => return export::run(&args.access, wanted, out),
        Verb::Tail(wanted) => return tail::run(&args.access, wanted, out),
    };
    list::print(&args.access, ("/api/v1/events", filter.query()), limit, LIST, out)
}

fn peer(event: &Value) -> String {
    let ip = at(event, "/peer/ip");
    match at(event, "/peer/port").as_str() {
        _ if ip.is_empty() => at(event, "/peer/mac"),
        "" => ip,
        port if ip.contains(':') => format!("[{ip}]:{port}"),
        port => format!("{ip}:{port}"),
    }
}

fn service(event: &Value) -> String {
    let (port, protocol) = (at(event, "/service/port"), at(event, "/service/protocol"));
    let port = if port.is_empty() { port } else { format!("/{port}") };
    format!("{}{port} {protocol}", at(event, "/service/transport")).trim().to_owned()
}

fn detail(event: &Value) -> String {
    let parts = [at(event, "/attributes"), at(event, "/counters")];
    parts.join(" ").trim().to_owned()
}
