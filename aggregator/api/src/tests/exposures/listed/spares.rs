//! The class, labels and notes of a listed unit that no sensor has seen.

use super::*;

const SPARE: &str = "asset_tag,serial,manufacturer,model,firmware,location,site\n\
    S-1,14001231,Example Medical,Aerolo,2.0,Store,north\n";

#[tokio::test]
async fn a_spare_takes_the_class_on_which_its_models_other_units_agree() {
    let ward = Ward::empty();
    ward.import(file("remedy")).await;
    ward.table("cmms", SPARE).await;
    let class = async || {
        let own = ward.get("devices/S-1").await["class"].take();
        assert_eq!(ward.column("devices?seen=false&asset_tag=S-1", "class").await, json!([own]));
        own
    };
    assert_eq!(class().await, Value::Null);
    ward.see_anonymous(1, 0..1);
    ward.label(&mac(0), json!({"vendor": "Zenith", "model": "Aerolo", "class": "ventilator"}))
        .await;
    assert_eq!(class().await, Value::Null, "another vendor's namesake");
    ward.label(&mac(0), json!({"vendor": null})).await;
    assert_eq!(class().await, "ventilator");
    assert_eq!(
        ward.tags("seen=false&category=medical&vital=true&exposed=yes").await,
        json!(["S-1"])
    );
    ward.table("other", "asset_tag,model,class\nS-2,Aerolo,infusion-pump\n").await;
    assert_eq!(class().await, Value::Null, "the others differ");
    ward.label(&mac(0), json!({"model": null})).await;
    assert_eq!(class().await, "infusion-pump");
}

#[tokio::test]
async fn labels_and_notes_outlast_imports_and_follow_a_spare_to_its_device() {
    let ward = Ward::empty();
    ward.table("b", SPARE).await;
    let id = ward.id("S-1").await;
    let north = ward.scoped("north").await;
    let labelled = north.label(&id, json!({"location": "Room 12", "owner": "biomed"})).await;
    assert_eq!(labelled["location"], "Room 12");
    let note = json!({"note": "New battery", "add_tags": ["spare"]});
    assert_eq!(
        north.post("devices/S-1/annotations", note).await["notes"][0]["text"],
        "New battery"
    );
    let is_kept = async |case: &str| {
        let unit = ward.get("devices/S-1").await;
        assert_eq!(
            json!([unit["location"], unit["tags"]]),
            json!(["Room 12", ["spare"]]),
            "{case}"
        );
        let notes = unit["notes"].as_array().unwrap();
        assert!(
            notes.len() == 1 && notes[0]["text"].as_str().unwrap().starts_with("New battery"),
            "{case}"
        );
        assert_eq!(
            ward.tags("seen=any&tag=spare&location=Room+12").await,
            json!(["S-1"]),
            "{case}"
        );
    };
    is_kept("entered").await;
    assert!(ward.page(&format!("/devices/{id}")).await.contains("New battery"));
    let form = ward.page(&format!("/devices/{id}?tab=labels")).await;
    assert!(form.contains("Room 12") && !form.contains("was_serial"));
    ward.table("b", &SPARE.replace("Store", "Cellar")).await;
    is_kept("imported again").await;
    ward.table("a", SPARE).await;
    ward.send("DELETE", "devices/lists/b", "").await;
    is_kept("under another ID").await;
    ward.see("14001231", Some(1));
    for _ in 0..2 {
        ward.follow_up().await;
        is_kept("joined").await;
    }
    assert_eq!(ward.label("S-1", json!({"location": null})).await["location"], "Store");
}

#[tokio::test]
async fn a_spares_labels_are_checked_like_a_devices() {
    let ward = Ward::empty();
    ward.table("cmms", SPARE).await;
    let room = json!({"location": "Room 12"});
    let version = format!("\"{}\"", ward.get("devices/S-1").await["revision"]);
    assert_eq!(ward.patch("S-1", &version, room.clone()).await.status, 200);
    ward.patch("S-1", &version, room.clone()).await.is_problem(412, "stale");
    ward.scoped("south").await.patch("S-1", "*", room).await.is_problem(404, "not-found");
    for wrong in [json!({"serial": "1"}), json!({"asset_tag": "1"}), json!({"category": "it"})] {
        ward.patch("S-1", "*", wrong).await.is_problem(400, "invalid-body");
    }
    assert_eq!(ward.label("S-1", json!({"location": null})).await["location"], "Store");
    let id =
        ward.post("devices/S-1/annotations", json!({"note": "x"})).await["notes"][0]["id"].take();
    let removal = json!({"remove_note": id});
    assert_eq!(ward.post("devices/S-1/annotations", &removal).await["notes"], json!([]));
    assert_eq!(ward.send("POST", "devices/S-1/annotations", removal).await.status, 409);
    ward.label("S-1", json!({"lifecycle": "retired"})).await;
    assert_eq!(ward.figure("devices").await, json!([0, 0]));
}
