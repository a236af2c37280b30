//! The list of models, and one page for each, whether or not the hospital owns it.

use std::collections::{BTreeMap, BTreeSet};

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

/// The page of the model of anything that has `vendor` and `model`.
pub(crate) fn link(page: &Page, one: &Value) -> Link {
    page.link("/models/review")
        .with("vendor", one["vendor"].text())
        .with("model", one["model"].text())
}

fn devices(page: &Page, one: &Value) -> Link {
    page.link("/devices").with("vendor", one["vendor"].text()).with("model", one["model"].text())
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

pub(crate) fn table(page: &Page, table: Table, counts: &[Value]) -> Html {
    let known = counts.iter().filter(|row| row["values"]["model"].is_string());
    table.columns(&["Model", "Vendor"]).numbers(&["Devices", "Highest risk"]).rows(known, |row| html! {
        @let one = &row["values"];
        td.name { a href=(link(page, one)) { (one["model"].text()) } }
        td { (ui::or_dash(one["vendor"].text())) }
        td.num { a href=(devices(page, one).with("vendor", one["vendor"].or("unknown")).with("q", page.query("q"))) { (ui::number(row["count"].number().saturating_sub(row["listed_twice"].number()))) } }
        td.num { (row["max_risk"].number()) }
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
    let counts = page.list(source(&page, page.query("q"))).await?;
    let unknown = page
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
            (table(&page, models, counts.items()))
            p { a href=(page.link("/devices").with("model", "unknown")) { (ui::plural(unknown["data"][0]["count"].number(), "device")) } " without a known model" }
            (ui::card_with("Review any model", "Also one that you do not own yet", chooser(&page)))
        },
    )
}

fn version(firmware: &str) -> &str {
    if firmware.is_empty() { "Unknown" } else { firmware }
}

fn units(page: &Page, review: &Value) -> Html {
    let mut sites = BTreeMap::<_, BTreeMap<_, _>>::new();
    for row in review["units"].items() {
        sites
            .entry(row["site"].text())
            .or_default()
            .insert(row["firmware"].text(), row["count"].number());
    }
    let versions: BTreeSet<_> = sites.values().flat_map(BTreeMap::keys).copied().collect();
    let table = Table::new("Devices by site and firmware")
        .columns(&["Site"])
        .numbers(&versions.iter().map(|one| version(one)).collect::<Vec<_>>());
    html! {
        (table.empty("No sensor has seen this model", "").rows(&sites, |(site, counts)| html! {
            td { (page.site_title(site)) }
            @for firmware in &versions {
                @let list = devices(page, &json!({ "vendor": page.query("vendor"), "model": review["model"] })).with("seen", true).with("site", site).with("firmware", version(firmware).to_lowercase());
                td.num { (ui::or_dash(html! { @if let Some(count) = counts.get(firmware) { a href=(list) { (ui::number(*count)) } } })) }
            }
        }))
        @if let count @ 1.. = review["unseen"].number() {
            p { "Equipment lists have " a href=(devices(page, &json!({ "vendor": page.query("vendor"), "model": review["model"] })).with("seen", false)) { (ui::plural(count, "device")) } " that no seen device has joined."
                @if let twice @ 1.. = review["listed_twice"].number() { " Of these, " (ui::number(twice)) " may be the devices above, and count once." } }
        }
    }
}

fn advisories(page: &Page, review: &Value) -> Html {
    let table = Table::new("Advisories")
        .columns(&["Advisory", "By firmware", "Fixed in"])
        .numbers(&["CVSS"]);
    let table = table.empty(
        "No imported advisory names this model",
        "An advisory under another name, or about a component, would not match.",
    );
    html! {
        (table.rows(review["advisories"].items(), |one| html! {
            td.wide {
                a href=(page.link("/vulnerabilities").join(one["id"].text())) { (one["id"].text()) }
                @if one["known_exploited"].flag() { " " (ui::badge(Tone::Critical, "Known exploited")) }
                small { (one["title"].text()) }
            }
            td { @for (firmware, state) in one["versions"].members() { div.nowrap { (version(firmware)) " " (ui::status(state.text())) } } }
            td { (ui::or_dash(one["fixed_version"].text())) }
            td.num { (ui::score(one, one)) }
        }))
        @if review["advisory_count"].number() > review["advisories"].items().len() as u64 { p.muted { "These are the most urgent of " (ui::number(review["advisory_count"].number())) "." } }
    }
}

fn connections(page: &Page, traffic: &Value, are_new: bool) -> Html {
    let rows = traffic["connections"]
        .items()
        .iter()
        .filter(|one| one["introduced_by"].is_string() == are_new);
    let table = Table::new(if are_new { "Connections of newer firmware" } else { "Usual peers" })
        .columns(&["Connection", "Devices by firmware"]);
    let compared =
        traffic["observed"].members().filter(|(firmware, _)| !firmware.is_empty()).count();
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
            (one["service"].text().to_uppercase()) @if one["direction"] == "outbound" { " to " } @else { " from " }
            @if one["external"].flag() { (one["peer"].text()) " " (ui::badge(Tone::High, "External")) } @else { (ui::label(one["peer"].text())) }
            small { (page.site_titles(&one["sites"])) }
        }
        td { @for (firmware, count) in one["versions"].members() { div.nowrap { (version(firmware)) ": " (count.number()) " of " (traffic["observed"][firmware].number()) } } }
        @if are_new {
            td {
                @if one["policies"].items().is_empty() { span.muted { "No simulated or deployed policy covers these devices" } }
                @for effect in one["policies"].items() {
                    div {
                        (ui::status(effect["outcome"].text())) " at " (page.site_title(effect["site"].text())) " by "
                        a href=(Link::console("/policies").join(effect["policy"].text())) { (effect["policy"].text()) }
                        @if !effect["deployed"].flag() { ", once deployed" }
                    }
                }
            }
        }
    })
}

/// Recalls, SBOMs, end of support, policies and decisions.
async fn records(page: &Page, review: &Value) -> Result<Html, Failure> {
    let mut recalls = Vec::new();
    for id in review["recalls"].items().iter().rev().take(RECALLS_MAX) {
        recalls.push(page.get(Link::api("/recalls").join(id.text())).await?);
    }
    let sboms = if review["sboms"].items().is_empty() {
        Value::Null
    } else {
        page.all(Link::api("/sboms")).await?
    };
    let policies = match review["example"].as_str() {
        Some(id) => page.optional(Link::api("/policies").with("device", id)).await?,
        None => Value::Null,
    };
    let decisions = page.all(Link::api("/dispositions")).await?;
    let is_own = |one: &&Value| one["model"].text().eq_ignore_ascii_case(review["model"].text());
    let or = |list: Html, none: &str| {
        ui::non_empty(list).unwrap_or_else(|| html! { span.muted { (none) } })
    };
    Ok(html! {
        dl.facts {
            (ui::fact("Recalls", or(html! {
                @for one in &recalls { div { a href=(page.link("/recalls").join(one["id"].text())) { (one["id"].text()) } " " (one["status"].text()) } }
                @if review["recalls"].items().len() > RECALLS_MAX { "and " (review["recalls"].items().len() - RECALLS_MAX) " more" }
            }, "None among the imported recalls")))
            (ui::fact("SBOM", or(html! {
                @for one in sboms.items().iter().filter(|one| review["sboms"].items().contains(&one["id"])) {
                    div { (ui::plural(one["component_count"].number(), "component")) ", firmware " (one["firmware"].or("of any version")) }
                }
            }, "None is imported, so its components are not checked")))
            (ui::fact("End of support", or(html! { @if review["support_ends"].is_string() { div { "This model: " (ui::date(&review["support_ends"])) small { (review["support_source"].text()) } } }
            @for (os, day) in review["end_of_support"].members() { div { (os) ": " (day.text()) } } }, "None is known. Ask the vendor")))
            (ui::fact("Policies", or(html! {
                @for one in policies.items() { div { a href=(Link::console("/policies").join(one["name"].text())) { (one["name"].text()) } } }
            }, "None")))
            (ui::fact("Decisions", or(html! {
                @for one in decisions.items().iter().filter(is_own) {
                    div { (ui::label(one["treatment"]["state"].text())) " " (parts::decided_about(page, one["advisory"].text())) small { (one["treatment"]["reason"].text()) } }
                }
            }, "None for the whole model")))
        }
    })
}

fn support_form(page: &Page, review: &Value) -> Html {
    page.form(Link::console("/models/support"), html! {
        (ui::hidden("vendor", review["vendor"].text())) (ui::hidden("model", review["model"].text()))
        (Field::new("date", "Last day of support").value(review["support_ends"].text()).hint("Empty removes it.").input("date"))
        (Field::new("source", "Source").value(review["support_source"].text()).placeholder("Such as a letter").text())
        button { "Save" }
    })
}

async fn set_support(page: Page, form: Form) -> Reply {
    let support = parts::filled(&form, &["vendor", "model", "date", "source"]);
    page.send("PUT", Link::api("/models/support"), &support).await?;
    page.done(page.back(), "End of support saved.")
}

fn headlines(review: &Value) -> Html {
    let versions: BTreeSet<_> = review["units"]
        .items()
        .iter()
        .map(|row| row["firmware"].text())
        .filter(|one| !one.is_empty())
        .collect();
    let advisories = review["advisory_count"].number();
    let caveat =
        if review["limits"].items().is_empty() { "" } else { "Not everything could be checked" };
    let unseen = format!("{} more in equipment lists", ui::number(review["unseen"].number()));
    html! {
        div.stats {
            (ui::stat("Advisories that name it", ui::number(advisories), caveat, if advisories > 0 { Tone::High } else { Tone::Neutral }, None))
            (ui::stat("Devices on the network", ui::number(review["seen"].number()), &unseen, Tone::Neutral, None))
            (ui::stat("Known firmware versions", ui::number(versions.len() as u64), "", Tone::Neutral, None))
        }
    }
}

async fn show(page: Page) -> Reply {
    let review = page
        .get(page.forward(Link::api("/models/review"), &["vendor", "model", "firmware"]))
        .await?;
    let traffic = match review["example"].is_string() {
        true => {
            Some(page.get(page.forward(Link::api("/models/traffic"), &["vendor", "model"])).await)
        }
        false => None,
    };
    let total = review["seen"].number();
    let lead = format!(
        "{} · {}",
        ui::label(review["class"].or("unidentified")),
        if total == 0 {
            "No device seen".to_owned()
        } else {
            format!("{} at all your sites", ui::plural(total, "device"))
        }
    );
    let heading = Heading::new(
        format!("{} {}", review["vendor"].text(), review["model"].text()).trim(),
    )
    .parent("Models", page.link("/models"))
    .lead(lead)
    .actions(
        html! { a.button href=(products::link(&page, &review)) { "Products in the sources" } },
    );
    page.render(heading, html! {
        (headlines(&review))
        div.split {
            div.stack { (ui::card("Advisories", advisories(&page, &review))) (ui::card("Devices by site and firmware", units(&page, &review))) }
            div.stack { (ui::card("Records", records(&page, &review).await?))
                @if page.may("PUT", "/models/support") { (ui::disclosure("Enter the end of support", support_form(&page, &review))) } (parts::warnings(&page, "What could not be checked", &review["limits"])) }
        }
        @match &traffic {
            Some(Ok(traffic)) => {
                @let sample = format!("Last 14 days, {} of {}", traffic["sampled"].number(), ui::plural(traffic["units"].number(), "device"));
                (ui::card_with("What newer firmware adds", &sample, connections(&page, traffic, true)))
                (ui::card_with("Usual peers", &sample, connections(&page, traffic, false)))
            }
            Some(Err(failure)) => (ui::card("Its traffic could not be read", html! { p { (failure.detail) } })),
            None => {}
        }
        (ui::card("Check another firmware or model", chooser(&page)))
    })
}
