//! The headline figures: their agreement, their history and their site scope.

use std::sync::Arc;

use serde_json::{Value, json};
use wardmesh_domain::state::testkit::tenant;

use super::decisions::{devices, send};
use super::fake::{Client, fake};
use crate::Api;
use crate::access::principal::Principal;
use crate::query::risk_trend::record_due;
use crate::query::saved_views::Renderer;

const DAY: u64 = 86_400;

async fn list(client: &Client, path: &str) -> Vec<Value> {
    let answer = client.fetch(&format!("/api/v1/{path}")).await;
    answer.json()["data"].as_array().unwrap_or_else(|| panic!("{}", answer.text)).clone()
}

async fn value(client: &Client, key: &str) -> Value {
    list(client, "figures").await.into_iter().find(|figure| figure["key"] == key).unwrap()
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
                wardmesh_domain::state::views::Listing::Report,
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
