//! Builders for the tests of delivery.

#![allow(clippy::unwrap_used)]

use wardmesh_common::rule::RuleName;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::sinks::{
    AddSink, Cursor, Format, Settings, SinkType, Topic,
};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::testkit::{Fleet, sink, sink_filter, site, tenant};

use super::feed::Reader;
use super::message::Message;

mod assignments;
mod feed;
mod formats;
mod outages;
mod transport;
mod worker;

fn reader(topic: Topic) -> Reader {
    Reader {
        sink: None,
        tenant: tenant(),
        filter: sink_filter(topic),
        cursor: Cursor::default(),
        link_url: String::new(),
    }
}

fn drain(reader: &mut Reader, fleet: &Fleet) -> Vec<Message> {
    let mut messages = Vec::new();
    while !reader.is_at_end(&fleet.state) {
        messages.extend(reader.step(&fleet.state));
    }
    messages
}

fn wait(fleet: &mut Fleet, seconds: u64) {
    fleet.now = fleet.now.plus(std::time::Duration::from_secs(seconds));
    fleet.decide(Intent::Alerts(Alerts::default()));
}

fn key(title: &str) -> AlertKey {
    AlertKey::new(RuleName::PolicyViolated, Some(site("north")), title)
}

fn raise(fleet: &mut Fleet, title: &str, severity: Severity) {
    wait(fleet, 1);
    let raise = vec![Alert::new(key(title), severity, title.to_owned(), fleet.now)];
    fleet.decide(Intent::Alerts(Alerts { raise, clear: Vec::new() }));
}

fn resolve(fleet: &mut Fleet, title: &str) {
    fleet.decide(Intent::Alerts(Alerts { raise: Vec::new(), clear: vec![key(title)] }));
}
