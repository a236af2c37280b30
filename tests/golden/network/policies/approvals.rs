//! An approval is informed, of the latest revision, and by two people unless a clinic has only one.

use super::care::has;
use super::networks::{PUMP, WARDS, selector, zoned};
use super::*;

const APPROVE: &str = "POST policies/p/approve";
const ENFORCE: &str = "GET policies/p/export?site=a&format=nftables&enforce=true";

fn simulated(policy: Value) -> Cluster {
    let ward = zoned();
    ward.ok("POST policies/p/learn", policy);
    ward.ok("POST policies/p/simulate", json!({"site": "a"}));
    ward
}

fn audit(ward: &Cluster) -> String {
    ward.get("audit?limit=20").to_string()
}

/// Saves the policy with a further first entry.
fn add_rule(ward: &Cluster, rule: Value) -> Value {
    let mut definition = ward.get("policies/p")["definition"].take();
    definition["entries"].as_array_mut().unwrap().insert(0, rule);
    ward.ok("PUT policies/p", json!({"definition": definition}))["definition"]["entries"][0].take()
}

fn inbound(action: &str, peer: &str, port: &str) -> Value {
    json!({"action": action, "direction": "inbound", "peer": peer, "protocol": "tcp", "ports": port})
}

#[test]
fn a_class_is_contained_by_default() {
    assert_eq!(simulated(json!({"class": "infusion-pump"})).get("policies/p")["level"], "contain");
}

#[test]
fn each_approver_accepts_a_short_history_and_open_needs_explicitly() {
    let ward = simulated(json!({"class": "infusion-pump", "level": "services"}));
    let needs = column(&ward.status("p")["needs"], "need");
    ward.refuses(APPROVE, json!({}), "too short");
    ward.refuses(APPROVE, json!({"accept": ["short-history"]}), "alarms");
    ward.refuses(APPROVE, json!({"accept": ["open-needs"]}), "--accept short-history,open-needs");
    assert_eq!(ward.status("p")["status"], "simulated");

    let each = |answer: &str| {
        Value::from_iter(
            needs.as_array().unwrap().iter().map(|need| (need.as_str().unwrap(), answer)),
        )
    };
    ward.ok(
        APPROVE,
        json!({"accept": ["short-history"], "answers": each("open"), "reason": "CHG-1"}),
    );
    assert!(audit(&ward).contains("CHG-1 (accepted: short-history)"), "{}", audit(&ward));
    ward.refuses(APPROVE, json!({"accept": ["short-history"]}), "alarms");
    ward.ok(APPROVE, json!({"accept": ["short-history"], "answers": each("not-needed")}));
    ward.ok(APPROVE, json!({"accept": ["short-history"]}));
}

#[test]
fn nobody_approves_beside_a_token_that_they_issued() {
    for is_issuer_first in [true, false] {
        let ward = simulated(selector("contain"));
        let token = ward.token_for("biomed", "clinical-engineer", &[]);
        let mut order = [None, Some(&*token)];
        order.rotate_left(usize::from(!is_issuer_first));
        let [first, second] =
            order.map(|token| ward.request_as(token, APPROVE, &accepting(json!({}))));
        assert!(
            first.0 == 200 && second.0 == 409 && second.1.contains("issued the token of 'biomed'"),
            "{second:?}"
        );
        assert_eq!(ward.status("p")["missing_approver"], "a second person");
        ward.refuses(ENFORCE, Value::Null, "a second person must");
    }
}

#[test]
fn two_network_engineers_still_need_a_clinical_engineer() {
    let ward = simulated(selector("contain"));
    ["one", "two"].iter().for_each(|name| ward.approve_as("p", name, "network-engineer"));
    assert_eq!(ward.status("p")["missing_approver"], "a clinical engineer");
}

#[test]
fn the_only_person_approves_alone_and_the_audit_log_and_the_export_say_so() {
    let ward = simulated(selector("contain"));
    let alone = json!({"accept": ["short-history", "open-needs", "no-second-approver"]});
    let engineer = ward.token_for("network", "network-engineer", &[]);
    assert!(
        ward.request_as(Some(&engineer), APPROVE, &alone).1.contains("only a clinical engineer")
    );
    assert_eq!(ward.status("p")["may_approve_alone"], true);
    for approval in [alone, accepting(json!({}))] {
        ward.ok(APPROVE, approval);
        assert_eq!(ward.status("p")["status"], "approved");
        assert!(ward.nftables("p").contains("Approved by: host, without a second approver"));
    }
    assert!(audit(&ward).contains("alone, without a second approver"));
    ward.confirm();

    ward.ok("POST policies/p/learn", selector("boundary"));
    ward.ok("POST policies/p/simulate", json!({}));
    ward.ok(APPROVE, accepting(json!({})));
    assert_eq!(ward.status("p")["status"], "needs-second-approval");
}

#[test]
fn approving_a_replaced_revision_is_a_conflict() {
    let ward = simulated(selector("contain"));
    add_rule(&ward, inbound("allow", "10.1.0.50", "22"));
    let (status, text) = ward.request_as(None, APPROVE, &accepting(json!({"revision": 1})));
    assert!(status == 409 && text.contains("revision 2 has replaced revision 1"), "{text}");
    assert_eq!(ward.status("p")["approvers"], json!([]));
}

#[test]
fn a_revision_that_was_rolled_back_is_exported_only_by_name() {
    let ward = simulated(selector("contain"));
    add_rule(&ward, inbound("deny", "any", "2575"));
    ward.approve_twice("p");
    ward.ok("POST policies/p/rollback", json!({}));
    ward.refuses(ENFORCE, Value::Null, "revision 2 was rolled back");
    ward.ok(&format!("{ENFORCE}&revision=2"), Value::Null);
    ward.approve_twice("p");
    assert!(ward.nftables("p").contains("revision 3,"));
}

#[test]
fn learning_again_keeps_the_rules_that_people_wrote_in_their_order() {
    let ward = simulated(selector("contain"));
    let mut written =
        [inbound("allow", "10.1.0.0/24", "3389"), inbound("deny", "10.1.0.9", "3389")]
            .map(|rule| add_rule(&ward, rule));
    written.reverse();
    for (level, except) in
        [("contain", "10.1.4.50"), ("boundary", "10.1.4.51"), ("contain", "10.1.4.51")]
    {
        let request = json!({"site": "a", "networks": WARDS, "except": [except], "level": level});
        let policy = ward.ok("POST policies/p/learn", request.clone());
        assert_eq!(policy["definition"]["entries"].as_array().unwrap()[..2], written);
        assert_eq!(policy["level"], level);
        assert_eq!(ward.ok("POST policies/p/learn", request)["revision"], policy["revision"]);
    }
}

#[test]
fn the_widest_rule_looks_the_worst() {
    for level in ["contain", "boundary"] {
        let ward = simulated(selector(level));
        let is_alarming = |review: &Value| has(&review["cautions"], "kind", "wide-open");
        assert!(
            !is_alarming(&ward.review())
                && !ward.review().to_string().contains("\"wide_open\":true")
        );
        add_rule(&ward, inbound("allow", "any", "3389"));
        let review = ward.review();
        assert!(
            is_alarming(&review) && review["cautions"][0]["severe"] == true,
            "{}",
            review["cautions"]
        );
        let first = &review["groups"][0];
        assert!(
            first["wide_open"] == true && first["detail"].to_string().contains("tcp 3389"),
            "{first}"
        );
        let inbound =
            review["groups"].as_array().unwrap().iter().filter(|one| one["side"] == "inbound");
        assert!(!inbound.into_iter().any(|one| one["detail"].to_string().contains("Any port but")));
    }
}

#[test]
fn the_review_names_the_devices_the_connections_in_use_and_excepted_equipment() {
    let review = simulated(json!({"site": "a", "networks": WARDS, "except": [PUMP]})).review();
    let caution = &review["cautions"][0];
    assert_eq!(
        (&caution["kind"], &caution["hosts"]),
        (&json!("excepted-equipment"), &json!([PUMP]))
    );
    assert_eq!(column(&review["subjects"], "name"), json!(["10.1.8.30"]));
    assert!(
        review["in_use"].to_string().contains("tcp 3389 from 10.1.3.31"),
        "{}",
        review["in_use"]
    );
}
