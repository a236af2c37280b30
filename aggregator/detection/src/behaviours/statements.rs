//! Words verdicts as alerts.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Endpoint};
use wardmesh_domain::state::detection::expectations::{SHARED, TARGET, TARGET_SEPARATOR};
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::incident_title::actor_at;
use wardmesh_domain::state::detection::steps::{ACTION, AMOUNT, CHANGE, HARM, RELATION, ROUTINE};
use wardmesh_store::rollups::End;

use super::case::Case;
use super::concerns::{Precedent, Relation};
use super::weighing::Verdict;
use crate::findings::TECHNIQUES;

/// The device IDs that fit into a member of a finding's `detail`.
const TARGETS_MAX: usize = 24;

/// The texts of a finding.
pub(super) struct Report {
    /// The end of the title, after the host and its site.
    pub(super) did: String,
    pub(super) evidence: String,
    /// The ATT&CK techniques that occurred. Empty for all of the rule's.
    pub(super) techniques: Vec<&'static str>,
}

/// An alert about one host.
pub(super) struct Statement {
    pub(super) alert: Alert,
    /// The alert to raise instead if the act is a change, or many hosts share it.
    pub(super) grouped: Option<Alert>,
    /// The findings that the alert makes redundant, and those that the grouped one does.
    pub(super) replaces: Vec<AlertKey>,
}

impl From<Alert> for Statement {
    fn from(alert: Alert) -> Self {
        Self { alert, grouped: None, replaces: Vec::new() }
    }
}

impl Statement {
    /// Whether it is a finding above low about this host alone.
    pub(super) fn is_alarm(&self) -> bool {
        self.grouped.is_none() && self.alert.severity > Severity::Low
    }

    /// Whether it is about a connection to an address.
    pub(super) fn reaches(&self, ip: IpAddr) -> bool {
        self.alert.targets.iter().any(|(target, _)| *target == ip)
    }

    /// Whether it reaches a verdict's target, and is as severe.
    pub(super) fn covers(&self, verdict: &Verdict<'_>) -> bool {
        self.alert.severity >= verdict.severity
            && self.reaches(verdict.deed.used.latest.responder.ip)
    }
}

/// Marks an alert as a harmless change, which is part of no incident and goes into the daily digest.
pub(super) fn mark_change(alert: &mut Alert) {
    alert.set_detail(CHANGE, "It needs no action");
    alert.set_detail(ROUTINE, "It is a change that can do no harm by itself");
}

/// Adds numbers to an alert as data.
pub(super) fn add_amounts<'a>(
    alert: &mut Alert,
    amounts: impl IntoIterator<Item = (&'a str, u64)>,
) {
    let named = amounts.into_iter().filter(|(name, _)| !name.is_empty());
    alert.detail.extend(named.map(|(name, count)| (format!("{AMOUNT}{name}"), count.to_string())));
}

/// `40 seconds`, `12 minutes` or `3 hours`.
pub(super) fn span(time: Duration) -> String {
    match time.as_secs() {
        seconds @ ..120 => format!("{} seconds", seconds.max(2)),
        seconds @ ..7_200 => format!("{} minutes", seconds / 60),
        seconds => format!("{} hours", seconds / 3_600),
    }
}

/// The first few items, and the number of the others.
pub(super) fn some(items: impl IntoIterator<Item = impl ToString>) -> String {
    let all: Vec<_> = items.into_iter().map(|item| item.to_string()).collect();
    match all.split_at_checked(4).filter(|(_, rest)| !rest.is_empty()) {
        Some((first, rest)) => format!("{} and {} more", first.join(", "), rest.len()),
        None => all.join(", "),
    }
}

/// `At least 1200 files written and …`, for a verdict about an amount.
pub(super) fn amount(verdict: &Verdict<'_>) -> String {
    let deed = &verdict.deed;
    let words = deed.concern.amount.map(|amount| (amount.unit.words)(deed.amount()));
    words.map(|words| format!("At least {words}")).unwrap_or_default()
}

pub(super) fn endpoint(end: End) -> Option<Endpoint> {
    (!end.ip.is_unspecified()).then_some(Endpoint {
        device: end.device,
        ip: Some(end.ip),
        mac: None,
    })
}

impl Case<'_> {
    /// The key of the host's one finding of a rule, or of its finding about a subject.
    pub(super) fn key(&self, rule: RuleName, subject: Option<&str>) -> AlertKey {
        let key = subject.map_or_else(
            || self.host.id.to_string(),
            |subject| format!("{} to {subject}", self.host.id),
        );
        AlertKey::new(rule, Some(self.history.site.clone()), &key)
    }

    pub(super) fn alert(
        &self,
        key: AlertKey,
        (severity, at): (Severity, Timestamp),
        report: &Report,
        normal: String,
    ) -> Alert {
        let source = self.source();
        let actor = actor_at(&source.address().unwrap_or_default(), &self.history.site);
        let title = format!("{actor} {}", report.did);
        let mut alert = Alert::new(key, severity, title, at);
        (alert.devices, alert.facts.source) = (vec![self.host.id], Some(source));
        alert.set_detail("evidence", &report.evidence);
        alert.set_detail("normal", normal);
        if !report.techniques.is_empty() {
            let techniques = Vec::from_iter(BTreeSet::from_iter(report.techniques.iter().copied()));
            alert.set_detail(TECHNIQUES, techniques.join(", "));
        }
        alert
    }

    fn normal(&self, Verdict { deed, precedent, .. }: &Verdict<'_>) -> String {
        let own = match (deed.concern.amount, deed.used.peak(deed.since)) {
            (None, _) => "It had not done so before".to_owned(),
            (Some(_), [0, 0]) => "It had done little or none of this on earlier days".to_owned(),
            (Some(amount), peak) => {
                format!("Its busiest earlier day had {}", (amount.unit.words)(peak))
            }
        };
        let others = match precedent {
            Precedent::Shared => "Several hosts have just begun to".to_owned(),
            Precedent::Similar => {
                format!("It or another {} usually does something similar", self.kind())
            }
            Precedent::Unknown => "There is little history to compare with".to_owned(),
            _ => format!("It is not usual for another {} at any site", self.kind()),
        };
        format!("{own}. {others}")
    }

    /// Whether no exception covers a verdict.
    pub(super) fn stands(
        &self,
        Verdict { deed, severity, .. }: &Verdict<'_>,
        target: &str,
    ) -> bool {
        let rule = (deed.concern.rule, deed.concern.roles);
        !self.is_excused(rule, target, (*severity, deed.used.latest.counts.last))
    }

    /// The alert for some verdicts of one rule, of which `main` gives the severity and the peer.
    pub(super) fn alert_of(
        &self,
        subject: Option<&str>,
        main: &Verdict<'_>,
        all: &[Verdict<'_>],
        report: &Report,
    ) -> Alert {
        let (row, uses) = (&main.deed.used.latest, || all.iter().map(|one| one.deed.used));
        let at = uses().map(|used| used.latest.counts.last).fold(row.counts.last, Ord::max);
        let key = self.key(main.deed.concern.rule, subject);
        let mut alert = self.alert(key, (main.severity, at), report, self.normal(main));
        let began = all.iter().map(|one| one.deed.began()).fold(at, Ord::min);
        alert.set_detail("began", began.to_string());
        self.add_weights(&mut alert, main);
        let targets = BTreeSet::from_iter(all.iter().map(|one| one.deed.object.to_string()));
        if targets.len() <= TARGETS_MAX {
            alert.set_detail(TARGET, Vec::from_iter(targets).join(TARGET_SEPARATOR));
        }
        alert.facts.peer = endpoint(row.responder);
        if alert.facts.peer.is_some() {
            alert.facts.transport = Some(row.transport);
            alert.facts.ports =
                Vec::from_iter(BTreeSet::from_iter(uses().filter_map(|used| used.latest.port)));
        }
        alert.facts.protocol =
            row.protocol.as_deref().filter(|_| row.behaviour().is_none()).map(str::to_owned);
        if !main.deed.concern.is_outbound() {
            let reached = uses().filter_map(|used| endpoint(used.latest.responder)?.ip);
            alert.targets = BTreeSet::from_iter(reached).into_iter().map(|ip| (ip, true)).collect();
        }
        alert
    }

    /// Adds what a verdict was weighed by.
    fn add_weights(&self, alert: &mut Alert, verdict: &Verdict<'_>) {
        let concern = verdict.deed.concern;
        let relation = verdict.relation.map(|relation| relation.words().to_owned());
        if verdict.relation == Some(Relation::Listed) {
            alert.set_detail(ROUTINE, "authorised as administration");
            self.note_listed_job(alert.at);
        }
        self.mark_unclassified(alert, verdict);
        let action = Some(concern.action.to_owned()).filter(|words| !words.is_empty());
        let harm = verdict.harm.map(str::to_owned);
        for (name, text) in [(ACTION, action), (RELATION, relation), (HARM, harm)] {
            alert.detail.extend(text.map(|text| (name.to_owned(), text)));
        }
        if let Some(amount) = concern.amount {
            add_amounts(alert, amount.unit.names.into_iter().zip(verdict.deed.amount()));
        }
    }

    /// The statement of one verdict about a target, unless an exception covers it.
    pub(super) fn state(
        &self,
        verdict: &Verdict<'_>,
        target: &str,
        report: &Report,
    ) -> Option<Statement> {
        self.stands(verdict, target).then_some(())?;
        let mut alert = self.alert_of(Some(target), verdict, std::slice::from_ref(verdict), report);
        alert.set_detail(TARGET, target);
        Some(self.share(alert, verdict, (target, target), report))
    }

    /// Adds the alert about a change that many hosts share. It replaces their findings about `subject`.
    pub(super) fn share(
        &self,
        alert: Alert,
        verdict: &Verdict<'_>,
        (subject, change): (&str, &str),
        report: &Report,
    ) -> Statement {
        if verdict.precedent != Precedent::Shared {
            return alert.into();
        }
        let key = |key| AlertKey { key, ..alert.key.clone() };
        let sharers =
            self.sharers(&verdict.deed).into_iter().map(|user| user.id).chain([self.host.id]);
        let replaces = sharers.map(|id| key(format!("{id} to {subject}"))).collect();
        let mut shared = alert.clone();
        shared.key = key(format!("many hosts to {change}"));
        shared.title =
            format!("Many hosts at {} share a change: each {}", self.history.site, report.did);
        shared.facts.source = None;
        shared.set_detail(
            SHARED,
            "One decision about this target settles it for all hosts of the site",
        );
        if verdict.is_change {
            mark_change(&mut shared);
        }
        Statement { alert, grouped: Some(shared), replaces }
    }
}
