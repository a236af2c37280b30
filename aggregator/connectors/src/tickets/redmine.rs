//! Issues in Redmine 5.0 or later. The marker ends the subject.

use serde_json::{Value, json};

use super::{
    Api, Draft, Fault, Found, RemoteTicket, Severity, System, items, line, remote, split_name,
};

/// The members of a new issue that Redmine reads, beside those of the mapping. It ignores any other.
const FIELDS: [&str; 13] = [
    "assigned_to_id",
    "category_id",
    "custom_field_values",
    "custom_fields",
    "done_ratio",
    "estimated_hours",
    "fixed_version_id",
    "is_private",
    "parent_issue_id",
    "priority_id",
    "status_id",
    "tracker_id",
    "watcher_user_ids",
];

pub(super) struct Redmine(pub(super) Api);

impl Redmine {
    /// Each installation has its own list of priorities. Medium is its default, and the other severities are that one's neighbours.
    fn priority(&self, severity: Severity) -> Result<Value, Fault> {
        let answer = match self.0.call("GET", "enumerations/issue_priorities.json", None) {
            Err(Fault::NotFound | Fault::Rejected(_)) => return Ok(Value::Null),
            // No ticket was sent yet.
            answer => answer.map_err(|fault| Fault::Refused(fault.to_string()))?,
        };
        let all = answer["issue_priorities"].as_array().into_iter().flatten();
        let active = Vec::from_iter(all.filter(|one| one["active"] != false));
        let last = active.len().saturating_sub(1);
        let usual = active.iter().position(|one| one["is_default"] == true).unwrap_or(last / 2);
        let place = match severity {
            Severity::Critical => usual + 2,
            Severity::High => usual + 1,
            Severity::Medium => usual,
            Severity::Low | Severity::Informational => usual.saturating_sub(1),
        };
        Ok(active.get(place.min(last)).map(|one| one["id"].clone()).unwrap_or_default())
    }

    /// A new issue without its text and dates.
    fn issue(&self, severity: Severity) -> Result<Value, Fault> {
        let mut own = json!({"project_id": self.0.options.project});
        let priority = Some(self.priority(severity)?).filter(|id| !id.is_null());
        priority.into_iter().for_each(|id| own["priority_id"] = id);
        let mut issue = self.0.with_fields(own, severity);
        if let Some(tracker) = &self.0.options.issue_type {
            issue["tracker_id"] = tracker.as_str().into();
        }
        Ok(issue)
    }

    /// Redmine takes its first tracker for an unknown one, and ignores unknown fields.
    fn check_names(&self, project: &Value) -> Result<(), Fault> {
        let trackers = items(&project["project"]["trackers"])?;
        let ids = Vec::from_iter(trackers.iter().map(|one| one["id"].to_string()));
        if let Some(tracker) = self.0.options.issue_type.as_ref().filter(|one| !ids.contains(one)) {
            let name = |one: &Value| {
                format!("{} ({})", one["id"], line(one["name"].as_str().unwrap_or_default(), 40))
            };
            let known = Vec::from_iter(trackers.iter().map(name)).join(", ");
            return Err(Fault::Refused(format!(
                "the project has no tracker {tracker}; it has {known}"
            )));
        }
        let mut names = self.0.options.fields.keys().map(|name| split_name(name).1);
        match names.find(|name| !FIELDS.contains(name)) {
            Some(name) => Err(Fault::Refused(format!(
                "Redmine ignores the field '{name}'; it reads {}",
                FIELDS.join(", ")
            ))),
            None => Ok(()),
        }
    }

    /// Sends an issue without a subject. Redmine never stores that, and lists all of its mistakes.
    fn check_required_fields(&self) -> Result<(), Fault> {
        let mut issue = self.issue(Severity::High)?;
        issue["description"] = "A test".into();
        issue["start_date"] = "2026-01-01".into();
        issue["due_date"] = "2026-01-01".into();
        match self.0.call("POST", "issues.json", Some(&json!({"issue": issue}))) {
            // The mistakes are translated, so only their number tells.
            Err(Fault::Rejected(reason))
                if reason.contains("HTTP 422") && !reason.contains(',') =>
            {
                Ok(())
            }
            Err(Fault::Rejected(reason)) => Err(Fault::Refused(format!(
                "Redmine would reject each ticket; set its required fields with --field. For a test without a subject, {reason}"
            ))),
            answer => answer.map(drop),
        }
    }

    fn ticket(&self, issue: &Value) -> Result<RemoteTicket, Fault> {
        let mut ticket = remote(
            &issue["id"],
            &issue["id"],
            issue["status"]["name"].as_str().unwrap_or_default(),
        )?;
        ticket.number.insert(0, '#');
        ticket.is_closed = issue["status"]["is_closed"] == true;
        ticket.url = format!("{}/issues/{}", self.0.base(), ticket.id);
        Ok(ticket)
    }
}

/// Plain text in each of Redmine's formats: Textile and CommonMark obey the tags, and its older Markdown the indentation.
fn description(draft: &Draft) -> String {
    let plain = draft.lines.join("\n    ").replace('<', "‹").replace('{', "(").replace('}', ")");
    format!("{}\n\n<pre>\n\n    {plain}\n\n</pre>", draft.link)
}

impl System for Redmine {
    /// Elsewhere, a wrong key counts as an anonymous user, whose searches find nothing.
    fn check(&self) -> Result<(), Fault> {
        self.0.call("GET", "users/current.json", None).map(drop)
    }

    fn check_project(&self) -> Result<(), Fault> {
        self.check_names(&self.0.project("projects/{}.json?include=trackers")?)?;
        self.check_required_fields()
    }

    fn find(&self, marker: &str) -> Result<Found, Fault> {
        let answer = self.0.call(
            "GET",
            &format!("issues.json?status_id=*&subject=~{marker}&sort=id"),
            None,
        )?;
        let is_own = |issue: &&Value| {
            issue["subject"]
                .as_str()
                .and_then(|subject| subject.rsplit('[').next())
                .is_some_and(|end| end.starts_with(marker))
        };
        items(&answer["issues"])?
            .iter()
            .find(is_own)
            .map_or(Ok(Found::Nothing), |issue| self.ticket(issue).map(Found::Ticket))
    }

    fn create(&self, draft: &Draft) -> Result<RemoteTicket, Fault> {
        let mut issue = self.issue(draft.severity)?;
        issue["subject"] = format!("{} [{}]", line(&draft.title, 200), draft.marker).into();
        issue["description"] = description(draft).into();
        // The default is today, with which overdue work would be rejected.
        issue["start_date"] =
            format!("{:.10}", draft.began.min(draft.due).to_rfc3339_millis()).into();
        issue["due_date"] = format!("{:.10}", draft.due.to_rfc3339_millis()).into();
        self.ticket(&self.0.call("POST", "issues.json", Some(&json!({"issue": issue})))?["issue"])
    }

    fn read(&self, id: &str) -> Result<RemoteTicket, Fault> {
        self.ticket(&self.0.call("GET", &format!("issues/{id}.json"), None)?["issue"])
    }

    fn revise(&self, id: &str, draft: &Draft, is_graver: bool) -> Result<(), Fault> {
        let mut change = json!({"notes": description(draft)});
        if is_graver && let Some(priority) = self.issue(draft.severity)?.get("priority_id") {
            change["priority_id"] = priority.clone();
        }
        self.0.call("PUT", &format!("issues/{id}.json"), Some(&json!({"issue": change}))).map(drop)
    }

    fn comment(&self, id: &str, text: &str) -> Result<(), Fault> {
        self.0
            .call("PUT", &format!("issues/{id}.json"), Some(&json!({"issue": {"notes": text}})))
            .map(drop)
    }
}
