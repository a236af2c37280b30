//! The form that records or corrects a manufacturer's letter.

use wardmesh_model::vulnerabilities::advisories::{AdvisoryDetail, Imported};

use crate::pages::parts;
use crate::prelude::*;

const PATH: &str = "/vulnerabilities/letters";

/// The buttons on a letter's own page.
pub(super) fn actions(page: &Page, advisory: &AdvisoryDetail) -> Html {
    let id = &advisory.row.id;
    html! { @if ui::is_letter(id) && page.may("POST", "/letters") {
        a.button href=(page.link(PATH).with("replaces", id)) { "Correct" }
        @if !advisory.withdrawn {
            (parts::action(page, Link::console(PATH).join(id).join("withdraw"), "Withdraw", "Withdraw this letter? Its exposures end."))
        }
    } }
}

pub(super) async fn form(page: Page) -> Reply {
    let old: Option<AdvisoryDetail> = match page.query("replaces") {
        "" => None,
        id => Some(page.get(Link::api("/advisories").join(id)).await?),
    };
    let old = old.as_ref();
    let row = old.map(|old| &old.row);
    let product = old.and_then(|old| old.affected.first().or(old.unaffected.first()));
    let remedy = old.and_then(|old| old.remediations.first());
    let severity =
        row.and_then(|row| row.publication.severity).map_or("high", |level| level.as_str());
    let cves = row.map_or_default(|row| row.cves.join(" "));
    let title = if old.is_none() { "Record a letter" } else { "Correct the letter" };
    let form = page.form(Link::console(PATH), html! {
        div.fields {
            (Field::new("vendor", "Vendor").value(product.map_or("", |one| &one.vendor)).required().text())
            (Field::new("model", "Model").value(product.map_or("", |one| &one.name)).required().text())
            (Field::new("versions", "Affected versions").value(product.map_or("", |one| &one.versions)).placeholder("All versions").hint("Such as <2.5, or 1.0, 1.1.").text())
            (Field::new("severity", "Severity").value(severity).keywords(&parts::SEVERITIES[..4]))
            (Field::new("link", "Link to the letter").value(row.map_or("", |row| row.publication.url.text())).input("url"))
            (Field::new("cves", "CVEs").value(&cves).hint("If the letter gives any.").text())
            (Field::new("title", "Title").value(row.map_or("", |row| &row.title)).text())
        }
        (ui::hidden("replaces", row.map_or("", |row| &row.id)))
        (Field::new("remedy", "The vendor's advice").value(remedy.map_or("", |one| &one.details)).hint("Name the version that has the fix, if there is one.").required().textarea(3))
        button.primary { "Record letter" }
    });
    let heading = Heading::new(title)
        .parent("Vulnerabilities", page.link("/vulnerabilities"))
        .lead("For a vulnerability that has no published advisory. The letter then acts as one.");
    page.render(heading, html! { div.card { (form) } })
}

pub(super) async fn record(page: Page, form: Form) -> Reply {
    let mut letter =
        parts::filled(&form, &["vendor", "model", "versions", "severity", "remedy", "replaces"]);
    letter["link"] = form.get("link").into();
    letter["title"] = form.get("title").into();
    letter["cves"] = json!(parts::words(form.get("cves")));
    let answer: Imported = page.send("POST", Link::api("/letters"), &letter).await?.read()?;
    let message = format!("Letter recorded. {}", answer.remarks.first().map_or("", String::as_str));
    page.done(Link::console("/vulnerabilities").join(answer.id), message.trim_end())
}

pub(super) async fn withdraw(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/letters").join(id), &Value::Null).await?;
    page.done(page.back(), "Letter withdrawn.")
}
