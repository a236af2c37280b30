//! Detects obsolete, insecure protocols and protocol versions.

use wardmesh_common::event::{Attribute, Event, Party, Peer};
use wardmesh_common::rule::RuleName;

use super::{Signal, Watcher};

/// The obsolete values of an attribute, and the reason to report.
fn obsolete_values(key: &str) -> Option<(&'static [&'static str], &'static str)> {
    Some(match key {
        "smb.dialect" => {
            (&["1", "NT LM 0.12"], "SMB 1 spreads worms, and Microsoft has removed it")
        }
        "ntlm.version" => {
            (&["1"], "a login with NTLM version 1 gives its password away to who listens")
        }
        "tls.version" => (&["ssl3", "1.0", "1.1"], "TLS below 1.2 was given up in 2021 (RFC 8996)"),
        "rdp.security" => (&["rdp"], "without TLS, who is in between can read and take over RDP"),
        "ssh.version" => (&["1.3", "1.5"], "SSH 1 can be read and changed on the way"),
        POLLED => {
            (&["1", "2c"], "SNMP before version 3 protects neither its password nor its answers")
        }
        _ => return None,
    })
}

/// The attribute that is reported per SNMP agent rather than per agent and manager, because
/// managers poll every device constantly.
const POLLED: &str = "snmp.version";

/// Protocols that are insecure in any version, each with its reason.
const SPOKEN: &[(&str, &str)] =
    &[("telnet", "Telnet shows all that is typed"), ("ftp", "FTP shows its passwords and files")];

pub(super) struct LegacyProtocol;

impl Watcher for LegacyProtocol {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        for Attribute { key, values } in &event.attributes {
            if let Some((unfit, reason)) = obsolete_values(key)
                && values.iter().any(|value| unfit.contains(&value.as_str()))
            {
                let signal = Signal::of(event, RuleName::LegacyProtocol, reason, &[key]);
                signals.push(if key == POLLED { of_agent(signal) } else { signal });
            }
        }
        let protocol = event.service.as_ref().and_then(|service| service.protocol.as_deref());
        if let Some((_, reason)) = SPOKEN.iter().find(|(name, _)| Some(*name) == protocol) {
            signals.push(of_server(Signal::of(event, RuleName::LegacyProtocol, reason, &[])));
        }
    }
}

/// Attributes the signal to the SNMP agent and drops the manager, so that all managers share one
/// signal.
fn of_agent(signal: Signal) -> Signal {
    Signal { peer: None, ..of_server(signal) }
}

/// Attributes the signal to the server, so that both directions of a conversation and its flow
/// report raise only one signal.
fn of_server(mut signal: Signal) -> Signal {
    let served = signal.service.as_ref().and_then(|service| service.port);
    if let Some(server) = signal.peer.filter(|peer| peer.port == served) {
        let client = signal.device;
        // Omit the server's MAC address: in a routed frame, the destination is the router's.
        signal.device = Party { mac: None, ip: server.ip, vlan: client.vlan };
        signal.peer = Some(Peer { mac: client.mac, ip: client.ip, port: None });
    }
    signal
}
