//! The units that a gateway reports for, identified by OBX-18 and PRT as HL7 v2 defines them.

use serde_json::json;
use wardmesh_common::event::Event;

use super::cluster::{Cluster, Inventory};
use super::traffic::{CLIENT, PCD_01, Traffic};

const ENGINE: &str = "10.0.0.10";
const PUMP: &str = "69985^MDC_DEV_PUMP_INFUS_MDS^MDC";
const MONITOR: &str = "69965^MDC_DEV_MON_PHYSIO_MULTI_PARAM_MDS^MDC";
/// The device identifier of a UDI, which all units of a model share.
const MODEL_ID: &str = "00600000000017^^2.51.1.1^ISO";
/// Derived from the MAC address of [`CLIENT`].
const GATEWAY_EUI: &str = "001B21FFFE000009";

/// A PRT segment with fields 10, 16 and 20.
fn prt(unit: &str, model: &str, serial: &str) -> String {
    format!("PRT|1|UC||EQUIP||||||{unit}||||||{model}||||{serial}\r")
}

/// The segments that describe one unit: its type, vendor and model.
fn unit(system: &str, vendor: &str, obx_18: &str, prt: &str) -> String {
    format!(
        "OBX|1||{system}|1.0.0.0|||||||X|||||||{obx_18}\r{prt}\
         OBX|2|ST|531970^MDC_ID_MODEL_MANUFACTURER^MDC|1.0.0.1|{vendor}||||||R\r\
         OBX|3|ST|531969^MDC_ID_MODEL_NUMBER^MDC|1.0.0.2|Model 7||||||R\r"
    )
}

fn reports(traffic: Traffic, units: impl IntoIterator<Item = String>) -> Vec<Event> {
    units.into_iter().fold(traffic, |traffic, unit| traffic.oru(PCD_01, &unit)).events()
}

#[track_caller]
fn assert_five_pumps_and_a_gateway(pump: impl Fn(u8) -> String) -> Inventory {
    let events = reports(Traffic::local(CLIENT, ENGINE), (0..5).chain(0..5).map(pump));
    let inventory = Cluster::of(&events).inventory();
    inventory.assert_len(7);
    assert_eq!(inventory.all("class", "infusion-pump").len(), 5, "{inventory}");
    assert_eq!(inventory.all("model", "Model 7"), inventory.all("class", "infusion-pump"));
    inventory.assert_class(CLIENT, "device-gateway");
    inventory
}

#[test]
fn pumps_that_share_prt_16_are_separate() {
    let inventory = assert_five_pumps_and_a_gateway(|n| {
        unit(PUMP, "Fluxline", "", &prt(&format!("P{n}^ICU"), MODEL_ID, &format!("SN100{n}")))
    });
    for n in 0..5 {
        assert_eq!(inventory.one("serial", &format!("SN100{n}"))["class"], "infusion-pump");
    }
}

#[test]
fn prt_10_alone_names_a_unit() {
    assert_five_pumps_and_a_gateway(|n| {
        let id = format!("001221000000000{n}^^001221000000000{n}^EUI-64");
        unit(PUMP, "Fluxline", "", &prt(&id, "", ""))
    });
}

#[test]
fn ids_that_the_gateway_assigned_are_not_the_gateway() {
    assert_five_pumps_and_a_gateway(|n| {
        unit(PUMP, "Fluxline", &format!("Q{n}^^{GATEWAY_EUI}^EUI-64"), "")
    });
}

#[test]
fn an_id_without_an_authority_counts_within_its_site() {
    let sites = [("a", "10.1.0", "Wardlight"), ("b", "10.2.0", "Airwell")];
    let mut cluster = Cluster::new();
    for (site, subnet, vendor) in sites {
        let traffic = Traffic::local(&format!("{subnet}.9"), &format!("{subnet}.10"));
        cluster.replay(site, &reports(traffic, [unit(MONITOR, vendor, "MON01", "")]));
    }
    cluster.offline.settle();
    let inventory = cluster.inventory();
    for (site, _, vendor) in sites {
        let row = inventory.one("vendor", vendor);
        assert_eq!(json!([row["class"], row["sites"]]), json!(["patient-monitor", [site]]));
    }
}

#[test]
fn a_hierarchy_describes_its_instrument() {
    let modules = ["MOD1^H~UNIT1^H", "MOD2^H~UNIT1^H"].map(|id| unit(MONITOR, "Wardlight", id, ""));
    let cluster = Cluster::of(&reports(Traffic::local(CLIENT, ENGINE), modules));
    let inventory = cluster.inventory();
    inventory.assert_len(3);
    let row = inventory.one("class", "patient-monitor");
    assert_eq!([&row["vendor"], &row["model"]], ["Wardlight", "Model 7"]);
}

#[test]
fn an_implant_leaves_no_identifier_and_no_device() {
    let implant =
        prt("(01)00600000000017(21)CANARY^^2.16.840.1.113883.3.3719^ISO", MODEL_ID, "CANARY");
    let segments = format!("OBX|1|ST|PROC^Procedure^L||Hip replacement||||||F\r{implant}");
    let events = Traffic::local(CLIENT, ENGINE).oru("", &segments).events();
    let sent = format!("{events:?}");
    assert!(sent.contains("GATEWAY"), "the message was not read: {sent}");
    assert!(!sent.contains("CANARY") && !sent.contains("00600000000017"), "{sent}");
    Cluster::of(&events).inventory().assert_len(2);
}

#[test]
fn undescribed_units_are_listed_by_id_behind_their_gateway() {
    let rate =
        |n| format!("OBX|1|NM|147842^MDC_ECG_HEART_RATE^MDC|1.1.1.1|70||||||F|||||||M{n}^ICU\r");
    let events = reports(Traffic::local(CLIENT, ENGINE), (0..2).map(rate));
    let inventory = Cluster::of(&events).inventory();
    inventory.assert_class(CLIENT, "device-gateway");
    for id in ["M0^ICU", "M1^ICU"] {
        assert_eq!(inventory.all("unit_id", id).len(), 1, "{inventory}");
    }
}

#[test]
fn a_listed_serial_number_matches_the_unit_and_not_the_engine_that_relayed_it() {
    let monitor = |n: u8| {
        let eui = format!("001B21FFFE0000{n:02X}");
        let serial =
            format!("OBX|4|ST|531972^MDC_ID_PROD_SPEC_SERIAL^MDC|1.0.0.3|WM10{n}||||||R\r");
        (
            format!("M^{eui}^EUI-64"),
            unit(MONITOR, "Wardlight", &format!("M^^{eui}^EUI-64"), "") + &serial,
        )
    };
    let events = Vec::from_iter([21, 22].into_iter().flat_map(|n| {
        let (application, segments) = monitor(n);
        [(format!("10.0.0.{n}"), ENGINE), (ENGINE.to_owned(), "10.0.0.11")].into_iter().flat_map(
            move |(from, to)| {
                Traffic::local(&from, to).oru_from(&application, PCD_01, &segments).events()
            },
        )
    }));
    let cluster = Cluster::of(&events);
    let answer = cluster.upload("devices/import", "Asset tag,Serial\nT21,WM1021\nT22,WM1022\n");
    assert_eq!(answer["matched"], 2, "{answer}");
    assert_eq!(cluster.inventory().one("ips", "10.0.0.22")["asset_tag"], "T22");
}
