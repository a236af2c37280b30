//! The commands for rules in force: their blocked calls, their last use, and allowing a call.

use super::rollout::Chosen;
use super::show::{self, columns};
use super::{Reason, path};
use crate::commands::prelude::*;
use crate::list;
use crate::resolve::FindingName;

const BLOCKED: &[Column] = &[
    Column { heading: "VERDICT", cell: |one| at(one, "/verdict") },
    Column { heading: "NETWORK", cell: |one| at(one, "/network_name") },
    Column { heading: "DIRECTION", cell: |one| at(one, "/direction") },
    Column { heading: "SERVICE", cell: |one| at(one, "/service") },
    Column { heading: "PEERS", cell: |one| at(one, "/peer_names") },
    Column { heading: "DEVICES", cell: |one| at(one, "/devices") },
    Column { heading: "LAST SEEN", cell: |one| at(one, "/last_seen") },
    Column { heading: "SITE", cell: |one| at(one, "/site") },
    Column { heading: "CALL", cell: |one| at(one, "/id") },
];

const RULES: &[Column] = columns!("NUMBER" "/number", "RULE" "/entry", "LAST USED" "/last_used");

#[derive(Debug, Subcommand)]
pub(super) enum Verb {
    /// List the calls that the deployed rules have blocked
    #[command(after_help = "Example:\n  wardmesh policies blocked pumps --site south")]
    Blocked {
        /// Select the policy by name, or the patch by its advisory's ID
        name: String,
        /// List only this site [default: all]
        #[arg(long)]
        site: Option<String>,
    },
    /// List the rules with the time of their last use
    #[command(after_help = "Example:\n  wardmesh policies rules pumps --site south")]
    Rules {
        #[command(flatten)]
        policy: Chosen,
        /// Use only this site's traffic [default: all]
        #[arg(long)]
        site: Option<String>,
    },
    /// Propose the smallest revision that lets blocked traffic pass
    #[command(
        after_help = "Examples:\n  wardmesh policies allow fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX\n  \
        wardmesh policies allow --policy pumps --site south --call call_5feceb66"
    )]
    Allow {
        /// Select a policy-interruption or policy-violated finding by ID
        #[arg(required_unless_present = "call", conflicts_with = "call")]
        finding: Option<FindingName>,
        /// Select a row of 'policies blocked' instead
        #[arg(long, value_name = "ID", requires_all = ["policy", "site"])]
        call: Option<String>,
        /// Name the policy that blocked the call
        #[arg(long, value_name = "NAME", requires = "call")]
        policy: Option<String>,
        /// Name the site of the call
        #[arg(long, requires = "call")]
        site: Option<String>,
        #[command(flatten)]
        reason: Reason,
    },
}

impl Verb {
    pub(super) fn run(&self, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
        let client = access.client();
        match self {
            Self::Blocked { name, site } => {
                let policy = client.get(&path(name, ""), &[])?;
                let mut sites = show::items(&policy["sites"]).iter();
                let is_chosen = |one: &Value| site.as_ref().is_none_or(|own| one["site"] == *own);
                if !sites.any(|one| is_chosen(one) && one["deployed_revision"].is_number()) {
                    let remedy = "run 'wardmesh policies confirm' after loading its rules";
                    return Err(anyhow::anyhow!("'{name}' is not deployed: {remedy}").into());
                }
                let request = (&*path(name, "/blocked"), list::query([("site", site)]));
                list::print(access, request, Limit::ALL, BLOCKED, out)?;
                note(&format!(
                    "to let a row pass: wardmesh policies allow --policy '{name}' --site SITE --call CALL"
                ));
                Ok(())
            }
            Self::Rules { policy, site } => {
                let query = [policy.query(), list::query([("site", site)])].concat();
                list::print(access, (&path(&policy.name, "/rules"), query), Limit::ALL, RULES, out)
            }
            Self::Allow { finding: Some(finding), reason, .. } => {
                let target = format!("/api/v1/findings/{}/allow", finding.resolve(&client)?);
                let policy = client.post(&target, &json!({"reason": reason.text}))?;
                show::proposal(&policy, access.output, out)
            }
            Self::Allow { call, policy, site, reason, .. } => {
                let target = path(policy.as_deref().unwrap_or_default(), "/allow");
                let body = json!({"site": site, "call": call, "reason": reason.text});
                show::proposal(&client.post(&target, &body)?, access.output, out)
            }
        }
    }
}
