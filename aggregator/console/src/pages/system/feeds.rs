//! The age of the vulnerability feeds, and imports of advisories, recalls, SBOMs and scanners' reports.

use crate::pages::parts;
use crate::prelude::*;

/// Required by NVD's terms of use.
const NVD_NOTICE: &str =
    "This product uses data from the NVD API but is not endorsed or certified by the NVD.";

pub(super) async fn show(page: Page) -> Reply {
    let feeds = page.get(Link::api("/feeds")).await?;
    let table = Table::new("Feeds")
        .columns(&["Feed", "Status", "Data from", "Last checked"])
        .numbers(&["Entries"]);
    let table = table.rows(feeds["feeds"].items(), |feed| {
        let (name, purpose) = match feed["feed"].text() {
            "csaf" => ("Security advisories (CSAF)", "Which products and versions are vulnerable"),
            "kev" => ("Known exploited vulnerabilities (KEV)", "Which vulnerabilities attackers already use"),
            "epss" => {
                ("Exploit prediction scores (EPSS)", "Which vulnerabilities they are likely to use next")
            }
            "nvd" => ("CVE records (NVD)", "Which systems, servers and toolkits are vulnerable"),
            "osv" => ("Package records (OSV)", "Which packages and libraries are vulnerable"),
            "recalls" => ("Recalls (openFDA)", "Which models their vendors have recalled"),
            other => (other, ""),
        };
        html! {
            td { strong { (name) } small { (purpose) } }
            td {
                (ui::status(feed["state"].text()))
                @if let Some(left) = feed["left"].as_u64() { small { (ui::number(left)) " left to import" } }
                @if feed["available"] == false { small { "Needs wardmesh cluster upgrade" } }
            }
            @for name in ["as_of", "checked_at"] { td { (ui::ago(&page, &feed[name])) } }
            td.num { (ui::number(feed["entries"].number())) }
        }
    });
    let import = |kind: &str, title: &str, formats: &str, fields: Html| {
        html! {
            @if page.may("POST", &format!("/{kind}/import")) {
                (ui::card(title, page.upload_form(Link::console("/admin/feeds").join(kind), html! {
                    (Field::new("file", formats).required().input("file")) (fields) button { "Import" }
                })))
            }
        }
    };
    super::render(
        &page,
        "Feeds",
        "The published data that devices are matched against.",
        html! {
            (table)
            p { small { (NVD_NOTICE) } }
            div.grid {
                div.stack {
                    (import("advisories", "Import an advisory or a feed", "CSAF, NVD, CVE or OSV files or their archive, KEV catalogue or EPSS scores", html! {}))
                    (import("scans", "Import a scanner's report", "CSV or XML of Nessus, Tenable, Qualys or Greenbone. Compress one of over 50 MiB with zip or gzip", parts::any_site(&page)))
                    (import("recalls", "Import recalls", "openFDA device recall or enforcement JSON", html! {}))
                }
                (import("sboms", "Attach an SBOM to a model", "CycloneDX, SPDX or VEX document", html! {
                    (Field::new("vendor", "Vendor").required().text())
                    (Field::new("model", "Model").required().text())
                    (Field::new("firmware", "Firmware").placeholder("All versions").text())
                }))
            }
            @if page.may("POST", "/advisories/import") {
                (ui::card("Keep the feeds current", html! {
                    p { "Turn on daily updates in the " a href="/console/setup#feeds" { "set-up checklist" } ". For a cluster, schedule this on a host with internet access:" }
                    (ui::code("wardmesh advisories update"))
                }))
            }
        },
    )
}

pub(super) async fn import_advisory(page: Page, upload: Upload) -> Reply {
    let answer = parts::import(&page, Link::api("/advisories/import"), &upload).await?;
    if answer["skipped"].is_string() {
        return parts::imported(&page, "Nothing was changed.", &json!([answer["skipped"]]));
    }
    let mut remarks = answer["remarks"].items().to_vec();
    if let count @ 1.. = answer["not_understood"].number() {
        remarks.push(
            format!(
                "The versions of {} are not machine-readable. Compare them by hand.",
                ui::plural(count, "product")
            )
            .into(),
        );
    }
    let kind = match answer["kind"].text() {
        "known_exploited" => "KEV catalogue",
        "epss" => "EPSS scores",
        _ => "advisory",
    };
    let (id, count) = (answer["id"].text(), answer["cves"].number());
    let summary = match answer["kind"].text() {
        "records" if answer["advisories"].is_number() => format!(
            "Imported {} and {}.",
            ui::plural(answer["advisories"].number(), "advisory"),
            ui::plural(count, "CVE record")
        ),
        "records" => format!("Imported {}.", ui::plural(count, "CVE record")),
        _ => format!("Imported {kind} {id} with {}.", ui::plural(count, "CVE")),
    };
    if let count @ 1.. = answer["filtered"].number() {
        let left_out = ui::plural(count, "record");
        remarks.push(format!("Left out {left_out} about products that neither the inventory nor the catalogue has.").into());
    }
    if answer["kind"] == "advisory" && remarks.is_empty() {
        return page.done(Link::console("/vulnerabilities").join(answer["id"].text()), &summary);
    }
    parts::imported(&page, &summary, &remarks.into())
}

pub(super) async fn import_recalls(page: Page, upload: Upload) -> Reply {
    let answer = parts::import(&page, Link::api("/recalls/import"), &upload).await?;
    let summary = format!(
        "Imported {} and skipped {}.",
        ui::plural(answer["imported"].number(), "recall"),
        answer["skipped"].number()
    );
    let (mut remarks, read) = (
        answer["reasons"].items().to_vec(),
        answer["imported"].number() + answer["skipped"].number(),
    );
    if answer["total"].number() > read {
        let total = ui::number(answer["total"].number());
        remarks.push(
            format!(
                "The file has {} of {total} recalls. Import the other pages too.",
                ui::number(read)
            )
            .into(),
        );
    }
    parts::imported(&page, &summary, &remarks.into())
}

pub(super) async fn import_scan(page: Page, upload: Upload) -> Reply {
    let target = Link::api("/scans/import").with("site", upload.form.get("site"));
    let answer = parts::import(&page, target, &upload).await?;
    let (results, devices) = (answer["results"].number(), answer["matched"].number());
    let summary = format!(
        "Imported {} for {}.",
        ui::plural(results, "result"),
        ui::plural(devices, "device")
    );
    parts::imported(&page, &summary, &answer["remarks"])
}

pub(super) async fn import_sbom(page: Page, upload: Upload) -> Reply {
    let target = ["vendor", "model", "firmware"]
        .iter()
        .fold(Link::api("/sboms/import"), |link, name| link.with(name, upload.form.get(name)));
    let answer = parts::import(&page, target, &upload).await?;
    let (components, devices) = (answer["component_count"].number(), answer["devices"].number());
    let summary = format!(
        "The SBOM has {} and applies to {}.",
        ui::plural(components, "component"),
        ui::plural(devices, "device")
    );
    parts::imported(&page, &summary, &answer["warnings"])
}
