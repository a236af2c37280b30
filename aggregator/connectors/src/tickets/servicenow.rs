//! Incidents in ServiceNow's Table API. The marker is the `correlation_id`.

use serde_json::{Value, json};

use super::{Api, Draft, Fault, Found, RemoteTicket, Severity, System, items, line, remote};

const TABLE: &str = "api/now/table/incident";
const FIELDS: &str = "sysparm_fields=sys_id,number,state,active,correlation_id";

const OPEN: [(&str, &str); 3] = [("1", "New"), ("2", "In progress"), ("3", "On hold")];
const CLOSED: [(&str, &str); 3] = [("6", "Resolved"), ("7", "Closed"), ("8", "Cancelled")];

pub(super) struct ServiceNow(pub(super) Api);

/// ServiceNow's default lookup makes the priorities 1 to 5 of these.
fn priority(severity: Severity) -> Value {
    let (impact, urgency) = match severity {
        Severity::Critical => ("1", "1"),
        Severity::High => ("2", "1"),
        Severity::Medium => ("2", "2"),
        Severity::Low => ("3", "2"),
        Severity::Informational => ("3", "3"),
    };
    json!({"impact": impact, "urgency": urgency})
}

/// ServiceNow drops a field that the user may not write, and still answers with success.
fn check_priority(sent: &Value, stored: &Value) -> Result<(), Fault> {
    let is_dropped = |field: &&str| {
        sent[*field].is_string() && stored[*field].is_string() && sent[*field] != stored[*field]
    };
    match ["impact", "urgency"].into_iter().find(is_dropped) {
        Some(field) => Err(Fault::Refused(format!(
            "ServiceNow has not stored the {field} of {:.40}: let the connector's user write impact and urgency",
            stored["number"].as_str().unwrap_or("an incident")
        ))),
        None => Ok(()),
    }
}

/// In a journal, `[code]` starts HTML. Business rules often copy other fields into one.
fn plain(text: &str) -> String {
    text.replace('[', "(").replace(']', ")")
}

fn description(draft: &Draft) -> String {
    format!("{}\n\n{}", draft.link, plain(&draft.lines.join("\n")))
}

impl ServiceNow {
    fn ticket(&self, row: &Value) -> Result<RemoteTicket, Fault> {
        let state = row["state"].as_str().unwrap_or_default();
        let name = OPEN
            .iter()
            .chain(&CLOSED)
            .find(|(code, _)| *code == state)
            .map_or(state, |(_, name)| name);
        let mut ticket = remote(&row["sys_id"], &row["number"], name)?;
        ticket.is_closed =
            CLOSED.iter().any(|(code, _)| *code == state) || row["active"] == "false";
        ticket.url = format!("{}/incident.do?sys_id={}", self.0.base(), ticket.id);
        Ok(ticket)
    }
}

impl System for ServiceNow {
    fn check(&self) -> Result<(), Fault> {
        self.find("wardmesh-check").map(drop)
    }

    /// A condition on a field that the instance does not know is dropped, and any incident is returned.
    fn find(&self, marker: &str) -> Result<Found, Fault> {
        let path =
            format!("{TABLE}?sysparm_query=correlation_id%3D{marker}&sysparm_limit=100&{FIELDS}");
        let answer = self.0.call("GET", &path, None)?;
        let rows = items(&answer["result"])?;
        match rows.iter().find(|row| row["correlation_id"] == marker) {
            Some(row) => self.ticket(row).map(Found::Ticket),
            None if rows.is_empty() => Ok(Found::Nothing),
            None => Ok(Found::Unsearchable(
                "ServiceNow ignores the search by correlation_id: let the connector's user read that field",
            )),
        }
    }

    fn create(&self, draft: &Draft) -> Result<RemoteTicket, Fault> {
        let priority = priority(draft.severity);
        let own = json!({
            "short_description": plain(&line(&draft.title, 160)),
            "description": description(draft),
            "impact": priority["impact"],
            "urgency": priority["urgency"],
            "due_date": format!("{:.19}", draft.due.to_rfc3339_millis()).replace('T', " "),
            "correlation_id": draft.marker,
            "correlation_display": "Wardmesh",
        });
        let body = self.0.with_fields(own, draft.severity);
        let answer = self.0.call("POST", TABLE, Some(&body))?;
        check_priority(&body, &answer["result"])?;
        self.ticket(&answer["result"])
    }

    fn read(&self, id: &str) -> Result<RemoteTicket, Fault> {
        self.ticket(&self.0.call("GET", &format!("{TABLE}/{id}?{FIELDS}"), None)?["result"])
    }

    fn revise(&self, id: &str, draft: &Draft, is_graver: bool) -> Result<(), Fault> {
        // Apart from the note, which a retry must not repeat.
        if is_graver {
            let body = self.0.with_priority(priority(draft.severity), draft.severity);
            check_priority(
                &body,
                &self.0.call("PATCH", &format!("{TABLE}/{id}"), Some(&body))?["result"],
            )?;
        }
        self.comment(id, &description(draft))
    }

    fn comment(&self, id: &str, text: &str) -> Result<(), Fault> {
        self.0.call("PATCH", &format!("{TABLE}/{id}"), Some(&json!({"work_notes": text}))).map(drop)
    }
}

#[test]
fn a_priority_that_was_not_stored_is_a_fault() {
    let sent = priority(Severity::Critical);
    assert!(check_priority(&sent, &json!({"impact": "1", "urgency": "1"})).is_ok());
    let dropped = check_priority(&sent, &json!({"number": "INC1", "impact": "1", "urgency": "3"}));
    assert!(matches!(dropped, Err(Fault::Refused(why)) if why.contains("urgency of INC1")));
}
