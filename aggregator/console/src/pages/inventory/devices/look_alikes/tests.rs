//! Tests of the look-alikes page, and of the ways that lead to it.

use crate::prelude::*;
use crate::testing::{FakeApi, MARKUP};

const PAGE: &str = "/console/devices/look-alikes";
const PUMP: &str = r#"{"answer":"infusion-pump","vendor":"Flux","model":"FluxPump 4"}"#;
const BED: &str = r#"{"answer":"hospital-bed","vendor":"","model":""}"#;

fn question(service: &str, makers: &[&str]) -> Value {
    let subjects = Vec::from_iter(makers.iter().map(|name| json!({ "key": name, "name": name })));
    let registrant =
        |name| json!({ "name": name, "devices": 20, "samples": [format!("dev_{name}")] });
    let group = json!({
        "service": service, "title": service, "filter": "looks_like:x", "new_devices": 30,
        "registrants": Vec::from_iter(makers.iter().map(registrant)),
        "behaviour": format!("call {service}"), "left_out": { "computers": 2, "other_registrants": 1 },
    });
    json!({
        "id": "q_1", "kind": "look-alikes", "question": format!("What are the devices that call {service}?"),
        "devices": 40, "proposed": "", "subjects": subjects, "samples": ["dev_Corvid"], "group": group,
    })
}

fn stored(id: &str, answer: &str) -> Value {
    json!({ "id": id, "service": "tcp/7410", "title": "TCP port 7410", "registrants": ["Corvid"], "answer": answer, "devices": 612 })
}

fn asking(questions: &[Value]) -> FakeApi {
    FakeApi::new()
        .on("GET /questions", json!({ "data": questions }))
        .on("GET /lists/devices?limit=1", json!({ "data": [{ "id": "dev_1" }] }))
        .on("POST /look-alikes", stored("la_1", "infusion-pump"))
}

fn pumps() -> FakeApi {
    asking(&[question("tcp/7410", &["Corvid", "Lark"]), question("udp/5002", &["Tern"])])
}

#[tokio::test]
async fn a_question_shows_its_servers_and_units_and_keeps_all_text_as_text() {
    let mut asked = question(MARKUP, &["Corvid", MARKUP]);
    asked["group"]["offers"] = json!([{ "class": MARKUP, "vendor": MARKUP, "model": MARKUP }]);
    let mut answer = stored(MARKUP, MARKUP);
    answer["model"] = MARKUP.into();
    let groups = json!({ "groups": [{ "words": [MARKUP], "count": 281 }, { "words": ["doses-2"], "count": 9 }], "group_count": 5 });
    let unit = json!({ "id": "dev_Corvid", "cells": { "name": [MARKUP], "mac": ["00:00:5e:00:53:2f"], "access_point": ["AP-W4"] } });
    let api = asking(&[asked])
        .on("GET /look-alikes", json!({ "data": [answer] }))
        .on("GET /lists/connections", json!({ "summary": groups }))
        .on("GET /lists/devices", json!({ "data": [unit] }));
    let shown = api.get(PAGE).await;
    shown.assert_escaped();
    for text in [
        ">40 devices</a> that call",
        "<b>doses-2</b> (9)",
        "3 more</a>",
        "00:00:5e:00:53:2f",
        "AP-W4, ",
        "2 office computers",
        "1 of 2 answered",
        "/console/devices/import?list=server----img-src-x-\"",
    ] {
        shown.assert_has(text);
    }
    api.get(&format!("{PAGE}?q=%22%3E%3Cimg+src%3Dx%3E")).await.assert_escaped();
}

#[tokio::test]
async fn the_peers_are_those_of_the_groups_own_side_and_makers() {
    for (service, filter, group) in [
        (
            "tcp/7410",
            r#"client.looks_like:"tcp/7410" client.mac_vendor:"A \"B\", Inc." transport:tcp port:7410"#,
            "server",
        ),
        (
            "serves udp/9",
            r#"server.looks_like:"serves udp/9" server.mac_vendor:"A \"B\", Inc." transport:udp port:9"#,
            "client",
        ),
    ] {
        let api = asking(&[question(service, &["A \"B\", Inc."])]);
        api.get(PAGE).await.assert_has("None in the last 24 hours");
        let query = Link::console("").with("filter", filter).with("group", group).query();
        let wanted =
            format!("GET /lists/connections?{}", Link::api("").with("query", query).query());
        assert_eq!(api.calls(&wanted).len(), 1, "{:?}", api.calls("GET /lists/connections"));
    }
}

#[tokio::test]
async fn only_a_proposal_is_preselected() {
    for (is_proposed, selected) in [(true, 1), (false, 0)] {
        let mut asked = question("tcp/7410", &["Corvid"]);
        asked["group"]["offers"] = json!([
            { "class": "infusion-pump", "model": "FluxPump 4", "is_proposed": is_proposed, "listed": 453, "joined": 6 },
            { "class": "patient-monitor", "model": "SpotCheck 2", "listed": 390 },
        ]);
        let shown = asking(&[asked]).get(PAGE).await;
        assert_eq!(shown.body.matches("name=\"choice\"").count(), 3);
        assert_eq!(shown.body.matches("required checked").count(), selected);
        shown.assert_has("453 in equipment lists · 6 known to be in this group");
        shown.assert_has("<b>Infusion pump</b> of several or unknown models");
    }
}

#[tokio::test]
async fn a_search_finds_classes_and_models_and_keeps_the_unticked_makers() {
    let row = |class: Value, model| json!({ "values": { "class": class, "vendor": "Flux", "model": model }, "count": 7 });
    let rows = [
        row(json!("infusion-pump"), "Four"),
        row(Value::Null, "Pump without a class"),
        row(json!("printer"), "In the pump room"),
    ];
    let api = pumps()
        .on("GET /devices/classes", json!({ "classes": ["infusion-pump", "hospital-bed"] }))
        .on("GET /devices/counts", json!({ "data": rows }));
    let shown = api.get(&format!("{PAGE}?q=Infusion+PUMP&without=Lark")).await;
    assert_eq!(shown.body.matches("name=\"choice\"").count(), 2);
    assert!(!shown.body.contains("required checked"));
    for text in ["Flux Four", "value=\"Corvid\" checked", "value=\"Lark\">", "name=\"model\""] {
        shown.assert_has(text);
    }
    api.get(&format!("{PAGE}?q=zebra")).await.assert_has("No class or model matches.");
}

#[tokio::test]
async fn an_answer_covers_the_ticked_makers_and_leads_to_the_next_question() {
    let next = format!("{PAGE}?service=udp%2F5002&maker=Tern");
    pumps()
        .get(PAGE)
        .await
        .assert_has(&format!("name=\"next\" value=\"{}\"", next.replace('&', "&amp;")));
    let common =
        [("service", "tcp/7410"), ("registrant", "Corvid"), ("sites", "north"), ("next", &*next)];
    for (fields, mut wanted) in [
        (
            &[("choice", PUMP)][..],
            json!({ "answer": "infusion-pump", "vendor": "Flux", "model": "FluxPump 4" }),
        ),
        (&[("choice", BED)], json!({ "answer": "hospital-bed" })),
        (
            &[("choice", BED), ("model", "Rest 3")],
            json!({ "answer": "hospital-bed", "model": "Rest 3" }),
        ),
        (&[("choice", PUMP), ("instead", "ignore")], json!({ "answer": "ignore" })),
        (&[("instead", "mixed")], json!({ "answer": "mixed" })),
    ] {
        let api = pumps();
        let done = api.post(PAGE, &[&common[..], fields].concat()).await;
        wanted["service"] = "tcp/7410".into();
        wanted["registrants"] = json!(["Corvid"]);
        wanted["sites"] = json!(["north"]);
        assert_eq!(api.sent("POST /look-alikes"), wanted);
        api.get(&done.location).await.assert_has("that call udp/5002?");
    }
}

#[tokio::test]
async fn a_split_question_is_followed_by_its_parts() {
    let fields = [
        ("service", "tcp/7410"),
        ("registrant", "Corvid"),
        ("registrant", "Lark"),
        ("instead", "mixed"),
        ("next", PAGE),
    ];
    let done = pumps().post(PAGE, &fields).await;
    let parts = asking(&[
        question("udp/5002", &["Tern"]),
        question("tcp/7410", &["Corvid"]),
        question("tcp/7410", &["Lark"]),
    ]);
    parts.get(&done.location).await.assert_has("value=\"Corvid\" checked");
    parts
        .get(&format!("{PAGE}?service=tcp/7410&maker=Lark"))
        .await
        .assert_has("value=\"Lark\" checked");
}

#[tokio::test]
async fn an_incomplete_or_refused_answer_returns_to_its_question() {
    let api = pumps().failing("POST /look-alikes", 422, "A central station needs a label.");
    let maker = ("registrant", "Corvid");
    for (fields, refusal) in [
        (&[("choice", PUMP)][..], "Tick at least one vendor."),
        (&[maker], "Choose a class or a model"),
        (&[maker, ("choice", "[1]")], "Choose a class or a model"),
        (&[maker, ("choice", PUMP), ("model", "Other")], "already names a product"),
        (&[maker, ("choice", BED)], "A central station needs a label."),
    ] {
        let shown = api.post(PAGE, &[fields, &[("return_to", PAGE)]].concat()).await;
        shown.assert_has(refusal);
        shown.assert_has("that call tcp/7410?");
    }
    assert_eq!(api.calls("POST /look-alikes").len(), 1);
}

#[tokio::test]
async fn the_key_undoes_only_the_answer_just_given_and_returns_to_its_question() {
    let answers = ["la_1", "la_2", "la_3"].map(|id| stored(id, "infusion-pump"));
    let api = asking(&[question("udp/5002", &["Tern"]), question("tcp/7410", &["Corvid"])])
        .on("GET /look-alikes", json!({ "data": answers }))
        .on("DELETE /look-alikes/la_3", Value::Null);
    let shortcut = "aria-keyshortcuts=\"U\"";
    assert!(!api.get(PAGE).await.body.contains(shortcut));
    let shown = api.get(&format!("{PAGE}?answered=la_3")).await;
    let (unfolded, _) = shown.body.split_once("1 earlier answer").unwrap();
    assert!(unfolded.contains("la_3/undo") && unfolded.matches(shortcut).count() == 1);
    let done = api
        .post(&format!("{PAGE}/la_3/undo"), &[("service", "tcp/7410"), ("maker", "Corvid")])
        .await;
    assert_eq!(api.calls("DELETE /look-alikes/la_3").len(), 1);
    api.get(&done.location).await.assert_has("that call tcp/7410?");
}

#[tokio::test]
async fn a_long_list_counts_the_questions_out_of_view() {
    let questions =
        Vec::from_iter((1..=20).map(|port| question(&format!("tcp/{port}"), &["Corvid"])));
    let shown = asking(&questions).get(&format!("{PAGE}?service=tcp/9")).await;
    for text in [
        "8 larger groups, with 240 devices",
        "4 more groups, with 120 devices",
        "In 20 open groups <b>600</b>",
    ] {
        shown.assert_has(text);
    }
    asking(&[]).get(PAGE).await.assert_has("No group is waiting for a name");
}

#[tokio::test]
async fn a_viewer_gets_the_facts_without_a_form() {
    let api = pumps()
        .on("GET /whoami", json!({ "operations": ["GET /api/v1/questions"] }))
        .on("GET /look-alikes", json!({ "data": [stored("la_1", "hospital-bed")] }));
    let shown = api.get(PAGE).await;
    shown.assert_has("Your role cannot answer this.");
    assert!(!shown.body.contains("name=\"registrant\"") && !shown.body.contains("/undo"));
}

#[tokio::test]
async fn the_list_of_questions_leads_here() {
    let api = pumps();
    let link = format!("{PAGE}?service=tcp%2F7410&maker=Corvid");
    api.get("/console/coverage/questions").await.assert_has(&link.replace('&', "&amp;"));
    assert_eq!(api.get("/console/coverage/questions/q_1").await.location, link);
}

#[tokio::test]
async fn the_overview_and_the_checklist_lead_here_only_while_devices_wait() {
    let sites = json!({ "data": [{ "id": "north", "devices": 9, "health": "ok" }] });
    for (count, api, step) in
        [(440, pumps(), "Groups of look-alikes wait"), (0, asking(&[]), "No group is waiting")]
    {
        let figure = json!({ "key": "unidentified", "title": "Unidentified", "value": count });
        let api =
            api.on("GET /sites", sites.clone()).on("GET /figures", json!({ "data": [figure] }));
        let overview = api.get("/console").await.body;
        assert_eq!([overview.contains(PAGE), overview.contains("Unidentified")], [count > 0; 2]);
        let checklist = api.get("/console/setup").await;
        checklist.assert_has(step);
        checklist.assert_has(PAGE);
    }
}

#[tokio::test]
async fn no_question_means_no_fleet_only_after_a_day_of_reported_calls() {
    for (filter, reason) in [
        ("first_seen%3A%3E1d", "Groups form after a day of traffic"),
        ("looks_like%3Atcp%2F*%2Cudp%2F*", "No sensor reports the services"),
    ] {
        let api =
            asking(&[]).on(&format!("GET /lists/devices?filter={filter}"), json!({ "data": [] }));
        for path in [PAGE, "/console/setup"] {
            let shown = api.get(path).await;
            shown.assert_has(reason);
            assert!(!shown.body.contains("No group is waiting"), "{path}");
        }
    }
}
