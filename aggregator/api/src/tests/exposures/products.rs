//! SBOMs, VEX, recalls and imported product catalogues.

use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::packs::Pack;

use super::*;

const ATTACH: &str = "sboms/import?vendor=Example%20Medical&model=Aerolo&firmware=2.4.1";

fn sbom() -> Value {
    json!({"bomFormat": "CycloneDX", "components": [{"name": "parser", "version": "1.2", "bom-ref": "p"},
        {"name": "parser-tools", "version": "1.0"}]})
}

fn vex(cve: &str, state: &str, target: &str) -> Value {
    json!({"bomFormat": "CycloneDX", "vulnerabilities": [{"id": cve, "analysis": {"state": state}, "affects": [{"ref": target}]}]})
}

#[tokio::test]
async fn a_component_advisory_reaches_its_firmware_until_vex_clears_it() {
    let ward = Ward::new();
    ward.import(file("plain").replace("Example Medical", "Libraries").replace("Aerolo", "Parser"))
        .await;
    ward.post("devices/import", "Asset Tag,Manufacturer,Model\nCE-1,Example Medical,Aerolo\n")
        .await;
    let id = ward.post(ATTACH, sbom()).await["id"].clone();
    assert_eq!(ward.column("exposures", "mac").await, json!([OLD, null]));
    let stray = ward.post(ATTACH, vex("CVE-2099-0001", "not_affected", "other")).await;
    assert!(stray["warnings"][0].as_str().unwrap().contains("'other' clears nothing"));
    assert_eq!(ward.states().await, json!(["affected", "likely"]));
    ward.post(ATTACH, vex("CVE-2099-0001", "not_affected", "p")).await;
    ward.post(ATTACH, sbom()).await;
    ward.change(|_| {});
    assert_eq!(ward.states().await, json!(["not_affected", "likely"]));
    ward.post(ATTACH, vex("CVE-2099-0001", "exploitable", "p")).await;
    assert_eq!(ward.states().await, json!(["affected", "likely"]));
    ward.post(ATTACH, vex("CVE-2099-0002", "exploitable", "p")).await;
    assert_eq!(
        ward.column("exposures?advisory=CVE-2099-0002&state=affected", "advisory").await,
        json!(["VEX-CVE-2099-0002"])
    );
    assert_eq!(ward.scoped("south").await.column("sboms", "devices").await, json!([0]));
    ward.send("DELETE", &format!("sboms/{}", id.as_str().unwrap()), "").await;
    assert_eq!(ward.states().await, json!([]));
}

fn recalls() -> Value {
    json!({"results": [
        {"product_res_number": "Z-1", "recalling_firm": "Example Medical, Inc.", "product_description": "Aerolo ICU ventilator", "action": "Update."},
        {"recall_number": "Z-1", "recalling_firm": "Example Medical, Inc.", "product_description": "Aerolo ICU ventilator",
            "classification": "Class I", "status": "Ongoing", "recall_initiation_date": "20260105"},
        {"recall_number": "Z-2", "recalling_firm": "Acme", "product_description": "Aerolo", "status": "Terminated"},
        {"product_res_number": "Z-3"}]})
}

#[tokio::test]
async fn recalls_are_combined_and_matched_by_firm_and_product() {
    let ward = Ward::new();
    let reasons = ["record 4 Z-3: no recalling_firm or no product_description"];
    assert_eq!(
        ward.post("recalls/import", recalls()).await,
        json!({"imported": 3, "skipped": 1, "reasons": reasons})
    );
    ward.change(|_| {});
    assert_eq!(ward.column("recalls", "devices").await, json!([2, 0]));
    assert_eq!(ward.column("recalls?open=false", "id").await, json!(["Z-2"]));
    let one = ward.get("recalls/Z-1").await;
    assert_eq!(
        json!([one["class"], one["action"], one["initiated_on"]]),
        json!([1, "Update.", "2026-01-05"])
    );
    assert_eq!(ward.column("recalls/Z-1/devices", "mac").await, json!([OLD, NEW]));
    assert_eq!(ward.scoped("south").await.column("recalls/Z-1/devices", "mac").await, json!([]));
}

#[tokio::test]
async fn an_imported_pack_teaches_a_part_number() {
    let ward = Ward::new();
    ward.import(file("plain").replace("Aerolo", "PN-4711")).await;
    assert_eq!(ward.states().await, json!([]));
    let pack = "version = 2\n[[product]]\nvendor = 'Example Medical'\nname = 'Aerolo'\nclass = 'ventilator'\n\
        source = 'manual'\nsynonyms.PN-4711 = 'Aerolo'";
    ward.change(|fleet| {
        drop(fleet.decide(Intent::ImportPack(Pack::new("own".into(), pack.into()).unwrap())))
    });
    assert_eq!(ward.states().await, json!(["affected", "not_affected"]));
}

#[tokio::test]
async fn a_listed_version_never_clears_a_device_that_reports_an_affected_one() {
    for (model, has_conflict) in [("AEROLO ventilator", true), ("Sigma Spectrum", false)] {
        let ward = Ward::new();
        ward.import(file("plain")).await;
        ward.post("devices/import", format!("MAC Address,Model,Firmware\n{OLD},{model},8.0.1\n"))
            .await;
        let exposure = &ward.0.fetch("/api/v1/exposures").await.json()["data"][0];
        assert_eq!(exposure["state"], "affected", "{model}");
        let claims = exposure["installed"]["conflict"].to_string();
        assert_eq!(
            claims.contains("8.0.1") && claims.contains("people.inventory"),
            has_conflict,
            "{exposure}"
        );
    }
}

/// A ward with an advisory about BD's Alaris 8015, and a list of unseen equipment at version 2.4.1.
async fn alaris(products: &[&str]) -> Ward {
    let ward = Ward::new();
    ward.import(
        file("plain")
            .replace("Example Medical", "BD")
            .replace("Aerolo", "Alaris PC Unit Model 8015"),
    )
    .await;
    let rows: Vec<_> = products
        .iter()
        .enumerate()
        .map(|(tag, product)| format!("CE-{tag},{product},2.4.1"))
        .collect();
    ward.post("devices/import", format!("Tag,Manufacturer,Model,Firmware\n{}", rows.join("\n")))
        .await;
    ward
}

#[tokio::test]
async fn a_brand_or_seller_in_the_vendor_column_still_matches() {
    for (product, states) in [
        ("Alaris,8015", json!(["affected"])),
        ("Example Leasing,Alaris 8015", json!(["unknown"])),
        ("Example Leasing,8015", json!([])),
        ("Philips,Alaris 8015", json!([])),
    ] {
        assert_eq!(alaris(&[product]).await.states().await, states, "{product}");
    }
}

#[tokio::test]
async fn unseen_equipment_is_filtered_by_its_catalogued_class() {
    let ward = alaris(&["BD,8015"]).await;
    assert_eq!(ward.column("risks?class=infusion-pump", "seen").await, json!([false]));
    assert_eq!(ward.column("risks?seen=false", "seen").await, json!([false]));
    assert_eq!(ward.column("risks?seen=true&class=infusion-pump", "seen").await, json!([]));
}

#[tokio::test]
async fn spellings_of_one_model_share_a_remedy() {
    let ward = alaris(&["BD,8015", "CareFusion,Alaris 8015", "BD,ALARIS 8015 PCU"]).await;
    let actions = ward.column("risks/actions?class=infusion-pump", "action").await;
    let action = "Ask the vendor about a fix for EX-01 in Alaris PC Unit 8015 on 3 infusion-pump devices, and restrict access";
    assert_eq!(actions, json!([action]));
}
