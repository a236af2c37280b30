//! Lets the rules judge what a command changed, and keeps one row for each cause.

use std::collections::BTreeMap;

use wardmesh_common::id::{FindingId, NodeId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::findings::{Cause, Finding, Severity, Status};
use crate::correlate::{
    DEVICES_MAX, Named, NodeClock, Outage, RULES, Stay, Stays, Subject, Verdict, Watch,
    is_about_each, is_noticed, titles,
};
use crate::state::inventory::devices::{Address, Device};
use crate::state::inventory::identity::{self, Identity};
use crate::state::inventory::plan::is_link_local;
use crate::state::inventory::presence::Presence;
use crate::state::receipt::Receipt;
use crate::state::sensing::sensors::{ClockFault, Sensor};
use crate::state::storage::text::clipped;
use crate::state::{Entry, Feature, State};

/// Nodes whose clocks, or certificates, were ever wrong: ids are never used again, and a cluster has five.
const NODES_MAX: usize = 64;

/// See `Action::ReportClock`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportClock {
    /// Whose clock.
    pub node: NodeId,
    /// The node's name for people.
    pub name: String,
    /// Its clock minus the time that the cluster agreed on, nanoseconds.
    pub offset: i64,
    /// Whether it is wrong now.
    pub off: bool,
}

/// See `Action::ReportCertificate`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ReportCertificate {
    /// Whose certificate.
    pub node: NodeId,
    /// The node's name for people.
    pub name: String,
    /// Whether one of its certificates should have been renewed by now.
    pub late: bool,
}

impl State {
    /// Judges the devices and sensors that this command changed.
    pub(in crate::state) fn judge(&mut self, entry: &mut Entry) {
        let mut verdicts: Vec<(Cause, Verdict)> = Vec::new();
        for device in self
            .tables
            .devices
            .changed()
            .filter(|device| device.sites.len() > 1 && !self.is_incidental(device))
        {
            verdicts.extend(self.judge_identity(device));
        }
        for sensor in self.tables.sensors.changed() {
            let mut watch = watch(sensor);
            if self.has(Feature::GroupedOutages) {
                // `review_outages` evaluates these with the site's other sensors.
                watch.silent = None;
                watch.blind = None;
            }
            verdicts.extend(self.judged(&sensor.tenant, &Subject::Sensor(watch)));
        }
        for (tenant, subject) in self.noticed() {
            verdicts.extend(self.judged(&tenant, &subject));
        }
        self.raise_all(entry, verdicts);
        self.apply_alerts(entry);
        self.fold_identified(entry);
    }

    /// What a device's stays at several sites mean.
    ///
    /// Behind a router it is found by its address, also at a site that only sees its traffic pass.
    /// So it has moved only if each stay had an address of its own, and is in two places only with two at once.
    pub(super) fn judge_identity(&self, device: &Device) -> Vec<(Cause, Verdict)> {
        let mut verdicts = self.judged(&device.tenant, &stays(device));
        if self.has(Feature::OneNetwork) && device.is_routed() {
            let own = device.ips.iter().filter(|one| one.ip.is_ipv4() && !is_link_local(one.ip));
            let pairs = own.clone().flat_map(|one| own.clone().map(move |other| (one, other)));
            let mut pairs = pairs.filter(|(one, other)| one.ip < other.ip);
            let has_two_at_once = pairs.any(|(one, other)| {
                one.first_seen.max(other.first_seen) <= one.last_seen.min(other.last_seen)
            });
            let spans = |address: &Address, here: &Presence| {
                address.first_seen <= here.last_seen && here.first_seen <= address.last_seen
            };
            let has_own_address = |here: &Presence, other: &Presence| {
                own.clone().any(|ip| spans(ip, here) && !spans(ip, other))
            };
            let has_moved = device.sites.iter().any(|one| {
                device
                    .sites
                    .iter()
                    .any(|other| has_own_address(one, other) && has_own_address(other, one))
            });
            verdicts.retain(|(_, one)| {
                has_two_at_once || has_moved && one.rule == RuleName::IdentityMoved
            });
        }
        if self.has(Feature::OneNetwork) && !verdicts.is_empty() && self.is_passed_on(device) {
            verdicts.clear();
        }
        self.excuse_shared_mac(device, verdicts)
    }

    /// What the rules say of a subject, each with the cause that it is kept under.
    pub(in crate::state) fn judged(
        &self,
        tenant: &TenantId,
        subject: &Subject<'_>,
    ) -> Vec<(Cause, Verdict)> {
        judged(self.core.version, tenant, subject).collect()
    }

    pub(super) fn raise_all(&mut self, entry: &mut Entry, verdicts: Vec<(Cause, Verdict)>) {
        verdicts.into_iter().for_each(|(cause, verdict)| self.raise(entry, cause, verdict));
    }

    /// Notes what a node says of its clock, and raises what that shows.
    pub(in crate::state) fn report_clock(
        &mut self,
        entry: &mut Entry,
        report: &ReportClock,
    ) -> Receipt {
        let node = report.node;
        let follow = |known| ClockFault::follow(known, entry.at, report.offset, report.off);
        let fault = match followed(&mut self.core.clocks, node, "clocks", follow) {
            Ok(fault) => fault,
            Err(receipt) => return receipt,
        };
        let subject = Subject::NodeClock(NodeClock { node, name: clipped(&report.name), fault });
        let verdicts = self.judged(&TenantId::default_tenant(), &subject);
        self.raise_all(entry, verdicts);
        Receipt::Accepted
    }

    /// Notes that a node's certificate is about to end, or is renewed.
    pub(in crate::state) fn report_certificate(
        &mut self,
        entry: &mut Entry,
        report: &ReportCertificate,
    ) -> Receipt {
        let node = report.node;
        let follow = |known| Outage::follow(known, entry.at, report.late);
        let overdue = match followed(&mut self.core.overdue, node, "certificates", follow) {
            Ok(overdue) => overdue,
            Err(receipt) => return receipt,
        };
        let subject = Subject::NodeCertificate { node, name: clipped(&report.name), overdue };
        let verdicts = self.judged(&TenantId::default_tenant(), &subject);
        self.raise_all(entry, verdicts);
        Receipt::Accepted
    }

    pub(in crate::state) fn raise(&mut self, entry: &mut Entry, cause: Cause, verdict: Verdict) {
        let over = verdict.over;
        let mut next = Finding::of(cause, verdict, entry.at);
        let known = self.finding_by_cause(&next.cause);
        if !over {
            // A title from version 1 stays until the finding has news.
            if let Some(known) =
                known.filter(|known| !self.is_v1() && has_same_content(known, &next))
            {
                next.title.clone_from(&known.title);
            }
            let has_newcomer = known.is_some_and(|known| names_newcomer(known, &next));
            self.put_finding(entry, next, has_newcomer);
        } else if let Some(known) = known.filter(|known| known.status.is_pending()) {
            self.store_finding(succeeded(known, next, Status::Resolved, entry.at));
        }
    }

    /// Adds a finding or updates the one with its cause, keeping its triage. Returns `None` if there is no room.
    pub(super) fn put_finding(
        &mut self,
        entry: &mut Entry,
        next: Finding,
        has_newcomer: bool,
    ) -> Option<FindingId> {
        let Some(known) = self.finding_by_cause(&next.cause) else {
            if !self.make_room_for_finding(next.severity) {
                self.core.findings_refused = self.core.findings_refused.saturating_add(1);
                return None;
            }
            let id = FindingId(entry.mint());
            self.store_finding(Finding { id, ..next });
            return Some(id);
        };
        let id = known.id;
        if next.rule == RuleName::Campaign && next.last_seen < known.last_seen {
            // An old one, of which more is remembered than of the latest.
            return Some(id);
        }
        let status = if reopens(known, &next, has_newcomer) { Status::Open } else { known.status };
        let next = succeeded(known, next, status, entry.at);
        if next != *known {
            self.store_finding(next);
        }
        Some(id)
    }
}

/// Notes what a node says of its own; the answer to it where there is nothing to tell.
fn followed<T: Copy>(
    nodes: &mut BTreeMap<NodeId, T>,
    node: NodeId,
    what: &str,
    follow: impl FnOnce(Option<T>) -> Option<T>,
) -> Result<T, Receipt> {
    if nodes.len() >= NODES_MAX && !nodes.contains_key(&node) {
        return Err(Receipt::Refused(format!("{NODES_MAX} nodes have reported their {what}")));
    }
    let fault = follow(nodes.get(&node).copied()).ok_or(Receipt::Accepted)?;
    nodes.insert(node, fault);
    Ok(fault)
}

/// What is known of a finding, after its rule has spoken again.
pub(super) fn succeeded(
    known: &Finding,
    mut next: Finding,
    status: Status,
    now: Timestamp,
) -> Finding {
    let is_pending = known.status.is_pending();
    (next.id, next.raised_at, next.status) = (known.id, known.raised_at, status);
    next.copy_triage(known);
    if next.severity == Severity::Informational && known.severity > next.severity && is_pending {
        // It was graver once, of which less is remembered by now than of what came after.
        (next.severity, next.rule, next.title) =
            (known.severity, known.rule.clone(), known.title.clone());
    }
    let same = next.rule == known.rule
        && next.severity == known.severity
        && next.sites == known.sites
        && next.devices == known.devices
        && next.status == known.status;
    next.revision = known.revision.saturating_add(u64::from(!same));
    next.changed_at = if same { known.changed_at } else { now };
    next
}

/// Whether there is more than what was dealt with: it happened again, elsewhere too, or is graver. What was seen or is not to
/// be heard of again is open where it became graver or is about another device, for that is not what was judged.
fn reopens(known: &Finding, next: &Finding, has_newcomer: bool) -> bool {
    let graver = next.severity > known.severity;
    let elsewhere = next.sites.iter().any(|site| !known.sites.contains(site));
    let is_campaign = next.rule == RuleName::Campaign;
    // A campaign's finding tells of the latest one, whose numbers begin anew.
    let again =
        if is_campaign { next.last_seen > known.last_seen } else { next.count > known.count };
    let is_next = is_campaign && (elsewhere || next.first_seen > known.last_seen);
    // Suppressing a weakness accepts it for the whole site.
    let is_weakness = || is_noticed(&next.rule) && !is_about_each(&next.rule);
    match known.status {
        Status::Resolved => graver || elsewhere || again || has_newcomer,
        Status::Ack => graver || has_newcomer || is_next,
        Status::Suppressed => graver || (has_newcomer && !is_weakness()) || is_next,
        Status::Open | Status::InProgress => false,
    }
}

fn has_same_content(known: &Finding, next: &Finding) -> bool {
    (known.last_seen, known.count, known.severity) == (next.last_seen, next.count, next.severity)
        && (&known.rule, &known.sites, &known.devices, &known.detail)
            == (&next.rule, &next.sites, &next.devices, &next.detail)
}

/// Whether a grouped finding of version 1 has a device that reopens it. Past [`DEVICES_MAX`] that version cannot tell.
fn names_newcomer(known: &Finding, next: &Finding) -> bool {
    known.status != Status::Resolved
        && known.devices.len() < DEVICES_MAX
        && next.devices.iter().any(|id| !known.devices.contains(id))
        && is_about_each(&next.rule)
}

/// The same under the rules of an apply version.
pub(in crate::state) fn judged(
    version: u16,
    tenant: &TenantId,
    subject: &Subject<'_>,
) -> impl Iterator<Item = (Cause, Verdict)> {
    RULES.iter().filter(move |rule| rule.since() <= version).filter_map(move |rule| {
        let mut verdict = rule.judge(subject)?;
        if version >= 2
            && let Some(title) = titles::plain(subject, &verdict)
        {
            verdict.title = title;
        }
        let (kind, subject) = (rule.cause().to_owned(), verdict.subject.clone());
        Some((Cause { tenant: tenant.clone(), kind, subject }, verdict))
    })
}

fn stays(device: &Device) -> Subject<'_> {
    let name = match &device.identity {
        Identity::Mac { mac, .. } => Some(Named::Mac(*mac)),
        Identity::Equipment { id, .. } => identity::eui64(id).map(|_| Named::Equipment(id)),
        Identity::LocalMac { .. } | Identity::Address { .. } => None,
    };
    let stays = device.sites.iter().map(|presence| Stay {
        site: &presence.site,
        first_seen: presence.first_seen,
        last_seen: presence.last_seen,
        visits: &presence.visits,
        joined: presence.joined.into(),
        evidence: presence.evidence,
    });
    Subject::Device(Stays { device: device.id, name, stays: stays.collect() })
}

pub(super) fn watch(sensor: &Sensor) -> Watch<'_> {
    Watch {
        sensor: sensor.id,
        name: &sensor.name,
        site: &sensor.site,
        forked: sensor.forked,
        cloned: sensor.cloned.as_ref(),
        clock: sensor.clock_fault,
        silent: sensor.silent,
        blind: sensor.blind,
        overdue: sensor.overdue,
        contested: sensor.contested,
    }
}
