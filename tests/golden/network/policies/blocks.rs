//! A block covers presumed equipment, keeps its earlier offenders, and holds for as long as its loaded rules do.

use super::acl::{Acl, flow};
use super::networks::{ANONYMOUS, BIOMED, HELPDESK, PUMP, deployed};
use super::*;

/// A ward, and the request that proposes a block from a finding about the helpdesk's PC.
fn attacked() -> (Cluster, String) {
    let mut ward = deployed("contain");
    ward.call(flow(HELPDESK, PUMP, "tcp", 445), true);
    let finding = ward.checked("policy-drift").unwrap();
    (ward, format!("POST findings/{}/block", finding["id"].as_str().unwrap()))
}

fn load(ward: &Cluster, block: &Value) -> String {
    let name = block["name"].as_str().unwrap();
    ward.ok(&format!("POST policies/{name}/simulate"), json!({}));
    for (approver, role) in [("network", "network-engineer"), ("biomed", "clinical-engineer")] {
        let token = ward.token_for(approver, role, &[]);
        let answer =
            ward.request_as(Some(&token), &format!("POST policies/{name}/approve"), &json!({}));
        assert_eq!(answer.0, 200, "a block needs no long history: {}", answer.1);
    }
    ward.ok(
        &format!("POST policies/{name}/confirm"),
        json!({"site": "a", "loaded": ward.listing(name)}),
    );
    name.to_owned()
}

fn reaches(ward: &Cluster, client: &str, server: &str) -> bool {
    ward.get(&format!("sites/a/reach?from={client}&to={server}&port=104"))["passes"] == true
}

#[test]
fn a_block_covers_presumed_equipment_and_a_second_offender_adds_to_it() {
    let (mut ward, propose) = attacked();
    let name = load(&ward, &ward.ok(&propose, json!({"peer": HELPDESK})));
    assert!(!reaches(&ward, HELPDESK, ANONYMOUS) && reaches(&ward, BIOMED, ANONYMOUS));
    load(&ward, &ward.ok(&propose, json!({"peer": BIOMED, "duration": "1m"})));
    ward.wait(5);
    assert!(!reaches(&ward, HELPDESK, PUMP) && !reaches(&ward, BIOMED, PUMP));
    let review = ward.get(&format!("policies/{name}/review?site=a"));
    assert_eq!(review["offenders"], json!([HELPDESK, BIOMED]));
    assert!(column(&review["subjects"], "name").to_string().contains(ANONYMOUS));
    ward.refuses(&propose, json!({"peer": PUMP}), "one of its own findings");
}

#[test]
fn a_block_in_an_access_list_also_drops_the_packets_of_open_connections() {
    let (ward, propose) = attacked();
    let name = load(&ward, &ward.ok(&propose, json!({"peer": HELPDESK})));
    let export = |query: &str| {
        let request =
            format!("GET policies/{name}/export?site=a&enforce=true&format=cisco-acl{query}");
        ward.ok(&request, Value::Null).as_str().unwrap().to_owned()
    };
    for entry in [
        format!("deny tcp host {PUMP} host {HELPDESK} range 54 65535 time-range"),
        format!("deny tcp host {HELPDESK} host {PUMP} match-all -ack +syn time-range"),
    ] {
        assert!(export("&precede=true").contains(&entry), "{}", export("&precede=true"));
    }
    let timeless = export("")
        .lines()
        .map(|line| line.split(" time-range").next().unwrap())
        .collect::<Vec<_>>()
        .join("\n");
    let lists = Acl::read(&timeless, vec![PUMP.parse().unwrap()]);
    assert!(
        !lists.answers(flow(HELPDESK, PUMP, "tcp", 3_389))
            && !lists.answers(flow(PUMP, HELPDESK, "tcp", 443))
    );
}

#[test]
fn the_loaded_block_decides_after_a_later_proposal_has_expired() {
    let (mut ward, propose) = attacked();
    load(&ward, &ward.ok(&propose, json!({"peer": HELPDESK, "duration": "4h"})));
    ward.ok(&propose, json!({"peer": HELPDESK, "duration": "1m"}));
    ward.wait(5);
    assert!(!reaches(&ward, HELPDESK, PUMP) && reaches(&ward, BIOMED, PUMP));
    ward.wait(240);
    assert!(reaches(&ward, HELPDESK, PUMP));
}
