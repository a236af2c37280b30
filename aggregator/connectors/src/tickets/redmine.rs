//! Issues in Redmine 5.0 or later. The marker ends the subject.

use serde_json::{Value, json};

use super::{Api, Draft, Fault, Found, RemoteTicket, System, items, line, remote};

pub(super) struct Redmine(pub(super) Api);

impl Redmine {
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
        self.0.check_project("projects/{}.json")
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
        let mut issue = self.0.with_fields(json!({
            "project_id": self.0.options.project,
            "subject": format!("{} [{}]", line(&draft.title, 200), draft.marker),
            "description": description(draft),
            // The default is today, with which overdue work would be rejected.
            "start_date": format!("{:.10}", draft.began.min(draft.due).to_rfc3339_millis()),
            "due_date": format!("{:.10}", draft.due.to_rfc3339_millis()),
        }));
        if let Some(tracker) = &self.0.options.issue_type {
            issue["tracker_id"] = tracker.as_str().into();
        }
        self.ticket(&self.0.call("POST", "issues.json", Some(&json!({"issue": issue})))?["issue"])
    }

    fn read(&self, id: &str) -> Result<RemoteTicket, Fault> {
        self.ticket(&self.0.call("GET", &format!("issues/{id}.json"), None)?["issue"])
    }

    fn comment(&self, id: &str, text: &str) -> Result<(), Fault> {
        self.0
            .call("PUT", &format!("issues/{id}.json"), Some(&json!({"issue": {"notes": text}})))
            .map(drop)
    }
}
