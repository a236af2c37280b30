//! Exposures from import to list, for two ventilators with software 2.4.1 and 3.1.0.

mod csaf;
mod dispositions;
mod listed;
mod products;

use std::sync::Arc;

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use wardmesh_domain::state::testkit::{Fleet, says};
use wardmesh_inventory::testkit::{apply_and_classify, fleet_at};

use super::fake::{Answer, Client, Fake, fake};

const OLD: &str = "00:1b:21:a0:00:04";
const NEW: &str = "00:1b:21:a0:00:05";

fn file(name: &str) -> String {
    std::fs::read_to_string(format!(
        "{}/../golden/advisories/{name}.json",
        env!("CARGO_MANIFEST_DIR")
    ))
    .unwrap()
}

fn document(name: &str) -> Value {
    serde_json::from_str(&file(name)).unwrap()
}

struct Ward(Client, Arc<Fake>);

impl Ward {
    fn new() -> Self {
        let mut fleet = fleet_at(&["north", "south"]);
        let ventilators = [(OLD, "hl7.software=2.4.1"), (NEW, "hl7.software=3.1.0")];
        let events = ventilators.map(|(mac, version)| {
            says(mac, 1, &["hl7.manufacturer=Example Medical", "hl7.model=Aerolo", version])
        });
        fleet.hear(&mut fleet.feed(1), &events);
        let (client, fake) = Client::of(Fake { state: fleet.state.into(), ..fake() });
        Self(client, fake)
    }

    /// Changes the state directly, a day later, and reloads it from a snapshot.
    fn change(&self, change: impl FnOnce(&mut Fleet)) {
        let mut state = self.1.state.lock();
        let mut fleet = Fleet {
            step: apply_and_classify,
            now: state.at().plus(std::time::Duration::from_hours(24)),
            state: std::mem::take(&mut state),
        };
        change(&mut fleet);
        fleet.restart();
        *state = fleet.state;
    }

    async fn send(&self, method: &str, path: &str, body: impl ToString) -> Answer {
        let kind = if path.starts_with("devices/import") { "text/csv" } else { "application/json" };
        let request = Request::builder()
            .method(method)
            .uri(format!("/api/v1/{path}"))
            .header("content-type", kind);
        self.0.send(request.body(Body::from(body.to_string())).unwrap()).await
    }

    async fn post(&self, path: &str, body: impl ToString) -> Value {
        let answer = self.send("POST", path, body).await;
        assert_eq!(answer.status, 200, "{}", answer.text);
        answer.json()
    }

    async fn import(&self, document: impl ToString) -> Value {
        self.post("advisories/import", document).await
    }

    async fn get(&self, path: &str) -> Value {
        self.send("GET", path, "").await.json()
    }

    /// One member of each item of a list. Items without a MAC address come last.
    async fn column(&self, path: &str, member: &str) -> Value {
        let mut items = self.get(path).await["data"].as_array().unwrap().clone();
        items.sort_by_key(|item| item["mac"].to_string());
        items.iter().map(|item| item[member].clone()).collect()
    }

    async fn states(&self) -> Value {
        self.column("exposures", "state").await
    }

    async fn scoped(&self, site: &str) -> Self {
        Self(self.0.granted("admin", &json!({"sites": [site]})).await, Arc::clone(&self.1))
    }
}
