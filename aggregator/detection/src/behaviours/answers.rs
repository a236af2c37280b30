//! Decides the host scans that would be polling or browsing if their targets answered.
//!
//! A sensor that sees one direction sees no answer. Where a site has several sensors, such a scan
//! is therefore low until the combined traffic shows whether another one saw them.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use wardmesh_common::id::FindingId;
use wardmesh_common::net::Transport;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::correlate::catalogue;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey};
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_domain::state::detection::routine::{
    ANSWERS_ELSEWHERE, BROWSING_ANSWERED_MIN, KNOWN_ANSWERED_MIN, ROUTINE,
};
use wardmesh_domain::state::{Feature, State};
use wardmesh_store::rollups::{Grain, HOUR, Query};

use super::Sources;
use super::sweeps::has_answer;

/// The wait for another sensor's flows, once this one's are in and all have reported later events.
const FLOW_DELAY: Duration = Duration::from_secs(10);

/// The wait for flows or a sensor that do not come.
const WAIT_MAX: Duration = Duration::from_mins(3);

/// Fewer silent targets of one port are no scan, whatever their share.
const UNANSWERED_MIN: usize = 10;

#[derive(Clone, Copy, Debug)]
enum Review {
    /// The leader's times since which it has waited, and since which its flows are in.
    Waiting(Timestamp, Option<Timestamp>),
    /// The targets answered, up to this time of the finding.
    Answered(Timestamp),
}

#[derive(Clone, Debug, Default)]
pub(super) struct Answers(BTreeMap<FindingId, Review>);

impl Answers {
    /// An alert with the rule's own severity for each scan whose targets have not answered.
    pub(super) fn alerts(&mut self, sources: &Sources<'_>) -> io::Result<Vec<Alert>> {
        let (waiting, now) = {
            let state = sources.state();
            let all = state.findings(sources.tenant, None).filter(|one| {
                one.severity <= Severity::Low
                    && one.status.is_pending()
                    && one.detail.get(ROUTINE).is_some_and(|why| why == ANSWERS_ELSEWHERE)
            });
            (Vec::from_iter(all.cloned()), state.at())
        };
        let (mut earlier, mut alerts) = (std::mem::take(&mut self.0), Vec::new());
        for finding in waiting {
            let (since, complete) = match earlier.remove(&finding.id) {
                Some(Review::Answered(through)) if through >= finding.last_seen => {
                    self.0.insert(finding.id, Review::Answered(through));
                    continue;
                }
                Some(Review::Waiting(since, complete)) => (since, complete),
                Some(Review::Answered(_)) => (now, None),
                None => (finding.changed_at, None),
            };
            let Some(alert) = escalation(&sources.state(), &finding) else { continue };
            let is_answered = is_answered(sources, &finding, &alert)?;
            let is_complete =
                is_answered.is_some() && have_all_reported(&sources.state(), &finding);
            let complete = complete.or(is_complete.then_some(now));
            let review = match is_answered {
                Some(true) => Review::Answered(finding.last_seen),
                _ => Review::Waiting(since, complete),
            };
            let is_due = now.since(since) >= WAIT_MAX
                || complete.is_some_and(|at| now.since(at) >= FLOW_DELAY);
            alerts.extend((is_answered != Some(true) && is_due).then_some(alert));
            self.0.insert(finding.id, review);
        }
        Ok(alerts)
    }
}

/// The finding's latest signal, as it is without an explanation.
fn escalation(state: &State, finding: &Finding) -> Option<Alert> {
    let severity = catalogue::find(&finding.rule)?.severity;
    let mut alert = Alert::new(AlertKey::of(finding)?, severity, String::new(), finding.last_seen);
    alert.facts = state.context_of(finding)?.facts.clone();
    alert.devices.clone_from(&finding.devices);
    alert.evidence.extend(finding.evidence.first());
    alert.detail.clone_from(&finding.detail);
    alert.detail.remove(ROUTINE);
    if state.has(Feature::Paging) {
        alert.ask_if_doubtful(false);
    }
    Some(alert)
}

fn have_all_reported(state: &State, finding: &Finding) -> bool {
    let all = state.sensors(&finding.cause.tenant).filter(|sensor| sensor.revoked_at.is_none());
    let mut own = all.filter(|sensor| finding.sites.contains(&sensor.site));
    own.all(|sensor| sensor.last_event >= Some(finding.last_seen))
}

/// Whether enough targets of the latest hours answered; `None` until flows of the latest signal are in.
fn is_answered(
    sources: &Sources<'_>,
    finding: &Finding,
    alert: &Alert,
) -> io::Result<Option<bool>> {
    let Some(source) = alert.facts.source.and_then(|source| source.device) else { return Ok(None) };
    let source = sources.state().whole_of(source);
    let since = Some(finding.last_seen.minus(HOUR));
    let query = Query { devices: Some(vec![source]), since, grain: Grain::Hour, ..sources.query() };
    let (mut targets, mut latest) = (BTreeMap::<_, bool>::new(), Timestamp::EPOCH);
    sources.rollups.scan(&query, sources.state, |row| {
        let is_tried = row.transport == Transport::Tcp
            && row.port.is_some_and(|port| alert.facts.ports.contains(&port));
        if is_tried && row.initiator.device == Some(source) {
            *targets.entry((row.responder.external, row.port, row.responder.ip)).or_default() |=
                has_answer(row);
            latest = latest.max(row.counts.last);
        }
    })?;
    let targets = Vec::from_iter(targets);
    let mut sweeps = targets.chunk_by(|(one, _), (other, _)| (one.0, one.1) == (other.0, other.1));
    let is_routine = sweeps.all(|sweep| {
        let least = if sweep[0].0.0 { BROWSING_ANSWERED_MIN } else { KNOWN_ANSWERED_MIN };
        let answered = sweep.iter().filter(|(_, has_answered)| *has_answered).count();
        sweep.len() - answered < UNANSWERED_MIN
            || 100 * answered >= usize::from(least) * sweep.len()
    });
    Ok((finding.last_seen.since(latest) <= FLOW_DELAY).then_some(is_routine))
}
