//! The events that support a finding.

use maud::ToHtml;
use wardmesh_model::detection::events::EventSchema;
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::sets::EventRef;

use crate::prelude::*;
use crate::text::plain;

/// Events that the table lists. A finding keeps about as many.
const EVENTS_MAX: usize = 32;

fn event_link(finding: &FindingView, event: EventRef) -> Link {
    Link::console("/findings").join(finding.id).join("evidence").join(event)
}

pub(super) fn link(finding: &FindingView) -> Html {
    let events = &finding.evidence;
    html! { @if let Some(&first) = events.first() { a href=(event_link(finding, first)) { (ui::plural(events.len(), "event")) } } }
}

async fn events(page: &Page, finding: &FindingView, current: &str) -> Html {
    let (ids, mut rows) = (&finding.evidence, Vec::new());
    for &id in ids.iter().take(EVENTS_MAX) {
        rows.push((id, page.get::<EventSchema>(Link::api("/events").join(id)).await.ok()));
    }
    let table = Table::new("Events").columns(&["Event", "Observed", "Site"]).rows(rows, |(id, event)| html! {
        @let event = event.as_ref();
        td.name { a href=(event_link(finding, id)) aria-current=[(id.to_string() == current).then_some("true")] { (ui::label(event.map_or("not held on this node", |event| &event.kind))) } }
        td { (ui::written_time(event.map_or("", |event| &event.observed_at))) }
        td { (page.site_title(event.map_or("", |event| &event.site))) }
    });
    html! { (table) @if ids.len() > EVENTS_MAX { p.muted { "These are the first " (EVENTS_MAX) " of " (ids.len()) " events." } } }
}

pub(super) async fn show(page: Page, Path((id, event_id)): Path<(String, String)>) -> Reply {
    let finding: FindingView = page.get(Link::api("/findings").join(&id)).await?;
    let body = match page.get(Link::api("/events").join(&event_id)).await {
        Err(failure) if matches!(failure.status.as_u16(), 404 | 410) => {
            ui::empty("This node does not hold the event", failure.detail)
        }
        event => describe(&page, &event?),
    };
    let heading = Heading::new("Evidence")
        .parent("Finding", page.link("/findings").join(id))
        .lead(&finding.display_title);
    page.render(heading, html! { (events(&page, &finding, &event_id).await) (body) })
}

/// A named value on a line of its own. Nothing without a value.
fn pair(name: &str, value: Option<impl ToHtml>) -> Html {
    html! { @if let Some(value) = value { div { span.muted { (ui::label(name)) } " " (value) } } }
}

fn describe(page: &Page, event: &EventSchema) -> Html {
    let EventSchema { device, peer, service, counters, attributes, .. } = event;
    html! {
        div.grid {
            (ui::card(&ui::label(&event.kind), html! {
                dl.facts {
                    (ui::fact("Observed", ui::written_time(&event.observed_at)))
                    dt { "Site" }
                    dd { (page.site_title(&event.site)) " · " a href=(Link::console("/admin/sensors").join(&event.sensor)) { "Sensor" } }
                    (ui::fact("Device", html! { (pair("mac", device.mac.as_ref())) (pair("ip", device.ip.as_ref())) (pair("vlan", device.vlan)) }))
                    @if let Some(peer) = peer {
                        (ui::fact("Peer", html! { (pair("mac", peer.mac.as_ref())) (pair("ip", peer.ip.as_ref())) (pair("port", peer.port)) }))
                    }
                    @if let Some(service) = service {
                        (ui::fact("Service", html! { (pair("transport", Some(&service.transport))) (pair("port", service.port)) (pair("protocol", service.protocol.as_ref())) }))
                    }
                    (ui::fact("Counters", html! { @for (name, count) in counters.iter().filter(|(name, _)| *name != "id") {
                        (pair(name, Some(if name.contains("bytes") { ui::bytes(count.as_u64().unwrap_or(0)) } else { plain(count) })))
                    } }))
                    (ui::fact("Raw record", html! { a href=(Link::api("/events").join(&event.id)) { "JSON" } }))
                }
            }))
            @if !attributes.is_empty() {
                (ui::card("Protocol fields", html! {
                    dl.facts { @for (name, values) in attributes { (ui::fact(name, html! { code { (plain(values)) } })) } }
                }))
            }
        }
    }
}
