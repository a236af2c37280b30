//! Presents a stored device to the classifier.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Evidence;
use wardmesh_domain::state::inventory::identity::Identity;
use wardmesh_domain::state::inventory::sharing::Sharing;

use super::fleets::Effect;
use super::observations::{Kind, Observation, is_observed};
use super::weighing::weigh;
use crate::classify::look_alikes::Naming;
use crate::classify::{Classification, Fact, Input, Knowledge, Service, Stored, classify};
use crate::look_alikes::registered_name;

/// Classifies a device with all its labels.
pub fn explain(knowledge: &Knowledge, device: &Device) -> Classification {
    let label = device.profile().category.map(|(category, _)| Stored {
        field: "category",
        value: category.as_str(),
        source: "people.said",
        weight: 1_000,
    });
    let naming = Effect::committed(device).naming;
    let given = Given { has_labels: true, category: label, naming: naming.as_ref() };
    run(knowledge, device, &weigh(knowledge, device).believed, given)
}

/// Classifies a device from some of its observations, without its labels.
pub(super) fn classify_observed(
    knowledge: &Knowledge,
    device: &Device,
    observations: &[Observation<'_>],
) -> Classification {
    run(knowledge, device, observations, Given::default())
}

/// The part of people's statements that a classification includes.
#[derive(Clone, Copy, Default)]
pub(super) struct Given<'a> {
    pub(super) has_labels: bool,
    pub(super) category: Option<Stored<'a>>,
    pub(super) naming: Option<&'a Naming>,
}

/// Classifies a device from some of its observations and statements.
pub(super) fn run(
    knowledge: &Knowledge,
    device: &Device,
    observations: &[Observation<'_>],
    given: Given<'_>,
) -> Classification {
    let (mut facts, mut evidence, mut services) = (Vec::new(), Vec::new(), Vec::new());
    for one in observations {
        match one.kind {
            Kind::Fact => facts.push(Fact { key: one.key, value: one.value }),
            Kind::Evidence(known) => evidence.push(known),
            Kind::Service(service) => services.push(Service {
                transport: service.transport,
                port: service.port,
                protocol: service.protocol.as_deref(),
                serves: service.serves,
            }),
        }
    }
    let sharing = device.sharing();
    let relay = match sharing {
        Some(Sharing::Calls) => device.facts_of("relay.kind").next().is_none().then_some("proxy"),
        Some(Sharing::Units) => None,
        _ => device.is_hl7_relay().then_some("hl7"),
    };
    facts.extend(relay.map(|value| Fact { key: "relay.kind", value }));
    let is_wanted = |known: &Evidence| given.has_labels || !known.source.is_given();
    evidence.extend(device.evidence.iter().filter(|known| !is_observed(known) && is_wanted(known)));
    let stored = evidence.into_iter().map(|known| Stored {
        field: known.field.as_str(),
        value: &known.value,
        source: known.source.as_str(),
        weight: known.weight,
    });
    let stored: Vec<_> = stored.chain(given.category).collect();
    let oui_vendor = registered_name(device);
    let input = Input {
        facts: &facts,
        services: &services,
        oui_vendor,
        local_mac: oui_vendor.is_none() && matches!(device.identity, Identity::LocalMac { .. }),
        virtual_router: device.macs().any(|mac| mac.is_reused() && !mac.is_local()),
        many_subnets: device.is_in_many_subnets(),
        forwards: device.router || sharing == Some(Sharing::Units) && device.resident().is_none(),
        equipment: device.is_reported(),
        stored: &stored,
        naming: given.naming,
    };
    classify(knowledge, &input)
}
