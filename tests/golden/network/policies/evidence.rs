//! Rules protect only as far as their stamp, or a person who names their format, shows.

use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{CorrectedExport, NeedAnswers};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::{Batch, Change};

use super::networks::{HELPDESK, PUMP, deployed, selector, zoned};
use super::patches::{ADVISORY, ID, exposed, is_mitigated};
use super::standing::assert_only;
use super::*;

impl Cluster {
    /// An export without its header, as equipment lists it.
    fn loaded(&self, name: &str, query: &str) -> String {
        let rules = self.ok(&format!("GET policies/{name}/export?site=a&{query}"), Value::Null);
        let lines = rules.as_str().unwrap().lines().filter(|line| !line.starts_with(['#', '!']));
        lines.flat_map(|line| [line, "\n"]).collect()
    }

    /// Makes a deployment one that release 0.6.0 confirmed.
    fn as_released(&mut self, name: &str) {
        let key = NeedAnswers::key(name, &"a".parse().unwrap());
        let batch = Batch {
            scope: None,
            changes: vec![Change::delete::<CorrectedExport>(&key)],
            entry: None,
        };
        self.offline.apply(Intent::WriteDocuments(batch).into_action(TenantId::default_tenant()));
    }
}

#[test]
fn an_unknown_format_is_refused_and_the_stamp_overrides_a_wrong_one() {
    let ward = exposed(ADVISORY);
    ward.ok("POST patches", json!({"advisory": ID}));
    ward.sign(ID);
    let confirm = format!("POST policies/{ID}/confirm");
    ward.refuses(&confirm, json!({"site": "a"}), "name the format");
    let cisco = ward.loaded(ID, "format=cisco-acl&enforce=true");
    let cut = &cisco[..cisco.rfind(" deny ").unwrap()];
    ward.refuses(&confirm, json!({"site": "a", "loaded": cut}), "no active rule");
    assert_eq!(ward.status(ID)["status"], "approved");

    ward.ok(&confirm, json!({"site": "a", "format": "nftables", "loaded": cisco}));
    assert!(ward.status(ID)["deployed_format"] == "cisco-acl" && !is_mitigated(&ward));
    ward.ok(
        &confirm,
        json!({"site": "a", "loaded": ward.loaded(ID, "format=suricata&enforce=true")}),
    );
    assert!(ward.status(ID)["deployed_format"] == "suricata" && is_mitigated(&ward));
}

#[test]
fn a_listing_with_some_of_the_rules_is_refused_with_their_number() {
    let mut ward = deployed("contain");
    let rules = ward.loaded("p", "format=suricata&enforce=true");
    let (status, text) = ward.check_loaded("p", &format!("# {rules}"));
    let count = rules.lines().count();
    assert!(
        status == 409 && text.contains(&format!("only {} of the export's {count}", count - 1)),
        "{text}"
    );
}

#[test]
fn monitoring_is_a_state_that_protects_nothing() {
    let mut ward = zoned();
    ward.ok("POST policies/p/learn", selector("contain"));
    ward.ok("POST policies/p/simulate", json!({}));
    let monitoring = ward.loaded("p", "format=nftables");
    let assert_monitoring = |ward: &mut Cluster| {
        assert_eq!(ward.check_loaded("p", &monitoring).0, 200);
        let status = ward.status("p");
        assert!(
            status["status"] == "monitoring" && status["protected_devices"].as_u64() < Some(1),
            "{status}"
        );
        assert_eq!(
            ward.get(&format!("sites/a/reach?from={HELPDESK}&to={PUMP}&port=445"))["passes"],
            true
        );
    };
    assert_monitoring(&mut ward);
    ward.approve_twice("p");
    ward.refuses(
        "POST policies/p/confirm",
        json!({"site": "a", "format": "nftables"}),
        "only monitor",
    );
    assert_eq!(ward.check_loaded("p", &ward.listing("p")).0, 200);
    let status = ward.status("p");
    assert_eq!(
        (&status["status"], &status["monitored_revision"]),
        (&json!("deployed"), &Value::Null)
    );

    assert_monitoring(&mut ward);
    assert_only(&ward.about_policies(), &["high policy-drift", "are not loaded"]);
}

#[test]
fn a_faulty_export_of_the_last_release_is_reported_once_until_the_corrected_one_is_loaded() {
    let mut ward = deployed("contain");
    ward.as_released("p");
    assert_eq!(ward.about_policies(), [""; 0]);
    ward.ok("POST policies/p/confirm", json!({"site": "a", "format": "aerleon-stateful"}));
    assert_eq!(ward.about_policies(), [""; 0]);
    ward.as_released("p");
    assert_only(&ward.about_policies(), &["high policy-drift", "Export and load", "override"]);

    let mut ward = deployed("boundary");
    let corrected = ward.listing("p");
    assert!(corrected.contains("ip daddr { 224.0.0.0/24 } meta l4proto 112 return"), "{corrected}");
    let released = corrected.replace("-nftables", "");
    for _ in 0..2 {
        assert_eq!(ward.check_loaded("p", &released).0, 200);
        assert_only(&ward.about_policies(), &["high policy-drift", "Export and load", "VRRP"]);
    }
    let status = ward.status("p");
    assert!(
        ward.raised("policy-drift")[0]["count"] == 1 && status["status"] == "deployed",
        "{status}"
    );
    assert_eq!(ward.check_loaded("p", &corrected).0, 200);
    assert_eq!(ward.about_policies(), [""; 0]);
}

#[test]
fn a_group_takes_the_filter_language_refuses_a_misspelt_class_and_shows_a_withdrawn_policy() {
    let ward = zoned();
    for filter in ["class=infusion-pumps", "class:infusion-pumps"] {
        ward.refuses("POST groups", json!({"name": "g", "filter": filter}), "not valid for class");
    }
    let group = ward.ok("POST groups", json!({"name": "g", "filter": "class:infusion-pump"}));
    assert_eq!(
        (&group["devices"], &group["feed_url"]),
        (&json!(1), &json!("http://localhost/api/v1/groups/g/feed"))
    );

    ward.roll_out("p", json!({"class": "infusion-pump"}));
    assert_eq!(
        ward.ok("POST groups", json!({"name": "h", "policy": "p", "site": "a"}))["problem"],
        Value::Null
    );
    ward.ok("POST policies/p/withdraw", json!({"site": "a"}));
    assert!(ward.list("groups")[1]["problem"].to_string().contains("'p' is not approved at a"));
}
