//! Revisions, approval, violations and site scope.

use super::*;

const ENFORCE: &str = "GET policies/p/export?site=a&format=nftables&enforce=true";

fn learned(class: &str) -> Cluster {
    let ward = Cluster::ward(class);
    ward.ok("POST policies/p/learn", json!({"class": class, "level": "services"}));
    ward
}

#[test]
fn enforcing_on_life_support_takes_a_simulation_and_two_people() {
    let ward = learned("infusion-pump");
    ward.refuses("POST policies/p/approve", json!({}), "not simulated");
    let empty = ward.ok("POST policies/p/simulate", json!({"until": "-9d"}));
    assert_eq!(column(&empty["sites"], "blocked"), json!([null]));
    ward.refuses("POST policies/p/approve", json!({"site": "a"}), "saw no traffic");
    ward.ok("POST policies/p/simulate", json!({}));
    ward.refuses(ENFORCE, Value::Null, "not approved");
    let approve = |token: &str| {
        assert_eq!(
            ward.request_as(Some(token), "POST policies/p/approve", &accepting(json!({}))).0,
            200
        )
    };
    let [first, second] =
        ["net-1", "net-2"].map(|name| ward.token_for(name, "network-engineer", &[]));
    for token in [&first, &first, &second] {
        approve(token);
        ward.refuses(ENFORCE, Value::Null, "a clinical engineer must");
        ward.refuses("POST policies/p/confirm", json!({"site": "a"}), "a clinical engineer must");
    }
    approve(&ward.token_for("biomed", "clinical-engineer", &["a"]));
    let rules = ward.ok(ENFORCE, Value::Null).to_string();
    assert!(
        ["biomed, net-1, net-2", "Short history", "counter drop"]
            .iter()
            .all(|text| rules.contains(text)),
        "{rules}"
    );
}

#[test]
fn an_edit_needs_its_own_approval_and_can_be_rolled_back() {
    let ward = learned("ct-scanner");
    ward.deploy("p");
    let first = ward.get("policies/p")["definition"].clone();
    assert_eq!(ward.ok("PUT policies/p", json!({"definition": first}))["revision"], 1);
    let mut edited = first.clone();
    for port in 4_000..4_040 {
        edited["entries"][0]["ports"] = json!(port);
        ward.ok("PUT policies/p", json!({"definition": edited}));
    }
    assert_eq!(ward.list("policies/p/revisions").len(), 33);
    let diff = ward.get("policies/p/diff?from=1");
    assert_eq!(diff["removed"], json!(["allow outbound role:tcp-3613-server tcp 3613"]));
    assert_eq!(diff["added"], json!(["allow outbound role:tcp-3613-server tcp 4039"]));
    ward.refuses(&format!("{ENFORCE}&revision=41"), Value::Null, "revision 41 is not approved");
    assert_eq!(
        ward.ok(&format!("{ENFORCE}&revision=1"), Value::Null),
        ward.ok(ENFORCE, Value::Null)
    );
    ward.refuses(
        "PUT policies/p",
        json!({"definition": first, "expected_revision": 1}),
        "revision 41",
    );
    assert_eq!(ward.ok("POST policies/p/rollback", json!({"revision": 1}))["definition"], first);
    assert!(ward.ok(ENFORCE, Value::Null).to_string().contains("revision 1,"));
    ward.refuses("DELETE policies/p", Value::Null, "is deployed at a");
    ward.ok("POST policies/p/withdraw", json!({"site": "a"}));
    ward.ok("DELETE policies/p", Value::Null);
    assert!(ward.list("policies").is_empty());
}

#[test]
fn mistakes_in_a_file_are_named() {
    let ward = Cluster::ward("ct-scanner");
    let file = |rest: &str| json!({"file": format!("class = 'ct-scanner'\n[[entries]]\naction = 'allow'\ndirection = 'inbound'\n{rest}")});
    ward.refuses(
        "PUT policies/p",
        file("peer = 'any'\nport = 104"),
        "line 6: unknown field `port`",
    );
    ward.refuses("PUT policies/p", file("peer = 'any'\nports = 104"), "must be tcp or udp");
    ward.refuses("PUT policies/p", file("peer = '10.0.0.5/8'"), "host bits");
    ward.refuses(
        "POST policies/p/learn",
        json!({"class": "pmup", "level": "services"}),
        "unknown class",
    );
    ward.ok("PUT policies/p", file("peer = 'role:pacs'"));
    ward.ok("POST policies/p/simulate", json!({}));
    ward.ok("POST policies/p/approve", accepting(json!({})));
    ward.refuses(ENFORCE, Value::Null, "No address at a for role:pacs");
}

#[test]
fn a_violation_names_the_policy_and_the_peer_once_a_draft_is_approved() {
    let mut ward = learned("ct-scanner");
    ward.talk(DEVICE, STRANGER, 3613);
    assert!(ward.raised("policy-violated").is_empty());
    ward.deploy("p");
    ward.talk(DEVICE, SERVER, 3613);
    ward.talk(DEVICE, SERVER, 3613);
    let found = ward.raised("policy-violated");
    let title = found[0]["title"].as_str().unwrap();
    assert!(title.contains("'p'") && title.contains("tcp 3613 to 10.0.0.66"), "{title}");
    assert_eq!(found[0]["count"], 1);
    assert!(ward.raised("policy-drift").is_empty());
    let relearned =
        ward.ok("POST policies/q/learn", json!({"class": "ct-scanner", "level": "services"}));
    assert_eq!(
        relearned["definition"]["bindings"]["a"]["role:tcp-3613-server"],
        json!(["10.0.0.5"])
    );
    ward.ok("POST sites/a/do-not-block", json!({"add": ["10.0.0.66"]}));
    assert_eq!(ward.ok("POST policies/p/simulate", json!({}))["blocked"], json!([]));
}

#[test]
fn a_caller_of_another_site_learns_no_address() {
    let mut ward = learned("ct-scanner");
    ward.deploy("p");
    ward.add_sensor("b");
    let token = ward.token_for("other", "admin", &["b"]);
    for path in ["", "/p", "/p/revisions", "/p/diff", "/p/export?site=b&format=edl"] {
        let (status, text) =
            ward.request_as(Some(&token), &format!("GET policies{path}"), &Value::Null);
        assert!(
            status == 200 && !["10.0.0.", "\"a\"", "at a:"].iter().any(|own| text.contains(own)),
            "{text}"
        );
    }
    let steps = ["simulate", "approve", "confirm", "withdraw"]
        .map(|step| format!("POST policies/p/{step}"));
    for request in steps.iter().map(String::as_str).chain([
        ENFORCE,
        "GET policies/p/probes?site=a",
        "GET sites/a/do-not-block",
    ]) {
        assert_eq!(
            ward.request_as(Some(&token), request, &json!({"site": "a"})).0,
            404,
            "{request}"
        );
    }
}

#[test]
fn a_central_station_is_not_blocked_by_its_own_policy() {
    let ward = Cluster::ward("central-station");
    ward.ok("PUT policies/p", json!({"file": "class = 'central-station'\ndefault = 'deny'"}));
    let result = ward.ok("POST policies/p/simulate", json!({}));
    assert_eq!(result["blocked"], json!([]));
    assert!(result["warnings"].to_string().contains("is a central station"), "{result}");
    ward.refuses("POST policies/p/approve", json!({}), "covers no device");
}

#[test]
fn a_device_that_is_only_bound_as_an_exempt_peer_is_simulated_as_it_is_exported() {
    let ward = Cluster::ward("ct-scanner");
    let blocked = |bindings: &str| {
        let file = format!("class = 'ct-scanner'\ndefault = 'deny'\n{bindings}");
        ward.ok("PUT policies/p", json!({"file": file}));
        ward.ok("POST policies/p/simulate", json!({}))["blocked"].clone()
    };
    let plain = blocked("");
    assert_ne!(plain, json!([]));
    assert_eq!(blocked("[bindings.a]\n'role:do-not-block' = ['10.0.0.10']"), plain);
}

#[test]
fn addresses_from_an_old_capture_are_exported_with_a_warning() {
    let mut ward = learned("ct-scanner");
    let later = ward.offline.state().at().plus(Duration::from_hours(60 * 24));
    ward.offline.advance(later);
    let sensor = ward.offline.sensor(&"a".parse().unwrap()).unwrap();
    ward.ingest(sensor, &[wardmesh_common::event::Event::health(later, Vec::new())]);
    ward.deploy("p");
    let rules = ward.ok(ENFORCE, Value::Null).to_string();
    assert!(rules.contains("10.0.0.10") && rules.contains("Old data at a"), "{rules}");
}

#[test]
fn an_export_states_that_only_a_part_of_the_history_was_simulated() {
    let ward = learned("ct-scanner");
    ward.ok("POST policies/p/simulate", json!({"since": "-2h"}));
    ward.ok("POST policies/p/approve", accepting(json!({})));
    assert!(ward.ok(ENFORCE, Value::Null).to_string().contains("Only the traffic since"));
}

#[test]
fn a_binding_replaces_the_dns_servers_that_were_seen() {
    let mut ward = learned("ct-scanner");
    // A query for the root's address, and an empty answer.
    let message = |flags| [0, 1, flags, 0, 0, 1, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 1];
    for server in [(53, 53), STRANGER] {
        ward.play(DEVICE, server, |exchange| {
            exchange.datagrams(53, &message(0x01), &message(0x81))
        });
    }
    let seen = ward.ok("POST policies/p/simulate", json!({}));
    assert!(seen["warnings"].to_string().contains("never blocked: 10.0.0.53, 10.0.0.66"), "{seen}");
    let mut definition = ward.get("policies/p")["definition"].take();
    definition["bindings"]["a"]["role:dns"] = json!(["10.0.0.53"]);
    ward.ok("PUT policies/p", json!({"definition": definition}));
    assert_eq!(
        column(&ward.ok("POST policies/p/simulate", json!({}))["blocked"], "peer"),
        json!(["10.0.0.66"])
    );
}
