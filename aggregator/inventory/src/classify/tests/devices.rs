//! What the built-in knowledge answers for each kind of evidence.

use wardmesh_domain::packs::{Class, PACK};

use super::*;

#[test]
fn a_modality_is_known_by_what_it_stores_in_any_order() {
    check(
        "dicom.proposes=s13.1.3 => mammography
        dicom.proposes=s130 => pet-scanner
        dicom.proposes=s12.1.1 => angiography
        dicom.proposes=s77.1.6 => microscopy
        dicom.proposes=s77.1.1.1 => endoscopy
        dicom.proposes=s128 s2 => pet-scanner
        dicom.proposes=s2 s128 => pet-scanner
        dicom.proposes=s2 | dicom.proposes=s128 => pet-scanner
        dicom.proposes=s2 s481.3 s7 s88.67 => ct-scanner
        dicom.proposes=s2 s4 s6.1 => dicom-node
        dicom.proposes=d5.1.4.31 => imaging-modality
        dicom.proposes=d5.1.4.31 | dicom.calling_ae=ER_MR2 => mr-scanner
        dicom.proposes=s6.1 | dicom.calling_ae=CT2 => ultrasound
        dicom.proposes=many | dicom.calling_ae=CT_VIEWER => dicom-node
        dicom.calling_ae=CT2 =>",
    );
}

#[test]
fn archives_viewers_and_modalities_are_told_apart() {
    let two = "dicom.caller=A | dicom.caller=B";
    check(&format!(
        "{two} | dicom.accepts=s2 | dicom.accepts=s4 | dicom.proposes=s2 => pacs
        {two} | dicom.accepts=s2 | dicom.proposes=s2 => pacs
        dicom.accepts=d5.1.4.1.2.2.1 | dicom.proposes=s2 => ct-scanner
        dicom.accepts=d5.1.4.1.2.2.1 s2 | dicom.proposes=s2 => pacs
        dicom.accepts=d5.1.4.1.2.2.2 | dicom.proposes=s2 => pacs
        dicom.caller=A | dicom.accepts=s2 | dicom.proposes=s2 => dicom-node
        dicom.caller=A | dicom.accepts=s2 s4 | dicom.proposes=d5.1.4.1.2.2.2 => imaging-workstation
        {two} | dicom.accepts=s2 s4 | dicom.proposes=d5.1.4.31 s2 => ct-scanner
        {two} | dicom.accepts=d5.1.4.31 => clinical-server"
    ));
}

#[test]
fn an_intermediary_takes_nothing_from_what_it_passes_on() {
    let pump = "hl7.message_type=ORU^R01 | hl7.sending_application=P | hl7.sending_application_id=1 | \
        hl7.system_type=MDC_DEV_PUMP_INFUS_MDS | hl7.model=Plum 360 | hl7.serial=S1";
    let second = "hl7.sending_application_id=2 | hl7.serial=S2";
    let ct = "dicom.proposes=s2 | dicom.implementation_class_uid=1.2.840.113619.6.1";
    let reports = "hl7.message_type=ORU^R01 | hl7.equipment_type=MDC_DEV_SYS_PT_VENT_MDS";
    let evita = "oui=Lantronix | medibus.model=Evita 4 | serves=4001 medibus";
    check(&format!(
        "{pump} | serves=2575 hl7 | hl7.sending_application=ORDERS => infusion-pump/ICU Medical/Plum 360///S1
        {pump} | {second} | serves=2575 hl7 => interface-engine
        {pump} | people.said:class=interface-engine => interface-engine
        {pump} | {second} => device-gateway
        {reports} | hl7.unit_id=A^^^ | hl7.unit_id=B^^^ | hl7.equipment_serial=S1 => device-gateway
        equipment= | hl7.equipment_type=MDC_DEV_SYS_PT_VENT_MDS | hl7.equipment_serial=S1 => ventilator/////S1
        {ct} | dicom.caller=A | dicom.caller=B | dicom.calling_ae=A | dicom.calling_ae=B => load-balancer
        {ct} | relay.kind=proxy => load-balancer
        {evita} => ventilator//Evita 4
        {evita} | serves=4002 medibus => serial-server
        relay.kind=mdns | mdns.service=_ipp._tcp.local | mdns.txt=ty=Inkjet 5 => mdns-reflector
        relay.kind=mdns | forwards= => router
        relay.kind=http | http.user_agent=Mozilla/5.0 (iPhone; CPU iPhone OS 17_1) => web-proxy
        forwards= | tcp.syn=128:8192:mss,nop,ws,nop,nop,sack:8 => router
        {ct} | forwards= | smb.native_os=Windows 5.1 => ct-scanner/GE HealthCare//Windows XP
        {pump} | relay.kind=hl7 => interface-engine
        relay.kind=bacnet => building-controller"
    ));
    assert!(built_in("relay.kind=bacnet").intermediary && !built_in(pump).intermediary);
}

#[test]
fn weak_evidence_needs_independent_support() {
    check(
        "dhcp.hostname=pump-3 | nbns.name=PUMP-3 =>
        dhcp.hostname=pump-3 | oui=B.Braun Melsungen AG => infusion-pump/B. Braun
        dhcp.hostname=pump-srv | oui=B.Braun Melsungen AG => medical-device/B. Braun
        dhcp.hostname=pump-3 | dhcp.vendor_class=MSFT 5.0 => computer///Windows
        dhcp.hostname=DCS-1234 =>
        serves=9100 => printer
        serves=9100 http =>
        serves=515 | ntlm.os_version=10.0.20348 => server///Windows Server 2022
        dhcp.parameter_list=1,3 | dns.query=withings.net => smart-home-device/Withings
        dhcp.parameter_list=1,3 | dns.query=withings.net | dns.query=example.org =>",
    );
    let class = built_in("dhcp.hostname=pump-3 | oui=B.Braun Melsungen AG").class.unwrap();
    let keys: Vec<_> = class.evidence.iter().map(|basis| &basis.key).collect();
    assert_eq!(keys, ["dhcp.hostname", "link.oui_vendor"]);
}

#[test]
fn a_product_name_gives_the_class() {
    check(
        "sdc.model_name=Savina 300 | sdc.manufacturer=Draegerwerk AG & Co. KGaA => ventilator/Dräger/Savina 300
        lldp.inventory_model=Apollo 4200 => //Apollo 4200
        dhcp.hostname=VOLUSON-07 | dhcp.vendor_class=MSFT 5.0 => ultrasound/GE HealthCare/Voluson/Windows
        dicom.calling_ae=ARTIS1 | oui=Siemens AG => angiography/Siemens Healthineers/ARTIS
        dhcp.hostname=pyxis-srv01 =>
        dhcp.hostname=pyxis01 | oui=VMware, Inc. =>
        dhcp.hostname=biologiq =>
        dhcp.hostname=somatom2 | mdns.service=_ipp._tcp.local => printer",
    );
}

#[test]
fn the_label_of_a_version_in_a_banner_is_no_switch() {
    check(
        "telnet.banner=Sigma Spectrum SN: 77 SW: v8.00.01 => infusion-pump/Baxter/Sigma Spectrum//8.00.01/77
        snmp.sysdescr=Evita V500 SW 2.51 GW=10.0.0.1 => ventilator/Dräger/Evita V500
        snmp.sysdescr=Evita V500,App-Version 2 => ventilator/Dräger/Evita V500
        snmp.sysdescr=Acme pyxis-sw01 5.4 =>
        http.realm=Pyxis SQL =>
        dhcp.hostname=sw-pyxis-01 =>",
    );
}

#[test]
fn vendors_are_normalised_and_interface_makers_left_out() {
    check(
        "oui=Intel Corporate =>
        oui=Intelligent Widgets GmbH & Co. KG => /Intelligent Widgets
        oui=TP-LINK TECHNOLOGIES CO.,LTD. => /TP-Link
        oui=GE Lighting => /GE Lighting
        oui=Acme Co .Ltd => /Acme
        oui=Private =>
        lldp.inventory_manufacturer=VMware, Inc. | lldp.inventory_serial=Not Specified =>",
    );
}

#[test]
fn an_operating_system_is_a_name_and_a_version() {
    check(
        "dhcp.vendor_class=MSFT 5.0 | netbios.os_version=5.1 => computer///Windows XP
        dhcp.vendor_class=udhcp 1.30 | netbios.os_version=6.1 | ntlm.os_version=6.1.0 => ///Linux
        dhcp.vendor_class=android-dhcp-13 | http.user_agent=A (X11; Linux) => mobile-device///Android 13
        dhcp.vendor_class=MSFT 5.0 | dicom.proposes=s4 => mr-scanner///Windows
        http.server=nginx/1.24 | dhcp.vendor_class=acme =>
        sdc.firmware=2.0 | sdc.firmware=1.0 => ////2.0",
    );
}

#[test]
fn labels_outrank_observations() {
    check(
        "dicom.proposes=s2 | people.inventory:class=x | people.said:class=medical-device => medical-device
        oui=Dell Inc. | people.said:vendor=VMware, Inc. => /VMware, Inc.
        people.inventory:model=Savina | people.inventory:vendor=DRAEGER => ventilator/DRAEGER/Savina",
    );
    let rating = |device| {
        let result = built_in(device);
        (result.criticality, result.life_support, result.category.map(|answer| answer.value))
    };
    let medical = || Some("medical".to_owned());
    assert_eq!(rating("people.said:class=ventilator"), (900, true, medical()));
    assert_eq!(rating("dicom.proposes=s2 | people.said:criticality=low"), (250, false, medical()));
    assert_eq!(rating("people.said:life_support=yes"), (1_000, true, None));
    assert_eq!(rating("people.said:category=medical"), (400, false, medical()));
}

#[test]
fn evidence_from_apply_version_1_still_counts() {
    check(
        "mdns.service:class=printer | dhcp.vendor_class:platform=udhcp 1.2 => printer///Linux
        hl7.serial:serial=OLD | hl7.serial=NEW => /////NEW
        dicom.abstract_syntax:class=ct-scanner | dicom.proposes=d5.1.4.31 => ct-scanner
        dicom.abstract_syntax:class=ct-scanner | dicom.result:serves=ct-scanner | dicom.result:serves=mr-scanner => pacs
        link.oui_vendor:vendor=Intel Corporate =>",
    );
}

#[test]
fn the_examples_of_the_frozen_pack_keep_their_meaning() {
    for attribute in &PACK.attribute {
        for means in &attribute.means {
            for (value, meant) in means.examples.iter().filter(|(_, meant)| !meant.is_empty()) {
                let result = built_in(&format!("{}={value}", attribute.key));
                let (answer, expected) = match means.field.as_str() {
                    "class" => {
                        let Class { criticality, changes } = Class::of(meant);
                        assert_eq!(
                            (result.criticality, result.fixed_function),
                            (criticality, !changes)
                        );
                        (result.class, meant.as_str())
                    }
                    "vendor" => (result.vendor, meant.as_str()),
                    "model" => (result.model, meant.as_str()),
                    "serial" => (result.serial, meant.as_str()),
                    _ => {
                        assert!(result.os.unwrap().value.starts_with("Windows 10"));
                        continue;
                    }
                };
                assert_eq!(answer.unwrap().value, expected, "{}={value}", attribute.key);
            }
        }
    }
}

#[test]
fn a_sender_of_several_units_is_a_gateway() {
    let (one, two) = ("hl7.unit_id=A^^^", "hl7.unit_id=A^^^ | hl7.unit_id=B^^^");
    let from = "hl7.message_type=ORU^R01 | hl7.sending_application";
    check(&format!(
        "{one} | {from}=Evita V500 => ventilator/Dräger/Evita V500
        {two} | {from}=Evita V500 => device-gateway
        {two} | {from}=MINDRAY_N12 => device-gateway
        {two} | {from}=PIIC iX => central-station/Philips/PIIC iX
        {two} | {from}=Alaris Systems Manager => device-gateway/BD/Alaris Systems Manager
        {two} | hl7.message_type=OUL^R22 | hl7.sending_application=cobas 8000 => lab-analyser/Roche/cobas 8000"
    ));
}

#[test]
fn a_monitor_that_speaks_plain_hl7_is_no_information_system() {
    let admission = "hl7.message_type=ADT^A01";
    let vitals = "hl7.message_type=ORU^R01^ORU_R01 | hl7.sending_application=NIHON KOHDEN";
    check(&format!(
        "{admission} => clinical-server
        {admission} | uses-udp=4600 hl7 => patient-monitor
        {admission} | uses-udp=4600 hl7 | serves=4601 hl7 => patient-monitor
        {admission} | uses-udp=4700 hl7 => medical-device
        {vitals} => patient-monitor/Nihon Kohden
        {vitals} | oui=VMware, Inc. => hl7-sender
        {vitals} | dhcp.vendor_class=MSFT 5.0 => hl7-sender///Windows
        {vitals} | hl7.unit_id=A^^^ | hl7.unit_id=B^^^ => device-gateway"
    ));
}

#[test]
fn middleware_is_not_the_instrument_it_is_named_after() {
    check(
        "hl7.message_type=ORU^R01 | hl7.sending_application=Atellica Data Manager => hl7-sender
        hl7.message_type=ORU^R01 | hl7.sending_application=Alinity AMS => hl7-sender
        lldp.inventory_model=Alinity Link => //Alinity Link
        dhcp.hostname=AMS-VOLUSON-07 => ultrasound/GE HealthCare/Voluson",
    );
}

#[test]
fn a_virtual_router_address_alone_gives_a_router() {
    let input = Input { virtual_router: true, ..Input::default() };
    assert_eq!(summary(&classify(&Knowledge::built_in(), &input)), "router");
}

#[test]
fn each_component_of_a_senders_name_is_looked_up() {
    let (astm, hl7) =
        ("astm.role=analyser | astm.sender", "hl7.message_type=ORU^R01 | hl7.sending_application");
    check(&format!(
        "{astm}=XN-550^00-22^12345 => lab-analyser/Sysmex/XN-550//00-22/12345
        {astm}=Ward 4^ABL90 FLEX => point-of-care-analyser/Radiometer/ABL90 FLEX
        {astm}=St Mary Lab^Bench 2 => lab-analyser
        {hl7}=Mindray | hl7.sending_facility=BC-5380 => lab-analyser/Mindray/BC-5380
        {hl7}=LAB | hl7.sending_facility=Atellica => hl7-sender"
    ));
}

#[test]
fn a_stored_object_describes_a_modality_and_no_forwarder() {
    let object = "dicom.modality=CT | dicom.manufacturer=SIEMENS | dicom.model=Emotion 16 | dicom.serial=4711 | dicom.software=VB42";
    check(&format!(
        "{object} => ct-scanner/Siemens/Emotion 16//VB42/4711
        {object} | dicom.performed=store =>
        {object} | dicom.serial=4712 => ct-scanner/Siemens/Emotion 16
        {object} | dicom.serial=4712 | dicom.model=Sensation 64 =>"
    ));
}

#[test]
fn the_direction_of_the_objects_decides_who_is_a_modality() {
    let get = "dicom.proposes=d5.1.4.1.2.2.3 | dicom.performed=store | dicom.fetched=1.2.840.10008.5.1.4.1.1";
    let moved =
        "dicom.proposes=d5.1.4.1.2.2.2 | dicom.performed=store | dicom.caller=PACS | dicom.accepts";
    let arm = "dicom.proposes=s12.1 | dicom.modality=XA | dicom.model=Arc 9 | dicom.serial=71";
    let ct = "dicom.proposes=s2 | dicom.modality=CT | dicom.model=Ring 9 | dicom.serial=72";
    check(&format!(
        "{get}.2 => imaging-workstation
        dicom.proposes=d5.1.4.1.2.2.3 s2 => imaging-workstation
        dicom.proposes=d5.1.4.1.2.2.3 s2 | dicom.command=store => ct-scanner
        dicom.proposes=d5.1.4.1.2.2.3 s2 s4 | {arm} => angiography//Arc 9///71
        {arm} | {get}.4 => angiography//Arc 9///71
        {arm} | {get}.12.1 => angiography//Arc 9///71
        {arm} | {moved}=s2 s4 s12.1 => angiography//Arc 9///71
        {arm} | {moved}=many => angiography//Arc 9///71
        {arm} | dicom.serial=73 | {get}.12.1 => imaging-workstation
        {ct} | {get}.4 => ct-scanner//Ring 9///72
        {ct} | {get}.2 => imaging-workstation
        {ct} | {get}.2 | dicom.proposes=d5.1.4.31 => ct-scanner//Ring 9///72"
    ));
}

#[test]
fn it_and_building_devices_that_describe_themselves_have_a_class() {
    for (device, class) in [
        ("cdp.platform=Cisco 2811 | cdp.capabilities=router | cdp.capabilities=switch", "router"),
        ("ospf.role=router", "router"),
        ("sip.user_agent=Cisco-CP8841/14.1.1", "ip-phone"),
        ("snmp.sysdescr=Eaton 9PX 6000i", "power-device"),
    ] {
        assert_eq!(built_in(device).class.unwrap().value, class, "{device}");
    }
}

#[test]
fn common_equipment_has_a_class() {
    let mercury = r"O=Mercury Security Products\, LLC,L=Long Beach";
    check(&format!(
        "dhcp.vendor_class=wyse-1000 => thin-client/Dell
        dhcp.vendor_class=PCoIP Endpoint => thin-client
        oui=WYSE TECHNOLOGY LLC | dhcp.vendor_class=MSFT 5.0 => thin-client/Dell//Windows
        tls.subject=CN=MAC000FE5000001,OU=LP-1501,{mercury} => door-controller/Mercury Security/LP-1501
        tls.subject=CN=iSTAR Ultra,O=Johnson Controls => door-controller/Johnson Controls/iSTAR Ultra
        oui=Axis Communications AB | ftp.banner=AXIS A1001 Network Door Controller 1.65.1 (2018) ready. => door-controller/Axis/A1001//1.65.1
        oui=Centrak, Inc. => location-system/CenTrak
        oui=Pevco => tube-station/Pevco
        oui=Translogic Corporation => tube-station/Swisslog
        oui=ACCU-TIME SYSTEMS, INC. => time-clock/Accu-Time Systems
        oui=Isensix => temperature-monitor/Isensix
        oui=Spectralink, Inc | dhcp.vendor_class=android-dhcp-13 => clinical-handset/Spectralink//Android 13
        oui=Spectralink, Inc => ip-phone/Spectralink
        http.user_agent=Dalvik/2.1.0 (Linux; U; Android 11; Ascom Myco 3 Build/1) => clinical-handset/Ascom/Myco 3/Android 11"
    ));
    let handset = built_in("oui=Ascom Tateco AB | dhcp.vendor_class=android-dhcp-10");
    assert_eq!(handset.category.unwrap().value, "it");
}

#[test]
fn the_address_of_a_vendor_with_several_kinds_of_equipment_gives_no_class() {
    for registrant in [
        "Ascom Tateco AB",
        "HID Corporation",
        "Midmark Corp",
        "Primex Wireless",
        "Stanley Security Solutions",
        "Teradici Corporation",
        "Vaisala Oyj",
        "Zebra Technologies Inc",
    ] {
        assert_eq!(built_in(&format!("oui={registrant}")).class, None, "{registrant}");
    }
}

#[test]
fn hikvisions_discovery_names_the_product() {
    check(
        "sadp.model=DS-2CD1 | sadp.firmware=V5.5.6build 180326 | sadp.serial=A7 => camera/Hikvision/DS-2CD1//5.5.6/A7
        sadp.model=DS-K2604 => door-controller/Hikvision/DS-K2604
        sadp.model=Lens 9 => //Lens 9",
    );
}

#[test]
fn a_portable_program_names_no_operating_system() {
    for agent in ["curl/8.5.0", "python-requests/2.31.0", "Wget/1.21", "Java/17.0.2"] {
        assert_eq!(built_in(&format!("http.user_agent={agent}")).os, None, "{agent}");
    }
}

#[test]
fn a_role_gives_a_general_class_unless_the_host_describes_itself() {
    check(
        "stp.role=bridge => switch
        stp.role=bridge | hsrp.role=router => router
        hsrp.role=router | lldp.capabilities=bridge => switch
        stp.role=bridge | dicom.proposes=s2 => ct-scanner
        sip.role=phone => ip-phone
        sip.role=phone | sip.role=registrar => computer
        sip.role=phone | sip.user_agent=Linphone/5 =>
        sip.role=phone | sip.user_agent=Rauland Responder 5 => nurse-call/Rauland/Responder 5
        sip.role=phone | sip.user_agent=Mediant 800B/v.7.20A => network-device/AudioCodes/Mediant 800B
        sip.role=phone | sip.user_agent=Cisco-CSF => computer
        sip.role=phone | sip.user_agent=Acme Voice Gateway 2 =>
        sip.role=phone | dhcp.vendor_class=MSFT 5.0 => computer///Windows
        serves=44818 enip | oui=Intel Corporate => plc
        serves=5020 modbus => plc
        serves=502 modbus | dhcp.vendor_class=MSFT 5.0 => computer///Windows
        serves=5432 => computer
        serves=5432 | dicom.proposes=s4 => mr-scanner
        snmp.sysdescr=Linux a 4.18.0-513.el8_9.x86_64 => computer///Linux 4.18
        snmp.sysdescr=Linux a 4.18.0 armv7l => ///Linux 4.18",
    );
}

#[test]
fn an_enterprise_number_names_the_vendor_but_not_the_agent_software() {
    check(
        "snmp.sysobjectid=1.3.6.1.4.1.2254.2.4 => /Delta Electronics
        snmp.engine_id=800008ce03001122334455 => /Delta Electronics
        snmp.engine_id=800008ce03001122334455 | oui=Dell Inc. => /Dell
        snmp.sysobjectid=1.3.6.1.4.1.705.1 => power-device/Eaton
        snmp.sysobjectid=1.3.6.1.4.1.8072.3.2.10 => ///Linux
        snmp.sysobjectid=1.3.6.1.4.1.0 =>
        snmp.sysobjectid=1.3.6.1.4.1.4000000000 =>",
    );
}

#[test]
fn dicom_codes_have_a_meaning_in_words() {
    let knowledge = crate::classify::Knowledge::built_in();
    for (key, value, meaning) in [
        (
            "dicom.proposes",
            "d5.1.4.31 s6.1",
            Some("asks for the worklist and offers to send ultrasound images"),
        ),
        (
            "dicom.accepts",
            "s2 s2.1 d5.1.4.1.2.2.1",
            Some("accepts CT scanner images and answers searches"),
        ),
        ("dicom.proposes", "s9.1.1", Some("offers to send ECG recorder data")),
        ("dicom.proposes", "d1.1", None),
        ("dhcp.hostname", "s2", None),
    ] {
        assert_eq!(knowledge.meaning(key, value).as_deref(), meaning);
    }
}
