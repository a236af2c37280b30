//! `wardmesh cluster promote`, `remove`, `replace`, `transfer-leader` and `snapshot`, which each concern one node.

use std::io::{self, IsTerminal};

use wardmesh_domain::state::command::newest_version;

use crate::access::confirm;
use crate::commands::prelude::*;

/// Where members are.
pub(super) const MEMBERS: &str = "/api/v1/cluster/members";

/// What changes one member, or who leads.
#[derive(Debug, Subcommand)]
pub(super) enum Change {
    /// Promote a learner to voter once it has caught up
    #[command(after_help = "Examples:\n  wardmesh cluster promote 4\n  \
        until wardmesh cluster promote 4; do sleep 10; done")]
    Promote {
        /// Select the node by ID, as shown by `cluster members`
        id: u64,
    },
    /// Remove a member permanently; its ID cannot be reused
    ///
    /// A leader transfers leadership first. The removed node shuts down and cannot restart from
    /// its data directory.
    #[command(after_help = "Examples:\n  wardmesh cluster remove 4\n  \
        wardmesh cluster remove 4 --yes")]
    Remove {
        /// Select the node by ID, as shown by `cluster members`
        id: u64,
        /// Remove the member even if the cluster may lose quorum
        #[arg(long)]
        force: bool,
        /// Skip the confirmation prompt
        #[arg(short, long)]
        yes: bool,
    },
    /// Replace a member with an empty node, for example after a disk failure
    ///
    /// The new node catches up, then replaces the member in one step. The old ID cannot be
    /// reused.
    #[command(after_help = "Examples:\n  \
        wardmesh cluster replace 2 --with agg-4.example.org:4434\n  \
        wardmesh cluster replace 2 --with agg-4.example.org:4434 --yes\n\n\
        Exit code 8: the new node is still catching up; run the command again.")]
    Replace {
        /// Replace the node with this ID
        id: u64,
        /// Use the new node at this Raft address (host:port)
        #[arg(long, value_name = "ADDRESS")]
        with: String,
        /// Skip the confirmation prompt
        #[arg(short, long)]
        yes: bool,
    },
    /// Transfer leadership to another voter and wait for it to take over
    #[command(after_help = "Examples:\n  wardmesh cluster transfer-leader\n  \
        wardmesh cluster transfer-leader --to 2")]
    TransferLeader {
        /// Transfer to this voter (default: the most up-to-date voter)
        #[arg(long, value_name = "ID")]
        to: Option<u64>,
    },
    /// Snapshot one node and compact its Raft log (to back up, use `snapshot save`)
    #[command(after_help = "Examples:\n  wardmesh cluster snapshot\n  \
        wardmesh cluster snapshot --server http://agg-2:8443")]
    Snapshot,
    /// Activate the features of a new release after a rolling upgrade
    #[command(after_help = "Example:\n  wardmesh cluster upgrade\n\n\
        Fails while any member runs an older build or is unreachable. Older builds cannot run in the upgraded cluster.")]
    Upgrade,
}

/// Carries the change out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output. [`Failure::Partial`] where a node
/// is still catching up.
pub(super) fn run(access: &Access, change: &Change, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let (answer, wanted) = match change {
        Change::Promote { id } => {
            (client.post(&format!("{MEMBERS}/{id}/promote"), &json!({}))?, "promote")
        }
        Change::Remove { id, force, yes } => {
            sure(*yes, &format!("node {id} will be removed"), *id)?;
            let query: Vec<_> = force.then(|| ("force", "true".to_owned())).into_iter().collect();
            (client.delete(&format!("{MEMBERS}/{id}"), &query)?, "")
        }
        Change::Replace { id, with, yes } => {
            sure(*yes, &format!("node {id} will be replaced"), *id)?;
            let path = format!("{MEMBERS}/{id}/replace");
            (client.post(&path, &json!({"address": with}))?, "replace")
        }
        Change::TransferLeader { to } => {
            let body = to.map_or_else(|| json!({}), |to| json!({"to": to}));
            (client.post("/api/v1/cluster/transfer-leader", &body)?, "")
        }
        Change::Snapshot => (client.post("/api/v1/cluster/snapshot", &json!({}))?, ""),
        Change::Upgrade => {
            let answer = client.post("/api/v1/cluster/upgrade", &json!({}))?;
            older_node_warning(&answer).iter().for_each(|warning| note(warning));
            (answer, "")
        }
    };
    output::thing(&answer, access.output, out)?;
    caught_up(&answer, wanted)
}

/// A node of an older build reports success once the cluster is at that build's newest version.
fn older_node_warning(answer: &Value) -> Option<String> {
    let newest = u64::from(newest_version());
    let reached = answer["apply_version"].as_u64().filter(|reached| *reached < newest)?;
    Some(format!(
        "warning: the cluster is at apply version {reached}, not {newest}, because the node that answered \
         runs an older build; update and restart every node, then repeat this command"
    ))
}

/// Has the id typed again, unless `--yes` was given.
pub(super) fn sure(yes: bool, what: &str, id: u64) -> Result<(), Failure> {
    if yes {
        return Ok(());
    }
    confirm((what, &id.to_string()), &mut io::stdin().lock(), io::stdin().is_terminal())
}

/// A vote was wanted and is not given yet.
pub(super) fn caught_up(answer: &Value, wanted: &str) -> Result<(), Failure> {
    if wanted.is_empty() || answer["role"] != "learner" {
        return Ok(());
    }
    let id = &answer["id"];
    let again = match wanted {
        "replace" => "repeat this command".to_owned(),
        _ => format!("'wardmesh cluster promote {id}' gives it its vote"),
    };
    Err(Failure::Partial(format!("node {id} is a learner and still catching up: {again}")))
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::panic)]

    use super::*;
    use crate::failure::Exit;
    use crate::testing::{Fake, run_line};

    fn ask(server: &Fake, line: &str) -> Result<String, Failure> {
        let line = format!("wardmesh cluster {line} -o json --server {}", server.url);
        let mut out = Vec::new();
        run_line(line.split(' '), &mut out)?;
        Ok(String::from_utf8(out).unwrap())
    }

    #[test]
    fn an_upgrade_that_stops_at_an_older_version_warns() {
        let warning =
            |version: u16| older_node_warning(&json!({"apply_version": version, "was": 2}));
        assert!(warning(2).unwrap().contains("at apply version 2, not "));
        assert_eq!((warning(newest_version()), warning(newest_version() + 1)), (None, None));
    }

    #[test]
    fn each_command_asks_for_its_change() {
        let server = Fake::serve(|_, _| (200, json!({"id": 4, "role": "voter"}).to_string()));
        // (command) → (request line, body)
        let cases = [
            ("promote 4", "POST /api/v1/cluster/members/4/promote ", "{}"),
            ("remove 2 --yes", "DELETE /api/v1/cluster/members/2 ", ""),
            ("remove 2 -y --force", "DELETE /api/v1/cluster/members/2?force=true ", ""),
            ("replace 2 --with x:1 -y", "POST /api/v1/cluster/members/2/replace ", r#""x:1""#),
            ("transfer-leader", "POST /api/v1/cluster/transfer-leader ", "{}"),
            ("transfer-leader --to 3", "POST /api/v1/cluster/transfer-leader ", r#"{"to":3}"#),
            ("snapshot", "POST /api/v1/cluster/snapshot ", "{}"),
        ];
        for (line, head, body) in cases {
            assert!(ask(&server, line).unwrap().contains("voter"), "{line}");
            let request = server.requests().pop().unwrap();
            assert!(request.starts_with(head) && request.contains(body), "{line}: {request}");
        }
    }

    #[test]
    fn a_learner_that_is_behind_is_a_part_of_what_was_wanted() {
        let server = Fake::serve(|_, _| (202, json!({"id": 4, "role": "learner"}).to_string()));
        for line in ["promote 4", "replace 2 --with a:1 --yes"] {
            let failure = ask(&server, line).unwrap_err();
            assert_eq!(failure.exit(), Exit::Partial, "{line}");
        }
    }
}
