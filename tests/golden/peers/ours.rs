//! What we report, in the shape of the peers' claims.
//!
//! Beside the attributes: `protocol` (of a conversation), `PROTOCOL.said_by` (device, once an
//! observation), `PROTOCOL.frames` (once an observation of what is a frame each), `lldp.mac`, and
//! `dhcp.client_mac` for what the client says itself.

use std::collections::BTreeMap;

use serde_json::Value;

use super::claim::{Claims, Said};
use crate::inspected::{attributes, text};

/// Everything that was reported, and how often.
pub(super) fn said(events: &[Value]) -> BTreeMap<Said, usize> {
    let mut ours = Claims::default();
    for event in events {
        let protocol = text(event, "service", "protocol");
        let (device, peer) = (text(event, "device", "ip"), text(event, "peer", "ip"));
        if !protocol.is_empty() {
            ours.speak(device, peer, protocol);
        }
        // An attachment is a second observation of the same frame.
        if event["kind"] == "observation" && event["attributes"]["attachment.source"].is_null() {
            // What was said over and over is one event.
            let times = event["counters"]["times"].as_u64().unwrap_or(1);
            (0..times).for_each(|_| observation(event, protocol, &mut ours));
        }
    }
    ours.said
}

fn observation(event: &Value, protocol: &str, ours: &mut Claims) {
    let (ip, mac) = (text(event, "device", "ip"), text(event, "device", "mac"));
    let conversation = format!("{ip}>{}", text(event, "peer", "ip"));
    let is_told = !matches!(protocol, "cdp" | "lldp" | "dhcp");
    // No peer looks for the TLS that follows an RDP request.
    let is_known = |key: &str| protocol != "rdp" || key.starts_with("rdp.");
    for (key, value) in attributes(event).filter(|(key, _)| is_known(key)) {
        if is_told {
            ours.add(&conversation, known(key), value);
            ours.add(Said::ANYONE, known(key), value);
        } else {
            ours.add("", known(key), value);
        }
    }
    match protocol {
        "lldp" => {
            ours.add("", "lldp.mac", mac);
            ours.add("", "lldp.frames", "read");
        }
        "cdp" => ours.add("", "cdp.frames", "read"),
        "ntp" => ours.add("", "ntp.frames", "read"),
        // Its clients and servers are on one link or have addresses of the same kind.
        "dhcp" if text(event, "peer", "ip").contains(':') => {
            ours.add("", "dhcpv6.frames", "read");
        }
        "dhcp" => {
            ours.add("", "dhcp.frames", "read");
            if event["attributes"]["dhcp.client_mac"].is_null() {
                ours.add("", "dhcp.client_mac", mac);
            }
            // For peers that write host names in lower case.
            let name = event["attributes"]["dhcp.hostname"].as_str().unwrap_or_default();
            ours.add(Said::ANYONE, "dhcp.hostname", &name.to_lowercase());
        }
        "tls" => ours.add("", "tls.said_by", &format!("{ip} {mac}")),
        "http" => ours.add("", "http.said_by", &format!("{ip} {mac}")),
        "hl7" => ours.add("", "hl7.said_by", &format!("{ip} {mac}")),
        // The other tools list associations only.
        "dicom" if !event["attributes"]["dicom.role"].is_null() => {
            ours.add("", "dicom.said_by", &format!("{ip} {mac}"))
        }
        "wsd" => ours.add("", "wsd.said_by", &format!("{ip} {mac}")),
        _ => {}
    }
}

/// The keys that peers have something to say of.
const KEYS: &[&str] = &[
    "tls.sni",
    "tls.ja4",
    "tls.alpn",
    "tls.version",
    "tls.subject",
    "tls.issuer",
    "quic.sni",
    "quic.ja4",
    "quic.alpn",
    "quic.version",
    "dtls.ja4",
    "rdp.security",
    "rdp.client_name",
    "http.method",
    "http.host",
    "http.user_agent",
    "http.server",
    "http.credentials",
    "ssh.client",
    "ssh.server",
    "ssh.version",
    "telnet.banner",
    "ftp.banner",
    "smtp.banner",
    "dhcp.message_type",
    "dhcp.hostname",
    "dhcp.vendor_class",
    "dhcp.parameter_list",
    "dhcp.client_id",
    "dhcp.user_class",
    "dhcp.mud_url",
    "dhcp.requested_ip",
    "dhcp.server",
    "dhcp.your_ip",
    "dhcp.client_mac",
    "cdp.device_id",
    "cdp.port_id",
    "cdp.software",
    "cdp.platform",
    "cdp.address",
    "cdp.management_address",
    "llmnr.name",
    "nbns.name",
    "ndp.ip",
    "ntp.server",
    "ntp.stratum",
    "ntp.reference",
    "syslog.hostname",
    "syslog.app_name",
    "lldp.chassis_id",
    "lldp.port_id",
    "lldp.port_description",
    "lldp.system_name",
    "lldp.system_description",
    "lldp.management_address",
    "dicom.role",
    "dicom.calling_ae",
    "dicom.called_ae",
    "dicom.implementation_class_uid",
    "dicom.implementation_version_name",
    "dicom.abstract_syntax",
    "dicom.result",
    "dicom.reason",
    "hl7.sending_application",
    "hl7.sending_facility",
    "hl7.receiving_application",
    "hl7.message_type",
    "hl7.version",
    "hl7.device_id",
    "hl7.model",
    "hl7.system_id",
    "kerberos.client",
    "kerberos.host",
    "kerberos.realm",
    "ldap.credentials",
    "ldap.server",
    "netbios.host",
    "netbios.os_version",
    "netbios.workgroup",
    "ntlm.domain",
    "ntlm.host",
    "ntlm.os_version",
    "smb.dialect",
    "smb.domain",
    "smb.host",
    "smb.native_lan_manager",
    "smb.native_os",
    "bacnet.device_instance",
    "bacnet.vendor_id",
    "bacnet.vendor_name",
    "bacnet.object_name",
    "bacnet.model_name",
    "bacnet.firmware",
    "bacnet.software",
    "enip.vendor_id",
    "fox.version",
    "knx.device",
    "modbus.unit",
    "modbus.vendor",
    "modbus.product",
    "modbus.revision",
    "opcua.endpoint",
    "opcua.application_uri",
    "opcua.security_policy",
    "profinet.station",
    "profinet.station_type",
    "profinet.vendor_id",
    "profinet.device_id",
    "s7.module",
    "mqtt.version",
    "mqtt.client_id",
    "mqtt.credentials",
    "rtsp.server",
    "rtsp.user_agent",
    "sdc.manufacturer",
    "sdc.model_name",
    "sdc.model_number",
    "sdc.serial_number",
    "sdc.firmware",
    "sip.user_agent",
    "sip.server",
    "snmp.version",
    "snmp.sysdescr",
    "snmp.sysname",
    "snmp.sysobjectid",
    "snmp.engine_id",
    "ssdp.server",
    "ssdp.location",
    "ssdp.user_agent",
    "wsd.endpoint",
    "wsd.scopes",
    "wsd.probe",
];

/// Our key as a constant; others are of no interest and share one name. Peers do not tell a device that
/// speaks for itself from one that is reported for.
fn known(key: &str) -> &'static str {
    let key = if key == "hl7.equipment_model" { "hl7.model" } else { key };
    KEYS.iter().find(|known| **known == key).copied().unwrap_or("other")
}
