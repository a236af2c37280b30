//! Each MUD rule means what it says, or is reported and allows nothing.

use serde_json::{Value, json};

use super::import;

fn accept(matches: &Value) -> Value {
    json!({"matches": matches, "actions": {"forwarding": "accept"}})
}

fn tcp(port: &Value) -> Value {
    json!({"tcp": {"destination-port": port}})
}

/// The entries and the number of warnings.
fn read(from: &[Value], to: &[Value]) -> (String, usize) {
    let policy = |name| json!({"access-lists": {"access-list": [{"name": name}]}});
    let lists = json!([{"name": "f", "aces": {"ace": from}}, {"name": "t", "aces": {"ace": to}}]);
    let mud = json!({"from-device-policy": policy("f"), "to-device-policy": policy("t")});
    let draft =
        import(&json!({"ietf-mud:mud": mud, "ietf-access-control-list:acls": {"acl": lists}}))
            .unwrap();
    let entries: Vec<_> = draft.definition.entries.iter().map(ToString::to_string).collect();
    (entries.join("; "), draft.warnings.len())
}

#[test]
fn ports_and_peers_are_kept() {
    for (matches, expected) in [
        (tcp(&json!({"port": 443})), "any tcp 443"),
        (tcp(&json!({"operator": "eq", "port": "2575"})), "any tcp 2575"),
        (tcp(&json!({"lower-port": 24000, "upper-port": 24005})), "any tcp 24000-24005"),
        (tcp(&json!({"operator": "lte", "port": 80})), "any tcp 0-80"),
        (tcp(&json!({"operator": "gte", "port": 80})), "any tcp 80-65535"),
        (
            tcp(&json!({"operator": "neq", "port": 23})),
            "any tcp 0-22; allow outbound any tcp 24-65535",
        ),
        (json!({"ipv4": {"destination-ipv4-network": "10.1.2.3/32"}}), "10.1.2.3 ipv4"),
        (json!({"ipv6": {"ietf-acldns:dst-dnsname": "BMS.example."}}), "dns:bms.example ipv6"),
        (json!({"ietf-mud:mud": {"controller": "urn:ietf:params:mud:dns"}}), "role:dns"),
        (json!({"ietf-mud:mud": {"local-networks": [null]}, "icmp": {"type": 8}}), "internal icmp"),
    ] {
        assert_eq!(read(&[accept(&matches)], &[]), (format!("allow outbound {expected}"), 0));
    }
}

#[test]
fn a_rule_that_is_not_understood_allows_nothing() {
    for matches in [
        json!({"ietf-mud:mud": {"local-networks": [null]}, "eth": {"ethertype": "0x888e"}}),
        tcp(&json!({"port": 70000})),
        tcp(&json!({"operator": "near", "port": 80})),
        tcp(&json!({})),
        json!({"tcp": {"source-port": {"port": 1}, "destination-port": {"port": 2}}}),
        json!({"ipv4": {"dscp": 46}}),
        json!({"ipv4": {"protocol": 17}, "tcp": {}}),
        json!({"ipv4": {"source-ipv4-network": "10.0.0.0/8"}}),
        json!({"ipv4": {"ietf-acldns:dst-dnsname": "a\"; b"}}),
        json!({"vendor:extension": {}}),
        json!("tcp"),
    ] {
        assert_eq!(read(&[accept(&matches)], &[]), (String::new(), 1), "{matches}");
    }
}

#[test]
fn order_and_direction_are_kept() {
    let drop = json!({"matches": tcp(&json!({"port": 445})), "actions": {"forwarding": "drop"}});
    assert_eq!(
        read(&[drop, accept(&json!({"tcp": {}}))], &[]).0,
        "deny outbound any tcp 445; allow outbound any tcp"
    );
    let request = [accept(&tcp(&json!({"port": 22})))];
    let reply = [accept(&json!({"tcp": {"source-port": {"port": 22}}}))];
    assert_eq!(read(&request, &reply), ("allow outbound any tcp 22".to_owned(), 0));
    assert_eq!(read(&reply, &request), ("allow inbound any tcp 22".to_owned(), 0));
    let replies = accept(&json!({"tcp": {"ietf-mud:direction-initiated": "from-device"}}));
    assert_eq!(read(&[], &[replies]), (String::new(), 1));
}
