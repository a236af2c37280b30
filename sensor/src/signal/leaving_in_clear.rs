//! Detects unencrypted clinical messages between a public and a non-public address, in either
//! direction.

use wardmesh_common::event::Event;
use wardmesh_common::net::is_public;
use wardmesh_common::rule::RuleName;

use super::{Signal, Watcher};

/// Protocols whose messages carry patients' data.
const CLINICAL: [&str; 4] = ["astm", "dicom", "hl7", "poct1a"];

pub(super) struct LeavingInClear;

impl Watcher for LeavingInClear {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        let protocol = event.service.as_ref().and_then(|service| service.protocol.as_deref());
        let protocol = match protocol {
            Some("http") => ["http.api_client", "http.api_server"]
                .iter()
                .find_map(|key| event.values(key).first())
                .map(String::as_str),
            _ => protocol.filter(|protocol| CLINICAL.contains(protocol)),
        };
        let Some(protocol) = protocol else { return };
        let ends = [event.device.ip, event.peer.and_then(|peer| peer.ip)];
        if ends.iter().flatten().any(is_public) && ends.iter().flatten().any(|ip| !is_public(ip)) {
            let reason = "clinical messages leave the facility unencrypted";
            let mut signal = Signal::of(event, RuleName::ClinicalDataInClear, reason, &[]);
            signal.show("signal.protocol", vec![protocol.to_owned()]);
            signals.push(signal);
        }
    }
}
