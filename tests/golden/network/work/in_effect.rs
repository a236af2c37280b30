//! One field for each idea, one urgency for each piece of work, and the filters that older releases stored.

use wardmesh_common::id::TenantId;
use wardmesh_domain::state::detection::views::{Listing, Settings};
use wardmesh_domain::state::resources::segmentation::{GroupChange, GroupSettings};

use super::*;

const LIFE_SUPPORT: &str = "filter=life_support%3Ayes";

impl Group {
    fn label(&self, pump: u8, labels: Value) {
        self.send(&format!("POST devices/labels?serial=SN00{pump}"), json!({"labels": labels}));
    }

    /// The numbers of the pumps that a list's parameters select.
    fn pumps(&self, parameters: &str) -> String {
        let rows =
            self.cluster.list(&format!("lists/devices?columns=serial&sort=serial&{parameters}"));
        let serials = rows.iter().filter_map(|row| row["cells"]["serial"][0].as_str());
        serials.map(|serial| serial.trim_start_matches("SN00")).collect()
    }
}

#[test]
fn a_field_has_the_value_in_effect_and_a_replaced_field_keeps_its_own() {
    let group = Group::new();
    group.label(1, json!({"life_support": false, "criticality": "low", "lifecycle": "approved"}));
    group.label(2, json!({"life_support": true, "lifecycle": "retired"}));
    let repair = json!({"state": "out-of-service", "reason": "Repair"});
    for pump in [2, 3] {
        group.send(&format!("PUT devices/{}/service-state", group.id(pump)), repair.clone());
    }
    for (parameters, pumps) in [
        ("filter=life_support:yes", "23456"),
        ("filter=life_support:no", "1"),
        ("filter=criticality:%3E%3Dhigh", "23456"),
        ("filter=criticality:low", "1"),
        ("filter=state:retired", "2"),
        ("filter=state:out-of-service", "3"),
        ("filter=state:in-service", "1456"),
        ("filter=approved:yes", "1"),
        ("filter=vital:yes", "23456"),
        ("filter=service_state:out-of-service", "23"),
        ("filter=life_support_label:yes", "2"),
        ("query=life_support%3Dyes", "2"),
        ("query=criticality%3Dcritical", ""),
    ] {
        assert_eq!(group.pumps(parameters), pumps, "{parameters}");
    }
    let offered =
        group.cluster.get("lists/devices?suggest=i")["summary"]["suggestions"].to_string();
    assert!(offered.contains("life_support:"), "{offered}");
    for replaced in ["vital:", "lifecycle:", "service_state:", "end_of_life:", "_label:"] {
        assert!(!offered.contains(replaced), "{replaced}");
    }
}

#[test]
fn an_older_group_and_watch_keep_their_members_and_a_new_one_follows_the_class() {
    let mut group = Group::new();
    group.sink(json!([]));
    (1..=6).for_each(|pump| group.label(pump, json!({"class": "infusion-pump"})));
    group.label(2, json!({"life_support": true}));
    let older_group = GroupSettings {
        name: "older".to_owned(),
        site: None,
        policy: None,
        filter: LIFE_SUPPORT.to_owned(),
        hash: [0; 32],
        until: START.plus(Duration::from_hours(1_000)),
    };
    let older_watch = Settings {
        name: "older".to_owned(),
        listing: Listing::Devices,
        query: LIFE_SUPPORT.to_owned(),
        is_shared: true,
        sites: Vec::new(),
        sink: Some("desk".to_owned()),
        schedule: None,
        notifies: true,
    };
    for intent in [
        Intent::ChangeGroup(GroupChange::Create(older_group)),
        Intent::SaveView(Box::new(older_watch)),
    ] {
        group.cluster.offline.apply(intent.into_action(TenantId::default_tenant()));
    }
    group.send("POST groups", json!({"name": "newer", "filter": LIFE_SUPPORT}));
    let watch = json!({"list": "devices", "query": LIFE_SUPPORT, "sink": "desk", "notify": true});
    group.send("PUT views/newer", watch);
    group.send("POST groups/newer/renew", json!({}));
    group.wait(1);
    for (name, filter, count) in
        [("older", "filter=life_support_label%3Ayes", 1), ("newer", LIFE_SUPPORT, 6)]
    {
        assert_eq!(group.cluster.get(&format!("views/{name}"))["query"], filter);
        let groups = group.cluster.list("groups");
        assert_eq!(groups.iter().find(|one| one["name"] == name).unwrap()["filter"], filter);
        let (_, feed) =
            group.cluster.request_as(None, &format!("GET groups/{name}/feed"), &Value::Null);
        assert_eq!(feed.lines().count(), count, "{name}: {feed}");
        let state = group.cluster.offline.state();
        let watched = &state.saved_view(&TenantId::default_tenant(), name).unwrap().runs.members;
        assert_eq!(watched.as_ref().map(Vec::len), Some(count), "{name}");
    }
}

#[test]
fn work_has_the_urgency_of_its_action_and_follows_it() {
    const CVE: &str = "CVE-2099-0002";
    let group = Group::new();
    let text = include_str!("../../../../cli/demo/pump-advisory.json");
    let mut advisory: Value = serde_json::from_str(text).unwrap();
    advisory["vulnerabilities"][0]["cve"] = CVE.into();
    advisory["document"]["tracking"]["version"] = "9".into();
    group.cluster.post("advisories/import", &advisory);
    let action = || group.cluster.list("risks/actions?sort=urgency").remove(0);
    group.send("POST work-items", json!({"remedy": action()["key"], "sites": ["north"]}));
    group.send("POST work-items", json!({"advisory": ADVISORY, "sites": ["south"]}));
    let check = |urgency: &str| {
        let items = group.cluster.list("work-items");
        let device = group.cluster.get(&format!("devices/{}", group.id(1)));
        let shown = [
            &action(),
            &items[0],
            &items[1],
            &group.cluster.get("work-items/1"),
            &device["in_effect"],
        ];
        assert_eq!(shown.map(|one| one["urgency"].clone()), [urgency; 5].map(Value::from));
        assert_eq!(group.pumps(&format!("filter=urgency:{urgency}")), "123456");
    };
    check("soon");
    assert_eq!(group.cluster.get("work-items/2")["severity"], "critical", "as released");
    let entry = json!({"cveID": CVE, "vendorProject": "Fluxline", "product": "FluxPump 4", "dateAdded": "2026-01-05"});
    let kev = json!({"catalogVersion": "2026.01.05", "dateReleased": "2026-01-05T00:00:00Z", "vulnerabilities": [entry]});
    group.cluster.post("advisories/import", &kev);
    check("now");
}
