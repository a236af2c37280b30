//! The list of guides, and their cards for staff.

use wardmesh_detection::guides::{self, cards};
use wardmesh_model::choices::{Audiences, Rules};
use wardmesh_model::detection::guides::{GuideCard, GuideCards, GuideSummary};

use crate::http::page::Paging;
use crate::routes::prelude::*;
use crate::routes::system::contacts::contacts_at;

operations! {
    GET "/api/v1/guides" => list_guides: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/guides/{rule}/cards" => get_guide_cards: SEE, Sites, Page, Seconds, Never, Bearer;
}

fn guide_summary(rule: &str) -> Option<GuideSummary> {
    let guide = guides::of(rule)?;
    let (topic, title, summary) = match cards::of(rule) {
        Some((topic, cards)) => (topic, cards.title.clone(), cards.summary.clone()),
        None => {
            let (first, rest) = rule.split_at_checked(1)?;
            (
                cards::GuideTopic::Platform,
                first.to_uppercase() + &rest.replace('-', " "),
                guide.what,
            )
        }
    };
    Some(GuideSummary {
        rule: rule.to_owned(),
        topic,
        title,
        summary,
        patient_safety: guide.patient_safety,
    })
}

/// List response guides
#[describe(tag = "findings",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<GuideSummary>)))]
async fn list_guides(api: Api, asked: Asked) -> Reply {
    let paging = Paging::read(&asked)?;
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let taken = paging.take(
        guides::rules(),
        |rule| rule.as_bytes().to_vec(),
        |rule| guide_summary(rule),
    )?;
    let items: Vec<_> = taken.items.into_iter().flatten().collect();
    Ok(fresh.list(
        &asked,
        items,
        paging.page(taken.last, None, None),
        fresh.meta(&api.view(&asked)),
    ))
}

/// Get a guide's cards for staff, with a site's contacts
///
/// Reads the serving node's state by default, so cards are available without a leader.
#[describe(tag = "findings",
    params(("rule" = inline(Rules), Path, description = "Rule name, as in a finding's `rule` field."),
        ("site" = Option<String>, Query, description = "Include this site's contacts."),
        ("audience" = inline(Option<Vec<Audiences>>), Query, description = "Filter by staff group."),
        ReadParameters),
    responses((status = 200, body = GuideCards)))]
async fn get_guide_cards(api: Api, Path(rule): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let wanted = parameters.all_of("audience", &Audiences::words())?;
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let guide =
        guide_summary(&rule).ok_or_else(|| Problem::no_such("guide", format!("{rule:.80}")))?;
    let cards = cards::of(&rule)
        .into_iter()
        .flat_map(|(_, cards)| cards.by_audience())
        .filter(|(audience, _)| wanted.is_empty() || wanted.contains(audience))
        .map(|(audience, card)| GuideCard {
            audience: audience.to_owned(),
            steps: card.steps.clone(),
            do_not: card.avoid.clone(),
        })
        .collect();
    let view = api.view(&asked);
    let only_site = view.sites().next().filter(|_| view.sites().count() == 1);
    let site = parameters.one("site")?.or(only_site.map(|site| site.id.as_str()));
    let contacts = site.map(|site| contacts_at(&view, site)).transpose()?.unwrap_or_default();
    Ok(fresh.one(
        view.applied(),
        GuideCards { guide, cards, site: site.and_then(|id| id.parse().ok()), contacts },
    ))
}
