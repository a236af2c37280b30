//! The commands that policies and patches share, from simulation to withdrawal.

use std::path::PathBuf;

use super::export::{Export, FORMATS, Place};
use super::{Period, Reason, path, show};
use crate::commands::prelude::*;

#[derive(clap::Args, Debug)]
pub(crate) struct Chosen {
    /// Select the policy by name, or the patch by its advisory's ID
    pub(super) name: String,
    /// Use this revision [default: the latest; to enforce or confirm, the last approved]
    #[arg(long)]
    revision: Option<u64>,
}

impl Chosen {
    pub(super) fn query(&self) -> Query {
        self.revision.iter().map(|number| ("revision", number.to_string())).collect()
    }
}

#[derive(Debug, Subcommand)]
pub(crate) enum Verb {
    /// Show the entries, bindings and status at each site
    #[command(
        after_help = "Examples:\n  wardmesh policies get pumps --toml\n  wardmesh policies get ICSMA-22-174-01"
    )]
    Get {
        #[command(flatten)]
        policy: Chosen,
        /// Print a policy file for 'policies set --file'
        #[arg(long)]
        toml: bool,
    },
    /// List the recorded flows that would have been blocked
    #[command(
        after_help = "Examples:\n  wardmesh policies simulate pumps --site south --since -14d\n  \
        wardmesh policies simulate ICSMA-22-174-01"
    )]
    Simulate {
        #[command(flatten)]
        policy: Chosen,
        #[command(flatten)]
        period: Period,
    },
    /// Approve a simulated revision for enforcement
    #[command(
        after_help = "Examples:\n  wardmesh policies approve pumps --site south --answer vendor-service=not-needed --reason CHG-1042\n  \
        wardmesh policies approve ICSMA-22-174-01 --accept short-history\n\n\
        Life-support devices need two approvers, one of them a clinical engineer."
    )]
    Approve {
        #[command(flatten)]
        policy: Chosen,
        /// Approve only this site [default: all simulated sites]
        #[arg(long)]
        site: Option<String>,
        /// Record not-needed, covered or open for a need, or hosts for a network or name (repeatable)
        #[arg(long = "answer", value_name = "NEED=ANSWER", value_parser = need_and_answer)]
        answers: Vec<(String, String)>,
        /// Approve despite these risks, which the audit log records
        #[arg(long, value_name = "RISK", value_delimiter = ',', value_parser = ["short-history", "open-needs", "no-second-approver"])]
        accept: Vec<String>,
        #[command(flatten)]
        reason: Reason,
    },
    /// Write a site's rules to standard output, by default in monitor mode
    #[command(
        after_help = "Examples:\n  wardmesh policies export pumps --site south --format nftables --enforce\n  \
        wardmesh policies export ICSMA-22-174-01 --site south --format suricata"
    )]
    Export(Export),
    /// Confirm that the approved rules are in force, and start drift detection
    #[command(
        after_help = "Examples:\n  nft list ruleset | wardmesh policies confirm wards --site south --loaded -\n  \
        wardmesh policies confirm ICSMA-22-174-01 --site south --format ise-dacl"
    )]
    Confirm {
        #[command(flatten)]
        policy: Chosen,
        #[command(flatten)]
        place: Place,
        /// Name the format that was loaded; with --loaded, the stamp tells it
        #[arg(long, value_parser = FORMATS)]
        format: Option<String>,
        /// Check the equipment's own listing of its rules for the export's stamp; - is standard input
        #[arg(long, value_name = "FILE")]
        loaded: Option<PathBuf>,
        /// Record that the rules are gone, unless --loaded has them
        #[arg(long)]
        record_missing: bool,
        #[command(flatten)]
        reason: Reason,
    },
    /// End the approval and deployment at a site, after unloading the rules
    #[command(after_help = "Examples:\n  wardmesh policies withdraw pumps --site south\n  \
        wardmesh policies withdraw ICSMA-22-174-01 --site south")]
    Withdraw {
        /// Select the policy by name, or the patch by its advisory's ID
        name: String,
        /// Select the site by ID
        #[arg(long)]
        site: String,
        #[command(flatten)]
        reason: Reason,
    },
    /// Delete a policy or patch with all its revisions
    #[command(after_help = "Example:\n  wardmesh policies remove pumps")]
    Remove {
        /// Select the policy by name, or the patch by its advisory's ID
        name: String,
    },
}

impl Verb {
    pub(crate) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let client = access.client();
        let (path, body) = match self {
            Self::Get { policy, toml } => {
                let policy = client.get(&path(&policy.name, ""), &policy.query())?;
                return if *toml {
                    Ok(out.write_all(show::toml(&policy)?.as_bytes())?)
                } else {
                    show::policy(&policy, access.output, out)
                };
            }
            Self::Simulate { policy, period } => {
                return show::simulation(&simulate(&client, policy, period)?, access.output, out);
            }
            Self::Export(export) => return export.run(&client, out),
            Self::Remove { name } => return client.delete(&path(name, ""), &[]).map(drop),
            Self::Approve { policy, site, answers, accept, reason } => {
                let mut body =
                    json!({"site": site, "revision": policy.revision, "reason": reason.text});
                answers.iter().for_each(|(need, answer)| body["answers"][need] = json!(answer));
                if !accept.is_empty() {
                    body["accept"] = json!(accept);
                }
                (path(&policy.name, "/approve"), body)
            }
            Self::Confirm { policy, place, format, loaded, record_missing, reason } => {
                let mut body = json!({"site": place.site, "networks": place.network, "revision": policy.revision, "reason": reason.text, "format": format});
                if let Some(file) = loaded {
                    body["loaded"] = crate::input::text(file)?.into();
                }
                if *record_missing {
                    body["record_missing"] = true.into();
                }
                (path(&policy.name, "/confirm"), body)
            }
            Self::Withdraw { name, site, reason } => {
                (path(name, "/withdraw"), json!({"site": site, "reason": reason.text}))
            }
        };
        let policy = client.post(&path, &body)?;
        show::status(&policy, access.output, out)?;
        if matches!(self, Self::Approve { site: None, .. }) {
            show::unapproved_sites(&policy).for_each(|warning| note(&warning));
        }
        Ok(())
    }
}

pub(super) fn need_and_answer(text: &str) -> Result<(String, String), &'static str> {
    let (need, answer) =
        text.split_once('=').ok_or("expected NEED=ANSWER, such as alarms=covered")?;
    Ok((need.to_owned(), answer.to_owned()))
}

/// A simulation with all of its blocked flows.
fn simulate(client: &Client, policy: &Chosen, period: &Period) -> Result<Value, Failure> {
    let ask = |body| client.post(&path(&policy.name, "/simulate"), &period.added_to(body));
    let mut result = ask(json!({"revision": policy.revision}))?;
    while let Some(offset) = result["next_offset"].as_u64() {
        let mut more = ask(json!({"revision": result["revision"], "offset": offset}))?;
        result["next_offset"] = more["next_offset"].take();
        if let Some((all, more)) =
            result["blocked"].as_array_mut().zip(more["blocked"].as_array_mut())
        {
            all.append(more);
        }
    }
    Ok(result)
}
