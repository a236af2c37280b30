//! Unseen care and strangers in a tidy and a messy hospital, with the hospital's own answers. All are model-labelled.

use std::collections::BTreeSet;

use super::acl::{Acl, Flow, flow};
use super::levels::with_history;
use super::*;

fn items(list: &Value) -> &[Value] {
    list.as_array().unwrap()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn flows(case: &Value) -> impl Iterator<Item = Flow> {
    items(&case["flows"]).iter().map(|one| {
        let protocol = if one["protocol"] == "tcp" { "tcp" } else { "udp" };
        let port = one["port"].as_u64().unwrap() as u16;
        flow(text(&one["client"]), text(&one["server"]), protocol, port)
    })
}

/// The hospital's answer to one question about a class.
fn answer(truth: &Value, class: &str, question: &Value) -> String {
    let own = |list, member: &str| {
        items(&truth[list])
            .iter()
            .find(|one| one["class"] == class && one[member] == question["id"])
    };
    if question["kind"] != "need" {
        return own("groups", "prefix").map_or("hosts", |one| text(&one["answer"])).to_owned();
    }
    own("needs", "need").map_or("not-needed".to_owned(), |need| {
        format!("yes:{}", Vec::from_iter(items(&need["hosts"]).iter().map(text)).join(","))
    })
}

/// The situations that a level cuts. Each cut must be reported, and `boundary` must stop every stranger.
fn cuts(name: &str, truth: &str, level: &str) -> Vec<String> {
    let truth: Value = serde_json::from_str(truth).unwrap();
    let mut ward = with_history(name);
    for (ip, class) in truth["labels"].as_object().unwrap() {
        ward.relabel(&format!("ip={ip}"), json!({"class": class}));
    }
    for (prefix, zone) in truth["zones"].as_object().unwrap() {
        ward.zone(prefix, text(zone));
    }
    let cases = items(&truth["situations"]).iter().chain(items(&truth["strangers"]));
    let mut cut = Vec::new();
    for class in BTreeSet::from_iter(cases.map(|case| text(&case["class"]))) {
        ward.ok("POST policies/p/learn", json!({"class": class, "level": level}));
        let review = ward.review();
        let answers = items(&review["questions"]).iter();
        ward.answer(answers.map(|one| (text(&one["id"]), answer(&truth, class, one))).collect());
        ward.approve_twice("p");
        ward.confirm();
        let acl = Acl::of(&ward, "cisco-acl");
        let own = |list| items(&truth[list]).iter().filter(|case| case["class"] == class);
        for case in own("strangers").filter(|_| level == "boundary") {
            assert!(flows(case).all(|one| !acl.passes(one)), "{case}");
        }
        for case in own("situations") {
            for blocked in flows(case).filter(|one| !acl.passes(*one)) {
                ward.call(blocked, false);
                cut.push(text(&case["name"]).to_owned());
            }
        }
        let listed = ward.list("policies/p/blocked");
        assert!(listed.iter().all(|one| one["verdict"] == "interruption"), "{}", json!(listed));
        let is_cut = own("situations").any(|case| cut.iter().any(|one| case["name"] == *one));
        assert_eq!(!listed.is_empty(), is_cut, "{class}");
        ward.ok("POST policies/p/withdraw", json!({"site": "a"}));
        ward.ok("DELETE policies/p", Value::Null);
    }
    cut
}

fn cuts_in_both(level: &str) -> Vec<String> {
    let tidy = cuts("tidy", include_str!("cases/tidy.json"), level);
    [tidy, cuts("messy", include_str!("cases/messy.json"), level)].concat()
}

#[test]
fn contain_cuts_no_care_once_its_questions_are_answered() {
    assert_eq!(cuts_in_both("contain"), [""; 0]);
}

#[test]
fn boundary_cuts_only_care_that_no_answer_named_and_reports_it() {
    assert_eq!(
        cuts_in_both("boundary"),
        [
            "renewed-certificate-checked-at-public-ca",
            "films-for-theatre-in-archive-downtime",
            "cabinet-support-service-changes-address",
        ]
    );
}
