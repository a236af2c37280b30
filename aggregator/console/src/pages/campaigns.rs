//! Attacks that move between sites.

mod timeline;

use wardmesh_common::wording::{campaign_title, is_rule};

use super::findings::{self, finding};
use super::parts;
use crate::prelude::*;

/// Findings that are read for a campaign's page.
const MEMBERS_MAX: usize = 100;

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/campaigns", get(list))
        .route("/console/campaigns/{id}", get(finding::show))
}

/// A campaign follows either a detection rule or an indicator.
fn rule(campaign: &Value) -> Option<&str> {
    Some(campaign["subject"].text()).filter(|subject| is_rule(subject))
}

pub(super) fn title(campaign: &Value) -> String {
    let sites = (!campaign["read_only"].flag()).then(|| campaign["sites"].items().len());
    campaign_title(campaign["subject"].text(), sites)
}

async fn list(page: Page) -> Reply {
    let source = page.forward(Link::api("/findings"), &["site"]).with("rule", "campaign");
    let campaigns = page.list(source.clone()).await?;
    let table = Table::new("Campaigns")
        .columns(&["Severity", "Campaign", "Status", "Began", "Last seen"])
        .numbers(&["Medical devices reached"])
        .empty("No campaign detected", html! { "Attacks at one or two sites are under " a href=(page.link("/findings")) { "Findings" } "." })
        .export(&source)
        .paged(&page, &campaigns)
        .rows(campaigns.items(), |campaign| {
            let route: Vec<_> = timeline::lanes(campaign, &[]).iter().map(|lane| page.site_title(lane.site)).collect();
            html! {
                td { (ui::status(campaign["severity"].text())) }
                td { a href=(page.link("/campaigns").join(campaign["id"].text())) { (title(campaign)) } small { (route.join(" → ")) } }
                td { (findings::status(campaign)) small { (super::owners::shown(campaign, "assignee")) } }
                td { (ui::time(&campaign["first_seen"])) }
                td { (ui::ago(&page, &campaign["last_seen"])) }
                td.num { (ui::number(campaign["medical_reached_count"].number())) }
            }
        });
    page.render(Heading::new("Campaigns").lead("Findings are linked when the same attack or indicator appears at three or more sites within 24 hours."), table)
}

/// The timeline of a campaign, and the same findings as a table.
pub(super) async fn spread(page: &Page, campaign: &Value) -> Result<Markup, Failure> {
    let linked = campaign["linked"].items();
    let candidates = if let [only] = linked {
        json!([page.optional(Link::api("/findings").join(only.text())).await?])
    } else {
        let source =
            Link::api("/findings").with("rule", rule(campaign).unwrap_or("indicator-seen"));
        page.take(source.with("since", campaign["first_seen"].text()), MEMBERS_MAX).await?
    };
    let mut members: Vec<_> =
        candidates.items().iter().filter(|one| linked.contains(&one["id"])).collect();
    members.sort_by_key(|member| member["first_seen"].text());
    let table = Table::new("Findings of the campaign")
        .columns(&["Finding at", "Source", "First seen", "Status"])
        .numbers(&["Medical devices reached"])
        .rows(&members, |member| html! {
            td { a href=(page.link("/findings").join(member["id"].text())) { (page.site_titles(&member["sites"])) } }
            td { (ui::or_dash(finding::host(&member["source"]))) }
            td { (ui::time(&member["first_seen"])) }
            td { (findings::status(member)) }
            td.num { (ui::number(member["medical_reached_count"].number())) }
        });
    let sites =
        |name: &str| page.site_titles(&json!(parts::words(campaign["detail"][name].text())));
    Ok(ui::card_with(
        "Spread between sites",
        html! { span { "Began " (ui::time(&campaign["first_seen"])) } },
        html! {
            (timeline::draw(page, campaign, &members))
            @for (name, label) in [("not_at", "Warn these sites, which have not seen it: "), ("not_seen_at", "No working sensor, so possibly affected: ")] {
                @if !sites(name).is_empty() { p { strong { (label) } (sites(name)) } }
            }
            @if members.len() < linked.len() {
                p.muted {
                    "Showing " (members.len()) " of " (linked.len()) " findings. "
                    a href=(Link::console("/findings").with("rule", rule(campaign).unwrap_or_default()).with("status", "any")) { "List all" }
                }
            }
            @if !members.is_empty() { (table) }
        },
    ))
}
