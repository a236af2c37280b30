//! Derives what a device is from the raw facts recorded about it. Pure: no state, I/O or clock.
//!
//! ```text
//! facts -> claims -> drop relayed claims -> rules on vendor, model and OS -> catalogue -> look-alikes -> answers
//! ```
//!
//! The built-in knowledge is data in `aggregator/knowledge/`; `docs/reference/knowledge-packs.md` describes its format.

mod answer;
pub mod catalogue;
mod claim;
mod classes;
mod compatibility;
mod decide;
mod dicom;
mod enterprises;
mod import;
mod input;
mod intermediaries;
mod knowledge;
pub(crate) mod look_alikes;
mod pattern;
mod products;
mod recog;
mod rules;
mod senders;
#[cfg(test)]
mod tests;
mod vendors;
mod version1;

pub use answer::{Answer, Basis, Classification};
pub use classes::{Category, ClassTraits};
pub(crate) use dicom::acquires;
pub use import::{ImportedPack, PACK_BYTES_MAX, PACKS_MAX, PackError};
pub use input::{Fact, Input, Service, Stored};
pub use knowledge::Knowledge;
pub use vendors::is_filler;

use claim::{Claim, Field};

/// Classifies one device. The order of keys in `input.facts` does not affect the result.
#[must_use]
pub fn classify(knowledge: &Knowledge, input: &Input<'_>) -> Classification {
    let services = input.service_text();
    let mut facts = input.all_facts(&services);
    let mut claims = Vec::with_capacity(16);
    claims.extend(input.labels());
    claims.extend(knowledge.built_in.modalities.classify(&facts, input.stored));
    let foreign = dicom::foreign(knowledge, &facts, &claims);
    facts.retain(|fact| !foreign.contains(&fact.key));
    senders::identify(knowledge, &facts, &mut claims);
    intermediaries::detect(&facts, &mut claims);
    facts.retain(|fact| input.equipment || !fact.key.starts_with("hl7.equipment_"));
    let deferred = knowledge.apply(&facts, &mut claims);
    claims.extend(version1::stored_claims(input));
    let relays = intermediaries::drop_relayed(knowledge, &mut facts, &mut claims);
    compatibility::drop_contradicted(&mut claims);
    knowledge.normalise_vendors(&mut claims);

    // Second pass: rules that read the vendor, model and operating system found so far.
    let premises = Field::DERIVED.map(|(field, key)| (key, decide::best(&claims, field).cloned()));
    let premises: Vec<_> =
        premises.iter().filter_map(|(key, claim)| Some((*key, claim.as_ref()?))).collect();
    let mut claims: Vec<Claim<'_>> = claims;
    let mut derived = knowledge.derive(&premises, &facts, deferred);
    knowledge.normalise_vendors(&mut derived);
    claims.append(&mut derived);

    let mut product = products::identify(knowledge, &facts, &claims);
    claims.extend(product.as_ref().map(products::Match::class));
    let mut class = decide::class(knowledge, &claims);
    if let Some(naming) = input.naming
        && let Some(named) = naming.class_beside(knowledge, class.as_ref())
    {
        class = Some(named);
        claims.extend(naming.identity(knowledge));
        product = products::identify(knowledge, &facts, &claims);
    }
    // A product name implies a vendor and model only if the other evidence accepts its class.
    let product = product.filter(|found| class.as_ref().is_some_and(|class| found.fits(class)));
    claims.extend(product.iter().flat_map(products::Match::identity));
    let life_support = product.is_some_and(|found| found.product.life_support);

    let mut result = Classification::new(knowledge, class, &claims);
    result.intermediary |= relays;
    result.rate(input, life_support);
    result
}
