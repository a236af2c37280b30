//! `wardmesh policies`: learn, edit, prove and export segmentation policies.

use std::net::IpAddr;

use clap::ArgGroup;

use crate::commands::prelude::*;
use crate::list;
use crate::resolve::FindingName;

mod blocked;
mod edit;
mod export;
mod review;
pub(crate) mod rollout;
pub(crate) mod show;

/// Learn, simulate, approve and export segmentation policies
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh policies learn wards --site south --network 10.1.4.0/23\n  \
    wardmesh policies simulate wards\n  \
    wardmesh policies export wards --site south --format nftables\n  \
    wardmesh list findings --filter rule:policy-violated")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List policies, virtual patches and blocks
    #[command(
        after_help = "Examples:\n  wardmesh policies list\n  wardmesh policies list --peer pacs-1"
    )]
    List {
        /// List only those that name this device as a peer, and must change with its address
        #[arg(long, value_name = "DEVICE")]
        peer: Option<String>,
    },
    /// Learn a draft from recorded traffic
    #[command(
        after_help = "Examples:\n  wardmesh policies learn wards --site south --network 10.1.4.0/23 --except 10.1.4.200\n  \
        wardmesh policies learn pumps --class infusion-pump --level boundary",
        group(ArgGroup::new("applies").required(true).multiple(true).args(["class", "vendor", "model", "network"]))
    )]
    Learn {
        /// Name the policy; an existing one gets a new revision
        name: String,
        #[command(flatten)]
        selector: Selector,
        /// Cover every device in these prefixes instead, whatever its address or class
        #[arg(long, value_name = "PREFIX", value_delimiter = ',', requires = "site", conflicts_with_all = ["class", "vendor", "model"])]
        network: Vec<String>,
        /// Leave these addresses or prefixes of the networks uncovered
        #[arg(long, value_name = "PREFIX", value_delimiter = ',', requires = "network")]
        except: Vec<String>,
        /// Choose how much passes beside the learned services
        #[arg(long, value_parser = ["contain", "boundary", "peers", "services"], default_value = "contain")]
        level: String,
        #[command(flatten)]
        period: Period,
        #[command(flatten)]
        reason: Reason,
    },
    #[command(flatten)]
    Rollout(rollout::Verb),
    #[command(flatten)]
    Review(review::Verb),
    #[command(flatten)]
    Blocked(blocked::Verb),
    #[command(flatten)]
    Edit(edit::Verb),
    /// Propose a virtual patch: rules that let only known peers reach the devices that an advisory affects
    #[command(after_help = "Example:\n  wardmesh policies patch ICSMA-22-174-01 --site north")]
    Patch(super::patches::Create),
    /// Test a virtual patch offline with the installed Suricata
    #[command(
        after_help = "Example:\n  wardmesh policies verify ICSMA-22-174-01 --site north --capture ward.pcap"
    )]
    Verify(super::patches::verify::Verify),
    /// Export all policies and patches of a VLAN or device as one set of rules
    #[command(
        after_help = "Examples:\n  wardmesh policies combine --site north --vlan 20 --format cisco-acl --precede --enforce\n  \
        wardmesh policies combine --site north --device 10.1.4.21 --format ise-dacl"
    )]
    Combine(export::Combine),
    /// Propose a time-limited block of a finding's offender, or of an incident's acting hosts
    #[command(
        after_help = "Example:\n  wardmesh policies block fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX --for 4h"
    )]
    Block {
        /// Select the finding by ID
        finding: FindingName,
        /// End the block after this time, at most 30d
        #[arg(long = "for", value_name = "DURATION", default_value = "24h")]
        duration: String,
        /// Block this address instead, or beside those blocked already; needed if it is shared or care depends on it
        #[arg(long, value_name = "IP")]
        peer: Option<IpAddr>,
        #[command(flatten)]
        reason: Reason,
    },
    /// Show or change the hosts that no policy blocks at a site
    #[command(
        after_help = "Example:\n  wardmesh policies do-not-block --site north --add 10.1.0.40"
    )]
    DoNotBlock {
        /// Select the site by ID
        #[arg(long)]
        site: String,
        /// Add addresses or prefixes
        #[arg(long, value_name = "PREFIX", value_delimiter = ',')]
        add: Vec<String>,
        /// Remove addresses or prefixes
        #[arg(long, value_name = "PREFIX", value_delimiter = ',')]
        remove: Vec<String>,
        #[command(flatten)]
        reason: Reason,
    },
}

#[derive(clap::Args, Debug)]
struct Selector {
    /// Apply to devices of this class, such as infusion-pump
    #[arg(long)]
    class: Option<String>,
    /// Apply to devices from this vendor
    #[arg(long)]
    vendor: Option<String>,
    /// Apply to devices of this model
    #[arg(long)]
    model: Option<String>,
}

impl Selector {
    fn body(&self, reason: &Reason) -> Value {
        json!({"class": self.class, "vendor": self.vendor, "model": self.model, "reason": reason.text})
    }
}

#[derive(clap::Args, Debug)]
pub(crate) struct Period {
    /// Use only this site [default: all]
    #[arg(long)]
    site: Option<String>,
    /// Use traffic from this time, RFC 3339 or such as -14d [default: all history]
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
    /// Use traffic before this time
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    until: Option<String>,
}

impl Period {
    pub(crate) fn added_to(&self, mut body: Value) -> Value {
        for (name, value) in [("site", &self.site), ("since", &self.since), ("until", &self.until)]
        {
            body[name] = json!(value);
        }
        body
    }
}

#[derive(clap::Args, Debug)]
pub(crate) struct Reason {
    /// Record this reason in the audit log
    #[arg(long = "reason", value_name = "REASON", default_value = "")]
    pub(crate) text: String,
}

/// The URL path of a policy, followed by `rest`.
pub(crate) fn path(name: &str, rest: &str) -> String {
    format!("/api/v1/policies/{}{rest}", segment(name))
}

/// Runs the command.
///
/// # Errors
/// A file cannot be read, the request fails, or the output cannot be written.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::List { peer: None } => {
            list::print_all(access, "/api/v1/policies", show::POLICIES, out)
        }
        Verb::List { peer: Some(peer) } => {
            let device = access.client().get(&format!("/api/v1/devices/{}", segment(peer)), &[])?;
            let named = access
                .client()
                .pages("/api/v1/policies", vec![("peer", at(&device, "/id"))], usize::MAX)
                .collect_items()?;
            list::print_rows((access.output, show::POLICIES), list::Limit::ALL, named.items, out)
        }
        Verb::Rollout(verb) => verb.run(access, out),
        Verb::Review(verb) => verb.run(access, out),
        Verb::Blocked(verb) => verb.run(access, out),
        Verb::Combine(combine) => combine.run(&access.client(), out),
        Verb::Edit(verb) => verb.run(access, out),
        Verb::Learn { name, selector, network, except, level, period, reason } => {
            let mut body = period.added_to(selector.body(reason));
            body["level"] = json!(level);
            body["networks"] = json!(network);
            body["except"] = json!(except);
            let policy = access.client().post(&path(name, "/learn"), &body)?;
            show::proposal(&policy, access.output, out)
        }
        Verb::Patch(create) => create.run(access, out),
        Verb::Verify(verify) => verify.run(access, out),
        Verb::Block { finding, duration, peer, reason } => {
            let finding = finding.resolve(&access.client())?;
            let body = json!({"duration": duration, "peer": peer, "reason": reason.text});
            show::proposal(
                &access.client().post(&format!("/api/v1/findings/{finding}/block"), &body)?,
                access.output,
                out,
            )
        }
        Verb::DoNotBlock { site, add, remove, reason } => {
            let path = format!("/api/v1/sites/{}/do-not-block", segment(site));
            let list = match add.is_empty() && remove.is_empty() {
                true => access.client().get(&path, &[])?,
                false => access
                    .client()
                    .post(&path, &json!({"add": add, "remove": remove, "reason": reason.text}))?,
            };
            Ok(output::thing(&list, access.output, out)?)
        }
    }
}
