//! Suppressions, which are previewed before they hide anything.

use wardmesh_model::detection::findings::FindingView;
use wardmesh_model::detection::suppressions::Preview;

use crate::pages::parts;
use crate::pages::period;
use crate::prelude::*;

const PATH: &str = "/findings/suppressions";
const FIELDS: [&str; 5] = ["rule", "site", "subject", "until", "reason"];

/// The form for a suppression of findings like this one.
pub(super) fn link(finding: &FindingView) -> Link {
    let site = super::only_site(finding);
    Link::console(PATH).with("finding", finding.id).with("site", site)
}

pub(super) async fn show(page: Page) -> Reply {
    match page.query("finding").is_empty() || !page.may("POST", "/suppressions") {
        true => Ok(page.redirect(Link::console(super::exceptions::PATH))),
        false => new(&page).await,
    }
}

pub(super) fn warning() -> Html {
    parts::patient_safety(
        "A suppression also hides a real attack that matches it. Keep it narrow and short.",
    )
}

async fn new(page: &Page) -> Reply {
    let finding: FindingView = page.get(Link::api("/findings").join(page.query("finding"))).await?;
    let every = format!("Every “{}” finding", ui::rule_name(&finding.rule));
    let form = page.form(Link::console(PATH), html! {
        (ui::hidden("rule", &finding.rule))
        div.fields {
            (Field::new("subject", "Hide").value(&finding.subject).select([(finding.subject.as_str(), "Only this finding"), ("", &every)]))
            (parts::any_site(page))
            (Field::new("until", &period::zoned_label(page, "Last day")).required().input("date"))
            (parts::reason().required().text())
        }
        button.primary { "Preview" }
    });
    let heading = Heading::new("Suppress findings")
        .parent("Findings", page.link("/findings"))
        .lead(&finding.display_title);
    page.render(heading, html! { (warning()) div.card { (form) } })
}

pub(super) async fn create(page: Page, form: Form) -> Reply {
    let mut request = parts::filled(&form, &FIELDS);
    let until = period::instant(&page, &format!("{}T23:59:59", form.get("until")));
    request["until"] = json!(until);
    if form.optional("confirmed").is_some() {
        page.send("POST", Link::api("/suppressions"), &request).await?;
        return page.done(Link::console(super::exceptions::PATH), "Suppression added.");
    }
    let preview: Preview = page
        .send("POST", Link::api("/suppressions").with("preview", true), &request)
        .await?
        .read()?;
    let hidden = preview.hidden;
    let unlisted = hidden.saturating_sub(preview.titles.len());
    let confirm = page.form(Link::console(PATH), html! {
        (parts::bullets(&page, &preview.titles))
        @if unlisted > 0 { p { "And " (ui::number(unlisted)) " more." } }
        p { "New findings that match stay hidden until " (ui::written_time(&until)) "." }
        @for name in FIELDS { (ui::hidden(name, form.get(name))) }
        div.row { button.primary name="confirmed" value="true" { "Suppress" } button type="button" data-back { "Back" } }
    });
    let heading =
        Heading::new("Confirm the suppression").parent("Findings", page.link("/findings"));
    page.render(heading, html! { (warning()) (ui::card(&format!("This hides {} now", ui::plural(hidden, "finding")), confirm)) })
}
