//! Work items: a task with an owner and a due date, followed unit by unit. Since apply version 3.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::findings::Severity;
use super::notices::{Notice, Occasion};
use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};

pub const UNITS_MAX: usize = 5_000;
const NOTES_MAX: usize = 200;

/// The items of a tenant. Beyond it, the one that was closed first makes room.
const ITEMS_MAX: usize = 2_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    Advisory,
    Recall,
    Remedy,
    Finding,
}

words!(Origin { Advisory => "advisory", Recall => "recall", Remedy => "remedy", Finding => "finding" });

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Progress {
    Open,
    /// The unit itself reports a fixed version.
    Fixed,
    /// A person, a label or an equipment list says so.
    Done,
    /// Its exposure is accepted or mitigated.
    Deferred,
    /// It was retired or merged, or its entry in an equipment list no longer matches.
    Removed,
}

wardmesh_common::words_in_json!(Progress);

words!(Progress { Open => "open", Fixed => "fixed", Done => "done", Deferred => "deferred", Removed => "removed" });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unit {
    pub device: DeviceId,
    /// False for listed equipment that no sensor has seen.
    pub is_seen: bool,
    /// As it was when the unit joined.
    pub name: String,
    pub site: Option<SiteId>,
    /// The version with which it last needed the work.
    pub version: String,
    pub progress: Progress,
    pub reason: String,
    /// Empty unless a person set the progress.
    pub by: String,
    pub at: Timestamp,
}

record!(Unit { device, is_seen, name, site, version, progress, reason, by, at });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    pub at: Timestamp,
    pub by: String,
    pub text: String,
}

record!(Note { at, by, text });

/// What a work item is about. It never changes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Task {
    pub origin: Origin,
    /// The ID of the advisory, recall or finding, or the key of the remedy.
    pub subject: String,
    /// Empty for all.
    pub sites: Vec<SiteId>,
    pub severity: Severity,
    /// The firmware that ends a recall, if it is known.
    pub fixed_version: String,
}

record!(Task { origin, subject, sites, severity, fixed_version });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkItem {
    pub tenant: TenantId,
    pub number: u64,
    pub task: Task,
    pub title: String,
    pub owner: String,
    pub due: Timestamp,
    pub ticket: String,
    pub ticket_url: String,
    pub notes: Vec<Note>,
    /// Sorted by device.
    pub units: Vec<Unit>,
    /// Further units that need the work and exceed [`UNITS_MAX`].
    pub untracked: u32,
    pub created: (Timestamp, String),
    pub closed_at: Option<Timestamp>,
    pub revision: u64,
}

record!(WorkItem {
    tenant,
    number,
    task,
    title,
    owner,
    due,
    ticket,
    ticket_url,
    notes,
    units,
    untracked,
    created,
    closed_at,
    revision
});

impl Entity for WorkItem {
    type Key = (TenantId, u64);
    const KIND: u8 = 160;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.number)
    }
}

impl Removable for WorkItem {}

impl WorkItem {
    pub fn count(&self, progress: Progress) -> usize {
        self.units.iter().filter(|unit| unit.progress == progress).count()
    }

    /// The finished units, and all that count.
    pub fn tally(&self) -> (usize, usize) {
        let total = self.units.len() + self.untracked as usize - self.count(Progress::Removed);
        (self.count(Progress::Fixed) + self.count(Progress::Done), total)
    }

    pub fn is_overdue(&self, now: Timestamp) -> bool {
        let (done, total) = self.tally();
        self.closed_at.is_none()
            && self.due < now
            && (total == 0 || done + self.count(Progress::Deferred) < total)
    }

    pub fn unit(&self, device: DeviceId) -> Option<&Unit> {
        self.units.binary_search_by_key(&device, |unit| unit.device).ok().map(|at| &self.units[at])
    }

    pub fn notice(&self, occasion: Occasion, change: &str) -> Notice {
        let (done, total) = self.tally();
        let facts = [
            ("work", self.number.to_string()),
            ("change", change.to_owned()),
            ("progress", format!("{done} of {total} done")),
            ("owner", self.owner.clone()),
            ("due", format!("{:.10}", self.due.to_rfc3339_millis())),
            ("status", if self.closed_at.is_some() { "closed" } else { "open" }.to_owned()),
            (self.task.origin.as_str(), self.task.subject.clone()),
            ("ticket", self.ticket.clone()),
            ("ticket_url", self.ticket_url.clone()),
        ];
        let state = match occasion {
            Occasion::WorkOverdue => " is overdue",
            Occasion::WorkClosed => " is closed",
            _ => "",
        };
        Notice {
            occasion,
            id: format!("work-{}", self.number),
            title: format!("Work {}{state}: {}", self.number, self.title),
            severity: self.task.severity,
            sites: self.task.sites.clone(),
            sink: None,
            path: format!("/work-items/{}", self.number),
            facts: facts.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
        }
    }

    fn edit(&mut self, edit: &Edit, at: Timestamp, by: &str) {
        let texts = [
            (&mut self.title, &edit.title),
            (&mut self.owner, &edit.owner),
            (&mut self.ticket, &edit.ticket),
            (&mut self.ticket_url, &edit.ticket_url),
        ];
        for (own, new) in texts {
            new.iter().for_each(|new| own.clone_from(new));
        }
        self.due = edit.due.unwrap_or(self.due);
        self.notes.extend(edit.note.clone().map(|text| Note { at, by: by.to_owned(), text }));
        if let Some(closes) = edit.closes {
            self.closed_at = closes.then(|| self.closed_at.unwrap_or(at));
        }
        for (device, is_done) in &edit.units {
            let Ok(place) = self.units.binary_search_by_key(device, |unit| unit.device) else {
                continue;
            };
            let unit = &mut self.units[place];
            // A tick does not replace what the network shows.
            if !(*is_done && unit.progress == Progress::Fixed) {
                unit.progress = if *is_done { Progress::Done } else { Progress::Open };
                (unit.reason, unit.by, unit.at) = (String::new(), by.to_owned(), at);
            }
        }
        self.revision += 1;
    }
}

/// A person's change. `None` keeps a value.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Edit {
    pub title: Option<String>,
    pub owner: Option<String>,
    pub due: Option<Timestamp>,
    pub ticket: Option<String>,
    pub ticket_url: Option<String>,
    pub note: Option<String>,
    pub closes: Option<bool>,
    /// Units, and whether each is done.
    pub units: Vec<(DeviceId, bool)>,
}

record!(Edit { title, owner, due, ticket, ticket_url, note, closes, units });

impl Edit {
    fn describe(&self) -> String {
        let texts = [
            ("title", &self.title),
            ("owner", &self.owner),
            ("ticket", &self.ticket),
            ("ticket_url", &self.ticket_url),
        ];
        let mut parts: Vec<_> = texts
            .iter()
            .filter_map(|(name, text)| Some(format!("{name}={}", text.as_ref()?)))
            .collect();
        parts.extend(self.due.map(|due| format!("due={:.10}", due.to_rfc3339_millis())));
        parts.extend(self.note.as_ref().map(|_| "note added".to_owned()));
        parts.extend(
            self.closes.map(|closes| if closes { "closed" } else { "reopened" }.to_owned()),
        );
        for (is_done, words) in [(true, "units done"), (false, "units reopened")] {
            let count = self.units.iter().filter(|unit| unit.1 == is_done).count();
            parts.extend((count > 0).then(|| format!("{words}={count}")));
        }
        parts.join(", ")
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NewWork {
    pub task: Task,
    pub units: Vec<Unit>,
    pub edit: Edit,
}

record!(NewWork { task, units, edit });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WorkChange {
    pub number: u64,
    /// The sites that the change touches.
    pub sites: Vec<SiteId>,
    pub edit: Edit,
}

record!(WorkChange { number, sites, edit });

/// What the leader has observed of an item's units.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Tracked {
    pub number: u64,
    /// The revision that it judged. A person's later change wins.
    pub revision: u64,
    pub units: Vec<Unit>,
    pub untracked: u32,
}

record!(Tracked { number, revision, units, untracked });

impl State {
    fn create_work(&mut self, call: &Call<'_>, new: &NewWork) -> Receipt {
        let (tenant, at) = (call.actor.tenant, call.entry.at);
        let own = || self.tables.work_items.in_row_order().filter(|item| item.tenant == *tenant);
        let is_same = |task: &Task| {
            (task.origin, &task.subject, &task.sites)
                == (new.task.origin, &new.task.subject, &new.task.sites)
        };
        if let Some(item) = own().find(|item| item.closed_at.is_none() && is_same(&item.task)) {
            return Receipt::Refused(format!(
                "work item {} is already open for this {} and these sites",
                item.number, new.task.origin
            ));
        }
        let number = own().map(|item| item.number).max().unwrap_or(0) + 1;
        if own().count() >= ITEMS_MAX {
            let Some((_, oldest)) =
                own().filter_map(|item| Some((item.closed_at?, item.key()))).min()
            else {
                return Receipt::Refused(format!(
                    "the limit of {ITEMS_MAX} open work items is reached"
                ));
            };
            self.tables.work_items.remove([oldest]);
        }
        let (title, owner, ticket, ticket_url, notes, untracked, closed_at, revision) =
            Default::default();
        let (task, units, created) =
            (new.task.clone(), new.units.clone(), (at, call.actor.by.to_owned()));
        let mut item = WorkItem {
            tenant: tenant.clone(),
            number,
            task,
            title,
            owner,
            due: at,
            ticket,
            ticket_url,
            notes,
            units,
            untracked,
            created,
            closed_at,
            revision,
        };
        item.edit(&new.edit, at, call.actor.by);
        self.notify(tenant, item.notice(Occasion::WorkCreated, "created"));
        self.tables.work_items.insert(item);
        Receipt::Updated { revision: number }
    }
}

/// The receipt's revision is the new item's number.
pub(in crate::state) const CREATE: Handler<Box<NewWork>> = Handler {
    apply: |state, call, new| state.create_work(call, new),
    audit: Some(|new| {
        (
            "work",
            format!("{} {}", new.task.origin, new.task.subject),
            format!("created, {}", new.edit.describe()),
        )
    }),
    scope: |new| Scope::Sites(new.task.sites.clone()),
};

pub(in crate::state) const CHANGE: Handler<Box<WorkChange>> = Handler {
    apply: |state, call, change| {
        let (tenant, edit) = (call.actor.tenant, &change.edit);
        let Some(item) = state.tables.work_items.get_mut(&(tenant.clone(), change.number)) else {
            return Receipt::NotFound;
        };
        if edit.note.is_some() && edit.closes.is_none() && item.notes.len() >= NOTES_MAX {
            return Receipt::Refused(format!("a work item takes {NOTES_MAX} notes"));
        }
        item.edit(edit, call.entry.at, call.actor.by);
        let occasion =
            if edit.closes == Some(true) { Occasion::WorkClosed } else { Occasion::WorkUpdated };
        let notice = item.notice(occasion, &edit.describe());
        state.notify(tenant, notice);
        Receipt::Accepted
    },
    audit: Some(|change| ("work", change.number.to_string(), change.edit.describe())),
    scope: |change| Scope::Sites(change.sites.clone()),
};

pub(in crate::state) const TRACK: Handler<Tracked> = Handler {
    apply: |state, call, tracked| {
        let Some(item) =
            state.tables.work_items.get_mut(&(call.actor.tenant.clone(), tracked.number))
        else {
            return Receipt::NotFound;
        };
        if item.revision != tracked.revision {
            return Receipt::Stale { revision: item.revision };
        }
        let (before, mut reopened) = (item.tally(), 0);
        for unit in &tracked.units {
            match item.units.binary_search_by_key(&unit.device, |own| own.device) {
                Ok(place) => {
                    let was = std::mem::replace(&mut item.units[place], unit.clone()).progress;
                    reopened += usize::from(
                        matches!(was, Progress::Fixed | Progress::Done)
                            && unit.progress == Progress::Open,
                    );
                }
                Err(place) => item.units.insert(place, unit.clone()),
            }
        }
        (item.untracked, item.revision) = (tracked.untracked, item.revision + 1);
        item.closed_at = item.closed_at.filter(|_| reopened == 0);
        let (done, total) = item.tally();
        // One message for each pump would bury the ones that need a person.
        let change = match reopened {
            0 if done == total && before != (done, total) => "no unit is left".to_owned(),
            0 if before.0 == before.1 && done < total => "further units need the work".to_owned(),
            0 => return Receipt::Accepted,
            count => format!("units with an old version again={count}"),
        };
        let notice = item.notice(Occasion::WorkUpdated, &change);
        state.notify(call.actor.tenant, notice);
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};
