//! The commands that make and compare revisions.

use std::path::{Path, PathBuf};
use std::process::Command;

use clap::ArgGroup;

use super::{Reason, Selector, path, show};
use crate::commands::prelude::*;
use crate::{input, list};

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// Save a revision from a MUD file (RFC 8520) or a policy file
    #[command(
        after_help = "Examples:\n  wardmesh policies set pumps --class infusion-pump --mud pump.json\n  \
        wardmesh policies get pumps --toml > pumps.toml\n  wardmesh policies set pumps --file pumps.toml",
        group(ArgGroup::new("source").required(true).args(["mud", "file"])),
        group(ArgGroup::new("applies").required(true).multiple(true).args(["class", "vendor", "model", "file"]))
    )]
    Set {
        /// Name the policy; an existing one gets a new revision
        name: String,
        #[command(flatten)]
        selector: Selector,
        /// Read this Manufacturer Usage Description (JSON)
        #[arg(long, value_name = "FILE")]
        mud: Option<PathBuf>,
        /// Read this policy file (TOML or JSON)
        #[arg(long)]
        file: Option<PathBuf>,
        #[command(flatten)]
        reason: Reason,
    },
    /// Edit a policy in a text editor
    #[command(after_help = "Example:\n  wardmesh policies edit pumps")]
    Edit {
        /// Select the policy by name
        name: String,
        /// Run this editor
        #[arg(long, env = "EDITOR", default_value = "vi")]
        editor: String,
        #[command(flatten)]
        reason: Reason,
    },
    /// Set the addresses of a role or DNS name at a site
    #[command(
        after_help = "Example:\n  wardmesh policies bind pumps --site south role:my-controller 10.2.0.5 10.2.0.6"
    )]
    Bind {
        /// Select the policy by name
        name: String,
        /// Bind this peer: role:NAME or dns:NAME
        peer: String,
        /// Give addresses or prefixes, or 'none' if the site has no such peer
        #[arg(required = true, value_delimiter = ',')]
        addresses: Vec<String>,
        /// Select the site by ID
        #[arg(long)]
        site: String,
        #[command(flatten)]
        reason: Reason,
    },
    /// List the revisions of a policy
    #[command(after_help = "Example:\n  wardmesh policies revisions pumps")]
    Revisions {
        /// Select the policy by name
        name: String,
    },
    /// Compare two revisions
    #[command(after_help = "Example:\n  wardmesh policies diff pumps --from 1 --to 3")]
    Diff {
        /// Select the policy by name
        name: String,
        /// Start at this revision [default: the one before --to]
        #[arg(long, value_name = "REVISION")]
        from: Option<String>,
        /// End at this revision [default: the latest]
        #[arg(long, value_name = "REVISION")]
        to: Option<String>,
    },
    /// Restore an earlier revision as the next one
    #[command(after_help = "Example:\n  wardmesh policies rollback pumps --to 2")]
    Rollback {
        /// Select the policy by name
        name: String,
        /// Restore this revision [default: the one before the latest]
        #[arg(long, value_name = "REVISION")]
        to: Option<u64>,
        #[command(flatten)]
        reason: Reason,
    },
}

impl Verb {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let client = access.client();
        let policy = match self {
            Self::Revisions { name } => {
                return list::print_all(access, &path(name, "/revisions"), show::REVISIONS, out);
            }
            Self::Diff { name, from, to } => {
                return show::diff(
                    &client
                        .get(&path(name, "/diff"), &list::query([("from", from), ("to", to)]))?,
                    access.output,
                    out,
                );
            }
            Self::Set { name, selector, mud, file, reason } => {
                let mut body = selector.body(reason);
                if let Some(mud) = mud {
                    body["mud"] = input::json(mud)?;
                }
                if let Some(file) = file {
                    body["file"] = input::text(file)?.into();
                }
                client.put(&path(name, ""), &body)?
            }
            Self::Edit { name, editor, reason } => edit(&client, &path(name, ""), editor, reason)?,
            Self::Bind { name, peer, addresses, site, reason } => {
                let mut policy = client.get(&path(name, ""), &[])?;
                let (mut definition, peer) = (policy["definition"].take(), peer.to_lowercase());
                let peer = bindable(&definition, &peer)?;
                definition["bindings"][site][peer] =
                    addresses.iter().filter(|one| *one != "none").cloned().collect();
                client.put(&path(name, ""), &json!({"definition": definition, "expected_revision": policy["revision"], "reason": reason.text}))?
            }
            Self::Rollback { name, to, reason } => client
                .post(&path(name, "/rollback"), &json!({"revision": to, "reason": reason.text}))?,
        };
        show::policy(&policy, access.output, out)
    }
}

/// The role or name of a policy that `wanted` means, with or without its prefix.
fn bindable(definition: &Value, wanted: &str) -> anyhow::Result<String> {
    let peers =
        show::items(&definition["entries"]).iter().filter_map(|entry| entry["peer"].as_str());
    let selects_by_name =
        ["class", "vendor", "model"].iter().any(|one| definition[one].is_string());
    let networks = ["role:covered", "role:not-covered"].into_iter().filter(|_| !selects_by_name);
    let mut peers = peers.chain(["role:dns", "role:ntp"]).chain(networks);
    let found = peers.find(|peer| {
        *peer == wanted || peer.split_once(':').is_some_and(|(_, name)| name == wanted)
    });
    found
        .map(str::to_owned)
        .with_context(|| format!("the policy has no peer '{wanted}': see 'wardmesh policies get'"))
}

/// Saves the edited file as the next revision. The file is kept if that fails.
fn edit(client: &Client, path: &str, editor: &str, reason: &Reason) -> Result<Value, Failure> {
    let policy = client.get(path, &[])?;
    let file = tempfile::Builder::new().prefix("wardmesh-policy-").suffix(".toml").tempfile();
    let mut file = file.context("cannot create a temporary file")?;
    file.write_all(show::toml(&policy)?.as_bytes()).context("cannot write a temporary file")?;
    let save = |file: &Path| -> Result<Value, Failure> {
        let status =
            Command::new("sh").args(["-c", &format!("{editor} \"$1\""), "sh"]).arg(file).status();
        status
            .ok()
            .filter(|status| status.success())
            .with_context(|| format!("the editor '{editor}' failed; nothing was saved"))?;
        client.put(path, &json!({"file": input::text(file)?, "expected_revision": policy["revision"], "reason": reason.text}))
    };
    let saved = save(file.path());
    if saved.is_err()
        && let Ok((_, kept)) = file.keep()
    {
        note(&format!(
            "note: your edits are in {}; save them with 'wardmesh policies set --file'",
            kept.display()
        ));
    }
    saved
}
