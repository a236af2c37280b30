//! Tickets in stand-ins for ServiceNow and Jira. The leg `connect` uses a real Redmine.

use wardmesh_common::rule::RuleName;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::testkit::tenant;

use super::desk::Desk;
use super::*;
use crate::network::stand_in::{StandIn, reply};

const SYSTEMS: [&str; 3] = ["servicenow", "jira", "jira-data-center"];

impl Group {
    /// With one work item for all six pumps.
    fn with_desk(system: &str, mut settings: Value) -> (Self, StandIn<Desk>) {
        let group = Self::new();
        let desk =
            StandIn::start(Desk { is_cloud: system == "jira", ..Desk::default() }, Desk::answer);
        settings["name"] = "desk".into();
        settings["type"] = system.into();
        settings["url"] = desk.url.clone().into();
        settings["project"] = (system != "servicenow").then_some("BIO").into();
        group.send("POST connectors", settings);
        group.send("POST work-items", json!({"advisory": ADVISORY, "title": "Pumps {noformat}[code]<b>", "due": "2026-02-01"}));
        (group, desk)
    }

    /// Syncs, and returns the work's ticket.
    fn synced_ticket(&self) -> Value {
        self.cluster.sync_connectors();
        self.cluster.get("work-items/1")["tickets"][0].clone()
    }

    /// Adds or replaces a Jira connector for all work.
    fn connect(&self, name: &str, url: &str, project: &str, site: Option<&str>) {
        self.send("POST connectors", json!({"name": name, "type": "jira", "url": url, "project": project, "site": site, "work": "*", "replace": name == "desk"}));
    }

    fn connector_error(&self) -> String {
        self.cluster.list("connectors")[0]["error"].as_str().unwrap_or_default().to_owned()
    }
}

#[test]
fn a_ticket_has_the_work_and_its_closing_clears_nothing() {
    for system in SYSTEMS {
        let (mut group, desk) = Group::with_desk(
            system,
            json!({"work": "device.class:infusion-pump", "fields": {"team": "{\"id\":7}"}}),
        );
        assert_eq!(group.send("POST connectors/desk/test", json!({}))["tickets_made"], 1);
        assert!(desk.state().tickets.is_empty());
        assert_eq!(group.synced_ticket()["number"], "T-0", "{}", group.connector_error());
        assert_eq!(group.cluster.get("work-items/1")["ticket"], "T-0");
        let sent = desk.state().tickets[0].clone();
        let text = sent["description"].to_string();
        for part in [
            "Work 1: Pumps",
            "Update FluxPump 4 to 2.5.0",
            "serial SN001",
            "serial SN006",
            "Urgency: soon. Due: 2026-02-01",
            "/console/work-items/1",
        ] {
            assert!(text.contains(part), "{part}: {text}");
        }
        assert_eq!(sent["team"]["id"], 7);
        assert!(system != "jira" || sent["priority"]["name"] == "High", "{sent}");
        assert!(system != "servicenow" || !sent.to_string().contains("[code]"));
        assert!(system != "jira-data-center" || text.matches("{noformat}").count() == 2);
        assert_eq!(group.synced_ticket()["state"], "open");

        desk.state().is_closed = true;
        assert_eq!(group.synced_ticket()["summary"], "closed there, not yet seen fixed");
        assert_eq!(
            group.cluster.list("lists/work-units?filter=state:open+ticket_state:closed").len(),
            6
        );
        group.update(1, "2.5.0");
        group.send(
            "PATCH work-items/1",
            json!({"done": Vec::from_iter((2..=6).map(|pump| group.id(pump)))}),
        );
        for _ in 0..2 {
            let ticket = group.synced_ticket();
            assert_eq!(ticket["summary"], ticket["status"]);
        }
        group.send("PATCH work-items/1", json!({"reopen": [group.id(2)]}));
        group.synced_ticket();
        let desk = desk.state();
        assert!(
            matches!(&desk.comments[..], [end, again] if end.contains("seen fixed: 1. Marked done: 5") && again.contains("open again")),
            "{:?}",
            desk.comments
        );
        assert_eq!(desk.tickets.len(), 1);
    }
}

#[test]
fn a_lost_request_a_lost_answer_and_a_lagging_search_make_one_ticket() {
    for system in SYSTEMS {
        let (mut group, desk) = Group::with_desk(system, json!({"work": "*"}));
        desk.state().refusal = Some(reply("504 Gateway Timeout", ""));
        desk.state().hangs_up = true;
        desk.state().search_lags = true;
        for made in [0, 1] {
            group.wait(1);
            for _ in 0..3 {
                assert_eq!(group.synced_ticket()["state"], "unconfirmed");
                assert_eq!(desk.state().tickets.len(), made);
            }
        }
        // Neither of these shows that there is no ticket.
        group.wait(1);
        desk.state().search_lags = false;
        desk.state().lacks_correlation = true;
        desk.state().outage = (system != "servicenow").then(|| {
            reply("200 OK\r\nX-Seraph-LoginReason: AUTHENTICATED_FAILED", json!({"issues": []}))
        });
        assert_eq!(group.synced_ticket()["state"], "unconfirmed");
        assert!(group.connector_error().contains(if system == "servicenow" {
            "correlation_id"
        } else {
            "expired"
        }));
        desk.state().lacks_correlation = false;
        desk.state().outage = None;
        assert_eq!(group.synced_ticket()["number"], "T-0");
        assert_eq!(desk.state().tickets.len(), 1);
    }
}

#[test]
fn each_outage_is_named_and_loses_nothing() {
    let (group, desk) = Group::with_desk("servicenow", json!({"work": "*"}));
    desk.state().outage =
        Some(reply("200 OK", "<html><title>Instance Hibernating page</title></html>"));
    group.synced_ticket();
    assert!(group.connector_error().contains("HTML page"));
    desk.state().outage = None;
    for (head, words, state) in [
        ("401 Unauthorized", "secret", "waiting"),
        ("429 Too Many\r\nRetry-After: 900", "after 900 seconds", "waiting"),
        ("403 Forbidden", "Caller is mandatory", "rejected"),
    ] {
        desk.state().refusal =
            Some(reply(head, json!({"error": {"detail": "Caller is mandatory"}})));
        assert_eq!(group.synced_ticket()["state"], state);
        assert!(group.connector_error().contains(words), "{}", group.connector_error());
    }
    assert_eq!(group.synced_ticket()["number"], "T-0");
    assert_eq!(group.connector_error(), "");
}

#[test]
fn a_ticket_holds_only_its_own_sites() {
    for settings in [
        json!({"site": "south"}),
        json!({"work": "-site:north"}),
        json!({"work": "device.site:south"}),
        json!({"work": "*", "findings": "site:south severity:critical"}),
    ] {
        let (group, desk) = Group::with_desk("jira", settings.clone());
        if settings["work"].is_null() {
            assert_eq!(
                group.ask(Some(&group.token("analyst", "south")), "POST tickets/1", json!({})).0,
                202
            );
        }
        group.synced_ticket();
        let sent = desk.state().tickets[0].to_string();
        assert!(
            sent.contains("SN004") && !sent.contains("SN001") && !sent.contains("north"),
            "{sent}"
        );
        let other = group.token("analyst", "north");
        assert!(
            !group.ask(Some(&other), "GET work-items/1", Value::Null).1.to_string().contains("T-0")
        );
        assert_eq!(group.ask(Some(&other), "POST tickets/1", json!({})).0, 409);
    }
}

#[test]
fn a_person_makes_a_ticket_once_and_again_if_it_was_deleted_or_closed() {
    let (group, desk) = Group::with_desk("jira", json!({}));
    assert_eq!(group.synced_ticket(), Value::Null);
    assert_eq!(
        group.ask(Some(&group.token("analyst", "north")), "POST tickets/1", json!({})).0,
        409
    );
    for _ in 0..2 {
        group.send("POST tickets/1", json!({}));
        assert_eq!(group.synced_ticket()["number"], "T-0");
    }
    desk.state().tickets[0] = Value::Null;
    assert_eq!(group.synced_ticket()["state"], "missing");
    group.send("POST tickets/1", json!({"again": true}));
    assert_eq!(group.synced_ticket()["number"], "T-1");
    assert_eq!(group.cluster.get("work-items/1")["ticket"], "T-1");
    for (is_closed, again, number) in
        [(false, true, "T-1"), (true, false, "T-1"), (true, true, "T-2")]
    {
        desk.state().is_closed = is_closed;
        group.synced_ticket();
        group.send("POST tickets/1", json!({"again": again}));
        assert_eq!(group.synced_ticket()["number"], number);
    }
    group.send("POST connectors", json!({"name": "desk", "type": "jira", "url": desk.url.replace("http", "HTTP"), "project": "BIO", "replace": true}));
    assert_eq!(group.synced_ticket()["number"], "T-2", "it is found at the new URL");
}

#[test]
fn a_filter_selects_findings_and_skips_work_that_has_a_ticket() {
    let (mut group, desk) =
        Group::with_desk("servicenow", json!({"work": "*", "findings": "device.serial:SN007"}));
    group.send("PATCH work-items/1", json!({"ticket": "CHG1"}));
    group.report(7, "0.1");
    assert_eq!(group.synced_ticket(), Value::Null);
    let id = group.cluster.list("lists/findings?filter=ticket:T-0")[0]["id"].clone();
    assert!(desk.state().tickets[0].to_string().contains("10.1.0.7"));
    group.send("POST findings/triage", json!({"ids": [id], "status": "resolved"}));
    group.synced_ticket();
    assert!(desk.state().comments[0].contains("resolved in Wardmesh"));
    for (member, value) in
        [("work", "sevrity:high"), ("findings", "-rule:incidents"), ("project", "../x")]
    {
        let mut wrong = json!({"name": "other", "type": "jira", "url": desk.url, "project": "BIO"});
        wrong[member] = value.into();
        assert_eq!(group.ask(None, "POST connectors", wrong).0, 400, "{value}");
    }
}

#[test]
fn a_ticket_that_its_maker_may_not_read_is_not_made_again() {
    let (mut group, desk) = Group::with_desk("servicenow", json!({"work": "*"}));
    desk.state().refusal = Some(reply("201 Created", json!({"result": {}})));
    group.synced_ticket();
    group.wait(1);
    assert_eq!(group.synced_ticket()["replaceable"], true);
    assert!(
        group.connector_error().contains("no search finds it") && desk.state().tickets.is_empty()
    );
    group.send("POST tickets/1", json!({"again": true}));
    assert_eq!(group.synced_ticket()["number"], "T-0");
}

#[test]
fn the_last_comment_counts_a_retired_unit() {
    let (mut group, desk) = Group::with_desk("jira", json!({"work": "*"}));
    group.synced_ticket();
    group.send("POST devices/labels?serial=SN001", json!({"labels": {"lifecycle": "retired"}}));
    group.wait(31 * 24);
    group.send(
        "PATCH work-items/1",
        json!({"done": Vec::from_iter((2..=6).map(|pump| group.id(pump)))}),
    );
    group.synced_ticket();
    let comments = desk.state().comments.concat();
    assert!(comments.contains("and not checked: 1."), "{comments}");
}

#[test]
fn work_without_units_gets_a_ticket() {
    let (mut group, desk) = Group::with_desk("jira", json!({"work": "kind:finding"}));
    let key = AlertKey::new(RuleName::BackupFailing, None, "backups");
    let raise = vec![Alert::new(key, Severity::Medium, "The backup failed".into(), group.wait(1))];
    group.cluster.offline.apply(Alerts { raise, clear: Vec::new() }.into_action(tenant()));
    let failing = &group.cluster.list("findings?rule=backup-failing")[0];
    group.send("POST work-items", json!({"finding": failing["id"]}));
    assert!(group.cluster.list("lists/work-units?filter=item:2").is_empty());
    group.cluster.sync_connectors();
    assert_eq!(group.cluster.get("work-items/2")["ticket"], "T-0");
    assert_eq!(desk.state().tickets.len(), 1);
}

#[test]
fn a_rejected_ticket_that_a_person_has_filed_meanwhile_is_not_made() {
    let (group, desk) = Group::with_desk("jira", json!({"work": "*"}));
    desk.state().refusal = Some(reply("400 Bad Request", json!({"errors": {"team": "required"}})));
    assert_eq!(group.synced_ticket()["state"], "rejected");
    group.send("PATCH work-items/1", json!({"ticket": "BIO-9"}));
    assert_eq!(group.synced_ticket(), Value::Null);
    assert!(desk.state().tickets.is_empty());
}

#[test]
fn a_retry_has_the_current_sites_and_a_made_ticket_keeps_its_own() {
    let (mut group, desk) = Group::with_desk("jira", json!({"work": "*"}));
    desk.state().refusal = Some(reply("504 Gateway Timeout", ""));
    assert_eq!(group.synced_ticket()["state"], "unconfirmed");
    group.connect("desk", &desk.url, "BIO", Some("south"));
    group.wait(1);
    group.synced_ticket();
    let sent = desk.state().tickets[0].to_string();
    assert!(sent.contains("SN004") && !sent.contains("SN001"), "{sent}");
    group.connect("desk", &desk.url, "BIO", None);
    let preview = group.send("POST connectors/desk/test", json!({}));
    assert!(preview["remarks"].to_string().contains("has gained: 1"), "{preview}");
}

#[test]
fn each_project_of_one_system_gets_its_own_ticket() {
    let (group, desk) = Group::with_desk("jira", json!({"work": "*"}));
    group.synced_ticket();
    group.connect("soc", &desk.url, "SEC", None);
    group.send("POST tickets/1", json!({"connector": "soc"}));
    group.synced_ticket();
    assert_eq!(desk.state().tickets.len(), 2);
}

#[test]
fn work_that_ends_before_a_change_of_the_url_gets_its_comment() {
    let (group, desk) = Group::with_desk("jira", json!({"work": "*"}));
    group.synced_ticket();
    group.send(
        "PATCH work-items/1",
        json!({"done": Vec::from_iter((1..=6).map(|pump| group.id(pump)))}),
    );
    group.connect("desk", &desk.url.replace("http", "HTTP"), "BIO", None);
    for _ in 0..2 {
        group.synced_ticket();
    }
    assert_eq!(desk.state().comments.len(), 1);
}

impl Group {
    /// Raises or escalates one finding, and returns its ID.
    fn alarm(&mut self, severity: Severity) -> Value {
        let key = AlertKey::new(RuleName::BackupFailing, None, "backups");
        let raise = vec![Alert::new(key, severity, "The backup failed".into(), self.wait(1))];
        self.cluster.offline.apply(Alerts { raise, clear: Vec::new() }.into_action(tenant()));
        self.cluster.sync_connectors();
        self.cluster.list("findings?rule=backup-failing")[0]["id"].take()
    }
}

#[test]
fn a_ticket_has_the_priority_of_its_severity_and_follows_it() {
    for (system, field, usual, given) in [
        ("servicenow", "urgency", json!("2"), "3"),
        ("jira", "priority", json!({"name": "Medium"}), r#"{"name":"P1"}"#),
    ] {
        let fields = json!({format!("critical:{field}"): given});
        let (mut group, desk) =
            Group::with_desk(system, json!({"findings": "rule:backup-failing", "fields": fields}));
        group.alarm(Severity::Medium);
        assert_eq!(desk.state().tickets[0][field], usual);
        for _ in 0..2 {
            group.alarm(Severity::Critical);
        }
        let desk = desk.state();
        assert!(
            matches!(&desk.comments[..], [one] if one.contains("The severity is now critical")),
            "{:?}",
            desk.comments
        );
        assert_eq!(desk.tickets[0][field].to_string().trim_matches('"'), given);
    }
    let (mut group, desk) = Group::with_desk("jira", json!({"findings": "rule:backup-failing"}));
    let lacking = json!({"errors": {"priority": "Field 'priority' cannot be set. It is not on the appropriate screen, or unknown."}});
    desk.state().refusal = Some(reply("400 Bad Request", lacking));
    group.alarm(Severity::Critical);
    assert_eq!(desk.state().tickets[0]["summary"], "Critical: Wardmesh: The backup failed");
}

#[test]
fn a_unit_that_joins_is_a_comment_and_another_ticket_once_that_is_closed() {
    for system in SYSTEMS {
        let (mut group, desk) = Group::with_desk(system, json!({"work": "*"}));
        group.synced_ticket();
        group.send("PATCH work-items/1", json!({"due": "2026-03-01"}));
        group.synced_ticket();
        for (pump, is_closed, number) in [(7, false, "T-0"), (8, true, "T-1")] {
            desk.state().is_closed = is_closed;
            assert_eq!(group.synced_ticket()["number"], "T-0");
            group.update(pump, "2.4.1");
            for _ in 0..2 {
                assert_eq!(group.synced_ticket()["number"], number, "{}", group.connector_error());
            }
        }
        assert_eq!(group.cluster.get("work-items/1")["ticket"], "T-1");
        let desk = desk.state();
        assert!(
            matches!(&desk.comments[..], [due, unit] if due.contains("now due on 2026-03-01") && unit.contains("SN007")),
            "{:?}",
            desk.comments
        );
        assert!(desk.tickets[1].to_string().contains("SN008"));
    }
}

#[test]
fn work_on_a_finding_takes_over_its_ticket() {
    for work in [json!("kind:finding"), Value::Null] {
        let (mut group, desk) =
            Group::with_desk("jira", json!({"work": work, "findings": "rule:backup-failing"}));
        let id = group.alarm(Severity::Medium);
        group.send("POST work-items", json!({"finding": id}));
        for severity in [Severity::Medium, Severity::High, Severity::High] {
            group.alarm(severity);
        }
        assert_eq!(group.cluster.get("work-items/2")["ticket"], "T-0");
        assert_eq!(group.cluster.list("lists/findings?filter=ticket:T-0").len(), 1);
        let desk = desk.state();
        assert_eq!(desk.tickets.len(), 1);
        assert_eq!(
            desk.comments.iter().filter(|one| one.contains("severity is now high")).count(),
            1,
            "{:?}",
            desk.comments
        );
    }
}
