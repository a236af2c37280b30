//! The events that support a finding.

use crate::prelude::*;

/// Events that the table lists. A finding keeps about as many.
const EVENTS_MAX: usize = 32;

fn event_link(finding: &Value, event: &Value) -> Link {
    Link::console("/findings").join(finding["id"].text()).join("evidence").join(event.text())
}

pub(super) fn link(finding: &Value) -> Html {
    let events = finding["evidence"].items();
    html! { @if let Some(first) = events.first() { a href=(event_link(finding, first)) { (ui::plural(events.len() as u64, "event")) } } }
}

async fn events(page: &Page, finding: &Value, current: &str) -> Html {
    let (ids, mut rows) = (finding["evidence"].items(), Vec::new());
    for id in ids.iter().take(EVENTS_MAX) {
        rows.push((id, page.get(Link::api("/events").join(id.text())).await.unwrap_or_default()));
    }
    let table = Table::new("Events").columns(&["Event", "Observed", "Site"]).rows(rows, |(id, event)| html! {
        td.name { a href=(event_link(finding, id)) aria-current=[(id == current).then_some("true")] { (ui::label(event["kind"].or("not held on this node"))) } }
        td { (ui::time(&event["observed_at"])) }
        td { (page.site_title(event["site"].text())) }
    });
    html! { (table) @if ids.len() > EVENTS_MAX { p.muted { "These are the first " (EVENTS_MAX) " of " (ids.len()) " events." } } }
}

pub(super) async fn show(page: Page, Path((id, event_id)): Path<(String, String)>) -> Reply {
    let finding = page.get(Link::api("/findings").join(&id)).await?;
    let body = match page.get(Link::api("/events").join(&event_id)).await {
        Err(failure) if matches!(failure.status.as_u16(), 404 | 410) => {
            ui::empty("This node does not hold the event", failure.detail)
        }
        event => describe(&page, &event?),
    };
    let heading = Heading::new("Evidence")
        .parent("Finding", page.link("/findings").join(id))
        .lead(super::title(&finding));
    page.render(heading, html! { (events(&page, &finding, &event_id).await) (body) })
}

fn describe(page: &Page, event: &Value) -> Html {
    let pairs = |value: &Value| {
        html! {
            @for (name, value) in value.members().filter(|(name, value)| !value.is_null() && *name != "id") {
                div { span.muted { (ui::label(name)) } " " @if name.contains("bytes") { (ui::bytes(value.number())) } @else { (value.plain()) } }
            }
        }
    };
    html! {
        div.grid {
            (ui::card(&ui::label(event["kind"].or("event")), html! {
                dl.facts {
                    (ui::fact("Observed", ui::time(&event["observed_at"])))
                    dt { "Site" }
                    dd { (page.site_title(event["site"].text())) " · " a href=(Link::console("/admin/sensors").join(event["sensor"].text())) { "Sensor" } }
                    @for name in ["device", "peer", "service", "counters"] { (ui::fact(&ui::label(name), pairs(&event[name]))) }
                    (ui::fact("Raw record", html! { a href=(Link::api("/events").join(event["id"].text())) { "JSON" } }))
                }
            }))
            @if event["attributes"].members().next().is_some() {
                (ui::card("Protocol fields", html! {
                    dl.facts { @for (name, value) in event["attributes"].members() { (ui::fact(name, html! { code { (value.plain()) } })) } }
                }))
            }
        }
    }
}
