//! A patch mitigates only while it holds. A block stops one peer for a limited time.

use super::*;

pub(super) const ID: &str = "FICTIONAL-26-001";
pub(super) const ADVISORY: &str = include_str!("../../../../cli/demo/advisory.json");

pub(super) fn exposed(advisory: &str) -> Cluster {
    let ward = Cluster::ward("lab-analyser");
    ward.ok("POST advisories/import", serde_json::from_str(advisory).unwrap());
    ward
}

pub(super) fn patched() -> Cluster {
    let ward = exposed(ADVISORY);
    ward.ok("POST patches", json!({"advisory": ID}));
    assert!(!is_mitigated(&ward));
    ward.deploy(ID);
    assert!(is_mitigated(&ward));
    ward
}

pub(super) fn is_mitigated(ward: &Cluster) -> bool {
    let device = ward.list("devices?class=lab-analyser").remove(0);
    ward.list(&format!("devices/{}/exposures", device["id"].as_str().unwrap()))[0]["state"]
        == "mitigated"
}

#[test]
fn an_answered_stranger_reopens_the_exposure_until_the_next_confirmation() {
    let mut ward = patched();
    ward.talk(SERVER, DEVICE, 8000);
    ward.talk(DEVICE, STRANGER, 443);
    assert!(is_mitigated(&ward) && ward.raised("policy-drift").is_empty());
    ward.talk(STRANGER, DEVICE, 8000);
    assert!(!is_mitigated(&ward));
    assert_eq!(ward.raised("policy-drift")[0]["source"]["ip"], "10.0.0.66");
    ward.deploy(ID);
    ward.talk(SERVER, DEVICE, 8000);
    assert!(is_mitigated(&ward));
    ward.ok(&format!("POST policies/{ID}/withdraw"), json!({"site": "a"}));
    assert!(!is_mitigated(&ward));
}

#[test]
fn a_role_that_is_bound_to_a_whole_network_mitigates_nothing() {
    let ward = patched();
    let mut policy = ward.ok(&format!("GET policies/{ID}"), Value::Null);
    policy["definition"]["bindings"]["a"]["role:known-peers"] = json!(["10.0.0.0/8"]);
    ward.ok(&format!("PUT policies/{ID}"), json!({"definition": policy["definition"]}));
    ward.deploy(ID);
    assert!(!is_mitigated(&ward));
}

#[test]
fn a_changed_address_is_drift_and_is_no_longer_exported() {
    for (host, text, is_listed) in [
        ((77, 10), "10.0.0.10 passed", false),
        ((10, 11), "now uses 10.0.0.11", false),
        ((77, 5), "10.0.0.5 passed", true),
    ] {
        let mut ward = patched();
        ward.talk(host, STRANGER, 443);
        ward.talk(host, STRANGER, 443);
        let found = ward.raised("policy-drift");
        assert!(
            found[0]["title"].as_str().unwrap().contains(text) && found[0]["count"] == 1,
            "{found:?}"
        );
        assert!(!is_mitigated(&ward));
        let list = ward
            .ok(&format!("GET policies/{ID}/export?site=a&format=edl&enforce=true"), Value::Null);
        assert_eq!(
            list.as_str().unwrap().lines().any(|line| line == "10.0.0.10"),
            is_listed,
            "{list}"
        );
    }
}

#[test]
fn a_firmware_update_proposes_retirement() {
    let mut ward = patched();
    for (firmware, findings) in [("2.4.9", 0), ("2.5.0", 1)] {
        ward.relabel("ip=10.0.0.10", json!({"firmware": firmware}));
        ward.offline.check_policies().unwrap();
        assert_eq!(ward.raised("policy-retirement").len(), findings);
    }
}

#[test]
fn an_advisory_narrows_or_declines_its_patch() {
    exposed(&ADVISORY.replace("AV:N", "AV:P")).refuses(
        "POST patches",
        json!({"advisory": ID}),
        "physical",
    );
    exposed(&ADVISORY.replace(ID, "ICSMA-20-345-01")).refuses(
        "POST patches",
        json!({"advisory": "ICSMA-20-345-01"}),
        "bluetooth",
    );
    for (id, ports) in [
        ("ICSMA-21-355-01", json!([null, "80", "443"])),
        ("ICSMA-22-251-01", json!([null, "21", "23"])),
        ("ICSMA-23-194-01", json!([null, "8000", null])),
    ] {
        let patch = exposed(&ADVISORY.replace(ID, id)).ok("POST patches", json!({"advisory": id}));
        assert_eq!(column(&patch["definition"]["entries"], "ports"), ports);
    }
}

#[test]
fn a_block_stops_only_the_offender_and_expires() {
    let mut ward = patched();
    ward.talk(STRANGER, DEVICE, 8000);
    let propose =
        format!("POST findings/{}/block", ward.raised("policy-drift")[0]["id"].as_str().unwrap());
    let block = ward.ok(&propose, json!({"duration": "15m"}));
    let name = block["name"].as_str().unwrap();
    assert_eq!(
        column(&ward.ok(&format!("POST policies/{name}/simulate"), json!({}))["blocked"], "peer"),
        json!(["10.0.0.66"])
    );
    ward.deploy(name);
    ward.talk(SERVER, DEVICE, 8000);
    assert_eq!(ward.raised("policy-retirement").len(), 1);
    ward.refuses(
        &format!("GET policies/{name}/export?site=a&format=suricata"),
        Value::Null,
        "expired",
    );
    ward.refuses("POST sites/a/do-not-block", json!({"add": ["::/0"]}), "every policy");
    ward.ok("POST sites/a/do-not-block", json!({"add": ["10.0.0.64/28"]}));
    ward.refuses(&propose, json!({}), "do-not-block");
}

#[test]
fn creating_a_patch_again_names_the_edits_that_it_undoes() {
    let ward = exposed(ADVISORY);
    let create = || ward.ok("POST patches", json!({"advisory": ID}));
    let mut definition = create()["definition"].take();
    definition["bindings"]["a"]["role:tcp-8000-client"] = json!(["10.0.0.7"]);
    ward.ok(&format!("PUT policies/{ID}"), json!({"definition": definition}));
    let warnings = create()["warnings"].to_string();
    for (change, ip) in [("Removed", "10.0.0.7"), ("Added", "10.0.0.5")] {
        let text = format!("{change} in this revision: role:tcp-8000-client at a: {ip}");
        assert!(warnings.contains(&text), "{warnings}");
    }
}

#[test]
fn a_known_peer_seen_once_is_named_for_review() {
    let mut ward = exposed(ADVISORY);
    ward.talk(STRANGER, DEVICE, 8000);
    let warnings = ward.ok("POST patches", json!({"advisory": ID}))["warnings"].to_string();
    assert!(warnings.contains("seen only once at a: 10.0.0.66."), "{warnings}");
}

#[test]
fn no_stranger_behind_a_drift_finding_becomes_a_known_peer() {
    let mut ward = patched();
    ward.talk(STRANGER, DEVICE, 8000);
    ward.talk((67, 67), DEVICE, 8000);
    let patch = ward.ok("POST patches", json!({"advisory": ID}));
    assert_eq!(patch["definition"]["bindings"]["a"]["role:tcp-8000-client"], json!(["10.0.0.5"]));
    let list = format!("GET policies/{ID}/export?site=a&format=edl&list=role:known-peers");
    assert_eq!(ward.ok(&list, Value::Null), "10.0.0.5\n");
}

#[test]
fn a_peer_that_only_sent_unanswered_datagrams_is_named_and_not_admitted() {
    let mut ward = exposed(ADVISORY);
    for port in [9_001, 9_002] {
        ward.play(STRANGER, DEVICE, |exchange| exchange.datagram(port, &[7; 30]));
    }
    let warnings = ward.ok("POST patches", json!({"advisory": ID}))["warnings"].to_string();
    assert!(warnings.contains("never answered at a: udp 9001 from 10.0.0.66"), "{warnings}");
    assert!(!ward.get(&format!("policies/{ID}"))["definition"].to_string().contains("10.0.0.66"));
}

/// Confirms an approved patch in a format, and returns the reasons that it does not mitigate.
fn confirmed(ward: &Cluster, format: &str) -> String {
    ward.sign(ID);
    let policy =
        ward.ok(&format!("POST policies/{ID}/confirm"), json!({"site": "a", "format": format}));
    assert_eq!(ward.get(&format!("policies/{ID}"))["sites"][0]["deployed_format"], format);
    policy["sites"][0]["not_mitigated"].to_string()
}

#[test]
fn a_format_mitigates_only_the_flaws_that_it_can_filter() {
    for (flaw, format, reason) in [
        ("A crafted UDP request stops it", "nftables", ""),
        ("A crafted UDP request stops it", "cisco-acl", "over UDP"),
        ("Its web server needs no password", "cisco-acl", ""),
        ("A crafted message stops it", "cisco-acl", "UDP is not filtered"),
        ("Its web server needs no password", "edl", "lists only addresses"),
    ] {
        let mut advisory: Value = serde_json::from_str(ADVISORY).unwrap();
        advisory["vulnerabilities"][0]["notes"] = json!([{"category": "summary", "text": flaw}]);
        let ward = exposed(&advisory.to_string());
        ward.ok("POST patches", json!({"advisory": ID}));
        let reasons = confirmed(&ward, format);
        assert!(
            reasons.contains(reason) && is_mitigated(&ward) == reason.is_empty(),
            "{flaw}, {format}: {reasons}"
        );
    }
}

#[test]
fn an_exemption_for_a_whole_subnet_reopens_the_exposure() {
    let mut ward = patched();
    ward.ok("POST sites/a/do-not-block", json!({"add": ["10.9.0.0/24"]}));
    ward.offline.check_policies().unwrap();
    assert!(!is_mitigated(&ward));
    assert!(confirmed(&ward, "nftables").contains("10.9.0.0/24") && !is_mitigated(&ward));
}

#[test]
fn a_combination_has_the_policy_and_the_patch_of_a_device() {
    let ward = patched();
    let combined = "GET sites/a/rules?device=10.0.0.10&format=cisco-acl&precede=true&enforce=true";
    ward.ok("POST policies/p/learn", json!({"class": "lab-analyser", "level": "services"}));
    let text = || ward.ok(combined, Value::Null).as_str().unwrap().to_owned();
    assert!(text().contains("Left out: p, because") && !text().contains("3612"), "{}", text());
    ward.deploy("p");
    for part in [
        "deny tcp host 10.0.0.10 host 10.0.0.5 range 54 3612",
        "deny tcp host 10.0.0.10 11.0.0.0 0.255.255.255",
        ID,
    ] {
        assert!(text().contains(part) && !text().contains("\n permit"), "{part}: {}", text());
    }
    ward.refuses(
        "GET sites/a/rules?device=10.0.0.5&format=cisco-acl",
        Value::Null,
        "no policy or patch",
    );
}

#[test]
fn creating_a_patch_again_keeps_the_entries_and_known_peers_that_people_added() {
    let ward = exposed(ADVISORY);
    let create = || ward.ok("POST patches", json!({"advisory": ID}))["definition"].take();
    let mut definition = create();
    let written = json!({"action": "allow", "direction": "inbound", "peer": "10.0.0.8", "protocol": "tcp", "ports": "2575"});
    definition["entries"].as_array_mut().unwrap().insert(0, written);
    definition["bindings"]["a"]["role:known-peers"] = json!(["10.0.0.7"]);
    let edited = ward.ok(&format!("PUT policies/{ID}"), json!({"definition": definition}));
    assert_eq!(create(), edited["definition"]);
}

#[test]
fn one_site_cannot_change_the_ports_that_a_patch_restricts_at_another() {
    let mut ward = exposed(ADVISORY);
    let mut exchange = Exchange::new(ward.offline.state().at());
    exchange.place(
        End::Client,
        MacAddress([0x00, 0x1b, 0x21, 0, 9, 10]),
        Ipv4Addr::new(10, 9, 0, 10),
        64,
    );
    exchange.announce(End::Client);
    exchange.connection(3_613, &[(End::Client, &[7; 300]), (End::Server, &[7; 300])], 1_460);
    ward.replay("b", &Sensor::Current.read(capture(exchange.frames()).path()));
    ward.relabel(
        "ip=10.9.0.10",
        json!({"class": "lab-analyser", "vendor": "Glucolux", "model": "DropGas 2"}),
    );
    let denied = |request: Value| {
        let entries = ward.ok("POST patches", request)["definition"]["entries"].take();
        let denials = entries.as_array().unwrap().iter().filter(|one| one["action"] == "deny");
        Value::from_iter(denials.map(|one| one["ports"].clone()))
    };
    assert_eq!(denied(json!({"advisory": ID, "site": "a"})), json!([null]));
    ward.refuses(
        "POST patches",
        json!({"advisory": ID, "site": "b", "ports": ["443"]}),
        "restricts every port at a",
    );
    assert_eq!(denied(json!({"advisory": ID, "ports": ["443"]})), json!(["443", "443"]));
    assert_eq!(denied(json!({"advisory": ID, "site": "b"})), json!(["443", "443"]));
}
