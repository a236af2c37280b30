//! `wardmesh cluster`: initialises, inspects and upgrades the cluster.

use std::path::PathBuf;

use wardmesh_node::backup;

use crate::commands::prelude::*;
use crate::list;
use crate::retry::Patience;

mod change;
mod configure;
mod several;

use change::Change;
use several::Several;

/// Columns of `cluster members`.
pub(crate) const MEMBERS: &[Column] = &[
    Column { heading: "NODE", cell: |member| at(member, "/id") },
    Column { heading: "NAME", cell: |member| at(member, "/name") },
    Column { heading: "ROLE", cell: |member| at(member, "/role") },
    Column { heading: "MATCHED", cell: |member| at(member, "/matched") },
    Column { heading: "LAG", cell: |member| at(member, "/lag") },
    Column { heading: "LAST CONTACT MS", cell: |member| at(member, "/last_contact_ms") },
    Column { heading: "RAFT", cell: |member| at(member, "/raft_address") },
    Column { heading: "HTTP", cell: |member| at(member, "/http_address") },
    Column { heading: "VERSION", cell: |member| at(member, "/version") },
];

/// Initialise, inspect and upgrade the cluster, and manage its members
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh cluster members\n  \
    wardmesh cluster add agg-4:4434\n  \
    wardmesh cluster init --expect 3 --seeds agg-1:4434,agg-2:4434,agg-3:4434")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Write the configuration files and certificates of a new cluster
    #[command(after_help = configure::EXAMPLES)]
    Configure(configure::Args),
    /// Initialise a new cluster and print its admin token (shown only once)
    #[command(
        after_help = "Examples:\n  wardmesh cluster init --expect 3 --seeds agg-1:4434,agg-2:4434,agg-3:4434\n  \
        WARDMESH_TOKEN=$(wardmesh cluster init --expect 1 -o json | jq -r .admin_token)"
    )]
    Init {
        /// Require this many nodes before initialising (1 to 15)
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=15))]
        expect: Option<u32>,
        /// List the Raft addresses of all nodes (comma-separated host:port)
        ///
        /// For a single-node cluster, omit this flag and pass --expect 1.
        #[arg(long, value_name = "ADDRESSES", value_delimiter = ',')]
        seeds: Vec<String>,
        /// Succeed if already initialised, and wait up to --timeout for the nodes
        #[arg(long)]
        if_needed: bool,
    },
    /// List members with their roles and replication lag
    #[command(after_help = "Examples:\n  wardmesh cluster members\n  \
        wardmesh cluster members -o json | jq '.[] | select(.role == \"leader\")'")]
    Members,
    /// What changes several members.
    #[command(flatten)]
    Several(Several),
    /// What changes one member, or who leads.
    #[command(flatten)]
    Change(Change),
    /// Show a node's leader, term, applied index and state digest
    #[command(after_help = "Examples:\n  wardmesh cluster status\n  \
        wardmesh cluster status --digest-at 81200 --server http://agg-2:8443 -o json | jq .digest")]
    Status {
        /// Show the last state digest at or before this log index, or `latest`
        ///
        /// Each node keeps its most recent 1,024 digests.
        #[arg(long, value_name = "INDEX")]
        digest_at: Option<String>,
    },
    /// Recover a snapshot from a stopped node after permanent loss of quorum
    ///
    /// Pass the file to `snapshot restore` to start a new cluster. If several volumes survive,
    /// use the one with the highest term, then the highest index.
    #[command(after_help = "Example:\n  \
        wardmesh cluster recover last.snapshot --data /var/lib/wardmesh-aggregator")]
    Recover {
        /// Write the snapshot to this file
        file: PathBuf,
        /// Read this data directory of a stopped node
        #[arg(long, value_name = "FOLDER")]
        data: PathBuf,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::Init { expect, seeds, if_needed } => init(access, (*expect, seeds), *if_needed, out),
        Verb::Configure(args) => configure::run(args, out),
        Verb::Members => list::print_all(access, "/api/v1/cluster/members", MEMBERS, out),
        Verb::Several(several) => several::run(access, several, out),
        Verb::Change(change) => change::run(access, change, out),
        Verb::Status { digest_at } => {
            let query = list::query([("digest_at", digest_at)]);
            let cluster = access.client().get("/api/v1/cluster", &query)?;
            Ok(output::thing(&cluster, access.output, out)?)
        }
        Verb::Recover { file, data } => {
            let contents =
                backup::recover(data, file).with_context(|| data.display().to_string())?;
            note("begin a new cluster with it on an empty volume: 'wardmesh snapshot restore'");
            Ok(output::thing(&json!(contents), access.output, out)?)
        }
    }
}

fn init(
    access: &Access,
    (expect, seeds): (Option<u32>, &[String]),
    if_needed: bool,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut body = json!({"seeds": seeds});
    if let Some(expect) = expect {
        body["expect"] = Value::from(expect);
    }
    let client = access.client();
    let ask = |client: &Client| client.post("/api/v1/cluster/init", &body);
    let founded = match if_needed {
        true => Patience::of(access).until(ask),
        false => ask(&client),
    };
    let founded = match founded {
        Err(Failure::Problem(problem)) if if_needed && problem.code == "already-initialised" => {
            note("the cluster exists already: nothing was to be done");
            let cluster = client.get("/api/v1/cluster", &[])?;
            let known = json!({"cluster": cluster["cluster"], "admin_token": null});
            return Ok(output::thing(&known, access.output, out)?);
        }
        founded => founded,
    };
    let founded = founded.inspect_err(|failure| {
        if is_untold(failure) {
            note("the cluster may be founded: ask the same node for the same again, before it is restarted");
        }
    })?;
    if access.output == Format::Table && founded["admin_token"].is_string() {
        note("the admin token is shown this once: keep it, and set WARDMESH_TOKEN to it");
    }
    Ok(output::thing(&founded, access.output, out)?)
}

/// Whether a change may have happened although its answer did not come.
fn is_untold(failure: &Failure) -> bool {
    match failure {
        Failure::Broken { write, .. } => *write,
        Failure::Problem(problem) => problem.code == "timed-out",
        _ => false,
    }
}
