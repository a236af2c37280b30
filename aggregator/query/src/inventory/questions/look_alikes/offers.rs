//! The likely answers to a question about look-alikes. Only members whose class a person or a list gave make a proposal.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use wardmesh_domain::state::inventory::profile::Category;
use wardmesh_inventory::look_alikes::Part;
use wardmesh_inventory::summary::built_in;

use crate::inventory::device_search::{Alike, Kind};

/// The members that must agree for a proposal.
const WITNESSES_MIN: u32 = 3;

/// A listed model is offered if its unjoined rows and the group differ by at most this factor.
const SIMILAR_FACTOR: u32 = 2;

const OFFERS_MAX: usize = 4;

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Offer {
    pub class: String,
    /// Empty if unknown, as is the model.
    pub vendor: String,
    pub model: String,
    pub is_proposed: bool,
    /// The rows of the equipment lists with this model, or with this class if it has no model.
    pub listed: u32,
    /// The labelled or listed members that agree.
    pub joined: u32,
}

pub(super) fn is_medical(class: &str) -> bool {
    !class.is_empty() && built_in().class(class).category == Some(Category::Medical)
}

fn class_alone(kind: Kind<'_>) -> Kind<'_> {
    Kind { class: kind.class, ..Kind::default() }
}

fn agrees(offered: Kind<'_>, kind: Kind<'_>) -> bool {
    offered == kind || offered == class_alone(kind)
}

fn is_witness(member: &Alike<'_>) -> bool {
    member.part == Part::Given || member.is_listed && member.part != Part::Open
}

/// The model that enough witnesses share and none disputes, or else such a class.
fn proposal<'a>(witnesses: &[&Alike<'a>]) -> Option<Kind<'a>> {
    let first = witnesses.first()?.kind;
    let with_model = || witnesses.iter().filter(|one| !one.kind.model.is_empty());
    let model = with_model().next().map(|one| one.kind).filter(|kind| {
        with_model().all(|one| one.kind == *kind)
            && with_model().map(|one| one.count).sum::<u32>() >= WITNESSES_MIN
    });
    let is_agreed = witnesses.iter().all(|one| one.kind.class == first.class)
        && witnesses.iter().map(|one| one.count).sum::<u32>() >= WITNESSES_MIN;
    is_agreed.then(|| model.unwrap_or_else(|| class_alone(first)))
}

/// `members` are the group's users that have a class, and `size` is the number of those that wait for one.
pub(super) fn of<'a>(
    members: impl Iterator<Item = &'a Alike<'a>>,
    rows: &BTreeMap<Kind<'a>, u32>,
    size: u32,
) -> Vec<Offer> {
    let mut members = Vec::from_iter(
        members.filter(|one| matches!(one.part, Part::Given | Part::Known | Part::Named)),
    );
    members.sort_by_key(|one| Reverse(one.count));
    let witnesses = Vec::from_iter(members.iter().copied().filter(|one| is_witness(one)));
    let proposed = proposal(&witnesses);
    let mut similar = Vec::from_iter(rows.iter().filter(|(kind, count)| {
        !kind.model.is_empty() && size.max(**count) <= SIMILAR_FACTOR * size.min(**count)
    }));
    similar.sort_by_key(|(_, count)| count.abs_diff(size));
    let candidates = (proposed.into_iter().chain(proposed.map(class_alone)))
        .chain(members.first().map(|one| class_alone(one.kind)))
        .chain(similar.into_iter().map(|(kind, _)| *kind));
    let mut kinds = Vec::new();
    for kind in
        candidates.filter(|kind| !kind.class.is_empty() && !built_in().needs_label(kind.class))
    {
        if kinds.len() < OFFERS_MAX && !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }
    let offer = |kind: Kind<'_>| {
        let agreeing = || witnesses.iter().filter(|one| agrees(kind, one.kind));
        let unjoined = rows.iter().filter(|(row, _)| agrees(kind, **row)).map(|(_, count)| *count);
        Offer {
            class: kind.class.to_owned(),
            vendor: kind.vendor.to_owned(),
            model: kind.model.to_owned(),
            is_proposed: proposed == Some(kind),
            listed: unjoined
                .chain(agreeing().filter(|one| one.is_listed).map(|one| one.count))
                .sum(),
            joined: agreeing().map(|one| one.count).sum(),
        }
    };
    kinds.into_iter().map(offer).collect()
}
