//! The list of models, and one page for each, whether or not the hospital owns it.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_model::inventory::devices::list::DeviceCount;
use wardmesh_model::inventory::flows::FlowDirection;
use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::vulnerabilities::exposures::ModelDisposition;
use wardmesh_model::vulnerabilities::models::{ModelReview, ModelTraffic};
use wardmesh_model::vulnerabilities::recalls::RecallView;
use wardmesh_model::vulnerabilities::sboms::SbomRow;

use crate::pages::parts;
use crate::prelude::*;

pub(super) mod products;

/// Recalls that a page reads.
const RECALLS_MAX: usize = 20;

pub(crate) fn routes() -> Router {
    Router::new()
        .route("/console/models", get(list))
        .route("/console/models/review", get(show))
        .route("/console/models/support", post(set_support))
        .route("/console/models/products", get(products::show).post(products::decide))
}

/// The page of a model.
pub(crate) fn link(page: &Page, vendor: &str, model: &str) -> Link {
    page.link("/models/review").with("vendor", vendor).with("model", model)
}

fn devices(page: &Page, vendor: &str, model: &str) -> Link {
    page.link("/devices").with("vendor", vendor).with("model", model)
}

/// A count's value of an attribute that its request named in `by`.
pub(crate) fn attribute<'a>(row: &'a DeviceCount, name: &str) -> Option<&'a str> {
    row.values.get(name)?.as_deref()
}

/// The counts of the models whose units match a text.
pub(crate) fn source(page: &Page, text: &str) -> Link {
    Link::api("/devices/counts")
        .with("seen", "any")
        .with("site", page.site())
        .with("q", text)
        .and("by", "vendor")
        .and("by", "model")
}

pub(crate) fn table(page: &Page, table: Table, counts: &[DeviceCount]) -> Html {
    let known = counts.iter().filter_map(|row| Some((row, attribute(row, "model")?)));
    table.columns(&["Model", "Vendor"]).numbers(&["Devices", "Highest risk"]).rows(known, |(row, model)| html! {
        @let vendor = attribute(row, "vendor").unwrap_or_default();
        td.name { a href=(link(page, vendor, model)) { (model) } }
        td { (ui::or_dash(vendor)) }
        td.num { a href=(devices(page, vendor, model).with("vendor", vendor.or_text("unknown")).with("q", page.query("q"))) { (ui::number(row.count.saturating_sub(row.listed_twice.unwrap_or(0)))) } }
        td.num { (row.max_risk) }
    })
}

fn chooser(page: &Page) -> Html {
    html! {
        form.filters method="get" action="/console/models/review" {
            (Field::new("vendor", "Vendor").value(page.query("vendor")).text())
            (Field::new("model", "Model").value(page.query("model")).required().text())
            (Field::new("firmware", "Firmware").value(page.query("firmware")).text())
            button { "Review" }
        }
    }
}

async fn list(page: Page) -> Reply {
    let counts: List<DeviceCount> = page.list(source(&page, page.query("q"))).await?;
    let unknown: List<DeviceCount> = page
        .get(
            Link::api("/devices/counts")
                .with("seen", "any")
                .with("site", page.site())
                .with("model", "unknown"),
        )
        .await?;
    let models = Table::new("Models")
        .empty("No model is known", "Models come from traffic, labels and equipment lists.")
        .paged(&page, &counts);
    crate::pages::inventory::devices::section(
        &page,
        html! {
            (page.filters(&["q"], Field::new("q", "Search your models").value(page.query("q")).input("search")))
            (table(&page, models, &counts.data))
            p { a href=(page.link("/devices").with("model", "unknown")) { (ui::plural(unknown.data.first().map_or(0, |row| row.count), "device")) } " without a known model" }
            (ui::card_with("Review any model", "Also one that you do not own yet", chooser(&page)))
        },
    )
}

fn version(firmware: &str) -> &str {
    if firmware.is_empty() { "Unknown" } else { firmware }
}

fn units(page: &Page, review: &ModelReview) -> Html {
    let mut sites = BTreeMap::<_, BTreeMap<_, _>>::new();
    for row in &review.units {
        sites.entry(&row.site).or_default().insert(row.firmware.text(), row.count);
    }
    let versions: BTreeSet<_> = sites.values().flat_map(BTreeMap::keys).copied().collect();
    let table = Table::new("Devices by site and firmware")
        .columns(&["Site"])
        .numbers(&versions.iter().map(|one| version(one)).collect::<Vec<_>>());
    html! {
        (table.empty("No sensor has seen this model", "").rows(&sites, |(site, counts)| html! {
            td { (page.site_title(site)) }
            @for firmware in &versions {
                @let list = devices(page, page.query("vendor"), &review.model).with("seen", true).with("site", site).with("firmware", version(firmware).to_lowercase());
                td.num { (ui::or_dash(html! { @if let Some(count) = counts.get(firmware) { a href=(list) { (ui::number(*count)) } } })) }
            }
        }))
        @if let count @ 1.. = review.unseen {
            p { "Equipment lists have " a href=(devices(page, page.query("vendor"), &review.model).with("seen", false)) { (ui::plural(count, "device")) } " that no seen device has joined."
                @if let twice @ 1.. = review.listed_twice { " Of these, " (ui::number(twice)) " may be the devices above, and count once." } }
        }
    }
}

fn advisories(page: &Page, review: &ModelReview) -> Html {
    let table = Table::new("Advisories")
        .columns(&["Advisory", "By firmware", "Fixed in"])
        .numbers(&["CVSS"]);
    let table = table.empty(
        "No imported advisory names this model",
        "An advisory under another name, or about a component, would not match.",
    );
    html! {
        (table.rows(&review.advisories, |one| html! {
            td.wide {
                a href=(page.link("/vulnerabilities").join(&one.id)) { (one.id) }
                @if one.known_exploited { " " (ui::badge(Tone::Critical, "Known exploited")) }
                small { (one.title) }
            }
            td { @for (firmware, state) in &one.versions { div.nowrap { (version(firmware)) " " (ui::status(state.as_str())) } } }
            td { (ui::or_dash(one.fixed_version.text())) }
            td.num { (ui::score(&one.id, one.cvss)) }
        }))
        @if review.advisory_count > review.advisories.len() { p.muted { "These are the most urgent of " (ui::number(review.advisory_count)) "." } }
    }
}

fn connections(page: &Page, traffic: &ModelTraffic, are_new: bool) -> Html {
    let rows = traffic.connections.iter().filter(|one| one.introduced_by.is_some() == are_new);
    let table = Table::new(if are_new { "Connections of newer firmware" } else { "Usual peers" })
        .columns(&["Connection", "Devices by firmware"]);
    let compared = traffic.observed.keys().filter(|firmware| !firmware.is_empty()).count();
    let table = match are_new {
        true if compared < 2 => table.empty(
            "Nothing to compare",
            "Traffic was seen of fewer than two known firmware versions. A device counts only with its traffic since its update.",
        ),
        true => table.columns(&["Effect of the policies"]).empty(
            "No new connection was seen",
            "A rare connection, or one that passes no sensor, may be missing.",
        ),
        false => table.empty("No traffic was seen", ""),
    };
    table.rows(rows, |one| html! {
        td {
            (one.service.to_uppercase()) @if one.direction == FlowDirection::Outbound { " to " } @else { " from " }
            @if one.external { (one.peer) " " (ui::badge(Tone::High, "External")) } @else { (ui::label(&one.peer)) }
            small { (page.site_titles(&one.sites)) }
        }
        td { @for (firmware, count) in &one.versions { div.nowrap { (version(firmware)) ": " (count) " of " (traffic.observed.get(firmware).unwrap_or(&0)) } } }
        @if are_new {
            td {
                @if one.policies.is_empty() { span.muted { "No simulated or deployed policy covers these devices" } }
                @for effect in &one.policies {
                    div {
                        (ui::status(effect.outcome.as_str())) " at " (page.site_title(&effect.site)) " by "
                        a href=(Link::console("/policies").join(&effect.policy)) { (effect.policy) }
                        @if !effect.deployed { ", once deployed" }
                    }
                }
            }
        }
    })
}

/// Recalls, SBOMs, end of support, policies and decisions.
async fn records(page: &Page, review: &ModelReview) -> Result<Html, Failure> {
    let mut recalls: Vec<RecallView> = Vec::new();
    for id in review.recalls.iter().rev().take(RECALLS_MAX) {
        recalls.push(page.get(Link::api("/recalls").join(id)).await?);
    }
    let sboms: Vec<SbomRow> = if review.sboms.is_empty() {
        Vec::new()
    } else {
        page.all(Link::api("/sboms")).await?.data
    };
    let policies: Vec<PolicyView> = match &review.example {
        Some(id) => page.items(Link::api("/policies").with("device", id)).await?,
        None => Vec::new(),
    };
    let decisions: List<ModelDisposition> = page.all(Link::api("/dispositions")).await?;
    let is_own = |one: &&ModelDisposition| one.scope.model.eq_ignore_ascii_case(&review.model);
    let or = |list: Html, none: &str| {
        ui::non_empty(list).unwrap_or_else(|| html! { span.muted { (none) } })
    };
    Ok(html! {
        dl.facts {
            (ui::fact("Recalls", or(html! {
                @for one in &recalls { div { a href=(page.link("/recalls").join(&one.id)) { (one.id) } " " (one.status) } }
                @if review.recalls.len() > RECALLS_MAX { "and " (review.recalls.len() - RECALLS_MAX) " more" }
            }, "None among the imported recalls")))
            (ui::fact("SBOM", or(html! {
                @for one in sboms.iter().filter(|one| review.sboms.contains(&one.id)) {
                    div { (ui::plural(one.component_count, "component")) ", firmware " (one.firmware.or_text("of any version")) }
                }
            }, "None is imported, so its components are not checked")))
            (ui::fact("End of support", or(html! { @if let Some(day) = &review.support_ends { div { "This model: " (ui::date(day)) small { (review.support_source.text()) } } }
            @for (os, day) in &review.end_of_support { div { (os) ": " (day) } } }, "None is known. Ask the vendor")))
            (ui::fact("Policies", or(html! {
                @for one in &policies { div { a href=(Link::console("/policies").join(&one.name)) { (one.name) } } }
            }, "None")))
            (ui::fact("Decisions", or(html! {
                @for one in decisions.data.iter().filter(is_own) {
                    div { (ui::label(one.treatment.state.map_or("", |state| state.as_str()))) " " (parts::decided_about(page, &one.scope.advisory)) small { (one.treatment.reason) } }
                }
            }, "None for the whole model")))
        }
    })
}

fn support_form(page: &Page, review: &ModelReview) -> Html {
    page.form(Link::console("/models/support"), html! {
        (ui::hidden("vendor", review.vendor.text())) (ui::hidden("model", &review.model))
        (Field::new("date", "Last day of support").value(review.support_ends.text()).hint("Empty removes it.").input("date"))
        (Field::new("source", "Source").value(review.support_source.text()).placeholder("Such as a letter").text())
        button { "Save" }
    })
}

async fn set_support(page: Page, form: Form) -> Reply {
    let support = parts::filled(&form, &["vendor", "model", "date", "source"]);
    page.send("PUT", Link::api("/models/support"), &support).await?;
    page.done(page.back(), "End of support saved.")
}

fn headlines(review: &ModelReview) -> Html {
    let versions: BTreeSet<_> =
        review.units.iter().map(|row| row.firmware.text()).filter(|one| !one.is_empty()).collect();
    let advisories = review.advisory_count;
    let caveat = if review.limits.is_empty() { "" } else { "Not everything could be checked" };
    let unseen = format!("{} more in equipment lists", ui::number(review.unseen));
    html! {
        div.stats {
            (ui::stat("Advisories that name it", ui::number(advisories), caveat, if advisories > 0 { Tone::High } else { Tone::Neutral }, None))
            (ui::stat("Devices on the network", ui::number(review.seen), &unseen, Tone::Neutral, None))
            (ui::stat("Known firmware versions", ui::number(versions.len()), "", Tone::Neutral, None))
        }
    }
}

async fn show(page: Page) -> Reply {
    let review: ModelReview = page
        .get(page.forward(Link::api("/models/review"), &["vendor", "model", "firmware"]))
        .await?;
    let traffic = match review.example.is_some() {
        true => Some(
            page.get::<ModelTraffic>(
                page.forward(Link::api("/models/traffic"), &["vendor", "model"]),
            )
            .await,
        ),
        false => None,
    };
    let total = review.seen;
    let lead = format!(
        "{} · {}",
        ui::label(review.class.or_text("unidentified")),
        if total == 0 {
            "No device seen".to_owned()
        } else {
            format!("{} at all your sites", ui::plural(total, "device"))
        }
    );
    let heading = Heading::new(
        format!("{} {}", review.vendor.text(), review.model).trim(),
    )
    .parent("Models", page.link("/models"))
    .lead(lead)
    .actions(
        html! { a.button href=(products::link(&page, review.vendor.text(), &review.model)) { "Products in the sources" } },
    );
    page.render(heading, html! {
        (headlines(&review))
        div.split {
            div.stack { (ui::card("Advisories", advisories(&page, &review))) (ui::card("Devices by site and firmware", units(&page, &review))) }
            div.stack { (ui::card("Records", records(&page, &review).await?))
                @if page.may("PUT", "/models/support") { (ui::disclosure("Enter the end of support", support_form(&page, &review))) } (parts::warnings(&page, "What could not be checked", &Vec::from_iter(review.limits.iter().cloned()))) }
        }
        @match &traffic {
            Some(Ok(traffic)) => {
                @let sample = format!("Last 14 days, {} of {}", traffic.sampled, ui::plural(traffic.units, "device"));
                (ui::card_with("What newer firmware adds", &sample, connections(&page, traffic, true)))
                (ui::card_with("Usual peers", &sample, connections(&page, traffic, false)))
            }
            Some(Err(failure)) => (ui::card("Its traffic could not be read", html! { p { (failure.detail) } })),
            None => {}
        }
        (ui::card("Check another firmware or model", chooser(&page)))
    })
}
