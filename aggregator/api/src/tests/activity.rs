//! The activity list: titles, periods and site scope.

use std::time::Duration;

use serde_json::{Value, json};

use super::decisions::{devices, send};
use super::fake::{Client, fake};
use super::sessions::advance;

async fn listed(client: &Client, query: &str) -> Vec<Value> {
    let answer = client.fetch(&format!("/api/v1/activity?{query}")).await.json();
    let all = answer["data"].as_array().unwrap_or_else(|| panic!("{answer}")).iter();
    all.map(|one| json!([one["by"], one["action"], one["title"], one["note"]])).collect()
}

#[tokio::test]
async fn a_hand_over_has_titles_people_and_notes_within_the_readers_sites() {
    let (admin, node) = Client::of(fake());
    let night = admin.granted("analyst", &json!({"name": "night"})).await;
    let south = admin.granted("viewer", &json!({"sites": ["south"]})).await;
    let shared = devices(&south).await.remove(0);
    let far = devices(&admin).await.into_iter().find(|id| *id != shared).unwrap();
    let finding = admin.fetch("/api/v1/findings").await.json()["data"][0].clone();

    send(
        &night,
        "PATCH",
        &format!("/api/v1/devices/{shared}"),
        &json!({"name": "Pump 1", "reason": "tag read"}),
    )
    .await;
    advance(&node, Duration::from_hours(13));
    send(&night, "PATCH", &format!("/api/v1/devices/{far}"), &json!({"name": "Pump 2"})).await;
    let work = json!({"devices": [far], "title": "New key", "note": "from Monday"});
    assert_eq!(night.post("/api/v1/work-items", &work.to_string()).await.status, 201);
    let triage = json!({"ids": [finding["id"]], "status": "resolved", "note": "lent to north"});
    night.post("/api/v1/findings/triage", &triage.to_string()).await;

    let all = [
        json!(["night", "Resolved", "Pump 1 moved between sites", "lent to north"]),
        json!(["night", "Created work", "New key", "from Monday"]),
        json!(["night", "Labelled", "Pump 2", null]),
        json!(["night", "Labelled", "Pump 1", "tag read"]),
    ];
    assert_eq!(listed(&night, "by=night").await, all);
    assert_eq!(listed(&night, "since=-12h").await, all[..3]);
    assert_eq!(listed(&night, "until=-12h&by=night").await, all[3..]);
    assert_eq!(listed(&south, "by=night").await, all[3..]);
    assert_eq!(listed(&south, "by=host").await, [Value::Null; 0], "no token is listed");

    let latest = async || night.fetch("/api/v1/activity?limit=1").await.json()["data"][0].clone();
    assert_eq!(
        night.post(&format!("/api/v1/changes/{}/undo", latest().await["change"]), "").await.status,
        200
    );
    assert_eq!(
        json!([latest().await["action"], latest().await["title"]]),
        json!(["Undid a change", "Resolved 1 finding"])
    );
}

#[tokio::test]
async fn an_import_names_its_list() {
    let (admin, _) = Client::of(fake());
    for (query, title) in [
        ("site=south", "Equipment list at south"),
        ("site=south&list=pumps", "Equipment list pumps at south"),
        ("list=pumps", "Equipment list pumps"),
    ] {
        let path = format!("devices/import?{query}");
        super::imports::send(&admin, "POST", &path, "asset_tag,model\nCE-1,Pump\n").await;
        assert_eq!(listed(&admin, "").await[0][2], title);
    }
}
