//! Mail that tells a person of each change to their password or second factor.

use serde_json::json;
use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{Person, PersonEvent, find};
use wardmesh_domain::state::detection::changes::{Change, Changed};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::sinks::{Sink, SinkType, Topic};
use wardmesh_domain::state::{State, Stored};

use super::feed::Reader;
use super::message::{Kind, Message};

/// The one mail sink that sends these, whatever its filter. One that already writes to people comes first.
pub fn sink<'a>(state: &'a State, tenant: &TenantId) -> Option<&'a Sink> {
    let mail = Sink::all(state)
        .filter(|sink| sink.tenant == *tenant && sink.settings.kind == SinkType::Email);
    mail.min_by_key(|sink| !sink.settings.filter.topics.contains(&Topic::Assignments))
}

pub(super) fn message(reader: &Reader, state: &State, change: &Change) -> Option<Message> {
    let Changed::Audit(number) = change.subject else { return None };
    let entry = state.audit_entry(number).filter(|entry| entry.tenant == reader.tenant)?;
    let title = match PersonEvent::of(entry)? {
        PersonEvent::Reset => "Your password and second factor were reset",
        PersonEvent::Renewed => "Your password and second factor were replaced",
        PersonEvent::PasswordChanged => "Your password was changed",
        PersonEvent::Joined => "An account from single sign-on can now sign in as you",
        _ => return None,
    };
    let person = find::<Person>(state, &entry.tenant, &entry.about).ok()??.value;
    let is_sender = reader.sink.as_ref() == Some(&sink(state, &entry.tenant)?.settings.name);
    (is_sender && !person.address.is_empty()).then(|| Message {
        severity: Severity::High,
        title: title.to_owned(),
        facts: json!({"change": format!("made by {} at {:.16} UTC", entry.by, entry.at.to_rfc3339_millis())}),
        first_step: "If you did not ask for this, tell your security team now.".to_owned(),
        link: format!("{}/console/account", reader.link_url),
        to: vec![person.address],
        id: format!("account-{number}"),
        ..Message::of_change(Kind::Audit, change)
    })
}
