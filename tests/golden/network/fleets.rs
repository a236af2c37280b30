//! Equipment that never names itself: questions, answers, and protection before any answer. The results are model-labelled.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::{Value, json};
use wardmesh_common::event::Event;

use super::behaviours::play;
use super::cluster::{Cluster, Sensor};

mod answers;
mod invariants;
mod presumed;
mod probes;

fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/fleets").join(name)
}

fn events(name: &str) -> Vec<Event> {
    Sensor::Current.read(&file(&format!("{name}.pcap.gz")))
}

/// The same traffic on a port that no rule names.
fn anonymous(mut events: Vec<Event>) -> Vec<Event> {
    for event in &mut events {
        let ports = event.peer.iter_mut().map(|peer| &mut peer.port);
        for port in ports.chain(event.service.iter_mut().map(|service| &mut service.port)) {
            *port = port.map(|port| if port == 3_613 { 7_410 } else { port });
        }
        for value in event.attributes.iter_mut().flat_map(|one| &mut one.values) {
            *value = value.replace("tcp/3613", "tcp/7410");
        }
    }
    events
}

/// A cluster that has learned some traffic with these zones.
fn learned(zones: &[(&str, &str)], events: &[Event]) -> Cluster {
    let mut cluster = Cluster::new();
    let sensor = cluster.add_sensor("a");
    zones.iter().for_each(|(prefix, zone)| cluster.set_zone(prefix, zone));
    cluster.ingest(sensor, events);
    cluster.offline.end_learning();
    cluster.offline.follow_behaviours().unwrap();
    cluster
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

impl Cluster {
    fn set_zone(&self, prefix: &str, zone: &str) {
        self.post("networks", &json!({"site": "a", "prefix": prefix, "zone": zone}));
    }

    fn fleet_questions(&self) -> Vec<Value> {
        self.list("questions?kind=look-alikes&limit=1000")
    }

    /// Answers a question as the console and the command line do. Returns the status and the body.
    fn answer_fleet(&self, question: &Value, answer: &str) -> (u16, Value) {
        let body = wardmesh_console::answers::bodies(question, &[answer], &[]).unwrap().remove(0);
        let (status, body) = self.request_as(None, "POST look-alikes", &body);
        (status, serde_json::from_str(&body).unwrap())
    }

    fn undo_fleet_answer(&self, id: &str) {
        assert_eq!(self.request_as(None, &format!("DELETE look-alikes/{id}"), &Value::Null).0, 204);
    }

    /// Answers the largest questions from their three units alone. Returns how many.
    fn answer_by_samples(&self, most: usize, class_of: impl Fn(&Value) -> String) -> usize {
        for given in 0..most {
            let Some(question) = self.list("questions?kind=look-alikes&limit=1").pop() else {
                return given;
            };
            let units = question["samples"].as_array().unwrap().iter();
            let classes = Vec::from_iter(
                units.map(|id| class_of(&self.get(&format!("devices/{}", text(id))))),
            );
            assert_eq!(classes.len(), 3, "{question}");
            let answer = if classes.iter().all(|class| *class == classes[0]) {
                &classes[0]
            } else {
                "mixed"
            };
            if self.answer_fleet(&question, answer).0 != 200 {
                assert_eq!(self.answer_fleet(&question, "ignore").0, 200, "{question}");
            }
        }
        most
    }

    /// The class of each device, by its MAC address.
    fn classes_by_mac(&self) -> BTreeMap<String, String> {
        let rows = self.inventory().0;
        rows.iter()
            .map(|row| (text(&row["macs"][0]).to_owned(), text(&row["class"]).to_owned()))
            .collect()
    }
}
