//! The overview: is something happening now, what should we do next, and are we getting better?

#[cfg(test)]
mod tests;
mod week;

use serde::de::IgnoredAny;
use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::system::sites::{SiteHealth, SiteView};
use wardmesh_model::vulnerabilities::coverage::CoverageView;
use wardmesh_model::vulnerabilities::risks::RankedAction;

use crate::figures::Figures;
use crate::pages::detection::findings;
use crate::pages::parts;
use crate::pages::system::setup::Checklist;
use crate::pages::vulnerabilities::coverage;
use crate::prelude::*;

/// Rows of each list, so that the page fits one screen.
const ROWS: usize = 4;

pub(crate) fn routes() -> Router {
    Router::new().route("/console", get(overview))
}

async fn overview(page: Page) -> Reply {
    let checklist = Checklist::read(&page).await?;
    if page.sites.data.iter().all(|site| site.devices == 0) && !has_listed_equipment(&page).await? {
        return crate::pages::system::setup::render(&page, "Welcome to Wardmesh", &checklist).await;
    }
    let here = |path| Link::api(path).with("site", page.site());
    let pending = findings::pending(findings::brief_source().with("site", page.site()));
    let severe = pending.and("severity", "critical").and("severity", "high");
    let (figures, severe, actions) = futures::try_join!(
        Figures::read(&page),
        page.take(severe.with("nested", true).with("sort", "severity"), ROWS),
        page.take(here("/risks/actions").with("sort", "urgency").with("findings", false), ROWS),
    )?;
    let heading = Heading::new("Overview").actions(checklist.reminder());
    let headlines = headlines(&page, &figures, actions.meta.coverage.as_deref());
    if !page.query("week").is_empty() {
        let cards = week::cards(&page, &figures, page.query("week")).await?;
        return page.render(heading, html! { (headlines) div.overview.week { (cards) } });
    }
    let is_shown =
        |site: &&SiteView| site.health != SiteHealth::Retired && parts::in_view(&page, &[&site.id]);
    let sites: Vec<_> = page.sites.data.iter().filter(is_shown).collect();
    let all = |to: Link, label: &str| html! { a href=(to) { (label) } };
    let now = html! { (coverage::detection_gap(&page).await?) (all(figures.link("severe_findings", page.site()), "All severe findings")) };
    let compared = if sites.len() > ROWS {
        format!("All {} sites", sites.len())
    } else {
        "Full report".to_owned()
    };
    let body = html! {
        (headlines)
        div.overview {
            (ui::card_with("Happening now", now, happening(&page, &severe.data, figures.seen("devices") == 0 && figures.listed("devices") > 0)))
            (ui::card_with("What to do next", all(page.link("/vulnerabilities"), "All actions"), next(&page, &actions)))
            (ui::card_with("Are we getting better?", all(page.link("").with("week", "all"), "Changes this week"), trend(&figures)))
            (ui::card_with("Medical devices by site", all(page.link("/report"), &compared), figures.by_site(&["vulnerable", "unchecked", "segmented"], sites, ROWS, true)))
        }
    };
    page.render(heading, body)
}

/// The chart, and the ways in which it differs from the tiles.
fn trend(figures: &Figures) -> Html {
    html! {
        (figures.chart())
        @if figures.listed("devices") > 0 || figures.has_imported_days() { p { small {
            @if figures.listed("devices") > 0 { "The lines leave out devices that no sensor has seen. " }
            @if figures.has_imported_days() { "Some days were not measured here." }
        } } }
    }
}

async fn has_listed_equipment(page: &Page) -> Result<bool, Failure> {
    let listed: List<IgnoredAny> = page.take(Link::api("/devices").with("seen", false), 1).await?;
    Ok(!listed.data.is_empty())
}

fn headlines(page: &Page, figures: &Figures, coverage: Option<&CoverageView>) -> Html {
    let stat = |key: &str, tone: Tone, note: Html| figures.stat(page, key, tone, note);
    let change = |key: &str| figures.change(page, key);
    let unchecked = match figures.value("unchecked") {
        0 if coverage.is_some_and(|coverage| !coverage.warnings.is_empty()) => {
            ui::gap(page.link("/coverage"), "A feed is incomplete")
        }
        _ => figures.unchecked_or_change(page, "vulnerable"),
    };
    let vital = match figures.value("vulnerable_life_support") {
        0 => unchecked.clone(),
        _ => change("vulnerable_life_support"),
    };
    html! {
        div.stats {
            (stat("severe_findings", Tone::Critical, change("severe_findings")))
            (stat("vulnerable_life_support", Tone::Critical, vital))
            (stat("overdue_work", Tone::High, change("overdue_work")))
            (stat("high_risk", Tone::High, change("high_risk")))
            (stat("vulnerable", Tone::High, unchecked))
            (stat("medical_devices", Tone::Neutral, match figures.value("blind_spots") {
                0 => html! { "of " a href=(figures.link("devices", page.site())) { (ui::plural(figures.value("devices"), "device")) } },
                count => ui::gap(figures.link("blind_spots", page.site()), &ui::plural(count, "blind spot")),
            }))
            @if figures.value("unidentified") > 0 {
                (stat("unidentified", Tone::Medium, html! { a href=(page.link("/devices/look-alikes")) { "Name look-alikes" } }))
            }
        }
    }
}

fn happening(page: &Page, findings: &[FindingView], has_only_lists: bool) -> Html {
    html! {
        @if findings.is_empty() && has_only_lists {
            (ui::empty("No sensor has seen a device", html! { "The figures come from your equipment lists. To detect attacks, " a href="/console/setup" { "connect a sensor" } "." }))
        } @else if findings.is_empty() { (ui::empty("No critical or high finding is waiting", "")) }
        ul.list.brief {
            @for finding in findings {
                li {
                    (ui::status(finding.severity.as_str()))
                    div {
                        a href=(page.link("/findings").join(finding.id)) { (finding.display_title) }
                        small { (findings::sites(page, finding)) (findings::reach(finding)) " · " (ui::ago(page, finding.last_seen)) }
                        (findings::first_step(finding))
                    }
                }
            }
        }
    }
}

fn next(page: &Page, actions: &List<RankedAction>) -> Html {
    html! {
        @if actions.data.is_empty() { (ui::empty("Nothing to fix was found", ui::coverage(page, actions.meta.coverage.as_deref()))) }
        ul.list.brief.clipped {
            @for action in &actions.data {
                li {
                    @if action.urgency.is_some() { (ui::urgency_badge(action.urgency)) } @else { span {} }
                    div {
                        a href=(parts::remedy_devices(page, action)) { (ui::with_dates(&action.display_title)) }
                        small {
                            (parts::remedy_units(action))
                            @if let Some(item) = action.work.first() { " · due " (ui::day(item.due)) }
                            @else if let Some(days) = action.act_within_days { " · within " (ui::plural(days, "day")) }
                        }
                    }
                }
            }
        }
    }
}
