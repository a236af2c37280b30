//! The list of given answers and open questions, and the position in it.

use std::cmp::Reverse;

use wardmesh_model::inventory::look_alikes::AnswerView;
use wardmesh_model::inventory::questions::QuestionView;

use super::{PATH, Question, key, link};
use crate::figures::Figures;
use crate::pages::parts;
use crate::prelude::*;

/// The answers that stay unfolded, and the questions in view, so that the list fits one screen.
const ANSWERS_SHOWN: usize = 2;
const QUESTIONS_SHOWN: usize = 8;

pub(super) struct Queue<'a> {
    page: &'a Page,
    questions: Vec<Question<'a>>,
    /// The latest first.
    answers: Vec<&'a AnswerView>,
    position: usize,
}

fn names_a_class(answer: &AnswerView) -> bool {
    !matches!(answer.answer.as_str(), "mixed" | "ignore")
}

/// An answer in the words of its button or class.
pub(super) fn answer_name(answer: &AnswerView) -> String {
    match answer.answer.as_str() {
        "mixed" => "The devices differ".to_owned(),
        "ignore" => "Not equipment".to_owned(),
        class => ui::label(class),
    }
}

/// A device may be in several questions, and counts in the first.
fn devices_in(questions: &[Question<'_>]) -> u64 {
    questions.iter().map(|question| u64::from(question.group.new_devices)).sum()
}

impl<'a> Queue<'a> {
    /// The position is the question of the page's address, else another of its service, else the first.
    pub(super) fn new(
        page: &'a Page,
        questions: &'a [QuestionView],
        answers: &'a [AnswerView],
    ) -> Self {
        let questions = Vec::from_iter(questions.iter().filter_map(Question::of));
        let has_service = |one: &Question<'_>| one.group.service == page.query("service");
        let has_maker = |one: &Question<'_>| {
            one.view.subjects.iter().any(|subject| subject.key == page.query("maker"))
        };
        let exact = questions.iter().position(|one| has_service(one) && has_maker(one));
        let position = exact.or_else(|| questions.iter().position(has_service)).unwrap_or_default();
        let in_view = answers.iter().filter(|one| parts::in_view(page, &one.sites));
        let mut answers: Vec<_> = in_view.collect();
        answers.sort_by_key(|one| Reverse((one.id == page.query("answered"), one.at)));
        Self { page, questions, answers, position }
    }

    pub(super) fn current(&self) -> Option<Question<'a>> {
        self.questions.get(self.position).copied()
    }

    pub(super) fn next(&self) -> Option<Question<'a>> {
        self.questions.get(self.position + 1).copied()
    }

    fn previous(&self) -> Option<Question<'a>> {
        self.questions.get(self.position.checked_sub(1)?).copied()
    }

    pub(super) fn progress(&self, figures: &Figures) -> Html {
        let named = self.answers.iter().filter(|one| names_a_class(one));
        let named = named.map(|one| u64::from(one.devices)).sum();
        let open = format!("In {}", ui::plural(self.questions.len(), "open group"));
        let shares = [
            ("Named by answers", named, Tone::Good),
            (&*open, devices_in(&self.questions), Tone::Medium),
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
        let step = |to: Option<Question<'_>>, name: &str, shortcut: &str, arrow: &str| {
            html! {
                @if let Some(question) = to { a href=(link(page, question.view)) aria-label=(name) aria-keyshortcuts=(shortcut) { (key(arrow)) } }
            }
        };
        let others = |to: Option<Question<'_>>, questions: &[Question<'_>], noun: &str| {
            html! {
                @if let Some(question) = to { li { a.others href=(link(page, question.view)) {
                    (ui::plural(questions.len(), noun)) ", with " (ui::plural(devices_in(questions), "device"))
                } } }
            }
        };
        html! { section.card.fleets aria-label="Groups" {
            div.card-head {
                h2 { (ui::number(self.answers.len())) " of " (ui::number(total)) " answered" }
                div.row {
                    "Largest first"
                    (step(self.previous(), "Previous question", "ArrowUp", "↑"))
                    (step(self.next(), "Next question", "ArrowDown", "↓"))
                }
            }
            ul {
                @for answer in latest { (self.answer(answer)) }
                @if !earlier.is_empty() { li { details {
                    summary.others { (ui::plural(earlier.len(), "earlier answer")) }
                    ul { @for answer in earlier { (self.answer(answer)) } }
                } } }
                (others(before.last().copied(), before, "larger group"))
                @for (position, question) in (before.len()..).zip(shown) { (self.question(*question, position == self.position)) }
                (others(after.first().copied(), after, "more group"))
            }
        } }
    }

    fn answer(&self, answer: &AnswerView) -> Html {
        let page = self.page;
        // The key undoes only the visitor's own last step.
        let is_last_step = answer.id == page.query("answered");
        let name = answer_name(answer);
        let about = [answer.model.text(), &answer.title, &answer.registrants.join(", ")];
        let about = Vec::from_iter(about.into_iter().filter(|part| !part.is_empty())).join(" · ");
        html! { li { div.fleet.good {
            (ui::icon("M5 12l5 5 9-10"))
            div { (name) small title=(about) { (about) } }
            @if page.may("DELETE", "/look-alikes/{id}") {
                (page.form(page.link(PATH).join(&answer.id).join("undo"), html! {
                    (ui::hidden("service", &answer.service))
                    (ui::hidden("maker", answer.registrants.first().map_or("", String::as_str)))
                    button.small aria-keyshortcuts=[is_last_step.then_some("U")] {
                        "Undo" span.sr-only { " " (name) } @if is_last_step { (key("U")) }
                    }
                }))
            }
            @if names_a_class(answer) { b { (ui::number(answer.devices)) } }
        } } }
    }

    fn question(&self, question: Question<'_>, is_current: bool) -> Html {
        let Question { view, group } = question;
        let makers = Vec::from_iter(view.subjects.iter().map(|one| one.name.as_str())).join(" · ");
        html! { li { a.fleet href=(link(self.page, view)) aria-current=[is_current.then_some("true")] {
            (ui::class_icon(""))
            div { (group.title) small title=(makers) { (makers) } }
            @if group.is_split { (ui::badge(Tone::Neutral, "Split")) }
            @if !view.proposed.is_empty() { (ui::badge(Tone::Info, "Proposal")) }
            b { (ui::number(view.devices)) }
        } } }
    }
}
