//! Issues in Jira Cloud (REST API 3) and Jira Data Center (REST API 2). The marker is a label.

use std::sync::OnceLock;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::wording::sentence;

use super::{Api, Draft, Fault, Found, RemoteTicket, Severity, System, items, line, remote};

/// A page of Cloud's search may be empty although another follows.
const SEARCH_PAGES_MAX: usize = 10;

pub(super) struct Jira {
    api: Api,
    is_cloud: bool,
    root: &'static str,
    /// The site behind Atlassian's gateway, which a scoped token needs and which serves no pages.
    site: OnceLock<String>,
}

fn text(text: &str) -> Value {
    json!({"type": "text", "text": text})
}

/// The Atlassian Document Format, with one paragraph for each node.
fn document(nodes: impl IntoIterator<Item = Value>) -> Value {
    let paragraphs = nodes.into_iter().map(|node| json!({"type": "paragraph", "content": [node]}));
    json!({"type": "doc", "version": 1, "content": Value::from_iter(paragraphs)})
}

/// The names in Jira's default scheme.
fn priority(severity: Severity) -> Value {
    let name = match severity {
        Severity::Critical => "Highest",
        Severity::High => "High",
        Severity::Medium => "Medium",
        Severity::Low => "Low",
        Severity::Informational => "Lowest",
    };
    json!({"name": name})
}

impl Jira {
    pub(super) const fn new(api: Api, is_cloud: bool) -> Self {
        Self {
            api,
            is_cloud,
            root: if is_cloud { "rest/api/3" } else { "rest/api/2" },
            site: OnceLock::new(),
        }
    }

    fn call(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value, Fault> {
        self.api.call(method, &format!("{}/{path}", self.root), body)
    }

    /// The names of statuses are translated, and the keys of their categories are not.
    fn ticket(&self, issue: &Value) -> Result<RemoteTicket, Fault> {
        let status = &issue["fields"]["status"];
        let mut ticket =
            remote(&issue["id"], &issue["key"], status["name"].as_str().unwrap_or("New"))?;
        ticket.is_closed = status["statusCategory"]["key"] == "done";
        ticket.url = format!(
            "{}/browse/{}",
            self.site.get().map_or(self.api.base(), String::as_str),
            ticket.number
        );
        Ok(ticket)
    }

    fn description(&self, draft: &Draft) -> Value {
        if !self.is_cloud {
            // Only a brace can end the block of plain text.
            let plain = draft.lines.join("\n").replace('{', "(").replace('}', ")");
            return format!("{}\n\n{{noformat}}\n{plain}\n{{noformat}}", draft.link).into();
        }
        let mut link = text(&draft.link);
        link["marks"] = json!([{"type": "link", "attrs": {"href": draft.link}}]);
        // An empty text node is invalid.
        document(
            [link]
                .into_iter()
                .chain(draft.lines.iter().filter(|one| !one.is_empty()).map(|one| text(one))),
        )
    }
}

impl System for Jira {
    fn check(&self) -> Result<(), Fault> {
        self.find("wardmesh-check")?;
        if self.api.base().contains("/ex/jira/") {
            let server = self.call("GET", "serverInfo", None)?;
            let site = server["baseUrl"]
                .as_str()
                .filter(|url| url.starts_with("https://"))
                .ok_or(Fault::Unexpected)?;
            self.site.get_or_init(|| line(site, 200));
        }
        Ok(())
    }

    fn check_project(&self) -> Result<(), Fault> {
        self.api.project(&format!("{}/project/{{}}", self.root)).map(drop)
    }

    fn find(&self, marker: &str) -> Result<Found, Fault> {
        // A clone of an issue has its labels too.
        let mut query = json!({"jql": format!("labels = \"{marker}\" ORDER BY created ASC"), "fields": ["status", "labels"]});
        for _ in 0..SEARCH_PAGES_MAX {
            let page = self.call(
                "POST",
                if self.is_cloud { "search/jql" } else { "search" },
                Some(&query),
            )?;
            match items(&page["issues"])?.first() {
                Some(issue) => return self.ticket(issue).map(Found::Ticket),
                None if page["nextPageToken"].is_string() => {
                    query["nextPageToken"] = page["nextPageToken"].clone()
                }
                None => return Ok(Found::Nothing),
            }
        }
        Ok(Found::Unsearchable("Jira's search returns only empty pages"))
    }

    fn create(&self, draft: &Draft) -> Result<RemoteTicket, Fault> {
        // Jira rejects `duedate` unless the project's screen has it, so the deadline is only in the text.
        let own = json!({
            "project": {"key": self.api.options.project},
            "issuetype": {"name": self.api.options.issue_type.as_deref().unwrap_or("Task")},
            "summary": line(&draft.title, 255),
            "description": self.description(draft),
            "priority": priority(draft.severity),
            "labels": [draft.marker],
        });
        let mut body = json!({"fields": self.api.with_fields(own, draft.severity)});
        let is_given = self.api.fields(draft.severity).contains_key("priority");
        match self.call("POST", "issue", Some(&body)) {
            // The project's screen lacks the field, or its scheme the name.
            Err(Fault::Rejected(reason)) if reason.contains("priority") && !is_given => {
                let title = format!("{}: {}", sentence(draft.severity.as_str()), draft.title);
                body["fields"]["summary"] = line(&title, 255).into();
                body["fields"].as_object_mut().map(|fields| fields.remove("priority"));
                self.ticket(&self.call("POST", "issue", Some(&body))?)
            }
            answer => self.ticket(&answer?),
        }
    }

    fn revise(&self, id: &str, draft: &Draft, is_graver: bool) -> Result<(), Fault> {
        if is_graver {
            let fields = self
                .api
                .with_priority(json!({"priority": priority(draft.severity)}), draft.severity);
            match self.call("PUT", &format!("issue/{id}"), Some(&json!({"fields": fields}))) {
                // The comment states the severity too.
                Ok(_) | Err(Fault::Rejected(_)) => {}
                Err(fault) => return Err(fault),
            }
        }
        let body = json!({"body": self.description(draft)});
        self.call("POST", &format!("issue/{id}/comment"), Some(&body)).map(drop)
    }

    fn read(&self, id: &str) -> Result<RemoteTicket, Fault> {
        self.ticket(&self.call("GET", &format!("issue/{id}?fields=status"), None)?)
    }

    fn comment(&self, id: &str, words: &str) -> Result<(), Fault> {
        let body = if self.is_cloud { document([text(words)]) } else { words.into() };
        self.call("POST", &format!("issue/{id}/comment"), Some(&json!({"body": body}))).map(drop)
    }

    /// The search reads an index, which lags behind.
    fn settles_within(&self) -> Duration {
        Duration::from_mins(30)
    }
}
