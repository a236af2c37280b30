//! Detects logins that are sent in clear text. Events name the kind of login, not the credential.

use wardmesh_common::event::Event;
use wardmesh_common::rule::RuleName;

use super::{Signal, Watcher};

/// Login kinds that send no secret in clear text: anonymous access, and challenge-response.
const HARMLESS: [&str; 2] = ["anonymous", "digest"];

pub(super) struct CleartextCredentials;

impl Watcher for CleartextCredentials {
    fn event(&mut self, event: &Event, signals: &mut Vec<Signal>) {
        let is_open = |kind: &String| !HARMLESS.contains(&kind.as_str());
        let mut logins = event.attributes.iter().filter(|said| said.key.ends_with(".credentials"));
        if let Some(said) = logins.find(|said| said.values.iter().any(is_open)) {
            let (name, reason) =
                (RuleName::CleartextCredentials, "a login went over the network in clear");
            signals.push(Signal::of(event, name, reason, &[&said.key]));
        }
    }
}
