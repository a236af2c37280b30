//! One advisory: its impact, CVEs, remedies, products and exposed devices.

use super::{counts, cvss, decisions, exploited, letters};
use crate::page::ROWS_PER_PAGE;
use crate::pages::inventory::devices::version;
use crate::pages::lists::{self, DEVICES_OF_ADVISORY, List, Part, Supplement};
use crate::pages::parts;
use crate::prelude::*;

/// Remedies that are shown before the rest is folded.
const REMEDIES_SHOWN: usize = 2;

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let advisory = page.get(Link::api("/advisories").join(id)).await?;
    // The path may have named a CVE.
    let id = advisory["id"].text();
    let home = Link::console("/vulnerabilities").join(id);
    let part = Part::new(&DEVICES_OF_ADVISORY, home, lists::term("advisory", id));
    if let Some(reply) = part.suggestions(&page).await {
        return reply;
    }
    let mut list = List::read_part(&page, part, page.query("cursor")).await?;
    let exposures = explain(&page, id, &mut list).await?;
    let has_patch = page.optional(Link::api("/policies").join(id)).await?["kind"] == "patch";
    let (here, is_matched) =
        (page.link("/vulnerabilities").join(id), !advisory["installed"].items().is_empty());
    let work = match is_matched {
        true => crate::pages::work::offer(&page, "advisory", id).await?,
        false => Html::default(),
    };
    let heading = Heading::new(advisory["title"].or(id))
        .parent("Vulnerabilities", page.link("/vulnerabilities"))
        .actions(html! { (work) (letters::actions(&page, &advisory)) })
        .lead(html! {
            span { (id) } " " (cvss(&advisory)) " " (exploited(&advisory))
            @if advisory["withdrawn"].flag() { " " (ui::badge(Tone::Info, "Withdrawn")) }
        });
    list.reply(page.render(heading, html! {
        div.split {
            div.stack {
                (ui::card("Remedies", html! {
                    (remedies(&page, &advisory, &exposures))
                    div.row {
                        @if has_patch { a.button.primary href=(page.link("/policies").join(id)) { "View virtual patch" } }
                        @if is_matched && page.may("POST", "/patches") {
                            a.button.primary[!has_patch] href=(here.clone().join("patch")) { @if has_patch { "Update" } @else { "Create" } " virtual patch" }
                            small { "Shields the devices with network rules until they are fixed." }
                        }
                    }
                    (parts::patient_safety("Update a device only while it is out of clinical use, and only with software that its vendor has validated."))
                }))
            }
            div.stack { @if is_matched {
                (ui::card("Installed versions", installed(&advisory)))
                (ui::card("By site", html! { dl.facts { @for (site, states) in advisory["sites"].members() {
                    (ui::fact(page.site_title(site), counts(states, &here.clone().with("site", site))))
                } } }))
            } }
        }
        @if is_matched { (list.bar()) }
        (list.tools(""))
        (ui::coverage(&page, &list.answer["meta"]["coverage"]))
        (page.form(here.clone().join("devices"), devices(&page, &list)))
        @if is_matched && page.may("POST", "/dispositions") { (decisions::model_form(&page, &advisory)) }
        div.split {
            div.stack {
                (ui::card("Impact", impact(&advisory)))
                @if !advisory["vulnerabilities"].items().is_empty() { (ui::card("Vulnerabilities", vulnerabilities(&advisory))) }
                (ui::disclosure("Products named by the advisory", products(&advisory)))
            }
            div.stack { (ui::card("Publication", publication(&page, &advisory))) }
        }
    }))
}

fn impact(advisory: &Value) -> Html {
    let worst = advisory["vulnerabilities"][0]["description"]
        .or("The publisher does not describe the impact.");
    html! {
        @if advisory["withdrawn"].flag() { p { "It was rejected or withdrawn, and matches no device." } }
        @for paragraph in parts::lines(advisory["summary"].or(worst)) { p { (paragraph) } }
    }
}

fn vulnerabilities(advisory: &Value) -> Html {
    let table = Table::new("Vulnerabilities").columns(&["CVE", "Attack vector"]).numbers(&["CVSS"]);
    table.rows(advisory["vulnerabilities"].items(), |one| html! {
        td.wide {
            strong { (one["cve"].or("No CVE")) }
            @if one["known_exploited"].flag() { " " (ui::badge(Tone::Critical, "Known exploited")) }
            @if one["description"] != advisory["summary"] { small { (one["description"].text()) } }
        }
        td { (ui::sentence(one["attack_vector"].text())) }
        td.num { (ui::score(advisory, one)) }
    })
}

fn remedies(page: &Page, advisory: &Value, exposures: &Value) -> Html {
    let fixes = exposures
        .items()
        .iter()
        .filter_map(|one| Some((one["installed"]["name"].text(), one["fixed_version"].as_str()?)));
    let fixes: std::collections::BTreeSet<_> = fixes.collect();
    let mut published: Vec<_> = advisory["remediations"].items().iter().collect();
    let is_main =
        |remedy: &Value| exposures.items().iter().any(|one| one["remedy"] == remedy["details"]);
    published.sort_by_key(|remedy| (!is_main(remedy), remedy["category"] != "vendor_fix"));
    let (first, rest) = published.split_at(published.len().min(REMEDIES_SHOWN));
    let items = |remedies: &[&Value]| {
        html! { @for remedy in remedies {
            li { (ui::status(remedy["category"].text())) " " (remedy["details"].text()) small { (parts::external(page, remedy["url"].text())) } }
        } }
    };
    html! {
        ul.list {
            @for (product, version) in &fixes { li { strong { "Update " (product) " to version " (version) " or later." } } }
            (items(first))
            @if fixes.is_empty() && published.is_empty() { li { "The advisory names no remedy. Ask the vendor." } }
        }
        @if !rest.is_empty() { (ui::disclosure(&format!("{} more from the advisory", rest.len()), html! { ul.list { (items(rest)) } })) }
    }
}

fn installed(advisory: &Value) -> Html {
    let table = Table::new("Installed versions")
        .columns(&["Product", "Version", "Status"])
        .numbers(&["Devices"]);
    table.rows(advisory["installed"].items(), |product| {
        html! {
            td { (product["name"].text()) }
            td { (product["version"].or("Not observed")) }
            td { (ui::status(product["state"].text())) }
            td.num { (ui::number(product["devices"].number())) }
        }
    })
}

fn products(advisory: &Value) -> Html {
    let all = advisory["affected"].items().iter().chain(advisory["unaffected"].items());
    Table::new("Products").columns(&["Product", "Versions", "Status"]).rows(all, |product| html! {
        td { (product["name"].text()) small { (product["vendor"].text()) @if let Some(whole) = product["part_of"].as_str() { " · part of " (whole) } } }
        td { (product["versions"].or("All")) @if !product["understood"].flag() { small { "Not machine-readable: compare versions by hand." } } }
        td { (ui::status(product["status"].text())) }
    })
}

fn publication(page: &Page, advisory: &Value) -> Html {
    html! {
        dl.facts {
            (ui::fact("Publisher", advisory["publisher"].text()))
            @if advisory["published_at"].is_string() { (ui::fact("Published", ui::time(&advisory["published_at"]))) }
        (ui::fact("Last revised", ui::time(&advisory["released_at"])))
            (ui::fact("Source", parts::external(page, advisory["url"].text())))
            @if let Some(per_million) = advisory["likelihood"].as_f64() {
                (ui::fact("EPSS", format!("{:.2}% chance of exploitation in 30 days", per_million / 1e4)))
            }
            @for score in advisory["scores"].items().iter().filter(|_| !ui::is_letter(advisory)) {
                dt { (score["cve"].or("CVSS")) } dd { (score["cvss"].plain()) " " small.anywhere { (score["vector"].text()) } }
            }
            (ui::fact("See also", html! {
                @for other in advisory["see_also"].items() { a href=(page.link("/vulnerabilities").join(other.text())) { (other.text()) } " " }
            }))
        }
    }
}

/// Adds the installed version and the basis to each row, and returns the rows' exposures, or else the advisory's first ones.
async fn explain(page: &Page, advisory: &str, list: &mut List<'_>) -> Result<Value, Failure> {
    let mut source = page.forward(Link::api("/exposures"), &["site"]).with("advisory", advisory);
    let rows =
        list.answer.get_mut("data").and_then(Value::as_array_mut).filter(|rows| !rows.is_empty());
    let Some(rows) = rows else { return page.take(source, ROWS_PER_PAGE).await };
    for row in rows {
        // A decision names a listed device by its `asset_` ID, which the row's own ID lacks.
        if let Some(device) = row["devices"]["device"][0].as_str() {
            source = source.and("device", device);
            row["id"] = format!("{device}~{}", row["values"]["advisory"][0].text()).into();
        }
    }
    let exposures = page.all(source).await?;
    let column = |label, cell: fn(&Value) -> Html| Supplement {
        label,
        cells: exposures.items().iter().map(|one| (one["id"].plain(), cell(one))).collect(),
    };
    list.supplements = vec![column("Installed", product), column("Basis", basis)];
    Ok(exposures)
}

fn product(exposure: &Value) -> Html {
    html! { (exposure["installed"]["name"].text()) small { (version(&exposure["installed"], "Version not observed")) } }
}

fn basis(exposure: &Value) -> Html {
    html! {
        (exposure["reason"].text())
        small { @if !exposure["seen"].flag() { "Not seen on the network. " } (ui::sentence(exposure["priority"]["exploitation"]["because"].text())) }
        (decisions::summary(&exposure["treatment"]))
    }
}

fn devices(page: &Page, list: &List<'_>) -> Html {
    let may_decide = page.may("PATCH", "/exposures/{id}") && list.total() > 0;
    html! {
        (list.table(may_decide.then_some("exposure")))
        @if may_decide {
            (decisions::bar())
            small { "Select devices to accept their risk, or to record a mitigation or a fix." }
        }
    }
}
