//! `wardmesh exceptions`: every reason why findings are not raised or not shown.

use clap::ArgGroup;

use crate::api::segment;
use crate::commands::prelude::*;
use crate::{list, resolve};

const PATH: &str = "/api/v1/exceptions";
const HOSTS_PATH: &str = "/api/v1/detection/hosts";
const ROLES: [&str; 8] = [
    "administration",
    "scanner",
    "monitoring",
    "proxy",
    "dhcp-server",
    "dns-server",
    "router",
    "pump-server",
];

fn or(one: &Value, member: &str, otherwise: &str) -> String {
    Some(at(one, member)).filter(|text| !text.is_empty()).unwrap_or_else(|| otherwise.to_owned())
}

const LIST: &[Column] = &[
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "STATUS", cell: |one| at(one, "/status") },
    Column { heading: "WHO", cell: |one| or(one, "/who", "(any)") },
    Column { heading: "WHAT", cell: |one| or(one, "/what", "(any)") },
    Column { heading: "TARGETS", cell: |one| or(one, "/targets", "(any)") },
    Column { heading: "SITE", cell: |one| or(one, "/site", "(all)") },
    Column { heading: "FROM", cell: |one| at(one, "/from") },
    Column { heading: "UNTIL", cell: |one| at(one, "/until") },
    Column { heading: "APPLIED", cell: |one| at(one, "/applied") },
    Column { heading: "REASON", cell: |one| at(one, "/reason") },
    Column { heading: "BY", cell: |one| at(one, "/by") },
    Column { heading: "HIDES", cell: |one| at(one, "/hidden") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh exceptions list\n  \
    wardmesh exceptions add --host 10.80.0.20 --role scanner --site stj --reason 'our scanner'")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List suppressions, expected behaviours, authorised hosts and approved vendors
    #[command(after_help = "Example:\n  wardmesh exceptions list --site stj")]
    List {
        /// Filter by site
        #[arg(long)]
        site: Option<String>,
        /// Include suppressions that have ended
        #[arg(long)]
        ended: bool,
    },
    /// Hide the findings that match all the given criteria, or give a host a role
    #[command(after_help = "Examples:\n  \
        wardmesh exceptions add --site stj --from 2027-01-30T22:00:00Z --until 2027-01-31T02:00:00Z --reason maintenance\n  \
        wardmesh exceptions add --target example.com --reason 'new endpoint agent'\n  \
        wardmesh exceptions add --host 10.80.0.20 --role scanner --site stj --reason 'our scanner'")]
    Add(Box<New>),
    /// End an exception of any kind
    #[command(
        after_help = "Example:\n  wardmesh exceptions end suppression-412 --reason 'the work is done'"
    )]
    End {
        /// Select the exception by ID, as shown by `exceptions list`
        id: String,
        /// Record this reason in the audit log
        #[arg(long, default_value = "")]
        reason: String,
    },
}

#[derive(clap::Args, Debug)]
#[command(group(ArgGroup::new("scope").required(true).multiple(true).args(["rule", "site", "host", "device", "target", "subject"])))]
struct New {
    /// Match findings raised by this rule
    #[arg(long)]
    rule: Option<String>,
    /// Match findings that involve only this site
    #[arg(long)]
    site: Option<String>,
    /// Match findings about hosts with this address or prefix; may be repeated
    #[arg(long, value_name = "ADDRESS")]
    host: Vec<String>,
    /// Match findings about only this device (ID, name, address or serial); needs --until
    #[arg(long, requires = "until", conflicts_with_all = ["host", "target", "from", "tz"])]
    device: Option<String>,
    /// Match findings about this domain, address or prefix as the target
    #[arg(long)]
    target: Option<String>,
    /// Match findings with this subject, such as a harmless indicator
    #[arg(long)]
    subject: Option<String>,
    /// Start at this time, such as 2027-01-30T22:00:00Z (default: now)
    #[arg(long, value_name = "TIME")]
    from: Option<String>,
    /// End at this time; optional with --target, or with --rule and --host
    #[arg(long, value_name = "TIME")]
    until: Option<String>,
    /// Read times without an offset, such as 2027-01-30T22:00, in this IANA time zone
    #[arg(long, value_name = "ZONE")]
    tz: Option<String>,
    /// Authorise the hosts for this job instead, until that is ended
    #[arg(long, value_parser = ROLES, requires = "host", conflicts_with_all = ["rule", "target", "subject", "from", "until", "tz", "preview"])]
    role: Option<String>,
    /// Record this reason in the audit log
    #[arg(long)]
    reason: String,
    /// Show what would be hidden now without changing anything
    #[arg(long)]
    preview: bool,
}

fn print(access: &Access, query: Query, out: &mut dyn Write) -> Result<(), Failure> {
    list::print(access, (PATH, query), Limit::ALL, LIST, out)
}

fn add(access: &Access, new: &New, out: &mut dyn Write) -> Result<(), Failure> {
    let New { rule, site, host, device, target, subject, from, until, tz, role, reason, preview } =
        new;
    let client = access.client();
    if role.is_some() {
        for address in host {
            client.post(
                HOSTS_PATH,
                &json!({"address": address, "role": role, "site": site, "reason": reason}),
            )?;
        }
        note("findings that were already raised stay open until you resolve them");
        return print(access, list::query([("site", site)]), out);
    }
    let mut body =
        json!({"rule": rule, "site": site, "subject": subject, "until": until, "reason": reason});
    let answer = if let Some(device) = device {
        // Only the route of suppressions takes a device. It answers with the bare number.
        body["device"] = resolve::device(&client, device)?.to_string().into();
        let mut answer = client.post(&format!("/api/v1/suppressions?preview={preview}"), &body)?;
        if let Some(number) = answer["id"].as_u64() {
            answer["id"] = format!("suppression-{number}").into();
        }
        answer
    } else {
        body["hosts"] = json!(host);
        body["target"] = json!(target);
        body["from"] = json!(from);
        body["tz"] = json!(tz);
        client.post(&format!("{PATH}?preview={preview}"), &body)?
    };
    match preview {
        true => Ok(output::thing(&answer, access.output, out)?),
        false => Ok(output::changed(
            &answer,
            &format!("Added exception {}.", at(&answer, "/id")),
            access.output,
            out,
        )?),
    }
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    match verb {
        Verb::List { site, ended } => print(
            access,
            list::query([("site", site), ("ended", &ended.then(|| ended.to_string()))]),
            out,
        ),
        Verb::Add(new) => add(access, new, out),
        Verb::End { id, reason } => {
            access
                .client()
                .post(&format!("{PATH}/{}/end", segment(id)), &json!({"reason": reason}))?;
            note(&format!("exception {id} has ended"));
            Ok(())
        }
    }
}
