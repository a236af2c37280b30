//! `wardmesh snapshot`: backs up the replicated state, and restores a cluster from it.

use std::env::temp_dir;
use std::path::{Path, PathBuf};

use wardmesh_common::id::ClusterId;
use wardmesh_common::space::Room;
use wardmesh_node::backup::{self, Restored, SideFile};

use self::encryption::{Opened, Recipient};
use self::save::Destination;

use crate::access::Consistency;
use crate::api::Client;
use crate::commands::prelude::*;
use crate::retry::Patience;

mod archive;
pub(crate) mod encryption;
pub(crate) mod save;

/// Seconds that a backup may take on its way: some gigabytes over a slow line.
const DOWNLOAD_MAX: u64 = 6 * 3_600;

/// Back up and restore the replicated state
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh snapshot save /backup/wardmesh-$(date +%F).snapshot\n  \
    wardmesh snapshot verify /backup/wardmesh-2027-01-05.snapshot\n  \
    wardmesh snapshot restore /backup/wardmesh-2027-01-05.snapshot --data /var/lib/wardmesh-aggregator")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    /// Decrypt an encrypted snapshot with the age private key in this file
    #[arg(long, value_name = "FILE", global = true)]
    identity: Option<PathBuf>,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Back up the replicated state, the traffic history and, optionally, events
    ///
    /// The snapshot contains sites, sensors and their watermarks, devices and their evidence,
    /// findings, manual changes and token hashes. FILE.rollups gets the traffic history, and FILE.audit
    /// any older audit log. Add --archive for the events, which hunts and the evidence of findings rely on.
    #[command(after_help = "Examples:\n  wardmesh snapshot save /backup/wardmesh.snapshot\n  \
        wardmesh snapshot save /backup/wardmesh.snapshot --archive /backup/events\n  \
        wardmesh snapshot save /backup/wardmesh.snapshot.age --recipient $(age-keygen -y key.txt)\n  \
        wardmesh snapshot save wardmesh.snapshot --newest --consistency local")]
    Save {
        /// Write the snapshot to this file, replacing it atomically
        file: PathBuf,
        /// Download the node's latest snapshot, however old, instead of taking a new one
        #[arg(long)]
        newest: bool,
        /// Save the traffic history, which detection needs after a restore
        #[arg(long, value_name = "BOOL", action = clap::ArgAction::Set, num_args = 0..=1, require_equals = true,
            default_value_t = true, default_missing_value = "true")]
        rollups: bool,
        #[command(flatten)]
        events: archive::Target,
        /// Encrypt the files to this age public key (repeatable); not with --archive
        #[arg(long, value_name = "KEY", value_parser = encryption::RecipientParser, conflicts_with = "archive")]
        recipient: Vec<Recipient>,
        /// Raise a finding if this backup fails, or none follows within this duration
        #[arg(long, value_name = "SPAN", value_parser = save::parse_span, env = "WARDMESH_BACKUP_MAX_AGE")]
        max_age: Option<String>,
    },
    /// Show a snapshot's cluster, creation time and contents
    #[command(after_help = "Examples:\n  wardmesh snapshot inspect wardmesh.snapshot\n  \
        wardmesh snapshot inspect wardmesh.snapshot -o json | jq .taken_at")]
    Inspect {
        /// Read this snapshot file
        file: PathBuf,
    },
    /// Verify a snapshot by loading it fully; needs as much memory as a node
    #[command(
        after_help = "Example:\n  wardmesh snapshot verify wardmesh.snapshot || echo damaged"
    )]
    Verify {
        /// Read this snapshot file
        file: PathBuf,
        /// Also verify the archived events in this folder
        #[arg(long, value_name = "FOLDER")]
        archive: Option<PathBuf>,
    },
    /// Restore a snapshot to a stopped, empty node to start a new cluster
    ///
    /// The node starts as the new cluster's only member. Add other empty nodes with `cluster
    /// add`. Sensors resume from their spools. Events are restored only with --archive.
    /// Later revocations are kept if the replaced data lies in a folder inside or beside --data.
    #[command(after_help = "Example:\n  \
        wardmesh snapshot restore wardmesh.snapshot --data /var/lib/wardmesh-aggregator\n\n\
        Run this as the node's user. Prevent the old cluster's nodes from restarting.")]
    Restore {
        /// Read this snapshot file
        file: PathBuf,
        /// Restore into this empty data directory
        #[arg(long, value_name = "FOLDER")]
        data: PathBuf,
        /// Also restore the events that `save --archive` copied to this folder
        #[arg(long, value_name = "FOLDER")]
        archive: Option<PathBuf>,
    },
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, of the file, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    let open = |file: &Path, scratch: &Path| Opened::new(file, args.identity.as_deref(), scratch);
    let told = match &args.verb {
        Verb::Save { file, newest, rollups, events, recipient, max_age } => {
            let destination = Destination { file, recipients: recipient };
            let saved = save(access, &destination, *newest, *rollups, events);
            if let Some(max_age) = max_age {
                save::report(
                    &access.client(),
                    !recipient.is_empty(),
                    max_age,
                    saved.as_ref().err(),
                );
            }
            saved?
        }
        Verb::Inspect { file } => {
            json!(
                backup::examine(&open(file, &temp_dir())?.path)
                    .with_context(|| file.display().to_string())?
            )
        }
        Verb::Verify { file, archive } => {
            let opened = open(file, &temp_dir())?;
            let contents =
                backup::examine(&opened.path).with_context(|| file.display().to_string())?;
            let rollups = SideFile::Rollups
                .is_beside(&opened.path, &contents)
                .context("the traffic rollups")?;
            let audit =
                SideFile::Audit.is_beside(&opened.path, &contents).context("the audit log")?;
            json!({"index": contents.index, "digest": contents.digest, "whole": true, "rollups": rollups,
                "whole_audit_log": audit || contents.older_audit_entries == 0,
                "archive": archive::describe(archive.as_deref(), &contents, true)?})
        }
        Verb::Restore { file, data, archive } => {
            let restored =
                backup::restore((&open(file, data)?.path, file), data, archive.as_deref());
            let Restored { contents, cluster, notes } =
                restored.with_context(|| file.display().to_string())?;
            notes.iter().for_each(|line| note(line));
            note(
                "start the node on this volume; then 'wardmesh cluster add' takes in others, empty",
            );
            json!({"cluster": cluster.to_string(), "taken_at": contents.taken_at,
                "index": contents.index, "digest": contents.digest,
                "rollups": SideFile::Rollups.path(file).exists(),
                "archive": archive::describe(archive.as_deref(), &contents, false)?})
        }
    };
    Ok(output::thing(&told, access.output, out)?)
}

fn save(
    access: &Access,
    destination: &Destination<'_>,
    newest: bool,
    with_rollups: bool,
    events: &archive::Target,
) -> Result<serde_json::Value, Failure> {
    let (file, client) = (destination.file, downloader(access));
    let consistency = Some(access.consistency.unwrap_or(Consistency::Leader));
    let patience = Patience::of(&Access { consistency, ..access.clone() });
    let wanted = match newest {
        true => Vec::new(),
        false => {
            let cluster = patience.until(|client| client.get("/api/v1/cluster", &[]))?;
            vec![("min_index", cluster["applied"].to_string())]
        }
    };
    // What is built when the time is over is there at the next try.
    let (index, bytes) = Patience::of(access).until(|_| destination.snapshot(&client, &wanted))?;
    let mut saved = json!({"file": file.display().to_string(), "index": index, "bytes": bytes});
    let side_file =
        |side| Patience::of(access).until(|_| destination.side_file(side, &client, &wanted));
    let audit = side_file(SideFile::Audit)
        .inspect_err(|_| note("the snapshot was saved without the older audit log"));
    if let Some(bytes) = audit? {
        saved["audit_bytes"] = bytes.into();
        saved["audit_file"] = SideFile::Audit.path(file).display().to_string().into();
    }
    if let Some(root) = &events.archive {
        let local = Access { consistency: Some(Consistency::Local), ..access.clone() };
        let status = Patience::of(&local).until(|client| client.get("/api/v1/cluster", &[]))?;
        let cluster = status["cluster"]
            .as_str()
            .unwrap_or_default()
            .parse::<ClusterId>()
            .context("the cluster's ID")?;
        saved["archive"] = archive::save(access, (cluster, index), root, events.archive_max_bytes)
            .inspect_err(|_| {
                note("only the snapshot is complete; the next backup resumes the archive")
            })?;
    }
    if with_rollups {
        let rollups = SideFile::Rollups.path(file);
        match side_file(SideFile::Rollups)
            .inspect_err(|_| note("the snapshot was saved without rollups"))?
        {
            None => note("the backup has no traffic history, because the node keeps none"),
            Some(_) if Room::of(&rollups).is_ok_and(|room| room.free < bytes.saturating_mul(2)) => {
                std::fs::remove_file(&rollups)?;
                let cause = "the snapshot was saved, but the traffic history would leave no room for the next: enlarge the volume";
                return Err(anyhow::anyhow!(cause).into());
            }
            Some(bytes) => {
                saved["rollups_bytes"] = bytes.into();
                saved["rollups_file"] = rollups.display().to_string().into();
            }
        }
    }
    Ok(saved)
}

/// A client that waits as long as a download may take.
fn downloader(access: &Access) -> Client {
    Access { timeout: DOWNLOAD_MAX, consistency: None, ..access.clone() }.client()
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used, clippy::panic)]

    use super::*;
    use crate::testing::{Fake, run_line};

    #[test]
    fn what_does_not_arrive_whole_replaces_nothing() {
        let server = Fake::serve(|line, _| match line.contains("/snapshot") {
            true => (200, "WMSNAP\r\nand no more".to_owned()),
            false => (200, json!({"applied": 812}).to_string()),
        });
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("kept.snapshot");
        std::fs::write(&file, "the one before").unwrap();
        let (url, file) = (&server.url, file.to_str().unwrap());
        let line = ["wardmesh", "snapshot", "save", file, "--server", url];
        let failure = run_line(line, &mut Vec::new()).unwrap_err().to_string();
        assert!(failure.contains("not whole") && failure.contains("ends early"), "{failure}");
        assert_eq!(std::fs::read_to_string(file).unwrap(), "the one before");
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 1, "nothing is left behind");
        let [asked, fetched] = &server.requests()[..] else { panic!() };
        assert!(asked.starts_with("GET /api/v1/cluster?consistency=leader "), "{asked}");
        assert!(fetched.starts_with("GET /api/v1/cluster/snapshot?min_index=812 "), "{fetched}");
    }
}
