//! The questions that wait for an answer, each with its form.

use data_encoding::HEXLOWER;
use sha2::{Digest, Sha256};
use wardmesh_model::inventory::questions::{QuestionKind, QuestionView};

use crate::answers;
use crate::pages::inventory::devices::look_alikes;
use crate::pages::parts;
use crate::pages::vulnerabilities::models::products;
use crate::prelude::*;

/// The questions on the Coverage page itself.
const FIRST: usize = 5;

const LEAD: &str = "Only the hospital knows these. Wardmesh proposes an answer where it can, and stays cautious until you give one.";

fn source(page: &Page) -> Link {
    Link::api("/questions").with("site", page.site()).with("max_age", "1h")
}

/// Names a question in links. Its ID changes with its subjects, and each node lists those of another time.
fn topic(question: &QuestionView) -> String {
    let parts = [question.site.text(), &question.question, &question.proposed];
    HEXLOWER.encode(&Sha256::digest(parts.join("\n"))[..6])
}

fn proposal(question: &QuestionView) -> Option<&str> {
    Some(question.proposed.as_str()).filter(|answer| !answer.is_empty())
}

fn has_subject(question: &QuestionView, key: &str) -> bool {
    question.subjects.iter().any(|one| one.key == key)
}

/// A large topic has several questions. The middle subject is the least likely to move to another.
fn form_link(page: &Page, question: &QuestionView) -> Link {
    let middle = question.subjects.get(question.subjects.len() / 2);
    page.link("/coverage/questions")
        .join(&question.id)
        .with("topic", topic(question))
        .with("near", middle.map_or("", |one| &one.key))
}

/// A model's products are chosen on a page of their own, which shows their flaws and has a search. Look-alikes have one too.
fn link(page: &Page, question: &QuestionView) -> Link {
    match question.kind {
        QuestionKind::LookAlikes => look_alikes::link(page, question),
        QuestionKind::Product => {
            let vendor = question.write.body["vendor"].as_str().unwrap_or_default();
            products::link(page, vendor, question.subjects.first().map_or("", |one| &one.key))
        }
        _ => form_link(page, question),
    }
}

fn rows(page: &Page, table: Table, questions: &[QuestionView]) -> Html {
    table
        .columns(&["Question", "Affects", "Answer"])
        .empty("No open questions", "Questions come from traffic, and from models that resemble a product in the vulnerability feeds.")
        .rows(questions, |question| html! {
            td {
                a href=(link(page, question)) { (question.question) }
                small { (parts::scope(page, question.site.as_slice())) ": " (question.subject) }
            }
            td { (ui::plural(question.devices, "device")) small { (question.medical_devices) " medical" } }
            td { @if let Some(answer) = proposal(question) { (answer) small { "Proposed" } } @else { span.muted { "No proposal" } } }
        })
}

pub(super) async fn card(page: &Page) -> Result<Html, Failure> {
    let list: List<QuestionView> = page.get(source(page).with("limit", FIRST)).await?;
    let age = parts::computed(page, &list.meta);
    if list.data.is_empty() {
        return Ok(html! { p.muted { "No open questions. " (age) } });
    }
    let all = html! { a href=(page.link("/coverage/questions")) { "All questions" } };
    let table = rows(page, Table::new("Questions"), &list.data);
    Ok(ui::card_with("Questions", all, html! { (table) (age) }))
}

pub(super) async fn list(page: Page) -> Reply {
    let list: List<QuestionView> =
        page.list(source(&page).with("kind", page.query("kind"))).await?;
    let heading = Heading::new("Questions").parent("Coverage", page.link("/coverage")).lead(LEAD);
    let table = rows(&page, Table::new("Questions").paged(&page, &list), &list.data);
    page.render(heading, html! { (table) (parts::computed(&page, &list.meta)) })
}

/// The open questions that a link means. A topic with many subjects has several.
async fn find(page: &Page, source: Link, id: &str) -> Result<Vec<QuestionView>, Failure> {
    let mut all: Vec<QuestionView> = page.all(source).await?.data;
    all.retain(|question| question.id == id || topic(question) == page.query("topic"));
    Ok(all)
}

pub(super) async fn show(page: Page, Path(id): Path<String>) -> Reply {
    let mut found = find(&page, source(&page), &id).await?;
    if found.is_empty() {
        // The link may come from a node with a newer list.
        found = find(&page, source(&page).without("max_age"), &id).await?;
    }
    let same = found.iter().find(|one| one.id == id);
    let nearest = found.iter().find(|one| has_subject(one, page.query("near")));
    let Some(question) = same.or(nearest).or(found.first()) else {
        return page.done(page.link("/coverage/questions"), "That question is no longer open.");
    };
    if question.kind == QuestionKind::LookAlikes {
        return page.done(look_alikes::link(&page, question), "");
    }
    let may_answer = page.may("POST", &question.write.path);
    let subjects = Table::new("Subjects").columns(&["Subject", "Evidence"]).rows(&question.subjects, |subject| html! {
        td {
            @if may_answer { (Field::new("subject", &subject.name).value(&subject.key).checkbox(true)) }
            @else { (subject.name) }
        }
        td {
            (subject.evidence)
            @if let Some(device) = subject.device { small { a href=(Link::console("/devices").join(device)) { "Open the device" } } }
        }
    });
    let proposed = proposal(question);
    let choices = proposed.into_iter().chain(question.alternatives.iter().map(String::as_str));
    let field = Field::new("answer", "Answer for the ticked subjects").required();
    let field = if proposed.is_some() { field } else { field.placeholder("Choose an answer") };
    let body = match may_answer {
        true => page.form(
            form_link(&page, question),
            html! {
                (subjects)
                (field.select(choices.map(|one| (one, one))))
                button.primary { "Confirm" }
            },
        ),
        false => {
            html! { (subjects) p.muted { @if let Some(answer) = proposed { "Proposed: " (answer) ". " } "Your role cannot answer this." } }
        }
    };
    let heading = Heading::new(&question.question)
        .parent("Questions", page.link("/coverage/questions"))
        .lead(html! { "Until you answer: " (question.meanwhile) });
    page.render(heading, ui::card(&parts::scope(&page, question.site.as_slice()), body))
}

/// Decides the ticked subjects that are still open, and none that joined the question since.
pub(super) async fn answer(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    let ticked = form.all("subject");
    if ticked.is_empty() {
        return Err(Failure::invalid("Tick at least one subject."));
    }
    let mut answered = 0;
    for question in find(&page, source(&page).without("max_age"), &id).await? {
        let mut chosen = ticked.clone();
        chosen.retain(|key| has_subject(&question, key));
        if chosen.is_empty() {
            continue;
        }
        let bodies =
            answers::requests(&question.write, &question.subjects, &[form.get("answer")], &chosen);
        let target = question.write.path.split('/').skip(1).fold(Link::api(""), Link::join);
        for body in bodies.map_err(|cause| Failure::invalid(ui::sentence(&cause)))? {
            page.send("POST", target.clone(), &body).await?;
        }
        answered += chosen.len();
    }
    if answered == 0 {
        return Err(Failure::not_found(ui::sentence(answers::CHANGED)));
    }
    let mut message = format!("Answered for {}.", ui::plural(answered, "subject"));
    if let left @ 1.. = ticked.len().saturating_sub(answered) {
        message += &format!(" Left out, as no longer in question: {left}.");
    }
    page.done(page.link("/coverage/questions"), &message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::testing::FakeApi;

    fn question(id: &str, site: &str, prefixes: &[&str]) -> Value {
        let subjects =
            Vec::from_iter(prefixes.iter().map(|key| json!({ "key": key, "name": key })));
        let body = json!({ "site": site, "prefix": "", "zone": "" });
        let write = json!({ "path": "/networks", "body": body, "answer_at": "/zone", "subject_at": "/prefix" });
        json!({ "id": id, "kind": "zone", "site": site, "question": "Which zone?", "proposed": "office", "subjects": subjects, "write": write })
    }

    /// A link from an earlier list, and an API whose questions have changed since.
    async fn outdated(current: &[Value]) -> (String, FakeApi) {
        let earlier = question("q_1", "north", &["net-a", "net-b", "net-c"]);
        let api = FakeApi::new().on("GET /questions", json!({ "data": [earlier] }));
        let list = api.get("/console/coverage/questions").await.body;
        let link = list.split('"').find(|text| text.contains("/questions/q_1")).unwrap();
        (
            link.replace("&amp;", "&"),
            FakeApi::new().on("GET /questions", json!({ "data": current })),
        )
    }

    #[tokio::test]
    async fn a_question_whose_subjects_have_changed_opens_and_decides_only_the_ticked_ones() {
        let (link, api) = outdated(&[
            question("q_2", "south", &["net-a", "net-c"]),
            question("q_3", "north", &["net-a"]),
            question("q_4", "north", &["net-b", "net-new"]),
        ])
        .await;
        let api = api.on("POST /networks", json!({}));
        api.get(&link).await.assert_has("net-new");
        let ticked = ["net-a", "net-b", "net-c"].map(|key| ("subject", key));
        let done = api.post(&link, &[&ticked[..], &[("answer", "office")]].concat()).await;
        let sent = api.calls("POST /networks");
        let bodies = Vec::from_iter(sent.iter().map(|(_, body)| body.parse::<Value>().unwrap()));
        let wanted = ["net-a", "net-b"]
            .map(|key| json!({ "site": "north", "prefix": key, "zone": "office" }));
        assert_eq!(bodies, wanted);
        api.get(&done.location).await.assert_has("no longer in question: 1.");
    }

    #[tokio::test]
    async fn a_question_without_a_proposal_has_no_preselected_answer() {
        let mut open = question("q_1", "north", &["net-a"]);
        open["proposed"] = "".into();
        open["alternatives"] = json!(["clinical", "office"]);
        let api = FakeApi::new().on("GET /questions", json!({ "data": [open] }));
        api.get("/console/coverage/questions").await.assert_has("No proposal");
        let form = api.get("/console/coverage/questions/q_1").await;
        form.assert_has(
            r#"required><option value="">Choose an answer</option><option value="clinical">"#,
        );
        let refused = api.post("/console/coverage/questions/q_1", &[("subject", "net-a")]).await;
        refused.assert_has("The answer is empty");
    }

    #[tokio::test]
    async fn coverage_dates_an_empty_list_of_questions() {
        let page = FakeApi::new().get("/console/coverage").await;
        page.assert_has("No open questions. <small>Computed ");
    }

    #[tokio::test]
    async fn an_answered_question_leads_to_the_list_and_takes_no_second_answer() {
        let (link, api) = outdated(&[]).await;
        let location = api.get(&link).await.location;
        api.get(&location).await.assert_has("That question is no longer open.");
        let refused = api.post(&link, &[("subject", "net-a"), ("answer", "office")]).await;
        assert_eq!((refused.status, api.calls("POST /networks").len()), (404, 0));
    }
}
