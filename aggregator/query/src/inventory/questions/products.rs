//! The questions about models: which of the sources' products is this one?

use std::collections::BTreeMap;

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_model::inventory::questions::QuestionKind;
use wardmesh_vulnerabilities::exposures::Assessed;

use super::{Dependents, Question, Subject, Topic, Write};

/// The answer that rejects every offered product.
pub const NONE: &str = "none";

/// A unit's description in an equipment list. It may have the name that the list's model lacks.
pub fn description(device: &Device) -> &str {
    let label = device.label_of(Field::Name).filter(|label| label.source == Source::INVENTORY);
    label.map_or("", |label| &label.value)
}

/// One question for each undecided model, by its maker and name in lower case.
#[derive(Debug, Default)]
pub struct ModelQuestions(BTreeMap<(String, String), Question>);

impl ModelQuestions {
    /// Adds a device that stands for some like units.
    pub fn add(&mut self, device: &Device, assessed: &Assessed<'_>, units: u32) {
        let medical = if device.category() == Some(Category::Medical) { units } else { 0 };
        for identity in assessed.identities() {
            let offers = identity.asked(description(device));
            let Some((first, others)) = offers.split_first() else { continue };
            let key = (identity.vendor().to_lowercase(), identity.name().to_lowercase());
            let question = self.0.entry(key).or_insert_with(|| {
                let name = format!("{} {}", identity.vendor(), identity.name()).trim().to_owned();
                let others = others.iter().map(|one| one.product.clone());
                let topic = Topic {
                    kind: QuestionKind::Product,
                    text: format!("Which of the sources' products is {name}?"),
                    proposed: first.product.clone(),
                    alternatives: others.chain([NONE.to_owned()]).collect(),
                    meanwhile: "Its devices are not fully checked, and a candidate's vulnerabilities are at most 'unknown'.",
                    write: Write::Link { vendor: identity.vendor().to_owned() },
                };
                let evidence = match first.is_strong {
                    true => "A source names a product that is probably this model or its firmware",
                    false => "A source names a product that resembles this model",
                };
                let subject = Subject {
                    key: identity.name().to_owned(),
                    name,
                    device: None,
                    evidence: evidence.to_owned(),
                    dependents: Dependents::default(),
                };
                Question { site: None, topic, subjects: vec![subject], dependents: Dependents::default() }
            });
            let own = Dependents {
                exploited: identity.exploited_in_doubt(),
                is_revealing: identity.may_hide_flaws(first),
                medical,
                all: units,
            };
            question.dependents = [question.dependents, own].into_iter().sum();
        }
    }

    pub fn finish(self) -> Vec<Question> {
        self.0.into_values().collect()
    }
}
