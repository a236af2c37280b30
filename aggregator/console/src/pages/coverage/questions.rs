//! The questions that wait for an answer, each with its form.

use crate::answers;
use crate::pages::parts;
use crate::prelude::*;

/// The questions on the Coverage page itself.
const FIRST: usize = 5;

const LEAD: &str = "Only the hospital knows these. Wardmesh proposes an answer, and stays cautious until you give one.";

fn source(page: &Page) -> Link {
    Link::api("/questions").with("site", page.site()).with("max_age", "1h")
}

/// A model's products are chosen on a page of their own, which shows their flaws and has a search.
fn link(page: &Page, question: &Value) -> Link {
    match question["kind"] == "product" {
        true => {
            let model = json!({"vendor": question["write"]["body"]["vendor"], "model": question["subjects"][0]["key"]});
            crate::pages::models::products::link(page, &model)
        }
        false => page.link("/coverage/questions").join(question["id"].text()),
    }
}

fn rows(page: &Page, table: Table, questions: &[Value]) -> Markup {
    table
        .columns(&["Question", "Affects", "Answer"])
        .empty("No open questions", "Questions come from traffic, and from models that resemble a product in the vulnerability feeds.")
        .rows(questions, |question| html! {
            td {
                a href=(link(page, question)) { (question["question"].text()) }
                small { (question["site"].as_str().map_or("All sites", |site| page.site_title(site))) ": " (question["subject"].text()) }
            }
            td { (ui::plural(question["devices"].number(), "device")) small { (question["medical_devices"].number()) " medical" } }
            td { (question["proposed"].text()) small { "Proposed" } }
        })
}

pub(super) async fn card(page: &Page) -> Result<Markup, Failure> {
    let list = page.get(source(page).with("limit", FIRST)).await?;
    let all = html! { a href=(page.link("/coverage/questions")) { "All questions" } };
    let table = rows(page, Table::new("Questions"), list.items());
    let body = html! { (table) (parts::computed(page, &list)) };
    Ok(html! { @if !list.items().is_empty() { (ui::card_with("Questions", all, body)) } })
}

pub(super) async fn list(page: Page) -> Reply {
    let list = page.list(source(&page).with("kind", page.query("kind"))).await?;
    let heading = Heading::new("Questions").parent("Coverage", page.link("/coverage")).lead(LEAD);
    let table = rows(&page, Table::new("Questions").paged(&page, &list), list.items());
    page.render(heading, html! { (table) (parts::computed(&page, &list)) })
}

async fn find(page: &Page, source: Link, id: &str) -> Result<Value, Failure> {
    let all = page.all(source).await?;
    let found = all.items().iter().find(|question| question["id"] == id);
    found.cloned().ok_or_else(|| Failure::not_found(ui::sentence(answers::CHANGED)))
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let question = find(&page, source(&page), &id).await?;
    let may_answer = page.may("POST", question["write"]["path"].text());
    let subjects = Table::new("Subjects").columns(&["Subject", "Evidence"]).rows(question["subjects"].items(), |subject| html! {
        td {
            @if may_answer { (Field::new("subject", subject["name"].text()).value(subject["key"].text()).checkbox(true)) }
            @else { (subject["name"].text()) }
        }
        td {
            (subject["evidence"].text())
            @if let Some(device) = subject["device"].as_str() { small { a href=(Link::console("/devices").join(device)) { "Open the device" } } }
        }
    });
    let choices = [&question["proposed"]].into_iter().chain(question["alternatives"].items());
    let body = match may_answer {
        true => page.form(page.link("/coverage/questions").join(&id), html! {
            (subjects)
            (Field::new("answer", "Answer for the ticked subjects").select(choices.map(|one| (one.text(), one.text()))))
            button.primary { "Confirm" }
        }),
        false => html! { (subjects) p.muted { "Proposed: " (question["proposed"].text()) ". Your role cannot answer this." } },
    };
    let heading = Heading::new(question["question"].text())
        .parent("Questions", page.link("/coverage/questions"))
        .lead(html! { "Until you answer: " (question["meanwhile"].text()) });
    page.render(heading, ui::card(page.site_title(question["site"].text()), body))
}

pub(super) async fn answer(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let question = find(&page, source(&page).without("max_age"), &id).await?;
    let chosen = form.all("subject");
    if chosen.is_empty() {
        return Err(Failure::invalid("Tick at least one subject."));
    }
    let bodies = answers::bodies(&question, &[form.get("answer")], &chosen);
    for body in bodies.map_err(|cause| Failure::invalid(ui::sentence(&cause)))? {
        let target =
            question["write"]["path"].text().split('/').skip(1).fold(Link::api(""), Link::join);
        page.send("POST", target, &body).await?;
    }
    page.done(
        page.link("/coverage/questions"),
        &format!("Answered for {}.", ui::plural(chosen.len() as u64, "subject")),
    )
}
