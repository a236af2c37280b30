//! `wardmesh groups`: device groups that firewalls and NAC servers fetch.

use clap::ArgGroup;

use crate::commands::lists::{released_pair, terms_pair, zone_pair};
use crate::commands::prelude::*;
use crate::commands::segmentation::policies::Reason;
use crate::list;

const PATH: &str = "/api/v1/groups";

const LIST: &[Column] = &[
    Column { heading: "NAME", cell: |group| at(group, "/name") },
    Column { heading: "SITE", cell: |group| at(group, "/site") },
    Column { heading: "POLICY", cell: |group| at(group, "/policy") },
    Column { heading: "FILTER", cell: |group| at(group, "/filter") },
    Column { heading: "DEVICES", cell: |group| at(group, "/devices") },
    Column { heading: "JOINING", cell: |group| at(group, "/joining") },
    Column {
        heading: "LAST FETCHED",
        cell: |group| group["fetched_at"].as_str().unwrap_or("never").to_owned(),
    },
    Column { heading: "BY", cell: |group| at(group, "/fetched_by") },
    Column { heading: "TOKEN EXPIRES", cell: |group| at(group, "/until") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh groups create pumps --policy pumps --site north\n  \
    wardmesh groups create imaging --filter class:ct-scanner,mr-scanner\n  \
    wardmesh groups feed imaging --format ise")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List device groups and when each was last fetched
    #[command(after_help = "Example:\n  wardmesh groups list")]
    List,
    /// Create a device group, and a token that can read only its feed
    #[command(
        after_help = "Example:\n  wardmesh groups create pumps --policy pumps --site north",
        group(ArgGroup::new("source").required(true).args(["policy", "filter"]))
    )]
    Create {
        /// Name the group
        name: String,
        /// List the approved devices of this policy or patch
        #[arg(long, value_name = "NAME", requires = "site")]
        policy: Option<String>,
        /// List the devices that match these terms, or NAME=VALUE (repeatable)
        #[arg(long, value_name = "FILTER", allow_hyphen_values = true, value_parser = pair)]
        filter: Vec<(String, String)>,
        /// List only this site's devices [default: all]
        #[arg(long)]
        site: Option<String>,
        /// Let the token expire after this time [default: 365d]
        #[arg(long, value_name = "DURATION")]
        ttl: Option<String>,
        #[command(flatten)]
        reason: Reason,
    },
    /// Print a group's feed as a firewall or NAC server gets it
    #[command(after_help = "Example:\n  wardmesh groups feed pumps --format check-point")]
    Feed {
        /// Select the group by name
        name: String,
        /// Choose the list format
        #[arg(long, default_value = "pan-os", value_parser = ["pan-os", "fortigate", "macs", "check-point", "ise"])]
        format: String,
    },
    /// Extend or replace a group's token
    #[command(after_help = "Example:\n  wardmesh groups renew pumps --ttl 365d")]
    Renew {
        /// Select the group by name
        name: String,
        /// Let the token expire after this time [default: 365d]
        #[arg(long, value_name = "DURATION")]
        ttl: Option<String>,
        /// Issue a new token; the old one stays valid for seven days
        #[arg(long)]
        rotate: bool,
        #[command(flatten)]
        reason: Reason,
    },
    /// Delete a group and revoke its token
    #[command(after_help = "Example:\n  wardmesh groups remove pumps")]
    Remove {
        /// Select the group by name
        name: String,
    },
}

fn pair(text: &str) -> Result<(String, String), String> {
    let Some((name, value)) = released_pair(text) else { return Ok(terms_pair(text)?) };
    Ok((name.replace('-', "_"), value.to_owned()))
}

fn show(group: &Value, access: &Access, out: &mut dyn Write) -> Result<(), Failure> {
    output::thing(group, access.output, out)?;
    out.flush()?;
    if group["token"].is_string() {
        note(
            "note: the token is shown only now. Give it to the firewall as the password, with any user name.",
        );
    }
    Ok(())
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (client, path) =
        (access.client(), |name: &str, rest: &str| format!("{PATH}/{}{rest}", segment(name)));
    match verb {
        Verb::List => list::print_all(access, PATH, LIST, out),
        Verb::Create { name, policy, filter, site, ttl, reason } => {
            let filter = url::form_urlencoded::Serializer::new(String::new())
                .extend_pairs(filter)
                .extend_pairs(zone_pair(filter))
                .finish();
            let body = json!({"name": name, "policy": policy, "filter": filter, "site": site, "ttl": ttl, "reason": reason.text});
            show(&client.post(PATH, &body)?, access, out)
        }
        Verb::Renew { name, ttl, rotate, reason } => show(
            &client.post(
                &path(name, "/renew"),
                &json!({"ttl": ttl, "rotate": rotate, "reason": reason.text}),
            )?,
            access,
            out,
        ),
        Verb::Feed { name, format } => {
            let mut feed = Vec::new();
            client.download(&path(name, "/feed"), &[("format", format.clone())], &mut feed)?;
            Ok(out.write_all(&feed)?)
        }
        Verb::Remove { name } => client.delete(&path(name, ""), &[]).map(drop),
    }
}
