//! The actions that help most, the exposures, and the advisory library.

mod advisory;
pub(crate) mod coverage;
mod decisions;
mod letters;
pub(crate) mod models;
mod recalls;

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_model::sets::{RemedyKind, Standing};
use wardmesh_model::vulnerabilities::advisories::AdvisoryRow;
use wardmesh_model::vulnerabilities::exposures::{EquipmentView, GroupView};
use wardmesh_model::vulnerabilities::risks::RankedAction;

use super::{lists, parts};
use crate::figures::Figures;
use crate::prelude::*;

/// Characters of a source's text in a row of the actions.
const DETAIL_MAX: usize = 160;

pub(super) fn routes() -> Router {
    Router::new()
        .route("/console/vulnerabilities", get(first))
        .route("/console/vulnerabilities/letters", get(letters::form).post(letters::record))
        .route("/console/vulnerabilities/letters/{id}/withdraw", post(letters::withdraw))
        .route("/console/vulnerabilities/library", get(library))
        .route("/console/vulnerabilities/{id}", get(advisory::show))
        .route("/console/vulnerabilities/{id}/devices", post(decisions::for_devices))
        .route("/console/vulnerabilities/{id}/model", post(decisions::for_model))
        .route(
            "/console/vulnerabilities/{id}/patch",
            get(decisions::patch_form).post(decisions::patch),
        )
        .route("/console/vulnerabilities/recalls", get(recalls::list))
        .route("/console/recalls/{id}", get(recalls::show))
}

const VIEWS: [(&str, &str); 4] = [
    ("Actions", "/vulnerabilities"),
    ("Exposures", "/lists/exposures"),
    ("Recalls", "/vulnerabilities/recalls"),
    ("All advisories", "/vulnerabilities/library"),
];

pub(super) fn exposures(page: &Page, list: &lists::List<'_>, actions: Html) -> Reply {
    page.render(
        Heading::new("Vulnerabilities").actions(actions),
        html! {
            (parts::tabs(page, "Exposures", &VIEWS))
            (list.bar()) (list.tools("")) (list_coverage(page, list)) (list.table(None))
        },
    )
}

fn list_coverage(page: &Page, list: &lists::List<'_>) -> Html {
    ui::coverage(page, list.meta().and_then(|meta| meta.coverage.as_deref()))
}

fn render(page: &Page, view: &str, lead: &str, body: Html) -> Reply {
    let import = html! { @if page.may("POST", "/recalls/import") { a.button href=(page.link("/vulnerabilities/letters")) { "Record a letter" } " " a.button href="/console/admin/feeds" { "Import" } } };
    page.render(
        Heading::new("Vulnerabilities").lead(lead).actions(import),
        html! { (parts::tabs(page, view, &VIEWS)) (body) },
    )
}

fn exploited(advisory: &AdvisoryRow) -> Html {
    html! { @if !advisory.known_exploited.is_empty() { (ui::badge(Tone::Critical, "Known exploited")) } }
}

fn cvss(advisory: &AdvisoryRow) -> Html {
    let severity = advisory.publication.severity.map_or("", |level| level.as_str());
    html! { @if ui::is_letter(&advisory.id) { (ui::badge(Tone::of(severity), format!("{}, by the vendor", ui::label(severity)))) }
    @else if let Some(score) = advisory.publication.cvss { (ui::badge(Tone::of(severity), format!("CVSS {score:.1} {severity}"))) } }
}

fn advisory_cell(page: &Page, advisory: &AdvisoryRow) -> Html {
    html! { td.wide { a href=(page.link("/vulnerabilities").join(&advisory.id)) { (advisory.id) } " " (exploited(advisory)) small { (advisory.title) } } }
}

/// A row that stands for all CVEs of one software, with the most urgent of them.
pub(super) fn software_cell(page: &Page, group: &GroupView, most_urgent: &str) -> Html {
    html! {
        td.wide {
            a href=(page.link("/vulnerabilities").with("software", &group.software)) { (group.software) }
            @if group.known_exploited > 0 { " " (ui::badge(Tone::Critical, "Known exploited")) }
            small { (ui::cve_counts(group)) ". Most urgent: " a href=(page.link("/vulnerabilities").join(most_urgent)) { (most_urgent) } }
        }
    }
}

/// The name of a device or of listed equipment that no sensor has seen, and where to find it.
fn equipment_cells(page: &Page, unit: &EquipmentView) -> Html {
    let (asset_tag, serial, ip) = (unit.asset_tag.text(), unit.serial.text(), unit.ip.text());
    let name = ui::first_name(&[&unit.name, asset_tag, serial, ip, unit.mac.text(), &unit.device]);
    html! {
        td {
            (ui::device_link(Some(&unit.device), name)) @if !unit.seen { small { "Not seen on the network" } }
            small { (asset_tag) " " (serial.or_text(ip)) }
        }
        td { (page.site_titles(&unit.sites)) small { (unit.location.text()) } }
    }
}

/// Badges with the count of each status, which lead to those devices.
fn counts(states: &BTreeMap<String, u32>, devices: &Link) -> Html {
    ui::or_dash(html! {
        @for state in Standing::ALL.map(Standing::as_str) {
            @if let Some(count @ 1..) = states.get(state).copied() {
                a.badge.count.(Tone::of(state)) href=(devices.clone().with("filter", lists::term("state", state))) { b { (ui::number(count)) } " " (state.replace('_', " ")) } " "
            }
        }
    })
}

/// The actions, or the way to the exposures of one software.
async fn first(page: Page) -> Reply {
    match page.query("software") {
        "" => remedies(page).await,
        software => page.done(
            page.link("/lists/exposures").with("filter", lists::term("software", software)),
            "",
        ),
    }
}

/// The start of a source's text. Its advisory's page has the rest.
fn abridged(text: &str) -> String {
    match text.char_indices().nth(DETAIL_MAX) {
        Some((end, _)) => format!("{}…", text[..end].trim_end()),
        None => text.to_owned(),
    }
}

async fn remedies(page: Page) -> Reply {
    let source = page
        .forward(Link::api("/risks/actions"), &["site"])
        .with("sort", "urgency")
        .with("findings", false);
    let remedies: List<RankedAction> = page.list(source.clone()).await?;
    let most = remedies.data.iter().map(|one| one.reduction).max().unwrap_or_default();
    let may_assign = page.may("POST", "/work-items");
    let table = Table::new("Actions")
        .columns(&["Action", "Act", "Advisories"])
        .numbers(&["Devices", "Highest risk", "Risk points removed"])
        .columns(&["Work"])
        .empty("No actions to suggest", "Actions appear when devices have exposures or insecure services.")
        .export(&source)
        .paged(&page, &remedies)
        .rows(&remedies.data, |remedy| html! {
            @let examples: BTreeSet<_> = remedy.examples.iter().map(String::as_str).collect();
            td.wide {
                a href=(parts::remedy_devices(&page, remedy)) { (ui::with_dates(&remedy.display_title)) } @if let Some(detail) = &remedy.detail { small { (ui::sentence(&abridged(detail))) } }
                @if !remedy.stays_open.is_empty() { small { "For the vulnerabilities that stay open, " a href=(page.link("/segmentation")) { "restrict access" } " and ask the vendor." } }
                small.one-line { "For example " (Vec::from_iter(examples).join(", ")) }
                @if remedy.kind == RemedyKind::Replace { small { a href=(page.link("/segmentation")) { "Isolate them with a policy" } } } }
            td { (ui::urgency(remedy.urgency, remedy.act_within_days)) }
            td { (ui::or_dash(html! { @for id in &remedy.advisories { a.nowrap href=(page.link("/vulnerabilities").join(id)) { (id) } " " } })) }
            td.num { (parts::remedy_units(remedy)) }
            td.num { (ui::number(remedy.max_risk)) }
            td.num { (ui::number(remedy.reduction)) (chart::meter(remedy.reduction, most, Tone::Good)) }
            td {
                @for item in &remedy.work { (super::work::brief(&page, item)) }
                @if remedy.work.is_empty() {
                    (ui::or_dash(html! { @if may_assign { a.button.small href=(page.link("/work-items/new").with("remedy", &remedy.key)) { "Create work item" } } }))
                }
            }
        });
    let figures = Figures::today(&page).await?;
    let stat = |key: &str, tone: Tone| figures.stat(&page, key, tone, figures.change(&page, key));
    let body = html! {
        div.stats {
            (stat("exploited", Tone::Critical)) (stat("vulnerable_life_support", Tone::Critical))
            (stat("vulnerable", Tone::High)) (stat("unchecked", Tone::Medium))
        }
        (ui::coverage(&page, remedies.meta.coverage.as_deref())) (table)
    };
    render(
        &page,
        "Actions",
        "The most urgent comes first, then the one that removes the most risk.",
        body,
    )
}

async fn library(page: Page) -> Reply {
    let source = page.forward(Link::api("/advisories"), &["q"]);
    let advisories: List<AdvisoryRow> = page.list(source.clone()).await?;
    let query = page.query("q").trim();
    let coverage = match advisories.data.is_empty() && query.to_uppercase().starts_with("CVE-") {
        true => parts::coverage(&page, Link::api("/exposures").with("advisory", query)).await?,
        false => Html::default(),
    };
    let table = Table::new("Advisories")
        .columns(&["Advisory", "Severity", "Publisher", "Last revised"])
        .numbers(&["CVEs"])
        .empty("No advisory found", html! { "Only " a href="/console/admin/feeds" { "imported advisories" } " are searched." })
        .export(&source)
        .paged(&page, &advisories)
        .rows(&advisories.data, |advisory| html! {
            (advisory_cell(&page, advisory))
            td { (ui::or_dash(cvss(advisory))) }
            td { (advisory.publication.publisher.text()) }
            td { (ui::day(advisory.publication.released_at)) }
            td.num { (advisory.cves.len()) }
        });
    let search = Field::new("q", "Advisory, CVE or product").value(page.query("q")).input("search");
    render(
        &page,
        "All advisories",
        "Every imported advisory, whether or not it matches a device.",
        html! { (page.filters(&["q"], search)) (coverage) (table) },
    )
}
