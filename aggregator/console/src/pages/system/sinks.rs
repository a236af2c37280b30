//! Destinations for notifications and SIEM export.

use wardmesh_model::sets::{SinkType, Topic};
use wardmesh_model::system::sinks::{SinkTest, SinkView};

use crate::pages::parts;
use crate::prelude::*;

/// A sink type and the fields that it needs.
struct Kind {
    name: SinkType,
    example: &'static str,
    /// The default first.
    formats: &'static [&'static str],
    secret: Option<&'static str>,
}

#[rustfmt::skip]
const KINDS: [Kind; 5] = [
    Kind { name: SinkType::Email, example: "smtp://mail.example.org", formats: &[], secret: Some("Password file") },
    Kind { name: SinkType::Webhook, example: "https://soar.example.org/in", formats: &["json", "slack", "teams", "ocsf", "ecs", "cef", "cloudevents"], secret: Some("Signing key file") },
    Kind { name: SinkType::Syslog, example: "tls://siem.example.org", formats: &["cef", "json", "ocsf", "ecs"], secret: None },
    Kind { name: SinkType::Splunk, example: "https://splunk.example.org:8088", formats: &["json", "ocsf", "ecs", "cef"], secret: Some("HEC token file") },
    Kind { name: SinkType::Alertmanager, example: "http://alertmanager:9093", formats: &[], secret: Some("Bearer token file") },
];

const TOPICS: [(Topic, &str, &str); 8] = [
    (Topic::Findings, "Findings", "New and escalated ones"),
    (Topic::Digest, "Daily digest", "Findings below the lowest severity"),
    (Topic::Exposures, "Exposures", "Newly vulnerable devices"),
    (Topic::Work, "Work", "New and overdue items"),
    (Topic::Assignments, "Assignments", "Mail to each owner"),
    (Topic::Views, "Views and reports", "Scheduled ones"),
    (Topic::Audit, "Audit log", "Every entry"),
    (Topic::Heartbeat, "Heartbeat", "Shows that Wardmesh runs"),
];

fn topics(kind: SinkType, is_chosen: impl Fn(Topic) -> bool) -> Html {
    html! {
        fieldset.choices {
            legend { "Topics" }
            @for (topic, label, hint) in TOPICS.into_iter().filter(|&(topic, ..)| !matches!(topic, Topic::Assignments | Topic::Digest) || kind == SinkType::Email || is_chosen(topic)) {
                (Field::new("topics", label).value(topic.as_str()).hint(hint).checkbox(is_chosen(topic)))
            }
        }
    }
}

fn chosen_topics(form: &Form) -> Result<Vec<&str>, Failure> {
    Some(form.all("topics"))
        .filter(|topics| !topics.is_empty())
        .ok_or_else(|| Failure::invalid("Tick at least one topic."))
}

fn editor(page: &Page, sink: &SinkView) -> Html {
    page.form(Link::console("/admin/sinks").join(&sink.name), html! {
        div.fields {
            @if sink.kind == SinkType::Email { (Field::new("to", "Recipients").value(&sink.to.join(", ")).text()) }
            (Field::new("min_severity", "Lowest severity").value(sink.min_severity.as_str()).keywords(&parts::SEVERITIES))
        }
        (topics(sink.kind, |topic| sink.topics.contains(&topic)))
        (parts::chosen_sites(page, |id| sink.sites.iter().any(|site| site.as_str() == id)))
        div.row { button.primary { "Save notification" } a.button href=(page.here().without("edit")) { "Cancel" } }
    })
}

pub(super) async fn edit(page: Page, Path(name): Path<String>, form: Form) -> Reply {
    let change = json!({
        "topics": chosen_topics(&form)?, "min_severity": form.get("min_severity"),
        "sites": form.all("sites"), "to": parts::words(form.get("to")),
    });
    page.send("PATCH", Link::api("/sinks").join(name), &change).await?;
    page.done(page.back().without("edit"), "Notification saved.")
}

pub(super) async fn list(page: Page) -> Reply {
    let sinks: List<SinkView> = page.list(Link::api("/sinks")).await?;
    let may_edit = page.may("POST", "/sinks");
    let table = Table::new("Notifications")
        .columns(&["Notification", "Destination", "Sends", "Status"])
        .numbers(&["Delivered", "Waiting"])
        .columns(if may_edit { &["Actions"] } else { &[] })
        .empty("Nobody is notified yet", "Without one, findings are seen only by those who open Wardmesh.")
        .paged(&page, &sinks)
        .rows(&sinks.data, |sink| html! {
            @let link = Link::console("/admin/sinks").join(&sink.name);
            @let topics = Vec::from_iter(sink.topics.iter().map(|topic| topic.as_str()));
            td { strong { (sink.name) } small { (ui::label(sink.kind.as_str())) " · " (ui::label(sink.format.as_str())) } }
            td.anywhere { (sink.url) small { (sink.to.join(", ")) } }
            td { (ui::sentence(&topics.join(", "))) small { (parts::scope(&page, &sink.sites)) " · " (sink.min_severity.as_str()) " and above" } }
            td {
                (ui::status(sink.status.as_str())) small { (sink.error.text()) }
                @if let missed @ 1.. = sink.missed { small { (ui::plural(missed, "change")) " never delivered" } }
            }
            td.num { (ui::number(sink.delivered)) @if sink.delivered_at.is_some() { small { (ui::ago(&page, sink.delivered_at)) } } }
            td.num { (ui::number(sink.backlog)) }
            @if may_edit { td { div.row {
                a.button.small href=(page.here().with("edit", &sink.name)) { "Edit" }
                    (parts::action(&page, link.clone().join("test"), "Send test", ""))
                (parts::action(&page, link.join("remove"), "Remove", "Remove this notification and drop its undelivered messages?"))
            } } }
        });
    let kind =
        KINDS.iter().find(|kind| kind.name.as_str() == page.query("type")).unwrap_or(&KINDS[0]);
    super::render(
        &page,
        "Notifications",
        "Send findings, new exposures and audit entries to email, chat or a SIEM.",
        html! {
            (table)
            @if let Some(sink) = sinks.data.iter().find(|sink| may_edit && sink.name == page.query("edit")) {
                (ui::card(&format!("Edit {}", sink.name), editor(&page, sink)))
            } @else if may_edit {
                (ui::card("Add a notification", html! {
                    (ui::tabs("Types", KINDS.map(|one| (ui::label(one.name.as_str()), page.here().with("type", one.name), one.name == kind.name))))
                    (page.form(Link::console("/admin/sinks"), fields(&page, kind)))
                }))
            }
        },
    )
}

fn fields(page: &Page, kind: &Kind) -> Html {
    let url = Field::new("url", "Destination").placeholder(kind.example);
    html! {
        (ui::hidden("type", kind.name.as_str()))
        div.fields {
            (Field::new("name", "Name").required().text())
            @if kind.name == SinkType::Webhook {
                (url.text())
                (Field::new("url_file", "Or a file with the URL").hint("For Slack, Teams and other URLs that hold a secret.").text())
            } @else { (url.required().text()) }
            @if kind.name == SinkType::Email {
                (Field::new("to", "Recipients").hint("Separate them with commas. Assignments go to their owners instead.").text())
                (Field::new("from", "Sender (optional)").text())
                (Field::new("username", "SMTP user (optional)").text())
            }
            @if let Some(label) = kind.secret { (Field::new("secret_file", label).hint("The name of a file in every node's sink-secrets directory.").text()) }
            @if !kind.formats.is_empty() { (Field::new("format", "Format").keywords(kind.formats)) }
            (Field::new("min_severity", "Lowest severity").value("medium").keywords(&parts::SEVERITIES))
        }
        (topics(kind.name, |topic| matches!(topic, Topic::Findings | Topic::Exposures | Topic::Assignments)))
        (parts::some_sites(page))
        details {
            summary { "More options" }
            div.form {
                (Field::new("ca", "The receiver's CA certificates (PEM)").textarea(3))
                (Field::new("backfill", "Also send the retained past").checkbox(false))
                (Field::new("replace", "Replace the notification of this name and keep its backlog").checkbox(false))
            }
        }
        button.primary { "Add notification" }
    }
}

pub(super) async fn add(page: Page, form: Form) -> Reply {
    chosen_topics(&form)?;
    let mut sink = parts::filled(
        &form,
        &[
            "name",
            "type",
            "url",
            "url_file",
            "secret_file",
            "format",
            "min_severity",
            "from",
            "username",
            "ca",
        ],
    );
    sink["to"] = json!(parts::words(form.get("to")));
    for name in ["topics", "sites"] {
        sink[name] = json!(form.all(name));
    }
    for name in ["backfill", "replace"] {
        sink[name] = form.optional(name).is_some().into();
    }
    page.send("POST", Link::api("/sinks"), &sink).await?;
    page.done(page.back(), "Notification saved. Send a test to check it.")
}

pub(super) async fn test(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    let sent: SinkTest = page
        .send("POST", Link::api("/sinks").join(name).join("test"), &Value::Null)
        .await?
        .read()?;
    page.done(
        page.back(),
        format!("Test message sent from {}. {}", sent.node, sent.note.text()).trim_end(),
    )
}

pub(super) async fn remove(page: Page, Path(name): Path<String>, _: Form) -> Reply {
    page.send("DELETE", Link::api("/sinks").join(name), &Value::Null).await?;
    page.done(page.back(), "Notification removed.")
}
