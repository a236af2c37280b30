//! Reads the change feed for one sink or stream.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::correlate::has_parts;
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::changes::{Change, Changed, FindingChange, Transition};
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_domain::state::detection::sinks::{Cursor, Filter, Topic};
use wardmesh_domain::state::detection::steps::{CHANGE_DIGEST, PENDING_FINDINGS};

use super::message::Message;

#[derive(Clone, Debug)]
pub struct Reader {
    pub tenant: TenantId,
    pub filter: Filter,
    pub cursor: Cursor,
    pub link_url: String,
    /// The sink's name; `None` for a stream.
    pub sink: Option<String>,
}

impl Reader {
    pub(crate) fn is_at_end(&self, state: &State) -> bool {
        self.cursor.change >= state.last_change()
    }

    /// Whether the next entry is a campaign or an incident, which takes too long to render under the state's lock.
    pub fn is_at_campaign(&self, state: &State) -> bool {
        let next = state.changes_after(self.cursor.change).next().map(|change| &change.subject);
        match next {
            Some(Changed::Finding(finding)) => {
                has_parts(&finding.rule) || self.worsened(state, finding).is_some()
            }
            Some(Changed::Audit(number)) if self.filter.topics.contains(&Topic::Assignments) => {
                let id = state.audit_entry(*number).and_then(|entry| entry.about.parse().ok());
                id.and_then(|id| state.finding(&self.tenant, id))
                    .is_some_and(|one| has_parts(&one.rule))
            }
            _ => false,
        }
    }

    /// The next entry, if it is the one at which this sink gets the pending findings.
    pub(super) fn opening(&self, state: &State) -> Option<Change> {
        let next = state.changes_after(self.cursor.change).next()?;
        let Changed::Notice(notice) = &next.subject else { return None };
        let is_own = next.tenant == self.tenant && notice.sink == self.sink;
        (is_own && notice.id == PENDING_FINDINGS).then(|| next.clone())
    }

    /// The mail to the people whom the next entry concerns. Call this before [`Self::step`].
    pub(super) fn assignment(&self, state: &State) -> Option<Message> {
        let next = state
            .changes_after(self.cursor.change)
            .next()
            .filter(|next| next.number == self.cursor.change + 1)?;
        let is_wanted = self.filter.topics.contains(&Topic::Assignments);
        super::account_mail::message(self, state, next)
            .or_else(|| is_wanted.then(|| super::assignments::message(self, state, next))?)
    }

    /// The pending incident that a change of one of its steps makes worse.
    fn worsened<'a>(&self, state: &'a State, change: &FindingChange) -> Option<&'a Finding> {
        let is_news = !matches!(change.transition, Transition::Updated | Transition::Resolved)
            && change.severity > Severity::Low
            && change.sites.iter().any(|site| self.sees(site));
        let step = state.finding(&self.tenant, change.id).filter(|_| is_news)?;
        let incident = state.incident_of(step).filter(|one| state.status_of(one).is_pending())?;
        (state.weight(step) > 0 || state.is_harmful_step(step)).then_some(incident)
    }

    /// The incident's message, if the next entry makes one worse. People get it instead of the step's. Call this before [`Self::step`].
    pub(super) fn escalation(&self, state: &State) -> Option<Message> {
        let next = state.changes_after(self.cursor.change).next()?;
        let Changed::Finding(step) = &next.subject else { return None };
        let incident =
            self.worsened(state, step).filter(|_| next.number == self.cursor.change + 1)?;
        let subject = Changed::Finding(FindingChange::of(incident, Transition::Escalated));
        let mut message = self.render(state, &Change { subject, ..next.clone() })?;
        let id = step.id;
        let news = message.finding.timeline.iter().find(|one| one.finding == id)?;
        message.heading = Some(news.headline.clone());
        Some(message)
    }

    /// Moves past one entry, and returns its message if the filter accepts it.
    ///
    /// Callers release the state between steps, so that a backlog does not hold up ingest.
    pub fn step(&mut self, state: &State) -> Option<Message> {
        let change = state.changes_after(self.cursor.change).next()?;
        let expected = self.cursor.change + 1;
        if change.number > expected {
            self.cursor.change = change.number - 1;
            return Some(Message::gap(self, change.at, expected..=self.cursor.change));
        }
        if let (Changed::Audit(number), Some(next)) = (&change.subject, self.cursor.audit) {
            let next = next.max(state.retained_audit_entries().start);
            self.cursor.audit = Some(next.min(*number) + 1);
            if next < *number {
                return self.audit(state, next);
            }
        }
        self.cursor.change = change.number;
        self.render(state, change)
    }

    pub(super) fn render(&self, state: &State, change: &Change) -> Option<Message> {
        let wants = |topic, severity, sites: &[SiteId]| {
            change.tenant == self.tenant
                && self.filter.topics.contains(&topic)
                && severity >= self.filter.min_severity
                && (self.filter.sites.is_none() || sites.iter().any(|site| self.sees(site)))
        };
        let message = match &change.subject {
            Changed::Finding(finding) => wants(Topic::Findings, finding.severity, &finding.sites)
                .then(|| Message::finding(self, state, change, finding))?,
            Changed::Exposure(exposure) => {
                wants(Topic::Exposures, exposure.severity, exposure.site.as_slice())
                    .then(|| Message::exposure(self, state, change, exposure))
            }
            Changed::Audit(number) => self.audit(state, *number),
            Changed::Notice(notice) if notice.id == PENDING_FINDINGS => None,
            Changed::Notice(notice) => {
                let topic = match notice.sink {
                    Some(_) if notice.id == CHANGE_DIGEST => Topic::Findings,
                    Some(_) => Topic::Views,
                    None => Topic::Work,
                };
                // A notice counts over all of its sites.
                let is_within = self.filter.sites.is_none()
                    || !notice.sites.is_empty() && notice.sites.iter().all(|site| self.sees(site));
                let is_addressed = notice.sink.is_none() || notice.sink == self.sink;
                (is_within && is_addressed && wants(topic, Severity::Critical, &notice.sites))
                    .then(|| Message::notice(self, state, change, notice))
            }
        };
        message.map(|message| message.with_site_names(state, &self.tenant))
    }

    pub(super) fn sees(&self, site: &SiteId) -> bool {
        self.filter.sites.as_ref().is_none_or(|sites| sites.contains(site))
    }

    fn audit(&self, state: &State, number: u64) -> Option<Message> {
        let is_wanted = self.filter.topics.contains(&Topic::Audit) && self.filter.sites.is_none();
        let deed =
            state.audit_entry(number).filter(|deed| is_wanted && deed.tenant == self.tenant)?;
        Some(Message::audit(self, state, deed))
    }
}
