//! The scripts of staff drills, from `drills/`. Their sites, devices and findings exist only as text.
//!
//! Stored drills refer to steps and choices by position: give an exercise a new name if either moves.

use std::sync::LazyLock;

use serde::Deserialize;

const SCRIPTS: [&str; 3] = [
    include_str!("../../drills/ransomware.toml"),
    include_str!("../../drills/vendor-access.toml"),
    include_str!("../../drills/pump-advisory.toml"),
];

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Exercise {
    pub name: String,
    pub title: String,
    pub summary: String,
    pub lessons: Vec<String>,
    /// Rules whose guides cover the same ground.
    pub guides: Vec<String>,
    pub steps: Vec<Step>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Step {
    /// The stage of the response, such as `Triage`.
    pub phase: String,
    pub situation: String,
    #[serde(default)]
    pub evidence: Vec<Evidence>,
    pub question: String,
    pub target_seconds: u64,
    pub choices: Vec<Choice>,
}

/// A finding or exposure in the participant's queue.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Evidence {
    pub severity: String,
    pub site: String,
    pub title: String,
    pub facts: String,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Choice {
    pub text: String,
    pub rating: Rating,
    /// The consequence, shown with the next step.
    pub outcome: String,
    /// The reason for the rating, shown in the debrief.
    pub why: String,
}

wardmesh_common::closed_set! {
    pub enum Rating {
        Best = "best",
        /// Loses time or evidence.
        Weak = "weak",
        /// Could harm a patient or help the attacker.
        Unsafe = "unsafe",
    }
}

impl Step {
    /// The choices with their letters.
    pub fn lettered(&self) -> impl Iterator<Item = (String, &Choice)> {
        ('a'..='z').map(String::from).zip(&self.choices)
    }
}

pub fn all() -> &'static [Exercise] {
    static ALL: LazyLock<Vec<Exercise>> =
        LazyLock::new(|| SCRIPTS.iter().filter_map(|text| toml::from_str(text).ok()).collect());
    &ALL
}

pub fn named(name: &str) -> Option<&'static Exercise> {
    all().iter().find(|exercise| exercise.name == name)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    #[test]
    fn every_step_has_one_best_choice_that_no_fixed_letter_or_length_reveals() {
        for script in SCRIPTS {
            let Exercise { name, steps, guides, .. } = toml::from_str(script).unwrap();
            assert!(guides.iter().all(|rule| crate::guides::of(rule).is_some()), "{name}");
            assert!(steps[0].phase == "Triage" && !steps[0].evidence.is_empty(), "{name}");
            for step in &steps {
                let rated = |rating| step.choices.iter().filter(|one| one.rating == rating).count();
                assert!(rated(Rating::Best) == 1 && rated(Rating::Unsafe) > 0, "{}", step.question);
            }
            let wins = |pick: &dyn Fn(&Step) -> Option<&Choice>| {
                steps.iter().filter_map(pick).filter(|one| one.rating == Rating::Best).count()
            };
            assert!(
                wins(&|step| step.choices.iter().max_by_key(|one| one.text.len()))
                    <= steps.len() / 2,
                "{name}"
            );
            assert!(
                (0..4).all(|at| wins(&|step| step.choices.get(at)) <= steps.len() / 2),
                "{name}"
            );
        }
    }
}
