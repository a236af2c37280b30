//! What Wardmesh can see and check, with the step that would improve each part most.

mod lists;
mod questions;

use serde::de::{DeserializeOwned, IgnoredAny};
use wardmesh_model::detection::settings::BehaviourCoverage;
use wardmesh_model::inventory::devices::list::DeviceCount;
use wardmesh_model::inventory::networks::{NetworkSource, NetworkView};
use wardmesh_model::sets::{BehaviourState, FeedState, Gap};
use wardmesh_model::system::faults::Fault;
use wardmesh_model::system::sensors::{SensorState, SensorView};
use wardmesh_model::system::sites::{SiteHealth, SiteView};
use wardmesh_model::vulnerabilities::feeds::Feeds;

use crate::pages::parts;
use crate::prelude::*;

/// The states of a detection at a site.
const DETECTION: [(BehaviourState, &str, Tone); 3] = [
    (BehaviourState::Watched, "Watched", Tone::Good),
    (BehaviourState::Learning, "Still learning", Tone::Medium),
    (BehaviourState::NotVisible, "Not visible", Tone::Neutral),
];

/// Why a device is not fully checked, and the step that closes that gap.
#[rustfmt::skip]
const REMEDIES: [(Gap, &str, &str); 7] = [
    (Gap::IncompleteFeed, "Update the feeds", "/admin/feeds"),
    (Gap::NotYetAssessed, "Update the feeds", "/admin/feeds"),
    (Gap::NoSource, "Import advisories, CVE records or an SBOM for these products", "/admin/feeds"),
    (Gap::NoVersion, "Import the missing versions from an equipment list", "/devices/import"),
    (Gap::NoProduct, "Import the missing models from an equipment list", "/devices/import"),
    (Gap::NotNamed, "Ask the vendors, and record their letters", "/vulnerabilities"),
    (Gap::SimilarProduct, "Confirm the products of these models", "/coverage/questions"),
];

/// A part of a bar: its name, count, colour and list.
type Part = (&'static str, u64, Tone, Link);

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/coverage", get(show))
        .route("/console/coverage/detection", get(lists::detection))
        .route("/console/coverage/networks", get(lists::networks))
        .route("/console/coverage/questions", get(questions::list))
        .route("/console/coverage/questions/{id}", get(questions::show).post(questions::answer))
}

async fn show(page: Page) -> Reply {
    let cards = [
        sensors(&page).await?,
        networks(&page).await?,
        identification(&page).await?,
        versions(&page).await?,
        feeds(&page).await?,
        detection(&page).await?,
    ];
    let questions = questions::card(&page).await?;
    let lead =
        "What Wardmesh can see and check. Where it cannot, no finding does not mean no problem.";
    page.render(
        Heading::new("Coverage")
            .lead(lead)
            .actions(html! { a.button href=(page.link("/coverage/questions")) { "Questions" } }),
        html! { div.stack { (warnings(&page)) (questions) div.coverage { @for card in cards { (card) } } } },
    )
}

/// Whether a fault is a warning about a sensor's mirror.
pub(crate) fn is_of_mirror(fault: &Fault) -> bool {
    matches!(fault.check.as_str(), "mirror" | "truncated" | "drops")
}

/// The faults that the page's head only counts.
fn warnings(page: &Page) -> Html {
    let shown_above = usize::from(page.faults_in_view().any(|fault| fault.failed));
    let faults = Vec::from_iter(page.faults_in_view().skip(shown_above));
    html! {
        @if !faults.is_empty() {
            (ui::card("Warnings", html! { ul { @for fault in faults { li { (page.fault(fault)) } } } }))
        }
    }
}

fn card(title: &str, unit: &str, parts: &[Part], step: Option<(String, Link)>) -> Html {
    let linked: Vec<_> = parts
        .iter()
        .map(|(label, count, tone, to)| (html! { a href=(to) { (label) } }, *count, *tone))
        .collect();
    ui::card_with(
        title,
        unit,
        html! {
            (chart::shares(&linked))
            @match step {
                Some((step, to)) => p { span.muted { "Next: " } a href=(to) { (step) } },
                None => p.muted { "Nothing to do." },
            }
        },
    )
}

fn count<T>(items: &[T], is_counted: impl Fn(&T) -> bool) -> u64 {
    items.iter().filter(|one| is_counted(one)).count() as u64
}

async fn read<T: DeserializeOwned>(page: &Page, path: &'static str) -> Result<Vec<T>, Failure> {
    Ok(page.all(Link::api(path).with("site", page.site())).await?.data)
}

fn sites_in_view(page: &Page) -> impl Iterator<Item = &SiteView> {
    page.sites.data.iter().filter(|site| parts::in_view(page, &[&site.id]))
}

/// Finding the protocols that a site shows takes a scan of a week's traffic, and they rarely change.
fn detection_source(page: &Page) -> Link {
    Link::api("/detection/coverage").with("site", page.site()).with("max_age", "1h")
}

async fn sensors(page: &Page) -> Result<Html, Failure> {
    let sensors: Vec<SensorView> = read(page, "/sensors").await?;
    let list = page.link("/admin/sensors");
    let is_blind = |one: &SensorView| {
        one.state == SensorState::Online
            && page
                .sites
                .data
                .iter()
                .any(|site| site.id == one.site && site.health == SiteHealth::Blind)
    };
    let link = |state: SensorState| list.clone().with("state", state);
    let part = |label, state, tone| {
        (label, count(&sensors, |one| one.state == state && !is_blind(one)), tone, link(state))
    };
    let parts = [
        part("Reporting", SensorState::Online, Tone::Good),
        ("Not capturing", count(&sensors, is_blind), Tone::High, link(SensorState::Online)),
        part("Silent", SensorState::Silent, Tone::Critical),
        part("Never connected", SensorState::Enrolled, Tone::High),
        part("Awaiting approval", SensorState::Quarantined, Tone::Medium),
    ];
    let at_site = sites_in_view(page).find_map(|site| {
        let title = page.site_title(&site.id);
        let step = match site.health {
            SiteHealth::Ok | SiteHealth::Retired => return None,
            SiteHealth::Unwatched => format!("Enrol a sensor at {title}"),
            SiteHealth::Blind => format!("Mirror traffic to the sensor at {title}"),
            SiteHealth::Degraded | SiteHealth::Silent | SiteHealth::Unknown => {
                format!("Check the sensors at {title}")
            }
        };
        Some((step, list.clone().with("site", &site.id)))
    });
    let losing =
        sensors.iter().find(|one| one.state != SensorState::Revoked && one.lost_events > 0);
    let losing = losing.map(|one| {
        let step = format!("See why {} lost {}", one.name, ui::plural(one.lost_events, "event"));
        (step, list.clone().join(one.id))
    });
    let of_mirror = page.faults_in_view().find(|fault| is_of_mirror(fault)).map(|fault| {
        let site = fault.site.text();
        (format!("Repair the mirror at {}", page.site_title(site)), list.clone().with("site", site))
    });
    let none =
        page.sites.data.is_empty().then(|| ("Add a site".to_owned(), Link::console("/admin")));
    // The sensor of `serve` knows the cause itself.
    let unchosen = page.faults_in_view().find(|fault| fault.check == "capture" && !fault.failed);
    let unchosen = unchosen
        .map(|_| ("Not capturing: choose an interface".to_owned(), Link::console("/setup")));
    Ok(card(
        "Sensors",
        "Sensors by status",
        &parts,
        none.or(unchosen).or(at_site).or(of_mirror).or(losing),
    ))
}

async fn networks(page: &Page) -> Result<Html, Failure> {
    let networks: Vec<NetworkView> = read(page, "/networks").await?;
    let list = page.link("/coverage/networks");
    let blind = count(&networks, |one| one.blind_spot == Some(true));
    let parts = [
        (
            "Traffic is seen",
            count(&networks, |one| one.blind_spot == Some(false)),
            Tone::Good,
            list.clone().with("blind_spot", false),
        ),
        ("Blind spots", blind, Tone::Critical, list.clone().with("blind_spot", true)),
        (
            "Not known yet",
            count(&networks, |one| one.blind_spot.is_none()),
            Tone::Neutral,
            list.clone(),
        ),
    ];
    let is_listed = |site: &SiteView| {
        networks.iter().any(|one| one.site == site.id && one.source == NetworkSource::Configured)
    };
    let unlisted =
        sites_in_view(page).find(|site| site.health != SiteHealth::Retired && !is_listed(site));
    let step = match unlisted.map(|site| &site.id) {
        _ if blind > 0 => Some((
            format!("Mirror {} to a sensor", ui::plural(blind, "network")),
            list.with("blind_spot", true),
        )),
        Some(site) => Some((
            format!("List the subnets of {}, so that an unseen one shows", page.site_title(site)),
            Link::console("/admin/sites").join(site),
        )),
        None => (parts[2].1 > 0).then(|| {
            (
                "Look again tomorrow: no traffic from some networks has arrived yet".to_owned(),
                parts[2].3.clone(),
            )
        }),
    };
    Ok(card("Networks", "Known subnets", &parts, step))
}

/// The devices that pass some filters, as a part.
async fn devices(
    page: &Page,
    label: &'static str,
    tone: Tone,
    filters: &[(&str, &str)],
) -> Result<Part, Failure> {
    let filtered = |link: Link| {
        filters
            .iter()
            .fold(link.with("site", page.site()), |link, (name, value)| link.and(name, value))
    };
    let counts: List<DeviceCount> =
        page.get(filtered(Link::api("/devices/counts").with("seen", "any"))).await?;
    Ok((
        label,
        counts.data.iter().map(|row| row.count).sum(),
        tone,
        filtered(Link::console("/devices")),
    ))
}

async fn identification(page: &Page) -> Result<Html, Failure> {
    let parts = [
        devices(page, "Model known", Tone::Good, &[("model", "known")]).await?,
        devices(page, "Class only", Tone::Medium, &[("model", "unknown"), ("class", "known")])
            .await?,
        devices(page, "Unidentified", Tone::Neutral, &[("model", "unknown"), ("class", "unknown")])
            .await?,
    ];
    let step = (parts[1].1 + parts[2].1 > 0).then(|| {
        ("Import their models from an equipment list".to_owned(), page.link("/devices/import"))
    });
    Ok(card("Identification", "All devices", &parts, step))
}

async fn versions(page: &Page) -> Result<Html, Failure> {
    let parts = [
        devices(page, "Checked", Tone::Good, &[("category", "medical"), ("assessment", "checked")])
            .await?,
        devices(
            page,
            "Partly checked",
            Tone::Medium,
            &[("category", "medical"), ("assessment", "partly_checked")],
        )
        .await?,
        devices(
            page,
            "Not checked",
            Tone::Neutral,
            &[("category", "medical"), ("assessment", "not_checked")],
        )
        .await?,
    ];
    let risks: List<IgnoredAny> = page
        .get(
            Link::api("/risks")
                .with("site", page.site())
                .with("category", "medical")
                .with("limit", 1),
        )
        .await?;
    let reasons = risks.meta.coverage.map_or_default(|coverage| coverage.reasons);
    let held_back = |reason: &Gap| reasons.get(reason.as_str()).copied().unwrap_or_default();
    let best = REMEDIES
        .into_iter()
        .rev()
        .filter(|(reason, ..)| held_back(reason) > 0)
        .max_by_key(|(reason, ..)| held_back(reason));
    Ok(card(
        "Versions",
        "Medical devices, checked for known vulnerabilities",
        &parts,
        best.map(|(_, step, path)| (step.to_owned(), page.link(path))),
    ))
}

async fn feeds(page: &Page) -> Result<Html, Failure> {
    let Feeds { feeds, warnings } = page.get(Link::api("/feeds")).await?;
    let list = Link::console("/admin/feeds");
    let part = |label, states: &[FeedState], tone| {
        (label, count(&feeds, |one| states.contains(&one.state)), tone, list.clone())
    };
    let parts = [
        part("Current", &[FeedState::Current], Tone::Good),
        part("Partial or stale", &[FeedState::Partial, FeedState::Stale], Tone::Medium),
        part("Missing", &[FeedState::Missing], Tone::Neutral),
    ];
    let step = match warnings.first() {
        Some(warning) => Some(format!("Update the feeds: {warning}")),
        None => {
            (parts[2].1 > 0).then(|| "Import the optional feeds of packages and recalls".to_owned())
        }
    };
    Ok(card("Feeds", "Sources of advisories and exploits", &parts, step.map(|step| (step, list))))
}

async fn detection(page: &Page) -> Result<Html, Failure> {
    let all: List<BehaviourCoverage> = page.all(detection_source(page)).await?;
    let list = page.link("/coverage/detection");
    let parts = DETECTION.map(|(state, label, tone)| {
        (label, count(&all.data, |one| one.state == state), tone, list.clone().with("state", state))
    });
    let step = match &parts {
        [_, _, (_, 1.., _, to)] => Some(("See which traffic to mirror".to_owned(), to.clone())),
        [_, (_, 1.., _, to), _] => Some(("See when learning ends".to_owned(), to.clone())),
        _ => None,
    };
    Ok(card("Detection", "Behaviours at each site", &parts, step))
}

/// The mark beside a list of findings: how many behaviours cannot raise one at some site.
pub(crate) async fn detection_gap(page: &Page) -> Result<Html, Failure> {
    let all: List<BehaviourCoverage> = page.all(detection_source(page)).await?;
    let behaviours = |state: BehaviourState| {
        let rows = all.data.iter().filter(|one| one.state == state);
        rows.map(|one| &one.behaviour).collect::<std::collections::BTreeSet<_>>().len()
    };
    let kinds = |count: usize| format!("{} of attack", ui::plural(count, "kind"));
    let text = match (behaviours(BehaviourState::NotVisible), behaviours(BehaviourState::Learning))
    {
        (0, 0) => return Ok(Html::default()),
        (blind, 0) => format!("{} cannot be seen", kinds(blind)),
        (0, learning) => format!("Still learning to see {}", kinds(learning)),
        (blind, learning) => format!("{} cannot be seen, and {learning} not yet", kinds(blind)),
    };
    Ok(ui::gap(page.link("/coverage/detection"), &text))
}
