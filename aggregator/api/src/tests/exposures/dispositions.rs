//! Dispositions, listed equipment and site scope.

use wardmesh_domain::state::testkit::sighting;

use super::*;

const LIST: &str =
    "Asset Tag,Manufacturer,Model,Firmware\nCE-1,Example Medical Inc,AEROLO ventilator,2.0\n";

fn accept(more: Value) -> Value {
    let mut body =
        json!({"advisory": "EX-10", "model": "aerolo", "state": "accepted", "reason": "x"});
    body.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    body
}

#[tokio::test]
async fn a_model_disposition_covers_later_units_and_yields_to_their_own() {
    let ward = Ward::new();
    ward.import(file("remedy")).await;
    assert_eq!(
        ward.post("dispositions", accept(json!({"until": "2099-06-30"}))).await["devices"],
        2
    );
    ward.post("devices/import", LIST).await;
    assert_eq!(ward.states().await, json!(["accepted", "not_affected", "accepted"]));
    assert_eq!(
        ward.column("dispositions", "treatment").await[0]["until"].as_str().unwrap()[..13],
        *"2099-06-30T00"
    );
    for id in ward.column("exposures?state=accepted", "id").await.as_array().unwrap() {
        ward.send(
            "PATCH",
            &format!("exposures/{}", id.as_str().unwrap()),
            json!({"state": "fixed", "reason": "x"}),
        )
        .await;
    }
    ward.post("dispositions", accept(json!({}))).await;
    assert_eq!(ward.states().await, json!(["fixed", "not_affected", "fixed"]));
}

#[tokio::test]
async fn a_model_disposition_covers_only_its_selection() {
    let ward = Ward::new();
    ward.import(file("remedy")).await;
    ward.post("devices/import", LIST).await;
    for other in
        [json!({"model": "Aerolo Mini"}), json!({"vendor": "Acme"}), json!({"site": "south"})]
    {
        ward.send("POST", "dispositions", accept(other)).await.is_problem(404, "not-found");
    }
    ward.post("dispositions", accept(json!({"firmware": "2.4.1"}))).await;
    assert_eq!(ward.states().await, json!(["accepted", "not_affected", "affected"]));
    ward.post("dispositions", accept(json!({"firmware": "2.4.1", "state": null}))).await;
    assert_eq!(ward.states().await, json!(["affected", "not_affected", "affected"]));
}

#[tokio::test]
async fn a_site_sees_only_exposures_that_follow_from_its_own_data() {
    let ward = Ward::new();
    ward.change(|fleet| fleet.hear(&mut fleet.feed(2), &[sighting(OLD, 4_000)]));
    ward.import(file("remedy")).await;
    ward.post("devices/import?site=north", LIST).await;
    let (north, south) = (ward.scoped("north").await, ward.scoped("south").await);
    assert_eq!(north.send("POST", "dispositions", accept(json!({}))).await.status, 400);
    north.post("dispositions", accept(json!({"site": "north"}))).await;
    assert_eq!(north.column("exposures", "seen").await, json!([true, true, false]));
    assert_eq!(south.column("devices", "sites").await, json!([["south"]]));
    for list in ["exposures?limit=1", "exposures/matrix", "dispositions"] {
        let page = south.get(list).await;
        assert_eq!(json!([page["data"], page["page"]["next"]]), json!([[], null]), "{list}");
    }
    assert_eq!(south.get("advisories/EX-10").await["sites"], json!({}));
    south
        .send("POST", "dispositions", accept(json!({"site": "north", "state": null})))
        .await
        .is_problem(404, "not-found");
}
