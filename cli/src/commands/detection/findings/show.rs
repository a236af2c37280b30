//! A finding on one screen.

use std::io;

use wardmesh_common::text::visible;

use crate::commands::prelude::*;

/// The first [`HOST`] columns fit any host of a finding.
pub(super) const DEVICES: &[Column] = &[
    Column { heading: "DEVICE", cell: |host| at(host, "/device") },
    Column { heading: "NAME", cell: |host| at(host, "/name") },
    Column { heading: "IP", cell: |host| at(host, "/ip") },
    Column { heading: "MAC", cell: |host| at(host, "/mac") },
    Column { heading: "CLASS", cell: |host| at(host, "/class") },
    Column { heading: "ROLE", cell: |host| at(host, "/part") },
    Column {
        heading: "DETAIL",
        cell: |host| {
            if host["answered"] == true { "answered".to_owned() } else { at(host, "/detail") }
        },
    },
    Column { heading: "LAST SEEN", cell: |host| at(host, "/last_seen") },
];
const HOST: usize = 5;

const TIMELINE: &[Column] = &[
    Column { heading: "BEGAN", cell: |step| at(step, "/at") },
    Column { heading: "FINDING", cell: |step| at(step, "/finding") },
    Column { heading: "SEVERITY", cell: |step| at(step, "/severity") },
    Column { heading: "STEP", cell: |step| at(step, "/summary") },
];

const CONNECTIONS: &[Column] = &[
    Column { heading: "START", cell: |one| at(one, "/start") },
    Column { heading: "CLIENT", cell: |one| at(one, "/client") },
    Column { heading: "SERVER", cell: |one| at(one, "/server") },
    Column { heading: "COMMUNITY ID", cell: |one| at(one, "/community_id") },
];

/// Rows of each table of devices.
const ROWS_MAX: usize = 12;

/// The members that a terminal shows, in order.
const SUMMARY: &[&str] = &[
    "id",
    "title",
    "rule",
    "severity",
    "status",
    "suppression",
    "assignee",
    "source",
    "peer",
    "ports",
    "protocol",
    "techniques",
    "sites",
    "subject",
    "count",
    "first_seen",
    "last_seen",
    "raised_at",
    "detail",
    "evidence",
    "packet_link",
    "linked",
    "revision",
    "updated_by",
];

/// The members that lead an explanation.
const FACTS: &[&str] = &["source", "peer", "ports", "techniques"];

pub(super) fn finding(finding: &Value, format: Format, out: &mut dyn Write) -> io::Result<()> {
    if format != Format::Table {
        return output::thing(finding, format, out);
    }
    summary(finding, SUMMARY, out)?;
    if let connections @ [_, ..] = items(&finding["connections"]) {
        writeln!(out, "\nCONNECTIONS")?;
        Table::of(CONNECTIONS.iter(), connections).write(out)?;
    }
    if let notes @ [_, ..] = items(&finding["notes"]) {
        writeln!(out, "\nNOTES")?;
        for note in notes {
            let line = ["/number", "/at", "/by", "/text"].map(|member| at(note, member)).join("  ");
            writeln!(out, "{}", visible(&line))?;
        }
    }
    Ok(())
}

/// Prints a finding's source, ports, technique and devices.
pub(super) fn facts(finding: &Value, out: &mut dyn Write) -> io::Result<()> {
    summary(finding, FACTS, out)
}

fn summary(finding: &Value, members: &[&str], out: &mut dyn Write) -> io::Result<()> {
    for member in members {
        let (value, transport) = (&finding[*member], at(finding, "/transport"));
        let text = match *member {
            "subject" | "revision" => continue,
            "title" => wardmesh_console::finding_title(finding),
            "source" | "peer" => {
                let parts = ["/name", "/ip", "/mac", "/class", "/device", "/attachment"]
                    .map(|part| at(value, part));
                parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("  ")
            }
            "ports" if !items(value).is_empty() => format!("{transport} {}", output::text(value)),
            "detail" => {
                let others = value.as_object().into_iter().flatten().filter(|(key, _)| {
                    !matches!(key.as_str(), "evidence" | "normal") && !key.ends_with("dependents")
                });
                output::text(&Value::Object(
                    others.map(|(key, text)| (key.clone(), text.clone())).collect(),
                ))
            }
            _ => output::text(value),
        };
        if !text.is_empty() {
            writeln!(out, "{member:<12}{}", visible(text.trim()))?;
        }
    }
    if let (Some(evidence), Some(normal)) =
        (finding["detail"]["evidence"].as_str(), finding["detail"]["normal"].as_str())
    {
        writeln!(out, "\nEVIDENCE\n  {}\n\nNORMAL\n  {}", visible(evidence), visible(normal))?;
    }
    let advice = items(&finding["advice"]).iter().map(|one| at(one, "/text"));
    let account =
        Vec::from_iter(items(&finding["at_stake"]).iter().map(output::text).chain(advice));
    if !account.is_empty() {
        writeln!(out)?;
        account.iter().try_for_each(|sentence| writeln!(out, "{}", visible(sentence)))?;
    }
    if let steps @ [_, ..] = items(&finding["timeline"]) {
        writeln!(out, "\nTIMELINE")?;
        Table::of(TIMELINE, steps).write(out)?;
    }
    if finding["source"].is_null() || finding["device_count"].as_u64() > Some(1) {
        hosts(finding, ("DEVICES", "named_devices", "device_count"), out)?;
    }
    hosts(finding, ("MEDICAL DEVICES REACHED", "medical_reached", "medical_reached_count"), out)?;
    if finding["truncated"] == true {
        writeln!(out, "\nA limit was reached: not every port or device is listed.")?;
    }
    Ok(())
}

fn hosts(
    finding: &Value,
    (heading, list, count): (&str, &str, &str),
    out: &mut dyn Write,
) -> io::Result<()> {
    let Some(rows) = items(&finding[list]).chunks(ROWS_MAX).next() else { return Ok(()) };
    let count = finding[count].as_u64().unwrap_or_default();
    writeln!(out, "\n{heading} ({count})")?;
    let attached = Column { heading: "ATTACHMENT", cell: |host| at(host, "/attachment") };
    let attached = rows.iter().any(|host| host["attachment"].is_string()).then_some(&attached);
    Table::of(DEVICES.iter().take(HOST).chain(attached), rows).write(out)?;
    if count > rows.len() as u64 {
        writeln!(out, "List all with: wardmesh findings devices {}", visible(&at(finding, "/id")))?;
    }
    Ok(())
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}
