//! Recognises a host that speaks for several devices, and discards what it only passes on.
//!
//! These tests count distinct values. Intermediaries that a single fact reveals are in the rules.

use super::Knowledge;
use super::claim::{Claim, Field};
use super::decide::{self, CLASS_MIN};
use super::input::{Fact, under};

pub(super) fn detect<'a>(facts: &[Fact<'a>], claims: &mut Vec<Claim<'a>>) {
    claims.extend([hl7(facts), serial_server(facts), mdns_reflector(facts)].into_iter().flatten());
}

/// Claims a class if there are at least `count` facts.
fn several<'a>(
    facts: impl Iterator<Item = Fact<'a>> + Clone,
    count: usize,
    class: &'static str,
    confidence: u16,
) -> Option<Claim<'a>> {
    (facts.clone().count() >= count)
        .then(|| Claim::new(Field::Class, class, confidence, facts.collect()))
}

/// Whether every HL7 message that the host sent is an acknowledgement.
pub(super) fn only_acknowledges(facts: &[Fact<'_>]) -> bool {
    let mut types = under(facts, "hl7.message_type").peekable();
    types.peek().is_some() && types.all(|kind| kind.value.starts_with("ACK"))
}

/// Whether the host is a gateway, whose MSH-3 may name the equipment behind it.
pub(super) fn is_gateway(claims: &[Claim<'_>]) -> bool {
    decide::best(claims, Field::Class).is_some_and(|best| best.value == "device-gateway")
}

fn hl7<'a>(facts: &[Fact<'a>]) -> Option<Claim<'a>> {
    if only_acknowledges(facts) {
        return None;
    }
    let count = |key| under(facts, key).count();
    let receives = under(facts, "hl7.message_type").any(|kind| kind.value.starts_with("ACK"))
        || under(facts, "service.serves").any(|service| service.value.ends_with(" hl7"));
    // Modules have serial numbers and types of their own, but share their device's sender id.
    let senders = count("hl7.sending_application_id") >= 2
        && (count("hl7.serial") >= 2 || count("hl7.system_type") >= 2);
    let applications = under(facts, "hl7.sending_application");
    // A device that takes orders may acknowledge them under a second name.
    let names_min = if senders { 1 } else { 3 };
    if receives && let Some(engine) = several(applications, names_min, "interface-engine", 800) {
        return Some(engine);
    }
    if senders {
        return several(under(facts, "hl7.sending_application_id"), 2, "device-gateway", 750);
    }
    // The units in a laboratory message (OUL) are the modules of one analyser.
    let observes_others = count("hl7.unit_id") > 0
        && count("hl7.model") + count("hl7.serial") == 0
        && under(facts, "hl7.message_type").any(|kind| kind.value.starts_with("ORU"));
    let reports = count("hl7.message_type") > 0
        && (observes_others || count("hl7.equipment_type") > 0)
        && count("hl7.system_type") == 0;
    // Older sensors send only `hl7.equipment_id`, which also lists the modules of one unit.
    let units = if count("hl7.unit_id") > 0 { "hl7.unit_id" } else { "hl7.equipment_id" };
    several(under(facts, units).filter(|_| reports), 2, "device-gateway", 750)
}

/// An adapter with one device attached is that device's only presence on the network, and is
/// classified as that device. Several devices on several ports make a serial server.
fn serial_server<'a>(facts: &[Fact<'a>]) -> Option<Claim<'a>> {
    let has_analyser = under(facts, "astm.role").any(|role| role.value == "analyser");
    let has_medibus = under(facts, "medibus.model").next().is_some();
    let lines = under(facts, "service.serves").filter(move |service| {
        has_medibus && service.value.ends_with(" medibus")
            || has_analyser && service.value.ends_with(" astm")
    });
    several(lines, 2, "serial-server", 800)
        .or_else(|| several(under(facts, "serial.server"), 1, "serial-server", 800))
}

/// One device may announce several host names, but not several models as well.
fn mdns_reflector<'a>(facts: &[Fact<'a>]) -> Option<Claim<'a>> {
    let reflector = several(under(facts, "mdns.hostname"), 3, "mdns-reflector", 480)?;
    let records = under(facts, "mdns.txt").filter_map(|record| record.value.split_once('='));
    let mut models = records.filter(|(key, _)| matches!(*key, "model" | "md" | "ty"));
    let (_, first) = models.next()?;
    models.any(|(_, other)| !other.contains(first) && !first.contains(other)).then_some(reflector)
}

/// Removes the facts and claims that describe other devices. Returns whether the host relays any.
/// A labelled class replaces the detected ones, so a label corrects a mistake in either direction.
pub(super) fn drop_relayed(
    knowledge: &Knowledge,
    facts: &mut Vec<Fact<'_>>,
    claims: &mut Vec<Claim<'_>>,
) -> bool {
    let relays = |claim: &Claim<'_>| {
        let counts = claim.field == Field::Class && claim.confidence >= CLASS_MIN;
        counts.then(|| knowledge.relays(&claim.value))?
    };
    let prefixes: Vec<_> = match decide::best(claims, Field::Class).filter(|one| one.is_label()) {
        Some(label) => relays(label).into_iter().flatten().collect(),
        None => claims.iter().filter_map(relays).flatten().collect(),
    };
    let is_own = |key: &str| !prefixes.iter().any(|prefix| key.starts_with(prefix.as_str()));
    // A scanner's console forwards for its internal network, and is still the scanner.
    let is_equipment =
        |best: &Claim<'_>| is_own(best.key()) && knowledge.is_a(&best.value, "imaging-modality");
    if decide::best(claims, Field::Class).is_some_and(is_equipment) {
        return false;
    }
    // The fact that reveals the role may also name the product that fills it.
    let revealing = claims.iter().filter(|claim| claim.basis.len() == 1 && relays(claim).is_some());
    let revealing: Vec<_> = revealing.map(|claim| claim.basis.clone()).collect();
    claims.retain(|claim| {
        is_own(claim.key()) || relays(claim).is_some() || revealing.contains(&claim.basis)
    });
    if is_gateway(claims) {
        claims.retain(|claim| {
            claim.key() != "hl7.sending_application" || revealing.contains(&claim.basis)
        });
    }
    facts.retain(|fact| is_own(fact.key));
    !prefixes.is_empty()
        || facts
            .iter()
            .any(|fact| matches!(fact.key, "relay.kind" | "bacnet.network" | "bacnet.routes"))
}
