//! Notifications about work, accepted risks and saved views, as entries of the change feed. Since apply version 3.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::changes::Changed;
use super::findings::Severity;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};

/// Begins the name of each fact of a notification that is one row of a list: `row.00`.
pub const ROW: &str = "row";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occasion {
    WorkCreated,
    WorkUpdated,
    WorkClosed,
    WorkOverdue,
    AcceptanceExpiring,
    ViewEntered,
    Scheduled,
}

words!(Occasion {
    WorkCreated => "work.created",
    WorkUpdated => "work.updated",
    WorkClosed => "work.closed",
    WorkOverdue => "work.overdue",
    AcceptanceExpiring => "acceptance.expiring",
    ViewEntered => "view.entered",
    Scheduled => "view.scheduled",
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notice {
    pub occasion: Occasion,
    /// The subject, such as `work-7`.
    pub id: String,
    pub title: String,
    pub severity: Severity,
    /// A reader needs all of them. Empty means every site.
    pub sites: Vec<SiteId>,
    /// The only sink that gets it. Without one, it goes to the topic `work`.
    pub sink: Option<String>,
    /// A path under `/console`.
    pub path: String,
    /// Named values, in the order in which people read them.
    pub facts: Vec<(String, String)>,
}

record!(Notice { occasion, id, title, severity, sites, sink, path, facts });

/// The record of a notice that must not be repeated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reminder {
    pub tenant: TenantId,
    pub key: String,
    pub until: Timestamp,
}

record!(Reminder { tenant, key, until });

impl Entity for Reminder {
    type Key = (TenantId, String);
    const KIND: u8 = 158;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.key.clone())
    }
}

impl Removable for Reminder {}

impl State {
    pub fn has_reminded(&self, tenant: &TenantId, key: &str) -> bool {
        let row = self.tables.reminders.get(&(tenant.clone(), key.to_owned()));
        row.is_some_and(|row| row.until > self.core.at)
    }

    pub(in crate::state) fn notify(&mut self, tenant: &TenantId, notice: Notice) {
        self.record_change(tenant, Changed::Notice(Box::new(notice)));
    }
}

/// Notices, each with its key and the time until which it is not repeated.
pub(in crate::state) const REMIND: Handler<Vec<((String, Timestamp), Notice)>> = Handler {
    apply: |state, call, all| {
        let tenant = call.actor.tenant;
        let certain = state.times().earlier();
        let over = state.tables.reminders.in_row_order().filter(|row| row.until <= certain);
        let over: Vec<_> = over.map(Entity::key).collect();
        state.tables.reminders.remove(over);
        for ((key, until), notice) in all {
            if !state.has_reminded(tenant, key) {
                state.tables.reminders.insert(Reminder {
                    tenant: tenant.clone(),
                    key: key.clone(),
                    until: *until,
                });
                state.notify(tenant, notice.clone());
            }
        }
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};
