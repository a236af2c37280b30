//! The list of connections, and a short table of pairs of hosts for other pages.

use crate::pages::inventory::address;
use crate::pages::lists::{CONNECTIONS, List};
use crate::pages::parts;
use crate::prelude::*;

pub(in crate::pages) fn table(page: &Page, table: Table, pairs: &Value) -> Html {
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
    let list = List::read(&page, &CONNECTIONS).await?;
    let heading = Heading::new("Traffic").actions(list.actions(&[]).await?);
    list.reply(page.render(
        heading,
        html! {
            (parts::tabs(&page, "Connections", &super::TRAFFIC_VIEWS))
            (list.bar()) (list.tools(parts::computed(&page, &list.answer))) (list.table(None))
        },
    ))
}
