//! Each kind of question is closed by the write that it describes.

use wardmesh_common::event::{Attribute, EventKind};
use wardmesh_console::answers::bodies;

use super::*;
use crate::network::field::{events, lab_events};

impl Cluster {
    fn questions(&self, kind: &str) -> Vec<Value> {
        self.list(&format!("questions?kind={kind}"))
    }

    fn confirm_proposal(&mut self, question: &Value, chosen: &[&str]) {
        self.answer_question(question, question["proposed"].as_str().unwrap(), chosen);
    }

    fn answer_question(&mut self, question: &Value, answer: &str, chosen: &[&str]) {
        let path = question["write"]["path"].as_str().unwrap().trim_start_matches('/');
        for body in bodies(question, &[answer], chosen).unwrap() {
            self.ok(&format!("POST {path}"), body);
        }
        self.offline.settle();
    }
}

fn about<'a>(questions: &'a [Value], key: &str) -> &'a Value {
    let has_key = |one: &&Value| {
        one["subjects"].as_array().unwrap().iter().any(|subject| subject["key"] == key)
    };
    questions.iter().find(has_key).unwrap_or_else(|| panic!("no {key} in {}", json!(questions)))
}

#[test]
fn the_lab_has_a_few_questions_and_none_after_its_answers() {
    const SCANNER: &str = "172.22.16.20";
    const PC: &str = "172.22.32.101";
    const OFFICE: &str = "172.22.32.0/24";
    let mut traffic = lab_events("balancer-failover");
    // The balancers are established. One sign alone leaves an address suspected.
    for ip in [SCANNER, PC] {
        let mut reports = traffic.iter().filter(|one| one.kind == EventKind::Observation);
        let mut sign = reports.rfind(|one| one.device.ip == ip.parse().ok()).unwrap().clone();
        sign.attributes =
            vec![Attribute { key: "relay.sign".into(), values: vec!["hop-counts".to_owned()] }];
        traffic.push(sign);
    }
    let mut lab = Cluster::of(&traffic);
    let all = lab.list("questions");
    assert!(all.len() <= 10, "{}", json!(all));
    assert!(all.iter().rev().is_sorted_by_key(|one| one["medical_devices"].as_u64()));
    // The office's containers show no class, so no zone is proposed for them.
    for (key, proposed) in [("172.22.16.0/23", "clinical"), (OFFICE, ""), (SCANNER, "relay")] {
        assert_eq!(about(&all, key)["proposed"], proposed, "{key}");
    }
    assert_eq!(about(&all, "10.8.0.0/24")["subject"], "10.8.0.0/24", "the VPN is no ward");

    let suspects = about(&all, SCANNER);
    assert_eq!(suspects, about(&all, PC), "like subjects are one question");
    assert!(bodies(suspects, &["relay"], &["10.9.9.9"]).is_err());
    lab.confirm_proposal(suspects, &[SCANNER]);
    assert_ne!(about(&lab.list("questions"), PC)["id"], suspects["id"]);

    lab.answer_question(about(&all, OFFICE), "office", &[]);
    for _ in 0..10 {
        lab.list("questions").iter().take(1).for_each(|first| lab.confirm_proposal(first, &[]));
    }
    assert_eq!(json!(lab.list("questions")), json!([]));
    lab.ok(&format!("DELETE networks/uses?address={SCANNER}"), Value::Null);
    assert_eq!(lab.questions("shared-address")[0]["subject"], SCANNER);
}

#[test]
fn an_intruder_is_not_proposed_the_medical_class_that_it_gave_itself() {
    let mut ward = super::provisional::attacked();
    let [question] = &ward.questions("provisional-class")[..] else {
        panic!("{:?}", ward.list("questions"))
    };
    ward.confirm_proposal(question, &[]);
    assert_eq!(
        ward.inventory().one("ips", super::provisional::INTRUDER)["category"],
        "it",
        "{question}"
    );
    assert!(ward.questions("provisional-class").is_empty());
}

#[test]
fn a_conflict_is_asked_once_and_only_at_its_own_site() {
    let mut cluster = Cluster::new();
    cluster.replay("a", &events("scanner-sends-outside-study"));
    cluster.add_sensor("b");
    let stranger = cluster.token_for("b", "admin", &["b"]);
    let (_, answer) = cluster.request_as(Some(&stranger), "GET questions", &Value::Null);
    assert!(answer.contains(r#""data":[]"#), "{answer}");

    let [question] = &cluster.questions("conflict")[..] else {
        panic!("{:?}", cluster.list("questions"))
    };
    cluster.confirm_proposal(question, &[]);
    assert_eq!(
        cluster.inventory().one("class", "mr-scanner")["id"],
        question["subjects"][0]["device"]
    );
    assert_eq!(json!(cluster.questions("conflict")), json!([]));
}
