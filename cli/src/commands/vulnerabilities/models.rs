//! `wardmesh models get`: a model's devices, advisories and recalls, and what its newer firmware adds.

use wardmesh_common::text::visible;

use crate::commands::prelude::*;
use crate::list;
use crate::output::wrapped;

const UNITS: &[Column] = &[
    Column { heading: "SITE", cell: |one| at(one, "/site") },
    Column { heading: "FIRMWARE", cell: |one| at(one, "/firmware") },
    Column { heading: "DEVICES", cell: |one| at(one, "/count") },
];

const ADVISORIES: &[Column] = &[
    Column { heading: "ADVISORY", cell: |one| at(one, "/id") },
    Column { heading: "CVSS", cell: |one| at(one, "/cvss") },
    Column { heading: "BY FIRMWARE", cell: |one| pairs(&one["versions"]) },
    Column { heading: "FIXED IN", cell: |one| at(one, "/fixed_version") },
    Column { heading: "TITLE", cell: |one| at(one, "/title") },
];

const CONNECTIONS: &[Column] = &[
    Column { heading: "DIRECTION", cell: |one| at(one, "/direction") },
    Column { heading: "SERVICE", cell: |one| at(one, "/service") },
    Column { heading: "PEER", cell: |one| at(one, "/peer") },
    Column { heading: "NEW IN", cell: |one| at(one, "/introduced_by") },
    Column {
        heading: "POLICIES",
        cell: |one| {
            items(&one["policies"])
                .iter()
                .map(|one| format!("{} at {}", at(one, "/outcome"), at(one, "/site")))
                .collect::<Vec<_>>()
                .join(", ")
        },
    },
    Column { heading: "DEVICES", cell: |one| pairs(&one["versions"]) },
];

#[derive(clap::Args, Debug)]
pub(super) struct Review {
    /// Name the model, which the hospital need not own
    model: String,
    /// Name its vendor
    #[arg(long)]
    vendor: Option<String>,
    /// Also assess this firmware
    #[arg(long)]
    firmware: Option<String>,
    /// Record the last day of its support, such as 2028-06-30; an empty value removes it
    #[arg(long, value_name = "DATE")]
    support_ends: Option<String>,
    /// Record where that date comes from
    #[arg(long, requires = "support_ends")]
    source: Option<String>,
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn pairs(members: &Value) -> String {
    let all = members.as_object().into_iter().flatten();
    all.map(|(name, value)| {
        format!("{}: {}", if name.is_empty() { "unknown" } else { name }, at(value, ""))
    })
    .collect::<Vec<_>>()
    .join(", ")
}

pub(super) fn print(
    Review { model, vendor, firmware, support_ends, source }: &Review,
    access: &Access,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let (client, named) =
        (access.client(), list::query([("model", &Some(model.clone())), ("vendor", vendor)]));
    if let Some(date) = support_ends {
        let date = Some(date).filter(|date| !date.is_empty());
        client.put(
            "/api/v1/models/support",
            &json!({"vendor": vendor, "model": model, "date": date, "source": source}),
        )?;
    }
    let mut review = client.get(
        "/api/v1/models/review",
        &[named.clone(), list::query([("firmware", firmware)])].concat(),
    )?;
    if review["example"].is_string() {
        review["traffic"] = client
            .get("/api/v1/models/traffic", &named)
            .inspect_err(|cause| note(&format!("note: its traffic could not be read: {cause}")))
            .unwrap_or_default();
    }
    if access.output != Format::Table {
        return Ok(output::thing(&review, access.output, out)?);
    }
    let or = |text: String, none: &str| if text.is_empty() { none.to_owned() } else { text };
    let lines = [
        ("Model       ", format!("{} {}", at(&review, "/vendor"), at(&review, "/model"))),
        ("Class       ", at(&review, "/class")),
        ("Advisories  ", format!("{} of those imported", at(&review, "/advisory_count"))),
        ("Recalls     ", or(at(&review, "/recalls"), "none of those imported")),
        ("SBOMs       ", or(at(&review, "/sboms"), "none, so its components are not checked")),
        (
            "Support end ",
            format!("{} {}", at(&review, "/support_ends"), at(&review, "/support_source")),
        ),
        ("Unsupported ", pairs(&review["end_of_support"])),
        (
            "Not seen    ",
            review["unseen"]
                .as_u64()
                .filter(|count| *count > 0)
                .map(|count| format!("{count} listed devices"))
                .unwrap_or_default(),
        ),
    ];
    lines.iter().try_for_each(|(label, text)| wrapped(label, text, out))?;
    for (columns, rows) in [
        (UNITS, &review["units"]),
        (ADVISORIES, &review["advisories"]),
        (CONNECTIONS, &review["traffic"]["connections"]),
    ] {
        if !items(rows).is_empty() {
            writeln!(out)?;
            Table::of(columns, items(rows)).print(out)?;
        }
    }
    items(&review["limits"])
        .iter()
        .for_each(|limit| note(&format!("note: {}", visible(&at(limit, "")))));
    Ok(())
}
