//! Traffic between classes, zones, VLANs or sites, and the download of where patient data flows.

use wardmesh_model::inventory::flows::CellView;

use super::matrix::{self, Concern};
use crate::pages::{parts, period};
use crate::prelude::*;
use crate::{export, report};

const PAIRS_MAX: usize = 1000;
const TABLE_ROWS_MAX: usize = 50;

fn source(page: &Page) -> Link {
    period::apply(page, page.forward(Link::api("/flows/matrix"), &["site", "by"]), "-24h")
}

fn gravest_first(pairs: &[CellView]) -> Vec<&CellView> {
    let mut pairs: Vec<_> = pairs.iter().collect();
    pairs.sort_by_key(|pair| Concern::gravest(pair));
    pairs
}

pub(super) async fn show(page: Page) -> Reply {
    let list: List<CellView> = page.take(source(&page).with("max_age", "1h"), PAIRS_MAX).await?;
    let (pairs, here) = (gravest_first(&list.data), |path| {
        period::keep(&page, page.forward(Link::console(path), &["by"]))
    });
    let hosts = |pair: &CellView| {
        Some(here("/segmentation/hosts").with("from", &pair.from).with("to", &pair.to))
    };
    let table = Table::new("Traffic between groups")
        .empty(
            "No sensor saw traffic in this period",
            ui::gap(page.link("/coverage"), "See what is monitored"),
        )
        .export(&source(&page));
    let filters = page.filters(&["by", "since", "start", "end", "open"], html! {
        (Field::new("by", "Group by").value(page.query("by")).keywords(&["class", "zone", "vlan", "site"]))
        (period::fields(&page, "Last 24 hours"))
    });
    let heading = Heading::new("Traffic")
        .lead("Which groups of devices connect to which, and where that matters.")
        .actions(html! { a.button href=(here("/segmentation/traffic/download")) { "Download patient data map" } });
    page.render(heading, html! {
        (parts::tabs(&page, "Matrix", &super::TRAFFIC_VIEWS))
        (filters)
        @if !pairs.is_empty() { (ui::card_with("Rows connect to columns", parts::computed(&page, &list.meta), matrix::draw(&page, &pairs, hosts))) }
        @if pairs.len() > TABLE_ROWS_MAX || list.page.next.is_some() {
            p.muted { "The table has the " (TABLE_ROWS_MAX) " most serious of the " (ui::number(pairs.len())) " busiest pairs. The export has all." }
        }
        (rows(&page, table, &pairs[..pairs.len().min(TABLE_ROWS_MAX)], hosts))
        (ui::without_data(&page, &list.meta.without_data))
    })
}

/// A dated file for a privacy officer or an auditor.
pub(super) async fn download(page: Page) -> Reply {
    const TITLE: &str = "Where patient data flows";
    let list: List<CellView> = page.all(source(&page)).await?;
    let mut pairs = gravest_first(&list.data);
    pairs.retain(|pair| {
        Concern::PatientDataInClear.applies_to(pair)
            || Concern::PatientDataEncrypted.applies_to(pair)
    });
    let scope = parts::scope(&page, Some(page.site()).filter(|site| !site.is_empty()).as_slice());
    let as_of = list.meta.as_of;
    let first = list.data.iter().map(|pair| pair.totals.first_seen).min();
    let last = list.data.iter().map(|pair| pair.totals.last_seen).max();
    let partial = page.site_titles(&page.sites.meta.partial_sites);
    let body = html! {
        article.report { section {
            p {
                @if first.is_some() { "Traffic from " (ui::time(first)) " to " (ui::time(last)) ". " }
                "Patient data is recognised by clinical protocols such as DICOM and HL7, and by TLS on their ports. "
                "Patient data in other encrypted traffic, and traffic that reaches no sensor, is not shown."
                @if !partial.is_empty() { " Data is missing from " (partial) "." }
            }
            (ui::without_data(&page, &list.meta.without_data))
            @if !pairs.is_empty() { (matrix::draw(&page, &pairs, |_| None)) }
            (rows(&page, Table::new(TITLE).empty("No such traffic was seen", ""), &pairs, |_| None))
        } }
    };
    let file = report::file(TITLE, &scope, as_of, &body);
    Ok(export::attachment(
        &format!("patient-data-{as_of:.10}.html"),
        "text/html; charset=utf-8",
        file,
    ))
}

pub(super) fn group(page: &Page, name: &str) -> String {
    match page.query("by") {
        _ if name == "external" => "Internet".to_owned(),
        "site" => page.site_title(name).to_owned(),
        "vlan" if name.parse::<u16>().is_ok() => format!("VLAN {name}"),
        "" | "class" if name == "unknown" => ui::label("unidentified"),
        _ => ui::label(name),
    }
}

fn rows(
    page: &Page,
    table: Table,
    pairs: &[&CellView],
    link: impl Fn(&CellView) -> Option<Link>,
) -> Html {
    table.columns(&["From and to", "Concern", "Services"]).numbers(&["Flows", "Volume"]).rows(pairs, |pair| html! {
        @let name = format!("{} to {}", group(page, &pair.from), group(page, &pair.to));
        @let unlisted = pair.totals.service_count.saturating_sub(pair.totals.services.len());
        td.wide {
            @if let Some(link) = link(pair) { a href=(link) { (name) } } @else { (name) }
            small { (ui::plural(pair.clients, "client")) ", " (ui::plural(pair.servers, "server")) }
        }
        td { (Concern::badges(pair)) @if matrix::lacks_reply(pair) { (ui::badge(Tone::Neutral, "No reply")) } }
        td { (pair.totals.services.join(", ").to_uppercase()) @if unlisted > 0 { " and " (unlisted) " more" } }
        td.num { (ui::number(pair.totals.flows)) }
        td.num { (ui::bytes(pair.totals.bytes)) }
    })
}
