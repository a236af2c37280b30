//! Folds the alerts of a command into their findings.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, FindingId, SensorId, SiteId, TenantId};
use wardmesh_common::rule::RuleName;

use super::alerts::{Alert, AlertKey, Endpoint, Facts, LATEST, Queued};
use super::changes::{Changed, FindingChange, Transition};
use super::context::Context;
use super::finding_devices::{Member, Role};
use super::findings::{Cause, Finding, Severity, Status};
use super::intrusions::is_attack;
use super::spells::extend_spells;
use crate::correlate::catalogue::{self, Definition};
use crate::correlate::titles::counted;
use crate::correlate::{DEVICES_MAX, REFERENCES_MAX};
use crate::state::inventory::profile::Category;
use crate::state::storage::table::Entity;
use crate::state::storage::text::{REASON_LENGTH_MAX, clipped, clipped_to};
use crate::state::{Entry, State};

/// Ports kept for one finding, lowest first.
const PORTS_MAX: usize = 256;

/// Ports named in a title.
const TITLE_PORTS_MAX: usize = 4;

/// Members of one finding's `detail`.
const DETAILS_MAX: usize = 32;

impl State {
    pub(super) fn apply_alerts(&mut self, entry: &mut Entry) {
        let (mut acts, mut attacks) = (BTreeSet::new(), BTreeSet::new());
        for (tenant, queued) in std::mem::take(&mut self.scratch.alerts) {
            match queued {
                Queued::Clear(key) => {
                    self.resolve_cause(&key.cause(&tenant), "the cause has ended")
                }
                Queued::Raise(alert, _)
                    if alert.title.is_empty() && self.excuse_signal(&tenant, &alert) => {}
                Queued::Raise(mut alert, sensor) => {
                    let definition = catalogue::find(&alert.key.rule);
                    let id = self.accumulate(entry, &tenant, (&mut alert, sensor), definition);
                    if let Some(id) = id {
                        self.count_suppression(&tenant, id, alert.at);
                    }
                    attacks.extend(
                        id.filter(|_| self.is_v3_or_later() && is_attack(&alert.key.rule))
                            .map(|id| (tenant.clone(), id)),
                    );
                    acts.extend(
                        definition.filter(|one| one.is_act()).map(|one| (tenant, one.name)),
                    );
                }
            }
        }
        for (tenant, rule) in acts {
            self.review_campaign(entry, tenant, rule.as_str());
        }
        for (tenant, id) in attacks {
            self.review_incident(entry, &tenant, id);
        }
    }

    fn accumulate(
        &mut self,
        entry: &mut Entry,
        tenant: &TenantId,
        (alert, sensor): (&mut Alert, Option<(SensorId, SiteId)>),
        definition: Option<&Definition>,
    ) -> Option<FindingId> {
        let is_per_source =
            alert.key.key.is_empty() && definition.is_some_and(Definition::is_per_source);
        let cause =
            if is_per_source { self.source_cause(tenant, alert) } else { alert.key.cause(tenant) };
        let known = self.finding_by_cause(&cause);
        let is_latest = known.is_none_or(|known| alert.at >= known.last_seen);
        let newcomers = self.newcomers(known, &alert.devices);
        let mut context = self.draft_context(&cause);
        if let Some((sensor, _)) = sensor {
            [alert.count] = context.signals.count(sensor, alert.at, [alert.count]);
        }
        let seen_at = sensor.map(|(_, site)| site).or_else(|| alert.key.site.clone());
        context.device_count = context.device_count.saturating_add(newcomers.len() as u32);
        context.add_facts(&alert.facts, is_latest);
        if definition.is_some_and(Definition::is_act)
            && alert.severity > Severity::Low
            && !alert.is_time_suspect
        {
            extend_spells(
                &mut context.intervals,
                alert.at,
                alert.evidence.first().copied().unwrap_or_default(),
            );
        }

        let mut next = known.cloned().unwrap_or_else(|| Finding {
            sites: alert.key.site.iter().cloned().collect(),
            ..Finding::blank(cause, &alert.key.rule, alert.severity, alert.at, entry.at)
        });
        next.add(alert, is_latest);
        next.reach(seen_at.iter().flat_map(|site| self.sites_reached(tenant, site, alert)));
        next.name_devices(&newcomers);
        if let Some(definition) = definition.filter(|_| alert.title.is_empty()) {
            next.title = title(definition, &alert.key, &context);
        }
        if known.is_none() && is_per_source {
            self.inherit_triage(&mut next, alert);
        }
        let revision = known.map(|known| known.revision);
        let id = self.put_finding(entry, next, !is_per_source && !newcomers.is_empty())?;
        let finding = self.finding(tenant, id)?;
        let template = Member {
            first_seen: alert.at,
            last_seen: alert.at,
            ..Member::of(finding, DeviceId::default())
        };
        let detail = alert.detail.get(LATEST).map_or("", |text| clipped(text));
        let affected =
            |id: &DeviceId| Member { device: *id, detail: detail.to_owned(), ..template.clone() };
        let mut members = Vec::from_iter(alert.devices.iter().map(affected));
        if let Some(site) = &seen_at {
            members.extend(self.devices_reached(site, alert, &template, &mut context));
        }
        let has_spread = revision == Some(finding.revision)
            && members.iter().any(|one| self.is_new_medical_target(one));
        let spread = has_spread.then(|| (finding.clone(), !self.has_reached_medical(finding)));
        self.tables.finding_contexts.insert(context);
        members.into_iter().for_each(|member| self.add_member(member));
        if let Some((finding, is_first)) = spread {
            self.announce_spread(finding, is_first);
        }
        Some(id)
    }

    pub(super) fn is_medical(&self, member: &Member) -> bool {
        let device = self.device(&member.tenant, member.device);
        device.is_some_and(|device| device.category() == Some(Category::Medical))
    }

    fn is_new_medical_target(&self, member: &Member) -> bool {
        member.role == Role::Reached
            && self.is_medical(member)
            && self.tables.finding_members.get(&member.key()).is_none()
    }

    fn has_reached_medical(&self, finding: &Finding) -> bool {
        self.member_rows(finding, Role::Reached, DeviceId::default())
            .any(|member| self.is_medical(member))
    }

    /// A further medical target reopens an acknowledged finding. Only the first escalates an open one, as a scan reports every few seconds.
    fn announce_spread(&mut self, finding: Finding, is_first: bool) {
        if finding.severity <= Severity::Low || !self.status_of(&finding).is_pending() {
            return;
        }
        if finding.status == Status::Ack {
            self.revise(Finding { status: Status::Open, ..finding });
        } else if is_first {
            let change = FindingChange::of(&finding, Transition::Escalated);
            self.record_change(&finding.cause.tenant, Changed::Finding(change));
        }
    }

    /// The cause of a source's own finding, which survives a merge of its device.
    fn source_cause(&self, tenant: &TenantId, alert: &Alert) -> Cause {
        let cause = |key: String| AlertKey { key, ..alert.key.clone() }.cause(tenant);
        let source = alert.facts.source.unwrap_or_default();
        let Some(device) = source.device else {
            return cause(source.address().unwrap_or_else(|| "unknown".to_owned()));
        };
        let mut own = self.merged_ids(tenant, device).map(|id| cause(id.to_string()));
        let is_only_source =
            |grouped: &&Finding| self.devices_of(grouped) == [self.whole_of(device)];
        own.find(|cause| self.causes.get(cause).is_some())
            .or_else(|| {
                self.finding_of(tenant, &alert.key)
                    .filter(is_only_source)
                    .map(|one| one.cause.clone())
            })
            .unwrap_or_else(|| cause(self.whole_of(device).to_string()))
    }

    /// Gives a source's first finding the triage of the version 1 finding that grouped it with others.
    fn inherit_triage(&self, next: &mut Finding, alert: &Alert) {
        let Some(grouped) = self.finding_of(&next.cause.tenant, &alert.key) else { return };
        if !alert.devices.iter().any(|id| self.involves(grouped, Role::Affected, *id)) {
            return;
        }
        next.copy_triage(grouped);
        if grouped.status != Status::Resolved && next.severity <= grouped.severity {
            next.status = grouped.status;
        }
    }
}

impl Finding {
    fn add(&mut self, alert: &Alert, is_latest: bool) {
        let starts_over = self.status == Status::Resolved && alert.count > 0;
        self.severity =
            if starts_over { alert.severity } else { self.severity.max(alert.severity) };
        self.count = self.count.saturating_add(alert.count);
        self.first_seen = self.first_seen.min(alert.at);
        self.last_seen = self.last_seen.max(alert.at);
        self.evidence.extend(&alert.evidence);
        self.evidence.sort_unstable();
        self.evidence.dedup();
        if let Some(excess @ 1..) = self.evidence.len().checked_sub(REFERENCES_MAX) {
            // Keeps the first event and the latest ones.
            self.evidence.drain(1..=excess);
        }
        // The text describes the alert that set the severity.
        if is_latest && alert.severity == self.severity {
            let short = |text: &String| clipped_to(text, REASON_LENGTH_MAX).to_owned();
            let detail = alert.detail.iter().take(DETAILS_MAX);
            self.detail =
                detail.map(|(key, value)| (short(key), short(value))).collect::<BTreeMap<_, _>>();
            self.title = short(&alert.title);
        }
    }

    /// Adds devices to the latest ones that the row names.
    pub(super) fn name_devices(&mut self, newcomers: &[DeviceId]) {
        self.devices.extend(newcomers);
        self.devices.drain(..self.devices.len().saturating_sub(DEVICES_MAX));
    }
}

impl Context {
    fn add_facts(&mut self, facts: &Facts, is_latest: bool) {
        let mut ports = std::mem::take(&mut self.facts.ports);
        ports.extend(&facts.ports);
        ports.sort_unstable();
        ports.dedup();
        self.is_truncated |= ports.len() > PORTS_MAX;
        ports.truncate(PORTS_MAX);
        ports.shrink_to_fit();
        if is_latest || self.facts == Facts::default() {
            self.facts = facts.clone();
        }
        self.facts.ports = ports;
    }
}

/// The title of a signal or deviation. It names a source by address: readers add the current name.
pub(super) fn title(definition: &Definition, key: &AlertKey, context: &Context) -> String {
    let facts = &context.facts;
    let address = |end: Option<Endpoint>, unknown: &str| {
        end.and_then(|end| end.address()).unwrap_or_else(|| unknown.to_owned())
    };
    let who = match context.device_count {
        _ if definition.is_per_source() => address(facts.source, "An unidentified host"),
        0 if definition.name == RuleName::InventoryFull => "Devices".to_owned(),
        0 => "A host outside the inventory".to_owned(),
        count => counted(count as usize, "device"),
    };
    let what = definition
        .phrase
        .replace("{ports}", &ports(facts))
        .replace("{peer}", &address(facts.peer, "a host"))
        .replace(
            "{protocol}",
            &facts.protocol.as_deref().map_or("data".to_owned(), str::to_ascii_uppercase),
        );
    match &key.site {
        Some(site) => format!("{who} at {site} {what}"),
        None => format!("{who} {what}"),
    }
}

/// `TCP port 445`, `TCP ports 22, 445` or `9 TCP ports`.
fn ports(facts: &Facts) -> String {
    let transport =
        facts.transport.map(|one| format!("{one} ").to_ascii_uppercase()).unwrap_or_default();
    match facts.ports.as_slice() {
        [] => "a port".to_owned(),
        [port] => format!("{transport}port {port}"),
        many if many.len() > TITLE_PORTS_MAX => format!("{} {transport}ports", many.len()),
        few => format!(
            "{transport}ports {}",
            few.iter().map(u16::to_string).collect::<Vec<_>>().join(", ")
        ),
    }
}
