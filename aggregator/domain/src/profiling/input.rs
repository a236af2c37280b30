//! Presents a stored device to the classifier.

use wardmesh_common::time::Timestamp;

use crate::classify::{Classification, Fact, Input, Knowledge, Service, Stored, classify};
use crate::state::devices::Device;
use crate::state::evidence::{Evidence, Field};
use crate::state::identity::Identity;

/// Classifies a device with all its labels.
pub fn explain(knowledge: &Knowledge, device: &Device) -> Classification {
    let label = device.profile().category.map(|(category, _)| Stored {
        field: "category",
        value: category.as_str(),
        source: "people.said",
        weight: 1_000,
    });
    run(knowledge, device, |_| true, label)
}

/// Classifies a device from its facts, its services, the wanted evidence and one more label.
pub(super) fn run(
    knowledge: &Knowledge,
    device: &Device,
    is_wanted: fn(&Evidence) -> bool,
    label: Option<Stored<'_>>,
) -> Classification {
    let facts =
        current_first(&device.profile().facts, |one| (one.key(), one.first_seen, one.last_seen));
    let relay = device.is_hl7_relay().then_some(Fact { key: "relay.kind", value: "hl7" });
    let facts: Vec<_> =
        facts.map(|fact| Fact { key: fact.key(), value: fact.value() }).chain(relay).collect();
    let stored =
        current_first(&device.evidence, |one| (one.source.as_str(), one.first_seen, one.last_seen));
    let stored = stored.filter(|known| is_wanted(known)).map(|known| Stored {
        field: known.field.as_str(),
        value: &known.value,
        source: known.source.as_str(),
        weight: known.weight,
    });
    let stored: Vec<_> = stored.chain(label).collect();
    let services = device.services.iter().map(|service| Service {
        transport: service.transport,
        port: service.port,
        protocol: service.protocol.as_deref(),
        serves: service.serves,
    });
    let services: Vec<_> = services.collect();
    let oui_vendor = registrant(device);
    let input = Input {
        facts: &facts,
        services: &services,
        oui_vendor,
        local_mac: oui_vendor.is_none() && matches!(device.identity, Identity::LocalMac { .. }),
        virtual_router: device.macs().any(|mac| mac.is_reused() && !mac.is_local()),
        forwards: device.router,
        equipment: device.is_reported(),
        stored: &stored,
    };
    classify(knowledge, &input)
}

/// The registrant of its address. Among merged rows, a device maker comes before a maker of network cards.
fn registrant(device: &Device) -> Option<&str> {
    let registered = device.evidence.iter().filter(|known| {
        matches!(known.field, Field::Vendor | Field::Interface)
            && (known.source.is_of_address() || known.source.as_str() == "hl7.equipment_id")
    });
    registered.min_by_key(|known| (known.field, known.first_seen)).map(|known| &*known.value)
}

/// Puts a value last if another value of its key appeared after it was last seen. Values that alternate
/// keep the order of their first appearance, so the answer does not alternate with them.
fn current_first<T>(
    items: &[T],
    span: impl Fn(&T) -> (&str, Timestamp, Timestamp),
) -> std::vec::IntoIter<&T> {
    let mut sorted: Vec<_> = items.iter().collect();
    sorted.sort_by_cached_key(|item| {
        let (key, first, last) = span(item);
        let successors = items.iter().map(&span).filter(|other| other.1 > last && other.0 == key);
        (successors.count(), first)
    });
    sorted.into_iter()
}
