//! Lists that differ about firmware. The advisory affects the versions before 3.0.0.

use wardmesh_domain::state::Stored;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::detection::work::{Progress, Tracked, Unit, WorkItem};
use wardmesh_domain::state::intents::Intent;

use super::*;

/// Two units with serial numbers and a model, but without MAC addresses.
fn cmms(version: &str) -> String {
    let rows =
        (0..2).map(|at| format!("V-{at},SN70000{at},Example Medical,Aerolo,{version},Store\n"));
    "asset_tag,serial,manufacturer,model,firmware,location\n".to_owned() + &rows.collect::<String>()
}

/// The export of their server, which joins them to devices.
fn server(version: &str) -> String {
    let rows = (0..2).map(|at| format!("SN70000{at},{},{version}\n", mac(at)));
    "serial,mac,firmware\n".to_owned() + &rows.collect::<String>()
}

impl Ward {
    async fn advised() -> Self {
        let ward = Self::empty();
        ward.import(file("remedy")).await;
        ward
    }

    /// Both units are seen, and the server's list is the newer one.
    async fn disputed(in_cmms: &str, on_server: &str) -> Self {
        let ward = Self::advised().await;
        ward.see_anonymous(1, 0..2);
        ward.table("cmms", &cmms(in_cmms)).await;
        ward.table("server", &server(on_server)).await;
        ward.join();
        ward
    }

    /// Checks both units, in the inventory and one by one.
    async fn has(&self, version: &str, state: &str, questions: usize, case: &str) {
        let versions = self.column("devices?seen=any", "firmware").await;
        assert_eq!(versions, json!([version, version]), "{case}");
        let query = format!("exposures?state={state}");
        assert_eq!(self.column(&query, "state").await, json!([state, state]), "{case}");
        assert_eq!(self.column("devices/V-0/exposures", "state").await, json!([state]), "{case}");
        let open = self.get("questions?kind=conflict").await;
        assert_eq!(open["data"].as_array().unwrap().len(), questions, "{case}");
    }

    async fn confirm(&self, list: &str) -> Answer {
        self.1.advance(60);
        let body = json!({"vendor": "Example Medical", "model": "Aerolo", "list": list});
        self.send("POST", "models/firmware-list", body).await
    }
}

#[tokio::test]
async fn the_newer_list_decides_in_any_order_of_joining() {
    for (older, newer, state) in [("3.1.0", "2.0", "affected"), ("2.0", "3.1.0", "likely")] {
        let orders = [
            [("cmms", cmms(older)), ("server", server(newer))],
            [("server", server(older)), ("cmms", cmms(newer))],
        ];
        // The sensor sees the units before the first import, before the second, after both, or never.
        for (lists, seen_at) in orders.iter().flat_map(|lists| (0..4).map(move |at| (lists, at))) {
            let ward = Ward::advised().await;
            for step in 0..3 {
                if step == seen_at {
                    ward.see_anonymous(1, 0..2);
                    ward.join();
                }
                if let Some((name, table)) = lists.get(step) {
                    ward.table(name, table).await;
                    ward.join();
                }
            }
            let case = format!("{newer} in {}, seen at {seen_at}", lists[1].0);
            ward.has(newer, state, 1, &case).await;
        }
    }
}

#[tokio::test]
async fn another_changed_cell_does_not_make_a_version_newer() {
    let ward = Ward::advised().await;
    ward.table("cmms", &cmms("3.1.0")).await;
    ward.table("server", &server("2.0")).await;
    ward.table("cmms", &cmms("3.1.0").replacen("Store", "Ward 4", 1)).await;
    ward.has("2.0", "affected", 1, "listed").await;
    ward.see_anonymous(1, 0..2);
    ward.join();
    ward.has("2.0", "affected", 1, "joined").await;
    ward.table("cmms", &cmms("3.1.0").replace("Store", "Ward 5")).await;
    ward.has("2.0", "affected", 1, "imported again").await;
}

#[tokio::test]
async fn one_answer_settles_a_model_and_pins_no_version() {
    let ward = Ward::disputed("2.0", "3.1.0").await;
    let reason = ward.column("exposures?device=V-0", "reason").await.to_string();
    assert!(reason.contains("the list 'server' has 3.1.0, the list 'cmms' has 2.0"), "{reason}");
    let question = ward.get("questions?kind=conflict").await["data"][0].take();
    let offered = json!([question["proposed"], question["alternatives"], question["devices"]]);
    assert_eq!(offered, json!(["server", ["cmms"], 2]));
    let form =
        ward.page(&format!("/coverage/questions/{}", question["id"].as_str().unwrap())).await;
    assert!(form.contains("right firmware for Example Medical Aerolo"));
    ward.confirm("spares").await.is_problem(400, "invalid-body");
    assert_eq!(ward.scoped("north").await.confirm("server").await.status, 403);

    for body in wardmesh_console::answers::bodies(&question, &["server"], &[]).unwrap() {
        let path = &question["write"]["path"].as_str().unwrap()[1..];
        assert_eq!(ward.send("POST", path, body).await.status, 204);
    }
    ward.has("3.1.0", "not_affected", 0, "answered").await;
    ward.table("server", &server("2.5")).await;
    ward.has("2.5", "affected", 0, "the confirmed list changes").await;
    ward.table("cmms", &cmms("3.2.0")).await;
    ward.has("3.2.0", "likely", 1, "the other list changes").await;
    ward.confirm("server").await;
    ward.has("2.5", "affected", 0, "the older list is right").await;
    ward.confirm("cmms").await;
    ward.has("3.2.0", "not_affected", 0, "the answer is corrected").await;
}

#[tokio::test]
async fn a_label_outranks_both_lists() {
    let ward = Ward::disputed("2.0", "3.1.0").await;
    for name in ["V-0", "V-1"] {
        ward.label(name, json!({"firmware": "3.3.0"})).await;
    }
    ward.has("3.3.0", "not_affected", 0, "labelled").await;
}

/// Release 0.5.0 stored the version of the row that joined last, and finished the work by it.
#[tokio::test]
async fn correcting_stored_labels_reopens_no_work() {
    let ward = Ward::advised().await;
    ward.see_anonymous(1, 0..2);
    let third = "V-2,SN700002,Example Medical,Aerolo,2.0,Store\n";
    ward.table("cmms", &(cmms("3.1.0") + third)).await;
    ward.table("server", &server("2.0")).await;
    ward.change(|fleet| {
        let mut joins = join::actions(|| &fleet.state);
        joins.retain(|action| !matches!(action, Action::Decide(one) if matches!(one.intent, Intent::Label(_))));
        for action in joins {
            fleet.apply(action);
        }
    });
    assert_eq!(ward.column("devices", "firmware").await, json!(["3.1.0", "3.1.0"]));
    ward.send("POST", "work-items", json!({"advisory": "EX-10", "due": "9d"})).await;
    ward.change(|fleet| {
        let item = WorkItem::all(&fleet.state).next().unwrap();
        let done = item.units.iter().filter(|unit| unit.is_seen).map(|unit| Unit {
            progress: Progress::Done,
            reason: "A label or equipment list says 3.1.0. The device has not confirmed it"
                .to_owned(),
            version: "2.0".to_owned(),
            at: fleet.now,
            ..unit.clone()
        });
        let tracked = Tracked {
            number: item.number,
            revision: item.revision,
            units: done.collect(),
            untracked: 0,
        };
        fleet.decide(Intent::TrackWork(tracked));
    });
    ward.1.advance(60);
    assert_eq!(ward.progress().await, "V-0 done, V-1 done, V-2 open");
    assert_eq!(ward.column("devices", "firmware").await, json!(["2.0", "2.0"]));
    let applied = ward.1.state.lock().applied();
    assert_eq!(ward.progress().await, "V-0 done, V-1 done, V-2 open");
    assert_eq!(ward.1.state.lock().applied(), applied, "a second round changes nothing");
    ward.table("server", &server("2.1")).await;
    assert_eq!(ward.progress().await, "V-0 open, V-1 open, V-2 open");
}

#[tokio::test]
async fn a_unit_without_firmware_shows_the_versions_of_its_models_rows() {
    let ward = Ward::empty();
    ward.import(file("remedy").replace("<3.0.0", "vers:all/*")).await;
    ward.see_anonymous(1, 0..1);
    ward.label(&mac(0), json!({"vendor": "Example Medical", "model": "Aerolo"})).await;
    let state = async || ward.column(&format!("exposures?device={}", mac(0)), "state").await;
    assert_eq!(state().await, json!(["affected"]));
    let rows = "asset_tag,model,firmware,site\nA,Aerolo,9.02.01,\nB,AEROLO,8.00.01,north\nC,Aerolo,7.0,south\n";
    ward.table("cmms", rows).await;
    assert_eq!(state().await, json!(["likely"]));
    let device = ward.get(&format!("devices/{}", mac(0))).await;
    assert_eq!(device["firmware"], Value::Null);
    assert_eq!(device["firmware_note"], "firmware unknown; the list has 8.00.01 and 9.02.01");
    let page =
        ward.page(&format!("/devices/{}?tab=identity", device["id"].as_str().unwrap())).await;
    assert!(page.contains("Firmware unknown; the list has 8.00.01 and 9.02.01"));
    ward.send("DELETE", "devices/lists/cmms", "").await;
    assert_eq!(state().await, json!(["affected"]));
}
