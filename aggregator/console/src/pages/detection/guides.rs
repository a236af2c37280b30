//! Response guides and their printable cards.

use crate::prelude::*;

const TOPICS: [(&str, &str); 3] =
    [("attack", "Attacks"), ("device", "Device findings"), ("platform", "Wardmesh itself")];

const SECTIONS: [(&str, &str); 11] = [
    ("why", "Why it matters"),
    ("patient_safety", "Patient safety"),
    ("do_not", "Avoid"),
    ("first", "First steps"),
    ("containment", "Containment"),
    ("way_back", "Undoing it"),
    ("call", "Escalation"),
    ("false_positives", "False positives"),
    ("verify", "Verification"),
    ("attack", "MITRE ATT&CK"),
    ("references", "References"),
];

pub(crate) fn routes() -> Router {
    Router::new().route("/console/guides", get(list)).route("/console/guides/{rule}", get(show))
}

async fn list(page: Page) -> Reply {
    let guides = page.all(Link::api("/guides")).await?;
    let body = html! { @for (topic, title) in TOPICS {
        (ui::card(title, html! { ul.guide-index {
            @for guide in guides.items().iter().filter(|guide| guide["topic"] == topic) {
                li {
                    a href=(page.link("/guides").join(guide["rule"].text())) { (guide["title"].text()) }
                    p.muted { (guide["summary"].text()) }
                }
            }
        } }))
    } };
    let lead = "What to do about each finding, with printable cards for security, biomedical, network and clinical staff.";
    page.render(Heading::new("Guides").lead(lead), body)
}

async fn show(page: Page, Path(rule): Path<String>) -> Reply {
    let source = Link::api("/guides").join(&rule);
    let full = page.get(source.clone()).await?;
    let guide = page.get(page.forward(source.join("cards"), &["site", "audience"])).await?;
    let cards = guide["cards"].items();
    let filters = html! {
        (Field::new("audience", "Staff group").value(page.query("audience")).placeholder("All groups")
            .keywords(&["security", "biomedical", "network", "clinical"]))
        (Field::new("site", "Contacts of").value(guide["site"].text()).placeholder("Choose a site").select(page.site_options()))
    };
    let body = html! {
        @if !cards.is_empty() {
            (page.filters(&["audience", "site"], filters))
            div.staff-cards { @for one in cards { (card(&page, &guide, one)) } }
        }
        div.no-print[!cards.is_empty()] { (ui::card("Full guide", html! { dl.facts {
            @for (member, title) in SECTIONS {
                (ui::fact(title, html! { (ui::advice(&page, full[member].text())) @for line in full[member].items() { p { (ui::advice(&page, line.text())) } } }))
            }
        } })) }
    };
    let heading = Heading::new(guide["title"].text())
        .parent("Guides", page.link("/guides"))
        .lead(full["what"].text())
        .actions(html! { button.primary type="button" data-print { "Print" } });
    page.render(heading, body)
}

fn card(page: &Page, guide: &Value, card: &Value) -> Html {
    let site = guide["site"].text();
    html! {
        section.card.staff-card {
            h2 { span { (ui::label(card["audience"].text())) " staff" } " " (guide["title"].text()) }
            p { (guide["summary"].text()) }
            p.do-not.critical { strong { (card["do_not"].text()) } " " (guide["patient_safety"].text()) }
            ol.priorities { @for step in card["steps"].items() { li { span { (ui::advice(page, step.text())) } } } }
            footer {
                h3 { "Contacts" @if !site.is_empty() { " at " (page.site_title(site)) } }
                @if !guide["contacts"].items().is_empty() {
                    (ui::contacts(&guide["contacts"]))
                } @else if site.is_empty() {
                    p.muted { "Choose a site to put its contacts on this card." }
                } @else {
                    p.muted {
                        "None are recorded. "
                        @if page.may("PUT", "/sites/{id}/contacts") { a.no-print href=(Link::console("/admin/sites").join(site)) { "Add contacts" } }
                    }
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::{FakeApi, MARKUP};

    #[tokio::test]
    async fn a_card_has_the_sites_contacts_and_warns_before_its_steps() {
        let guide = json!({
            "site": "north",
            "contacts": [{ "role": "security", "name": MARKUP, "phone": "x4100" }],
            "cards": [{ "audience": "clinical", "steps": ["Look first."], "do_not": "Do not unplug." }],
        });
        let api =
            FakeApi::new().on("GET /guides/port-scan/cards?site=north&audience=clinical", guide);
        let page = api.get("/console/guides/port-scan?site=north&audience=clinical").await;
        page.assert_escaped();
        let places = ["Do not unplug.", "Look first.", "Contacts at North Hospital", "x4100"]
            .map(|text| page.body.find(text));
        assert!(places[0].is_some() && places.is_sorted(), "{places:?}");
    }
}
