//! Tests of the device pages.

use crate::prelude::*;
use crate::testing::{FakeApi, MARKUP};

/// An API in which every text that a device or a user controls holds markup.
fn api() -> FakeApi {
    let names = [
        "name",
        "display_name",
        "vendor",
        "model",
        "serial",
        "class",
        "location",
        "os",
        "value",
        "title",
        "reason",
        "source",
        "advisory",
        "protocol",
    ];
    let mut item: Value = names.into_iter().map(|name| (name, MARKUP)).collect();
    item["id"] = "dev_1".into();
    item["seen"] = true.into();
    item["remote"] =
        json!({ "id": "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W2", "name": MARKUP, "class": MARKUP });
    let finding = json!({ "title": MARKUP, "display_title": MARKUP, "protocol": MARKUP });
    let lists = ["devices", "devices/lists", "devices/reconciliation", "flows", "policies"]
        .map(String::from);
    let parts = ["classification", "evidence", "history", "exposures", "software"]
        .map(|part| format!("devices/dev_1/{part}"));
    let term = |text| json!({ "text": text, "label": MARKUP, "words": MARKUP });
    let summary = json!({ "total": 1200, "sort": "risk", "terms": [term("vendor:Acme"), term("has:ip")], "columns": [{ "name": "name", "label": MARKUP }] });
    let list =
        json!({ "data": [{ "id": "dev_1", "cells": { "name": [MARKUP] } }], "summary": summary });
    let api = FakeApi::new()
        .on("GET /devices/dev_1", item.clone())
        .on("GET /findings", json!({ "data": [finding] }))
        .on("GET /recalls", json!({ "data": [{ "id": MARKUP, "reason": MARKUP }] }))
        .on("GET /lists/devices", list)
        .on("PATCH /devices/dev_1", json!({}));
    lists
        .iter()
        .chain(&parts)
        .fold(api, |api, path| api.on(&format!("GET /{path}"), json!({ "data": [item] })))
}

#[tokio::test]
async fn markup_stays_text_on_every_page() {
    let tabs = [
        "",
        "identity",
        "evidence",
        "timeline",
        "peers",
        "software",
        "exposures",
        "policy",
        "labels",
    ];
    let tabs = tabs.map(|tab| Link::console("/devices/dev_1").with("tab", tab));
    let lists = ["/devices", "/devices/cmms", "/devices/import"]
        .map(|path| Link::console(path).with("q", MARKUP).with("site", MARKUP));
    for link in tabs.iter().chain(&lists) {
        api().get(&link.to_string()).await.assert_escaped();
    }
}

#[tokio::test]
async fn an_address_reaches_the_list_and_a_chip_removes_its_term() {
    let api = api();
    let answer =
        api.get("/console/devices?vendor=Acme&sort=risk&columns=ip&add=has:ip&cursor=c1").await;
    assert_eq!(
        api.calls(
            "GET /lists/devices?query=vendor%3DAcme%26sort%3Drisk%26columns%3Dip%26filter%3Dhas%253Aip&cursor=c1"
        )
        .len(),
        1
    );
    answer.assert_has("1,200 devices");
    answer.assert_has("href=\"/console/devices?sort=risk&amp;columns=name&amp;filter=has%3Aip\"");
}

#[tokio::test]
async fn a_viewer_is_offered_no_changes() {
    let viewer = api().on("GET /whoami", json!({ "operations": ["GET /api/v1/devices"] }));
    for (path, action) in
        [("", "Set labels"), ("", "Upload equipment list"), ("/dev_1", "Edit labels")]
    {
        let url = format!("/console/devices{path}");
        api().get(&url).await.assert_has(action);
        assert!(!viewer.get(&url).await.body.contains(action));
    }
}

#[tokio::test]
async fn only_edited_labels_are_sent() {
    let api = api();
    let fields =
        [("vendor", "Acme"), ("was_vendor", "Acme"), ("was_owner", "ICU"), ("life_support", "no")];
    assert_eq!(api.post("/console/devices/dev_1", &fields).await.status, 303);
    assert_eq!(
        api.sent("PATCH /devices/dev_1"),
        json!({ "owner": null, "life_support": false, "reason": "" })
    );
}

#[tokio::test]
async fn a_failed_bulk_change_keeps_the_input() {
    let api = api().failing("POST /devices/labels", 404, "No such device.");
    let fields = [
        ("device", "dev_1"),
        ("device", "dev_2"),
        ("owner", "Radiology"),
        ("secret", "hush"),
        ("return_to", "/console/devices"),
    ];
    let answer = api.post("/console/devices/labels", &fields).await;
    assert_eq!(answer.status, 404);
    for text in ["No such device.", "Radiology", "Set labels"] {
        answer.assert_has(text);
    }
    assert!(!answer.body.contains("hush"));
}

#[tokio::test]
async fn an_import_commits_only_what_was_previewed() {
    let (url, commit) = ("/console/devices/import", "POST /devices/import?dry_run=false");
    let result =
        json!({ "matched": 1, "ignored_columns": [MARKUP], "rows": [{ "errors": [MARKUP] }] });
    let node = || FakeApi::new().on("POST /devices/import", result.clone());
    let preview = node().upload(url, &[("column_serial", "Nr")], "Nr\n7\n").await;
    preview.assert_escaped();
    let hidden = |name: &str| {
        let (_, rest) = preview.body.split_once(&format!("name=\"{name}\" value=\"")).unwrap();
        rest.split('"').next().unwrap().replace("&amp;", "&")
    };
    let (content, previewed, other) = (hidden("content"), hidden("previewed"), node());
    let fields = [
        ("step", "import"),
        ("content", &content),
        ("previewed", &previewed),
        ("column_serial", "Nr"),
    ];
    other.upload(url, &fields[..3], "").await.assert_has("Not imported yet");
    assert!(other.calls(commit).is_empty());
    assert_eq!(other.upload(url, &fields, "").await.status, 303);
    assert_eq!(other.calls(&format!("{commit}&column=serial%3DNr"))[0].1, "Nr\n7\n");
}

#[tokio::test]
async fn a_preview_asks_about_statuses_and_descriptions_and_sends_the_answers() {
    let result = json!({
        "unmatched": 3, "remarks": ["2 rows stay in service; say what each means with --status TEXT=MEANING"],
        "statuses": [{"text": "Baja", "rows": 2}, {"text": "Operativo", "rows": 1, "meaning": "in-service"}],
        "descriptions": [{"text": MARKUP, "rows": 3}],
    });
    let api = FakeApi::new()
        .on("POST /devices/import", result)
        .on("GET /devices/classes", json!({"classes": ["infusion-pump"]}));
    let fields = [("status", "Baja=retired"), ("status", ""), ("class", "Bomba=infusion-pump")];
    let preview = api.upload("/console/devices/import", &fields, "Nr\n7\n").await;
    preview.assert_escaped();
    for text in [
        "what each means under Statuses",
        "value=\"Baja=retired\" selected",
        "In service (chosen earlier)",
        "No class yet",
        "name=\"class\" value=\"Bomba=infusion-pump\"",
    ] {
        preview.assert_has(text);
    }
    assert_eq!(
        api.calls("POST /devices/import?status=Baja%3Dretired&class=Bomba%3Dinfusion-pump").len(),
        1
    );
}

#[tokio::test]
async fn an_unrecognised_file_can_still_be_mapped() {
    let api = FakeApi::new().refusing(
        "POST /devices/import",
        400,
        json!({"detail": "no header row", "missing_column": {"headings": ["Nr", "Typ"]}}),
    );
    let answer = api.upload("/console/devices/import", &[], "Nr\n7\n").await;
    for text in
        ["no header row", "<option value=\"Typ\">", "name=\"column_serial\"", "name=\"content\""]
    {
        answer.assert_has(text);
    }
}

#[tokio::test]
async fn an_unchecked_device_is_not_shown_as_a_low_score() {
    let risk = json!({ "score": 0, "level": "none", "assessment": "not_checked", "assessment_reason": "product not identified" });
    let api = FakeApi::new()
        .on("GET /devices/dev_1", json!({ "id": "dev_1", "seen": true, "risk": risk }));
    let summary = api.get("/console/devices/dev_1").await;
    summary.assert_has(">Not checked<");
    summary.assert_has("Not checked: product not identified");
    let software = json!({ "data": [{ "name": "Linux", "not_checked": "no_version" }] });
    let page = api
        .on("GET /devices/dev_1/software", software)
        .get("/console/devices/dev_1?tab=exposures")
        .await;
    page.assert_has("The Linux version is unknown, so it was not checked");
}

#[tokio::test]
async fn a_device_has_four_tabs_and_every_released_address_opens_its_section() {
    for (section, current) in [
        ("", vec!["Summary"]),
        ("timeline", vec!["Activity", "Timeline"]),
        ("exposures", vec!["Vulnerabilities"]),
        ("policy", vec!["Details", "Policy"]),
    ] {
        let body = api().get(&format!("/console/devices/dev_1?tab={section}")).await.body;
        let (_, tabs) = body.split_once(r#"aria-label="Device">"#).unwrap();
        assert_eq!(tabs.split_once("</nav>").unwrap().0.matches("<a ").count(), 4);
        let marked = tabs.split(r#"aria-current="page">"#).skip(1);
        assert_eq!(Vec::from_iter(marked.map(|rest| rest.split_once('<').unwrap().0)), current);
    }
}

#[tokio::test]
async fn evidence_is_shown_in_words_and_without_a_percentage() {
    let fact = json!({"key": "dicom.proposes", "value": "s6.1", "meaning": "offers to send ultrasound images"});
    let class =
        json!({"field": "class", "value": "ultrasound", "confidence": 900, "evidence": [fact]});
    let api = FakeApi::new()
        .on("GET /devices/dev_1", json!({"id": "dev_1", "seen": true}))
        .on("GET /devices/dev_1/classification", json!({"data": [class]}));
    let answer = api.get("/console/devices/dev_1?tab=evidence").await;
    answer.assert_has("Offers to send ultrasound images");
    answer.assert_has("<td>Strong</td>");
    assert!(!answer.body.contains("s6.1") && !answer.body.contains("90%"));
}

/// An API with a list of devices that has one row.
fn listing(terms: &[&str], row: &Value) -> FakeApi {
    let terms = terms.iter().map(|text| {
        let (head, value) = text.trim_start_matches('-').split_once(':').unwrap();
        let field = if matches!(head, "has" | "no") { value } else { head };
        json!({ "text": text, "field": field, "negated": text.starts_with('-') != (head == "no") })
    });
    let columns =
        json!([{ "name": "name" }, { "name": "risk", "type": "score" }, { "name": "model" }]);
    let summary = json!({ "total": 1, "terms": Value::from_iter(terms), "columns": columns });
    FakeApi::new().on("GET /lists/devices", json!({ "data": [row], "summary": summary }))
}

#[tokio::test]
async fn an_unchecked_device_shows_a_high_score_with_a_mark() {
    for (score, words, shown) in
        [(56, "56 High", "<b>56</b> High</span> <span class=\"gap"), (8, "8 Low", "at least 8")]
    {
        let row = json!({ "values": { "risk": [score], "assessment": ["not_checked"], "os": ["Windows 7"] }, "cells": { "risk": [words] } });
        let answer = listing(&[], &row).get("/console/devices").await;
        for text in [shown, "Not checked", "the risk may be higher", "Windows 7"] {
            answer.assert_has(text);
        }
    }
}

#[tokio::test]
async fn the_list_and_its_export_have_the_main_reason_unless_columns_are_chosen() {
    for (query, is_default) in [("", true), ("?columns=serial", false)] {
        let api = listing(&[], &json!({}));
        let body = api.get(&format!("/console/devices{query}")).await.body;
        let export =
            body.split("/console/devices/export").nth(1).unwrap().split('"').next().unwrap();
        assert_eq!(api.calls("GET /lists/devices")[0].0.contains("main_reason"), is_default);
        assert_eq!(export.contains("main_reason"), is_default);
    }
}

#[tokio::test]
async fn a_note_stands_only_above_the_devices_that_it_is_about() {
    let retired = "A retired device";
    let silent = "is also silent";
    for (term, note, is_shown) in [
        ("state:in-service", retired, false),
        ("-state:retired", retired, false),
        ("state:retired", retired, true),
        ("lifecycle:approved,retired", retired, true),
        ("has:seen", silent, false),
        ("seen:<7d", silent, false),
        ("seen:>=2026-01-01", silent, false),
        ("no:seen", silent, true),
        ("seen:>30d", silent, true),
        ("-seen:<7d", silent, true),
        ("seen:<2026-01-01", silent, true),
    ] {
        let body = listing(&[term], &json!({})).get("/console/devices").await.body;
        assert_eq!(body.contains(note), is_shown, "{term}");
    }
}

#[tokio::test]
async fn devices_to_approve_are_approved_with_one_button() {
    for (term, is_offered) in [("approved:no", true), ("-approved:no", false)] {
        let body = listing(&[term], &json!({})).get("/console/devices").await.body;
        assert_eq!(body.contains(">Approve</button>"), is_offered, "{term}");
    }
    let api = FakeApi::new().on("POST /devices/labels", json!({}));
    let fields = [("device", "dev_1"), ("title", "Left in its menu"), ("approve", "true")];
    assert_eq!(api.post("/console/devices/labels", &fields).await.status, 303);
    assert_eq!(
        api.sent("POST /devices/labels"),
        json!({ "ids": ["dev_1"], "labels": { "lifecycle": "approved" } })
    );
}

#[tokio::test]
async fn the_common_columns_are_offered_first() {
    let fields =
        ["zone", "vlan", "os", "serial"].map(|name| json!({ "name": name, "label": name }));
    let schema = json!({ "name": "devices", "common": ["serial", "os"], "fields": fields });
    let api = listing(&[], &json!({})).on("GET /lists", json!({ "data": [schema] }));
    let body = api.get("/console/devices").await.body;
    let place = |name| body.find(&format!("name=\"columns\" value=\"{name}\"")).unwrap();
    assert!(["serial", "os", "vlan", "zone"].map(place).is_sorted());
}

#[tokio::test]
async fn the_cves_of_one_software_are_one_row() {
    let group = json!({ "software": MARKUP, "cves": 1200, "known_exploited": 3 });
    let rows = json!({ "data": [{ "advisory": "CVE-2099-0001", "urgency": "now", "act_within_days": 7, "group": group }] });
    let api = FakeApi::new()
        .on("GET /devices/dev_1", json!({ "id": "dev_1", "seen": true }))
        .on("GET /devices/dev_1/exposures", rows);
    let page = api.get("/console/devices/dev_1?tab=exposures").await;
    page.assert_escaped();
    page.assert_has("1,200 CVEs, 3 known exploited");
    page.assert_has("Within 7 days");
}

#[tokio::test]
async fn the_state_card_approves_retires_and_returns_a_device() {
    for (state, lifecycle, offered) in [
        ("in-service", "discovered", vec!["Approve", "Retire"]),
        ("in-service", "approved", vec!["Retire"]),
        ("retired", "retired", vec!["Return to service"]),
    ] {
        let device = json!({"id": "dev_1", "seen": true, "lifecycle": lifecycle, "in_effect": {"state": state}});
        let api = FakeApi::new().on("GET /devices/dev_1", device);
        let body = api.get("/console/devices/dev_1").await.body;
        let buttons = ["Approve", "Retire", "Return to service"].into_iter();
        let shown = buttons.filter(|text| body.contains(&format!(">{text}</button>")));
        assert_eq!(Vec::from_iter(shown), offered);
        assert!(body.contains("after 30 days off the network"));
    }
    let api = api();
    api.post("/console/devices/dev_1", &[("revision", "3"), ("lifecycle", "retired")]).await;
    assert_eq!(api.sent("PATCH /devices/dev_1"), json!({"lifecycle": "retired", "reason": ""}));
}
