//! The questions about lists that differ: which one has the right firmware for this model?

use std::cmp::Reverse;
use std::collections::BTreeMap;

use wardmesh_common::wording::counted;
use wardmesh_inventory::cmms::units::{Dispute, answer_key};
use wardmesh_model::inventory::questions::QuestionKind;

use super::{Dependents, Question, Subject, Topic, Write};
use crate::inventory::device_search::{Attribute, Filter, Selection, Test};

/// The disputes that a question's evidence describes.
const DESCRIBED_MAX: usize = 3;

/// Units whose lists differ in the same way.
struct Alike<'a> {
    dispute: &'a Dispute,
    dependents: Dependents,
}

/// One question for each model of which some units have an open dispute.
pub fn open(units: &Selection<'_>) -> Vec<Question> {
    let conditions = vec![(Attribute::Category, vec![Test::Is("medical".to_owned())])];
    let medical_units = units.narrowed(&Filter { conditions, ..Filter::default() });
    let medical_counts = medical_units.disputes();
    let mut models = BTreeMap::<_, Vec<_>>::new();
    for (dispute, all) in units.disputes() {
        let medical = medical_counts.get(dispute).copied().unwrap_or(0);
        let dependents = Dependents { medical, all, ..Dependents::default() };
        let model = models.entry(answer_key(&dispute.vendor, &dispute.model)).or_default();
        model.push(Alike { dispute, dependents });
    }
    models.into_values().filter_map(question).collect()
}

/// Proposes the newer list of the most units.
fn question(mut groups: Vec<Alike<'_>>) -> Option<Question> {
    groups.sort_by_key(|one| Reverse(one.dependents.all));
    let Dispute { vendor, model, claims, .. } = groups.first()?.dispute;
    let proposed = claims.first()?.list.clone();
    let lists = groups.iter().flat_map(|one| &one.dispute.claims).map(|claim| claim.list.clone());
    let mut alternatives: Vec<_> = lists.filter(|list| *list != proposed).collect();
    alternatives.sort_unstable();
    alternatives.dedup();
    let name = match model.is_empty() {
        true => "equipment without a listed model".to_owned(),
        false => format!("{vendor} {model}").trim().to_owned(),
    };
    let described = groups.iter().take(DESCRIBED_MAX).map(|one| {
        format!("For {}, {}.", counted(one.dependents.all.into(), "device"), one.dispute.describe())
    });
    let mut evidence = Vec::from_iter(described).join(" ");
    if let others @ 1.. =
        groups.iter().skip(DESCRIBED_MAX).map(|one| one.dependents.all).sum::<u32>()
    {
        evidence = format!("{evidence} They differ for {others} more.");
    }
    let topic = Topic {
        kind: QuestionKind::Conflict,
        text: format!("Which list has the right firmware for {name}?"),
        proposed,
        alternatives,
        meanwhile: "The newer version counts, and the vulnerabilities of the other one are 'likely'.",
        write: Write::FirmwareList { vendor: vendor.clone() },
    };
    let dependents = groups.iter().map(|one| one.dependents).sum();
    let subject = Subject { key: model.clone(), name, device: None, evidence, dependents };
    Some(Question { site: None, topic, subjects: vec![subject], dependents })
}
