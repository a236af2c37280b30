//! The questions about look-alikes beside the one that is being answered, on one screen.

mod choices;
mod evidence;
mod queue;
#[cfg(test)]
mod tests;

use evidence::Evidence;
use queue::Queue;
use serde::de::IgnoredAny;
use wardmesh_model::inventory::look_alikes::AnswerView;
use wardmesh_model::inventory::questions::{GroupView, QuestionView};

use crate::figures::Figures;
use crate::prelude::*;

const PATH: &str = "/devices/look-alikes";

pub(in crate::pages) const NONE_WAITING: &str = "No group is waiting for a name";

const UNIDENTIFIED: &str = "no:class has:seen";

/// A question that has a group of look-alikes.
#[derive(Clone, Copy)]
struct Question<'a> {
    view: &'a QuestionView,
    group: &'a GroupView,
}

impl<'a> Question<'a> {
    fn of(view: &'a QuestionView) -> Option<Self> {
        Some(Self { view, group: view.group.as_ref()? })
    }

    /// The sites that an answer is limited to; empty for all.
    fn answer_sites(self) -> Vec<&'a str> {
        let sites = self.view.write.body["sites"].as_array();
        sites.into_iter().flatten().filter_map(Value::as_str).collect()
    }
}

/// The reason that fleets may exist although no question is open.
pub(in crate::pages) async fn obstacle(page: &Page) -> Result<Option<&'static str>, Failure> {
    let has_any = async |filter: &str| {
        let list = Link::api("/lists/devices").with("filter", filter).with("limit", 1);
        Ok::<_, Failure>(!page.get::<List<IgnoredAny>>(list).await?.data.is_empty())
    };
    if !has_any("first_seen:>1d").await? {
        return Ok(Some("Groups form after a day of traffic"));
    }
    let lacks_calls = has_any(UNIDENTIFIED).await? && !has_any("looks_like:tcp/*,udp/*").await?;
    Ok(lacks_calls.then_some(
        "No sensor reports the services that unidentified devices call: update the sensors, and mirror both directions",
    ))
}

/// The open questions at the chosen site, the largest first.
pub(in crate::pages) fn source(page: &Page) -> Link {
    Link::api("/questions").with("kind", "look-alikes").with("site", page.site())
}

/// A question's address. Its ID changes with its registrants, so the link has its service and one of them.
pub(in crate::pages) fn link(page: &Page, question: &QuestionView) -> Link {
    page.link(PATH)
        .with("service", question.group.as_ref().map_or("", |group| &group.service))
        .with("maker", question.subjects.first().map_or("", |one| &one.key))
}

pub(super) async fn show(page: Page) -> Reply {
    let (questions, answers, figures) = futures::try_join!(
        page.all(source(&page)),
        page.all(Link::api("/look-alikes")),
        Figures::today(&page),
    )?;
    let queue = Queue::new(&page, &questions.data, &answers.data);
    let panel = match queue.current() {
        Some(question) => panel(&page, question, queue.next()).await?,
        None => {
            let obstacle = obstacle(&page).await?;
            html! { div.card { (ui::empty(obstacle.unwrap_or(NONE_WAITING), html! {
                "Three or more unidentified devices that depend on one service become a question here. "
                a href=(page.link("/devices").with("filter", UNIDENTIFIED)) { "List the unidentified devices" }
            })) } }
        }
    };
    super::section(
        &page,
        html! {
            (queue.progress(&figures))
            div.look-alikes { (queue.list()) (panel) }
        },
    )
}

/// The question as a heading, with its devices as a link.
fn title(page: &Page, question: Question<'_>) -> Html {
    let devices = page.link("/devices").with("filter", &question.group.filter);
    let count = html! { a href=(devices) { (ui::plural(question.view.devices, "device")) } };
    html! { h2 { "What are the " (count) " that " (question.group.behaviour) "?" } }
}

async fn panel(
    page: &Page,
    question: Question<'_>,
    next: Option<Question<'_>>,
) -> Result<Html, Failure> {
    let may_answer = page.may("POST", "/look-alikes");
    let evidence = Evidence::read(page, question).await?;
    let facts = html! {
        section { (title(page, question)) (evidence.summary()) }
        section { (evidence.units(may_answer)) }
    };
    if !may_answer {
        return Ok(
            html! { div.card.asked { (facts) section.muted { "Your role cannot answer this." } } },
        );
    }
    let next = next.map(|question| link(page, question.view));
    let service = &question.group.service;
    Ok(html! {
        form.card.asked method="post" action=(page.link(PATH)) {
            (page.form_state())
            (ui::hidden("service", service))
            (ui::hidden("next", next.clone().unwrap_or_else(|| page.link(PATH))))
            @for site in question.answer_sites() { (ui::hidden("sites", site)) }
            (facts)
            section { (choices::fields(page, question).await?) }
            section.outcome { (outcome(page, question)) }
            section.row {
                button.primary aria-keyshortcuts="Enter" { span { "Name " span data-ticked { "the ticked devices" } } (key("Enter")) }
                button name="instead" value="mixed" formnovalidate aria-keyshortcuts="M" title="Ask about each vendor alone, or drop the question of a single vendor" { "The devices differ" (key("M")) }
                button name="instead" value="ignore" formnovalidate aria-keyshortcuts="N" title="Name nothing, and stop asking" { "Not equipment" (key("N")) }
                @if let Some(next) = next { a.button href=(next) { "Later" (key("↓")) } }
            }
        }
        form #find-class method="get" action=(page.link(PATH).path()) hidden {
            @for (name, value) in link(page, question.view).pairs() { (ui::hidden(name, value)) }
        }
    })
}

/// The hint for a control's `aria-keyshortcuts`, which `look-alikes.js` binds.
fn key(name: impl maud::ToHtml) -> Html {
    html! { kbd aria-hidden="true" { (name) } }
}

fn outcome(page: &Page, question: Question<'_>) -> Html {
    // Without a name of its own, the server's export would replace the CMMS's or another server's.
    let plain =
        |letter: char| if letter.is_ascii_alphanumeric() || letter == '.' { letter } else { '-' };
    let service = String::from_iter(question.group.service.chars().map(plain));
    let import = page.link("/devices/import").with("list", format!("server-{service:.56}"));
    let sites = question.answer_sites();
    html! {
        h3 { "With this answer " @if !sites.is_empty() { small { "Only at " (page.site_titles(&sites)) } } }
        dl.trio {
            div { dt { "Count" } dd { "Later arrivals are named too. A fleet that is also in an equipment list counts once, by the larger number." } }
            div { dt { "Protection" } dd { "Risk and detection follow the class. Exported rules change only after an approval." } }
            div { dt { "Firmware" } dd {
                "Unknown until you "
                @if super::import::may_import(page) { a href=(import) { "import their server's list" } } @else { "import their server's list" }
                " of serial numbers and addresses."
            } }
        }
    }
}

/// Answers for the ticked registrants, and none that joined the question since it was shown.
pub(super) async fn answer(page: Page, form: Form) -> Reply {
    let registrants = form.all("registrant");
    if registrants.is_empty() {
        return Err(Failure::invalid("Tick at least one vendor."));
    }
    let mut body = match form.optional("instead") {
        Some(answer) => json!({ "answer": answer }),
        None => choices::chosen(&form)?,
    };
    body["service"] = form.get("service").into();
    body["registrants"] = json!(registrants);
    body["sites"] = json!(form.all("sites"));
    let stored: AnswerView = page.send("POST", Link::api("/look-alikes"), &body).await?.read()?;
    let is_split = body["answer"] == "mixed" && registrants.len() > 1;
    let to = match is_split {
        true => page.link(PATH).with("service", form.get("service")),
        false => Link::named(form.get("next")),
    };
    let devices = ui::plural(stored.devices, "device");
    let message = format!("Answered for {devices}: {}.", queue::answer_name(&stored));
    page.done(to.with("answered", &stored.id), &message)
}

/// Removes an answer, and returns to its question.
pub(super) async fn undo(page: Page, Path(id): Path<String>, form: Form) -> Reply {
    page.send("DELETE", Link::api("/look-alikes").join(id), &Value::Null).await?;
    let question =
        page.link(PATH).with("service", form.get("service")).with("maker", form.get("maker"));
    page.done(question, "The answer is undone.")
}
