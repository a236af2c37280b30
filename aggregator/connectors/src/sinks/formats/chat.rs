//! Digests for Slack and Microsoft Teams. Text from the network goes only into elements that have no markup.

use serde_json::{Value, json};

use super::text::{body, by_urgency, fields, first_changes, headline, subject};
use crate::sinks::message::Message;

/// Slack takes 50 blocks, and a message here has three.
const SHOWN_MAX: usize = 10;

/// Teams takes 28 kB.
const BYTES_MAX: usize = 22_000;

/// Slack's limit for a section.
const SECTION_CHARS_MAX: usize = 3_000;

/// The elements of the most urgent messages that fit, and a note that counts the others.
fn fitted(
    batch: &[Message],
    render: fn(&Message) -> Vec<Value>,
    note: fn(&str) -> Value,
) -> Vec<Value> {
    let (all, mut elements, mut bytes) = (by_urgency(batch), Vec::new(), 0);
    for (shown, message) in all.iter().enumerate() {
        let next = render(message);
        bytes += json!(next).to_string().len();
        if shown == SHOWN_MAX || bytes > BYTES_MAX {
            let more = all.len() - shown;
            elements.push(note(&format!(
                "{more} more: see 'wardmesh list findings' and 'wardmesh list exposures'."
            )));
            break;
        }
        elements.extend(next);
    }
    elements
}

pub(super) fn slack(batch: &[Message]) -> Value {
    let blocks = |message: &Message| {
        let link = json!({"type": "mrkdwn", "text": format!("<{}|Open in Wardmesh>", escaped(&message.link))});
        let changes = Vec::from_iter(first_changes(message)).join("\n");
        vec![
            section(&format!("{}\n{}{changes}", headline(message), body(message))),
            json!({"type": "context", "elements": [link]}),
            json!({"type": "divider"}),
        ]
    };
    json!({
        "text": escaped(&subject(batch)),
        "mrkdwn": false,
        "unfurl_links": false,
        "unfurl_media": false,
        "blocks": fitted(batch, blocks, section),
    })
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

fn section(text: &str) -> Value {
    let mut text = escaped(text);
    if text.chars().count() > SECTION_CHARS_MAX {
        text = text.chars().take(SECTION_CHARS_MAX - 1).chain(['…']).collect();
    }
    json!({"type": "section", "text": {"type": "plain_text", "text": text, "emoji": false}})
}

pub(super) fn teams(batch: &[Message]) -> Value {
    let container = |message: &Message| {
        let mut items = vec![paragraph(&headline(message), "")];
        items.extend(
            fields(message).iter().map(|(label, text)| paragraph(&format!("{label}: "), text)),
        );
        items.extend(first_changes(message).map(|text| paragraph("", &text)));
        let open =
            json!({"type": "Action.OpenUrl", "title": "Open in Wardmesh", "url": message.link});
        items.push(json!({"type": "ActionSet", "actions": [open]}));
        vec![json!({"type": "Container", "separator": true, "items": items})]
    };
    let card = json!({
        "$schema": "http://adaptivecards.io/schemas/adaptive-card.json",
        "type": "AdaptiveCard",
        "version": "1.2",
        "body": fitted(batch, container, |note| paragraph("", note)),
    });
    json!({"type": "message", "attachments": [{"contentType": "application/vnd.microsoft.card.adaptive", "content": card}]})
}

/// Unlike a `TextBlock`, a `TextRun` is not Markdown. It still expands `{{DATE()}}`.
fn paragraph(bold: &str, normal: &str) -> Value {
    let runs =
        [(bold, "bolder"), (normal, "default")].into_iter().filter(|(text, _)| !text.is_empty());
    let runs: Value =
        runs.map(|(text, weight)| json!({"type": "TextRun", "text": text.replace('{', "{ "), "weight": weight})).collect();
    json!({"type": "RichTextBlock", "spacing": "none", "inlines": runs})
}
