//! `wardmesh sinks`: the destinations of notifications.

use std::path::PathBuf;

use clap::builder::PossibleValuesParser;
use serde::Serialize;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::sinks::{Format as Encoding, SinkType, Topic};

use crate::commands::prelude::*;
use crate::{input, list};

const PATH: &str = "/api/v1/sinks";

const LIST: &[Column] = &[
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "TYPE", cell: |one| at(one, "/type") },
    Column { heading: "STATUS", cell: |one| at(one, "/status") },
    Column { heading: "SENT", cell: |one| at(one, "/delivered") },
    Column { heading: "BACKLOG", cell: |one| at(one, "/backlog") },
    Column { heading: "URL", cell: |one| at(one, "/url") },
    Column { heading: "ERROR", cell: |one| at(one, "/error") },
    Column { heading: "FORMAT", cell: |one| at(one, "/format") },
    Column { heading: "SEVERITY", cell: |one| at(one, "/min_severity") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "MISSED", cell: |one| at(one, "/missed") },
];

#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh sinks add siem --type syslog --url tls://siem.example.org\n  \
    wardmesh sinks test siem\n  \
    wardmesh sinks list")]
pub(crate) struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Add a destination for findings, new exposures or audit entries
    #[command(after_help = "Examples:\n  \
        wardmesh sinks add siem --type syslog --url tls://siem.example.org --format cef\n  \
        wardmesh sinks add soar --type webhook --url https://soar.example.org/in --secret-file soar\n  \
        wardmesh sinks add chat --type webhook --format slack --url-file slack --min-severity high\n  \
        wardmesh sinks add biomed --type email --url smtp://mail.example.org --to biomed@example.org\n\n\
        --secret-file and --url-file name a file in the secrets directory of every node:\n\
        DIR/sink-secrets under 'wardmesh serve', and otherwise 'delivery.secrets'.")]
    Add(Box<Add>),
    /// List sinks with their backlog and latest error
    #[command(after_help = "Example:\n  wardmesh sinks list")]
    List,
    /// Send a test message and report whether the receiver accepted it
    #[command(after_help = "Example:\n  wardmesh sinks test siem")]
    Test {
        /// Select the sink by name
        name: String,
    },
    /// Remove a sink and drop its backlog
    #[command(after_help = "Example:\n  wardmesh sinks remove siem")]
    Remove {
        /// Select the sink by name
        name: String,
    },
}

/// Serialises as the request's body.
#[derive(clap::Args, Debug, Serialize)]
struct Add {
    /// Name the sink
    name: String,
    /// Use this protocol
    #[arg(long = "type", value_name = "TYPE", value_parser = words(SinkType::ALL, SinkType::as_str))]
    #[serde(rename = "type")]
    kind: String,
    /// Send to this URL: http(s)://, smtp(s)://, or tls://, tcp://, udp:// for syslog
    #[arg(long, required_unless_present = "url_file", conflicts_with = "url_file")]
    url: Option<String>,
    /// Read a secret URL, such as Slack's or Teams', from this file on the nodes
    #[arg(long, value_name = "NAME")]
    url_file: Option<String>,
    /// Encode messages in this format [default: json; cef for syslog; text for email]
    #[arg(long, value_parser = words(Encoding::ALL, Encoding::as_str))]
    format: Option<String>,
    /// Omit less severe findings and exposures
    #[arg(long, value_name = "SEVERITY", value_parser = Severity::ALL.map(Severity::as_str))]
    min_severity: Option<String>,
    /// Send only this site's part of findings and exposures (repeatable)
    #[arg(long = "site", value_name = "SITE", value_delimiter = ',')]
    sites: Vec<String>,
    /// Send this topic (repeatable) [default: findings,exposures]
    #[arg(long = "topic", value_name = "TOPIC", value_delimiter = ',', value_parser = words(Topic::ALL, Topic::as_str))]
    topics: Vec<String>,
    /// Read the signing key, token or password from this file on the nodes
    #[arg(long, value_name = "NAME")]
    secret_file: Option<String>,
    /// Also trust the certificate authorities in this local PEM file for the receiver
    #[arg(long, value_name = "FILE")]
    #[serde(skip)]
    receiver_ca: Option<PathBuf>,
    /// Also send the past changes that the cluster retains
    #[arg(long)]
    backfill: bool,
    /// Replace all settings of an existing sink and keep its backlog
    #[arg(long)]
    replace: bool,
    /// Send to this address (repeatable)
    #[arg(long, value_name = "ADDRESS", value_delimiter = ',', help_heading = "E-mail")]
    to: Vec<String>,
    /// Send from this address [default: wardmesh at the first recipient's domain]
    #[arg(long, value_name = "ADDRESS", help_heading = "E-mail")]
    from: Option<String>,
    /// Log in as this user, with the password in --secret-file
    #[arg(long, help_heading = "E-mail")]
    username: Option<String>,
}

fn words<T: Copy>(all: &[T], word: fn(T) -> &'static str) -> PossibleValuesParser {
    PossibleValuesParser::new(all.iter().copied().map(word))
}

pub(crate) fn run(Args { verb, access }: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let (answer, summary) = match verb {
        Verb::List => return list::print_all(access, PATH, LIST, out),
        Verb::Add(add) => {
            let mut body = json!(add);
            body["ca"] = add.receiver_ca.as_deref().map(input::text).transpose()?.into();
            let answer = access.client().post(PATH, &body)?;
            if add.url.is_some() && matches!(add.format.as_deref(), Some("slack" | "teams")) {
                note("note: --url is stored in backups; use --url-file if this URL is a secret");
            }
            (answer, format!("Added sink {0}. Check it with 'wardmesh sinks test {0}'.", add.name))
        }
        Verb::Test { name } => {
            let answer =
                access.client().post(&format!("{PATH}/{}/test", segment(name)), &json!({}))?;
            let summary = format!("Sent a test message to sink {name}. {}", at(&answer, "/note"));
            (answer, summary.trim_end().to_owned())
        }
        Verb::Remove { name } => {
            access.client().delete(&format!("{PATH}/{}", segment(name)), &[])?;
            (json!({"name": name, "removed": true}), format!("Removed sink {name}."))
        }
    };
    match access.output {
        Format::Table => Ok(writeln!(out, "{summary}")?),
        format => Ok(output::thing(&answer, format, out)?),
    }
}
