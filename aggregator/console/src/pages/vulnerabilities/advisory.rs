//! One advisory: its impact, CVEs, remedies, products and exposed devices.

use wardmesh_model::segmentation::policies::PolicyView;
use wardmesh_model::sets::PolicyKind;
use wardmesh_model::vulnerabilities::advisories::{AdvisoryDetail, AdvisoryRemediation};
use wardmesh_model::vulnerabilities::exposures::ExposureView;

use super::{counts, cvss, decisions, exploited, letters, list_coverage};
use crate::page::ROWS_PER_PAGE;
use crate::pages::inventory::devices::version;
use crate::pages::lists::{self, DEVICES_OF_ADVISORY, Part, Supplement};
use crate::pages::parts;
use crate::prelude::*;

/// Remedies that are shown before the rest is folded.
const REMEDIES_SHOWN: usize = 2;

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let advisory: AdvisoryDetail = page.get(Link::api("/advisories").join(id)).await?;
    // The path may have named a CVE.
    let id = advisory.row.id.as_str();
    let home = Link::console("/vulnerabilities").join(id);
    let part = Part::new(&DEVICES_OF_ADVISORY, home, lists::term("advisory", id));
    if let Some(reply) = part.suggestions(&page).await {
        return reply;
    }
    let mut list = lists::List::read_part(&page, part, page.query("cursor")).await?;
    let exposures = explain(&page, id, &mut list).await?;
    let policy: Option<PolicyView> = page.optional(Link::api("/policies").join(id)).await?;
    let has_patch = policy.is_some_and(|policy| policy.kind == PolicyKind::Patch);
    let (here, is_matched) =
        (page.link("/vulnerabilities").join(id), !advisory.installed.is_empty());
    let work = match is_matched {
        true => crate::pages::work::offer(&page, "advisory", id).await?,
        false => Html::default(),
    };
    let heading = Heading::new(advisory.row.title.or_text(id))
        .parent("Vulnerabilities", page.link("/vulnerabilities"))
        .actions(html! { (work) (letters::actions(&page, &advisory)) })
        .lead(html! {
            span { (id) } " " (cvss(&advisory.row)) " " (exploited(&advisory.row))
            @if advisory.withdrawn { " " (ui::badge(Tone::Info, "Withdrawn")) }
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
                (ui::card("By site", html! { dl.facts { @for (site, states) in &advisory.sites {
                    (ui::fact(page.site_title(site), counts(states, &here.clone().with("site", site))))
                } } }))
            } }
        }
        @if is_matched { (list.bar()) }
        (list.tools(""))
        (list_coverage(&page, &list))
        (page.form(here.clone().join("devices"), devices(&page, &list)))
        @if is_matched && page.may("POST", "/dispositions") { (decisions::model_form(&page, &advisory)) }
        div.split {
            div.stack {
                (ui::card("Impact", impact(&advisory)))
                @if !advisory.vulnerabilities.is_empty() { (ui::card("Vulnerabilities", vulnerabilities(&advisory))) }
                (ui::disclosure("Products named by the advisory", products(&advisory)))
            }
            div.stack { (ui::card("Publication", publication(&page, &advisory))) }
        }
    }))
}

fn impact(advisory: &AdvisoryDetail) -> Html {
    let worst = advisory.vulnerabilities.first().and_then(|one| one.description.as_deref());
    let worst = worst.or_text("The publisher does not describe the impact.");
    html! {
        @if advisory.withdrawn { p { "It was rejected or withdrawn, and matches no device." } }
        @for paragraph in parts::lines(advisory.summary.or_text(worst)) { p { (paragraph) } }
    }
}

fn vulnerabilities(advisory: &AdvisoryDetail) -> Html {
    let table = Table::new("Vulnerabilities").columns(&["CVE", "Attack vector"]).numbers(&["CVSS"]);
    table.rows(&advisory.vulnerabilities, |one| {
        html! {
            td.wide {
                strong { (one.cve.or_text("No CVE")) }
                @if one.known_exploited { " " (ui::badge(Tone::Critical, "Known exploited")) }
                @if one.description != advisory.summary { small { (one.description.text()) } }
            }
            td { (ui::sentence(&one.attack_vector)) }
            td.num { (ui::score(&advisory.row.id, one.cvss)) }
        }
    })
}

fn remedies(page: &Page, advisory: &AdvisoryDetail, exposures: &[ExposureView]) -> Html {
    let fixes =
        exposures.iter().filter_map(|one| Some((&one.installed.name, one.fixed_version.as_ref()?)));
    let fixes: std::collections::BTreeSet<_> = fixes.collect();
    let mut published: Vec<_> = advisory.remediations.iter().collect();
    let is_main = |remedy: &AdvisoryRemediation| {
        exposures.iter().any(|one| one.remedy.as_ref() == Some(&remedy.details))
    };
    published.sort_by_key(|remedy| (!is_main(remedy), remedy.category != "vendor_fix"));
    let (first, rest) = published.split_at(published.len().min(REMEDIES_SHOWN));
    let items = |remedies: &[&AdvisoryRemediation]| {
        html! { @for remedy in remedies {
            li { (ui::status(&remedy.category)) " " (remedy.details) small { (parts::external(page, remedy.url.text())) } }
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

fn installed(advisory: &AdvisoryDetail) -> Html {
    let table = Table::new("Installed versions")
        .columns(&["Product", "Version", "Status"])
        .numbers(&["Devices"]);
    table.rows(&advisory.installed, |product| {
        html! {
            td { (product.name) }
            td { (product.version.or_text("Not observed")) }
            td { (ui::status(product.state.as_str())) }
            td.num { (ui::number(product.devices)) }
        }
    })
}

fn products(advisory: &AdvisoryDetail) -> Html {
    let all = advisory.affected.iter().chain(&advisory.unaffected);
    Table::new("Products").columns(&["Product", "Versions", "Status"]).rows(all, |product| html! {
        td { (product.name) small { (product.vendor) @if let Some(whole) = &product.part_of { " · part of " (whole) } } }
        td { (product.versions.or_text("All")) @if !product.understood { small { "Not machine-readable: compare versions by hand." } } }
        td { (ui::status(product.status.as_str())) }
    })
}

fn publication(page: &Page, advisory: &AdvisoryDetail) -> Html {
    let publication = &advisory.row.publication;
    html! {
        dl.facts {
            (ui::fact("Publisher", publication.publisher.text()))
            @if let Some(at) = publication.published_at { (ui::fact("Published", ui::time(at))) }
            (ui::fact("Last revised", ui::time(publication.released_at)))
            (ui::fact("Source", parts::external(page, publication.url.text())))
            @if let Some(per_million) = advisory.likelihood {
                (ui::fact("EPSS", format!("{:.2}% chance of exploitation in 30 days", f64::from(per_million) / 1e4)))
            }
            @for score in advisory.scores.iter().filter(|_| !ui::is_letter(&advisory.row.id)) {
                dt { (score.cve.or_text("CVSS")) } dd { (format!("{:.1}", score.cvss)) " " small.anywhere { (score.vector) } }
            }
            (ui::fact("See also", html! {
                @for other in &advisory.see_also { a href=(page.link("/vulnerabilities").join(other)) { (other) } " " }
            }))
        }
    }
}

/// Adds the installed version and the basis to each row, and returns the rows' exposures, or else the advisory's first ones.
async fn explain(
    page: &Page,
    advisory: &str,
    list: &mut lists::List<'_>,
) -> Result<Vec<ExposureView>, Failure> {
    let mut source = page.forward(Link::api("/exposures"), &["site"]).with("advisory", advisory);
    let Some(answer) = list.answer.as_mut().filter(|answer| !answer.data.is_empty()) else {
        return Ok(page.take(source, ROWS_PER_PAGE).await?.data);
    };
    for row in &mut answer.data {
        // A decision names a listed device by its `asset_` ID, which the row's own ID lacks.
        if let Some(device) = row.devices.get("device").and_then(|ids| ids.first()) {
            source = source.and("device", device);
            row.id = format!("{device}~{}", lists::first_value(row, "advisory"));
        }
    }
    let exposures: Vec<ExposureView> = page.all(source).await?.data;
    let column = |label, cell: fn(&ExposureView) -> Html| Supplement {
        label,
        cells: exposures.iter().map(|one| (one.id.clone(), cell(one))).collect(),
    };
    list.supplements = vec![column("Installed", product), column("Basis", basis)];
    Ok(exposures)
}

fn product(exposure: &ExposureView) -> Html {
    let installed = &exposure.installed;
    html! { (installed.name) small { (version(installed.version.as_deref(), &installed.conflict, "Version not observed")) } }
}

fn basis(exposure: &ExposureView) -> Html {
    html! {
        (exposure.reason)
        small { @if !exposure.equipment.seen { "Not seen on the network. " } (ui::sentence(&exposure.priority.exploitation.because)) }
        @if let Some(treatment) = &exposure.treatment { (decisions::summary(treatment)) }
    }
}

fn devices(page: &Page, list: &lists::List<'_>) -> Html {
    let may_decide = page.may("PATCH", "/exposures/{id}") && list.total() > 0;
    html! {
        (list.table(may_decide.then_some("exposure")))
        @if may_decide {
            (decisions::bar())
            small { "Select devices to accept their risk, or to record a mitigation or a fix." }
        }
    }
}
