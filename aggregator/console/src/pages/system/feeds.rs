//! The age of the vulnerability feeds, and imports of advisories, recalls, SBOMs and scanners' reports.

use wardmesh_model::sets::Feed;
use wardmesh_model::vulnerabilities::advisories::{DocumentKind, Imported};
use wardmesh_model::vulnerabilities::feeds::Feeds;
use wardmesh_model::vulnerabilities::recalls::RecallsImported;
use wardmesh_model::vulnerabilities::sboms::SbomImported;
use wardmesh_model::vulnerabilities::scan_import::ImportedScan;

use crate::pages::parts;
use crate::prelude::*;

/// Required by NVD's terms of use.
const NVD_NOTICE: &str =
    "This product uses data from the NVD API but is not endorsed or certified by the NVD.";

pub(super) async fn show(page: Page) -> Reply {
    let feeds: Feeds = page.get(Link::api("/feeds")).await?;
    let table = Table::new("Feeds")
        .columns(&["Feed", "Status", "Data from", "Last checked"])
        .numbers(&["Entries"]);
    let table = table.rows(&feeds.feeds, |feed| {
        let (name, purpose) = match feed.feed {
            Feed::Csaf => {
                ("Security advisories (CSAF)", "Which products and versions are vulnerable")
            }
            Feed::Kev => (
                "Known exploited vulnerabilities (KEV)",
                "Which vulnerabilities attackers already use",
            ),
            Feed::Epss => (
                "Exploit prediction scores (EPSS)",
                "Which vulnerabilities they are likely to use next",
            ),
            Feed::Nvd => {
                ("CVE records (NVD)", "Which systems, servers and toolkits are vulnerable")
            }
            Feed::Osv => ("Package records (OSV)", "Which packages and libraries are vulnerable"),
            Feed::Recalls => ("Recalls (openFDA)", "Which models their vendors have recalled"),
        };
        html! {
            td { strong { (name) } small { (purpose) } }
            td {
                (ui::status(feed.state.as_str()))
                @if let Some(left) = feed.left { small { (ui::number(left)) " left to import" } }
                @if !feed.available { small { "Needs wardmesh cluster upgrade" } }
            }
            @for time in [feed.as_of, feed.checked_at] { td { (ui::ago(&page, time)) } }
            td.num { (ui::number(feed.entries)) }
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
    let answer: Imported =
        parts::import(&page, Link::api("/advisories/import"), &upload).await?.read()?;
    if let Some(reason) = answer.skipped {
        return parts::imported(&page, "Nothing was changed.", &[reason]);
    }
    let mut remarks = answer.remarks;
    if let count @ 1.. = answer.not_understood {
        remarks.push(format!(
            "The versions of {} are not machine-readable. Compare them by hand.",
            ui::plural(count, "product")
        ));
    }
    let (id, count) = (answer.id, answer.cves);
    let of_document = |kind| format!("Imported {kind} {id} with {}.", ui::plural(count, "CVE"));
    let summary = match (answer.kind, answer.advisories) {
        (DocumentKind::Advisory, _) => of_document("advisory"),
        (DocumentKind::KnownExploited, _) => of_document("KEV catalogue"),
        (DocumentKind::Epss, _) => of_document("EPSS scores"),
        (DocumentKind::Records, Some(advisories)) => format!(
            "Imported {} and {}.",
            ui::plural(advisories, "advisory"),
            ui::plural(count, "CVE record")
        ),
        (DocumentKind::Records, None) => format!("Imported {}.", ui::plural(count, "CVE record")),
    };
    if let Some(count @ 1..) = answer.filtered {
        let left_out = ui::plural(count, "record");
        remarks.push(format!(
            "Left out {left_out} about products that neither the inventory nor the catalogue has."
        ));
    }
    if answer.kind == DocumentKind::Advisory && remarks.is_empty() {
        return page.done(Link::console("/vulnerabilities").join(id), &summary);
    }
    parts::imported(&page, &summary, &remarks)
}

pub(super) async fn import_recalls(page: Page, upload: Upload) -> Reply {
    let RecallsImported { imported, skipped, reasons: mut remarks, total } =
        parts::import(&page, Link::api("/recalls/import"), &upload).await?.read()?;
    let summary = format!("Imported {} and skipped {skipped}.", ui::plural(imported, "recall"));
    let read = imported + skipped;
    if let Some(total) = total.filter(|total| *total > read as u64) {
        remarks.push(format!(
            "The file has {} of {} recalls. Import the other pages too.",
            ui::number(read),
            ui::number(total)
        ));
    }
    parts::imported(&page, &summary, &remarks)
}

pub(super) async fn import_scan(page: Page, upload: Upload) -> Reply {
    let target = Link::api("/scans/import").with("site", upload.form.get("site"));
    let scan: ImportedScan = parts::import(&page, target, &upload).await?.read()?;
    let summary = format!(
        "Imported {} for {}.",
        ui::plural(scan.results, "result"),
        ui::plural(scan.matched, "device")
    );
    parts::imported(&page, &summary, &scan.remarks)
}

pub(super) async fn import_sbom(page: Page, upload: Upload) -> Reply {
    let target = ["vendor", "model", "firmware"]
        .iter()
        .fold(Link::api("/sboms/import"), |link, name| link.with(name, upload.form.get(name)));
    let SbomImported { row, warnings } = parts::import(&page, target, &upload).await?.read()?;
    let summary = format!(
        "The SBOM has {} and applies to {}.",
        ui::plural(row.component_count, "component"),
        ui::plural(row.devices, "device")
    );
    parts::imported(&page, &summary, &warnings)
}
