//! How an attack moved between sites.

mod timeline;

use wardmesh_common::rule::RuleName;
use wardmesh_common::wording::is_rule;
use wardmesh_model::detection::findings::FindingView;

use super::findings::{self, finding};
use crate::pages::parts;
use crate::prelude::*;

/// Findings that are read for a campaign's page.
const MEMBERS_MAX: usize = 100;

/// A campaign follows either a detection rule or an indicator.
fn rule(campaign: &FindingView) -> Option<&str> {
    Some(campaign.subject.as_str()).filter(|subject| is_rule(subject))
}

/// The timeline of a campaign, and the same findings as a table.
pub(super) async fn spread(page: &Page, campaign: &FindingView) -> Result<Html, Failure> {
    let linked = &campaign.linked;
    let mut members: Vec<FindingView> = if let [only] = linked[..] {
        page.optional::<FindingView>(Link::api("/findings").join(only)).await?.into_iter().collect()
    } else {
        let source = Link::api("/findings")
            .with("rule", rule(campaign).unwrap_or(RuleName::IndicatorSeen.as_str()));
        page.take(source.with("since", campaign.first_seen), MEMBERS_MAX).await?.data
    };
    members.retain(|one| linked.contains(&one.id));
    members.sort_by_key(|member| member.first_seen);
    let table = Table::new("Findings of the campaign")
        .columns(&["Finding at", "Source", "First seen", "Status"])
        .numbers(&["Medical devices reached"])
        .rows(&members, |member| html! {
            td { a href=(page.link("/findings").join(member.id)) { (page.site_titles(&member.sites)) } }
            td { (ui::or_dash(member.source.as_ref().map_or_default(finding::host))) }
            td { (ui::time(member.first_seen)) }
            td { (findings::status(member.status)) }
            td.num { (ui::number(member.medical_reached_count)) }
        });
    let sites = |name: &str| {
        page.site_titles(&campaign.detail.get(name).map_or_default(|ids| parts::words(ids)))
    };
    Ok(ui::card_with(
        "Spread between sites",
        html! { span { "Began " (ui::time(campaign.first_seen)) } },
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
