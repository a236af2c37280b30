//! Stand-ins for ServiceNow and both kinds of Jira, with the pitfalls that their clients report.

use serde_json::{Value, json};

use crate::network::stand_in::{Request, reply};

#[derive(Default)]
pub(crate) struct Desk {
    pub(crate) is_cloud: bool,
    /// The fields of each ticket as they were sent. Null once it is deleted.
    pub(crate) tickets: Vec<Value>,
    pub(crate) comments: Vec<String>,
    pub(crate) is_closed: bool,
    /// The answer to every request.
    pub(crate) outage: Option<String>,
    /// The answer to the next creation, which is not carried out.
    pub(crate) refusal: Option<String>,
    /// The next creation is carried out, and gets no answer.
    pub(crate) hangs_up: bool,
    pub(crate) search_lags: bool,
    /// ServiceNow does not know the field, and so drops the condition.
    pub(crate) lacks_correlation: bool,
}

fn is_document(value: &Value) -> bool {
    value["type"] == "doc" && value["version"] == 1 && !value.to_string().contains(r#""text":"""#)
}

impl Desk {
    fn incident(&self, at: usize) -> Value {
        let marker = (!self.lacks_correlation).then(|| &self.tickets[at]["correlation_id"]);
        json!({"sys_id": at.to_string(), "number": format!("T-{at}"), "state": if self.is_closed { "6" } else { "2" }, "correlation_id": marker})
    }

    fn issue(&self, at: usize) -> Value {
        let (name, key) =
            if self.is_closed { ("Fertig", "done") } else { ("Done soon", "indeterminate") };
        json!({"id": at.to_string(), "key": format!("T-{at}"), "fields": {"status": {"name": name, "statusCategory": {"key": key}}}})
    }

    fn search(&self, query: &str) -> Vec<usize> {
        let is_named =
            |marker: &Value| marker.as_str().is_some_and(|marker| query.contains(marker));
        let matches = |at: &usize| {
            self.lacks_correlation
                || is_named(&self.tickets[*at]["correlation_id"])
                || is_named(&self.tickets[*at]["labels"][0])
        };
        (0..self.tickets.len()).filter(|_| !self.search_lags).filter(matches).collect()
    }

    fn create(&mut self, fields: &Value, answer: fn(&Self, usize) -> Value) -> String {
        if let Some(refusal) = self.refusal.take() {
            return refusal;
        }
        self.tickets.push(fields.clone());
        if std::mem::take(&mut self.hangs_up) {
            String::new()
        } else {
            reply("201 Created", answer(self, self.tickets.len() - 1))
        }
    }

    pub(crate) fn answer(&mut self, Request { method, target, body }: &Request) -> String {
        if let Some(outage) = &self.outage {
            return outage.clone();
        }
        let root = if self.is_cloud { "/rest/api/3/" } else { "/rest/api/2/" };
        let path = target
            .split('?')
            .next()
            .unwrap()
            .trim_start_matches(root)
            .trim_start_matches("/api/now/table/");
        let parts = Vec::from_iter(path.split('/'));
        let at = parts.get(1).and_then(|id| id.parse::<usize>().ok());
        let fields = &body["fields"];
        let is_rich =
            |text: &Value| if self.is_cloud { is_document(text) } else { text.is_string() };
        let answer = match (method.as_str(), &parts[..], at) {
            (.., Some(at)) if self.tickets[at].is_null() => return reply("404 Not Found", "{}"),
            ("GET", ["incident"], _) => {
                json!({"result": Value::from_iter(self.search(target).iter().map(|at| self.incident(*at)))})
            }
            ("POST", ["incident"], _) => {
                return self.create(body, |desk, at| json!({"result": desk.incident(at)}));
            }
            ("GET", ["incident", _], Some(at)) => json!({"result": self.incident(at)}),
            ("POST", ["search"], _) if self.is_cloud => return reply("410 Gone", "{}"),
            ("POST", ["search", "jql"], _) if self.is_cloud && body["nextPageToken"].is_null() => {
                json!({"issues": [], "nextPageToken": "2"})
            }
            ("POST", ["search", rest @ ..], _)
                if fields.is_array() && rest.is_empty() != self.is_cloud =>
            {
                json!({"issues": Value::from_iter(self.search(&body["jql"].to_string()).iter().map(|at| self.issue(*at)))})
            }
            ("POST", ["issue"], _)
                if is_rich(&fields["description"]) && fields["duedate"].is_null() =>
            {
                return self.create(
                    fields,
                    |_, at| json!({"id": at.to_string(), "key": format!("T-{at}")}),
                );
            }
            ("GET", ["issue", _], Some(at)) => self.issue(at),
            ("GET", ["project", "BIO"], _) => json!({}),
            ("PUT", ["issue", _], Some(at)) => {
                self.tickets[at]["priority"] = fields["priority"].clone();
                json!({})
            }
            ("PATCH", ["incident", _], Some(at)) if body["urgency"].is_string() => {
                self.tickets[at]["urgency"] = body["urgency"].clone();
                json!({"result": {"urgency": body["urgency"]}})
            }
            ("PATCH", ["incident", _], Some(_)) | ("POST", ["issue", _, "comment"], Some(_))
                if body["work_notes"].is_string() || is_rich(&body["body"]) =>
            {
                self.comments.push(body.to_string());
                json!({})
            }
            _ => {
                return reply(
                    "400 Bad Request",
                    json!({"errorMessages": [format!("{method} {target}")]}),
                );
            }
        };
        reply("200 OK", answer)
    }
}
