//! A device and its evidence as the API shows them.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use wardmesh_common::net::is_link_local;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::{Evidence, Field};
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::inventory::surroundings::Surroundings;
use wardmesh_inventory::cmms::units::Units;
use wardmesh_inventory::summary::{display_name, unit_id};
use wardmesh_model::inventory::devices::{
    AddressView, DeviceDetail, DeviceView, EvidenceView, PresenceView, ServiceView, VisitView,
};
use wardmesh_model::sets::IdentityBasis;
use wardmesh_query::inventory::device_row::in_effect::in_effect_of;
use wardmesh_query::inventory::device_row::sharing::address_sharing;
use wardmesh_query::inventory::device_search::vlans;
use wardmesh_query::inventory::units::service::service_state_of;
use wardmesh_vulnerabilities::exposures::Equipment;
use wardmesh_vulnerabilities::risk::Risk;

use crate::query::inventory::device_row::risk::risk_view;
use crate::routes::inventory::devices::annotations::surroundings_view;
use crate::routes::prelude::*;

fn device_view(
    device: &Device,
    equipment: Equipment<'_>,
    network: Option<&Network>,
    around: &Surroundings<'_>,
) -> DeviceView {
    let value = |field| around.label(device, field).map(str::to_owned);
    let owned = |values: Vec<&str>| values.into_iter().map(str::to_owned).collect();
    let seen = equipment.unseen().is_none();
    DeviceView {
        id: equipment.reference(),
        seen,
        list: equipment.unseen().map(|unseen| unseen.list.clone()),
        class: value(Field::Class),
        vendor: value(Field::Vendor),
        model: value(Field::Model),
        serial: value(Field::Serial),
        category: device.category(),
        os: device.os().map(str::to_owned),
        firmware: device.firmware().map(str::to_owned),
        confidence: confidence(device),
        name: value(Field::Name),
        display_name: display_name(device),
        owner: value(Field::Owner),
        location: value(Field::Location),
        care_area: value(Field::CareArea),
        criticality: value(Field::Criticality),
        life_support: device.value(Field::LifeSupport).map(|word| word == "yes"),
        asset_tag: value(Field::AssetTag),
        lifecycle: device.lifecycle().to_owned(),
        identity: if seen { device.identity.kind() } else { IdentityBasis::Listed },
        sites: device.sites.iter().map(|presence| presence.site.clone()).collect(),
        macs: device.macs().map(|mac| mac.to_string()).collect(),
        ips: ips(device),
        vlans: vlans(device, network, around),
        hostnames: owned(device.hostnames()),
        ae_titles: owned(device.ae_titles()),
        unit_id: unit_id(device).filter(|_| seen).map(str::to_owned),
        router: device.router,
        external: device.is_external(),
        first_seen: seen.then(|| time(device.first_seen)),
        first_site: seen.then(|| device.first_site.clone()),
        first_sensor: seen.then_some(device.first_sensor),
        last_seen: seen.then(|| time(device.last_seen)),
        known_at: seen.then(|| time(device.known_at)),
        time_suspect: device.time_suspect,
        events: device.events,
        merged: device.merged,
        packets: device.packets,
        bytes: device.bytes,
        revision: device.revision,
    }
}

/// A device's addresses, the link-local ones last.
fn ips(device: &Device) -> Vec<String> {
    let mut ips: Vec<_> = device.held_addresses().map(|address| address.ip).collect();
    ips.sort_by_key(|ip| is_link_local(*ip));
    ips.iter().map(ToString::to_string).collect()
}

fn confidence(device: &Device) -> BTreeMap<String, u16> {
    let shown = [
        ("class", device.class()),
        ("vendor", device.vendor()),
        ("model", device.model()),
        ("os", device.os().and(device.best(Field::Platform))),
        ("firmware", device.firmware().and(device.best(Field::Software))),
        ("serial", device.best(Field::Serial)),
    ];
    shown.into_iter().filter_map(|(name, known)| Some((name.to_owned(), known?.weight))).collect()
}

pub(super) fn device_detail(
    state: &View<'_>,
    units: &Units,
    device: &Device,
    risk: &Risk<'_>,
) -> DeviceDetail {
    let equipment = risk.assessed.equipment;
    let addresses = device.ips.iter().map(|address| AddressView {
        ip: address.ip.to_string(),
        first_seen: time(address.first_seen),
        last_seen: time(address.last_seen),
        on_link: address.on_link,
    });
    let presence = device.sites.iter().map(|presence| PresenceView {
        site: presence.site.clone(),
        first_seen: time(presence.first_seen),
        last_seen: time(presence.last_seen),
        sensors: presence.sensors.to_vec(),
        events: presence.events,
        merged: presence.merged.into(),
        visits: presence
            .visits
            .iter()
            .map(|visit| VisitView {
                from: time(visit.from),
                to: time(visit.to),
                broken: visit.broken,
            })
            .collect(),
        evidence: presence.evidence,
    });
    let services = device.services.iter().map(|service| ServiceView {
        transport: service.transport,
        port: service.port,
        protocol: service.protocol.as_deref().map(str::to_owned),
        outside: service.outside,
        serves: service.serves,
        first_seen: time(service.first_seen),
        last_seen: time(service.last_seen),
    });
    let network = state.network_of(device);
    let around = state.surroundings_of(device, equipment.unseen());
    let absence = state.absence(units, equipment);
    DeviceDetail {
        sharing: address_sharing(state, device),
        service: service_state_of(absence),
        in_effect: in_effect_of(device, absence, risk),
        patient_care: None,
        device: device_view(device, equipment, network, &around),
        surroundings: surroundings_view(&around),
        addresses: addresses.collect(),
        presence: presence.filter(|_| equipment.unseen().is_none()).collect(),
        services: services.collect(),
        parts: state.parts_of(device).to_vec(),
        network: network.map(|network| network.prefix.to_string()),
        network_name: network.map(|network| network.name.clone()).filter(|name| !name.is_empty()),
        zone: network.map(|network| network.zone.clone()).filter(|zone| !zone.is_empty()),
        services_dropped: device.services_dropped(),
        sites_dropped: state.sites_dropped(device),
        conflicts: device.belief().conflicts.iter().map(|one| evidence_view(device, one)).collect(),
        firmware_note: risk.assessed.listed_firmware(),
        risk: risk_view(risk),
    }
}

pub(super) fn all_evidence(device: &Device) -> Vec<EvidenceView> {
    let derived = device.derived_evidence();
    let mut all: Vec<&Evidence> = device.evidence.iter().chain(&derived).collect();
    all.sort_by_key(|known| (known.field, Reverse(known.weight), known.first_seen, &known.value));
    all.into_iter().map(|known| evidence_view(device, known)).collect()
}

fn evidence_view(device: &Device, known: &Evidence) -> EvidenceView {
    EvidenceView {
        field: known.field,
        value: known.value.to_string(),
        source: known.source.as_str().to_owned(),
        weight: known.weight,
        first_seen: time(known.first_seen),
        last_seen: time(known.last_seen),
        sightings: known.sightings,
        sensor: (!known.source.is_given()).then_some(known.sensor),
        site: device.site_of(known.sensor).clone(),
    }
}
