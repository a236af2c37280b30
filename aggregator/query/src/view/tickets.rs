//! The tickets of a work item or a finding, within the caller's sites.

use wardmesh_common::id::{FindingId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_detection::findings::has_parts;
use wardmesh_domain::documents::{Ticket, find};
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::findings::{Severity, Status};
use wardmesh_domain::state::resources::connectors::Connector;
use wardmesh_model::work::tickets::TicketView;

use super::View;
use crate::work::tickets::{Subject, ticket_view, unreadable_ticket};

pub(crate) struct Outline {
    pub(crate) raised_at: Timestamp,
    pub(crate) sites: Vec<SiteId>,
    pub(crate) status: Status,
    pub(crate) severity: Severity,
}

impl View<'_> {
    /// All of the tenant's, whatever the caller's role.
    pub(crate) fn connectors(&self) -> impl Iterator<Item = &Connector> {
        Connector::all(&self.state).filter(|one| one.tenant == *self.tenant())
    }

    /// The facts of a finding that need no pinned state, if it is at one of the caller's sites.
    pub(crate) fn finding_outline(&self, id: FindingId) -> Option<Outline> {
        let finding = self.state.finding(self.tenant(), id)?;
        let sites =
            Vec::from_iter(finding.sites.iter().filter(|site| self.principal.sees(site)).cloned());
        (self.principal.sites.is_none() || !sites.is_empty()).then(|| Outline {
            raised_at: finding.raised_at,
            sites,
            status: self.state.status_of(finding),
            severity: finding.severity,
        })
    }

    /// The parts above low of a campaign or an incident, at the caller's sites.
    pub(crate) fn grave_parts(&self, id: FindingId) -> Vec<(FindingId, Severity)> {
        let whole = self.state.finding(self.tenant(), id).filter(|one| has_parts(one));
        let ids = whole.map(|one| self.state.linked(one)).unwrap_or_default();
        let parts = ids.into_iter().filter_map(|id| Some((id, self.finding_outline(id)?.severity)));
        parts.filter(|(_, severity)| *severity > Severity::Low).collect()
    }

    /// The caller must be allowed to see the subject.
    pub fn tickets(&self, subject: Subject) -> Vec<TicketView> {
        let each = self.connectors().filter(|one| one.settings.source.has_tickets()).filter_map(
            |connector| {
                let ticket =
                    match find::<Ticket>(&self.state, self.tenant(), &subject.key(connector)) {
                        Ok(stored) => stored?.value,
                        Err(cause) => return Some(unreadable_ticket(connector, &cause)),
                    };
                let is_visible = ticket
                    .scope
                    .as_ref()
                    .is_none_or(|sites| sites.iter().any(|site| self.principal.sees(site)));
                is_visible.then(|| {
                    let is_open = subject.end(self, ticket.scope.as_deref()).is_none();
                    ticket_view(connector, ticket, is_open)
                })
            },
        );
        each.collect()
    }
}
