//! The review of a finished drill.

use wardmesh_model::detection::drills::{
    DrillDebrief, DrillDecision, DrillRatedChoice, DrillResult, DrillSummary,
};
use wardmesh_model::sets::ChoiceRating;

use super::{clock, start_form};
use crate::prelude::*;

pub(super) fn render(
    page: &Page,
    drill: &DrillSummary,
    result: &DrillResult,
    debrief: &DrillDebrief,
) -> Html {
    let mistakes = result.unsafe_choices;
    let time = |label, seconds: u64, target: u64| {
        let tone = if seconds > target { Tone::High } else { Tone::Neutral };
        ui::stat(label, clock(seconds), &format!("target {}", clock(target)), tone, None)
    };
    html! {
        h2 { "Debrief" }
        div.stats {
            (ui::stat("Best choices", result.best_choices, &format!("of {}", drill.steps), Tone::Good, None))
            (ui::stat("Unsafe choices", mistakes, "could cause harm", if mistakes > 0 { Tone::Critical } else { Tone::Good }, None))
            @if let Some(first) = debrief.decisions.first() { (time("Time to triage", first.seconds, first.target_seconds)) }
            (time("Total time", result.seconds, result.target_seconds))
        }
        (ui::card("Remember", html! {
            ul { @for lesson in &debrief.lessons { li { (lesson) } } }
            p.row {
                span.muted { "Guides:" }
                @for rule in &debrief.guides { a href=(page.link("/guides").join(rule)) { (ui::rule_name(rule)) } }
            }
        }))
        @for one in &debrief.decisions { (decision(one)) }
        div.row { (start_form(page, &drill.exercise, "Try again")) button type="button" data-print { "Print" } }
    }
}

fn decision(decision: &DrillDecision) -> Html {
    let chosen = &decision.chosen;
    let (best, others): (Vec<_>, Vec<_>) =
        decision.alternatives.iter().partition(|one| one.rating == ChoiceRating::Best);
    let title = format!("{}. {}", decision.number, decision.question);
    let time = html! { span.nowrap { b { (clock(decision.seconds)) } " · target " (clock(decision.target_seconds)) } };
    let verdict = format!("Your choice was {}: {}", chosen.rating.as_str(), chosen.text);
    ui::card_with(
        &title,
        time,
        html! {
            h3.signal.(tone(chosen)) { (verdict) }
            p { (chosen.outcome) }
            p { b { "Why: " } (chosen.explanation) }
            @for one in best { (alternative(one)) }
            details.no-print { summary.muted { "Other choices" } ul.list { @for one in others { li { (alternative(one)) } } } }
        },
    )
}

fn alternative(choice: &DrillRatedChoice) -> Html {
    html! { div {
        (ui::badge(tone(choice), ui::label(choice.rating.as_str()))) " " (choice.text)
        p.muted { (choice.explanation) }
    } }
}

fn tone(choice: &DrillRatedChoice) -> Tone {
    match choice.rating {
        ChoiceRating::Best => Tone::Good,
        ChoiceRating::Unsafe => Tone::Critical,
        ChoiceRating::Weak => Tone::Medium,
    }
}
