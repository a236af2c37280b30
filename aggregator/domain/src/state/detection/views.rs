//! Saved views, with their schedules and latest deliveries. Since apply version 3.

use wardmesh_common::id::{DeviceId, SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::notices::Notice;
use crate::state::State;
use crate::state::actor::{Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};

const VIEWS_MAX: usize = 1_000;

/// The views of a tenant that send something.
const SENDERS_MAX: usize = 100;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Listing {
    Devices,
    Findings,
    Report,
    // Since apply version 5.
    Connections,
    Exposures,
    WorkUnits,
    People,
    DetectionRules,
    PolicyRules,
}

wardmesh_common::words_in_json!(Listing);

words!(Listing {
    Devices => "devices",
    Findings => "findings",
    Report => "report",
    Connections => "connections",
    Exposures => "exposures",
    WorkUnits => "work-units",
    People => "people",
    DetectionRules => "detection-rules",
    PolicyRules => "policy-rules",
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Schedule {
    /// 0 is Monday. `None` is every day.
    pub weekday: Option<u8>,
    pub hour: u8,
    pub zone: String,
}

record!(Schedule { weekday, hour, zone });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub name: String,
    pub listing: Listing,
    /// Filters, order and columns, as a URL's query.
    pub query: String,
    pub is_shared: bool,
    /// The owner's sites, which bound every delivery. Empty for all.
    pub sites: Vec<SiteId>,
    pub sink: Option<String>,
    pub schedule: Option<Schedule>,
    pub notifies: bool,
}

record!(Settings { name, listing, query, is_shared, sites, sink, schedule, notifies });

/// The state of a view's deliveries.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Runs {
    /// The latest scheduled delivery, and its headline figures.
    pub sent: Option<(Timestamp, Vec<(String, u64)>)>,
    /// The sorted devices in the view, or the keys of its other rows; `None` before the first look.
    pub members: Option<Vec<DeviceId>>,
    pub failure: Option<String>,
}

record!(Runs { sent, members, failure });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SavedView {
    pub tenant: TenantId,
    pub owner: String,
    pub saved_at: Timestamp,
    pub settings: Settings,
    pub runs: Runs,
    /// The name and content of the latest scheduled file.
    pub file: Option<(String, String)>,
}

record!(SavedView { tenant, owner, saved_at, settings, runs, file });

impl Entity for SavedView {
    type Key = (TenantId, String);
    const KIND: u8 = 161;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.settings.name.clone())
    }
}

impl Removable for SavedView {}

impl State {
    pub fn saved_view(&self, tenant: &TenantId, name: &str) -> Option<&SavedView> {
        self.tables.saved_views.get(&(tenant.clone(), name.to_owned()))
    }
}

/// The outcome of the leader's look at a view.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivery {
    pub name: String,
    /// [`SavedView::saved_at`] of the settings that were used.
    pub saved_at: Timestamp,
    pub runs: Runs,
    pub notices: Vec<Notice>,
    pub file: Option<(String, String)>,
}

record!(Delivery { name, saved_at, runs, notices, file });

pub(in crate::state) const SAVE: Handler<Box<Settings>> = Handler {
    apply: |state, call, settings| {
        let (tenant, owner) = (call.actor.tenant.clone(), call.actor.by.to_owned());
        let known = state.saved_view(&tenant, &settings.name);
        let others = || {
            state
                .tables
                .saved_views
                .in_row_order()
                .filter(|one| one.tenant == tenant && one.settings.name != settings.name)
        };
        if known.is_some_and(|known| known.owner != owner) {
            return Receipt::Refused(format!("another user has a view named '{}'", settings.name));
        } else if others().count() >= VIEWS_MAX {
            return Receipt::Refused(format!("the limit of {VIEWS_MAX} views is reached"));
        } else if settings.sink.is_some()
            && others().filter(|one| one.settings.sink.is_some()).count() >= SENDERS_MAX
        {
            return Receipt::Refused(format!(
                "the limit of {SENDERS_MAX} views with deliveries is reached"
            ));
        }
        let selects_same = |old: &Settings| {
            (old.listing, &old.query, &old.sites, &old.sink)
                == (settings.listing, &settings.query, &settings.sites, &settings.sink)
        };
        let known = known.filter(|known| selects_same(&known.settings));
        let (mut runs, file) =
            known.map(|known| (known.runs.clone(), known.file.clone())).unwrap_or_default();
        runs.members = runs.members.filter(|_| settings.notifies);
        let settings = Settings::clone(settings);
        state.tables.saved_views.insert(SavedView {
            tenant,
            owner,
            saved_at: call.entry.at,
            settings,
            runs,
            file,
        });
        Receipt::Accepted
    },
    audit: Some(|settings| {
        let sink =
            settings.sink.as_ref().map(|sink| format!(", to sink {sink}")).unwrap_or_default();
        ("view", settings.name.clone(), format!("{}{sink}", settings.listing))
    }),
    scope: |settings| Scope::Sites(settings.sites.clone()),
};

/// A name, and the sites of the caller.
pub(in crate::state) const REMOVE: Handler<(String, Vec<SiteId>)> = Handler {
    apply: |state, call, (name, _)| match state
        .tables
        .saved_views
        .remove([(call.actor.tenant.clone(), name.clone())])
    {
        0 => Receipt::NotFound,
        _ => Receipt::Accepted,
    },
    audit: Some(|(name, _)| ("view", name.clone(), "removed".to_owned())),
    scope: |(_, sites)| Scope::Sites(sites.clone()),
};

pub(in crate::state) const DELIVER: Handler<Box<Delivery>> = Handler {
    apply: |state, call, delivery| {
        let row =
            state.tables.saved_views.get_mut(&(call.actor.tenant.clone(), delivery.name.clone()));
        let Some(row) = row.filter(|row| row.saved_at == delivery.saved_at) else {
            return Receipt::NotFound;
        };
        row.runs = delivery.runs.clone();
        if delivery.file.is_some() {
            row.file.clone_from(&delivery.file);
        }
        delivery.notices.iter().for_each(|notice| state.notify(call.actor.tenant, notice.clone()));
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};
