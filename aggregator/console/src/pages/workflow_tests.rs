//! The workflow screens against a scripted API.

use crate::prelude::*;
use crate::testing::described::completed;
use crate::testing::{FakeApi, MARKUP};

/// Console paths and the API resource that each shows.
#[rustfmt::skip]
const VIEWS: &[(&str, &str)] = &[
    ("findings", "lists/findings"), ("findings/x", "findings/x"), ("findings/x/evidence/e", "events/e"),
    ("findings/exceptions", "exceptions"), ("findings/suppressions?finding=x", "findings/x"),
    ("findings/x/record", "findings/x"), ("findings?open=x", "findings/x"), ("coverage/networks", "networks"),
    ("addresses/10.0.0.1", "devices"), ("hunts", "hunts"), ("hunts/1", "hunts/1"),
    ("vulnerabilities", "risks/actions"),
    ("vulnerabilities/library", "advisories"), ("vulnerabilities/x", "advisories/x"),
    ("vulnerabilities/recalls", "recalls"), ("recalls/x", "recalls/x/devices"),
    ("segmentation", "policies"), ("segmentation/traffic", "flows/matrix"), ("segmentation/groups", "groups"),
    ("segmentation/remote-access", "remote-access"), ("segmentation/remote-access/vendors", "remote-access/vendors"),
    ("policies/x", "policies/x"), ("policies/x/simulate", "policies/x"), ("policies/x/approve", "policies/x"),
    ("policies/x/export?format=edl", "policies/x/export"), ("policies/x/deploy", "policies/x"), ("policies/x/revisions", "policies/x/revisions"),
    ("admin", "sites"), ("admin/sites/north", "networks"), ("admin/sensors", "sensors"), ("admin/sensors/x", "sensors/x"),
    ("admin/sinks", "sinks"), ("admin/cluster", "cluster/members"), ("admin/audit", "audit"), ("admin/tokens", "credentials"),
];

/// An answer that reads as one resource or as a list, with markup in its texts.
fn answering(resource: &str) -> FakeApi {
    let texts: &[&str] = match resource {
        "events/e" => &["id", "site"],
        "flows/matrix" => &["from", "to"],
        _ => &[
            "name",
            "display_name",
            "title",
            "display_title",
            "subject",
            "reason",
            "action",
            "by",
            "vendor",
            "product",
        ],
    };
    let mut one: Value = texts.iter().map(|name| (*name, MARKUP)).collect();
    if resource == "lists/findings" {
        let finding: Value = completed("Finding", one);
        one = json!({ "finding": finding, "summary": { "columns": [{ "name": "title" }] } });
    }
    if resource == "devices" {
        // The page asks for this shape with `expand=detail`.
        one["seen"] = true.into();
        one = completed("DeviceDetail", one);
    }
    one["data"] = json!([one]);
    FakeApi::new()
        .on("GET /policies/x", json!({ "name": "x" }))
        .on(&format!("GET /{resource}"), one)
}

fn fields(text: &str) -> Vec<(&str, &str)> {
    text.split('&').filter_map(|field| field.split_once('=')).collect()
}

#[tokio::test]
async fn every_view_keeps_markup_as_text_and_renders_without_data() {
    for (path, resource) in VIEWS {
        let url = format!("/console/{path}");
        answering(resource).get(&url).await.assert_escaped();
        assert_eq!(FakeApi::new().get(&url).await.status, 200, "{url}");
    }
}

#[tokio::test]
async fn a_viewer_is_offered_no_change() {
    // A viewer cannot open these.
    let closed = ["admin/tokens", "findings/suppressions?finding=x"];
    for (path, resource) in VIEWS.iter().filter(|(path, _)| !closed.contains(path)) {
        let api = answering(resource).on("GET /whoami", json!({ "operations": [] }));
        let body = api.get(&format!("/console/{path}")).await.body;
        for form in body.split_once("<main").unwrap().1.split("method=\"post\"").skip(1) {
            assert!(!form.split_once("</form>").unwrap().0.contains("<button"), "{path}: {form}");
        }
    }
}

#[tokio::test]
async fn forms_send_the_requests_that_they_describe() {
    #[rustfmt::skip]
    let cases = [
        ("findings", "id=a&id=b&status=ack&assignee=", "POST /findings/triage", json!({ "ids": ["a", "b"], "status": "ack" })),
        ("findings/a", "revision=2&assignee=&note=called", "PATCH /findings/a", json!({ "note": "called" })),
        ("findings/a", "revision=2&unassign=true", "PATCH /findings/a", json!({ "assignee": null })),
        ("findings/suppressions", "rule=host-scan&subject=&until=2026-04-01", "POST /suppressions?preview=true", json!({ "rule": "host-scan", "until": "2026-04-01T23:59:59Z" })),
        ("findings/exceptions", "site=north&tz=Europe/Berlin&from=2026-04-01T22:00&until=2026-04-02T02:00&hosts=&rule=&reason=r", "POST /exceptions", json!({ "site": "north", "from": "2026-04-01T22:00", "until": "2026-04-02T02:00", "tz": "Europe/Berlin", "hosts": [], "reason": "r" })),
        ("findings/a/authorise", "address=10.0.0.9&role=scanner&site=north&reason=r", "POST /detection/hosts", json!({ "address": "10.0.0.9", "role": "scanner", "site": "north", "reason": "r" })),
        ("vulnerabilities/A/devices", "exposure=e&state=clear&reason=r", "PATCH /exposures/e", json!({ "state": null, "reason": "r" })),
        ("vulnerabilities/A/model", "model=M&site=&state=accepted&reason=r", "POST /dispositions", json!({ "advisory": "A", "model": "M", "state": "accepted", "reason": "r" })),
        ("vulnerabilities/A/patch", "ports=80, 90-99", "POST /patches", json!({ "advisory": "A", "ports": ["80", "90-99"], "all_ports": false })),
        ("work-items/7", "unit=7~dev_1&unit=dev_2&mark=done", "PATCH /work-items/7", json!({ "done": ["dev_1", "dev_2"] })),
        ("segmentation", "name=a/b c&class=pacs&vendor=", "POST /policies/a%2Fb%20c/learn", json!({ "class": "pacs" })),
        ("policies/p/approve", "revision=3&site=north", "POST /policies/p/approve", json!({ "revision": 3, "site": "north" })),
        ("policies/p/deploy", "revision=3&site=north&loaded=rules&networks=10.0.0.0/24", "POST /policies/p/confirm", json!({ "revision": 3, "site": "north", "loaded": "rules", "networks": ["10.0.0.0/24"] })),
        ("policies/p/revisions", "revision=1", "POST /policies/p/rollback", json!({ "revision": 1 })),
        ("admin/sites/north/networks", "prefix=10.0.0.0/8&vlan=7&zone=", "POST /networks", json!({ "site": "north", "prefix": "10.0.0.0/8", "vlan": 7, "name": null, "zone": null, "shared": false })),
        ("admin/tokens", "name=n&role=viewer&sites=north", "POST /credentials", json!({ "name": "n", "role": "viewer", "sites": ["north"] })),
        ("admin/sites/north/contacts", "role=security&name=&phone=&role=network&name=Desk&phone=41", "PUT /sites/north/contacts", json!({ "contacts": [{ "role": "network", "name": "Desk", "phone": "41" }] })),
    ];
    for (path, form, request, expected) in cases {
        let api = FakeApi::new().on("POST /findings/triage", json!({})).on(request, json!({}));
        assert!(api.post(&format!("/console/{path}"), &fields(form)).await.status < 400, "{path}");
        assert_eq!(api.sent(request), expected, "{path}");
    }
}

#[tokio::test]
async fn input_that_the_api_would_misread_is_refused() {
    for (path, form, message) in [
        ("admin/sites", "site=north&title=Other", "already has the ID"),
        ("admin/sinks", "name=n&type=syslog", "at least one topic"),
        ("admin/sites/north/networks", "prefix=10.0.0.0/8&vlan=x", "whole number"),
        ("policies/p/approve", "site=north", "names no revision"),
        ("segmentation", "name=..", "Enter a name"),
    ] {
        let answer = FakeApi::new().post(&format!("/console/{path}"), &fields(form)).await;
        assert_eq!(answer.status, 400, "{path}");
        answer.assert_has(message);
    }
}

#[tokio::test]
async fn an_edit_applies_to_the_revision_on_the_screen() {
    let definition = |peers: &[&str]| {
        let entries = peers.iter().map(|peer| json!({
            "action": "allow", "direction": "outbound", "peer": peer, "protocol": "tcp", "ports": "104",
            "family": null, "review": null, "support": null,
        }));
        json!({
            "class": "pacs", "vendor": null, "model": null, "draft": true, "default": "deny",
            "entries": Vec::from_iter(entries), "infer": {}, "bindings": { "north": { "role:b": ["10.0.0.1"] } },
        })
    };
    let policy = json!({ "definition": definition(&["role:a", "role:b"]) });
    let api =
        FakeApi::new().on("GET /policies/p?revision=4", policy).on("PUT /policies/p", json!({}));
    api.post("/console/policies/p/edit/remove", &fields("revision=4&rule=0")).await;
    assert_eq!(
        api.sent("PUT /policies/p"),
        json!({ "definition": definition(&["role:b"]), "expected_revision": 4, "reason": "" })
    );
}

#[tokio::test]
async fn a_decision_that_fails_midway_says_how_far_it_came() {
    let api = FakeApi::new().on("PATCH /exposures/a", json!({})).failing(
        "PATCH /exposures/b",
        404,
        "Gone.",
    );
    let answer = api
        .post(
            "/console/vulnerabilities/A/devices",
            &fields("exposure=a&exposure=b&exposure=c&state=fixed"),
        )
        .await;
    answer.assert_has("recorded for 1 device. The others are unchanged: Gone.");
}

#[tokio::test]
async fn a_simulation_is_called_harmless_only_with_complete_evidence() {
    let sites = json!([{ "flows": 9, "blocked": 1 }]);
    for (result, verdict) in [
        (json!({ "sites": [{ "flows": 0 }] }), "No traffic to test"),
        (
            json!({ "sites": sites, "blocked": [{ "answered": true }] }),
            "Some were working connections",
        ),
        (json!({ "sites": sites, "blocked": [{}], "next_offset": 1 }), "The list is incomplete"),
        (json!({ "sites": sites, "blocked": [{}] }), "No recorded connection"),
    ] {
        let api = FakeApi::new().on("POST /policies/p/simulate", result);
        api.post("/console/policies/p/simulate", &fields("revision=1")).await.assert_has(verdict);
    }
}

#[tokio::test]
async fn an_approver_sees_the_result_of_the_simulation() {
    let sites = ["north", "south"].map(|id| {
        json!({
            "site": id, "simulated_revision": 2, "simulated_flows": 85, "simulated_blocked": 80, "simulated_warnings": [MARKUP],
            "exportable_revision": (id == "north").then_some(2), "approved_revision": 2, "approvals": [{ "by": MARKUP, "warning": "a" }, { "by": "b", "warning": "a" }],
        })
    });
    let api = FakeApi::new().on("GET /policies/p", json!({ "revision": 2, "sites": sites }));
    let answer = api.get("/console/policies/p/approve").await;
    for text in ["80 of 85", "Show North Hospital", "Approve for south"] {
        answer.assert_has(text);
    }
    assert_eq!(answer.body.matches("May be one person").count(), 2, "once for each site");
    answer.assert_escaped();
    let answer = api.get("/console/policies/p/deploy").await;
    answer.assert_has("80 of 85 connections blocked");
    answer.assert_escaped();

    let group =
        json!({ "side": "inbound", "title": MARKUP, "detail": MARKUP, "members": [MARKUP] });
    let question =
        json!({ "id": MARKUP, "kind": "need", "question": MARKUP, "proposed": [MARKUP] });
    let review = json!({ "flows": 85, "blocked": 80, "blocked_answered": 7, "groups": [group], "questions": [question], "limits": [MARKUP] });
    let site = json!({ "site": "north", "simulated_revision": 2 });
    let answer = FakeApi::new()
        .on("GET /policies/p/review", review)
        .on("GET /policies/p", json!({ "revision": 2, "sites": [site] }))
        .get("/console/policies/p/approve")
        .await;
    answer.assert_has("80<small> of 85");
    answer.assert_has("7 were in use");
    answer.assert_escaped();
}

#[tokio::test]
async fn the_review_shows_the_reach_table_of_the_level() {
    let site = json!({ "site": "north" });
    let policy = json!({ "name": "p", "revision": 1, "level": "boundary", "sites": [site] });
    let review = json!({ "devices": 3, "groups": [{ "side": "inbound", "title": MARKUP }] });
    let api = FakeApi::new().on("GET /policies/p/review", review).on("GET /policies/p", policy);
    let shown = api.get("/console/policies/p").await;
    shown.assert_has("class=\"reach");
    shown.assert_escaped();
}

#[tokio::test]
async fn the_networks_of_an_export_carry_over_to_its_deployment() {
    let policy = json!({ "name": "p", "revision": 1, "sites": [{ "site": "north", "exportable_revision": 1 }] });
    let (api, deploy) = (
        FakeApi::new().on("GET /policies/p", policy),
        "/console/policies/p/deploy?network=10.0.0.0%2F24",
    );
    api.get("/console/policies/p/export?network=10.0.0.0/24").await.assert_has(deploy);
    api.get(deploy).await.assert_has("name=\"networks\" value=\"10.0.0.0/24\"");
}

#[tokio::test]
async fn a_hunt_passes_its_file_on_and_lists_skipped_entries() {
    let api = FakeApi::new().on(
        "POST /hunts",
        json!({ "id": 1, "remarks": { "skipped_count": 1, "skipped": [MARKUP] } }),
    );
    api.upload("/console/hunts", &fields("expires=7d"), "203.0.113.7").await.assert_escaped();
    let sent = api.sent("POST /hunts");
    assert_eq!((sent["file"].as_str(), sent["watch"].as_bool()), (Some("203.0.113.7"), Some(true)));
}

#[tokio::test]
async fn only_web_addresses_in_an_advisory_become_links() {
    let advisory = json!({ "url": "javascript:void(0)", "remediations": [{ "url": "https://example.org/fix" }] });
    let answer =
        FakeApi::new().on("GET /advisories/x", advisory).get("/console/vulnerabilities/x").await;
    answer.assert_has("href=\"https://example.org/fix\"");
    assert!(!answer.body.contains("href=\"javascript"));
}

#[tokio::test]
async fn a_safety_warning_stands_only_at_an_action_that_can_harm() {
    let site = json!({ "site": "north", "simulated_revision": 1 });
    let cautions = [json!({ "kind": "flat-network", "headline": "Flat", "text": "C at north" })];
    let api = FakeApi::new()
        .on("GET /policies/x/review", json!({ "site": "north", "cautions": cautions }))
        .on("GET /policies/x", json!({ "name": "x", "revision": 1, "sites": [site] }));
    for (path, notices) in [
        ("findings", 0),
        ("findings/x", 1),
        ("policies/x", 0),
        ("policies/x/approve", 1),
        ("policies/x/export?format=nftables", 0),
        ("policies/x/export?format=nftables&enforce=true", 1),
        ("vulnerabilities/x", 1),
    ] {
        let body = api.get(&format!("/console/{path}")).await.body;
        assert_eq!(
            [body.matches("Patient safety").count(), body.matches("class=\"notice").count()],
            [notices; 2],
            "{path}"
        );
    }
    let body = api.get("/console/policies/x/approve").await.body;
    assert!(
        ["C at North Hospital", "Patient safety", ">Approve</button>"]
            .map(|text| body.find(text).unwrap())
            .is_sorted()
    );
}

#[tokio::test]
async fn a_software_and_a_past_address_lead_to_their_own_pages() {
    for (old, new) in [
        ("vulnerabilities?software=Windows+7", "lists/exposures?filter=software%3A%22Windows+7%22"),
        ("devices?ip=10.0.0.1&at=-21d", "addresses/10.0.0.1?since=-21d&ip=10.0.0.1&at=-21d"),
    ] {
        assert_eq!(
            FakeApi::new().get(&format!("/console/{old}")).await.location,
            format!("/console/{new}")
        );
    }
}

#[tokio::test]
async fn every_traffic_page_takes_the_same_period() {
    for (path, list) in [
        ("segmentation/traffic?", "flows/matrix"),
        ("segmentation/remote-access?", "remote-access"),
        ("addresses/10.0.0.1?", "flows/pairs"),
        ("devices/x?tab=peers&", "flows"),
        ("work-items/changes?", "activity"),
    ] {
        let api = FakeApi::new().on("GET /devices/x", json!({ "id": "x", "seen": true }));
        api.get(&format!("/console/{path}start=2026-03-01&end=2026-03-02"))
            .await
            .assert_has("value=\"2026-03-01\"");
        let request = format!(
            "GET /{list}?since=2026-03-01T00%3A00%3A00Z&until=2026-03-02T23%3A59%3A59.999Z"
        );
        assert_eq!(api.calls(&request).len(), 1, "{path}");
    }
    // The list of connections reads the period as a term.
    let api = FakeApi::new();
    api.get("/console/segmentation/hosts?start=2026-03-01").await;
    assert_eq!(api.calls("GET /lists/connections?query=start%3D2026-03-01").len(), 1);
}

#[tokio::test]
async fn an_advisory_shows_its_fix_and_the_devices_first_and_its_publication_date() {
    let mut remediations = vec![json!({ "category": "mitigation", "details": "Be careful." }); 9];
    remediations.push(json!({ "category": "vendor_fix", "details": "Install 12.3." }));
    let advisory = json!({ "id": "A-1", "remediations": remediations,
        "published_at": "2017-03-17T00:00:00Z", "released_at": "2026-08-14T00:00:00Z" });
    let page = FakeApi::new()
        .on("GET /advisories/A-1", advisory)
        .get("/console/vulnerabilities/A-1")
        .await;
    let order = [
        "Install 12.3.",
        "8 more from the advisory",
        "<h2>0 devices",
        "Published",
        "2017-03-17",
        "Last revised",
    ];
    order.iter().for_each(|text| page.assert_has(text));
    assert!(order.map(|text| page.body.find(text)).is_sorted(), "{}", page.body);
}

#[tokio::test]
async fn health_leads_to_the_sensors_instead_of_listing_them() {
    let answer = FakeApi::new().get("/console/admin/health?site=north").await;
    answer.assert_has("href=\"/console/admin/sensors?site=north\">State of each sensor");
    assert!(!answer.body.contains("<h2>Sensors"));
}

/// The filter that a page last sent to a list.
fn filter_sent(api: &FakeApi, list: &str) -> String {
    let (line, _) = api.calls(&format!("GET /lists/{list}")).pop().unwrap();
    let request = Link::of(&line["GET ".len()..].parse().unwrap());
    Link::of(&format!("/?{}", request.value("query")).parse().unwrap()).value("filter").to_owned()
}

#[tokio::test]
async fn a_page_adds_its_own_terms_to_the_filter() {
    for (path, list, filter) in [
        ("work-items/all", "work-units", "status:open"),
        ("work-items/all?filter=*", "work-units", "*"),
        ("work-items/all?filter=status:overdue", "work-units", "status:overdue"),
        ("work-items/all?filter=status:open&add=status:closed", "work-units", "status:closed"),
        ("work-items/7", "work-units", "* item:7"),
        ("work-items/7?filter=state:done,fixed", "work-units", "state:done,fixed item:7"),
        ("work-items/7?suggest=1&add=late:yes&typed=sta", "work-units", "late:yes item:7"),
        ("vulnerabilities/CVE-1?filter=state:likely", "exposures", "state:likely advisory:\"A-1\""),
    ] {
        let api = FakeApi::new()
            .on("GET /work-items/7", json!({ "id": 7 }))
            .on("GET /advisories/CVE-1", json!({ "id": "A-1" }));
        assert_eq!(api.get(&format!("/console/{path}")).await.status, 200, "{path}");
        assert_eq!(filter_sent(&api, list), filter, "{path}");
    }
}

#[tokio::test]
async fn a_work_item_shows_its_devices_first_with_their_idle_times() {
    let terms = json!([{ "text": "state:open" }, { "text": "item:7" }]);
    let summary = json!({ "total": 1, "terms": terms, "columns": [{ "name": "device" }] });
    let unit =
        json!({ "device": "dev_1", "state": "open", "idle": ["Tue 03:00"], "attachment": MARKUP });
    let answer = FakeApi::new()
        .on("GET /work-items/7", json!({ "id": 7 }))
        .on("GET /lists/work-units", json!({ "data": [{ "id": "7~dev_1" }], "summary": summary }))
        .on("GET /work-items/7/units?device=dev_1", json!({ "data": [unit] }))
        .get("/console/work-items/7")
        .await;
    answer.assert_escaped();
    assert_eq!(answer.body.matches("Remove filter").count(), 1, "the item's own term has no chip");
    let order =
        ["href=\"/console/work-items/7?filter=*\"", "Usually idle Tue 03:00", "class=\"split\""];
    assert!(order.map(|text| answer.body.find(text).expect(text)).is_sorted());
}

#[tokio::test]
async fn an_advisory_offers_a_decision_for_a_listed_device_with_its_basis() {
    let row = json!({ "id": "dev_1~A-1", "devices": { "device": ["asset_1"] }, "values": { "advisory": ["A-1"] } });
    let columns = json!([{ "name": "advisory", "label": "Hidden" }, { "name": "device" }]);
    let answer = FakeApi::new()
        .on("GET /advisories/A-1", json!({ "id": "A-1" }))
        .on(
            "GET /lists/exposures",
            json!({ "data": [row], "summary": { "total": 1, "columns": columns } }),
        )
        .on(
            "GET /exposures?device=asset_1",
            json!({ "data": [{ "id": "asset_1~A-1", "reason": MARKUP }] }),
        )
        .get("/console/vulnerabilities/A-1")
        .await;
    answer.assert_escaped();
    answer.assert_has("name=\"exposure\" value=\"asset_1~A-1\"");
    assert!(!answer.body.contains("Hidden"));
}
