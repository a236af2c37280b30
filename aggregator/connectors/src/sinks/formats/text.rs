//! Messages as plain text, for mail and inside other formats.

use std::cmp::Reverse;

use serde_json::Value;
use wardmesh_detection::findings::{DEPENDENTS, Host, SOURCE_DEPENDENTS};
use wardmesh_domain::state::detection::changes::Transition;
use wardmesh_domain::state::detection::findings::Status;
use wardmesh_domain::state::detection::notices::ROW;
use wardmesh_domain::state::detection::steps::CHANGE;

use crate::sinks::message::{Kind, Message};

/// Messages that a mail shows in full. Each further one has its headline and link.
const DETAILED_MAX: usize = 50;

const CHAT_LINES_MAX: usize = 10;
const HOSTS_MAX: usize = 8;
const PORTS_MAX: usize = 16;
const FIELD_BYTES_MAX: usize = 600;

/// Room for every column of a row, whose cells have their own limit.
const ROW_BYTES_MAX: usize = 64 << 10;

/// Text without line breaks, control characters or bidirectional overrides. Cut text ends in an ellipsis.
pub fn line(text: &str, bytes_max: usize) -> String {
    let is_unsafe = |letter: char| {
        letter.is_control() || matches!(letter, '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
    };
    let mut line = text.replace(is_unsafe, " ");
    if line.len() > bytes_max {
        line.truncate(line.floor_char_boundary(bytes_max.saturating_sub(3)));
        line.push_str("...");
    }
    line
}

/// A JSON value without its punctuation.
pub(super) fn plain(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(plain).collect::<Vec<_>>().join(", "),
        Value::Object(members) => members
            .iter()
            .map(|(name, value)| format!("{name}: {}", plain(value)))
            .collect::<Vec<_>>()
            .join("; "),
        other => other.to_string(),
    }
}

fn host(host: &Host) -> String {
    let class = host.class.as_ref().map(|class| format!("{class} ")).unwrap_or_default();
    let attachment =
        host.attachment.as_ref().map(|place| format!(" on {place}")).unwrap_or_default();
    format!("{class}{}{attachment}", host.label())
}

fn hosts(all: &[Host], total: &Value) -> String {
    let named: Vec<_> = all.iter().take(HOSTS_MAX).map(host).collect();
    match total.as_u64().filter(|total| *total > named.len() as u64) {
        Some(total) => format!("{total}, including {}", named.join(", ")),
        None => named.join(", "),
    }
}

fn ports(value: &Value) -> String {
    match value.as_array() {
        Some(all) if all.len() > PORTS_MAX => {
            let named: Vec<String> = all.iter().take(PORTS_MAX).map(plain).collect();
            format!("{} and at least {} more", named.join(", "), all.len() - PORTS_MAX)
        }
        _ => plain(value),
    }
}

pub(super) fn headline(message: &Message) -> String {
    let prefix = match message.kind {
        Kind::Finding(Transition::Resolved) => "Resolved: ",
        Kind::Finding(Transition::Reopened) => "Reopened: ",
        Kind::Finding(Transition::Escalated) => "Escalated: ",
        _ => "",
    };
    let title = message.heading.as_ref().unwrap_or(&message.title);
    if let Kind::Notice(occasion) = message.kind
        && occasion.as_str().starts_with("work.")
    {
        // Work has a due date. A severity beside it would contradict its urgency.
        return line(title, 300);
    }
    // A flaw's severity is its CVSS rating, and people need to know when to act.
    let rank = message.facts["urgency"].as_str().unwrap_or(message.severity.as_str());
    format!("[{}] {prefix}{}", rank.to_uppercase(), line(title, 300))
}

/// The labelled lines below a headline, without the link.
pub(super) fn fields(message: &Message) -> Vec<(String, String)> {
    let facts = &message.facts;
    // The story has the dependents.
    let detail = facts["detail"].as_object().cloned().unwrap_or_default().into_iter();
    let detail =
        detail.filter(|(name, _)| ![DEPENDENTS, SOURCE_DEPENDENTS].contains(&name.as_str()));
    let all = [
        ("Change", plain(&facts["change"])),
        ("Progress", plain(&facts["progress"])),
        ("Owner", plain(&facts["owner"])),
        ("Due", plain(&facts["due"])),
        (
            "Ticket",
            format!("{} {}", plain(&facts["ticket"]), plain(&facts["ticket_url"]))
                .trim()
                .to_owned(),
        ),
        ("Summary", plain(&facts["summary"])),
        ("Coverage", plain(&facts["coverage"])),
        ("Site", message.site_names.join(", ")),
        ("Device", hosts(&message.devices, &facts["device_count"])),
        ("First step", message.first_step.clone()),
        ("Patient safety", message.patient_safety.clone()),
        ("Peer", message.finding.peer.as_ref().map(host).unwrap_or_default()),
        ("Port", ports(&facts["ports"])),
        (
            "Medical devices reached",
            hosts(&message.finding.medical_reached, &facts["medical_reached_count"]),
        ),
        ("Technique", plain(&facts["techniques"])),
        ("Advisory", plain(&facts["advisory_title"])),
        ("Vulnerabilities", plain(&facts["cves"])),
        ("Known exploited", if facts["known_exploited"] == true { "yes" } else { "" }.to_owned()),
        (
            "Urgency",
            facts["urgency"].as_str().map_or_else(String::new, |urgency| {
                format!("{urgency}, within {} days", facts["days"])
            }),
        ),
        ("Remedy", plain(&facts["remedy"])),
        ("Last seen", plain(&facts["last_seen"])),
        ("Detail", plain(&Value::from_iter(detail))),
    ];
    let all = message
        .finding
        .story()
        .into_iter()
        .chain(all.map(|(label, text)| (label.to_owned(), text)));
    let given = all.filter(|(_, text)| !text.is_empty());
    given.map(|(label, text)| (label, line(&text, FIELD_BYTES_MAX))).collect()
}

pub(super) fn body(message: &Message) -> String {
    fields(message).iter().map(|(label, text)| format!("{label}: {text}\n")).collect()
}

/// The first lines of a daily digest, for chat.
pub(super) fn first_changes(message: &Message) -> impl Iterator<Item = String> {
    let facts = message.facts.as_object().into_iter().flatten();
    let changes =
        facts.filter(|(name, _)| name.split_once('.').is_some_and(|(list, _)| list == CHANGE));
    changes.take(CHAT_LINES_MAX).map(|(_, title)| line(&format!("- {}", plain(title)), 200))
}

/// The whole lists, which only mail has: a daily digest, and the rows that entered a view.
fn lists(message: &Message) -> String {
    let facts = message.facts.as_object().into_iter().flatten();
    let changes = facts.filter_map(|(name, title)| {
        let bytes_max = match name.split_once('.')?.0 {
            CHANGE => FIELD_BYTES_MAX,
            ROW => ROW_BYTES_MAX,
            _ => return None,
        };
        Some(line(&format!("- {}", plain(title)), bytes_max))
    });
    changes.map(|text| text + "\n").collect()
}

/// The latest message about each subject, the most urgent first.
pub(super) fn by_urgency(batch: &[Message]) -> Vec<&Message> {
    let mut seen = std::collections::BTreeSet::new();
    let mut latest: Vec<_> =
        batch.iter().rev().filter(|message| seen.insert(&message.id)).collect();
    latest.sort_by_key(|one| {
        (one.status == Some(Status::Resolved), Reverse(one.severity), one.sequence)
    });
    latest
}

pub(in crate::sinks) fn subject(batch: &[Message]) -> String {
    let all = by_urgency(batch);
    let first = all.first().map(|first| line(&headline(first), 180)).unwrap_or_default();
    match all.len() {
        ..=1 => format!("Wardmesh {first}"),
        count => format!("Wardmesh {first} (and {} more)", count - 1),
    }
}

pub(in crate::sinks) fn digest(batch: &[Message]) -> String {
    let section = |(place, message): (usize, &Message)| {
        let body =
            if place < DETAILED_MAX { body(message) + &lists(message) } else { String::new() };
        format!("{}\n{body}Link: {}\n\n", headline(message), message.link)
    };
    by_urgency(batch).into_iter().enumerate().map(section).collect()
}
