//! The headline figures: their agreement, their history and their site scope.

use std::sync::Arc;

use serde_json::{Value, json};
use wardmesh_domain::state::testkit::tenant;

use super::decisions::{devices, send};
use super::fake::{Client, fake};
use crate::Api;
use crate::access::principal::Principal;
use crate::query::vulnerabilities::risk_trend::record_due;
use crate::query::work::saved_views::Renderer;

const DAY: u64 = 86_400;

async fn list(client: &Client, path: &str) -> Vec<Value> {
    let answer = client.fetch(&format!("/api/v1/{path}")).await;
    answer.json()["data"].as_array().unwrap_or_else(|| panic!("{}", answer.text)).clone()
}

async fn value(client: &Client, key: &str) -> Value {
    list(client, "figures").await.into_iter().find(|figure| figure["key"] == key).unwrap()
}

/// The reason that a figure's changes are not known.
async fn not_recorded(client: &Client, key: &str) -> String {
    let answer = client.fetch(&format!("/api/v1/figures/changes?figure={key}")).await.json();
    assert_eq!(answer["data"], json!([]));
    answer["meta"]["not_recorded"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn the_overview_the_lists_the_report_and_the_mail_agree() {
    let (admin, node) = Client::of(fake());
    for id in devices(&admin).await {
        send(&admin, "PATCH", &format!("/api/v1/devices/{id}"), &json!({"class": "infusion-pump"}))
            .await;
    }
    let (api, mut totals) = (Api::new(Arc::clone(&node) as _), Vec::new());
    for site in ["", "site=south"] {
        let figures = list(&admin, &format!("figures?{site}")).await;
        let overview = admin.fetch(&format!("/console?{site}")).await.text;
        let report = admin.fetch(&format!("/console/report?{site}")).await.text;
        let mail = api
            .render(
                &Principal::system(tenant()),
                wardmesh_domain::state::detection::views::Listing::Report,
                site,
            )
            .await
            .unwrap();
        assert_eq!(mail.figures.len(), 7);
        for (title, count) in &mail.figures {
            let figure = figures.iter().find(|figure| figure["title"] == *title).unwrap();
            assert_eq!(figure["value"], *count, "{title}");
            let page = admin.fetch(&format!("{}&{site}", figure["list"].as_str().unwrap())).await;
            assert_eq!(page.status, 200, "{title}");
            if page.text.contains("class=\"inventory\"") {
                assert!(page.text.contains(&format!("<h2>{count} device")), "{title}");
            }
            if title != "Blind spots" {
                assert!(
                    overview.contains(&format!("<span>{title}</span><strong>{count}<")),
                    "{title}"
                );
                assert!(
                    report.contains(&format!("{title}</td><td class=\"num\">{count}")),
                    "{title}"
                );
            }
        }
        totals.push(mail.figures[5].1);
    }
    assert!(totals[0] > totals[1] && totals[1] > 0, "{totals:?}");
}

#[tokio::test]
async fn a_day_is_recorded_as_each_scope_saw_it() {
    let (admin, node) = Client::of(fake());
    let (api, south) = (
        Api::new(Arc::clone(&node) as _),
        admin.granted("viewer", &json!({"sites": ["south"]})).await,
    );
    record_due(&api).await;
    node.advance(DAY);
    record_due(&api).await;
    let entries = node.state.lock().applied();
    record_due(&api).await;
    assert_eq!(node.state.lock().applied(), entries, "a day is recorded once");
    node.advance(29 * DAY);
    for client in [&admin, &south] {
        let figure = value(client, "unchecked").await;
        assert!(
            figure["month_ago"] == figure["value"] && figure["quarter_ago"].is_null(),
            "{figure}"
        );
        assert_eq!(
            list(client, "figures/history").await[0]["values"]["devices"],
            devices(client).await.len()
        );
    }
    assert_eq!(
        Vec::from_iter(value(&south, "devices").await["sites"].as_object().unwrap().keys()),
        ["south"]
    );
    south.fetch("/api/v1/figures/history?site=north").await.is_problem(404, "not-found");
}

#[tokio::test]
async fn imported_days_are_marked_and_overwrite_nothing() {
    let (admin, node) = Client::of(fake());
    let date = |age: u64| {
        format!(
            "{:.10}",
            node.state
                .lock()
                .at()
                .minus(std::time::Duration::from_secs(age * DAY))
                .to_rfc3339_millis()
        )
    };
    let import = async |date: String, key: &str| {
        admin
            .post(
                "/api/v1/figures/history",
                &json!({"days": [{"date": date, "values": {key: 40}}]}).to_string(),
            )
            .await
    };
    assert_eq!(import(date(93), "vulnerable").await.status, 204);
    for (date, key, fault) in [
        (date(93), "devices", "has figures already"),
        (date(0), "devices", "not a date of"),
        (date(5), "colour", "not the key"),
    ] {
        assert!(import(date, key).await.text.contains(fault), "{fault}");
    }
    assert_eq!(value(&admin, "vulnerable").await["quarter_ago"], 40);
    assert_eq!(
        list(&admin, "figures/history?days=400").await,
        [json!({"date": date(93), "imported": true, "values": {"vulnerable": 40}})]
    );
}

#[tokio::test]
async fn a_weeks_change_lists_the_devices_that_came_and_went_at_the_callers_sites() {
    let (admin, node) = Client::of(fake());
    let api = Api::new(Arc::clone(&node) as _);
    let south = admin.granted("viewer", &json!({"sites": ["south"]})).await;
    let southern = devices(&south).await;
    let northern = devices(&admin).await.into_iter().find(|id| !southern.contains(id)).unwrap();
    let label = async |id: &str, class: &str| {
        let path = format!("/api/v1/devices/{id}");
        assert_eq!(send(&admin, "PATCH", &path, &json!({"class": class})).await.status, 200);
    };
    label(&northern, "infusion-pump").await;
    label(&southern[0], "printer").await;
    record_due(&api).await;
    node.advance(DAY);
    record_due(&api).await;
    label(&northern, "printer").await;
    label(&southern[0], "infusion-pump").await;

    let path = "figures/changes?figure=medical_devices";
    assert!(not_recorded(&admin, "medical_devices").await.contains("No figures"));
    node.advance(6 * DAY);
    let moves = async |client: &Client, path: &str| {
        let all = list(client, path).await;
        Value::from_iter(
            all.iter().map(|one| json!([one["change"], one["id"], one["device"]["class"]])),
        )
    };
    let added = json!(["added", southern[0], "infusion-pump"]);
    assert_eq!(moves(&admin, path).await, json!([added, ["removed", northern, "printer"]]));
    assert_eq!(moves(&admin, &format!("{path}&limit=1")).await, json!([added]));
    assert_eq!(moves(&admin, &format!("{path}&site=south")).await, json!([added]));
    assert_eq!(moves(&south, path).await, json!([added]));
    let figure = value(&south, "medical_devices").await;
    assert_eq!(figure["week_ago"].as_u64().unwrap() + 1, figure["value"]);
    south.fetch(&format!("/api/v1/{path}&site=north")).await.is_problem(404, "not-found");
    let of_findings = admin.fetch("/api/v1/figures/changes?figure=severe_findings").await;
    of_findings.is_problem(400, "invalid-parameter");

    node.advance(DAY);
    assert!(value(&admin, "medical_devices").await["week_ago"].is_null(), "no other day stands in");
    assert!(not_recorded(&admin, "medical_devices").await.contains("or not running"));
}

#[tokio::test]
async fn an_imported_day_has_only_the_devices_that_it_names() {
    let (admin, node) = Client::of(fake());
    let id = devices(&admin).await.remove(0);
    let date = |age: u64| {
        let at = node.state.lock().at().minus(std::time::Duration::from_secs(age * DAY));
        format!("{:.10}", at.to_rfc3339_millis())
    };
    let import = async |age: u64, devices: Value| {
        let day = json!({"date": date(age), "values": {"segmented": 1, "vulnerable": 3}});
        let body = json!({"days": [day], "devices": {date(age): devices}});
        admin.post("/api/v1/figures/history", &body.to_string()).await
    };
    for (age, devices, fault) in [
        (8, json!({"segmented": [id]}), "days of the last week"),
        (7, json!({"vulnerable": [id]}), "is not its number of devices"),
        (7, json!({"segmented": ["pump"]}), "not the ID of a device"),
        (7, json!({"overdue_work": []}), "that counts devices"),
    ] {
        assert!(import(age, devices).await.text.contains(fault), "{fault}");
    }
    assert_eq!(import(7, json!({"segmented": [id]})).await.status, 204);
    let changes = list(&admin, "figures/changes?figure=segmented").await;
    assert!(changes.len() == 1 && changes[0]["id"] == id && changes[0]["change"] == "removed");
    assert!(not_recorded(&admin, "vulnerable").await.contains("imported without"));
}
