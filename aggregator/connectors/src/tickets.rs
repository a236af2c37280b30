//! Ticket systems behind one trait. None of them creates a ticket idempotently, so each carries a marker that a search finds.

use std::collections::BTreeMap;
use std::time::Duration;

use serde_json::Value;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::RemoteTicket;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::resources::connectors::{Settings, Source};

use crate::client::{Client, Fault};
pub use crate::sinks::formats::line;

mod jira;
mod redmine;
mod servicenow;

/// Users' own fields of one connector.
const FIELDS_MAX: usize = 32;

/// The fields that the mappings fill.
const OWN_FIELDS: &str = "correlation_display correlation_id description due_date issuetype project project_id short_description start_date subject summary";

/// The options of a ticket connector.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    pub project: Option<String>,
    /// Jira's issue type, or the number of Redmine's tracker.
    pub issue_type: Option<String>,
    /// Filters of work units and of findings. Without one, only a person makes such a ticket.
    pub work: Option<String>,
    pub findings: Option<String>,
    /// Further fields of each new ticket. A name such as `high:urgency` is for one severity.
    pub fields: BTreeMap<String, String>,
}

impl Options {
    pub fn of(settings: &Settings) -> Self {
        let pairs = || {
            settings
                .columns
                .iter()
                .filter(|_| settings.source.has_tickets())
                .filter_map(|pair| pair.split_once('='))
        };
        let value =
            |wanted| pairs().find(|(name, _)| *name == wanted).map(|(_, value)| value.to_owned());
        let fields = pairs().filter_map(|(name, value)| {
            Some((name.strip_prefix("field.")?.to_owned(), value.to_owned()))
        });
        Self {
            project: value("project"),
            issue_type: value("issue_type"),
            work: value("work"),
            findings: value("findings"),
            fields: fields.collect(),
        }
    }

    /// Checks the options, and returns them as [`Settings::columns`] stores them.
    pub fn stored(&self, source: Source) -> Result<Vec<String>, String> {
        let has_projects = source.has_tickets() && source != Source::ServiceNow;
        let faults = [
            (
                !source.has_tickets() && *self != Self::default(),
                "--project, --issue-type, --work, --findings and --field apply only to a ticket system",
            ),
            (
                has_projects && !self.project.as_deref().is_some_and(is_id),
                "--project takes the key of a Jira project, or the identifier of a Redmine project",
            ),
            (
                !has_projects && (self.project.is_some() || self.issue_type.is_some()),
                "--project and --issue-type do not apply to type servicenow",
            ),
            (
                source == Source::Redmine
                    && self.issue_type.as_ref().is_some_and(|one| one.parse::<u32>().is_err()),
                "--issue-type takes the number of a Redmine tracker",
            ),
            (
                [&self.work, &self.findings]
                    .into_iter()
                    .flatten()
                    .any(|filter| filter.trim().is_empty()),
                "a filter must not be blank: '*' selects everything",
            ),
            (
                self.fields
                    .keys()
                    .any(|name| OWN_FIELDS.split(' ').any(|own| own == split_name(name).1)),
                "--field cannot set a ticket's title, text, dates, project, type or marker",
            ),
            (
                self.fields.len() > FIELDS_MAX
                    || self
                        .fields
                        .iter()
                        .any(|(name, value)| !is_id(split_name(name).1) || field(value).is_none()),
                "--field takes [SEVERITY:]NAME=TEXT or [SEVERITY:]NAME=JSON, at most 32 times",
            ),
        ];
        if let Some((_, fault)) = faults.iter().find(|(applies, _)| *applies) {
            return Err((*fault).to_owned());
        }
        let named = [
            ("project", &self.project),
            ("issue_type", &self.issue_type),
            ("work", &self.work),
            ("findings", &self.findings),
        ];
        let named =
            named.iter().filter_map(|(name, value)| Some(format!("{name}={}", value.as_ref()?)));
        Ok(named
            .chain(self.fields.iter().map(|(name, value)| format!("field.{name}={value}")))
            .collect())
    }
}

/// A field's name without the severity that it is for.
fn split_name(name: &str) -> (Option<Severity>, &str) {
    let prefixed = name.split_once(':').and_then(|(prefix, rest)| {
        Some((Some(*Severity::ALL.iter().find(|one| one.as_str() == prefix)?), rest))
    });
    prefixed.unwrap_or((None, name))
}

/// A value that starts like an object or an array is JSON.
fn field(text: &str) -> Option<Value> {
    if text.starts_with(['{', '[']) {
        serde_json::from_str(text).ok()
    } else {
        (!text.is_empty()).then(|| text.into())
    }
}

/// Whether a text can stand in a URL's path as it is.
fn is_id(text: &str) -> bool {
    (1..=100).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
}

/// The content of a new ticket. The title and the lines are plain text, each of one line.
#[derive(Clone, Debug)]
pub struct Draft {
    pub marker: String,
    pub title: String,
    pub severity: Severity,
    pub lines: Vec<String>,
    /// The page in the console.
    pub link: String,
    pub began: Timestamp,
    pub due: Timestamp,
}

/// The result of a search for a marker.
#[derive(Debug)]
pub enum Found {
    Ticket(RemoteTicket),
    Nothing,
    /// The system did not apply the search, for this reason.
    Unsearchable(&'static str),
}

/// Each method blocks.
pub trait System: Send + Sync {
    /// Checks the login, at the start of each sync.
    fn check(&self) -> Result<(), Fault>;

    /// For a preview, which creates nothing.
    fn check_project(&self) -> Result<(), Fault> {
        Ok(())
    }

    fn find(&self, marker: &str) -> Result<Found, Fault>;

    fn create(&self, draft: &Draft) -> Result<RemoteTicket, Fault>;

    fn read(&self, id: &str) -> Result<RemoteTicket, Fault>;

    /// `text` must hold nothing that a user or a device wrote.
    fn comment(&self, id: &str, text: &str) -> Result<(), Fault>;

    /// Adds a draft's text as a comment. If it `is_graver` than before, the ticket also gets its priority.
    fn revise(&self, id: &str, draft: &Draft, is_graver: bool) -> Result<(), Fault>;

    /// The time after which a search shows the outcome of an unanswered creation.
    fn settles_within(&self) -> Duration {
        Duration::from_mins(3)
    }
}

pub fn system(client: Client, settings: &Settings) -> Box<dyn System> {
    let api = Api { client, options: Options::of(settings) };
    match settings.source {
        Source::ServiceNow => Box::new(servicenow::ServiceNow(api)),
        Source::Redmine => Box::new(redmine::Redmine(api)),
        source => Box::new(jira::Jira::new(api, source == Source::JiraCloud)),
    }
}

/// The part that all mappings share.
struct Api {
    client: Client,
    options: Options,
}

impl Api {
    fn base(&self) -> &str {
        self.client.url.as_str().trim_end_matches('/')
    }

    fn call(&self, method: &str, path: &str, body: Option<&Value>) -> Result<Value, Fault> {
        let url = format!("{}/{path}", self.base()).parse().map_err(|_| Fault::NotFound)?;
        Ok(self.client.json(method, &url, body)?.into_body())
    }

    /// Reads the project at a path in which `{}` stands for its name.
    fn project(&self, path: &str) -> Result<Value, Fault> {
        let name = self.options.project.as_deref().unwrap_or_default();
        match self.call("GET", &path.replace("{}", name), None) {
            Err(Fault::NotFound) => Err(Fault::Refused(format!(
                "project '{name}' does not exist, or the connector's user may not see it"
            ))),
            other => other,
        }
    }

    /// The user's fields for a severity. One for that severity replaces one for all.
    fn fields(&self, severity: Severity) -> BTreeMap<&str, &str> {
        let all = self.options.fields.iter().map(|(name, text)| (split_name(name), text.as_str()));
        let mut own =
            Vec::from_iter(all.filter(|((only, _), _)| only.is_none_or(|one| one == severity)));
        own.sort_by_key(|((only, _), _)| *only);
        own.into_iter().map(|((_, name), text)| (name, text)).collect()
    }

    /// A mapping's fields of the priority, with the user's values in place of its own.
    fn with_priority(&self, mut own: Value, severity: Severity) -> Value {
        let given = self.fields(severity);
        for (name, value) in own.as_object_mut().into_iter().flatten() {
            if let Some(text) = given.get(name.as_str()) {
                *value = field(text).unwrap_or_default();
            }
        }
        own
    }

    /// Adds the user's fields to a mapping's own. They extend a list, such as the labels.
    fn with_fields(&self, mut own: Value, severity: Severity) -> Value {
        for (name, text) in self.fields(severity) {
            match (&mut own[name], field(text).unwrap_or_default()) {
                (Value::Array(all), Value::Array(further)) => all.extend(further),
                (Value::Array(all), further) => all.push(further),
                (free, value) => *free = value,
            }
        }
        own
    }
}

fn items(list: &Value) -> Result<&Vec<Value>, Fault> {
    list.as_array().ok_or(Fault::Unexpected)
}

/// An open ticket without a link.
fn remote(id: &Value, number: &Value, status: &str) -> Result<RemoteTicket, Fault> {
    let checked = |value: &Value| {
        let text =
            value.as_str().map(str::to_owned).or(value.as_u64().map(|number| number.to_string()));
        text.filter(|text| is_id(text)).ok_or(Fault::Unexpected)
    };
    Ok(RemoteTicket {
        id: checked(id)?,
        number: checked(number)?,
        status: line(status, 80),
        ..RemoteTicket::default()
    })
}
