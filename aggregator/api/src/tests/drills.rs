//! Drills: timing, privacy, and their separation from real data.

use serde_json::{Value, json};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::audit::AuditEntry;
use wardmesh_domain::state::detection::changes::Change;
use wardmesh_domain::state::resources::drills::PARTICIPANT_DRILLS_MAX;

use super::fake::{Answer, Client, fake};

async fn start(client: &Client, exercise: &str) -> Value {
    let answer = client.post("/api/v1/drills", &json!({"exercise": exercise}).to_string()).await;
    assert_eq!(answer.status, 201, "{}", answer.text);
    answer.json()
}

async fn choose(client: &Client, drill: &Value, step: u64, choice: &str) -> Answer {
    let body = json!({"step": step, "choice": choice}).to_string();
    client.post(&format!("/api/v1/drills/{}/answers", drill["id"]), &body).await
}

#[tokio::test]
async fn a_site_viewer_gets_times_and_explanations_only_at_the_end() {
    let (admin, node) = Client::of(fake());
    let viewer = admin.granted("viewer", &json!({"sites": ["south"]})).await;
    let mut drill = start(&viewer, "ransomware").await;
    assert!(drill["step"]["evidence"][0]["title"].as_str().unwrap().starts_with("[DRILL] "));
    for (step, choice) in (1..).zip(["b", "a", "d", "a", "c", "c"]) {
        assert!(!drill.to_string().contains("\"rating\"") && drill["result"].is_null(), "{drill}");
        node.advance(step * 10);
        drill = choose(&viewer, &drill, step, choice).await.json();
    }
    let totals =
        json!({"seconds": 210, "target_seconds": 480, "best_choices": 4, "unsafe_choices": 1});
    assert_eq!(
        (&drill["result"], &drill["step"], &drill["drill"]),
        (&totals, &Value::Null, &json!(true))
    );
    let second = &drill["debrief"]["decisions"][1];
    assert_eq!((&second["seconds"], &second["chosen"]["rating"]), (&json!(20), &json!("unsafe")));
    assert!(second["chosen"]["explanation"].as_str().unwrap().contains("scan"));
}

#[tokio::test]
async fn an_answer_can_be_repeated_but_not_changed_or_skipped() {
    let (client, _) = Client::of(fake());
    let drill = start(&client, "vendor-access").await;
    let first = choose(&client, &drill, 1, "a").await.json();
    for (step, choice, error) in [
        (1, "b", "step 1 is already answered"),
        (3, "a", "answer step 2 first"),
        (0, "a", "from 1 to 5"),
        (6, "a", "from 1 to 5"),
        (2, "e", "one of a, b, c, d"),
    ] {
        let answer = choose(&client, &drill, step, choice).await;
        assert!(answer.status >= 400 && answer.text.contains(error), "{}", answer.text);
    }
    assert_eq!(choose(&client, &drill, 1, "a").await.json(), first);
}

#[tokio::test]
async fn a_drill_is_private_to_its_participant_and_their_overseers() {
    let (admin, _) = Client::of(fake());
    let nurse = admin.granted("viewer", &json!({"name": "ward", "sites": ["south"]})).await;
    let drill = start(&nurse, "pump-advisory").await;
    for (role, scope, read, write) in [
        ("analyst", json!({}), 404, 404),
        ("admin", json!({"sites": ["north"]}), 404, 404),
        ("admin", json!({"tenant": "other", "name": "ward"}), 404, 404),
        ("auditor", json!({"sites": ["south"]}), 200, 403),
    ] {
        let other = admin.granted(role, &scope).await;
        assert_eq!(other.fetch(&format!("/api/v1/drills/{}", drill["id"])).await.status, read);
        assert_eq!(other.fetch("/api/v1/drills").await.text.contains("pump"), read == 200);
        assert_eq!(choose(&other, &drill, 1, "a").await.status, write, "{role} {scope}");
    }
    for _ in 0..PARTICIPANT_DRILLS_MAX + 2 {
        start(&admin, "ransomware").await;
    }
    let kept = admin.fetch("/api/v1/drills?limit=1000").await.json();
    assert_eq!(kept["data"][PARTICIPANT_DRILLS_MAX]["id"], drill["id"]);
}

#[tokio::test]
async fn drills_change_no_real_data_and_feed_no_sink() {
    let (client, node) = Client::of(fake());
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", receiver.local_addr().unwrap());
    let sink = json!({"name": "siem", "type": "webhook", "url": url});
    let added = client.post("/api/v1/sinks", &sink.to_string()).await;
    assert!(added.status < 300, "{}", added.text);
    let real_data = async || {
        let mut lists = Vec::new();
        for list in super::scope::lists()
            .into_iter()
            .filter(|list| !["drills", "cluster/members"].contains(list))
        {
            lists.push(client.fetch(&format!("/api/v1/{list}")).await.json()["data"].take());
        }
        // Sinks read the change feed and the audit log.
        let state = node.state.lock();
        (lists, Change::all(&state).count(), AuditEntry::all(&state).count())
    };
    let before = real_data().await;
    for exercise in wardmesh_detection::drills::all() {
        for choice in ["a", "b", "c", "d"] {
            let mut drill = start(&client, &exercise.name).await;
            while let Some(step) = drill["step"]["number"].as_u64() {
                drill = choose(&client, &drill, step, choice).await.json();
            }
            assert!(drill["debrief"].is_object(), "{drill}");
        }
    }
    assert_eq!(real_data().await, before);
}
