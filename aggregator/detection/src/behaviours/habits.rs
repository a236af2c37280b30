//! The risky habits that a site's learning period makes normal, listed once for a person to accept or investigate.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_store::rollups::Row;

use super::acts::{Act, Object, Topic};
use super::baseline::{Baseline, NEW_FOR};
use super::concerns::{BEACON, UPLOAD_BYTES_MIN};
use super::hosts::Host;
use super::roles::Role;
use super::statements::some;

/// The candidates that are kept for one site.
const HABITS_MAX: usize = 10_000;

#[derive(Clone, Debug)]
struct Habit {
    actor: Host,
    target: Option<Host>,
    /// The name or address that it called.
    peer: String,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Habits(BTreeMap<SiteId, BTreeMap<(DeviceId, Topic, Object<'static>), Habit>>);

impl Habits {
    /// Keeps an act of the learning period that may be risky, as far as the hosts' own records tell.
    pub(super) fn note(
        &mut self,
        row: &Row,
        (actor, target): (&Host, Option<&Host>),
        act: &Act<'_>,
        baseline: &Baseline,
    ) {
        let is_server = actor.role != Role::Office && !actor.is_relay;
        let is_candidate = match act.topic {
            Topic::Tool | Topic::Session(_) | Topic::Periodic => is_server,
            Topic::Destination => {
                is_server && row.counts.bytes >= UPLOAD_BYTES_MIN.max(row.counts.peer_bytes)
            }
            Topic::Administers(_) => {
                actor.role == Role::Office && target.is_some_and(|one| one.role != Role::Office)
            }
            Topic::Accepts(_) => row.remote_tool().is_some(),
            Topic::Replication => actor.role != Role::DomainController,
            _ => false,
        };
        if !is_candidate {
            return;
        }
        let period = baseline.period(&row.site);
        let is_current = period
            .learned()
            .is_none_or(|end| row.counts.first <= end && period.last.since(end) <= NEW_FOR);
        let site = self.0.entry(row.site.clone()).or_default();
        if is_current && site.len() < HABITS_MAX {
            let peer =
                act.object.name().map_or_else(|| row.responder.ip.to_string(), str::to_owned);
            let habit = Habit { actor: *actor, target: target.copied(), peer };
            site.insert((actor.id, act.topic, act.object.clone().into_owned()), habit);
        }
    }

    /// The alerts of the sites whose learning period has ended: one finding a site, with a line for each host.
    pub(super) fn alerts(&mut self, baseline: &Baseline) -> Vec<Alert> {
        let end = |site: &SiteId| {
            let period = baseline.period(site);
            period.learned().filter(|end| *end <= period.last)
        };
        let mut alerts = Vec::new();
        for (site, habits) in self.0.extract_if(.., |site, _| end(site).is_some()) {
            let Some(at) = end(&site) else { continue };
            let mut lines = BTreeMap::<_, BTreeSet<_>>::new();
            for ((id, topic, object), habit) in &habits {
                if let Some(words) = risk(baseline, (&site, at), (*topic, object), habit) {
                    lines.entry(*id).or_default().insert(words);
                }
            }
            let least = if habits.len() == HABITS_MAX { "at least " } else { "" };
            let hosts = counted(lines.len() as u64, "host");
            let title = format!(
                "Learning has ended at {site}: review the risky habits of {least}{hosts}, which now count as normal"
            );
            let key = AlertKey::new(RuleName::RiskyHabits, Some(site), "");
            let alert = Alert::new(key, Severity::Low, title, at);
            alerts.extend(lines.into_iter().map(|(id, line)| alert.clone().about(id, some(line))));
        }
        alerts
    }
}

/// The words for a habit, if it is risky now that the roles of the hosts are known.
fn risk(
    baseline: &Baseline,
    (site, at): (&SiteId, Timestamp),
    (topic, object): (Topic, &Object<'_>),
    habit: &Habit,
) -> Option<String> {
    let Habit { actor, target, peer } = habit;
    let is_protected = |host: &Host| baseline.role(site, host, at).is_protected();
    let is_rare = || {
        baseline
            .common_groups((site, actor), (Topic::Destination, object), BEACON.common_with, at)
            .next()
            .is_none()
    };
    Some(match topic {
        Topic::Administers(tool) if target.as_ref().is_some_and(is_protected) => {
            format!("{tool} on {peer}")
        }
        Topic::Accepts(service) => format!("serves {service} to the internet"),
        Topic::Replication => format!("replicates the directory of {peer}"),
        _ if !is_protected(actor) => return None,
        Topic::Tool => format!("connects to {peer}"),
        Topic::Session(tool) => format!("opens {tool} to {peer}"),
        Topic::Periodic if is_rare() => format!("calls {peer} regularly"),
        Topic::Destination => format!("uploads to {peer}"),
        _ => return None,
    })
}
