//! What Wardmesh can see and check, with the step that would improve each part most.

mod lists;
mod questions;

use crate::pages::parts;
use crate::prelude::*;

/// The states of a detection at a site.
const DETECTION: [(&str, &str, Tone); 3] = [
    ("watched", "Watched", Tone::Good),
    ("learning", "Still learning", Tone::Medium),
    ("not_visible", "Not visible", Tone::Neutral),
];

/// Why a device is not fully checked, and the step that closes that gap.
#[rustfmt::skip]
const REMEDIES: [(&str, &str, &str); 7] = [
    ("incomplete_feed", "Update the feeds", "/admin/feeds"),
    ("not_yet_assessed", "Update the feeds", "/admin/feeds"),
    ("no_source", "Import advisories, CVE records or an SBOM for these products", "/admin/feeds"),
    ("no_version", "Import the missing versions from an equipment list", "/devices/import"),
    ("no_product", "Import the missing models from an equipment list", "/devices/import"),
    ("not_named", "Ask the vendors, and record their letters", "/vulnerabilities"),
    ("similar_product", "Confirm the products of these models", "/coverage/questions"),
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
pub(crate) fn is_of_mirror(fault: &Value) -> bool {
    matches!(fault["check"].text(), "mirror" | "truncated" | "drops")
}

/// The faults that the page's head only counts.
fn warnings(page: &Page) -> Html {
    let shown_above = usize::from(page.faults_in_view().any(|fault| fault["failed"].flag()));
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

fn count(list: &Value, is_counted: impl Fn(&Value) -> bool) -> u64 {
    list.items().iter().filter(|one| is_counted(one)).count() as u64
}

async fn read(page: &Page, path: &'static str) -> Result<Value, Failure> {
    page.all(Link::api(path).with("site", page.site())).await
}

/// Finding the protocols that a site shows takes a scan of a week's traffic, and they rarely change.
fn detection_source(page: &Page) -> Link {
    Link::api("/detection/coverage").with("site", page.site()).with("max_age", "1h")
}

async fn sensors(page: &Page) -> Result<Html, Failure> {
    let (sensors, list) = (read(page, "/sensors").await?, page.link("/admin/sensors"));
    let states = [
        ("online", "Reporting", Tone::Good),
        ("blind", "Not capturing", Tone::High),
        ("silent", "Silent", Tone::Critical),
        ("enrolled", "Never connected", Tone::High),
        ("quarantined", "Awaiting approval", Tone::Medium),
    ];
    let is_blind = |one: &Value| {
        one["state"] == "online"
            && page
                .sites
                .items()
                .iter()
                .any(|site| site["id"] == one["site"] && site["health"] == "blind")
    };
    let parts = states.map(|(state, label, tone)| {
        (
            label,
            count(
                &sensors,
                |one| if is_blind(one) { state == "blind" } else { one["state"] == state },
            ),
            tone,
            list.clone().with("state", if state == "blind" { "online" } else { state }),
        )
    });
    let at_site =
        page.sites.items().iter().filter(|site| parts::in_view(page, &site["id"])).find_map(
            |site| {
                let title = page.site_title(site["id"].text());
                let step = match site["health"].text() {
                    "ok" | "retired" => return None,
                    "unwatched" => format!("Enrol a sensor at {title}"),
                    "blind" => format!("Mirror traffic to the sensor at {title}"),
                    _ => format!("Check the sensors at {title}"),
                };
                Some((step, list.clone().with("site", site["id"].text())))
            },
        );
    let losing = sensors
        .items()
        .iter()
        .find(|one| one["state"] != "revoked" && one["lost_events"].number() > 0)
        .map(|one| {
            (
                format!(
                    "See why {} lost {}",
                    one["name"].text(),
                    ui::plural(one["lost_events"].number(), "event")
                ),
                list.clone().join(one["id"].text()),
            )
        });
    let of_mirror = page.faults_in_view().find(|fault| is_of_mirror(fault)).map(|fault| {
        let site = fault["site"].text();
        (format!("Repair the mirror at {}", page.site_title(site)), list.clone().with("site", site))
    });
    let none =
        page.sites.items().is_empty().then(|| ("Add a site".to_owned(), Link::console("/admin")));
    // The sensor of `serve` knows the cause itself.
    let is_of_capture =
        |fault: &&Value| fault["check"] == "capture" && parts::in_view(page, &fault["site"]);
    let unchosen = page.faults["faults"]
        .items()
        .iter()
        .filter(is_of_capture)
        .find(|fault| !fault["failed"].flag());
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
    let (networks, list) = (read(page, "/networks").await?, page.link("/coverage/networks"));
    let blind = count(&networks, |one| one["blind_spot"].flag());
    let parts = [
        (
            "Traffic is seen",
            count(&networks, |one| one["blind_spot"] == false),
            Tone::Good,
            list.clone().with("blind_spot", false),
        ),
        ("Blind spots", blind, Tone::Critical, list.clone().with("blind_spot", true)),
        (
            "Not known yet",
            count(&networks, |one| one["blind_spot"].is_null()),
            Tone::Neutral,
            list.clone(),
        ),
    ];
    let is_listed = |site: &Value| {
        networks
            .items()
            .iter()
            .any(|one| one["site"] == site["id"] && one["source"] == "configured")
    };
    let mut sites = page
        .sites
        .items()
        .iter()
        .filter(|site| site["health"] != "retired" && parts::in_view(page, &site["id"]));
    let step = match sites.find(|site| !is_listed(site)).map(|site| site["id"].text()) {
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
    let counts = page.get(filtered(Link::api("/devices/counts").with("seen", "any"))).await?;
    Ok((
        label,
        counts.items().iter().map(|row| row["count"].number()).sum(),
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
    let risks = page
        .get(
            Link::api("/risks")
                .with("site", page.site())
                .with("category", "medical")
                .with("limit", 1),
        )
        .await?;
    let held_back = |reason: &str| risks["meta"]["coverage"]["reasons"][reason].number();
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
    let (feeds, list) = (page.get(Link::api("/feeds")).await?, Link::console("/admin/feeds"));
    let part = |label, states: &[&str], tone| {
        (
            label,
            count(&feeds["feeds"], |one| states.contains(&one["state"].text())),
            tone,
            list.clone(),
        )
    };
    let parts = [
        part("Current", &["current"], Tone::Good),
        part("Partial or stale", &["partial", "stale"], Tone::Medium),
        part("Missing", &["missing"], Tone::Neutral),
    ];
    let step = match feeds["warnings"].items().first() {
        Some(warning) => Some(format!("Update the feeds: {}", warning.text())),
        None => {
            (parts[2].1 > 0).then(|| "Import the optional feeds of packages and recalls".to_owned())
        }
    };
    Ok(card("Feeds", "Sources of advisories and exploits", &parts, step.map(|step| (step, list))))
}

async fn detection(page: &Page) -> Result<Html, Failure> {
    let (all, list) = (page.all(detection_source(page)).await?, page.link("/coverage/detection"));
    let parts = DETECTION.map(|(state, label, tone)| {
        (label, count(&all, |one| one["state"] == state), tone, list.clone().with("state", state))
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
    let all = page.all(detection_source(page)).await?;
    let behaviours = |state: &str| {
        let rows = all.items().iter().filter(|one| one["state"] == state);
        rows.map(|one| one["behaviour"].text()).collect::<std::collections::BTreeSet<_>>().len()
    };
    let kinds = |count| format!("{} of attack", ui::plural(count as u64, "kind"));
    let text = match (behaviours("not_visible"), behaviours("learning")) {
        (0, 0) => return Ok(Html::default()),
        (blind, 0) => format!("{} cannot be seen", kinds(blind)),
        (0, learning) => format!("Still learning to see {}", kinds(learning)),
        (blind, learning) => format!("{} cannot be seen, and {learning} not yet", kinds(blind)),
    };
    Ok(ui::gap(page.link("/coverage/detection"), &text))
}
