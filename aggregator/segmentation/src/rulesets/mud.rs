//! A Manufacturer Usage Description (RFC 8520). Roles become controller classes, which the MUD manager binds.

use serde_json::{Value, json};
use wardmesh_domain::state::resources::segmentation::{
    Direction, Entry, Family, Peer, Ports, Protocol, Verdict,
};

use super::{Export, plain};
use crate::level::Level;
use crate::mud::CONTROLLER_URN;
use crate::ruleset::{DNS, DO_NOT_BLOCK, NTP, addresses_of, effective_entries};

const PRECONDITIONS: &[&str] = &[
    "Bind the controller classes. MUD has no monitor mode, so the mode of the MUD manager applies.",
    "The manager replaces a device's earlier file or port list with this one. Assign it only to devices that have neither.",
    "Outside TCP, any packet that looks like a reply passes.",
];

pub(super) const ROLLBACK: &str = "remove this file from the manager";

/// The ICMP types of errors, neighbour discovery and multicast listener discovery.
const ICMP_CONTROL: &[u8] = &[3, 11, 12];
const ICMPV6_CONTROL: &[u8] = &[1, 2, 3, 4, 130, 131, 132, 133, 134, 135, 136, 143];

/// The types of multicast listener discovery, which is the IGMP of IPv6.
const MLD: [u8; 4] = [130, 131, 132, 143];

pub(super) fn render(export: &Export<'_>) -> Result<String, String> {
    let definition = &export.policy.content.definition;
    let level = Level::of(definition);
    if level == Level::Contain {
        return Err("mud lists what is allowed, so it cannot hold the level contain: export cisco-acl or nftables".to_owned());
    }
    if level != Level::Services {
        return Err(format!(
            "mud cannot hold the level {level}, because SNMP would pass as a reply: export cisco-acl or nftables, or learn --level services"
        ));
    }
    let allows_igmp = export.ruleset().allows_igmp;
    let mut entries = effective_entries(definition, allows_igmp);
    let exempt = Peer::role(DO_NOT_BLOCK);
    entries.retain(|entry| {
        entry.peer != exempt || !addresses_of(&exempt, export.resolution).is_empty()
    });
    let mut mud = json!({
        // RFC 8520, section 3.7, allows 60 characters.
        "systeminfo": format!("Wardmesh {:.30}, revision {}", plain(&export.policy.name), export.policy.number),
        "mud-version": 1,
        "mud-url": format!("https://wardmesh.invalid/{}.json", export.identifier()),
        "last-update": export.policy.at.to_rfc3339_millis(),
        "is-supported": true,
    });
    for (name, value) in [("mfg-name", &definition.vendor), ("model-name", &definition.model)] {
        if let Some(value) = value {
            mud[name] = plain(value).into();
        }
    }
    let mut lists = Vec::new();
    for packets in Direction::BOTH {
        let name = |family| format!("{}-{family}", word(packets));
        mud[format!("{}-policy", word(packets))] = json!({"access-lists": {"access-list": Family::BOTH.map(|family| json!({"name": name(family)}))}});
        lists.extend(Family::BOTH.map(|family| {
            json!({"name": name(family), "type": format!("{family}-acl-type"), "aces": {"ace": rules(&entries, packets, family, allows_igmp)}})
        }));
    }
    let file = json!({"ietf-mud:mud": mud, "ietf-access-control-list:acls": {"acl": lists}});
    Ok(export.document(None, PRECONDITIONS, ROLLBACK, vec![format!("{file:#}")]))
}

fn word(direction: Direction) -> &'static str {
    direction.order("from-device", "to-device").0
}

/// The replies to the other direction's connections, then this direction's entries. MUD denies the rest.
fn rules(entries: &[Entry], packets: Direction, family: Family, allows_igmp: bool) -> Vec<Value> {
    let entries = entries.iter().filter(|entry| {
        entry.family.is_none_or(|own| own == family)
            && !matches!(entry.peer, Peer::Network(net) if Family::of(net.0.addr()) != family)
    });
    let mut all = Vec::new();
    for entry in
        entries.clone().filter(|entry| entry.direction != packets && entry.action == Verdict::Allow)
    {
        match entry.protocol {
            None => all.extend(
                [Protocol::TCP, Protocol::UDP, Protocol::ICMP]
                    .map(|one| entry.clone().on(one, None)),
            ),
            Some(_) => all.push(entry.clone()),
        }
    }
    all.extend(entries.filter(|entry| entry.direction == packets).cloned());
    all.truncate(
        all.iter().rposition(|entry| entry.action == Verdict::Allow).map_or(0, |last| last + 1),
    );
    let rule = |(entry, number): (&Entry, u32)| {
        let forwarding = if entry.action == Verdict::Allow { "accept" } else { "drop" };
        json!({"name": format!("rule-{number}"), "matches": matches(entry, packets, family), "actions": {"forwarding": forwarding}})
    };
    let control = family.choose(ICMP_CONTROL, ICMPV6_CONTROL).iter();
    let control = control.filter(|kind| allows_igmp || !MLD.contains(kind)).map(|kind| {
        json!({"name": format!("icmp-{kind}"), "matches": {"icmp": {"type": kind}}, "actions": {"forwarding": "accept"}})
    });
    control.chain(all.iter().zip(1..).map(rule)).collect()
}

fn matches(entry: &Entry, packets: Direction, family: Family) -> Value {
    let (mut matches, ip, mud) = (json!({}), family.to_string(), "ietf-mud:mud");
    let (_, (short, long)) = packets.order(("src", "source"), ("dst", "destination"));
    match &entry.peer {
        Peer::Any => {}
        Peer::Internal => matches[mud]["local-networks"] = json!([null]),
        Peer::SameVendor => matches[mud]["same-manufacturer"] = json!([null]),
        Peer::Role(name) if name == "my-controller" => matches[mud][name] = json!([null]),
        Peer::Role(name) if name == DNS || name == NTP => {
            matches[mud]["controller"] = format!("urn:ietf:params:mud:{name}").into()
        }
        Peer::Role(_) | Peer::External => {
            matches[mud]["controller"] = format!("{CONTROLLER_URN}{}", entry.peer).into()
        }
        Peer::Name(name) => matches[&ip][format!("ietf-acldns:{short}-dnsname")] = json!(name),
        Peer::Network(prefix) => {
            matches[&ip][format!("{long}-{family}-network")] = prefix.0.to_string().into()
        }
    }
    let Some(protocol) = entry.protocol else { return matches };
    let is_reply = entry.direction != packets;
    matches[&ip]["protocol"] = protocol.number(family).into();
    match protocol {
        Protocol::TCP => {
            matches["tcp"]["ietf-mud:direction-initiated"] = word(entry.direction).into()
        }
        Protocol::ICMP => {
            matches["icmp"]["type"] =
                json!(if is_reply { family.choose(0, 129) } else { family.choose(8, 128) })
        }
        _ => {}
    }
    // Only a source port marks a UDP rule as one for replies.
    if let Some(Ports { first, last }) =
        entry.ports.or((is_reply && protocol == Protocol::UDP).then_some(Ports::ALL))
    {
        matches[protocol.to_string()][if is_reply { "source-port" } else { "destination-port" }] =
            match first == last {
                true => json!({"operator": "eq", "port": first}),
                false => json!({"lower-port": first, "upper-port": last}),
            };
    }
    matches
}
