//! Product trees, statuses, revisions and publishers.

use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::testkit::tenant;
use wardmesh_domain::state::vulnerabilities::advisories::{AdvisedProduct, Notice};

use super::*;

/// `plain.json` with these versions of the product, each its own product ID.
fn with_versions(versions: &[&str], vulnerabilities: Value) -> Value {
    let mut document = document("plain");
    let branches = versions.iter().map(|name| json!({"category": "product_version", "name": name, "product": {"name": name, "product_id": name}}));
    document["product_tree"]["branches"][0]["branches"][0]["branches"] = branches.collect();
    document["vulnerabilities"] = vulnerabilities;
    document
}

#[tokio::test]
async fn every_form_of_one_advisory_gives_one_result() {
    let names = "plain family no-vendor-branch firmware-on-hardware csaf-2.1 range-in-words range-without-bar byte-order-mark";
    let mut paths = document("firmware-on-hardware");
    paths["product_tree"].as_object_mut().unwrap().remove("relationships");
    paths["product_tree"]["product_paths"] = json!([{"beginning_product_reference": "FW",
        "subpaths": [{"next_product_reference": "HW"}], "full_product_name": {"name": "x", "product_id": "P1"}}]);
    let mut flat = document("plain");
    flat["document"]["publisher"] = json!({"category": "coordinator", "name": "CERT"});
    flat["product_tree"] = json!({"full_product_names": [{"name": "Example Medical Aerolo before 3.0.0", "product_id": "P1"}]});
    for text in names.split(' ').map(file).chain([paths.to_string(), flat.to_string()]) {
        let ward = Ward::new();
        ward.import(&text).await;
        assert_eq!(ward.states().await, json!(["affected", "not_affected"]), "{text}");
    }
}

#[tokio::test]
async fn rows_of_the_first_reader_match_and_keep_dispositions_when_imported_again() {
    let (ward, text) = (Ward::new(), file("range-in-words"));
    let product = AdvisedProduct {
        vendor: "Example Medical".into(),
        name: "Aerolo".into(),
        versions: "All versions < V3.0.0".into(),
        understood: false,
    };
    let notice = Notice {
        id: "EX-06".into(),
        title: "Example advisory".into(),
        cves: vec!["CVE-2099-0001".into()],
        products: vec![product],
    };
    ward.change(|fleet| drop(fleet.apply(Action::Publish { tenant: tenant(), notice })));
    assert_eq!(ward.states().await, json!(["affected", "not_affected"]));
    let id = ward.column("exposures", "id").await[0].clone();
    ward.send(
        "PATCH",
        &format!("exposures/{}", id.as_str().unwrap()),
        json!({"state": "accepted", "reason": "x"}),
    )
    .await;
    ward.change(|fleet| drop(fleet.apply(Action::Tick)));
    ward.import(text).await;
    assert_eq!(ward.states().await, json!(["accepted", "not_affected"]));
}

#[tokio::test]
async fn older_revisions_and_other_publishers_replace_nothing() {
    let ward = Ward::new();
    ward.import(file("revision-2")).await;
    let skipped = "revision 1 of EX-02 is older than the stored revision 2, which stays";
    assert_eq!(ward.import(file("revision-1")).await["skipped"], skipped);
    let foreign =
        file("revision-1").replace("example.com", "example.org").replace("Aerolo", "Other");
    assert_eq!(ward.import(foreign).await["id"], "EX-02@example.org");
    assert_eq!(ward.states().await, json!(["affected", "not_affected"]));
    let mut tenth = document("revision-1");
    tenth["document"]["tracking"]["version"] = json!("10");
    ward.import(tenth).await;
    assert_eq!(ward.column("advisories", "revision").await, json!(["10", "1"]));
}

#[tokio::test]
async fn scores_and_remediations_reach_the_exposure() {
    let ward = Ward::new();
    ward.import(file("remedy")).await;
    let advisory = ward.get("advisories/cve-2099-0001").await;
    assert_eq!(
        (&advisory["cvss"], &advisory["remediations"][0]["details"]),
        (&json!(9.8), &json!("Install service kit 12."))
    );
    let exposure = &ward.get("exposures").await["data"][0];
    assert_eq!(
        json!([exposure["cvss"], exposure["remedy"], exposure["fixed_version"]]),
        json!([9.8, "Install service kit 12.", "3.0.0"])
    );
    assert_eq!(ward.column("advisories?q=aerolo", "id").await, json!(["EX-10"]));
    assert_eq!(ward.column("advisories?q=alaris", "id").await, json!([]));
}

#[tokio::test]
async fn cves_and_scores_belong_to_products() {
    let ward = Ward::new();
    let vulnerability = |cve, product, score| {
        json!({"cve": cve, "product_status": {"known_affected": [product]},
        "remediations": [{"category": "vendor_fix", "details": "Update.", "product_ids": [product]}],
        "metrics": [{"products": [product], "content": {"cvss_v4": {"baseScore": score}}}]})
    };
    let both =
        json!([vulnerability("CVE-2099-1", "<3.0", 9.1), vulnerability("CVE-2099-2", "<4.0", 4.2)]);
    ward.import(with_versions(&["<3.0", "<4.0"], both)).await;
    assert_eq!(
        ward.column("exposures", "cves").await,
        json!([["CVE-2099-1", "CVE-2099-2"], ["CVE-2099-2"]])
    );
    assert_eq!(ward.column("exposures", "cvss").await, json!([9.1, 4.2]));
    assert_eq!(ward.column("exposures", "fixed_version").await, json!(["4.0", "4.0"]));
    assert_eq!(ward.column("exposures?advisory=CVE-2099-1", "mac").await, json!([OLD]));
}

#[tokio::test]
async fn statuses_decide_no_more_than_they_say() {
    let cases = [
        (
            ["*", "3.1.0"],
            json!({"known_affected": ["*"], "fixed": ["3.1.0"]}),
            ["affected", "not_affected"],
        ),
        (
            ["2.0", "2.9"],
            json!({"first_affected": ["2.0"], "last_affected": ["2.9"]}),
            ["affected", "not_affected"],
        ),
        (
            ["2.4.1", "9.0"],
            json!({"first_affected": ["2.4.1"], "recommended": ["9.0"]}),
            ["affected", "unknown"],
        ),
        (["2.4.1", "3.1.0"], json!({"under_investigation": ["2.4.1"]}), ["unknown", "unknown"]),
    ];
    for (versions, status, expected) in cases {
        let ward = Ward::new();
        ward.import(with_versions(&versions, json!([{"product_status": status}]))).await;
        assert_eq!(ward.states().await, json!(expected), "{status}");
    }
}

#[tokio::test]
async fn the_range_of_a_part_clears_no_device() {
    let ward = Ward::new();
    ward.import(file("firmware-on-hardware").replace("Firmware", "Battery firmware")).await;
    assert_eq!(ward.states().await, json!(["unknown", "unknown"]));
    assert_eq!(
        ward.column("exposures", "reason").await[1],
        "check this part: Battery firmware <3.0.0"
    );
}

#[tokio::test]
async fn a_malformed_detail_is_skipped_and_named_and_the_rest_is_stored() {
    let product = "/product_tree/branches/0/branches/0/branches/0/product";
    // The object, its malformed member, and whether the score is still stored.
    for (object, member, has_score) in [
        ("/document", "publisher", true),
        ("/document", "references", true),
        ("/document/tracking", "current_release_date", true),
        ("/product_tree", "product_groups", true),
        (product, "product_identification_helper", true),
        ("/vulnerabilities/0", "scores", false),
        ("/vulnerabilities/0", "metrics", true),
        ("/vulnerabilities/0", "remediations", true),
    ] {
        let (ward, mut advisory) = (Ward::new(), document("remedy"));
        advisory.pointer_mut(object).unwrap()[member] = json!(7);
        let remark = format!("stored without the malformed '{member}'");
        assert_eq!(ward.import(advisory).await["remarks"][0], remark);
        assert_eq!(ward.states().await, json!(["affected", "not_affected"]), "{member}");
        assert_eq!(ward.get("advisories/EX-10").await["cvss"] == 9.8, has_score, "{member}");
    }
}

#[tokio::test]
async fn a_fixed_product_with_a_malformed_restriction_clears_no_device() {
    let status = json!([{"product_status": {"known_affected": ["*"], "fixed": ["3.1.0"]}}]);
    let (ward, mut advisory) = (Ward::new(), with_versions(&["*", "3.1.0"], status));
    let fixed = advisory.pointer_mut("/product_tree/branches/0/branches/0/branches/1/product");
    fixed.unwrap()["product_identification_helper"] = json!({"serial_numbers": [4711]});
    ward.import(&advisory).await;
    assert_eq!(ward.states().await, json!(["affected", "affected"]));
    let vex =
        ward.send("POST", "sboms/import?vendor=Example%20Medical&model=Aerolo", advisory).await;
    assert!(
        vex.status == 400 && vex.text.contains("product_identification_helper"),
        "{}",
        vex.text
    );
}

#[tokio::test]
async fn oversized_remediations_are_left_out_and_the_products_still_match() {
    let (ward, mut advisory) = (Ward::new(), document("remedy"));
    advisory["vulnerabilities"][0]["remediations"][0]["details"] = json!("x".repeat(7 << 20));
    let remark = ward.import(advisory).await["remarks"][0].to_string();
    assert!(remark.contains("stored without its scores, remediations and unaffected"), "{remark}");
    assert_eq!(ward.states().await, json!(["affected", "not_affected"]));
}
