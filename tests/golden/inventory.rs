//! Captures of others, from the frame to the inventory: each device once, its maker right or unknown, and what is
//! published about it.

use std::fmt::Write as _;
use std::fs;

use wardmesh_cli::commands::vulnerabilities::advisories::files::documents;
use wardmesh_common::id::TenantId;
use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_vulnerabilities::advisories;
use wardmesh_vulnerabilities::exposures::{Catalogue, Matcher};

use crate::agreed::{Agreed, captures};
use crate::inspected::{committed, shared, shared_captures};

/// 15 devices of a home, each captured while it was set up, three times (IoT Sentinel).
const DEVICES: usize = 15;

#[test]
fn a_device_is_one_over_all_its_set_ups() {
    let Some(folder) = shared_captures().map(|folder| folder.join("iot-sentinel")) else { return };
    let mut labels: Vec<_> = fs::read_dir(folder).unwrap().map(|one| one.unwrap().path()).collect();
    labels.sort();
    let mut agreed = Agreed::new();
    labels.iter().flat_map(|label| captures(label)).for_each(|capture| agreed.hear(&capture));
    let mut shown = String::new();
    for label in &labels {
        let text = fs::read_to_string(label.join("expected/_iotdevice-mac.txt")).unwrap();
        let mac: MacAddress = text.trim().to_lowercase().replace('-', ":").parse().unwrap();
        let state = agreed.cluster.state();
        let found = state.devices_by_mac(&TenantId::default_tenant(), mac);
        assert_eq!(found.len(), 1, "{}", label.display());
        let name = label.file_name().unwrap().to_string_lossy();
        writeln!(shown, "{name}: {}", described(found[0])).unwrap();
    }
    assert_eq!(labels.len(), DEVICES);
    for field in ["vendor", "class", "model"] {
        let known = shown.lines().filter(|line| line.contains(&format!("{field} "))).count();
        let figure = format!("{field} of {known} of {DEVICES}");
        eprintln!("iot-sentinel: {figure}");
        writeln!(shown, "{figure}").unwrap();
    }
    committed("iot-sentinel.txt", &shown);
}

/// What a device is shown as, and by what.
fn described(device: &Device) -> String {
    let fields = [Field::Vendor, Field::Class, Field::Model, Field::Serial, Field::Software];
    let said = fields.into_iter().filter_map(|field| Some((field, device.best(field)?)));
    let said = said.map(|(field, known)| {
        format!("{} {} ({})", field.as_str(), known.value, known.source.as_str())
    });
    said.collect::<Vec<_>>().join("; ")
}

#[test]
fn medical_devices_are_shown_with_maker_model_and_serial() {
    let Some(folder) = shared_captures().map(|folder| folder.join("peergen")) else { return };
    let mut agreed = Agreed::new();
    captures(&folder).iter().for_each(|capture| agreed.hear(capture));
    let mut shown = String::new();
    for device in agreed.cluster.state().devices(&TenantId::default_tenant(), None) {
        writeln!(shown, "{}: {}", device.identity, described(device)).unwrap();
    }
    committed("peergen.txt", &shown);
}

#[test]
fn a_version_on_the_wire_is_held_against_what_is_published() {
    let Some(folder) = shared("csaf", "icsma/2017/icsma-17-017-01.json") else { return };
    let Some(captures) = shared_captures() else { return };
    let mut agreed = Agreed::new();
    let tenant = TenantId::default_tenant();
    for path in documents(&[folder.join("icsma")]).unwrap() {
        let publication = advisories::read(&fs::read(path).unwrap()).unwrap().publication;
        let intent = Intent::PublishAdvisory(Box::new(publication));
        agreed.cluster.apply(intent.into_action(tenant.clone()));
    }
    let own = captures.join("peergen/dcmtk_ct_mr_pacs.pcap");
    agreed.hear(&own);
    // The same hosts as they were before an update.
    let older = tempfile::NamedTempFile::new().unwrap();
    let mut bytes = fs::read(&own).unwrap();
    let (from, to) = (b"OFFIS_DCMTK_367", b"OFFIS_DCMTK_366");
    let places: Vec<_> = bytes
        .windows(from.len())
        .enumerate()
        .filter(|(_, some)| some == from)
        .map(|(at, _)| at)
        .collect();
    places.iter().for_each(|at| bytes[*at..at + to.len()].copy_from_slice(to));
    assert!(!places.is_empty());
    fs::write(older.path(), bytes).unwrap();
    let mut before = Agreed::new();
    before.hear(older.path());
    for name in ["hl7_pcd01_mindray_bbraun.pcap", "sdc_two_providers.pcap"] {
        agreed.hear(&captures.join("peergen").join(name));
    }
    let catalogue = Catalogue::of(&agreed.cluster.state().published(), &tenant);
    let mut shown = String::new();
    for (when, state) in [("now", &agreed.cluster.state()), ("before", &before.cluster.state())] {
        for device in state.devices(&tenant, None) {
            let treatments = state.treatments();
            for one in Matcher::new(&catalogue, &treatments).exposures(device).into_values() {
                let mac = device.mac().map_or_else(String::new, |mac| mac.to_string());
                let (id, state) = (&one.advisory.notice.id, one.standing.as_str());
                let (name, version) = (&one.installed.name, one.version.unwrap_or_default());
                writeln!(shown, "{when} {mac} {name} {version}: {id} {state}, {}", one.reason)
                    .unwrap();
            }
        }
    }
    committed("exposures.txt", &shown);
}
