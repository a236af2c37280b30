//! Turns Suricata alerts into signals that carry the matched rule's ID, signature text and
//! category.
//!
//! An alert's packet, payload and metadata are never read.

use wardmesh_common::event::{Attribute, Event, EventKind, Name};
use wardmesh_common::rule::RuleName;

use super::line::{Line, protocol};
use super::{Kind, Read};

pub(super) const ALERT: Kind = Kind { zeek: None, suricata: Some(("alert", alert as Read)) };

fn alert(line: &Line<'_>, out: &mut Vec<Event>) {
    let text = |name| line.record.text(name);
    let rule = format!("{}:{}", text("alert.gid"), text("alert.signature_id"));
    let said = [
        ("signal.name", RuleName::SuricataAlert.to_string()),
        ("signal.reason", "a rule of Suricata matched".to_owned()),
        ("alert.signature", text("alert.signature")),
        ("alert.rule", rule),
        ("alert.category", text("alert.category")),
        ("alert.severity", text("alert.severity")),
        ("alert.target", text("alert.target.ip")),
    ];
    let said = said.into_iter().filter(|(_, value)| !value.is_empty());
    let attributes = said
        .map(|(key, value)| Attribute { key: Name::Borrowed(key), values: vec![value] })
        .collect();
    let mut signal = line.event(EventKind::Signal, protocol(&text("app_proto")));
    // An alert's source and destination are those of its packet. For a packet to the client, the
    // service port is the source port.
    if let Some(service) = signal.service.as_mut().filter(|_| text("direction") == "to_client") {
        service.port = text("src_port").parse().ok().filter(|port| *port != 0);
    }
    out.push(Event { attributes, ..signal });
}
