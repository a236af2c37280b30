//! The frozen pack of apply version 1: what is said and the class, vendor or name that it makes, one line a case.

use super::super::inventory::v1::dicom;
use super::super::testkit::*;
use crate::packs::PACK;
use crate::state::inventory::evidence::Field;
use crate::state::inventory::source::{READINGS, Source};

const STATION: &str = "00:03:b1:00:00:01";
const STORE: &str = "1.2.840.10008.5.1.4.1.1.";

/// What one observation makes the decisive value of a field.
#[track_caller]
fn check(said: &[&str], field: Field, expected: Option<(&str, u16)>) {
    let mut fleet = Fleet::of_version(1, &["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(&mut feed, &[says(STATION, 1, said)]);
    let device = fleet.device(STATION);
    let best = device.best(field).map(|best| (&*best.value, best.weight));
    assert_eq!(best, expected, "{said:?}");
}

#[test]
fn an_association_shows_what_its_requestor_is() {
    let proposes = |syntaxes: &[&str], expected| {
        let syntaxes = format!("dicom.abstract_syntax={}", syntaxes.join("|"));
        let calling = "dicom.calling_ae=AE1";
        check(&["dicom.role=scu", calling, &syntaxes], Field::Class, expected);
    };
    let store = |below: &str| format!("{STORE}{below}");
    for (below, class) in [
        ("2", "ct-scanner"),
        ("4", "mr-scanner"),
        ("1", "computed-radiography"),
        ("1.1", "digital-radiography"),
        ("6.1", "ultrasound"),
        ("20", "nuclear-medicine"),
    ] {
        proposes(&["1.2.840.10008.1.1", &store(below), &store("7")], Some((class, 900)));
    }
    proposes(&[&store("128"), &store("2")], Some(("pet-scanner", 900)));
    proposes(&[&store("2"), &store("4"), &store("20")], Some(("dicom-node", 300)));
    proposes(&["1.2.840.10008.5.1.4.31"], Some(("imaging-modality", 700)));
    proposes(&["1.2.840.10008.5.1.4.1.2.2.1"], Some(("imaging-workstation", 600)));
    proposes(&["1.2.840.10008.1.1"], None);
    proposes(&[&store("22")], None);
}

#[test]
fn titles_are_the_senders_own() {
    let both = ["dicom.calling_ae=CT1", "dicom.called_ae=PACS"];
    let said = |role: &'static str, more: &[&'static str]| [&[role], &both[..], more].concat();
    check(&said("dicom.role=scu", &[]), Field::AeTitle, Some(("CT1", 900)));
    let accepted = said("dicom.role=scp", &["dicom.result=accepted"]);
    check(&accepted, Field::AeTitle, Some(("PACS", 900)));
    let refused = said("dicom.role=scp", &["dicom.result=rejected-permanent"]);
    check(&refused, Field::AeTitle, None);
}

#[test]
fn who_accepts_several_modalities_is_an_archive() {
    let mut fleet = Fleet::of_version(1, &["east"]);
    let mut feed = fleet.feed(1);
    let pacs = "00:0c:29:00:00:01";
    let modalities = [("00:03:b1:00:00:02", "2"), ("00:03:b1:00:00:03", "4")];
    let answer = ["dicom.role=scp", "dicom.result=accepted", "dicom.called_ae=PACS"];
    for (number, (modality, below)) in (0..).zip(modalities) {
        let syntax = format!("dicom.abstract_syntax={STORE}{below}");
        fleet.hear(&mut feed, &[to(says(modality, number, &["dicom.role=scu", &syntax]), pacs)]);
        fleet.hear(&mut feed, &[to(says(pacs, number, &answer), modality)]);
        let class = fleet.device(pacs).class().unwrap().value.clone();
        assert_eq!(&*class, if number == 0 { "dicom-node" } else { "pacs" });
    }
    assert_eq!(fleet.device(pacs).values(Field::Serves), ["ct-scanner", "mr-scanner"]);
}

#[test]
fn protocols_say_classes_and_names() {
    let class = |said: &str, expected| check(&[said], Field::Class, expected);
    class("hl7.message_type=ORU^R01^ORU_R01", Some(("hl7-sender", 500)));
    class("hl7.message_type=OUL^R22^OUL_R22", Some(("lab-analyser", 500)));
    class("hl7.message_type=ACK^R01", None);
    class("hl7.profile=IHE_PCD_001", Some(("medical-device-reporter", 600)));
    class("hl7.sending_application=LAB", None);
    class("mdns.service=_ipp._tcp.local", Some(("printer", 850)));
    class("mdns.service=_rtsp._tcp.local", Some(("camera", 850)));
    class("mdns.service=_http._tcp.local", None);
    class("lldp.capabilities=bridge", Some(("switch", 800)));
    class("lldp.capabilities=bridge|telephone", Some(("ip-phone", 850)));
    class("lldp.capabilities=station_only", None);
    class("lldp.capabilities=telephone", Some(("ip-phone", 850)));
    class("cdp.capabilities=host|telephone", Some(("ip-phone", 850)));
    class("cdp.capabilities=switch|igmp", Some(("switch", 800)));
    class("cdp.capabilities=transparent_bridge|igmp", None);
    class("ndp.router=fe80::1", Some(("router", 500)));
    class("dhcp.vendor_class=Hewlett-Packard JetDirect", Some(("printer", 600)));
    class("dhcp.vendor_class=MSFT 5.0", None);
    class("http.host=printer", None);
    class("netbios.roles=sql_server|domain_controller", Some(("domain-controller", 600)));
    class("netbios.roles=print_server", None);
    class("kerberos.role=kdc", Some(("domain-controller", 600)));
    let system = |said: &str, expected| check(&[said], Field::Platform, expected);
    system("netbios.os_version=5.1", Some(("Windows XP", 300)));
    system("ntlm.os_version=10.0.17763", Some(("Windows 10, Server 2016 or later", 600)));
    system("ntlm.os_version=5.10.1", None);
    class("wsd.types=Device|MedicalDevice", Some(("medical-device", 500)));
    class("wsd.types=NetworkVideoTransmitter", Some(("camera", 500)));
    class("wsd.types=PrintDeviceType", Some(("printer", 500)));
    class("wsd.types=Computer", None);
    check(&["hl7.sending_application=LAB"], Field::Application, Some(("LAB", 500)));
    check(
        &["hl7.equipment_id=00A0^^00A0^EUI-64"],
        Field::Equipment,
        Some(("00A0^^00A0^EUI-64", 950)),
    );
    check(&["lldp.inventory_manufacturer=Acme"], Field::Vendor, Some(("Acme", 850)));
    check(&["lldp.inventory_model=X1"], Field::Model, Some(("X1", 850)));
    let uid = "dicom.implementation_class_uid=1.3.12.2.1107.5.1.4";
    check(&[uid], Field::Vendor, Some(("Siemens Healthineers", 500)));
    check(&["dhcp.hostname=pump-1", "dhcp.fqdn=p.ward"], Field::Hostname, Some(("p.ward", 600)));
}

#[test]
fn medical_devices_have_their_class() {
    let class = |said: &[&str], expected| check(said, Field::Class, Some(expected));
    let system = |name: &str| format!("hl7.system_type=MDC_DEV_{name}_MDS");
    let reporter = "hl7.profile=IHE_PCD_001";
    for (name, expected) in [
        ("MON_PHYSIO_MULTI_PARAM", "patient-monitor"),
        ("PUMP_INFUS_SYRINGE", "infusion-pump"),
        ("SYS_PT_VENT", "ventilator"),
    ] {
        class(&[reporter, &system(name)], (expected, 900));
    }
    class(
        &[reporter, "hl7.equipment_type=MDC_DEV_SYS_PT_VENT_MDS"],
        ("medical-device-reporter", 600),
    );
    class(&["hl7.profile=PCD_DEC_001"], ("medical-device-reporter", 600));
    let mindray = ["hl7.message_type=ORU^R01", "hl7.profile=mindray-patient-data-share"];
    class(&mindray, ("patient-monitor", 600));
    check(&mindray, Field::Vendor, Some(("Mindray", 900)));
    let monitor = "intellivue.system_type=MDC_DEV_MON_PHYSIO_MULTI_PARAM_MDS";
    class(&[monitor], ("patient-monitor", 900));
    check(&["intellivue.system_type=1:5209"], Field::Class, None);
    class(&["astm.sender=XN", "astm.role=analyser"], ("lab-analyser", 850));
    check(&["astm.sender=LIS"], Field::Class, None);
    class(&["poct1a.device_id=1"], ("point-of-care-analyser", 900));
    let vendors = ["poct1a.vendor=GLX", "poct1a.manufacturer=Glucolux"];
    check(&vendors, Field::Vendor, Some(("Glucolux", 900)));
    class(&["carescape.message=discovery", "carescape.message=alarm"], ("patient-monitor", 600));
    class(&["carescape.message=time"], ("central-station", 600));
    check(&["carescape.message=discovery"], Field::Vendor, Some(("GE HealthCare", 900)));
    class(&["medibus.model=Evita 4"], ("ventilator", 900));
    class(&["medibus.model=Primus"], ("anaesthesia-machine", 900));
    check(&["medibus.model=Breeze"], Field::Class, None);
    class(&["alaris.server=10.0.0.7"], ("infusion-pump", 850));
}

#[test]
fn controllers_say_what_they_are_and_who_made_them() {
    let class = |said: &str, expected| check(&[said], Field::Class, expected);
    class("bacnet.device_instance=1234", Some(("building-controller", 600)));
    class("fox.app_name=Station", Some(("building-controller", 850)));
    class("fox.app_name=Workbench", None);
    class("knx.device=IP router", Some(("building-controller", 850)));
    class("enip.device_type=14", Some(("plc", 850)));
    class("enip.device_type=12", None);
    class("s7.module=6ES7 315-2EH14-0AB0", Some(("plc", 900)));
    class("modbus.unit=1", None);
    let vendor = |said: &str, expected| check(&[said], Field::Vendor, expected);
    vendor("bacnet.vendor_id=5", Some(("Johnson Controls", 850)));
    // Nobody that is known here: who made the interface is all that there is.
    vendor("bacnet.vendor_id=1337", Some(("ICU Medical, Inc.", 300)));
    vendor("enip.vendor_id=1", Some(("Rockwell Automation", 900)));
    vendor("s7.module=6ES7 315-2EH14-0AB0", Some(("Siemens", 900)));
    vendor("s7.module=VIPA 315-4NE12", Some(("ICU Medical, Inc.", 300)));
}

#[test]
fn the_heaviest_wins_and_the_earliest_among_equals() {
    let mut fleet = Fleet::of_version(1, &["east"]);
    let mut feed = fleet.feed(1);
    fleet.hear(
        &mut feed,
        &[
            says(STATION, 50, &["mdns.service=_ipp._tcp.local"]),
            says(STATION, 40, &["lldp.capabilities=telephone"]),
            says(STATION, 10, &["hl7.message_type=ADT^A01"]),
        ],
    );
    assert_eq!(&*fleet.device(STATION).class().unwrap().value, "ip-phone");
    fleet.hear(&mut feed, &[says(STATION, 30, &["mdns.service=_ipp._tcp.local"])]);
    let class = fleet.device(STATION).class().unwrap();
    assert_eq!((&*class.value, class.first_seen, class.sightings), ("printer", at(30), 2));
    assert_eq!(class.last_seen, at(50));
}

#[test]
fn sources_and_modalities_are_named_once() {
    for (at, reading) in READINGS.iter().enumerate() {
        assert!(READINGS.iter().skip(at + 1).all(|other| other.key != reading.key));
    }
    let said: usize = READINGS.iter().map(|reading| reading.says.len()).sum();
    let named: usize = PACK.attribute.iter().map(|one| one.says.len() + one.means.len()).sum();
    assert_eq!(said, named, "each field of the pack is one");
    for key in ["link.oui_vendor", "link.addresses", "dicom.abstract_syntax", "dicom.result"] {
        assert!(Source::of(key).is_some(), "{key}");
    }
    assert!(dicom::is_modality("ct-scanner") && !dicom::is_modality("pacs"));
}
