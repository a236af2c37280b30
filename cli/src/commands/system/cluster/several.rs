//! `wardmesh cluster add` and `prune`: add or remove several members in turn. Both are idempotent.

use std::net::ToSocketAddrs;

use super::change::{MEMBERS, caught_up, sure};
use crate::commands::prelude::*;
use crate::retry::Patience;

/// Columns of the members that were changed.
const CHANGED: &[Column] = &[
    Column { heading: "NODE", cell: |member| at(member, "/id") },
    Column { heading: "NAME", cell: |member| at(member, "/name") },
    Column { heading: "ROLE", cell: |member| at(member, "/role") },
    Column { heading: "RAFT", cell: |member| at(member, "/raft_address") },
];

/// What changes several members.
#[derive(Debug, Subcommand)]
pub(super) enum Several {
    /// Add empty nodes to the cluster and wait until they are voters
    ///
    /// Each node must be running with a certificate for this cluster, a previously unused ID
    /// and an empty data directory. It joins as a learner and is promoted once it has caught
    /// up. For an existing member, only a changed address is recorded.
    #[command(after_help = "Examples:\n  wardmesh cluster add agg-4.example.org:4434\n  \
        wardmesh cluster add agg-4:4434 agg-5:4434 --timeout 600\n  \
        wardmesh cluster add agg-4.example.org:4434 --learner\n\n\
        Exit code 8: a node is still catching up; run the command again.")]
    Add {
        /// Add the nodes at these Raft addresses (host:port)
        #[arg(required = true, value_name = "ADDRESS")]
        addresses: Vec<String>,
        /// Add the nodes as non-voting learners
        #[arg(long)]
        learner: bool,
    },
    /// Scale down by removing members with ordinal N or higher, highest first
    ///
    /// Applies to nodes named name-0, name-1 and so on, as in a StatefulSet. A leader transfers
    /// leadership first. A removal that would risk quorum is refused.
    #[command(after_help = "Examples:\n  wardmesh cluster prune --keep 3\n  \
        wardmesh cluster prune --keep 3 --yes")]
    Prune {
        /// Keep the members with ordinals 0 to N-1
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
        keep: u64,
        /// Skip the confirmation prompt
        #[arg(short, long)]
        yes: bool,
        /// Do nothing unless one of these host names resolves (repeatable)
        #[arg(long, value_name = "HOST")]
        if_resolves: Vec<String>,
        /// Read ca.crt and token from this directory, only if the cluster must be contacted
        #[arg(long, value_name = "FOLDER")]
        secrets: Option<String>,
    },
}

/// Carries the change out.
///
/// # Errors
/// [`Failure`]: of the first member that cannot be changed; those before it are.
pub(super) fn run(access: &Access, change: &Several, out: &mut dyn Write) -> Result<(), Failure> {
    let mut changed = Vec::new();
    let done = match change {
        Several::Add { addresses, learner } => add(access, addresses, *learner, &mut changed),
        Several::Prune { if_resolves: hosts, .. } if !hosts.is_empty() && !any_resolves(hosts) => {
            note(&format!("nothing to prune: no address for {}", hosts.join(", ")));
            Ok(())
        }
        Several::Prune { keep, yes, secrets: Some(folder), .. } => {
            let ca = Some(format!("{folder}/ca.crt").parse().map_err(anyhow::Error::msg)?);
            let token_file = Some(format!("{folder}/token").parse().map_err(anyhow::Error::msg)?);
            prune(&Access { ca, token_file, ..access.clone() }, *keep, *yes, &mut changed)
        }
        Several::Prune { keep, yes, .. } => prune(access, *keep, *yes, &mut changed),
    };
    if done.is_ok() || !changed.is_empty() {
        let mut lister = Lister::new(access.output, CHANGED, out);
        lister.page(changed)?;
        lister.finish()?;
    }
    done
}

fn add(
    access: &Access,
    addresses: &[String],
    learner: bool,
    changed: &mut Vec<Value>,
) -> Result<(), Failure> {
    let patience = Patience::of(access);
    for address in addresses {
        let body = json!({"address": address, "voter": !learner});
        let member = patience.until(|client| match client.post(MEMBERS, &body) {
            Err(Failure::Problem(problem)) if problem.code == "already-member" => Ok(None),
            Ok(member) if !learner => caught_up(&member, "add").map(|()| Some(member)),
            answer => answer.map(Some),
        })?;
        match member {
            Some(member) => changed.push(member),
            None => note(&format!("{address}: a member already")),
        }
    }
    Ok(())
}

fn prune(access: &Access, keep: u64, yes: bool, changed: &mut Vec<Value>) -> Result<(), Failure> {
    let patience = Patience::of(access);
    let members = patience.until(|client| client.whole(MEMBERS))?.items;
    let numbered =
        members.iter().filter_map(|member| Some((ordinal(&at(member, "/name"))?, member)));
    let mut surplus: Vec<_> = numbered.filter(|(ordinal, _)| *ordinal >= keep).collect();
    surplus.sort_by_key(|(ordinal, _)| std::cmp::Reverse(*ordinal));
    if surplus.is_empty() {
        note(&format!("no member's name ends in {keep} or more: nothing was to be done"));
        return Ok(());
    }
    let names: Vec<_> = surplus.iter().map(|(_, member)| at(member, "/name")).collect();
    sure(yes, &format!("{} will be removed", names.join(", ")), keep)?;
    for (_, member) in surplus {
        let path = format!("{MEMBERS}/{}", at(member, "/id"));
        changed.push(patience.until(|client| client.delete(&path, &[]))?);
    }
    Ok(())
}

fn any_resolves(hosts: &[String]) -> bool {
    hosts.iter().any(|host| (host.as_str(), 0).to_socket_addrs().is_ok())
}

/// The number that a name ends in behind a hyphen, as those of a StatefulSet's pods do.
fn ordinal(name: &str) -> Option<u64> {
    name.rsplit_once('-')?.1.parse().ok()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::panic)]

    use std::sync::atomic::{AtomicUsize, Ordering};

    use super::*;
    use crate::failure::Exit;
    use crate::testing::{Fake, run_line};

    fn ask(server: &Fake, line: &str) -> (Result<(), Failure>, Value) {
        let line = format!("wardmesh cluster {line} -o json --server {}", server.url);
        let mut out = Vec::new();
        let done = run_line(line.split(' '), &mut out);
        (done, serde_json::from_slice(&out).unwrap_or_default())
    }

    fn problem(status: u16, code: &str) -> (u16, String) {
        (status, json!({"title": "No", "code": code}).to_string())
    }

    #[test]
    fn members_stay_and_each_new_one_is_waited_for() {
        let asked = AtomicUsize::new(0);
        let server = Fake::serve(move |_, body| match body.contains("agg-1:1") {
            true => problem(409, "already-member"),
            false => match asked.fetch_add(1, Ordering::Relaxed) {
                0 => problem(409, "change-under-way"),
                1 => (202, json!({"id": 4, "role": "learner"}).to_string()),
                _ => (201, json!({"id": 4, "role": "voter"}).to_string()),
            },
        });
        let (done, changed) = ask(&server, "add agg-1:1 agg-4:1");
        done.unwrap();
        assert_eq!(changed, json!([{"id": 4, "role": "voter"}]));
        let requests = server.requests();
        assert_eq!(requests.len(), 4, "{requests:?}");
        assert!(requests.iter().all(|sent| sent.contains(r#""voter":true"#)), "{requests:?}");
    }

    #[test]
    fn who_does_not_catch_up_in_time_is_a_part_of_what_was_wanted() {
        let server = Fake::serve(|_, _| (202, json!({"id": 4, "role": "learner"}).to_string()));
        let (done, changed) = ask(&server, "add a:1 --timeout 1");
        assert_eq!((done.unwrap_err().exit(), changed), (Exit::Partial, Value::Null));
        assert!(ask(&server, "add a:1 --learner").0.is_ok());
    }

    #[test]
    fn prune_needs_no_cluster_or_token_unless_a_surplus_host_resolves() {
        let server = Fake::serve(|_, _| (200, json!({"data": []}).to_string()));
        // A name with an empty label is refused without a DNS query.
        ask(&server, "prune --keep 3 --if-resolves a..b --secrets /none").0.unwrap();
        assert!(ask(&server, "prune --keep 3 --secrets /none").0.is_err());
        assert!(server.requests().is_empty());
        ask(&server, "prune --keep 3 --if-resolves a..b --if-resolves 127.0.0.1").0.unwrap();
        assert_eq!(server.requests().len(), 1);
    }

    #[test]
    fn the_highest_numbers_go_first_and_the_first_refusal_ends_it() {
        let members = |names: &[&str]| {
            let member = |(id, name)| json!({"id": id, "name": name});
            json!({"data": names.iter().enumerate().map(member).collect::<Vec<_>>()}).to_string()
        };
        let all = members(&["agg-0", "agg-3", "stray", "agg-10", "agg-2", "agg-4"]);
        let server = Fake::serve(move |line, _| match line {
            line if line.starts_with("GET") => (200, all.clone()),
            line if line.ends_with("/1") => problem(409, "quorum-at-risk"),
            line => (200, json!({"id": line.rsplit('/').next(), "role": "removed"}).to_string()),
        });
        let (done, changed) = ask(&server, "prune --keep 3 --yes");
        assert_eq!(done.unwrap_err().exit(), Exit::Conflict);
        assert_eq!(
            changed,
            json!([{"id": "3", "role": "removed"}, {"id": "5", "role": "removed"}])
        );
        let (done, changed) = ask(&server, "prune --keep 11 --yes");
        assert!(done.is_ok() && changed == json!([]), "nothing is to be done");
    }
}
