//! The list of guides, and their cards for staff.

use wardmesh_detection::guides::{self, cards};

use crate::http::choices::{Audiences, Rules};
use crate::http::page::Paging;
use crate::routes::prelude::*;
use crate::routes::system::contacts::SiteContact;

operations! {
    GET "/api/v1/guides" => list: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/guides/{rule}/cards" => of_rule: SEE, Sites, Page, Seconds, Never, Bearer;
}

/// The subject of a response guide.
#[derive(Debug, Serialize, ToSchema)]
struct GuideSummary {
    /// Rule name, as in a finding's `rule` field.
    rule: String,
    /// `attack`, `device` or `platform`. Platform guides have no cards.
    topic: &'static str,
    /// Heading.
    title: String,
    /// The finding in plain language.
    summary: String,
    /// Possible impact on patient safety.
    patient_safety: String,
}

impl GuideSummary {
    fn of(rule: &str) -> Option<Self> {
        let guide = guides::of(rule)?;
        let (topic, title, summary) = match cards::of(rule) {
            Some((topic, cards)) => (topic, cards.title.clone(), cards.summary.clone()),
            None => {
                let (first, rest) = rule.split_at_checked(1)?;
                (cards::PLATFORM, first.to_uppercase() + &rest.replace('-', " "), guide.what)
            }
        };
        Some(Self {
            rule: rule.to_owned(),
            topic,
            title,
            summary,
            patient_safety: guide.patient_safety,
        })
    }
}

/// The short version of a guide for one staff group.
#[derive(Debug, Serialize, ToSchema)]
struct GuideCard {
    /// Staff group.
    #[schema(inline, value_type = Audiences)]
    audience: &'static str,
    /// First steps, in order.
    steps: Vec<String>,
    /// The mistake to avoid.
    do_not: String,
}

/// A guide's cards with a site's contacts.
#[derive(Debug, Serialize, ToSchema)]
struct GuideCards {
    #[serde(flatten)]
    guide: GuideSummary,
    /// One card for each selected staff group.
    cards: Vec<GuideCard>,
    /// The requested site, or the caller's only site.
    site: Option<String>,
    /// That site's contacts.
    contacts: Vec<SiteContact>,
}

/// List response guides
#[describe(tag = "findings", operation_id = "list_guides",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<GuideSummary>)))]
async fn list(api: Api, asked: Asked) -> Reply {
    let paging = Paging::read(&asked)?;
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let taken = paging.take(
        guides::rules(),
        |rule| rule.as_bytes().to_vec(),
        |rule| GuideSummary::of(rule),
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
#[describe(tag = "findings", operation_id = "get_guide_cards",
    params(("rule" = inline(Rules), Path, description = "Rule name, as in a finding's `rule` field."),
        ("site" = Option<String>, Query, description = "Include this site's contacts."),
        ("audience" = inline(Option<Vec<Audiences>>), Query, description = "Filter by staff group."),
        ReadParameters),
    responses((status = 200, body = GuideCards)))]
async fn of_rule(api: Api, Path(rule): Path<String>, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let wanted = parameters.all_of("audience", &Audiences::words())?;
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let guide =
        GuideSummary::of(&rule).ok_or_else(|| Problem::no_such("guide", format!("{rule:.80}")))?;
    let cards = cards::of(&rule)
        .into_iter()
        .flat_map(|(_, cards)| cards.by_audience())
        .filter(|(audience, _)| wanted.is_empty() || wanted.contains(audience))
        .map(|(audience, card)| GuideCard {
            audience,
            steps: card.steps.clone(),
            do_not: card.avoid.clone(),
        })
        .collect();
    let view = api.view(&asked);
    let only_site = view.sites().next().filter(|_| view.sites().count() == 1);
    let site = parameters.one("site")?.or(only_site.map(|site| site.id.as_str()));
    let contacts =
        site.map(|site| SiteContact::at_site(&view, site)).transpose()?.unwrap_or_default();
    Ok(fresh
        .one(view.applied(), GuideCards { guide, cards, site: site.map(str::to_owned), contacts }))
}
