//! Syncs with a stand-in for NetBox on loopback. The expected results are model-labelled.

use serde_json::{Value, json};

use super::cluster::Cluster;
use super::field::events;
use super::stand_in::{Request, StandIn, reply};
use super::traffic::{CLIENT, Traffic};

/// Serves the lists of an object whose keys are endpoints, and applies changes of custom fields to it.
struct NetBox(StandIn<Value>);

impl NetBox {
    fn new(objects: Value) -> Self {
        Self(StandIn::start(objects, answer))
    }

    fn of_case(text: &str) -> Self {
        Self::new(serde_json::from_str(text).unwrap())
    }

    fn connect(&self, cluster: &Cluster, mut settings: Value) {
        settings["name"] = "source".into();
        settings["type"] = "netbox".into();
        settings["url"] = self.0.url.clone().into();
        cluster.post("connectors", &settings);
    }

    fn device<T>(&self, change: impl FnOnce(&mut Value) -> T) -> T {
        change(&mut self.0.state()["dcim/devices"][0])
    }
}

fn answer(objects: &mut Value, Request { method, target, body }: &Request) -> String {
    let endpoint =
        target.trim_start_matches("/api/").split('?').next().unwrap().trim_end_matches('/');
    if method == "PATCH" {
        objects[endpoint][0]["custom_fields"] = body[0]["custom_fields"].clone();
    }
    let page = json!({"results": objects.get(endpoint).unwrap_or(&json!([])), "next": null});
    reply(if method == "POST" { "201 Created" } else { "200 OK" }, page)
}

fn sync(cluster: &mut Cluster) -> Value {
    cluster.post("connectors/source/sync", &json!({}));
    cluster.sync_connectors();
    cluster.offline.settle();
    cluster.list("connectors").remove(0)
}

#[test]
fn a_record_joins_by_address_only_if_it_is_in_service_and_not_contradicted() {
    for status in ["decommissioning", "active"] {
        let netbox = NetBox::of_case(include_str!("../field/retired-record-address.json"));
        netbox.device(|record| record["status"]["value"] = status.into());
        let mut cluster = Cluster::of(&events("retired-record-address"));
        netbox.connect(&cluster, json!({"site": "a"}));
        let result = sync(&mut cluster);
        assert_eq!(cluster.list("devices/lists")[0]["entries"], 1, "{result}");
        let inventory = cluster.inventory();
        inventory.assert_class("10.120.1.21", "ventilator");
        assert_eq!(inventory.one("ips", "10.120.1.21")["serial"], Value::Null, "{status}");
    }
}

#[test]
fn a_record_labels_a_silent_device_at_its_address_until_it_leaves() {
    let mut cluster = Cluster::of(&Traffic::local(CLIENT, "10.0.0.10").udp(40_000, b"x").events());
    let (other, path) =
        ("Serial Number,Model,IP\nX77001,Dose 3,\n", "devices/import?site=a&list=cmms");
    cluster.upload(path, &format!("{other}OLD120441,Vitalis 7,{CLIENT}\n"));
    assert_eq!(cluster.inventory().one("ips", CLIENT)["model"], "Vitalis 7");
    cluster.upload(path, other);
    cluster.offline.settle();
    assert_eq!(cluster.inventory().one("ips", CLIENT)["model"], Value::Null);
}

#[test]
fn a_record_with_a_new_serial_number_loses_the_old_units_fields() {
    let netbox = NetBox::of_case(include_str!("../field/serial-replaced.json"));
    let mut cluster = Cluster::of(&events("serial-replaced"));
    netbox.connect(&cluster, json!({"site": "a", "write_back": true}));
    let result = sync(&mut cluster);
    let fields = || netbox.device(|record| record["custom_fields"].as_object().unwrap().clone());
    assert_eq!(
        fields().get("wardmesh_id"),
        Some(&cluster.inventory().one("serial", "SN1170007")["id"]),
        "{result}"
    );
    netbox.device(|record| record["serial"] = "SN1170008".into());
    sync(&mut cluster);
    assert!(fields().values().all(Value::is_null), "{:?}", fields());
}

#[test]
fn the_status_sets_the_lifecycle_and_a_custom_field_gives_the_firmware() {
    let netbox = NetBox::of_case(include_str!("../field/serial-replaced.json"));
    netbox.device(|record| {
        record["status"]["value"] = "decommissioning".into();
        record["custom_fields"] = json!({"sw_version": "9.9"});
    });
    let mut cluster = Cluster::of(&events("serial-replaced"));
    netbox.connect(&cluster, json!({"site": "a", "columns": ["firmware=sw_version"]}));
    let result = sync(&mut cluster);
    let pump = cluster.get("devices/SN1170007");
    assert_eq!(pump["lifecycle"], "retired", "{result}");
    assert_eq!(pump["firmware"], "9.9");
}

#[test]
fn locations_and_vlan_groups_place_a_prefix_at_their_site() {
    let [north, south] = [(1, "a"), (2, "south")].map(|(id, slug)| json!({"id": id, "slug": slug}));
    let netbox = NetBox::new(json!({
        "dcim/sites": [north, south],
        "dcim/locations": [{"id": 5, "site": south}],
        "ipam/vlan-groups": [{"id": 6, "scope_type": "dcim.location", "scope": {"id": 5}}],
        "ipam/vlans": [{"id": 7, "vid": 20, "group": {"id": 6}}],
        "ipam/prefixes": [
            {"id": 1, "prefix": "10.1.0.0/24", "scope_type": "dcim.location", "scope": {"id": 5}},
            {"id": 2, "prefix": "10.2.0.0/24", "vlan": {"id": 7}},
            {"id": 3, "prefix": "10.3.0.0/24"},
            {"id": 4, "prefix": "10.4.0.0/24", "scope_type": "dcim.region", "scope": {"id": 1}},
        ],
    }));
    let mut cluster = Cluster::of(&[]);
    cluster.add_sensor("south");
    netbox.connect(&cluster, json!({"site": "a"}));
    let result = sync(&mut cluster);
    let mut networks: Vec<_> = cluster
        .list("networks")
        .iter()
        .map(|one| format!("{} {}", one["prefix"], one["site"]).replace('"', ""))
        .collect();
    networks.sort();
    assert_eq!(networks, ["10.1.0.0/24 south", "10.2.0.0/24 south", "10.3.0.0/24 a"], "{result}");
}
