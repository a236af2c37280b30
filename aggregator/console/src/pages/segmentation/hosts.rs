//! The list of connections, and a short table of pairs of hosts for other pages.

use wardmesh_model::inventory::flows::PairView;

use crate::pages::inventory::address;
use crate::pages::lists::{CONNECTIONS, List};
use crate::pages::parts;
use crate::prelude::*;

pub(in crate::pages) fn table(page: &Page, table: Table, pairs: &[PairView]) -> Html {
    table.columns(&["From", "To", "Services", "Last seen"]).numbers(&["Flows", "Volume"]).rows(pairs, |pair| html! {
        @for host in [&pair.client, &pair.server] {
            td.name {
                @if let Some(id) = host.id { a href=(page.link("/devices").join(id).with("tab", "peers")) { (host.name) } } @else { (host.name) }
                small { (address::link(page, &host.ip)) " · " @if host.external { "External" } @else { (ui::label(host.class.or_text("unidentified"))) } }
            }
        }
        td { (pair.totals.services.join(", ").to_uppercase()) @if !pair.answered { " " (ui::badge(Tone::Medium, "No reply")) } }
        td { (ui::ago(page, pair.totals.last_seen)) small { (page.site_title(&pair.site)) } }
        td.num { (ui::number(pair.totals.flows)) }
        td.num { (ui::bytes(pair.totals.bytes)) }
    })
}

pub(super) async fn show(page: Page) -> Reply {
    let list = List::read(&page, &CONNECTIONS).await?;
    let heading = Heading::new("Traffic").actions(list.actions(&[]).await?);
    let age = list.meta().map_or_default(|meta| parts::computed(&page, meta));
    list.reply(page.render(
        heading,
        html! {
            (parts::tabs(&page, "Connections", &super::TRAFFIC_VIEWS))
            (list.bar()) (list.tools(age)) (list.table(None))
        },
    ))
}
