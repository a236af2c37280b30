//! Site networks and address imports, and their effect on devices, totals and flows.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_common::event::{Event, EventKind, Peer};
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::testkit::{Fleet, from_ip, says, sighting, tenant};
use wardmesh_inventory::testkit::{apply_and_classify, fleet_of_version};

use super::fake::{Answer, Client, Fake, fake, store};

const ROUTER: &str = "00:00:0c:00:00:01";
const ONE: &str = "00:03:b1:00:00:01";
const TWO: &str = "00:03:b1:00:00:02";

async fn send(client: &Client, method: &str, path: &str, csv: &str) -> Answer {
    let request = Request::builder().uri(format!("/api/v1/networks/{path}")).method(method);
    client
        .send(request.header("content-type", "text/csv").body(Body::from(csv.to_owned())).unwrap())
        .await
}

async fn set(client: &Client, body: Value) -> Answer {
    client.post("/api/v1/networks", &body.to_string()).await
}

fn pick(item: &Value, members: &str) -> Value {
    members.split(' ').map(|member| item[member].clone()).collect()
}

/// Some members of each item of a list.
async fn rows(client: &Client, path: &str, members: &str) -> Value {
    let list = client.fetch(&format!("/api/v1/{path}")).await.json();
    list["data"].as_array().unwrap().iter().map(|item| pick(item, members)).collect()
}

fn sweep(fake: &Fake) {
    let mut state = fake.state.lock();
    let mut fleet =
        Fleet { step: apply_and_classify, now: state.at(), state: std::mem::take(&mut state) };
    (0..3).for_each(|_| drop(fleet.apply(Action::Tick)));
    *state = fleet.state;
}

fn node(version: u16, events: &[Event]) -> Fake {
    let mut fleet = fleet_of_version(version, &["north"]);
    fleet.hear(&mut fleet.feed(1), events);
    let stored = events.iter().map(|event| store(&fleet.state, 1, 1, 1, event.clone())).collect();
    Fake { state: fleet.state.into(), stored, rollups: None, ..fake() }
}

#[tokio::test]
async fn an_import_is_atomic_and_repeatable_and_shows_blind_spots() {
    let (client, fake) = Client::of(fake());
    let csv = "site,prefix,zone\nNorth,10.0.0.0/24,clinical\n,fd00::/64\n,10.9.0.0/24\n";
    let before = fake.state.lock().applied();
    let refused = send(&client, "POST", "import", csv).await;
    assert!(refused.text.contains("line 3: no site") && refused.text.contains("line 4: no site"));
    for (dry_run, counts, entries) in [(true, [3, 0], 0), (false, [3, 0], 1), (false, [0, 3], 1)] {
        let answer =
            send(&client, "POST", &format!("import?site=south&dry_run={dry_run}"), csv).await;
        assert_eq!(pick(&answer.json(), "created unchanged"), json!(counts));
        assert_eq!(fake.state.lock().applied(), before + entries);
    }
    let named = set(&client, json!({"site": "north", "prefix": "10.0.0.0/24", "vlan": 7})).await;
    assert_eq!(pick(&named.json(), "vlan zone blind_spot"), json!([7, "clinical", null]));
    assert_eq!(
        rows(&client, "devices?ip=10.0.0.2", "network zone").await,
        json!([["10.0.0.0/24", "clinical"]])
    );
    sweep(&fake);
    let page = client.fetch("/api/v1/networks?blind_spot=true&limit=1").await.json();
    assert_eq!(page["data"][0]["prefix"], "10.9.0.0/24");
    let next =
        format!("networks?blind_spot=true&cursor={}", page["page"]["next"].as_str().unwrap());
    assert_eq!(rows(&client, &next, "prefix").await, json!([["fd00::/64"]]));
    for status in [204, 404] {
        assert_eq!(send(&client, "DELETE", "south/fd00::/64", "").await.status, status);
    }
}

#[tokio::test]
async fn a_site_scoped_caller_changes_only_its_own_private_networks() {
    let (whole, _) = Client::of(fake());
    let csv = "site,prefix,shared\nnorth,10.1.0.0/24\nsouth,10.2.0.0/24,yes\nsouth,192.0.2.0/24";
    assert_eq!(send(&whole, "POST", "import", csv).await.status, 200);
    let client = whole.granted("network-engineer", &json!({"sites": ["south"]})).await;
    assert_eq!(rows(&client, "networks", "site").await, json!([["south"], ["south"]]));
    for (site, prefix, status) in [
        ("north", "10.1.0.0/24", 404),
        ("south", "10.2.0.0/24", 403),
        ("south", "192.0.2.0/24", 403),
    ] {
        let body = json!({"site": site, "prefix": prefix, "shared": false, "name": "x"});
        assert_eq!(set(&client, body).await.status, status);
        assert_eq!(send(&client, "DELETE", &format!("{site}/{prefix}"), "").await.status, status);
    }
    for (row, status) in
        [("10.2.0.0/24,no", 403), ("10.3.0.0/24,yes", 403), ("10.3.0.0/24,no", 200)]
    {
        assert_eq!(
            send(&client, "POST", "import", &format!("prefix,shared\n{row}")).await.status,
            status
        );
    }
    assert_eq!(send(&client, "DELETE", "south/10.3.0.0/24", "").await.status, 204);
    assert_eq!(
        pick(&client.fetch("/api/v1/totals").await.json(), "devices findings_open"),
        json!([1, 1])
    );
    let other = whole.granted("admin", &json!({"tenant": "other"})).await;
    assert_eq!(rows(&other, "networks", "site").await, json!([]));
}

#[tokio::test]
async fn changes_wait_for_the_upgrade_and_external_rows_then_count_nowhere() {
    let mut events = [[10, 0, 0, 1], [192, 0, 2, 1]].map(|ip| from_ip(says(ONE, 1, &[]), ip));
    events[1].device.mac = None;
    let (client, fake) = Client::of(node(1, &events));
    for answer in [
        set(&client, json!({"site": "north", "prefix": "10.0.0.0/24"})).await,
        send(&client, "DELETE", "north/10.0.0.0/24", "").await,
        send(&client, "POST", "import?dry_run=true", "prefix").await,
        send(&client, "POST", "addresses/import", "ip,mac").await,
    ] {
        assert!(answer.status == 409 && answer.text.contains("cluster upgrade"), "{}", answer.text);
    }
    assert_eq!(client.post("/api/v1/cluster/upgrade", "{}").await.status, 200);
    sweep(&fake);
    assert_eq!(rows(&client, "devices", "external").await, json!([[true], [false]]));
    let external = rows(&client, "devices?external=true", "id").await;
    let detail =
        client.fetch(&format!("/api/v1/devices/{}", external[0][0].as_str().unwrap())).await;
    assert_eq!(
        pick(&detail.json(), "external services_dropped sites_dropped"),
        json!([true, 0, 0])
    );
    assert_eq!(rows(&client, "devices/reconciliation", "kind").await, json!([["unlisted"]]));
    assert_eq!(rows(&client, "sites", "devices").await, json!([[1]]));
    assert_eq!(client.fetch("/api/v1/totals").await.json()["devices"], 1);
}

#[tokio::test]
async fn a_merged_device_counts_once_and_stands_for_its_members() {
    let (client, fake) = Client::of(fake());
    let ids = rows(&client, "devices", "id").await;
    let merge = json!({"device": ids[1][0], "parts": [ids[0][0], ids[2][0]], "reason": "x"});
    assert_eq!(client.post("/api/v1/devices/merge", &merge.to_string()).await.status, 200);
    assert_eq!(rows(&client, "sites", "devices").await, json!([[3], [1]]));
    assert_eq!(client.fetch("/api/v1/totals").await.json()["devices"], 4);
    assert_eq!(fake.state.lock().device_count(), 4);
    let until = fake.state.lock().at().plus(std::time::Duration::from_hours(1)).to_rfc3339_millis();
    let suppress = json!({"device": ids[1][0], "reason": "x", "until": until});
    let answer = client.post("/api/v1/suppressions", &suppress.to_string()).await;
    assert_eq!(
        rows(&client, "findings", "devices status").await,
        json!([[ids[1], "suppressed"]]),
        "{}",
        answer.text
    );
}

#[tokio::test]
async fn an_arp_table_gives_a_routed_host_its_mac_once() {
    let routed = |ip| Event {
        attributes: says(ROUTER, 1, &["ip.hops=1"]).attributes,
        ..from_ip(sighting(ROUTER, 1), ip)
    };
    let (client, fake) = Client::of(node(2, &[[10, 1, 0, 5], [10, 1, 0, 6]].map(routed)));
    for counts in [[1, 0], [0, 1]] {
        let before = fake.state.lock().applied();
        let answer = send(
            &client,
            "POST",
            "addresses/import",
            &format!("ip,mac\n10.1.0.5,{ONE}\n10.1.0.6,{ROUTER}"),
        )
        .await;
        assert_eq!(pick(&answer.json(), "bound unchanged"), json!(counts));
        assert!(answer.text.contains("proxy ARP"), "{}", answer.text);
        assert_eq!(fake.state.lock().applied() > before, counts[0] > 0);
    }
    assert_eq!(rows(&client, "devices?ip=10.1.0.5", "macs").await, json!([[[ONE]]]));
    assert_eq!(rows(&client, "devices?ip=10.1.0.6", "macs").await, json!([[[]]]));
}

#[tokio::test]
async fn flows_name_external_peers_and_go_to_the_holder_at_their_time() {
    let ack = |client: &str, seconds| {
        says(
            ROUTER,
            seconds,
            &[
                "dhcp.message_type=ack",
                "dhcp.your_ip=10.1.0.5",
                &format!("dhcp.client_mac={client}"),
            ],
        )
    };
    let flow = |from, to: &str, seconds, what: &[&str]| {
        let peer = Some(Peer { ip: to.parse().ok(), ..Peer::default() });
        Event { kind: EventKind::Flow, peer, ..from_ip(says(ROUTER, seconds, what), from) }
    };
    let (client, fake) = Client::of(node(
        2,
        &[
            ack(ONE, 1),
            flow([192, 0, 2, 1], "10.1.0.5", 10, &[]),
            ack(TWO, 5_000),
            flow([10, 2, 0, 1], "10.1.0.5", 5_010, &[]),
            flow([10, 2, 0, 1], "192.0.2.9", 5_020, &["peer.name=updates.example"]),
        ],
    ));
    let [one, two] = [ONE, TWO].map(|mac| {
        fake.state.lock().devices_by_mac(&tenant(), mac.parse().unwrap())[0].id.to_string()
    });
    assert_eq!(
        rows(&client, &format!("flows?device={one}"), "device peer external inbound_to").await,
        json!([[one, "192.0.2.1", true, "10.1.0.5"]])
    );
    assert_eq!(
        rows(&client, &format!("flows?device={two}"), "peer external").await,
        json!([["10.1.0.5", false]])
    );
    assert_eq!(
        rows(&client, "flows", "peer_name external").await[1],
        json!(["updates.example", true])
    );
    set(&client, json!({"site": "north", "prefix": "192.0.2.0/24"})).await;
    assert_eq!(
        rows(&client, "flows", "external flows").await,
        json!([[false, 1], [false, 1], [false, 1]])
    );
}

#[tokio::test]
async fn a_policy_treats_a_configured_public_network_as_inside() {
    let (client, _) = Client::of(fake());
    set(&client, json!({"site": "north", "prefix": "23.1.0.0/24"})).await;
    for (peer, outside) in [("23.1.0.5/32", false), ("23.2.0.5/32", true)] {
        let matches = json!({"ipv4": {"destination-ipv4-network": peer}});
        let rule = json!({"matches": matches, "actions": {"forwarding": "accept"}});
        let mud = json!({"ietf-access-control-list:acls": {"acl": [{"aces": {"ace": [rule]}}]}});
        let request = Request::put("/api/v1/policies/x").header("content-type", "application/json");
        let body = Body::from(json!({"class": "ventilator", "mud": mud}).to_string());
        let policy = client.send(request.body(body).unwrap()).await.json();
        assert_eq!(policy["allowed"][0]["outside"], outside);
    }
}
