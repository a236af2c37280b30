//! The form that records or corrects a manufacturer's letter.

use crate::pages::parts;
use crate::prelude::*;

const PATH: &str = "/vulnerabilities/letters";

/// The buttons on a letter's own page.
pub(super) fn actions(page: &Page, advisory: &Value) -> Html {
    let id = advisory["id"].text();
    html! { @if ui::is_letter(advisory) && page.may("POST", "/letters") {
        a.button href=(page.link(PATH).with("replaces", id)) { "Correct" }
        @if !advisory["withdrawn"].flag() {
            (parts::action(page, Link::console(PATH).join(id).join("withdraw"), "Withdraw", "Withdraw this letter? Its exposures end."))
        }
    } }
}

pub(super) async fn form(page: Page) -> Reply {
    let old = match page.query("replaces") {
        "" => Value::Null,
        id => page.get(Link::api("/advisories").join(id)).await?,
    };
    let product = old["affected"].items().first().unwrap_or(&old["unaffected"][0]);
    let cves = Vec::from_iter(old["cves"].items().iter().map(Json::text)).join(" ");
    let title = if old.is_null() { "Record a letter" } else { "Correct the letter" };
    let form = page.form(Link::console(PATH), html! {
        div.fields {
            (Field::new("vendor", "Vendor").value(product["vendor"].text()).required().text())
            (Field::new("model", "Model").value(product["name"].text()).required().text())
            (Field::new("versions", "Affected versions").value(product["versions"].text()).placeholder("All versions").hint("Such as <2.5, or 1.0, 1.1.").text())
            (Field::new("severity", "Severity").value(old["severity"].or("high")).keywords(&parts::SEVERITIES[..4]))
            (Field::new("link", "Link to the letter").value(old["url"].text()).input("url"))
            (Field::new("cves", "CVEs").value(&cves).hint("If the letter gives any.").text())
            (Field::new("title", "Title").value(old["title"].text()).text())
        }
        (ui::hidden("replaces", old["id"].text()))
        (Field::new("remedy", "The vendor's advice").value(old["remediations"][0]["details"].text()).hint("Name the version that has the fix, if there is one.").required().textarea(3))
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
    let answer = page.send("POST", Link::api("/letters"), &letter).await?;
    let message = format!("Letter recorded. {}", answer["remarks"][0].text());
    page.done(Link::console("/vulnerabilities").join(answer["id"].text()), message.trim_end())
}

pub(super) async fn withdraw(page: Page, Path(id): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/letters").join(id), &Value::Null).await?;
    page.done(page.back(), "Letter withdrawn.")
}
