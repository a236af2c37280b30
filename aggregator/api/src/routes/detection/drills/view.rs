//! A drill as its participant sees it. Ratings are withheld until the last step is answered.

use wardmesh_detection::drills::{Choice, Exercise, Rating, Step};
use wardmesh_domain::state::resources::drills::Drill;
use wardmesh_model::detection::drills::{
    DrillChoice, DrillDebrief, DrillDecision, DrillDetail, DrillEvidence, DrillExercise,
    DrillRatedChoice, DrillResult, DrillStep, DrillSummary,
};

use crate::routes::prelude::*;

/// Marks a title, so that it is recognised when copied into a ticket or chat.
fn marked(title: &str) -> String {
    format!("[DRILL] {title}")
}

pub(super) fn drill_exercise(
    Exercise { name, title, summary, steps, .. }: &'static Exercise,
) -> DrillExercise {
    let target_seconds = steps.iter().map(|step| step.target_seconds).sum();
    DrillExercise {
        name: name.clone(),
        title: title.clone(),
        summary: summary.clone(),
        steps: steps.len(),
        target_seconds,
    }
}

pub(super) fn drill_summary(drill: &Drill, exercise: &'static Exercise) -> DrillSummary {
    let decisions = drill_decisions(drill, exercise);
    let rated = |rating| decisions.iter().filter(|one| one.chosen.rating == rating).count();
    DrillSummary {
        id: drill.id,
        drill: true,
        exercise: exercise.name.clone(),
        title: marked(&exercise.title),
        participant: drill.participant.clone(),
        sites: drill.start.sites.to_vec(),
        started_at: time(drill.started_at),
        steps: exercise.steps.len(),
        answered: decisions.len(),
        result: (decisions.len() == exercise.steps.len()).then(|| DrillResult {
            seconds: decisions.iter().map(|one| one.seconds).sum(),
            target_seconds: decisions.iter().map(|one| one.target_seconds).sum(),
            best_choices: rated(Rating::Best),
            unsafe_choices: rated(Rating::Unsafe),
        }),
    }
}

pub(super) fn drill_detail(drill: &Drill, exercise: &'static Exercise, own: bool) -> DrillDetail {
    let decisions = drill_decisions(drill, exercise);
    let step =
        exercise.steps.get(decisions.len()).map(|step| drill_step(decisions.len() + 1, step));
    let outcome = decisions.last().map(|one| one.chosen.outcome.clone());
    let debrief = step.is_none().then(|| DrillDebrief {
        decisions,
        lessons: exercise.lessons.clone(),
        guides: exercise.guides.clone(),
    });
    DrillDetail { summary: drill_summary(drill, exercise), own, outcome, step, debrief }
}

fn drill_step(number: usize, step: &'static Step) -> DrillStep {
    let evidence = step.evidence.iter().map(|one| DrillEvidence {
        severity: one.severity.clone(),
        site: one.site.clone(),
        title: marked(&one.title),
        facts: one.facts.clone(),
    });
    DrillStep {
        number,
        phase: step.phase.clone(),
        situation: step.situation.clone(),
        evidence: evidence.collect(),
        question: step.question.clone(),
        target_seconds: step.target_seconds,
        choices: step
            .lettered()
            .map(|(id, one)| DrillChoice { id, text: one.text.clone() })
            .collect(),
    }
}

fn drill_rated_choice(
    (id, Choice { text, rating, outcome, why }): (String, &'static Choice),
) -> DrillRatedChoice {
    DrillRatedChoice {
        id,
        text: text.clone(),
        rating: *rating,
        outcome: outcome.clone(),
        explanation: why.clone(),
    }
}

fn drill_decisions(drill: &Drill, exercise: &'static Exercise) -> Vec<DrillDecision> {
    let mut before = 0;
    let answered = (1..).zip(&exercise.steps).zip(&drill.answers);
    let decisions = answered.map_while(|((number, step), (choice, at))| {
        let chosen = drill_rated_choice(step.lettered().nth(usize::from(*choice))?);
        // Truncating the running total keeps the sum exact.
        let elapsed = at.since(drill.started_at).as_secs();
        Some(DrillDecision {
            number,
            phase: step.phase.clone(),
            question: step.question.clone(),
            seconds: elapsed.saturating_sub(std::mem::replace(&mut before, elapsed)),
            target_seconds: step.target_seconds,
            alternatives: step
                .lettered()
                .filter(|(id, _)| *id != chosen.id)
                .map(drill_rated_choice)
                .collect(),
            chosen,
        })
    });
    decisions.collect()
}
