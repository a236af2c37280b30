//! `advisories get` on a terminal: the impact, then the vulnerabilities, then the remedies.

use std::io;

use crate::commands::prelude::*;
use crate::output::summary::{items, joined, lines};

pub(super) fn print(advisory: &Value, out: &mut dyn Write) -> io::Result<()> {
    let each = |name: &'static str, member: &str, text: fn(&Value) -> String| {
        items(&advisory[member]).iter().map(|one| (name, text(one))).collect::<Vec<_>>()
    };
    let severity = match at(advisory, "/id")
        .starts_with(wardmesh_vulnerabilities::advisories::letter::PREFIX)
    {
        true => format!("{}, by the vendor", at(advisory, "/severity")),
        false => joined(advisory, &["/severity", "/cvss"], ", CVSS "),
    };
    let head = vec![
        ("Advisory", joined(advisory, &["/id", "/title"], ": ")),
        ("Withdrawn", if advisory["withdrawn"] == true { "yes" } else { "" }.to_owned()),
        ("Severity", severity),
        ("Known exploited", at(advisory, "/known_exploited")),
        (
            "Summary",
            if advisory["summary"] == advisory["title"] {
                String::new()
            } else {
                at(advisory, "/summary")
            },
        ),
    ];
    let all = [
        head,
        each("Your devices", "installed", |one| {
            format!(
                "{} {}: {}",
                one["devices"],
                at(one, "/state"),
                joined(one, &["/name", "/version"], " ")
            )
        }),
        vec![("Coverage", joined(advisory, &["/coverage/summary", "/coverage/warnings"], "; "))],
        each("Products", "affected", |one| joined(one, &["/vendor", "/name", "/versions"], " ")),
        each("Vulnerabilities", "vulnerabilities", |one| {
            joined(one, &["/cve", "/attack_vector", "/description"], ": ")
        }),
        each("Remedies", "remediations", |one| joined(one, &["/details", "/url"], " ")),
        vec![("Source", joined(advisory, &["/publisher", "/url"], ", "))],
    ];
    lines(&all.concat(), out)
}
