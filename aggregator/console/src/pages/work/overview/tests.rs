//! Tests of the overview, the set-up checklist and the coverage page.

use crate::prelude::*;
use crate::testing::{FakeApi, MARKUP};

fn with_devices(health: &str) -> FakeApi {
    let site = json!({ "id": "north", "title": MARKUP, "devices": 9, "health": health });
    FakeApi::new()
        .on("GET /sites", json!({ "data": [site], "meta": { "as_of": "2026-03-02T12:00:00Z" } }))
}

#[tokio::test]
async fn the_traffic_step_is_done_only_when_traffic_arrives() {
    let serve = |site: &str| json!({ "machine": { "site": site } });
    let missing = json!({ "faults": [{ "check": "capture", "failed": true }] });
    for (api, next) in [
        (FakeApi::new().on("GET /sensors", json!({ "data": [{ "state": "online" }] })), "traffic"),
        (with_devices("blind"), "traffic"),
        (with_devices("ok").on("GET /faults", missing), "traffic"),
        (with_devices("ok").on("GET /setup", serve("local")), "site"),
        (with_devices("ok").on("GET /setup", serve("north")), "mail"),
        (
            with_devices("ok").on("GET /setup", json!({ "skipped": ["mail", "networks"] })),
            "equipment",
        ),
    ] {
        api.get("/console/setup").await.assert_has(&format!("id=\"{next}\" aria-current=\"step\""));
    }
    FakeApi::new().get("/console").await.assert_has("Welcome to Wardmesh");
}

#[tokio::test]
async fn a_mail_server_that_refuses_the_test_is_not_kept_and_its_password_is_not_shown() {
    let api = FakeApi::new().failing("POST /sinks", 502, "Wrong password.");
    let answer = api
        .post(
            "/console/setup/mail",
            &[("url", "smtp://a"), ("to", "b@c"), ("password", " hunter2")],
        )
        .await;
    answer.assert_has("Wrong password.");
    assert!(!answer.body.contains("hunter2"));
    let sink = api.sent("POST /sinks");
    assert!(sink["secret"] == " hunter2" && sink["test"] == true, "{sink}");
    assert_eq!(api.calls("POST /setup/machine"), []);
}

#[tokio::test]
async fn no_vulnerable_device_is_not_shown_without_the_unchecked_ones() {
    let figures = json!({ "data": [{ "key": "unchecked", "value": 7 }, { "key": "blind_spots", "value": 2 }] });
    let api = with_devices("silent")
        .on("GET /figures", figures)
        .on(
            "GET /risks/actions",
            json!({ "data": [{ "display_title": MARKUP, "devices": 12, "listed": 3, "noun": "infusion pump" }] }),
        )
        .on(
            "GET /detection/coverage",
            json!({ "data": [{ "behaviour": "a", "state": "learning" }, { "behaviour": "b", "state": "not_visible" }] }),
        );
    let answer = api.get("/console").await;
    answer.assert_escaped();
    assert_eq!(
        answer.body.matches("7 not fully checked").count(),
        2,
        "beside both counts of vulnerable devices"
    );
    for text in [
        "2 blind spots",
        "1 kind of attack cannot be seen, and 1 not yet",
        "12 infusion pumps",
        "Data is missing",
    ] {
        answer.assert_has(text);
    }
}

#[tokio::test]
async fn the_chart_keeps_a_day_without_a_record_on_its_axis() {
    let day = |date, count| json!({ "date": date, "values": { "vulnerable": count } });
    let figures = json!({ "data": [{ "key": "vulnerable", "title": "Vulnerable", "value": 4 }], "meta": { "as_of": "2026-03-10T12:00:00Z" } });
    let api = with_devices("ok").on("GET /figures", figures).on(
        "GET /figures/history",
        json!({ "data": [day("2026-03-01", 9), day("2026-03-09", 5)] }),
    );
    let answer = api.get("/console").await;
    for text in
        ["Vulnerable: from 9 to 4.", "cx=\"5.00%\"", "cx=\"85.00%\"", "Vulnerable, 9 Mar 2026: 5"]
    {
        answer.assert_has(text);
    }
}

#[tokio::test]
async fn coverage_names_the_step_that_closes_the_largest_gap() {
    let risks =
        json!({ "meta": { "coverage": { "reasons": { "no_version": 30, "no_source": 4 } } } });
    let answer = with_devices("unwatched").on("GET /risks", risks).get("/console/coverage").await;
    answer.assert_escaped();
    let fault = json!({ "check": "mirror", "failed": false, "site": "north",
        "message": "only one direction is mirrored in 10.1.2.0/24 (ct-1 at 10.1.2.3)", "remedy": "mirror both" });
    let one_way = with_devices("ok")
        .on("GET /faults", json!({ "faults": [fault] }))
        .get("/console/coverage")
        .await;
    for text in ["(ct-1 at 10.1.2.3). Mirror both", "Repair the mirror at", "reporting, 1 warning"]
    {
        one_way.assert_has(text);
    }
    for text in ["Import the missing versions", "Enrol a sensor at", "List the subnets of"] {
        answer.assert_has(text);
    }
}

fn a_week_later() -> FakeApi {
    let figures = json!([
        { "key": "severe_findings", "value": 1, "week_ago": 1 },
        { "key": "high_risk", "title": "High risk", "value": 5, "with_listed": 8, "week_ago": 3, "counts_devices": true },
        { "key": "segmented", "value": 9, "week_ago": 2, "counts_devices": true },
        { "key": "unlisted", "title": "Not in the CMMS", "value": 1, "week_ago": 2, "counts_devices": true },
        { "key": "without_model", "title": "Model unknown", "value": 4, "counts_devices": true },
    ]);
    with_devices("ok").on("GET /figures", json!({ "data": figures }))
}

#[tokio::test]
async fn a_change_compares_seen_devices_with_a_week_ago_and_opens_them() {
    let device = json!({ "name": MARKUP, "new": true, "risk": { "score": 64, "level": "high", "reasons": [{ "detail": "runs Windows 7" }] } });
    let changes = json!([
        { "id": "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W1", "change": "added", "device": device },
        { "id": "dev_01JGZ8K3M5N7P9Q1R3S5T7V9W2", "change": "removed" },
    ]);
    let api =
        a_week_later().on("GET /figures/changes?figure=high_risk", json!({ "data": changes }));
    let overview = api.get("/console").await;
    overview.assert_has("<small>No change this week</small>");
    overview.assert_has("href=\"/console?week=high_risk\">2 more this week");
    let week = api.get("/console?week=high_risk").await;
    week.assert_escaped();
    for text in [
        "href=\"/console/devices/dev_01JGZ8K3M5N7P9Q1R3S5T7V9W1\"",
        "First seen this week",
        "Runs Windows 7",
        "A device that was deleted",
        "2 more this week</a> <span class=\"badge high\">Worse",
        "7 more this week</a> <span class=\"badge good\">Better",
        "1 fewer this week</a> <span class=\"badge good\">Better",
        "Not in an equipment list",
    ] {
        week.assert_has(text);
    }
    assert!(!week.body.contains("Model unknown"), "it was not measured a week ago");
    api.get("/console/report")
        .await
        .assert_has(">8</td><td class=\"num\">2 more<small>from 3 to 5 on the network</small>");
}

#[tokio::test]
async fn a_week_without_recorded_devices_is_not_shown_as_unchanged() {
    let changes = json!({ "data": [], "meta": { "not_recorded": "Only the count was recorded." } });
    let api = a_week_later().on("GET /figures/changes", changes);
    let week = api.get("/console?week=high_risk").await;
    week.assert_has("Only the count was recorded.");
    assert!(week.status == 200 && !week.body.contains("No device was added"));
}

#[tokio::test]
async fn a_pending_incident_shows_its_first_step() {
    for (status, is_shown) in [("open", true), ("resolved", false)] {
        let incident = json!({ "status": status, "advice": [{ "text": "Disconnect the PC." }] });
        let api = with_devices("ok").on("GET /findings", json!({ "data": [incident] }));
        let body = api.get("/console").await.body;
        assert_eq!(body.contains("First: </b>Disconnect the PC."), is_shown, "{status}");
    }
}
