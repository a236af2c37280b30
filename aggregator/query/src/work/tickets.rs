//! The subjects of tickets: which connector takes them, when they end, and how their tickets are shown.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use wardmesh_common::id::{FindingId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_connectors::tickets::Options;
use wardmesh_domain::documents::{Kind, Ticket, Unreadable};
use wardmesh_domain::state::detection::views::Listing;
use wardmesh_domain::state::detection::work::{Progress, Unit, WorkItem};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::connectors::{Connector, Settings};
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_inventory::keys::key_of;
use wardmesh_model::work::tickets::{TicketState, TicketView, Tickets};

use crate::access::principal::Principal;
use crate::format::time_of;
use crate::lists::language::Type;
use crate::lists::{ListQuery, Want, stored_terms};
use crate::parameters::Parameters;
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, ErrorKind, QueryApi};

mod draft;
mod news;

pub(crate) use news::News;

/// Subjects that one filter may select. More would flood the ticket system.
pub(crate) const SELECTED_MAX: usize = 2_000;

/// After this many creations without an answer, only a person asks for another.
pub(crate) const ATTEMPTS_MAX: u8 = 2;

/// A ticket is remembered for this long after it has ended on both sides. Later, its marker finds it again.
const KEPT: Duration = Duration::from_hours(180 * 24);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Subject {
    Work(u64),
    Finding(FindingId),
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Work(number) => write!(f, "work-{number}"),
            Self::Finding(id) => id.fmt(f),
        }
    }
}

impl FromStr for Subject {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let work = text.trim_start_matches("work-").parse().map(Self::Work);
        work.or_else(|_| text.parse().map(Self::Finding)).map_err(|_| {
            Error::parameter("subject", "must be the number of a work item, or the ID of a finding")
        })
    }
}

impl Subject {
    pub(crate) fn key(self, connector: &Connector) -> String {
        format!("{}/{self}", connector.settings.name)
    }

    /// Stores its ticket, or what that has been told.
    pub(crate) fn store(self, connector: &Connector, value: &impl Kind, now: Timestamp) -> Change {
        Change::put(&self.key(connector), Vec::new(), value).expiring(now.plus(KEPT))
    }

    /// The time of its creation, and its sites. `None` if the caller cannot see it.
    fn origin(self, view: &View<'_>) -> Option<(Timestamp, Vec<SiteId>)> {
        match self {
            Self::Work(number) => {
                view.work_item(number).map(|item| (item.created.0, item.task.sites.clone()))
            }
            Self::Finding(id) => {
                view.finding_outline(id).map(|finding| (finding.raised_at, finding.sites))
            }
        }
    }

    /// How it has ended at some sites, in words that hold no user's text. `None` while it is open.
    pub(crate) fn end(self, view: &View<'_>, scope: Option<&[SiteId]>) -> Option<String> {
        let gone = || Some("Wardmesh no longer has a record of this.".to_owned());
        match self {
            Self::Work(number) => {
                let Some(item) = view.work_item(number) else { return gone() };
                end_of_work(&item, scope)
            }
            Self::Finding(id) => {
                let Some(status) = view.finding_outline(id).map(|finding| finding.status) else {
                    return gone();
                };
                (!status.is_pending())
                    .then(|| format!("This finding is {} in Wardmesh.", status.as_str()))
            }
        }
    }
}

fn end_of_work(item: &WorkItem, scope: Option<&[SiteId]>) -> Option<String> {
    let is_own = |unit: &&Unit| {
        scope.is_none_or(|sites| unit.site.as_ref().is_some_and(|site| sites.contains(site)))
    };
    let count = |progress| {
        item.units.iter().filter(is_own).filter(|unit| unit.progress == progress).count()
    };
    let left = count(Progress::Open) + count(Progress::Deferred);
    let is_done = left == 0 && item.untracked == 0 && !item.units.is_empty();
    if !is_done && item.closed_at.is_none() {
        return None;
    }
    let mut words = "This work has ended in Wardmesh.".to_owned();
    if !item.units.is_empty() {
        let fixed = count(Progress::Fixed);
        let done = count(Progress::Done);
        words += &format!(" Devices seen fixed: {fixed}. Marked done: {done}. Not fixed: {left}.");
    }
    if let removed @ 1.. = count(Progress::Removed) {
        words += &format!(" Retired, merged or no longer listed, and not checked: {removed}.");
    }
    if item.untracked > 0 {
        words += " Further devices exceeded the limit of one item, and were not checked.";
    }
    Some(words)
}

fn is_replaceable(ticket: &Ticket) -> bool {
    match &ticket.remote {
        Some(remote) => remote.is_closed || ticket.is_missing(),
        None => ticket.unanswered >= ATTEMPTS_MAX && ticket.rejection.is_some(),
    }
}

pub(crate) fn marker(of: &str) -> String {
    format!("wardmesh-{:016x}", key_of(of) as u64)
}

pub(crate) fn system_of(connector: &Connector) -> &str {
    connector.settings.url.as_deref().unwrap_or_default().trim_end_matches('/')
}

pub(crate) fn ticket_view(connector: &Connector, ticket: Ticket, is_open_here: bool) -> TicketView {
    let (state, summary) = match &ticket.remote {
        Some(_) if ticket.is_missing() => (TicketState::Missing, "deleted or hidden there"),
        Some(remote) if remote.is_closed && is_open_here => {
            (TicketState::Closed, "closed there, not yet seen fixed")
        }
        Some(remote) => (
            if remote.is_closed { TicketState::Closed } else { TicketState::Open },
            remote.status.as_str(),
        ),
        None if ticket.attempted_at.is_some() => {
            (TicketState::Unconfirmed, "sent, and not yet confirmed")
        }
        None if ticket.rejection.is_some() => (TicketState::Rejected, "rejected there"),
        None => (TicketState::Waiting, "waiting for the next sync"),
    };
    let remote = ticket.remote.as_ref();
    TicketView {
        connector: connector.settings.name.clone(),
        state,
        summary: summary.to_owned(),
        replaceable: is_open_here && is_replaceable(&ticket),
        number: remote.map(|one| one.number.clone()),
        url: remote.map(|one| one.url.clone()),
        status: remote.map(|one| one.status.clone()),
        error: ticket
            .rejection
            .or(connector.failure.as_ref().map(|_| "its connector is failing".to_owned())),
        checked_at: time_of(ticket.checked_at),
    }
}

pub(crate) fn unreadable_ticket(connector: &Connector, cause: &Unreadable) -> TicketView {
    TicketView {
        connector: connector.settings.name.clone(),
        state: TicketState::Unconfirmed,
        error: Some(cause.to_string()),
        summary: String::new(),
        replaceable: false,
        number: None,
        url: None,
        status: None,
        checked_at: None,
    }
}

/// A connector's filters, each with its list.
pub(crate) fn filters(settings: &Settings) -> impl Iterator<Item = (Listing, String)> + use<> {
    let Options { work, findings, .. } = Options::of(settings);
    [(Listing::WorkUnits, work), (Listing::Findings, findings)]
        .into_iter()
        .filter_map(|(listing, filter)| Some((listing, filter?)))
}

/// The query for the open subjects that pass a filter. An item stands for its units, and an incident for its parts.
pub(crate) fn selection(
    view: &View<'_>,
    listing: Listing,
    filter: &str,
) -> Result<ListQuery, Error> {
    let open = if listing == Listing::Findings { "status:pending" } else { "state:open" };
    let pairs = [("filter", filter), ("filter", open), ("nested", "true"), ("columns", "")]
        .map(|(name, value)| (name.to_owned(), value.to_owned()));
    ListQuery::read(
        view,
        listing,
        &Parameters(&pairs),
        view.at(),
        Want::Page { after: Vec::new(), limit: SELECTED_MAX },
    )
}

impl QueryApi {
    /// A reader of the sites that a connector's site and a list's site terms leave. A list without any takes the other's.
    pub(crate) fn ticket_reader(&self, connector: &Connector, listing: Listing) -> Principal {
        let all = Principal::system(connector.tenant.clone());
        let mut both = Vec::from_iter(filters(&connector.settings));
        both.sort_by_key(|(list, _)| *list != listing);
        let mut each = both.into_iter().map(|(list, filter)| {
            let query = url::form_urlencoded::Serializer::new(String::new())
                .append_pair("filter", &filter)
                .finish();
            Vec::from_iter(
                stored_terms(list, &query)
                    .into_iter()
                    .filter(|term| term.path().is_some_and(|path| path.kind == Type::Site)),
            )
        });
        let terms = each.find(|terms| !terms.is_empty()).unwrap_or_default();
        let only = &connector.settings.site;
        let passes = |site: &SiteId| {
            only.as_ref().is_none_or(|only| only == site)
                && terms.iter().all(|term| term.accepts(&site.as_str().into()))
        };
        let sites = (only.is_some() || !terms.is_empty()).then(|| {
            self.view_of(&all).sites().map(|site| site.id.clone()).filter(passes).collect()
        });
        Principal { sites, ..all }
    }

    /// A ticket that is yet to be made, with its sites. `None` if the subject has ended, or is not at the connector's sites.
    pub(crate) fn new_ticket(
        &self,
        connector: &Connector,
        subject: Subject,
    ) -> Option<(Ticket, Vec<SiteId>)> {
        let listing = if matches!(subject, Subject::Work(_)) {
            Listing::WorkUnits
        } else {
            Listing::Findings
        };
        let reader = self.ticket_reader(connector, listing);
        let view = self.view_of(&reader);
        let (created, sites) =
            subject.origin(&view).filter(|_| subject.end(&view, None).is_none())?;
        let mut ticket = Ticket { system: system_of(connector).into(), ..Ticket::default() };
        // The same after a restore from a backup, or under a new name of the connector.
        let scope = Vec::from_iter(reader.sites.iter().flatten().map(SiteId::as_str)).join(",");
        let options = Options::of(&connector.settings);
        let queue = options
            .project
            .as_ref()
            .or(options.fields.get("assignment_group"))
            .map_or("", String::as_str);
        ticket.marker = marker(&format!(
            "{} {subject} {} {scope} {queue}",
            connector.tenant,
            created.as_millis()
        ));
        ticket.scope.clone_from(&reader.sites);
        Some((ticket, sites))
    }

    /// Refuses a ticket connector's filter that has a mistake.
    pub async fn check_ticket_filters(
        &self,
        requester: &Requester,
        settings: &Settings,
    ) -> Result<(), Error> {
        for (listing, filter) in filters(settings) {
            let pointer = if listing == Listing::Findings { "/findings" } else { "/work" };
            let query = selection(&self.view(requester), listing, &filter)?;
            self.check_keywords(requester, &query.terms, pointer).await?;
        }
        Ok(())
    }

    pub fn tickets(&self, requester: &Requester, subject: Subject) -> Result<Tickets, Error> {
        let connectors = self
            .possible_tickets(requester, subject)?
            .into_iter()
            .map(|(one, _)| one.settings.name)
            .collect();
        Ok(Tickets { tickets: self.view(requester).tickets(subject), connectors })
    }

    /// The tickets that a caller could make. It must see all of their sites.
    fn possible_tickets(
        &self,
        requester: &Requester,
        subject: Subject,
    ) -> Result<Vec<(Connector, Ticket)>, Error> {
        let view = self.view(requester);
        subject.origin(&view).ok_or_else(|| Error::no_such("work item or finding", subject))?;
        let made = view.tickets(subject);
        let lacks_one = |one: &&Connector| {
            one.settings.source.has_tickets()
                && made.iter().all(|own| own.connector != one.settings.name || own.replaceable)
        };
        let connectors = Vec::from_iter(view.connectors().filter(lacks_one).cloned());
        drop(view);
        let each = connectors.into_iter().filter_map(|connector| {
            let (ticket, sites) = self.new_ticket(&connector, subject)?;
            requester.principal.sees_all_of(&sites).then_some((connector, ticket))
        });
        Ok(each.collect())
    }

    /// Makes a ticket due. Asking for one that exists changes nothing, unless it `replaces` one that is closed, missing or given up.
    pub async fn request_ticket(
        &self,
        requester: &Requester,
        subject: Subject,
        name: Option<&str>,
        replaces: bool,
    ) -> Result<(), Error> {
        let is_meant = |connector: &str| name.is_none_or(|name| name == connector);
        let mut possible = self.possible_tickets(requester, subject)?;
        possible.retain(|(connector, _)| is_meant(&connector.settings.name));
        if self
            .view(requester)
            .tickets(subject)
            .iter()
            .any(|one| is_meant(&one.connector) && !(replaces && one.replaceable))
        {
            return Ok(());
        }
        let (connector, ticket) = match &possible[..] {
            [only] => only,
            [] => return Err(Error::new(ErrorKind::Refused, format!("No ticket connector takes {subject}.")).hint("It must be open and at the connector's sites, and you need all of the ticket's sites.")),
            several => {
                let names = Vec::from_iter(several.iter().map(|(one, _)| one.settings.name.as_str()));
                return Err(Error::field("/connector", format!("name one of the connectors {}", names.join(", "))));
            }
        };
        self.note(requester, "ticket", subject.key(connector)).await?;
        let change = {
            let system = Principal::system(connector.tenant.clone());
            let view = self.view_of(&system);
            let stored = view.document::<Ticket>(&subject.key(connector))?;
            if stored.as_ref().is_some_and(|one| !replaces || !is_replaceable(&one.value)) {
                return Ok(());
            }
            let mut ticket = ticket.clone();
            ticket.is_requested = true;
            if let Some(before) = stored.as_ref().map(|one| &one.value) {
                // A search must not find the ticket that this one replaces.
                ticket.marker = if before.remote.is_some() {
                    marker(&before.marker)
                } else {
                    before.marker.clone()
                };
            }
            subject
                .store(connector, &ticket, view.at())
                .expecting(stored.map_or(ABSENT, |one| one.row.revision))
        };
        self.record_document(&connector.tenant, change).await?;
        // A request would cut short the pause after a refused login or a rate limit.
        if connector.failure.is_none() {
            self.record_decision(
                &connector.tenant,
                Intent::RequestSync((connector.settings.name.clone(), false)),
            )
            .await?;
        }
        Ok(())
    }
}
