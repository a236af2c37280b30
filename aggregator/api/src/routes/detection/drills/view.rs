//! A drill as its participant sees it. Ratings are withheld until the last step is answered.

use wardmesh_domain::state::resources::drills::Drill;

use crate::drill_scripts::{Choice, Exercise, Rating, Step};
use crate::routes::prelude::*;

/// Marks a title, so that it is recognised when copied into a ticket or chat.
fn marked(title: &str) -> String {
    format!("[DRILL] {title}")
}

/// An exercise that staff can run.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DrillExercise {
    /// Exercise name.
    name: &'static str,
    /// Heading.
    title: &'static str,
    /// The scenario.
    summary: &'static str,
    /// Number of decisions.
    steps: usize,
    /// Suggested time for all decisions.
    target_seconds: u64,
}

impl DrillExercise {
    pub(super) fn of(Exercise { name, title, summary, steps, .. }: &'static Exercise) -> Self {
        let target_seconds = steps.iter().map(|step| step.target_seconds).sum();
        Self { name, title, summary, steps: steps.len(), target_seconds }
    }
}

/// One participant's run through an exercise.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DrillSummary {
    /// Drill ID.
    id: u64,
    /// Always true: nothing in this object is real.
    drill: bool,
    /// Exercise name.
    exercise: &'static str,
    /// Heading, starting with `[DRILL]`.
    title: String,
    /// The caller who started the drill.
    participant: String,
    /// The participant's site scope; empty for all sites.
    sites: Vec<String>,
    /// Start time.
    started_at: String,
    /// Number of steps.
    steps: usize,
    /// Number of answered steps.
    answered: usize,
    /// Null until the drill is finished.
    result: Option<DrillResult>,
}

/// The totals of a finished drill.
#[derive(Debug, Serialize, ToSchema)]
struct DrillResult {
    /// Time from the start to the last answer.
    seconds: u64,
    /// Suggested time.
    target_seconds: u64,
    /// Steps with the best choice.
    best_choices: usize,
    /// Steps with a choice that could harm a patient or help the attacker.
    unsafe_choices: usize,
}

impl DrillSummary {
    pub(super) fn of(drill: &Drill, exercise: &'static Exercise) -> Self {
        let decisions = DrillDecision::all(drill, exercise);
        let rated = |rating| decisions.iter().filter(|one| one.chosen.rating == rating).count();
        Self {
            id: drill.id,
            drill: true,
            exercise: &exercise.name,
            title: marked(&exercise.title),
            participant: drill.participant.clone(),
            sites: drill.start.sites.iter().map(ToString::to_string).collect(),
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
}

/// A drill with its current step or its debrief.
#[derive(Debug, Serialize, ToSchema)]
pub(super) struct DrillDetail {
    #[serde(flatten)]
    summary: DrillSummary,
    /// Whether the caller is the participant.
    own: bool,
    /// The consequence of the latest choice.
    outcome: Option<&'static str>,
    /// The step to answer; null once the drill is finished.
    step: Option<DrillStep>,
    /// Null until the drill is finished.
    debrief: Option<DrillDebrief>,
}

impl DrillDetail {
    pub(super) fn of(drill: &Drill, exercise: &'static Exercise, own: bool) -> Self {
        let decisions = DrillDecision::all(drill, exercise);
        let step = exercise
            .steps
            .get(decisions.len())
            .map(|step| DrillStep::of(decisions.len() + 1, step));
        let outcome = decisions.last().map(|one| one.chosen.outcome);
        let debrief = step.is_none().then(|| DrillDebrief {
            decisions,
            lessons: exercise.lessons.clone(),
            guides: exercise.guides.clone(),
        });
        Self { summary: DrillSummary::of(drill, exercise), own, outcome, step, debrief }
    }
}

/// A decision to make.
#[derive(Debug, Serialize, ToSchema)]
struct DrillStep {
    /// Step number, from 1.
    number: usize,
    /// Stage of the response, such as `Triage`.
    phase: &'static str,
    /// The story so far.
    situation: &'static str,
    /// Fictional findings and exposures.
    evidence: Vec<DrillEvidence>,
    /// The question.
    question: &'static str,
    /// Suggested time.
    target_seconds: u64,
    /// Possible actions.
    choices: Vec<DrillChoice>,
}

/// A fictional finding or exposure.
#[derive(Debug, Serialize, ToSchema)]
struct DrillEvidence {
    /// Severity.
    severity: &'static str,
    /// Fictional site.
    site: &'static str,
    /// Heading, starting with `[DRILL]`.
    title: String,
    /// Details.
    facts: &'static str,
}

/// A possible action.
#[derive(Debug, Serialize, ToSchema)]
struct DrillChoice {
    /// The letter to answer with.
    id: String,
    /// The action.
    text: &'static str,
}

impl DrillStep {
    fn of(number: usize, step: &'static Step) -> Self {
        let evidence = step.evidence.iter().map(|one| DrillEvidence {
            severity: &one.severity,
            site: &one.site,
            title: marked(&one.title),
            facts: &one.facts,
        });
        Self {
            number,
            phase: &step.phase,
            situation: &step.situation,
            evidence: evidence.collect(),
            question: &step.question,
            target_seconds: step.target_seconds,
            choices: step.lettered().map(|(id, one)| DrillChoice { id, text: &one.text }).collect(),
        }
    }
}

/// The review of a finished drill.
#[derive(Debug, Serialize, ToSchema)]
struct DrillDebrief {
    /// The participant's decisions, in order.
    decisions: Vec<DrillDecision>,
    /// Points to remember.
    lessons: Vec<String>,
    /// Rules with related response guides.
    guides: Vec<String>,
}

/// An answered step.
#[derive(Debug, Serialize, ToSchema)]
struct DrillDecision {
    /// Step number, from 1.
    number: usize,
    /// Stage of the response.
    phase: &'static str,
    /// The question.
    question: &'static str,
    /// Time since the previous answer, or since the start.
    seconds: u64,
    /// Suggested time.
    target_seconds: u64,
    /// The participant's choice.
    chosen: DrillRatedChoice,
    /// The other choices.
    alternatives: Vec<DrillRatedChoice>,
}

/// An action with its assessment.
#[derive(Debug, Serialize, ToSchema)]
struct DrillRatedChoice {
    /// Letter of the choice.
    id: String,
    /// The action.
    text: &'static str,
    /// `best`, `weak` (loses time or evidence) or `unsafe` (could harm a patient or help the attacker).
    #[schema(value_type = String)]
    rating: Rating,
    /// The consequence in the story.
    outcome: &'static str,
    /// The reason for the rating.
    explanation: &'static str,
}

impl DrillRatedChoice {
    fn of((id, Choice { text, rating, outcome, why }): (String, &'static Choice)) -> Self {
        Self { id, text, rating: *rating, outcome, explanation: why }
    }
}

impl DrillDecision {
    fn all(drill: &Drill, exercise: &'static Exercise) -> Vec<Self> {
        let mut before = 0;
        let answered = (1..).zip(&exercise.steps).zip(&drill.answers);
        let decisions = answered.map_while(|((number, step), (choice, at))| {
            let chosen = DrillRatedChoice::of(step.lettered().nth(usize::from(*choice))?);
            // Truncating the running total keeps the sum exact.
            let elapsed = at.since(drill.started_at).as_secs();
            Some(Self {
                number,
                phase: &step.phase,
                question: &step.question,
                seconds: elapsed.saturating_sub(std::mem::replace(&mut before, elapsed)),
                target_seconds: step.target_seconds,
                alternatives: step
                    .lettered()
                    .filter(|(id, _)| *id != chosen.id)
                    .map(DrillRatedChoice::of)
                    .collect(),
                chosen,
            })
        });
        decisions.collect()
    }
}
