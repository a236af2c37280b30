//! The pairs of hosts behind a cell of the matrix.

use super::traffic::group;
use crate::pages::parts;
use crate::pages::{address, period};
use crate::prelude::*;

pub(in crate::pages) fn table(page: &Page, table: Table, pairs: &Value) -> Markup {
    table.columns(&["From", "To", "Services", "Last seen"]).numbers(&["Flows", "Volume"]).rows(pairs.items(), |pair| html! {
        @for host in [&pair["client"], &pair["server"]] {
            td.name {
                @if let Some(id) = host["id"].as_str() { a href=(page.link("/devices").join(id).with("tab", "peers")) { (host["name"].text()) } } @else { (host["name"].text()) }
                small { (address::link(page, host["ip"].text())) " · " @if host["external"].flag() { "External" } @else { (ui::label(host["class"].or("unidentified"))) } }
            }
        }
        td { (pair["services"].plain().to_uppercase()) @if !pair["answered"].flag() { " " (ui::badge(Tone::Medium, "No reply")) } }
        td { (ui::ago(page, &pair["last_seen"])) small { (page.site_title(pair["site"].text())) } }
        td.num { (ui::number(pair["flows"].number())) }
        td.num { (ui::bytes(pair["bytes"].number())) }
    })
}

pub(super) async fn show(page: Page) -> Reply {
    let names = ["site", "by", "from", "to", "group", "peer", "port"];
    let source = period::apply(&page, page.forward(Link::api("/flows/pairs"), &names), "-24h");
    let pairs = page.list(source.clone().with("max_age", "1h")).await?;
    let title = match ["from", "to", "group"].map(|name| group(&page, page.query(name))) {
        [from, to, _] if !from.is_empty() && !to.is_empty() => format!("{from} to {to}"),
        [.., either] if !either.is_empty() => format!("Connections of {either}"),
        _ => "Connections".to_owned(),
    };
    let filters = page.filters(
        &["since", "start", "end", "peer", "port"],
        html! {
            (Field::new("peer", "Address or external name").value(page.query("peer")).text())
            (Field::new("port", "Port").value(page.query("port")).input("number"))
            (period::fields(&page, "Last 24 hours"))
        },
    );
    let list = Table::new("Pairs of hosts")
        .empty("No sensor saw such traffic in this period", "")
        .export(&source)
        .paged(&page, &pairs);
    let heading = Heading::new(title)
        .lead("Pairs of hosts, the busiest first.")
        .actions(parts::computed(&page, &pairs));
    page.render(heading, html! { (parts::tabs(&page, "Connections", &super::TRAFFIC_VIEWS)) (filters) (table(&page, list, &pairs)) })
}
