//! Drills, their answers and their results.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::Exercises;
use crate::members::Time;
use crate::sets::ChoiceRating;

/// A drill to start.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDrill {
    /// Exercise name.
    #[schema(inline, value_type = Exercises)]
    pub exercise: String,
}

/// A participant's choice.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewDrillAnswer {
    /// Step number, from 1.
    #[schema(example = 1)]
    pub step: u8,
    /// Letter of the choice.
    #[schema(example = "a")]
    pub choice: String,
}

/// An exercise that staff can run.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillExercise {
    /// Exercise name.
    pub name: String,
    /// Heading.
    pub title: String,
    /// The scenario.
    pub summary: String,
    /// Number of decisions.
    pub steps: usize,
    /// Suggested time for all decisions.
    pub target_seconds: u64,
}

/// One participant's run through an exercise.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillSummary {
    /// Drill ID.
    pub id: u64,
    /// Always true: nothing in this object is real.
    pub drill: bool,
    /// Exercise name.
    pub exercise: String,
    /// Heading, starting with `[DRILL]`.
    pub title: String,
    /// The caller who started the drill.
    pub participant: String,
    /// The participant's site scope; empty for all sites.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Start time.
    #[schema(value_type = String, format = DateTime)]
    pub started_at: Time,
    /// Number of steps.
    pub steps: usize,
    /// Number of answered steps.
    pub answered: usize,
    /// Null until the drill is finished.
    pub result: Option<DrillResult>,
}

/// The totals of a finished drill.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillResult {
    /// Time from the start to the last answer.
    pub seconds: u64,
    /// Suggested time.
    pub target_seconds: u64,
    /// Steps with the best choice.
    pub best_choices: usize,
    /// Steps with a choice that could harm a patient or help the attacker.
    pub unsafe_choices: usize,
}

/// A drill with its current step or its debrief.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillDetail {
    #[serde(flatten)]
    pub summary: DrillSummary,
    /// Whether the caller is the participant.
    pub own: bool,
    /// The consequence of the latest choice.
    pub outcome: Option<String>,
    /// The step to answer; null once the drill is finished.
    pub step: Option<DrillStep>,
    /// Null until the drill is finished.
    pub debrief: Option<DrillDebrief>,
}

/// A decision to make.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillStep {
    /// Step number, from 1.
    pub number: usize,
    /// Stage of the response, such as `Triage`.
    pub phase: String,
    /// The story so far.
    pub situation: String,
    /// Fictional findings and exposures.
    pub evidence: Vec<DrillEvidence>,
    /// The question.
    pub question: String,
    /// Suggested time.
    pub target_seconds: u64,
    /// Possible actions.
    pub choices: Vec<DrillChoice>,
}

/// A fictional finding or exposure.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillEvidence {
    /// Severity.
    pub severity: String,
    /// Fictional site.
    pub site: String,
    /// Heading, starting with `[DRILL]`.
    pub title: String,
    /// Details.
    pub facts: String,
}

/// A possible action.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillChoice {
    /// The letter to answer with.
    pub id: String,
    /// The action.
    pub text: String,
}

/// The review of a finished drill.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillDebrief {
    /// The participant's decisions, in order.
    pub decisions: Vec<DrillDecision>,
    /// Points to remember.
    pub lessons: Vec<String>,
    /// Rules with related response guides.
    pub guides: Vec<String>,
}

/// An answered step.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillDecision {
    /// Step number, from 1.
    pub number: usize,
    /// Stage of the response.
    pub phase: String,
    /// The question.
    pub question: String,
    /// Time since the previous answer, or since the start.
    pub seconds: u64,
    /// Suggested time.
    pub target_seconds: u64,
    /// The participant's choice.
    pub chosen: DrillRatedChoice,
    /// The other choices.
    pub alternatives: Vec<DrillRatedChoice>,
}

/// An action with its assessment.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct DrillRatedChoice {
    /// Letter of the choice.
    pub id: String,
    /// The action.
    pub text: String,
    /// `best`, `weak` (loses time or evidence) or `unsafe` (could harm a patient or help the attacker).
    #[schema(value_type = String, example = "best")]
    pub rating: ChoiceRating,
    /// The consequence in the story.
    pub outcome: String,
    /// The reason for the rating.
    pub explanation: String,
}
