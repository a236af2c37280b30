//! The demo's vulnerability feeds. Every advisory, CVE and recall in them is invented.

use anyhow::Context;
use serde_json::{Value, json};

use crate::api::Client;

const PUMP_ADVISORY: &str = include_str!("../../../demo/pump-advisory.json");
const EXPLOITED: &str = "CVE-2099-0001";
const NVD_FIRST_YEAR: u16 = 2002;
const REMOTE: (f64, &str) = (9.8, "AV:N/AC:L/PR:N/UI:N/S:U/C:H/I:H/A:H");
const LOCAL: (f64, &str) = (7.8, "AV:L/AC:L/PR:L/UI:N/S:U/C:H/I:H/A:H");

/// Models whose only vulnerability was fixed before the versions that the hospitals run.
const UPDATED_MODELS: [(&str, &str); 6] = [
    ("Wardlight", "WM120"),
    ("Lumen Diagnostics", "Helix 64"),
    ("Lumen Diagnostics", "Tesla View 15"),
    ("Lumen Diagnostics", "EchoGo 3"),
    ("Sysmex", "Haemo X5"),
    ("Aerolung", "Breeze 3"),
];

/// The first word of a server's host name, and the product that it runs.
pub(super) const SERVERS: [(&str, (&str, &str)); 4] = [
    ("central", ("Wardlight", "WardView Central")),
    ("pumps", ("Fluxline", "FluxLink Server")),
    ("pacs", ("Lumen Diagnostics", "Lumen Archive")),
    ("hl7", ("Wardlight", "WardBridge")),
];

/// A record in NVD's format. `product` is the middle of a CPE, and `fixed` the first version without the vulnerability.
fn record(
    number: u32,
    summary: &str,
    (score, vector): (f64, &str),
    product: &str,
    fixed: Option<&str>,
) -> Value {
    let mut range = json!({"vulnerable": true, "criteria": format!("cpe:2.3:{product}:{}:*:*:*:*:*:*:*", if fixed.is_some() { "*" } else { "-" })});
    if let Some(fixed) = fixed {
        range["versionEndExcluding"] = fixed.into();
    }
    json!({"cve": {
        "id": format!("CVE-2099-{number:04}"), "lastModified": "2026-01-05T08:00:00.000",
        "descriptions": [{"lang": "en", "value": format!("FICTIONAL, for the demo: {summary}")}],
        "metrics": {"cvssMetricV31": [{"type": "Primary", "cvssData": {"vectorString": format!("CVSS:3.1/{vector}"), "baseScore": score}}]},
        "configurations": [{"nodes": [{"operator": "OR", "cpeMatch": [range]}]}],
    }})
}

fn fixed_advisory(pumps: &Value) -> Value {
    let models = || {
        UPDATED_MODELS
            .into_iter()
            .chain(SERVERS.map(|(_, product)| product))
            .chain(super::fleets::PRODUCTS)
    };
    let branches = models().map(|(vendor, model)| json!({"category": "vendor", "name": vendor, "branches": [
        {"category": "product_name", "name": model, "branches": [
            {"category": "product_version_range", "name": "vers:generic/<1.0", "product": {"name": format!("{vendor} {model} before 1.0"), "product_id": model}}]}]}));
    let mut advisory = json!({
        "document": pumps["document"], "product_tree": {"branches": branches.collect::<Value>()},
        "vulnerabilities": [{"title": "Made up for the demo", "product_status": {"known_affected": models().map(|(_, model)| model).collect::<Value>()}}],
    });
    advisory["document"]["title"] =
        "FICTIONAL, for the demo: a default password in early firmware".into();
    advisory["document"]["tracking"]["id"] = "FICTIONAL-25-007".into();
    advisory
}

pub(super) fn import(client: &Client) -> anyhow::Result<()> {
    let post = |path: &str, body: &Value| {
        client.post(&format!("/api/v1/{path}"), body).with_context(|| format!("the demo's {path}"))
    };
    let (pumps, now) =
        (serde_json::from_str(PUMP_ADVISORY)?, wardmesh_common::clock::now().to_rfc3339_millis());
    let (today, year) = (&now[..10], now[..4].parse()?);
    post("advisories/import", &pumps)?;
    post("advisories/import", &fixed_advisory(&pumps))?;
    let flaws = [
        record(1, "a crafted SMB packet runs code.", REMOTE, "o:microsoft:windows_7", None),
        record(2, "a local user gains privileges.", LOCAL, "o:microsoft:windows_7", None),
        record(
            3,
            "a driver lets a local user gain privileges.",
            LOCAL,
            "o:microsoft:windows_10_21h2",
            Some("10.0.19044.2006"),
        ),
        record(4, "a local user reads kernel memory.", LOCAL, "o:linux:linux_kernel", Some("4.4")),
        record(5, "a crafted DICOM object runs code.", REMOTE, "a:offis:dcmtk", Some("3.6.5")),
    ];
    post(
        "advisories/import?filter=none",
        &json!({"format": "NVD_CVE", "version": "2.0", "totalResults": flaws.len(), "vulnerabilities": flaws}),
    )?;
    let watched = post("advisories/watch-list", &json!({}))?;
    let generation = watched["products"]
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|pair| pair[1].as_u64())
        .max()
        .unwrap_or(0);
    for part in NVD_FIRST_YEAR..=year {
        client.put(
            &format!("/api/v1/feeds/nvd/parts/{part}"),
            &json!({"generation": generation, "as_of": now}),
        )?;
    }
    let exploited = json!({"cveID": EXPLOITED, "dateAdded": "2026-01-05", "knownRansomwareCampaignUse": "Known"});
    post(
        "advisories/import",
        &json!({"catalogVersion": today.replace('-', "."), "dateReleased": now, "count": 1, "vulnerabilities": [exploited]}),
    )?;
    let scores = format!(
        "#model_version:demo,score_date:{today}T00:00:00+0000\ncve,epss,percentile\n{EXPLOITED},0.94,0.99\nCVE-2099-0002,0.01,0.4\n"
    );
    client.post_csv("/api/v1/advisories/import", scores)?;
    let recall = json!({
        "recall_number": "FICTIONAL-Z-26", "recalling_firm": "Wardlight", "product_description": "WM120 patient monitor", "status": "Ongoing",
        "classification": "Class II", "reason_for_recall": "Made up for the demo: the battery can fail without an alarm.", "recall_initiation_date": "20260105",
    });
    post("recalls/import", &json!({"results": [recall]}))?;
    Ok(())
}
