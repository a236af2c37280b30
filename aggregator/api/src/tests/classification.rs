//! Packs, classified attributes and their labels.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_domain::state::testkit::says;
use wardmesh_inventory::testkit::fleet_of_version;

use super::fake::{Answer, Client, Fake, fake};

const PACK: &str = "version = 2\n[[rule]]\nkeys = ['dhcp.hostname', 'http.method']\nconfidence = 900\n\
    source = 'naming scheme'\ncases = [{ match = '^pump$', class = 'dialysis-machine', os = 'VxWorks 6', example = 'pump' }]";

async fn send(client: &Client, method: &str, path: &str, body: &str) -> Answer {
    let kind = if method == "PUT" { "application/toml" } else { "application/json" };
    let request = Request::builder().method(method).uri(format!("/api/v1/{path}"));
    let request = request.header("content-type", kind).header("if-match", "*");
    client.send(request.body(Body::from(body.to_owned())).unwrap()).await
}

async fn list(client: &Client, path: &str) -> Vec<Value> {
    let answer = send(client, "GET", path, "").await;
    answer.json()["data"].as_array().unwrap_or_else(|| panic!("{}", answer.text)).clone()
}

async fn first_device(client: &Client, query: &str) -> String {
    format!("devices/{}", list(client, &format!("devices{query}")).await[0]["id"].as_str().unwrap())
}

#[tokio::test]
async fn a_pack_is_previewed_imported_explained_and_removed() {
    let (client, _) = Client::of(fake());
    let dry = send(&client, "PUT", "packs/own?dry_run=true", PACK).await.json();
    let counts = ["examined", "changed", "complete"].map(|name| dry["preview"][name].clone());
    assert_eq!(counts, [json!(6), json!(5), json!(true)], "{dry}");
    assert_eq!(dry["preview"]["changes"][0]["after"], "dialysis-machine");
    assert!(dry["pack"]["warnings"][0].as_str().unwrap().contains("'http.method' is not recorded"));
    assert!(list(&client, "packs").await.is_empty());
    assert_eq!(send(&client, "PUT", "packs/own", PACK).await.status, 200);
    for (query, count) in
        [("class=dialysis-machine", 5), ("os=vxworks&category=medical", 5), ("os=vx", 0)]
    {
        assert_eq!(list(&client, &format!("devices?{query}")).await.len(), count, "{query}");
    }
    let device = first_device(&client, "?class=dialysis-machine").await;
    let class = list(&client, &format!("{device}/classification")).await.remove(0);
    assert_eq!((&class["pack"], &class["confidence"]), (&json!("own"), &json!(900)));
    assert_eq!(class["evidence"][0], json!({"key": "dhcp.hostname", "value": "pump"}));
    assert_eq!(list(&client, &format!("{device}/evidence")).await[0]["value"], "dialysis-machine");
    let other = client.granted("admin", &json!({"tenant": "other"})).await;
    assert!(list(&other, "packs").await.is_empty());
    send(&other, "DELETE", "packs/own", "").await.is_problem(404, "not-found");
    send(&client, "PUT", "packs/own", "version = 9").await.is_problem(400, "invalid-body");
    send(&client, "PUT", "packs/a%20b", PACK).await.is_problem(400, "invalid-parameter");
    let dry = send(&client, "DELETE", "packs/own?dry_run=true", "").await.json();
    assert_eq!((&dry["preview"]["changed"], list(&client, "packs").await.len()), (&json!(5), 1));
    assert_eq!(send(&client, "DELETE", "packs/own", "").await.status, 200);
    assert!(list(&client, "devices?class=dialysis-machine").await.is_empty());
}

#[tokio::test]
async fn category_os_and_firmware_take_labels() {
    let (client, _) = Client::of(fake());
    let device = first_device(&client, "").await;
    let shown = |device: Value| ["category", "os", "firmware"].map(|name| device[name].clone());
    let before = shown(send(&client, "GET", &device, "").await.json());
    let labels = json!({"category": "building", "os": "QNX 7", "firmware": "4.1", "serial": "S1"});
    let labelled = send(&client, "PATCH", &device, &labels.to_string()).await.json();
    assert_eq!((&labelled["revision"], &labelled["confidence"]["os"]), (&json!(1), &json!(1_000)));
    let found = list(&client, "devices?category=building&os=QNX&firmware=4.1&serial=s1").await;
    assert_eq!(found.into_iter().map(shown).collect::<Vec<_>>(), [shown(labels)]);
    let cleared = r#"{"category":null,"os":null,"firmware":null}"#;
    assert_eq!(shown(send(&client, "PATCH", &device, cleared).await.json()), before);
    send(&client, "PATCH", &device, r#"{"category":"toy"}"#).await.is_problem(400, "invalid-body");
}

/// A device that names its model and firmware at the northern site only.
fn roaming(version: u16) -> Client {
    let (mut fleet, station) =
        (fleet_of_version(version, &["north", "south"]), "00:03:b1:00:00:01");
    fleet.hear(
        &mut fleet.feed(1),
        &[says(station, 1, &["medibus.model=Evita XL", "upnp.firmware=7.77"])],
    );
    fleet.hear(&mut fleet.feed(2), &[says(station, 9_000, &["wsd.types=MedicalDevice"])]);
    Client::of(Fake { state: fleet.state.into(), ..fake() }).0
}

#[tokio::test]
async fn a_site_sees_only_what_follows_from_its_own_facts() {
    let whole = roaming(2);
    let south = whole.granted("viewer", &json!({"sites": ["south"]})).await;
    let device = first_device(&whole, "?class=ventilator&firmware=7.77").await;
    assert!(list(&south, "devices?class=ventilator").await.is_empty());
    let paths =
        ["", "/classification", "/evidence", "/history"].map(|end| format!("{device}{end}"));
    for path in paths.iter().map(String::as_str).chain(["devices"]) {
        let text = send(&south, "GET", path, "").await.text;
        assert!(text.contains("medical-device"), "{path}: {text}");
        assert!(
            !["ventilator", "Evita", "7.77", "north"].iter().any(|one| text.contains(one)),
            "{path}: {text}"
        );
    }
}

#[tokio::test]
async fn new_requests_name_the_upgrade_under_version_1() {
    let client = roaming(1);
    let device = first_device(&client, "?class=ventilator").await;
    for (method, path, body) in [
        ("PUT", "packs/own", PACK),
        ("PUT", "packs/own?dry_run=true", PACK),
        ("PATCH", &device, r#"{"category":"it"}"#),
        ("GET", &format!("{device}/classification"), ""),
    ] {
        let problem = send(&client, method, path, body).await.is_problem(409, "refused");
        assert!(problem["detail"].as_str().unwrap().contains("cluster upgrade"));
        assert_eq!(problem["needs_upgrade"], true, "{method} {path}");
    }
    assert_eq!(send(&client, "PATCH", &device, r#"{"os":"QNX"}"#).await.json()["os"], "QNX");
}
