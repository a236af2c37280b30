//! Chooses one answer for each field from competing claims.

use std::cmp::Reverse;

use super::claim::{Claim, Field};
use super::rules::HOST_NAMES;
use super::{Answer, Basis, Knowledge};

/// A class claim below this confidence is a hint, which decides nothing alone.
pub(super) const CLASS_MIN: u16 = 400;

/// Agreement never raises observed evidence to the confidence of a CMMS value.
const COMBINED_MAX: u32 = 960;

const EVIDENCE_MAX: usize = 4;

/// Labels come first, then confidence. An imported pack wins a tie.
fn rank(claim: &Claim<'_>) -> (bool, u16, bool) {
    (claim.is_label(), claim.confidence, claim.pack.is_some())
}

/// The first claim of the highest rank: within one key, that of the first fact.
fn strongest<'c, 'a>(claims: impl Iterator<Item = &'c Claim<'a>>) -> Option<&'c Claim<'a>> {
    claims.min_by_key(|claim| Reverse(rank(claim)))
}

/// The deciding claim for a field other than the class.
pub(super) fn best<'c, 'a>(claims: &'c [Claim<'a>], field: Field) -> Option<&'c Claim<'a>> {
    let about = claims.iter().filter(|claim| claim.field == field && !claim.is_unset());
    let best = strongest(about.clone())?;
    if field != Field::Os || best.is_label() || best.value.contains(|c: char| c.is_ascii_digit()) {
        return Some(best);
    }
    // A weaker source may add the version to a family: `Windows 7` to `Windows`.
    let precise = about.filter(|one| one.value != best.value && one.value.contains(&*best.value));
    strongest(precise).or(Some(best))
}

pub(super) fn field(claims: &[Claim<'_>], field: Field) -> Option<Answer> {
    let best = best(claims, field)?;
    Some(answer(best, claims.iter().filter(|one| one.field == field && one.value == best.value)))
}

pub(super) fn class(knowledge: &Knowledge, claims: &[Claim<'_>]) -> Option<Answer> {
    let about = claims.iter().filter(|claim| claim.field == Field::Class && !claim.is_unset());
    let is_confirmed = |hint: &Claim<'_>| {
        about.clone().any(|other| {
            witness(other) != witness(hint)
                && (other.value == hint.value
                    || other.confidence >= CLASS_MIN && knowledge.is_a(&hint.value, &other.value))
        })
    };
    let mut credible: Vec<_> =
        about.clone().filter(|one| one.confidence >= CLASS_MIN || is_confirmed(one)).collect();
    let mut best = strongest(credible.iter().copied())?;
    if best.is_label() {
        return Some(answer(best, [].into_iter()));
    }
    while let Some(precise) =
        strongest(credible.iter().copied().filter(|one| knowledge.refines(&one.value, &best.value)))
    {
        credible.retain(|one| one.value != best.value);
        best = precise;
    }
    let is_hint = best.confidence < CLASS_MIN;
    let supports = |one: &&Claim<'_>| {
        one.value == best.value || is_hint && knowledge.is_a(&best.value, &one.value)
    };
    Some(answer(best, about.filter(supports)))
}

/// Claims are independent if their witnesses differ. A host name is one witness in all protocols.
fn witness<'a>(claim: &Claim<'a>) -> &'a str {
    match claim.key() {
        key if HOST_NAMES.contains(&key) => "name",
        key => key.split('.').next().unwrap_or(key),
    }
}

/// Each further witness closes half of its share of the gap to certainty.
fn answer<'c, 'a: 'c>(best: &Claim<'a>, agreeing: impl Iterator<Item = &'c Claim<'a>>) -> Answer {
    let mut witnesses = vec![witness(best)];
    let mut facts = best.basis.clone();
    let mut confidence = u32::from(best.confidence);
    for claim in agreeing {
        if !witnesses.contains(&witness(claim)) {
            witnesses.push(witness(claim));
            let gap = COMBINED_MAX.saturating_sub(confidence);
            confidence += gap * u32::from(claim.confidence) / 2_000;
            facts.extend(claim.basis.first().filter(|fact| !best.basis.contains(fact)));
        }
    }
    facts.dedup();
    let evidence = facts.iter().take(EVIDENCE_MAX);
    Answer {
        value: best.value.trim().to_owned(),
        confidence: u16::try_from(confidence).unwrap_or(best.confidence),
        evidence: evidence
            .map(|one| Basis { key: one.key.into(), value: one.value.into() })
            .collect(),
        pack: best.pack.map(str::to_owned),
    }
}
