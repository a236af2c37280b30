//! Prints policies, simulations and differences. Warnings go to standard error in every format.

use crate::commands::prelude::*;
use crate::output::text;

macro_rules! columns {
    ($($heading:literal $pointer:literal),*) => {
        &[$(Column { heading: $heading, cell: |item| at(item, $pointer) }),*]
    };
}
pub(super) use columns;

pub(super) const POLICIES: &[Column] = &[
    Column { heading: "NAME", cell: |policy| at(policy, "/name") },
    Column { heading: "CLASS", cell: |policy| at(policy, "/class") },
    Column { heading: "VENDOR", cell: |policy| at(policy, "/vendor") },
    Column { heading: "MODEL", cell: |policy| at(policy, "/model") },
    Column { heading: "SERVICES", cell: |policy| items(&policy["allowed"]).len().to_string() },
    Column { heading: "BY", cell: |policy| at(policy, "/by") },
    Column { heading: "AT", cell: |policy| at(policy, "/at") },
    Column { heading: "STATUS", cell: progress },
    Column { heading: "REVISION", cell: |policy| at(policy, "/revision") },
    Column { heading: "REVIEW BY", cell: |policy| at(policy, "/review_due") },
];

pub(super) const REVISIONS: &[Column] =
    columns!("REVISION" "/revision", "ORIGIN" "/origin", "BY" "/by", "AT" "/at");

const ENTRIES: &[Column] = columns!(
    "ACTION" "/action", "DIRECTION" "/direction", "PEER" "/peer", "PROTOCOL" "/protocol", "PORTS" "/ports",
    "FAMILY" "/family", "DEVICES" "/support/devices", "SITES" "/support/sites", "DAYS" "/support/days",
    "REVIEW" "/review"
);

const SITES: &[Column] = columns!(
    "SITE" "/site", "STATUS" "/status", "APPROVED" "/approved_revision", "APPROVERS" "/approvers",
    "DEPLOYED" "/deployed_revision", "PROTECTED" "/protected_devices"
);

const BLOCKED: &[Column] = columns!(
    "SITE" "/site", "DEVICE" "/device/name", "DIRECTION" "/direction", "PEER" "/peer", "PROTOCOL" "/protocol",
    "PORT" "/port", "ANSWERED" "/answered", "FLOWS" "/flows", "PEER NAME" "/peer_name", "LAST SEEN" "/last_seen"
);

const LEVELS: &[Column] = columns!(
    "SITE" "/site", "LEVEL" "/level", "HOSTS BEFORE" "/hosts_before", "HOSTS AFTER" "/hosts_after", "FLOWS BLOCKED" "/blocked", "OPEN NEEDS" "/open_needs"
);

const NEEDS: &[Column] =
    columns!("SITE" "/site", "NEED" "/need", "STATUS" "/status", "SERVED FOR OTHERS BY" "/hosts");

pub(crate) fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

/// `north: deployed, south: simulated`.
pub(crate) fn progress(policy: &Value) -> String {
    let sites: Vec<_> = items(&policy["sites"])
        .iter()
        .map(|one| format!("{}: {}", at(one, "/site"), at(one, "/status")))
        .collect();
    match (sites.is_empty(), policy["draft"] == true) {
        (true, true) => "draft".to_owned(),
        (true, false) => "monitored".to_owned(),
        (false, _) => sites.join(", "),
    }
}

pub(super) fn warn(warnings: &Value) {
    items(warnings).iter().for_each(|warning| note(&format!("warning: {}", text(warning))));
}

/// Writes lines with their control characters escaped.
pub(super) fn lines(
    lines: impl IntoIterator<Item = String>,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let mut table = Table::default();
    lines.into_iter().for_each(|line| table.row([line]));
    Ok(table.write(out)?)
}

/// Writes a table after an empty line, without its empty columns.
pub(super) fn section(
    columns: &[Column],
    rows: &[Value],
    out: &mut dyn Write,
) -> Result<(), Failure> {
    let used =
        columns.iter().filter(|column| rows.iter().any(|row| !(column.cell)(row).is_empty()));
    if !rows.is_empty() {
        writeln!(out)?;
        Table::of(used, rows).write(out)?;
    }
    Ok(())
}

/// Writes the whole answer as JSON, or its main list as a table or CSV.
fn plain(
    whole: &Value,
    (columns, rows): (&[Column], &Value),
    format: Format,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if matches!(format, Format::Json | Format::Ndjson) {
        return Ok(output::json(whole, format, out)?);
    }
    let mut lister = Lister::new(format, columns, out);
    lister.page(items(rows).to_vec())?;
    Ok(lister.finish()?)
}

pub(super) fn policy(policy: &Value, format: Format, out: &mut dyn Write) -> Result<(), Failure> {
    match format {
        Format::Table => describe(policy, out)?,
        _ => plain(policy, (ENTRIES, &policy["definition"]["entries"]), format, out)?,
    }
    out.flush()?;
    warn(&policy["warnings"]);
    Ok(())
}

pub(crate) fn describe(policy: &Value, out: &mut dyn Write) -> Result<(), Failure> {
    let (definition, mut facts) = (&policy["definition"], Table::default());
    let names = [
        "name", "kind", "revision", "draft", "class", "vendor", "model", "devices", "expires",
        "by", "at",
    ];
    names
        .into_iter()
        .filter(|name| !policy[name].is_null())
        .for_each(|name| facts.row([name, &text(&policy[name])]));
    facts.row(["default", &at(definition, "/default")]);
    facts.write(out)?;
    section(ENTRIES, items(&definition["entries"]), out)?;
    let mut bindings = Vec::new();
    for (site, peers) in definition["bindings"].as_object().into_iter().flatten() {
        let peers = peers.as_object().into_iter().flatten();
        bindings.extend(peers.map(|(peer, addresses)| {
            serde_json::json!([
                site,
                peer,
                if items(addresses).is_empty() { "none".to_owned() } else { text(addresses) }
            ])
        }));
    }
    section(columns!("SITE" "/0", "PEER" "/1", "ADDRESSES" "/2"), &bindings, out)?;
    section(SITES, items(&policy["sites"]), out)?;
    for site in items(&policy["sites"]) {
        note_coverage(site);
        warn_of_approvers(site);
    }
    section(columns!("NOT COVERED" ""), items(&policy["not_covered"]), out)
}

/// `north: 212 covered, 1 outside; rules checked at TIME (stamp wardmesh-…)`.
fn note_coverage(site: &Value) {
    let Some(coverage) = site["coverage"].as_str() else { return };
    let check = match site["checked_at"].as_str() {
        Some(time) if site["rules_missing"] == true => format!("missing at {time}"),
        Some(time) => format!("checked at {time}"),
        None => "never checked".to_owned(),
    };
    let stamp = site["deployed_stamp"].as_str().map(|stamp| format!(" (stamp {stamp})"));
    note(&format!("{}: {coverage}; rules {check}{}", at(site, "/site"), stamp.unwrap_or_default()));
}

fn warn_of_approvers(site: &Value) {
    for approval in items(&site["approvals"]) {
        let site = at(site, "/site");
        // A server of 0.4.0 names only the issuer.
        let earlier = approval["issued_by_approver"].as_str().map(|issuer| {
            format!("the approver {issuer} issued the credential of {}", at(approval, "/by"))
        });
        if let Some(warning) = approval["warning"].as_str().or(earlier.as_deref()) {
            note(&format!("warning: at {site}, {warning}"));
        }
    }
}

/// Prints a new draft and the step that follows.
pub(crate) fn proposal(draft: &Value, format: Format, out: &mut dyn Write) -> Result<(), Failure> {
    policy(draft, format, out)?;
    note(&format!("next: wardmesh policies simulate '{}'", at(draft, "/name")));
    Ok(())
}

pub(super) fn status(policy: &Value, format: Format, out: &mut dyn Write) -> Result<(), Failure> {
    plain(policy, (SITES, &policy["sites"]), format, out)?;
    out.flush()?;
    for site in items(&policy["sites"]) {
        note_coverage(site);
        if site["approved_revision"] != site["deployed_revision"] {
            warn(&site["approved_warnings"]);
        }
        for reason in items(&site["not_mitigated"]) {
            note(&format!("warning: not mitigated at {}: {}", at(site, "/site"), text(reason)));
        }
        let open: Vec<_> = items(&site["needs"])
            .iter()
            .filter(|one| one["answer"] == "open")
            .map(|one| at(one, "/need"))
            .collect();
        if !open.is_empty() {
            note(&format!(
                "warning: needs that stay open at {}: {}. Answer them with 'policies approve --answer', or add their rules with 'policies answer'",
                at(site, "/site"),
                open.join(", ")
            ));
        }
        warn_of_approvers(site);
        if let Some(missing) = site["missing_approver"].as_str() {
            let alone = match site["may_approve_alone"] == true {
                true => {
                    ". If there is nobody, a clinical engineer approves with --accept no-second-approver"
                }
                false => "",
            };
            note(&format!("next: {missing} must approve at {} too{alone}", at(site, "/site")));
        }
        if site["status"] == "monitoring" {
            note(&format!(
                "{}: the loaded rules only monitor, and protect nothing",
                at(site, "/site")
            ));
        }
    }
    Ok(())
}

/// A warning for each simulated site that an approval for all sites left out.
pub(super) fn unapproved_sites(policy: &Value) -> impl Iterator<Item = String> {
    items(&policy["sites"]).iter().filter(|site| site["status"] == "simulated").map(|site| {
        let reason = match site["simulated_flows"].as_u64() {
            Some(0) => "its simulation saw no traffic",
            _ => "its rules cover no device",
        };
        format!("warning: {} was not approved, because {reason}", at(site, "/site"))
    })
}

/// One line for each site of a simulation.
pub(crate) fn totals(result: &Value, out: &mut dyn Write) -> Result<(), Failure> {
    let line = |site: &Value| {
        let outcome = site["blocked"].as_u64().map_or_else(
            || "no data".to_owned(),
            |blocked| format!("{blocked} of {} flows would have been blocked", site["flows"]),
        );
        let forecast = match items(&site["forecast"]["risks"]).len() {
            _ if site["forecast"]["learned_until"].is_null() => String::new(),
            risks => format!(
                "; forecast: {} later flows blocked, warnings: {risks}",
                site["forecast"]["blocked"]
            ),
        };
        format!(
            "{}: {outcome} (revision {}, devices: {}){forecast}",
            at(site, "/site"),
            result["revision"],
            site["devices"]
        )
    };
    lines(items(&result["sites"]).iter().map(line), out)
}

/// The rows of one list of every site of a simulation, each with its site.
fn of_each_site(result: &Value, list: &str) -> Vec<Value> {
    let rows = items(&result["sites"]).iter().flat_map(|site| {
        items(&site[list]).iter().cloned().map(|mut row| {
            row["site"] = site["site"].clone();
            row
        })
    });
    rows.collect()
}

pub(super) fn simulation(
    result: &Value,
    format: Format,
    out: &mut dyn Write,
) -> Result<(), Failure> {
    if format == Format::Table {
        totals(result, out)?;
        section(BLOCKED, items(&result["blocked"]), out)?;
        section(LEVELS, &of_each_site(result, "levels"), out)?;
        section(NEEDS, &of_each_site(result, "needs"), out)?;
    } else {
        plain(result, (BLOCKED, &result["blocked"]), format, out)?;
    }
    out.flush()?;
    warn(&result["warnings"]);
    crate::list::without_data(&result["without_data"]);
    Ok(())
}

pub(super) fn diff(diff: &Value, format: Format, out: &mut dyn Write) -> Result<(), Failure> {
    if matches!(format, Format::Json | Format::Ndjson) {
        return Ok(output::json(diff, format, out)?);
    }
    let marked = |sign: char, name: &str| {
        items(&diff[name]).iter().map(|line| format!("{sign} {}", text(line))).collect()
    };
    let heading =
        vec![format!("--- revision {}", diff["from"]), format!("+++ revision {}", diff["to"])];
    lines([heading, marked('-', "removed"), marked('+', "added")].concat(), out)
}

/// The definition as a policy file.
pub(super) fn toml(policy: &Value) -> anyhow::Result<String> {
    let mut definition = policy["definition"].clone();
    drop_nulls(&mut definition);
    Ok(format!(
        "# Revision {}. The first matching entry decides.\n{}",
        policy["revision"],
        ::toml::to_string(&definition)?
    ))
}

fn drop_nulls(value: &mut Value) {
    match value {
        Value::Object(members) => members.retain(|_, member| {
            drop_nulls(member);
            !member.is_null()
        }),
        Value::Array(items) => items.iter_mut().for_each(drop_nulls),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn each_site_that_an_approval_left_out_is_named_with_its_reason() {
        let policy = json!({"sites": [
            {"site": "north", "status": "approved", "simulated_flows": 9},
            {"site": "south", "status": "simulated", "simulated_flows": 0},
            {"site": "west", "status": "simulated", "simulated_flows": 4},
        ]});
        assert_eq!(
            unapproved_sites(&policy).collect::<Vec<_>>(),
            [
                "warning: south was not approved, because its simulation saw no traffic",
                "warning: west was not approved, because its rules cover no device",
            ]
        );
    }
}
