//! Makes and follows the tickets of one connector.
//!
//! ```text
//! search for the marker ─► commit the attempt ─► create ─► commit the ticket ─► read its state, comment on changes and its end
//! ```
//!
//! The attempt is committed against the document's revision, so only one leader sends it. After an attempt without an answer,
//! syncs only search, until the system has had time to show the ticket.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::{Duration, Instant};

use wardmesh_common::time::Timestamp;
use wardmesh_connectors::client::{Client, Fault};
use wardmesh_connectors::tickets::{self, Found, System};
use wardmesh_domain::documents::{RemoteTicket, Ticket, TicketContent};
use wardmesh_domain::state::detection::work::{Edit, WorkItem};
use wardmesh_domain::state::resources::documents::{ABSENT, Change};

use super::{NAMED_MAX, Sync, cause};
use crate::access::principal::Principal;
use crate::requester::Requester;
use crate::system::connectors::name_in_result;
use crate::work::tickets::{
    ATTEMPTS_MAX, News, SELECTED_MAX, Subject, filters, marker, selection, system_of,
};
use crate::{Error, ErrorKind, aside};

/// Tickets in one sync. New ones go first, and then those that were read longest ago.
const TURNS_MAX: usize = 250;

/// A leader that has stalled for this long since it committed an attempt does not send it.
const ATTEMPT_VALID_FOR: Duration = Duration::from_secs(20);

const GIVEN_UP: &str = "it was sent, but no search finds it; look for it there, check that the connector's user may read it, and only then ask for another";
const REOPENED: &str = "This is open again in Wardmesh.";

/// One ticket's part of a sync.
struct Turn {
    subject: Subject,
    ticket: Ticket,
    revision: u64,
    system: Arc<dyn System>,
    /// The finding whose ticket this work item has taken over.
    heir_of: Option<Subject>,
}

#[derive(Debug)]
enum Stop {
    Here(Error),
    There(Fault),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Self::Here(error)
    }
}

impl Turn {
    async fn ask<T: Send + 'static>(
        &self,
        call: impl FnOnce(&dyn System) -> Result<T, Fault> + Send + 'static,
    ) -> Result<T, Stop> {
        let system = Arc::clone(&self.system);
        aside(move || call(&*system)).await?.map_err(Stop::There)
    }
}

const fn has_ticket(item: &WorkItem) -> bool {
    !item.ticket.is_empty() || !item.ticket_url.is_empty()
}

fn lacks_sites_of(ticket: &Ticket, other: &Ticket) -> bool {
    ticket.scope.as_ref().is_some_and(|own| {
        other.scope.as_ref().is_none_or(|sites| sites.iter().any(|site| !own.contains(site)))
    })
}

impl Sync {
    pub(super) async fn tickets(&mut self, client: Client) -> Result<(), String> {
        let system: Arc<dyn System> = tickets::system(client, &self.connector.settings).into();
        let checked = Arc::clone(&system);
        let is_preview = self.is_preview;
        let check = aside(move || {
            checked.check().and_then(|()| if is_preview { checked.check_project() } else { Ok(()) })
        });
        check.await.map_err(cause)?.map_err(|fault| fault.to_string())?;
        let mut turns = self.turns(&system).await.map_err(cause)?;
        if is_preview {
            let new = Vec::from_iter(
                turns.iter().filter(|turn| turn.ticket.remote.is_none()).map(|turn| turn.subject),
            );
            self.result.tickets_made = new.len();
            self.result.tickets_read = turns.len() - new.len();
            name_in_result(&mut self.result, "make a ticket for", new.iter());
            return Ok(());
        }
        // An attempt must not carry a time from before an outage.
        self.api.backend.clock_settled().await;
        turns.sort_by_key(|turn| turn.ticket.checked_at);
        self.result.tickets_waiting = turns.len().saturating_sub(TURNS_MAX);
        turns.truncate(TURNS_MAX);
        for turn in turns {
            match self.take(turn).await {
                Err(Stop::There(fault)) => return Err(fault.to_string()),
                // A person or another leader has just changed it.
                Err(Stop::Here(error))
                    if matches!(error.kind, ErrorKind::Stale | ErrorKind::NotFound) =>
                {
                    self.result.tickets_waiting += 1
                }
                Err(Stop::Here(error)) => return Err(cause(error)),
                Ok(()) => {}
            }
        }
        if self.result.tickets_missing > 1 && self.result.tickets_read == 0 {
            self.fault = Some(
                "every ticket is deleted or hidden; check that the connector's user may read them"
                    .to_owned(),
            );
        }
        Ok(())
    }

    fn now(&self) -> Timestamp {
        self.api.view(&self.requester).at()
    }

    fn end_of(&self, turn: &Turn) -> Option<String> {
        turn.subject.end(&self.api.view(&self.requester), turn.ticket.scope.as_deref())
    }

    fn reader(&self, turn: &Turn) -> Principal {
        Principal { sites: turn.ticket.scope.clone(), ..self.requester.principal.clone() }
    }

    /// The tickets that have not ended on both sides, and those that the filters ask for.
    async fn turns(&mut self, system: &Arc<dyn System>) -> Result<Vec<Turn>, Error> {
        let selected = self.selected().await?;
        let prefix = format!("{}/", self.connector.settings.name);
        let turn = |subject, ticket, revision| Turn {
            subject,
            ticket,
            revision,
            system: Arc::clone(system),
            heir_of: None,
        };
        let mut all = BTreeMap::new();
        for stored in self.api.pinned_for(&self.requester).documents::<Ticket>() {
            let stored = stored?;
            if let Some(subject) =
                stored.row.key.strip_prefix(&prefix).and_then(|rest| rest.parse().ok())
            {
                all.insert(subject, turn(subject, stored.value, stored.row.revision));
            }
        }
        for &subject in &selected {
            all.entry(subject).or_insert_with(|| turn(subject, Ticket::default(), ABSENT));
        }
        self.hand_over(&mut all);
        let mut due = Vec::new();
        let mut narrower = 0;
        for mut turn in all.into_values() {
            // The connector's filters, URL or sites may have changed, or the subject may have ended.
            let new = self.api.new_ticket(&self.connector, turn.subject).map(|(new, _)| new);
            if turn.ticket.remote.is_some() || turn.ticket.attempted_at.is_some() {
                narrower += usize::from(new.is_some_and(|new| lacks_sites_of(&turn.ticket, &new)));
            } else if let Some(new) =
                new.filter(|_| turn.ticket.is_requested || selected.contains(&turn.subject))
            {
                if turn.revision == ABSENT {
                    turn.ticket = new;
                }
            } else {
                self.forget(&turn).await?;
                continue;
            }
            let ticket = &turn.ticket;
            let is_closed = ticket.remote.as_ref().is_some_and(|one| one.is_closed);
            let has_ended_there = ticket.misses == u8::MAX
                || ticket.is_end_reported && (is_closed || ticket.is_missing());
            if !has_ended_there || self.end_of(&turn).is_none() {
                due.push(self.at_current_url(turn));
            }
        }
        if narrower > 0 {
            self.result.remarks.push(format!(
                "tickets that lack sites which the connector has gained: {narrower}; give those sites a connector of their own"
            ));
        }
        Ok(due)
    }

    /// Lets open work on a finding take over the finding's ticket, so that the two share one.
    fn hand_over(&self, all: &mut BTreeMap<Subject, Turn>) {
        let view = self.api.view(&self.requester);
        let open = view.work_items().filter(|item| item.closed_at.is_none());
        let pairs = open.filter_map(|item| {
            Some((Subject::Work(item.number), Subject::finding_of(&item)?, has_ticket(&item)))
        });
        let pairs = Vec::from_iter(pairs);
        drop(view);
        let is_sent =
            |turn: &Turn| turn.ticket.remote.is_some() || turn.ticket.attempted_at.is_some();
        for (work, finding, has_number) in pairs {
            let Some(theirs) = all.get(&finding) else { continue };
            let own = all.get(&work);
            let is_open = theirs.ticket.remote.as_ref().is_some_and(|one| !one.is_closed)
                && !theirs.ticket.is_missing();
            let may_inherit = !has_number
                && !own.is_some_and(is_sent)
                && self.api.new_ticket(&self.connector, work).is_some();
            if may_inherit && is_open {
                let mut ticket = theirs.ticket.clone();
                ticket.is_requested = true;
                ticket.is_end_reported = false;
                let revision = own.map_or(ABSENT, |one| one.revision);
                let system = Arc::clone(&theirs.system);
                all.insert(
                    work,
                    Turn { subject: work, ticket, revision, system, heir_of: Some(finding) },
                );
                all.remove(&finding);
            } else if may_inherit && theirs.ticket.attempted_at.is_some() {
                // The finding's ticket may exist already.
                all.remove(&work);
            } else if own
                .is_some_and(|own| !is_sent(theirs) || own.ticket.marker == theirs.ticket.marker)
            {
                all.remove(&finding);
                all.entry(work).and_modify(|own| own.heir_of = Some(finding));
            }
        }
    }

    /// The same system may have a new address, where the marker finds the ticket.
    fn at_current_url(&self, mut turn: Turn) -> Turn {
        let ticket = &mut turn.ticket;
        let before = std::mem::replace(&mut ticket.system, system_of(&self.connector).into());
        if ticket.remote.take_if(|_| before != ticket.system).is_some() {
            ticket.attempted_at = Some(self.now());
            ticket.misses = 0;
            // Its own number on the work item keeps the filter from selecting it.
            ticket.is_requested = true;
        }
        turn
    }

    async fn forget(&self, turn: &Turn) -> Result<(), Error> {
        if turn.revision != ABSENT && !self.is_preview {
            let change = Change::delete::<Ticket>(&turn.subject.key(&self.connector));
            self.api
                .record_document(&self.connector.tenant, change.expecting(turn.revision))
                .await?;
        }
        Ok(())
    }

    /// The subjects that pass a filter, without the work that has another ticket.
    async fn selected(&mut self) -> Result<BTreeSet<Subject>, Error> {
        let mut all = BTreeSet::new();
        for (listing, filter) in filters(&self.connector.settings) {
            let query = selection(&self.api.view(&self.requester), listing, &filter)?;
            let listed = self
                .api
                .list(&Requester::new(self.api.ticket_reader(&self.connector, listing)), query)
                .await?;
            if listed.summary.total > SELECTED_MAX {
                self.fault = Some(format!(
                    "the filter selects {} {listing}, and the limit is {SELECTED_MAX}; it makes no ticket until you narrow it",
                    listed.summary.total
                ));
                continue;
            }
            all.extend(
                listed
                    .rows
                    .iter()
                    .filter_map(|row| row.id.split('~').next()?.parse::<Subject>().ok()),
            );
        }
        let view = self.api.view(&self.requester);
        all.retain(|subject| !matches!(subject, Subject::Work(number) if view.work_item(*number).is_none_or(|item| has_ticket(&item))));
        Ok(all)
    }

    async fn save(&self, turn: &mut Turn) -> Result<(), Error> {
        let change =
            turn.subject.store(&self.connector, &turn.ticket, self.now()).expecting(turn.revision);
        turn.revision = self.api.record_document(&self.connector.tenant, change).await?;
        Ok(())
    }

    async fn take(&mut self, mut turn: Turn) -> Result<(), Stop> {
        // One that always fails goes to the back too.
        turn.ticket.checked_at = Some(self.now());
        turn.ticket.rejection = None;
        let before = turn.ticket.remote.as_ref().map(|remote| remote.id.clone());
        let mut outcome = match turn.ticket.remote.clone() {
            Some(remote) => self.follow(&mut turn, remote.id).await,
            None => self.make(&mut turn).await,
        };
        if let Err(Stop::There(Fault::Rejected(reason))) = outcome {
            self.result.rejected += 1;
            self.result.remarks.extend(
                (self.result.rejected <= NAMED_MAX).then(|| format!("{}: {reason}", turn.subject)),
            );
            self.fault
                .get_or_insert_with(|| format!("the ticket of {} failed: {reason}", turn.subject));
            turn.ticket.rejection = Some(reason);
            outcome = Ok(());
        }
        self.save(&mut turn).await?;
        let is_new = before.is_none()
            || before.as_ref() != turn.ticket.remote.as_ref().map(|remote| &remote.id);
        self.record_on_work(&turn, is_new).await?;
        self.record_on_finding(&turn).await?;
        outcome
    }

    async fn make(&mut self, turn: &mut Turn) -> Result<(), Stop> {
        let may_be_hidden = turn
            .ticket
            .attempted_at
            .is_some_and(|at| self.now().since(at) < turn.system.settles_within());
        let marker = turn.ticket.marker.clone();
        let found = turn.ask(move |system| system.find(&marker)).await?;
        let wanted = self.api.new_ticket(&self.connector, turn.subject).filter(|_| !may_be_hidden);
        let remote = match (found, wanted) {
            (Found::Ticket(remote), _) => remote,
            (Found::Unsearchable(reason), _) if turn.ticket.attempted_at.is_some() => {
                return Err(Stop::There(Fault::Rejected(reason.to_owned())));
            }
            (_, None) => {
                turn.ticket.attempted_at.take_if(|_| !may_be_hidden);
                self.result.tickets_waiting += 1;
                return Ok(());
            }
            _ if turn.ticket.unanswered >= ATTEMPTS_MAX => {
                return Err(Stop::There(Fault::Rejected(GIVEN_UP.to_owned())));
            }
            (_, Some((current, _))) => {
                turn.ticket.scope = current.scope;
                self.create(turn).await?
            }
        };
        self.result.tickets_made += 1;
        self.result.changes.extend(
            (self.result.tickets_made <= NAMED_MAX)
                .then(|| format!("made {} for {}", remote.number, turn.subject)),
        );
        turn.ticket.unanswered = 0;
        turn.ticket.attempted_at = None;
        turn.ticket.remote = Some(remote);
        Ok(())
    }

    async fn create(&self, turn: &mut Turn) -> Result<RemoteTicket, Stop> {
        let draft =
            self.api.draft_ticket(self.reader(turn), turn.subject, &turn.ticket.marker).await?;
        if let Some(content) = self.content(turn) {
            self.record_content(turn, &content).await?;
        }
        let began = Instant::now();
        turn.ticket.unanswered += 1;
        turn.ticket.attempted_at = Some(self.now());
        self.save(turn).await?;
        let outcome = turn
            .ask(move |system| match began.elapsed() < ATTEMPT_VALID_FOR {
                true => system.create(&draft),
                false => {
                    Err(Fault::Refused("the cluster was too slow to commit a ticket".to_owned()))
                }
            })
            .await;
        match outcome {
            Err(Stop::There(Fault::Refused(_) | Fault::Rejected(_) | Fault::NotFound)) => {
                turn.ticket.attempted_at = None;
                turn.ticket.unanswered -= 1;
            }
            Err(Stop::There(Fault::Unexpected)) => turn.ticket.unanswered = ATTEMPTS_MAX,
            _ => {}
        }
        outcome
    }

    async fn follow(&mut self, turn: &mut Turn, id: String) -> Result<(), Stop> {
        let remote = match turn.ask(move |system| system.read(&id)).await {
            Err(Stop::There(Fault::NotFound | Fault::Rejected(_))) => None,
            other => Some(other?),
        };
        let Some(remote) = remote else {
            self.result.tickets_missing += 1;
            turn.ticket.misses = turn.ticket.misses.saturating_add(1);
            return Ok(());
        };
        self.result.tickets_read += 1;
        turn.ticket.misses = 0;
        turn.ticket.remote = Some(remote.clone());
        let end = self.end_of(turn);
        let news = if end.is_none() { self.news(turn).await? } else { None };
        // Nobody reads a closed ticket, so further work gets another.
        if remote.is_closed && news.as_ref().is_some_and(|one| one.joined > 0 || one.is_graver) {
            turn.ticket.marker = marker(&turn.ticket.marker);
            turn.ticket.remote = None;
            turn.ticket.is_requested = true;
            turn.ticket.is_end_reported = false;
            return self.make(turn).await;
        }
        if end.is_some() != turn.ticket.is_end_reported {
            let id = remote.id.clone();
            let sent =
                turn.ask(move |system| system.comment(&id, end.as_deref().unwrap_or(REOPENED)));
            self.count_comment(&remote, sent.await)?;
            turn.ticket.is_end_reported ^= true;
        }
        if let Some(News { content, is_graver, text, .. }) = news {
            let mut draft =
                self.api.draft_ticket(self.reader(turn), turn.subject, &turn.ticket.marker).await?;
            draft.lines.insert(0, text);
            let id = remote.id.clone();
            let sent = turn.ask(move |system| system.revise(&id, &draft, is_graver));
            self.count_comment(&remote, sent.await)?;
            self.record_content(turn, &content).await?;
        }
        Ok(())
    }

    fn count_comment(&mut self, remote: &RemoteTicket, sent: Result<(), Stop>) -> Result<(), Stop> {
        match sent {
            // Many workflows lock a closed ticket.
            Err(Stop::There(Fault::Rejected(_))) if remote.is_closed => {
                self.result
                    .remarks
                    .push(format!("{} is closed, and took no comment", remote.number));
                Ok(())
            }
            other => other.map(|()| self.result.comments += 1),
        }
    }

    fn content(&self, turn: &Turn) -> Option<TicketContent> {
        turn.subject.content(&self.api.view_of(&self.reader(turn)))
    }

    async fn record_content(&self, turn: &Turn, content: &TicketContent) -> Result<(), Error> {
        let change = turn.subject.store(&self.connector, content, self.now());
        self.api.record_document(&self.connector.tenant, change).await.map(drop)
    }

    /// `None` without a change. A ticket of an earlier release is taken to know the present state.
    async fn news(&self, turn: &Turn) -> Result<Option<News>, Error> {
        let Some(now) = self.content(turn) else { return Ok(None) };
        let mut told = None;
        for subject in turn.heir_of.into_iter().chain([turn.subject]) {
            let view = self.api.view(&self.requester);
            told = view
                .document::<TicketContent>(&subject.key(&self.connector))?
                .map(|one| one.value)
                .or(told);
        }
        let Some(told) = told else {
            return self.record_content(turn, &now).await.map(|()| None);
        };
        Ok(Some(News::between(&told, &now)).filter(|news| !news.text.is_empty()))
    }

    /// Shows a work item's ticket on its finding too.
    async fn record_on_finding(&self, turn: &Turn) -> Result<(), Error> {
        let Some(finding) = turn.heir_of.filter(|_| turn.ticket.remote.is_some()) else {
            return Ok(());
        };
        let mut ticket = turn.ticket.clone();
        ticket.is_end_reported = false;
        let change = finding.store(&self.connector, &ticket, self.now());
        self.api.record_document(&self.connector.tenant, change).await.map(drop)
    }

    /// Gives a work item the number of a ticket that covers all of it, for lists, search and mail.
    async fn record_on_work(&self, turn: &Turn, is_new: bool) -> Result<(), Error> {
        let (Subject::Work(number), Some(remote)) = (turn.subject, &turn.ticket.remote) else {
            return Ok(());
        };
        // A new ticket replaces one of the same system.
        let is_free = |item: &WorkItem| {
            !has_ticket(item) || is_new && item.ticket_url.starts_with(&turn.ticket.system)
        };
        if matches!(self.api.view_of(&self.reader(turn)).work_item(number), Some(Cow::Borrowed(item)) if is_free(item))
        {
            let edit = Edit {
                ticket: Some(remote.number.clone()),
                ticket_url: Some(remote.url.clone()),
                ..Edit::default()
            };
            self.api.change_work(&self.requester, number, edit).await?;
        }
        Ok(())
    }
}
