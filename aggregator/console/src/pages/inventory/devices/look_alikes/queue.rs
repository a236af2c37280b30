//! The list of given answers and open questions, and the position in it.

use std::cmp::Reverse;

use super::{PATH, key, link};
use crate::figures::Figures;
use crate::pages::parts;
use crate::prelude::*;

/// The answers that stay unfolded, and the questions in view, so that the list fits one screen.
const ANSWERS_SHOWN: usize = 2;
const QUESTIONS_SHOWN: usize = 8;

pub(super) struct Queue<'a> {
    page: &'a Page,
    questions: &'a [Value],
    /// The latest first.
    answers: Vec<&'a Value>,
    position: usize,
}

fn names_a_class(answer: &Value) -> bool {
    !matches!(answer["answer"].text(), "mixed" | "ignore")
}

/// An answer in the words of its button or class.
pub(super) fn answer_name(answer: &Value) -> String {
    match answer["answer"].text() {
        "mixed" => "The devices differ".to_owned(),
        "ignore" => "Not equipment".to_owned(),
        class => ui::label(class),
    }
}

/// A device may be in several questions, and counts in the first.
fn devices_in(questions: &[Value]) -> u64 {
    questions.iter().map(|question| question["group"]["new_devices"].number()).sum()
}

impl<'a> Queue<'a> {
    /// The position is the question of the page's address, else another of its service, else the first.
    pub(super) fn new(page: &'a Page, questions: &'a Value, answers: &'a Value) -> Self {
        let questions = questions.items();
        let has_service = |one: &Value| one["group"]["service"] == page.query("service");
        let has_maker = |one: &Value| {
            one["subjects"].items().iter().any(|subject| subject["key"] == page.query("maker"))
        };
        let exact = questions.iter().position(|one| has_service(one) && has_maker(one));
        let position = exact.or_else(|| questions.iter().position(has_service)).unwrap_or_default();
        let in_view = answers.items().iter().filter(|one| parts::in_view(page, &one["sites"]));
        let mut answers: Vec<_> = in_view.collect();
        answers.sort_by_key(|one| {
            Reverse((one["id"] == page.query("answered"), ui::timestamp(&one["at"])))
        });
        Self { page, questions, answers, position }
    }

    pub(super) fn current(&self) -> Option<&'a Value> {
        self.questions.get(self.position)
    }

    pub(super) fn next(&self) -> Option<&'a Value> {
        self.questions.get(self.position + 1)
    }

    fn previous(&self) -> Option<&'a Value> {
        self.questions.get(self.position.checked_sub(1)?)
    }

    pub(super) fn progress(&self, figures: &Figures) -> Html {
        let named = self.answers.iter().filter(|one| names_a_class(one));
        let named = named.map(|one| one["devices"].number()).sum();
        let open = format!("In {}", ui::plural(self.questions.len() as u64, "open group"));
        let shares = [
            ("Named by answers", named, Tone::Good),
            (&*open, devices_in(self.questions), Tone::Medium),
        ];
        html! { div.progress {
            (chart::shares(&shares))
            @if let count @ 1.. = figures.value("unidentified") {
                a href=(figures.link("unidentified", self.page.site())) { (ui::number(count)) " unidentified in clinical networks" }
            }
        } }
    }

    pub(super) fn list(&self) -> Html {
        let page = self.page;
        let (latest, earlier) = self.answers.split_at(self.answers.len().min(ANSWERS_SHOWN));
        let (before, rest) =
            self.questions.split_at(self.position - self.position % QUESTIONS_SHOWN);
        let (shown, after) = rest.split_at(rest.len().min(QUESTIONS_SHOWN));
        let total = self.answers.len() + self.questions.len();
        let step = |to: Option<&Value>, name: &str, shortcut: &str, arrow: &str| {
            html! {
                @if let Some(question) = to { a href=(link(page, question)) aria-label=(name) aria-keyshortcuts=(shortcut) { (key(arrow)) } }
            }
        };
        let others = |to: Option<&Value>, questions: &[Value], noun: &str| {
            html! {
                @if let Some(question) = to { li { a.others href=(link(page, question)) {
                    (ui::plural(questions.len() as u64, noun)) ", with " (ui::plural(devices_in(questions), "device"))
                } } }
            }
        };
        html! { section.card.fleets aria-label="Groups" {
            div.card-head {
                h2 { (ui::number(self.answers.len() as u64)) " of " (ui::number(total as u64)) " answered" }
                div.row {
                    "Largest first"
                    (step(self.previous(), "Previous question", "ArrowUp", "↑"))
                    (step(self.next(), "Next question", "ArrowDown", "↓"))
                }
            }
            ul {
                @for answer in latest { (self.answer(answer)) }
                @if !earlier.is_empty() { li { details {
                    summary.others { (ui::plural(earlier.len() as u64, "earlier answer")) }
                    ul { @for answer in earlier { (self.answer(answer)) } }
                } } }
                (others(before.last(), before, "larger group"))
                @for (position, question) in (before.len()..).zip(shown) { (self.question(question, position == self.position)) }
                (others(after.first(), after, "more group"))
            }
        } }
    }

    fn answer(&self, answer: &Value) -> Html {
        let page = self.page;
        // The key undoes only the visitor's own last step.
        let is_last_step = answer["id"] == page.query("answered");
        let name = answer_name(answer);
        let about =
            [answer["model"].text(), answer["title"].text(), &answer["registrants"].plain()]
                .map(str::to_owned);
        let about = Vec::from_iter(about.into_iter().filter(|part| !part.is_empty())).join(" · ");
        html! { li { div.fleet.good {
            (ui::icon("M5 12l5 5 9-10"))
            div { (name) small title=(about) { (about) } }
            @if page.may("DELETE", "/look-alikes/{id}") {
                (page.form(page.link(PATH).join(answer["id"].text()).join("undo"), html! {
                    (ui::hidden("service", answer["service"].text()))
                    (ui::hidden("maker", answer["registrants"][0].text()))
                    button.small aria-keyshortcuts=[is_last_step.then_some("U")] {
                        "Undo" span.sr-only { " " (name) } @if is_last_step { (key("U")) }
                    }
                }))
            }
            @if names_a_class(answer) { b { (ui::number(answer["devices"].number())) } }
        } } }
    }

    fn question(&self, question: &Value, is_current: bool) -> Html {
        let group = &question["group"];
        let makers =
            Vec::from_iter(question["subjects"].items().iter().map(|one| one["name"].text()))
                .join(" · ");
        html! { li { a.fleet href=(link(self.page, question)) aria-current=[is_current.then_some("true")] {
            (ui::class_icon(""))
            div { (group["title"].text()) small title=(makers) { (makers) } }
            @if group["is_split"].flag() { (ui::badge(Tone::Neutral, "Split")) }
            @if !question["proposed"].text().is_empty() { (ui::badge(Tone::Info, "Proposal")) }
            b { (ui::number(question["devices"].number())) }
        } } }
    }
}
