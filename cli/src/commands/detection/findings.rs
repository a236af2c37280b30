//! `wardmesh findings`: shows and triages findings.

use clap::ArgGroup;
use wardmesh_common::id::FindingId;
use wardmesh_common::text::visible;

use crate::commands::prelude::*;
use crate::list::{self, repeated};
use crate::resolve::FindingName;

mod export;
mod tail;

mod show;
mod triage;

use triage::Change;

pub(crate) const ONLY_WATCHED: &str =
    "note: only watched behaviours raise findings; `wardmesh detection coverage` lists them";

/// Triage findings such as attacks, baseline deviations and policy violations
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh list findings\n  \
    wardmesh findings get fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX\n  \
    wardmesh findings set fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX --status resolved --note 'moved on purpose'")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// Show a finding's source, ports, devices, evidence and notes
    #[command(after_help = "Examples:\n  wardmesh findings get fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX\n  \
        wardmesh findings get fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX -o json | jq -r '.devices[]'")]
    Get {
        /// Select the finding by ID, as shown by `list findings`
        id: FindingName,
    },
    /// Explain a finding, with first response steps and actions to avoid
    #[command(after_help = "Example:\n  wardmesh findings explain fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX")]
    Explain {
        /// Select the finding by ID, as shown by `list findings`
        id: FindingName,
    },
    /// List every device that a finding affects or that its source reached
    #[command(
        after_help = "Example:\n  wardmesh findings devices fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX -o csv"
    )]
    Devices {
        /// Select the finding by ID, as shown by `list findings`
        id: FindingName,
        /// Filter by the device's part in the finding
        #[arg(long, value_parser = ["affected", "reached"])]
        role: Option<String>,
        #[command(flatten)]
        limit: Limit,
    },
    /// Acknowledge one or more findings
    #[command(
        after_help = "Example:\n  wardmesh findings ack --rule legacy-protocol --site a --assignee biomed"
    )]
    Ack(Change),
    /// Resolve one or more findings
    #[command(
        after_help = "Example:\n  wardmesh findings resolve --rule identity-moved --note 'shared pool'"
    )]
    Resolve(Change),
    /// Mark a finding's behaviour as expected for its source and targets, and resolve it
    #[command(
        after_help = "Example:\n  wardmesh findings expect fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX --reason 'new jump host'"
    )]
    Expect {
        /// Select the finding by ID, as shown by `list findings`
        id: FindingName,
        /// Record this reason in the audit log
        #[arg(long)]
        reason: String,
    },
    /// Add a note to a finding's thread
    #[command(
        after_help = "Example:\n  wardmesh findings note fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX 'called ward 7'"
    )]
    Note {
        /// Select the finding by ID, as shown by `list findings`
        id: FindingName,
        /// Add this text; do not include patient names
        #[arg(value_parser = clap::builder::NonEmptyStringValueParser::new())]
        text: String,
    },
    /// Set the status or assignee of one or more findings, or add a note
    #[command(after_help = "Examples:\n  \
        wardmesh findings set fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX --status ack --assignee biomed\n  \
        wardmesh findings set fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX --status resolved --note 'cable swapped'\n  \
        wardmesh findings set --rule host-scan --site a --status in_progress\n\n\
        Resolving a campaign or an incident also resolves its open and acknowledged parts.")]
    #[command(group(ArgGroup::new("values").required(true).multiple(true).args(["status", "assignee", "note"])))]
    Set {
        /// Set the status: open, ack, in_progress, suppressed or resolved
        #[arg(long)]
        status: Option<String>,
        #[command(flatten)]
        change: Change,
    },
    /// Follow new and changed findings
    Tail(tail::Args),
    /// Export a campaign or another finding as STIX 2.1
    Export(export::Args),
}

/// A guide's members in the order in which they are needed.
const SECTIONS: &[(&str, &str)] = &[
    ("WHAT HAPPENED", "what"),
    ("WHY IT MATTERS", "why"),
    ("PATIENTS", "patient_safety"),
    ("DO NOT", "do_not"),
    ("FIRST", "first"),
    ("CALL", "call"),
    ("CONTAIN IT", "containment"),
    ("THE WAY BACK", "way_back"),
    ("IT MAY BE HARMLESS", "false_positives"),
    ("IT IS OVER WHEN", "verify"),
    ("READ MORE", "references"),
];

/// The filters of bulk triage.
#[derive(clap::Args, Debug)]
struct Selection {
    /// Filter by terms, such as 'severity:>=high -rule:host-scan'; see 'list --fields'
    #[arg(long, value_name = "TERMS", allow_hyphen_values = true)]
    filter: Vec<String>,
    /// Filter by site (repeatable)
    #[arg(long)]
    site: Vec<String>,
    /// Filter by device ID, name, IP or MAC address (repeatable)
    #[arg(long)]
    device: Vec<String>,
    /// Filter by severity: informational, low, medium, high or critical (repeatable)
    #[arg(long)]
    severity: Vec<String>,
    /// Filter by detection rule, such as host-scan (repeatable)
    #[arg(long)]
    rule: Vec<String>,
    /// Select findings raised or seen since this time (2026-01-05T08:00:00Z or -24h)
    #[arg(long, value_name = "TIME", allow_hyphen_values = true)]
    since: Option<String>,
}

impl Selection {
    fn query(&self) -> Query {
        let mut query = list::query([("since", &self.since)]);
        query.extend(crate::commands::lists::terms_query(&self.filter, None));
        query.extend(repeated("site", &self.site));
        query.extend(repeated("device", &self.device));
        query.extend(repeated("severity", &self.severity));
        query.extend(repeated("rule", &self.rule));
        query
    }
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    let whole = |id: &FindingName| id.resolve(&access.client());
    match &args.verb {
        Verb::Get { id } => {
            let path = format!("/api/v1/findings/{}", whole(id)?);
            let finding = access.client().get(&path, &[])?;
            show::finding(&finding, access.output, out)?;
            if let Some(role) =
                finding["offered_role"].as_str().filter(|_| access.output == Format::Table)
            {
                let (host, site) = (at(&finding, "/source/ip"), at(&finding, "/sites/0"));
                note(&format!(
                    "if this is your own {role} host: wardmesh exceptions add --host {host} --role {role} --site {site} --reason TEXT"
                ));
            }
            Ok(())
        }
        Verb::Tail(tail) => tail::run(access, tail, out),
        Verb::Export(export) => export::run(access, export, out),
        Verb::Explain { id } => explain(access, whole(id)?, out),
        Verb::Devices { id, role, limit } => {
            let (path, query) =
                (format!("/api/v1/findings/{}/devices", whole(id)?), list::query([("role", role)]));
            list::print(access, (&path, query), *limit, show::DEVICES, out)
        }
        Verb::Expect { id, reason } => {
            access.client().post(
                &format!("/api/v1/findings/{}/expect", whole(id)?),
                &json!({"reason": reason}),
            )?;
            note(
                "marked as expected and resolved; `wardmesh exceptions list` shows all such decisions",
            );
            Ok(())
        }
        Verb::Ack(change) => change.run(access, Some("ack"), out),
        Verb::Resolve(change) => change.run(access, Some("resolved"), out),
        Verb::Note { id, text } => {
            triage::change_one(access, whole(id)?, None, &json!({"note": text}), out)
        }
        Verb::Set { status, change } => change.run(access, status.as_deref(), out),
    }
}

/// Gives a row of `/lists/findings` the short ID and the title that a table shows.
pub(crate) fn shorten_row(row: &mut Value) {
    row["cells"]["id"] = short_id(row).into();
    if row["finding"].is_object() {
        row["cells"]["title"] = title(&row["finding"]).into();
    }
}

fn short_id(finding: &Value) -> String {
    let id = at(finding, "/id");
    id.get(id.len().saturating_sub(crate::resolve::SHORT_ID_LENGTH)..).unwrap_or(&id).to_owned()
}

/// The title, and for a device that was only reached, whether it answered.
fn title(finding: &Value) -> String {
    let part = match finding["involvement"].as_str() {
        Some("answered") => "Reached, and answered: ",
        Some("reached") => "Reached, and did not answer: ",
        _ => "",
    };
    format!("{part}{}", wardmesh_console::finding_title(finding))
}

/// The finding in one sentence, and the guide of its rule.
fn explain(access: &Access, id: FindingId, out: &mut dyn Write) -> Result<(), Failure> {
    let client = access.client();
    let finding = client.get(&format!("/api/v1/findings/{id}"), &[])?;
    let rule = finding["rule"].as_str().unwrap_or_default();
    let guide = client.get(&format!("/api/v1/guides/{}", segment(rule)), &[])?;
    if access.output != Format::Table {
        return Ok(output::thing(&guide, access.output, out)?);
    }
    writeln!(out, "{}", visible(&title(&finding)))?;
    show::facts(&finding, out)?;
    write_guide(&guide, out)
}

pub(crate) fn write_guide(guide: &Value, out: &mut dyn Write) -> Result<(), Failure> {
    for (heading, member) in SECTIONS {
        let lines = match &guide[*member] {
            Value::Array(lines) => lines.iter().map(output::text).collect(),
            text => vec![output::text(text)],
        };
        if !lines.is_empty() {
            writeln!(out, "\n{heading}")?;
            lines.iter().try_for_each(|line| writeln!(out, "  {}", visible(line)))?;
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use clap::Parser;
    use serde_json::json;

    use super::*;
    use crate::failure::Exit;
    use crate::testing::Fake;

    #[derive(Debug, Parser)]
    struct Line {
        #[command(flatten)]
        args: Args,
    }

    const ID: &str = "fnd_01JGZ8K3M5N7P9Q1R3S5T7V9WX";

    fn line(server: &str, words: &[&str]) -> Line {
        let words = [&["findings", "set", ID], words, &["--server", server]].concat();
        Line::try_parse_from(words).unwrap()
    }

    #[test]
    fn sets_what_is_given_on_the_revision_that_it_read() {
        let server = Fake::serve(|line, _| {
            assert!(
                line.ends_with(ID) || line.contains("consistency") || line.ends_with("/owners"),
                "{line}"
            );
            (200, json!({"id": ID, "revision": 4}).to_string())
        });
        let words = ["--status", "resolved", "--note", ""];
        run(&line(&server.url, &words).args, &mut Vec::new()).unwrap();
        let requests = server.requests();
        assert_eq!(requests.len(), 2);
        let patch = requests.last().unwrap();
        assert!(patch.starts_with("PATCH /api/v1/findings/fnd_"), "{patch}");
        assert!(patch.to_ascii_lowercase().contains("if-match: \"4\""), "{patch}");
        assert!(patch.ends_with("{\"status\":\"resolved\",\"note\":null}"), "{patch}");
        run(&line(&server.url, &["--assignee", "x", "--revision", "3"]).args, &mut Vec::new())
            .unwrap();
        let mut requests = server.requests();
        requests.retain(|request| request.contains(ID));
        assert!(requests.last().unwrap().contains("\"3\""), "without reading it");
        assert_eq!(requests.len(), 3);
    }

    #[test]
    fn what_changed_in_between_is_a_conflict() {
        let server = Fake::serve(|_, _| {
            (412, json!({"title": "It was changed", "code": "stale"}).to_string())
        });
        let words = ["--status", "ack", "--revision", "1"];
        let failure = run(&line(&server.url, &words).args, &mut Vec::new()).unwrap_err();
        assert_eq!(failure.exit(), Exit::Conflict);
    }

    #[test]
    fn something_must_be_given() {
        assert!(Line::try_parse_from(["findings", "set", ID]).is_err());
    }
}
