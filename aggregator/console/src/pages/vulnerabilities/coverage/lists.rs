//! The lists behind the bars for networks and detection.

use wardmesh_model::detection::settings::BehaviourCoverage;
use wardmesh_model::inventory::networks::NetworkView;

use super::DETECTION;
use crate::prelude::*;

fn heading(page: &Page, title: &str, lead: &str) -> Heading {
    Heading::new(title).parent("Coverage", page.link("/coverage")).lead(lead)
}

pub(super) async fn networks(page: Page) -> Reply {
    let source = page.forward(Link::api("/networks"), &["site", "blind_spot"]);
    let networks: List<NetworkView> = page.list(source.clone()).await?;
    let table = Table::new("Networks")
        .columns(&["Network", "Name", "Site", "Zone", "Last traffic"])
        .empty("No such network", html! { "Subnets are listed for each " a href=(page.link("/admin")) { "site" } "." })
        .export(&source)
        .paged(&page, &networks)
        .rows(&networks.data, |one| html! {
            @let site = &one.site;
            td.mono.name { a href=(Link::console("/devices").with("site", site).with("subnet", &one.prefix)) { (one.prefix) } }
            td { (ui::or_dash(one.name.text())) }
            td { a href=(Link::console("/admin/sites").join(site)) { (page.site_title(site)) } }
            td { (ui::or_dash(ui::label(one.zone.text()))) }
            td { @if one.blind_spot == Some(true) { (ui::badge(Tone::High, "Blind spot")) " " } (ui::ago(&page, one.last_seen)) }
        });
    let choice = Field::new("blind_spot", "Traffic")
        .value(page.query("blind_spot"))
        .placeholder("Seen or not");
    let filters =
        page.filters(&["blind_spot"], choice.select([("true", "Blind spots"), ("false", "Seen")]));
    let lead = "A blind spot is a listed subnet whose traffic reaches no sensor. Add it to a mirror session.";
    page.render(heading(&page, "Networks", lead), html! { (filters) (table) })
}

pub(super) async fn detection(page: Page) -> Reply {
    let (source, state) = (super::detection_source(&page), page.query("state"));
    let list = super::parts::list_where(&page, source.clone(), |one: &BehaviourCoverage| {
        state.is_empty() || one.state.as_str() == state
    })
    .await?;
    let table = Table::new("Detection coverage")
        .columns(&["Behaviour", "Tactic", "Site", "State", "Reason"])
        .empty("No behaviour matches", "Detection starts with the first sensor.")
        .export(&source)
        .paged(&page, &list)
        .rows(&list.data, |one| html! {
            td.name {
                @if one.rule.is_empty() { (one.behaviour) }
                @else { a href=(page.link("/findings").with("rule", &one.rule)) { (one.behaviour) } }
            }
            td { (ui::or_dash(&one.tactic)) }
            td { (page.site_title(&one.site)) }
            td { @for (state, label, tone) in DETECTION { @if one.state == state { (ui::badge(tone, label)) } } }
            td { (ui::sentence(&page.prose(&one.reason))) }
        });
    let choice = Field::new("state", "State").value(state).placeholder("Any state");
    let filters = page.filters(
        &["state"],
        choice.select(DETECTION.map(|(state, label, _)| (state.as_str(), label))),
    );
    let lead = "A behaviour that is not watched raises no finding, even while it happens.";
    page.render(heading(&page, "Detection coverage", lead), html! { (filters) (table) })
}
