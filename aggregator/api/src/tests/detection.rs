//! Detection settings and the retirement of sites.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_inventory::testkit::fleet_of_version;

use super::fake::{Answer, Client, Fake, client, fake};

async fn send(client: &Client, route: &str, body: Value) -> Answer {
    let (method, path) = route.split_once(' ').unwrap();
    let request = Request::builder().uri(format!("/api/v1/{path}")).method(method);
    client
        .send(
            request
                .header("content-type", "application/json")
                .body(Body::from(body.to_string()))
                .unwrap(),
        )
        .await
}

fn scanner(site: Option<&str>, address: &str) -> Value {
    json!({"site": site, "address": address, "role": "scanner"})
}

#[tokio::test]
async fn settings_are_validated_and_site_scoped() {
    let admin = client();
    let north = admin.granted("analyst", &json!({"sites": ["north"]})).await;
    let (hosts, period) = ("POST detection/hosts", "PUT detection/learning-period");
    for address in ["10.0.0.0/8", "10.0.0.9/24", "scanner"] {
        assert!(send(&admin, hosts, scanner(None, address)).await.text.contains("/address"));
    }
    assert!(send(&admin, period, json!({"period": "400d"})).await.text.contains("/period"));
    assert_eq!(send(&admin, hosts, scanner(Some("south"), "10.0.0.9")).await.status, 204);
    for (site, status) in
        [(Some("north"), 204), (Some("south"), 404), (Some("nowhere"), 404), (None, 403)]
    {
        assert_eq!(send(&north, hosts, scanner(site, "10.0.0.9")).await.status, status);
        assert_eq!(
            send(&north, "POST detection/hosts/revoke", scanner(site, "10.0.0.9")).await.status,
            status
        );
        assert_eq!(
            send(&north, period, json!({"site": site, "period": "1h"})).await.status,
            status
        );
    }
    assert_eq!(north.fetch("/api/v1/detection/hosts").await.json()["data"], json!([]));
    assert_eq!(admin.fetch("/api/v1/detection/hosts").await.json()["data"][0]["site"], "south");
    assert_eq!(
        north.fetch("/api/v1/sites").await.json()["data"][0]["learning_period_seconds"],
        3_600
    );
}

#[tokio::test]
async fn a_retired_site_keeps_its_devices_and_leaves_no_answer_partial() {
    let client = client();
    let set =
        async |text| send(&client, "PUT sites/north/end-date", json!({"ends_at": text})).await;
    assert!(set("2020-01-01").await.text.contains("in the past"));
    let before = set("2099-03-31").await.json();
    assert_eq!(before["ends_at"], "2099-03-31T23:59:59.000Z");
    let after = send(&client, "POST sites/north/retire", json!({})).await.json();
    assert_eq!((&after["health"], &after["devices"]), (&json!("retired"), &before["devices"]));
    assert!(!client.fetch("/api/v1/devices").await.json()["meta"].to_string().contains("north"));
    assert_eq!(set("30d").await.status, 409);
    assert_eq!(
        send(&client, "POST sites/north/reopen", json!({})).await.json()["health"],
        "unwatched"
    );
}

#[tokio::test]
async fn an_end_date_before_the_upgrade_creates_no_site() {
    let (client, _) = Client::of(Fake { state: fleet_of_version(1, &[]).state.into(), ..fake() });
    let site = json!({"site": "fair", "title": "Fair", "ends_at": "30d"});
    assert_eq!(send(&client, "POST sites", site).await.status, 409);
    assert_eq!(client.fetch("/api/v1/sites").await.json()["data"], json!([]));
}

#[tokio::test]
async fn a_maintenance_window_takes_local_times_in_a_zone() {
    let admin = client();
    let add = async |from, until, tz| {
        let body =
            json!({"rule": "beacon", "from": from, "until": until, "tz": tz, "reason": "planned"});
        admin.post("/api/v1/exceptions", &body.to_string()).await
    };
    for (from, until, opens, closes) in [
        ("2027-03-27T22:00", "2027-03-28T06:00", "03-27T21:00", "03-28T04:00"),
        ("2027-03-28T02:00", "2027-03-28T03:00", "03-28T01:00", "03-28T02:00"),
        ("2027-10-31T02:15", "2027-10-31 02:45:00", "10-31T00:15", "10-31T01:45"),
        ("2027-07-01T08:00:00Z", "2027-07-01T12:00", "07-01T08:00", "07-01T10:00"),
    ] {
        let made = add(from, until, Some("Europe/Berlin")).await.json();
        assert_eq!(made["from"], format!("2027-{opens}:00.000Z"), "{made}");
        assert_eq!(made["until"], format!("2027-{closes}:00.000Z"));
    }
    for (until, tz, error) in [
        ("2027-07-01T12:00", Some("Berlin"), "'Berlin' is no IANA time zone"),
        ("2027-07-01T07:00", Some("Europe/Berlin"), "after 'from'"),
        ("2027-07-01T12:00", None, "/from"),
    ] {
        let answer = add("2027-07-01T08:00", until, tz).await;
        assert!(answer.status == 400 && answer.text.contains(error), "{}", answer.text);
    }
}
