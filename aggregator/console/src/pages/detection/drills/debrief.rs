//! The review of a finished drill.

use super::{clock, start_form};
use crate::prelude::*;

pub(super) fn render(page: &Page, drill: &Value) -> Html {
    let (result, debrief) = (&drill["result"], &drill["debrief"]);
    let mistakes = result["unsafe_choices"].number();
    let time = |label, of: &Value| {
        let tone = if of["seconds"].number() > of["target_seconds"].number() {
            Tone::High
        } else {
            Tone::Neutral
        };
        ui::stat(
            label,
            clock(&of["seconds"]),
            &format!("target {}", clock(&of["target_seconds"])),
            tone,
            None,
        )
    };
    html! {
        h2 { "Debrief" }
        div.stats {
            (ui::stat("Best choices", result["best_choices"].number(), &format!("of {}", drill["steps"]), Tone::Good, None))
            (ui::stat("Unsafe choices", mistakes, "could cause harm", if mistakes > 0 { Tone::Critical } else { Tone::Good }, None))
            (time("Time to triage", &debrief["decisions"][0]))
            (time("Total time", result))
        }
        (ui::card("Remember", html! {
            ul { @for lesson in debrief["lessons"].items() { li { (lesson.text()) } } }
            p.row {
                span.muted { "Guides:" }
                @for rule in debrief["guides"].items() { a href=(page.link("/guides").join(rule.text())) { (ui::rule_name(rule.text())) } }
            }
        }))
        @for one in debrief["decisions"].items() { (decision(one)) }
        div.row { (start_form(page, &drill["exercise"], "Try again")) button type="button" data-print { "Print" } }
    }
}

fn decision(decision: &Value) -> Html {
    let chosen = &decision["chosen"];
    let (best, others): (Vec<_>, Vec<_>) =
        decision["alternatives"].items().iter().partition(|one| one["rating"] == "best");
    let title = format!("{}. {}", decision["number"], decision["question"].text());
    let time = html! { span.nowrap { b { (clock(&decision["seconds"])) } " · target " (clock(&decision["target_seconds"])) } };
    let verdict = format!("Your choice was {}: {}", chosen["rating"].text(), chosen["text"].text());
    ui::card_with(
        &title,
        time,
        html! {
            h3.signal.(tone(chosen)) { (verdict) }
            p { (chosen["outcome"].text()) }
            p { b { "Why: " } (chosen["explanation"].text()) }
            @for one in best { (alternative(one)) }
            details.no-print { summary.muted { "Other choices" } ul.list { @for one in others { li { (alternative(one)) } } } }
        },
    )
}

fn alternative(choice: &Value) -> Html {
    html! { div {
        (ui::badge(tone(choice), ui::label(choice["rating"].text()))) " " (choice["text"].text())
        p.muted { (choice["explanation"].text()) }
    } }
}

fn tone(choice: &Value) -> Tone {
    match choice["rating"].text() {
        "best" => Tone::Good,
        "unsafe" => Tone::Critical,
        _ => Tone::Medium,
    }
}
