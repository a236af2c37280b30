//! Keeps a relay from being taken for the author of the traffic that it passes on.

use std::collections::VecDeque;
use std::time::Duration;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::{Alert, Alerts, Facts};
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_inventory::uses::{self, Shared, Use};
use wardmesh_store::rollups::HOUR;

use super::Sources;
use crate::findings::traffic;

/// A relay's act that follows its client's last one by more than this is another client's.
const PASSED_ON_WITHIN: Duration = Duration::from_mins(5);

/// An alert or a finding that may be about a relay's client.
struct Act<'a> {
    facts: &'a Facts,
    severity: Severity,
    at: Timestamp,
}

/// The alerts of established relays from the latest rounds. A client's events can arrive just after its relay's.
#[derive(Clone, Debug, Default)]
pub(super) struct Held(VecDeque<Vec<Alert>>);

impl Held {
    /// Replaces the relays' alerts with those that have waited for a number of rounds.
    pub(super) fn delay(&mut self, sources: &Sources<'_>, rounds: usize, alerts: &mut Alerts) {
        let is_relayed = |alert: &mut Alert| {
            relay_of(sources, alert).is_some_and(|(_, one)| one.is(Use::Relay) && one.hides_hosts())
        };
        self.0.push_back(alerts.raise.extract_if(.., is_relayed).collect());
        let due = self.0.len().saturating_sub(rounds);
        alerts.raise.extend(self.0.drain(..due).flatten());
        for round in &mut self.0 {
            round.retain(|alert| !alerts.clear.contains(&alert.key));
        }
    }
}

/// An alert's source, if it is a suspected or established relay.
fn relay_of(sources: &Sources<'_>, alert: &Alert) -> Option<(DeviceId, Shared)> {
    let state = sources.state();
    let source = state.device(sources.tenant, alert.facts.source?.device?)?;
    Some((source.id, sources.uses.of(&state, source).filter(|one| one.kind == Use::Relay)?))
}

/// Withdraws an established relay's alert if a client has one of the same rule. Others name a host behind the relay.
pub(super) fn attribute(sources: &Sources<'_>, alerts: &mut Alerts) {
    let mut yielded = Vec::new();
    for at in 0..alerts.raise.len() {
        let alert = &alerts.raise[at];
        let Some((relay, shared)) = relay_of(sources, alert) else { continue };
        // A gateway passes on messages. Anything else that it does is its own act.
        let may_pass_on = shared.hides_hosts() || alert.facts.protocol.as_deref() == Some("hl7");
        if shared.is(Use::Relay) && may_pass_on && has_client(sources, relay, alert, &alerts.raise)
        {
            yielded.push(alert.key.clone());
        } else if shared.hides_hosts() {
            alerts.raise[at].title.push_str(", or a host behind it did");
        }
    }
    alerts.raise.retain(|alert| !yielded.contains(&alert.key));
    alerts.clear.extend(yielded);
}

fn has_client(sources: &Sources<'_>, relay: DeviceId, own: &Alert, alerts: &[Alert]) -> bool {
    let state = &*sources.state();
    let tenant = sources.tenant;
    let explains = |Act { facts, severity, at }: Act<'_>| {
        let target = facts.peer.and_then(|peer| state.device(tenant, state.whole_of(peer.device?)));
        // A weaker finding must not hide this one.
        severity >= own.severity
            && at.since(own.at) <= HOUR
            && own.at.since(at) <= PASSED_ON_WITHIN
            && facts.source.is_some_and(|source| source.device != Some(relay))
            && target.is_some_and(|one| one.id == relay || uses::via(state, one).contains(&relay))
    };
    // A suppressed client, such as an authorised scanner, would hide every other one for good.
    let is_shown = |finding: &Finding| state.suppression_of(finding).is_none();
    let mut new = alerts.iter().filter(|one| {
        one.key.rule == own.key.rule && state.finding_of(tenant, &one.key).is_none_or(is_shown)
    });
    let mut known =
        state.findings(tenant, None).filter(|one| one.rule == own.key.rule && is_shown(one));
    new.any(|one| explains(Act { facts: &one.facts, severity: one.severity, at: one.at }))
        || known.any(|one| {
            explains(Act { facts: &traffic(state, one), severity: one.severity, at: one.last_seen })
        })
}
