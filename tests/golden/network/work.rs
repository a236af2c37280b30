//! A week's work on six pumps at two sites: work items, models, views, verdicts and undo.

use std::net::Ipv4Addr;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::id::SensorId;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::changes::Changed;
use wardmesh_domain::state::detection::notices::Notice;
use wardmesh_domain::state::detection::work::{Progress, Tracked, Unit, WorkItem};
use wardmesh_domain::state::intents::Intent;
use wardmesh_simulator::{End, Exchange};

use super::cluster::{Cluster, Sensor};
use super::traffic::PCD_01;
use crate::inspected::capture;

mod decided;
pub(super) mod desk;
mod in_effect;
mod lists;
mod mail;
mod sources;
mod tickets;

/// A Monday, 00:00 UTC.
const START: Timestamp = Timestamp::from_parts(1_767_571_200, 0);
const ADVISORY: &str = "FICTIONAL-26-002";

/// Pumps 1 to 3 are at `north`, and 4 to 6 at `south`.
struct Group {
    cluster: Cluster,
    sensors: [SensorId; 2],
    hour: u64,
    read: u64,
}

impl Group {
    fn new() -> Self {
        let mut cluster = Cluster::at(START);
        let sensors = ["north", "south"].map(|site| cluster.add_sensor(site));
        let mut group = Self { cluster, sensors, hour: 0, read: 0 };
        (1..=6).for_each(|pump| group.report(pump, "2.4.1"));
        group.cluster.post(
            "advisories/import",
            &serde_json::from_str(include_str!("../../../cli/demo/pump-advisory.json")).unwrap(),
        );
        group
    }

    fn wait(&mut self, hours: u64) -> Timestamp {
        self.hour += hours;
        let now = START.plus(Duration::from_hours(self.hour));
        self.cluster.offline.advance(now);
        self.cluster.offline.settle();
        self.cluster.follow_up();
        now
    }

    /// An hour later, a pump reports its firmware. Version 2.5.0 also calls its maker, and 0.1 reports to the internet.
    fn report(&mut self, pump: u8, firmware: &str) {
        let mut exchange = Exchange::new(self.wait(1));
        let (site, id) = (u8::from(pump > 3), format!("001B21FFFE0000{pump:02X}"));
        exchange.place(
            End::Client,
            MacAddress([0, 0x1b, 0x21, 0, 0, pump]),
            Ipv4Addr::new(10, site, 0, pump),
            64,
        );
        exchange.place(
            End::Server,
            MacAddress([0, 0x1b, 0x21, 0, site, 100]),
            Ipv4Addr::new(10, site, 0, 100),
            64,
        );
        [End::Client, End::Server].into_iter().for_each(|end| exchange.announce(end));
        let serial = format!("SN00{pump}");
        let rows = [
            ("531970^MDC_ID_MODEL_MANUFACTURER", "Fluxline"),
            ("531969^MDC_ID_MODEL_NUMBER", "FluxPump 4"),
            ("531972^MDC_ID_PROD_SPEC_SERIAL", &serial),
            ("531975^MDC_ID_PROD_SPEC_SW", firmware),
        ];
        let rows = rows
            .map(|(code, value)| format!("OBX|2|ST|{code}^MDC|1.0.0.1|{value}||||||R\r"))
            .concat();
        let message = format!(
            "\x0bMSH|^~\\&|P^{id}^EUI-64|ICU|ENGINE|MAIN|20260105080000||ORU^R01|1|P|2.6|||||||||{PCD_01}\rOBR|1\r\
             OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||P^^{id}^EUI-64\r{rows}\x1c\r"
        );
        if firmware == "0.1" {
            exchange.place(
                End::Server,
                MacAddress([0, 0x1b, 0x21, 0, site, 254]),
                Ipv4Addr::new(93, 184, 216, 34),
                50,
            );
        }
        exchange.connection(
            2575,
            &[(End::Client, message.as_bytes()), (End::Server, b"\x06")],
            1_460,
        );
        if firmware == "2.5.0" {
            exchange.place(
                End::Server,
                MacAddress([0, 0x1b, 0x21, 0, site, 254]),
                Ipv4Addr::new(93, 184, 216, 34),
                50,
            );
            exchange.connection(8883, &[(End::Client, b"hello"), (End::Server, b"hello")], 1_460);
        }
        self.cluster.ingest(
            self.sensors[usize::from(site)],
            &Sensor::Current.read(capture(exchange.frames()).path()),
        );
        self.wait(0);
    }

    /// A pump reports a new version twice, which outweighs its single report of the old one.
    fn update(&mut self, pump: u8, firmware: &str) {
        (0..2).for_each(|_| self.report(pump, firmware));
    }

    fn ask(&self, token: Option<&str>, line: &str, body: Value) -> (u16, Value) {
        let (status, text) = self.cluster.request_as(token, line, &body);
        (status, serde_json::from_str(&text).unwrap_or_default())
    }

    #[track_caller]
    fn send(&self, line: &str, body: Value) -> Value {
        let (status, answer) = self.ask(None, line, body);
        assert!(status < 300, "{line}: {answer}");
        answer
    }

    fn token(&self, role: &str, site: &str) -> String {
        self.send("POST credentials", json!({"name": site, "role": role, "sites": [site]}))["token"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    fn id(&self, pump: u8) -> String {
        self.cluster.list(&format!("devices?serial=SN00{pump}"))[0]["id"]
            .as_str()
            .unwrap()
            .to_owned()
    }

    /// The first letter of each unit's state, by serial number.
    fn states(&self) -> String {
        let mut units = self.cluster.list("work-items/1/units");
        units.sort_by_key(|unit| unit["serial"].to_string());
        units.iter().map(|unit| &unit["state"].as_str().unwrap()[..1]).collect()
    }

    fn sink(&self, sites: Value) {
        let sink = json!({"name": "desk", "type": "webhook", "url": "http://127.0.0.1:9/", "topics": ["work", "views"], "sites": sites, "replace": true});
        self.send("POST sinks", sink);
    }

    /// The notices since the last call.
    fn notices(&mut self) -> Vec<Notice> {
        let state = self.cluster.offline.state();
        let after = std::mem::replace(&mut self.read, state.last_change());
        state
            .changes_after(after)
            .filter_map(|change| {
                if let Changed::Notice(notice) = &change.subject {
                    Some((**notice).clone())
                } else {
                    None
                }
            })
            .collect()
    }

    fn occasions(&mut self) -> Vec<&'static str> {
        self.notices().iter().map(|notice| notice.occasion.as_str()).collect()
    }
}

#[test]
fn a_unit_closes_on_the_fixed_version_and_reopens_on_the_old_one() {
    let mut group = Group::new();
    let item = group.send("POST work-items", json!({"advisory": ADVISORY, "owner": "biomed"}));
    assert_eq!(
        (&item["total"], &item["severity"], &item["due"].as_str().unwrap()[..10]),
        (&json!(6), &json!("critical"), "2026-02-04")
    );
    assert_eq!(group.ask(None, "POST work-items", json!({"advisory": ADVISORY})).0, 409);
    group.update(1, "2.5.0");
    group.update(2, "2.4.7");
    // A label does not outvote the pump, and a tick lasts only until the pump contradicts it.
    group.send(&format!("PATCH devices/{}", group.id(3)), json!({"firmware": "2.5.0"}));
    group.send("PATCH work-items/1", json!({"done": [group.id(4), group.id(5)]}));
    group.wait(1);
    assert_eq!(group.states(), "fooddo");
    group.report(4, "2.4.1");
    group.report(7, "2.4.1");
    assert_eq!(group.states(), "fooodoo");
    let item = group.cluster.get("work-items/1");
    assert_eq!(["done", "confirmed", "total"].map(|member| &item[member]), [2, 1, 7]);

    assert_eq!(group.ask(None, "PATCH work-items/1", json!({"status": "closed"})).0, 409);
    group.send("PATCH work-items/1", json!({"status": "closed", "note": "The rest are sold."}));
    group.notices();
    group.report(1, "2.4.1");
    assert_eq!(
        (&group.cluster.get("work-items/1")["status"], &group.states()[..1]),
        (&json!("open"), "o")
    );
    assert_eq!(group.occasions(), ["work.updated"]);
}

#[test]
fn a_finished_unit_reopens_after_a_changed_advisory_and_not_for_another_verdict() {
    let mut group = Group::new();
    group.send("POST work-items", json!({"advisory": ADVISORY}));
    group.update(1, "2.5.0");
    // Another release has judged the second pump's version to be fixed.
    let item = WorkItem::all(&group.cluster.offline.state()).next().cloned().unwrap();
    let unit =
        item.units.iter().find(|unit| unit.device.to_string() == group.id(2)).cloned().unwrap();
    let at = group.wait(1);
    let unit =
        Unit { progress: Progress::Fixed, reason: "It reports 2.4.1".to_owned(), at, ..unit };
    let tracked = Tracked { number: 1, revision: item.revision, units: vec![unit], untracked: 0 };
    group.cluster.offline.apply(Intent::TrackWork(tracked).into_action(item.tenant));
    group.report(2, "2.4.1");
    group.wait(1);
    assert_eq!(group.states(), "ffoooo");
    let units = group.cluster.list("work-items/1/units");
    let doubted = units.iter().filter(|unit| {
        unit["reason"].as_str().is_some_and(|text| text.contains("no longer confirmed"))
    });
    assert_eq!(Vec::from_iter(doubted.map(|unit| unit["device"].as_str().unwrap())), [group.id(2)]);

    let revised = include_str!("../../../cli/demo/pump-advisory.json")
        .replace("2.5.0", "2.6.0")
        .replace(r#""version": "1""#, r#""version": "2""#);
    group.cluster.post("advisories/import", &serde_json::from_str(&revised).unwrap());
    group.wait(1);
    assert_eq!(group.states(), "oooooo");
}

#[test]
fn a_unit_that_vex_cleared_reopens_when_the_statement_is_reversed() {
    let mut group = Group::new();
    let advisory = include_str!("../../../cli/demo/pump-advisory.json")
        .replace(ADVISORY, "FICTIONAL-26-900")
        .replace("Fluxline", "Libraries")
        .replace("FluxPump 4", "Parser");
    let mut advisory: Value = serde_json::from_str(&advisory).unwrap();
    advisory["vulnerabilities"][0]["cve"] = json!("CVE-2099-0001");
    group.cluster.post("advisories/import", &advisory);
    let attach = "sboms/import?vendor=Fluxline&model=FluxPump+4&firmware=2.4.1";
    let component = json!({"name": "parser", "version": "1.2", "bom-ref": "p"});
    group.cluster.post(attach, &json!({"bomFormat": "CycloneDX", "components": [component]}));
    group.send("POST work-items", json!({"advisory": "FICTIONAL-26-900"}));
    // This pump stays affected, and so keeps the item open.
    group.cluster.post(
        &attach.replace("2.4.1", "2.4.2"),
        &json!({"bomFormat": "CycloneDX", "components": [component]}),
    );
    group.update(6, "2.4.2");
    for (state, expected) in [("not_affected", "dddddo"), ("exploitable", "oooooo")] {
        group.wait(48);
        let statement =
            json!({"id": "CVE-2099-0001", "analysis": {"state": state}, "affects": [{"ref": "p"}]});
        group
            .cluster
            .post(attach, &json!({"bomFormat": "CycloneDX", "vulnerabilities": [statement]}));
        group.wait(1);
        assert_eq!(group.states(), expected, "{state}");
    }
}

#[test]
fn a_remedy_and_a_recall_become_work() {
    let mut group = Group::new();
    let remedy = group
        .cluster
        .list("risks/actions")
        .into_iter()
        .find(|one| one["kind"] == "update")
        .unwrap();
    let key = remedy["key"].as_str().unwrap();
    assert_eq!(
        group.cluster.list(&format!("devices?remedy={}", key.replace(' ', "+"))).len() as u64,
        remedy["devices"]
    );
    assert_eq!(
        group.send("POST work-items", json!({"remedy": key, "sites": ["north"]}))["total"],
        3
    );
    let recall = json!({"recall_number": "Z-1", "recalling_firm": "Fluxline", "product_description": "FluxPump 4", "status": "Ongoing"});
    group.cluster.post("recalls/import", &json!({"results": [recall]}));
    group.send("POST work-items", json!({"recall": "Z-1", "fixed_version": "2.4.10"}));
    group.update(1, "2.5.0");
    group.update(2, "2.4.9");
    assert_eq!(
        (group.states().as_str(), &group.cluster.get("work-items/2")["confirmed"]),
        ("foo", &json!(1))
    );
}

#[test]
fn a_site_sees_and_marks_only_its_own_units() {
    let group = Group::new();
    group.send("POST work-items", json!({"advisory": ADVISORY, "note": "North is late."}));
    group.send("POST work-items", json!({"advisory": ADVISORY, "sites": ["north"]}));
    let token = group.token("clinical-engineer", "south");
    let ask = |line: &str, body| group.ask(Some(&token), line, body);
    let (list, units) =
        (ask("GET work-items", json!({})).1, ask("GET work-items/1/units", json!({})).1);
    assert_eq!((list["data"].as_array().unwrap().len(), &list["data"][0]["total"]), (1, &json!(3)));
    assert!(!format!("{list}{units}").to_lowercase().contains("north"), "{list}");
    assert_eq!(ask("GET work-items/2", json!({})).0, 404);
    assert_eq!(ask("PATCH work-items/1", json!({"done": [group.id(1)]})).0, 404);
    assert_eq!(ask("PATCH work-items/1", json!({"owner": "me"})).0, 403);
    assert_eq!(ask("PATCH work-items/1", json!({"done": [group.id(4)]})).1["done"], 1);
    for (member, value) in
        [("ticket_url", "javascript:alert(1)"), ("due", "31/01/2026"), ("owner", "a\nb")]
    {
        assert_eq!(
            group.ask(None, "PATCH work-items/1", json!({member: value})).0 / 100,
            4,
            "{member}"
        );
    }
}

#[test]
fn overdue_work_and_expiring_acceptances_notify_once() {
    let mut group = Group::new();
    group.sink(json!([]));
    group.send("POST work-items", json!({"advisory": ADVISORY, "due": "2026-01-06"}));
    let accept = json!({"advisory": ADVISORY, "model": "FluxPump 4", "site": "south", "state": "accepted", "until": "2026-01-25", "reason": "On order"});
    group.send("POST dispositions", accept);
    group.wait(1);
    assert_eq!((group.occasions(), group.states()), (vec!["work.created"], "oooddd".to_owned()));
    assert_eq!(
        ["7d", "30d"].map(|span| group.cluster.list(&format!("acceptances?within={span}")).len()),
        [0, 1]
    );
    assert_eq!(
        ["north", "south"].map(|site| group
            .cluster
            .list(&format!("work-items?status=overdue&site={site}"))
            .len()),
        [0, 0]
    );
    for (days, expected) in [
        (2, &["work.overdue"][..]),
        (1, &[]),
        (5, &["acceptance.expiring"]),
        (1, &["work.overdue"]),
    ] {
        group.wait(24 * days);
        assert_eq!(group.occasions(), expected, "after {} hours", group.hour);
    }
    assert_eq!(
        ["north", "south"].map(|site| group
            .cluster
            .list(&format!("work-items?status=overdue&site={site}"))
            .len()),
        [1, 0]
    );
    group.wait(24 * 13);
    assert_eq!(
        (&group.cluster.list("acceptances")[0]["expired"], group.states().as_str()),
        (&json!(true), "oooooo")
    );
}

#[test]
fn a_view_is_delivered_within_its_owners_sites() {
    let mut group = Group::new();
    group.sink(json!([]));
    let token = group.token("analyst", "south");
    let view = json!({"list": "devices", "query": "class=infusion-pump&columns=serial,firmware", "sink": "desk", "every": "tuesday", "tz": "Asia/Tokyo", "notify": true});
    assert_eq!(group.ask(Some(&token), "PUT views/pumps", view).0, 200);
    assert_eq!(
        group
            .ask(
                Some(&token),
                "PUT views/weekly",
                json!({"list": "report", "sink": "desk", "every": "tuesday", "tz": "Asia/Tokyo"})
            )
            .0,
        200
    );
    for query in ["colour=red", "class=infusion-pumps", "columns=name,colour", "sort=colour"] {
        assert_eq!(
            group.ask(Some(&token), "PUT views/x", json!({"list": "devices", "query": query})).0,
            400,
            "{query}"
        );
    }
    let saved = group
        .cluster
        .offline
        .state()
        .saved_view(&"default".parse().unwrap(), "pumps")
        .unwrap()
        .runs
        .clone();
    assert_eq!(
        saved.members.map(|members| members.len()),
        Some(3),
        "the devices at the time of saving"
    );
    group.report(0, "2.4.1");
    assert_eq!(group.notices(), []);
    group.report(8, "2.4.1");
    assert_eq!(group.notices().remove(0).title, "1 device entered the view pumps");
    // Tuesday 07:00 in Tokyo is Monday 22:00 UTC.
    group.wait(21 - group.hour);
    assert_eq!(group.notices(), []);
    group.wait(1);
    assert_eq!(group.occasions(), ["view.scheduled"; 2]);
    let file = |name| {
        group
            .cluster
            .offline
            .state()
            .saved_view(&"default".parse().unwrap(), name)
            .unwrap()
            .file
            .clone()
            .unwrap()
            .1
    };
    let (csv, report) = (file("pumps"), file("weekly"));
    assert!(
        csv.starts_with("\u{feff}Device,Serial,Firmware\n")
            && csv.contains("SN004")
            && !csv.contains("SN001"),
        "{csv}"
    );
    assert!(report.contains("south") && !report.contains("north"));
    group.report(9, "2.4.1");
    group.wait(24 * 7);
    assert!(
        group
            .notices()
            .iter()
            .any(|notice| notice.facts[0].1 == "Devices: 5 (+1 since 2026-01-05)")
    );

    group.sink(json!(["north"]));
    group.wait(24 * 7);
    assert_eq!(
        (group.notices(), &group.cluster.get("views/pumps")["error"]),
        (vec![], &json!("Its sink may not receive data of its sites."))
    );
}

#[test]
fn a_model_shows_what_its_update_needs_and_who_would_block_it() {
    let mut group = Group::new();
    group.cluster.post(
        "policies/pumps/learn",
        &json!({"class": "infusion-pump", "level": "services", "site": "south"}),
    );
    group.cluster.post("policies/pumps/simulate", &json!({}));
    group.update(1, "2.5.0");
    let review = group.cluster.get("models/review?model=fluxpump+4");
    assert_eq!(review["advisories"][0]["versions"]["2.4.1"], "affected");
    assert_ne!(review["advisories"][0]["versions"]["2.5.0"], "affected");
    assert_eq!(review["units"].as_array().unwrap().len(), 3);
    let traffic = group.cluster.get("models/traffic?model=FluxPump+4");
    let [new, usual] = &traffic["connections"].as_array().unwrap()[..] else { panic!("{traffic}") };
    assert_eq!(
        (&new["peer"], &new["introduced_by"], &usual["introduced_by"]),
        (&json!("93.184.216.34"), &json!("2.5.0"), &Value::Null)
    );
    assert!(
        new["policies"]
            .as_array()
            .unwrap()
            .iter()
            .any(|one| one["site"] == "south" && one["outcome"] == "blocked"),
        "{new}"
    );
    assert_eq!(
        group.cluster.list("flows/pairs?from=infusion-pump&to=external")[0]["client"]["id"],
        group.id(1)
    );
    for (filter, count) in [
        ("internet=outbound", 1),
        ("service=tcp/8883", 1),
        ("exposed=yes&vital=true", 5),
        ("first_seen_since=-210m&category=medical", 2),
        ("not_seen_since=-210m&category=medical", 3),
    ] {
        assert_eq!(
            group.cluster.list(&format!("devices?external=false&{filter}")).len(),
            count,
            "{filter}"
        );
    }

    group.cluster.post(
        "advisories/import",
        &serde_json::from_str(include_str!("../../../cli/demo/advisory.json")).unwrap(),
    );
    let unowned = group.cluster.get("models/review?vendor=Glucolux&model=DropGas+2&firmware=2.0");
    assert_eq!(
        (&unowned["advisories"][0]["versions"]["2.0"], &unowned["units"]),
        (&json!("affected"), &json!([]))
    );
    assert_eq!(
        group.cluster.list("exposures?advisory=FICTIONAL-26-001").len(),
        0,
        "a review stores nothing"
    );
}

#[test]
fn an_undo_restores_all_but_what_was_changed_again() {
    let group = Group::new();
    let owners = || {
        (1..=3)
            .map(|pump| group.cluster.get(&format!("devices/SN00{pump}"))["owner"].clone())
            .collect::<Value>()
    };
    group.send(&format!("PATCH devices/{}", group.id(1)), json!({"owner": "ICU"}));
    let all = "POST devices/labels?class=infusion-pump";
    assert_eq!(group.ask(None, all, json!({"expected": 5, "labels": {"owner": "IT"}})).0, 409);
    group.send(all, json!({"expected": 6, "labels": {"owner": "IT"}}));
    let change = group.cluster.list("changes").remove(0);
    assert_eq!(change["summary"], "Labelled 6 devices: owner = IT");
    group.send(&format!("PATCH devices/{}", group.id(2)), json!({"owner": "Ward 4"}));
    let undo = format!("POST changes/{}/undo", change["id"]);
    assert_eq!(group.ask(Some(&group.token("analyst", "south")), &undo, json!({})).0, 404);
    assert_eq!(group.send(&undo, json!({}))["kept"], 1);
    assert_eq!(
        (owners(), group.ask(None, &undo, json!({})).0),
        (json!(["ICU", "Ward 4", null]), 409)
    );
}

#[test]
fn a_verdict_lasts_while_its_finding_is_resolved() {
    let mut group = Group::new();
    group.report(1, "0.1");
    let finding = group.cluster.list("findings").remove(0);
    let (id, rule) = (finding["id"].as_str().unwrap(), finding["rule"].as_str().unwrap());
    assert_eq!(
        group
            .ask(
                None,
                "POST findings/triage",
                json!({"ids": [id], "status": "ack", "verdict": "benign"})
            )
            .0
            / 100,
        4
    );
    group.send(
        "POST findings/triage",
        json!({"ids": [id], "status": "resolved", "assignee": "Night", "verdict": "benign"}),
    );
    let count = |query: &str| group.cluster.list(&format!("findings?{query}")).len();
    assert_eq!(
        [
            count("verdict=benign"),
            count("verdict=true_positive"),
            count(&format!("assignee=night&q={rule}")),
            count("q=nowhere")
        ],
        [1, 0, 1, 0]
    );
    assert!(group.cluster.get("findings/counts")["median_seconds_to_resolve"].is_u64());
    group.send(&format!("POST changes/{}/undo", group.cluster.list("changes")[0]["id"]), json!({}));
    let now = group.cluster.get(&format!("findings/{id}"));
    assert_eq!(
        ["status", "assignee", "verdict"].map(|member| &now[member]),
        [&json!("open"), &Value::Null, &Value::Null]
    );
}

#[test]
fn a_model_names_the_reported_firmware_beside_a_label_and_a_site_counts_its_own_units() {
    let group = Group::new();
    group
        .cluster
        .post("devices/labels", &json!({"ids": [group.id(1)], "labels": {"firmware": "2.5.0"}}));
    let versions =
        group.cluster.get("models/review?model=FluxPump+4")["advisories"][0]["versions"].take();
    assert!(
        versions["2.5.0"].is_null() && versions["2.5.0 (reports 2.4.1)"].is_string(),
        "{versions}"
    );
    group.cluster.post("work-items", &json!({"advisory": ADVISORY}));
    assert_eq!(
        ["", "?site=south"]
            .map(|query| group.cluster.list(&format!("work-items{query}"))[0]["total"].clone()),
        [6, 3]
    );
    assert_eq!(
        group
            .ask(
                None,
                "PATCH work-items/1",
                json!({"done": [group.id(2)], "reopen": [group.id(2)]})
            )
            .0,
        400
    );
}

#[test]
fn a_retired_unit_is_deferred_until_it_is_heard_and_later_leaves_the_figures() {
    let mut group = Group::new();
    group.send("POST work-items", json!({"advisory": ADVISORY}));
    group.wait(1);
    for serial in ["SN001", "SN002"] {
        let line = format!("POST devices/labels?serial={serial}");
        group.send(&line, json!({"labels": {"lifecycle": "retired"}}));
    }
    group.wait(1);
    assert_eq!(group.states(), "ddoooo");
    group.report(2, "2.4.1");
    assert_eq!(group.states(), "dooooo");

    group.wait(20 * 24);
    group.report(2, "2.4.1");
    group.wait(20 * 24);
    let count = |filter: &str| group.cluster.list(&format!("devices?{filter}")).len();
    assert_eq!(count("class=infusion-pump&listed=false"), 5);
    for filter in ["lifecycle=retired&serial=SN001", "q=SN001", "ip=10.0.0.1"] {
        assert_eq!(count(filter), 1, "{filter}");
    }
    let stored =
        group.send("POST groups", json!({"name": "pumps", "filter": "class=infusion-pump"}));
    assert_eq!(stored["devices"], 6, "a firewall's group keeps it: {stored}");
}
