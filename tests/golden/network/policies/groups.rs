//! Device groups: their members, their feeds and their tokens.

use super::*;

fn create(ward: &Cluster, group: Value) -> String {
    ward.ok("POST groups", group)["token"].as_str().unwrap().to_owned()
}

fn fetch(ward: &Cluster, token: &str, path: &str) -> (u16, String) {
    ward.request_as(Some(token), &format!("GET {path}"), &Value::Null)
}

#[test]
fn a_policy_feed_lists_only_approved_devices_and_fails_without_an_approval() {
    let mut ward = Cluster::ward("ct-scanner");
    let group = json!({"name": "g", "policy": "p", "site": "a"});
    ward.ok("POST policies/p/learn", json!({"class": "ct-scanner", "level": "services"}));
    ward.refuses("POST groups", group.clone(), "not approved");
    ward.deploy("p");
    let token = create(&ward, group);
    ward.talk((11, 11), SERVER, 3613);
    ward.relabel("ip=10.0.0.11", json!({"class": "ct-scanner"}));
    assert_eq!(fetch(&ward, &token, "groups/g/feed"), (200, "10.0.0.10\n".to_owned()));
    ward.ok("POST policies/p/withdraw", json!({"site": "a"}));
    ward.ok("DELETE policies/p", Value::Null);
    assert!(fetch(&ward, &token, "groups/g/feed").0 >= 400);
}

#[test]
fn a_filter_feed_has_each_format_and_keeps_a_medical_device_for_a_week() {
    let mut ward = Cluster::ward("infusion-pump");
    let token = create(&ward, json!({"name": "g", "filter": "class=infusion-pump"}));
    assert_eq!(ward.list("groups")[0]["fetched_at"], Value::Null);
    let feed = |ward: &Cluster, format: &str| {
        fetch(ward, &token, &format!("groups/g/feed?format={format}")).1
    };
    let [check_point, ise] =
        ["check-point", "ise"].map(|format| feed(&ward, format).parse::<Value>().unwrap());
    assert_eq!(check_point["objects"][0]["ranges"], json!(["10.0.0.10"]));
    assert_eq!(
        ["mac", "class", "model"].map(|key| &ise["devices"][0][key]),
        ["00:1B:21:00:00:0A", "infusion-pump", "DropGas 2"]
    );
    assert!(ward.list("groups")[0]["fetched_at"].is_string());
    ward.relabel("ip=10.0.0.10", json!({"class": "printer"}));
    for (days, listed) in [(0, "10.0.0.10\n"), (6, "10.0.0.10\n"), (2, "")] {
        let now = ward.offline.state().at();
        ward.offline.advance(now.plus(Duration::from_hours(24 * days)));
        ward.talk(DEVICE, SERVER, 3613);
        assert_eq!(feed(&ward, "fortigate"), listed, "{days}");
    }
}

#[test]
fn a_token_reads_only_its_own_feed_and_a_finding_precedes_its_expiry() {
    let mut ward = Cluster::ward("infusion-pump");
    let token = create(&ward, json!({"name": "g", "filter": "class=infusion-pump", "ttl": "10d"}));
    create(&ward, json!({"name": "other", "filter": "class=ct-scanner"}));
    for path in ["groups/other/feed", "groups", "devices", "policies"] {
        assert_eq!(fetch(&ward, &token, path).0, 401, "{path}");
    }
    let open = |ward: &mut Cluster| {
        ward.offline.check_policies().unwrap();
        ward.list("findings?rule=group-token-expires&status=open").len()
    };
    assert_eq!(open(&mut ward), 1);
    let new = ward.ok("POST groups/g/renew", json!({"rotate": true}))["token"].take();
    assert_eq!(open(&mut ward), 0);
    let tokens = [&token, new.as_str().unwrap()];
    assert_eq!(tokens.map(|one| fetch(&ward, one, "groups/g/feed").0), [200, 200]);
    ward.ok("DELETE groups/g", Value::Null);
    assert_eq!(tokens.map(|one| fetch(&ward, one, "groups/g/feed").0), [401, 401]);
}

#[test]
fn an_approved_device_keeps_its_mac_address_in_the_feed_at_a_new_ip_address() {
    let mut ward = Cluster::ward("ct-scanner");
    ward.ok("POST policies/p/learn", json!({"class": "ct-scanner", "level": "services"}));
    ward.deploy("p");
    let token = create(&ward, json!({"name": "g", "policy": "p", "site": "a"}));
    ward.talk((10, 44), SERVER, 3613);
    assert_eq!(fetch(&ward, &token, "groups/g/feed?format=macs").1, "00:1b:21:00:00:0a\n");
    assert_eq!(fetch(&ward, &token, "groups/g/feed?format=pan-os").1, "# empty\n");
}
