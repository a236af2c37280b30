//! Response guides and their printable cards.

use wardmesh_model::detection::guides::{GuideCard, GuideCards, GuideSummary, GuideView};
use wardmesh_model::sets::GuideTopic;

use crate::prelude::*;

const TOPICS: [(GuideTopic, &str); 3] = [
    (GuideTopic::Attack, "Attacks"),
    (GuideTopic::Device, "Device findings"),
    (GuideTopic::Platform, "Wardmesh itself"),
];

pub(crate) fn routes() -> Router {
    Router::new().route("/console/guides", get(list)).route("/console/guides/{rule}", get(show))
}

async fn list(page: Page) -> Reply {
    let guides: List<GuideSummary> = page.all(Link::api("/guides")).await?;
    let body = html! { @for (topic, title) in TOPICS {
        (ui::card(title, html! { ul.guide-index {
            @for guide in guides.data.iter().filter(|guide| guide.topic == topic) {
                li {
                    a href=(page.link("/guides").join(&guide.rule)) { (guide.title) }
                    p.muted { (guide.summary) }
                }
            }
        } }))
    } };
    let lead = "What to do about each finding, with printable cards for security, biomedical, network and clinical staff.";
    page.render(Heading::new("Guides").lead(lead), body)
}

async fn show(page: Page, Path(rule): Path<String>) -> Reply {
    let source = Link::api("/guides").join(&rule);
    let full: GuideView = page.get(source.clone()).await?;
    let staff: GuideCards =
        page.get(page.forward(source.join("cards"), &["site", "audience"])).await?;
    let cards = &staff.cards;
    let filters = html! {
        (Field::new("audience", "Staff group").value(page.query("audience")).placeholder("All groups")
            .keywords(&["security", "biomedical", "network", "clinical"]))
        (Field::new("site", "Contacts of").value(staff.site.text()).placeholder("Choose a site").select(page.site_options()))
    };
    let body = html! {
        @if !cards.is_empty() {
            (page.filters(&["audience", "site"], filters))
            div.staff-cards { @for one in cards { (card(&page, &staff, one)) } }
        }
        div.no-print[!cards.is_empty()] { (ui::card("Full guide", sections(&page, &full))) }
    };
    let heading = Heading::new(&staff.guide.title)
        .parent("Guides", page.link("/guides"))
        .lead(&full.what)
        .actions(html! { button.primary type="button" data-print { "Print" } });
    page.render(heading, body)
}

fn sections(page: &Page, guide: &GuideView) -> Html {
    let text = |title, text: &str| ui::fact(title, ui::advice(page, text));
    let lines = |title, lines: &[String]| {
        ui::fact(title, html! { @for line in lines { p { (ui::advice(page, line)) } } })
    };
    html! { dl.facts {
        (text("Why it matters", &guide.why))
        (text("Patient safety", &guide.patient_safety))
        (lines("Avoid", &guide.do_not))
        (lines("First steps", &guide.first))
        (text("Containment", &guide.containment))
        (text("Undoing it", &guide.way_back))
        (lines("Escalation", &guide.call))
        (lines("False positives", &guide.false_positives))
        (text("Verification", &guide.verify))
        (lines("MITRE ATT&CK", &guide.attack))
        (lines("References", &guide.references))
    } }
}

fn card(page: &Page, staff: &GuideCards, card: &GuideCard) -> Html {
    let (guide, site) = (&staff.guide, staff.site.text());
    html! {
        section.card.staff-card {
            h2 { span { (ui::label(&card.audience)) " staff" } " " (guide.title) }
            p { (guide.summary) }
            p.do-not.critical { strong { (card.do_not) } " " (guide.patient_safety) }
            ol.priorities { @for step in &card.steps { li { span { (ui::advice(page, step)) } } } }
            footer {
                h3 { "Contacts" @if !site.is_empty() { " at " (page.site_title(site)) } }
                @if !staff.contacts.is_empty() {
                    (ui::contacts(&staff.contacts))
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
