//! Keeps a backward step from extending or reviving anything that expires.
//!
//! Each step rewrites the stored expiry times, so their readers compare them with the calendar alone.
//! The times as issued are kept here, so that undoing the step restores them.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::resources::documents::{Document, Usage};
use crate::state::resources::sessions::Session;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// One expiry time that has lived through a step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::state) struct Lifetime {
    name: String,
    issued: Timestamp,
    /// The value that the latest step stored. Any other value was issued since.
    stored: Timestamp,
    /// Nanoseconds of all steps since the issue.
    stepped: i64,
}

record!(Lifetime { name, issued, stored, stepped });

impl Entity for Lifetime {
    type Key = String;
    const KIND: u8 = 221;

    fn key(&self) -> String {
        self.name.clone()
    }
}

impl Removable for Lifetime {}

#[derive(Clone, Copy, PartialEq)]
enum Expiry {
    /// Ends by the calendar or by the running time, whichever comes first.
    Credential,
    /// Ends on the date that a person chose, and then stays ended.
    Date,
}

/// One step, as it passes over all expiry times.
struct Pass {
    to: Timestamp,
    nanos: i64,
    /// An expiry up to this time does not depend on an unconfirmed step.
    certain: Timestamp,
    /// Nanoseconds of the unconfirmed forward steps.
    unconfirmed: i64,
    before: BTreeMap<String, Lifetime>,
    after: Vec<Lifetime>,
}

impl Pass {
    fn visit(&mut self, kind: Expiry, name: String, until: &mut Timestamp) {
        let known = self.before.remove(&name).filter(|row| row.stored == *until);
        let mut row =
            known.unwrap_or(Lifetime { name, issued: *until, stored: *until, stepped: 0 });
        if *until <= self.certain {
            row.stepped = row.stepped.min(self.unconfirmed);
        }
        row.stepped = row.stepped.saturating_add(self.nanos);
        let first_end = row.issued.shifted(row.stepped.min(0));
        let applies = kind == Expiry::Credential || first_end <= self.to;
        row.stored = if applies { first_end } else { row.issued };
        *until = row.stored;
        self.after.push(row);
    }
}

fn document_name(row: &Document) -> String {
    format!("document {} {} {} {}", row.tenant, row.kind, row.revision, row.key)
}

impl State {
    /// Rewrites the expiry times for a step of the calendar, before it is made.
    pub(super) fn keep_lifetimes(&mut self, to: Timestamp) {
        use Expiry::{Credential, Date};
        let known = self.tables.lifetimes.in_row_order();
        let mut pass = Pass {
            to,
            nanos: to.offset_from(self.core.at),
            certain: self.times().earlier(),
            unconfirmed: self.core.at.offset_from(self.times().earlier()),
            before: known.map(|row| (row.key(), row.clone())).collect(),
            after: Vec::new(),
        };
        let tables = &mut self.tables;
        tables.credentials.update(&|_| true, &mut |row| {
            pass.visit(Credential, format!("token {}", row.key()), &mut row.grant.until);
        });
        tables.sessions.update(&|_| true, &mut |row| {
            pass.visit(Credential, row.id(), &mut row.login.until);
        });
        tables.tokens.update(&|_| true, &mut |row| {
            pass.visit(Credential, format!("enrolment {}", row.number), &mut row.invite.until);
        });
        tables.device_groups.update(&|_| true, &mut |row| {
            let name = format!("group {} {}", row.tenant, row.settings.name);
            if let Some((_, until)) = &mut row.former {
                pass.visit(Credential, format!("former {name}"), until);
            }
            pass.visit(Credential, name, &mut row.settings.until);
        });
        tables.documents.update(&|row| row.content.expires_at.is_some(), &mut |row| {
            let name = document_name(row);
            if let Some(until) = &mut row.content.expires_at {
                pass.visit(Credential, name, until);
            }
        });
        tables.reminders.update(&|_| true, &mut |row| {
            pass.visit(Credential, format!("reminder {} {}", row.tenant, row.key), &mut row.until);
        });
        tables.suppressions.update(&|_| true, &mut |row| {
            pass.visit(Date, format!("suppression {}", row.number), &mut row.what.until);
        });
        tables.lifetimes.remove(pass.before.into_keys());
        for row in pass.after {
            tables.lifetimes.insert(row);
        }
        self.document_usage = Usage::default();
        self.tables.documents.in_row_order().for_each(|row| self.document_usage.add(row));
    }

    fn setback(&self, name: &String) -> Duration {
        let row = self.tables.lifetimes.get(name);
        Duration::from_nanos(row.map_or(0, |row| row.stepped.min(0).unsigned_abs()))
    }

    /// How far the calendar has gone back since a session began.
    pub fn setback_of_session(&self, session: &Session) -> Duration {
        self.setback(&session.id())
    }

    /// How far the calendar has gone back since an expiring document was written.
    pub fn setback_of_document(&self, row: &Document) -> Duration {
        self.setback(&document_name(row))
    }
}
