//! Devices that describe themselves, from their packets to the inventory.

use serde_json::json;
use wardmesh_simulator::End;

use super::cluster::Cluster;
use super::field::events;
use super::traffic::{CLIENT, PCD_01, Traffic};

const SERVER: &str = "10.0.0.10";

fn local() -> Traffic {
    Traffic::local(CLIENT, SERVER)
}

/// Checks a host's class, vendor, model and firmware, and that no canary was reported.
#[track_caller]
fn assert_described(traffic: Traffic, ip: &str, expected: [Option<&str>; 4]) {
    let events = traffic.events();
    assert!(!format!("{events:?}").contains("CANARY"));
    let inventory = Cluster::of(&events).inventory();
    let row = inventory.one("ips", ip);
    assert_eq!(
        ["class", "vendor", "model", "firmware"].map(|member| row[member].as_str()),
        expected
    );
}

/// A value after its 16-bit length.
fn sized(value: &str) -> Vec<u8> {
    [&(value.len() as u16).to_be_bytes(), value.as_bytes()].concat()
}

#[test]
fn vendors_discovery_protocols_name_model_and_firmware() {
    let fields = [(5, "sw-ward-4"), (7, "7.15.3"), (8, "MikroTik"), (12, "CRS326-24G-2S+")];
    let mndp = fields.into_iter().flat_map(|(kind, value)| [vec![0, kind], sized(value)].concat());
    let traffic = local().udp(5678, &Vec::from_iter([0; 4].into_iter().chain(mndp)));
    assert_described(traffic, CLIENT, ["switch", "MikroTik", "CRS326-24G-2S+", "7.15.3"].map(Some));

    let body = [vec![0x0c], sized("US24P250")].concat();
    let traffic = local().udp(10_001, &[vec![2, 6, 0, body.len() as u8], body].concat());
    assert_described(traffic, CLIENT, [Some("switch"), Some("Ubiquiti"), Some("US24P250"), None]);
}

#[test]
fn a_skinny_registration_is_a_phone() {
    let name = b"SEP001B21000009\0";
    let register =
        [&[36, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0][..], name, &[0; 12], &30_007_u32.to_le_bytes()]
            .concat();
    let inventory = Cluster::of(&local().tcp(2000, &register, &[]).events()).inventory();
    inventory.assert_class(CLIENT, "ip-phone");
}

#[test]
fn ipp_names_the_printer_and_no_job() {
    let attribute = |name, value| [vec![0x41], sized(name), sized(value)].concat();
    let body = [
        vec![2, 0, 0, 0, 0, 0, 0, 1, 2],
        attribute("printer-make-and-model", "CANARY"),
        vec![4],
        attribute("printer-device-id", "MFG:Acme;MDL:Laser 12;"),
        attribute("printer-firmware-string-version", "4.1"),
        vec![3],
    ]
    .concat();
    let head = format!(
        "HTTP/1.1 200 OK\r\nContent-Type: application/ipp\r\nContent-Length: {}\r\n\r\n",
        body.len()
    );
    let request = b"POST /ipp/print HTTP/1.1\r\nHost: printer\r\nContent-Length: 0\r\n\r\n";
    let traffic = local().tcp(631, request, &[head.into_bytes(), body].concat());
    assert_described(traffic, SERVER, ["printer", "Acme", "Laser 12", "4.1"].map(Some));
}

#[test]
fn dicomweb_and_fhir_are_known_by_their_media_types() {
    for (name, api) in [("dicomweb", "dicomweb"), ("fhir", "fhir")] {
        let events = events(name);
        assert!(events.iter().any(|event| event.values("http.api_client") == [api]), "{name}");
        let said = format!("{events:?}");
        assert!(
            ["CANARY", "/studies", "/Patient"].iter().all(|text| !said.contains(text)),
            "{said}"
        );
    }
    assert_eq!(
        Cluster::of(&events("dicomweb")).inventory().one("class", "pacs")["category"],
        "medical"
    );
}

#[test]
fn a_version_field_with_several_parts_is_split() {
    let segments = "OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||P9^^001B21FFFE000009^EUI-64\r\
        OBX|2|ST|531975^MDC_ID_PROD_SPEC_SW^MDC|1.0.0.1|Main: 2.4.1; Wireless: 1.0.7||||||R\r";
    let traffic = local().on_link(End::Client, CLIENT).oru_from(
        "P9^001B21FFFE000009^EUI-64",
        PCD_01,
        segments,
    );
    assert_eq!(
        Cluster::of(&traffic.events()).inventory().one("ips", CLIENT)["firmware"],
        json!("2.4.1")
    );
}

#[test]
fn the_maker_of_a_network_card_does_not_contradict_a_lists_vendor() {
    let segments = "OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||P9^^001B21FFFE000009^EUI-64\r\
        OBX|2|ST|531972^MDC_ID_PROD_SPEC_SERIAL^MDC|1.0.0.2|SN01009||||||R\r";
    let traffic = local().on_link(End::Client, CLIENT);
    let cluster =
        Cluster::of(&traffic.oru_from("P9^001B21FFFE000009^EUI-64", PCD_01, segments).events());
    let answer = cluster.upload("devices/import", "serial,manufacturer\nSN01009,Fluxline\n");
    assert_eq!(answer["matched"], 1, "{answer}");
}
