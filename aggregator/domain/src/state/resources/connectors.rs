//! Scheduled syncs with other systems. Rows name secret files and hold no secrets. Since apply version 3.

use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::actor::{Handler, Scope, Scoped};
use crate::state::inventory::networks::Network;
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};

const CONNECTORS_MAX: usize = 128;

/// The longest pause after a failure.
const RETRY: Duration = Duration::from_mins(5);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    NetBox,
    /// An equipment list at a URL.
    List,
    /// A TAXII 2.1 collection. It and the ticket systems need apply version 5.
    Taxii,
    ServiceNow,
    JiraCloud,
    JiraDataCenter,
    Redmine,
}

wardmesh_common::words_in_json!(Source);

words!(Source {
    NetBox => "netbox", List => "list", Taxii => "taxii",
    ServiceNow => "servicenow", JiraCloud => "jira", JiraDataCenter => "jira-data-center", Redmine => "redmine",
});

impl Source {
    pub const fn is_inventory(self) -> bool {
        matches!(self, Self::NetBox | Self::List)
    }

    pub const fn has_tickets(self) -> bool {
        !self.is_inventory() && !matches!(self, Self::Taxii)
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub name: String,
    pub source: Source,
    pub url: Option<String>,
    pub url_file: Option<String>,
    pub secret_file: Option<String>,
    pub username: Option<String>,
    /// Certificate authorities beyond the system's, as PEM.
    pub ca: Option<String>,
    pub interval_seconds: u32,
    /// The site of rows that name no known one. A ticket system or a feed is limited to it.
    pub site: Option<SiteId>,
    /// NetBox's slugs for sites that it names differently.
    pub sites: Vec<(String, SiteId)>,
    /// An inventory's columns as `FIELD=HEADING`, or a ticket system's options as `NAME=VALUE`.
    pub columns: Vec<String>,
    pub sheet: Option<String>,
    pub writes_back: bool,
    pub stages: bool,
}

record!(Settings {
    name,
    source,
    url,
    url_file,
    secret_file,
    username,
    ca,
    interval_seconds,
    site,
    sites,
    columns,
    sheet,
    writes_back,
    stages
});

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Connector {
    pub tenant: TenantId,
    pub settings: Settings,
    /// The log index of the settings, or of the latest request for a sync.
    pub request: u64,
    pub is_requested: bool,
    pub allows_removals: bool,
    /// The end of the latest attempt, or else the time when it was added.
    pub tried_at: Timestamp,
    pub synced_at: Option<Timestamp>,
    /// The result of the latest successful sync, as JSON.
    pub result: String,
    /// The start and the latest cause of an outage.
    pub failure: Option<(Timestamp, String)>,
    /// The networks as the source last had them. A stored value that differs is a person's.
    pub networks: Vec<Network>,
}

record!(Connector {
    tenant,
    settings,
    request,
    is_requested,
    allows_removals,
    tried_at,
    synced_at,
    result,
    failure,
    networks
});

impl Connector {
    pub fn due_at(&self) -> Timestamp {
        let interval = Duration::from_secs(self.settings.interval_seconds.into());
        match (self.is_requested, &self.failure) {
            (true, _) => self.tried_at,
            (false, Some(_)) => self.tried_at.plus(interval.min(RETRY)),
            (false, None) => self.tried_at.plus(interval),
        }
    }
}

impl Entity for Connector {
    type Key = (TenantId, String);
    const KIND: u8 = 157;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.settings.name.clone())
    }
}

impl Removable for Connector {}

impl Scoped for Connector {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        &[]
    }
}

/// The end of a sync.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Synced {
    pub name: String,
    /// [`Connector::request`] at its start.
    pub request: u64,
    pub result: Option<String>,
    pub failure: Option<String>,
    /// Set if they changed.
    pub networks: Option<Vec<Network>>,
}

record!(Synced { name, request, result, failure, networks });

/// The settings, and whether they may replace those of the same name.
pub(in crate::state) const ADD: Handler<(Box<Settings>, bool)> = Handler {
    apply: |state, call, (settings, replaces)| {
        let (tenant, at) = (call.actor.tenant.clone(), call.entry.at);
        let table = &mut state.tables.connectors;
        let (settings, request) = (Settings::clone(settings), call.entry.index);
        let row = match table.get(&(tenant.clone(), settings.name.clone())) {
            Some(known) if *replaces => {
                Connector { settings, request, tried_at: at, failure: None, ..known.clone() }
            }
            Some(_) => {
                return Receipt::Refused(format!(
                    "connector '{}' already exists: use --replace to change it",
                    settings.name
                ));
            }
            None if table.len() >= CONNECTORS_MAX => {
                return Receipt::Refused(format!(
                    "the limit of {CONNECTORS_MAX} connectors is reached"
                ));
            }
            None => {
                let (is_requested, allows_removals, synced_at, result, failure, networks) =
                    Default::default();
                Connector {
                    tenant,
                    settings,
                    request,
                    is_requested,
                    allows_removals,
                    tried_at: at,
                    synced_at,
                    result,
                    failure,
                    networks,
                }
            }
        };
        table.insert(row);
        Receipt::Accepted
    },
    audit: Some(|(settings, _)| {
        let writes =
            [(settings.writes_back, ", writes back"), (settings.stages, ", stages devices")];
        let writes: String =
            writes.into_iter().filter_map(|(is_on, words)| is_on.then_some(words)).collect();
        let url = settings
            .url
            .as_deref()
            .and_then(|url| url.split('?').next())
            .or(settings.url_file.as_deref());
        (
            "connector",
            settings.name.clone(),
            format!("{} at {}{writes}", settings.source, url.unwrap_or_default()),
        )
    }),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REMOVE: Handler<String> = Handler {
    apply: |state, call, name| match state
        .tables
        .connectors
        .remove([(call.actor.tenant.clone(), name.clone())])
    {
        0 => Receipt::NotFound,
        _ => Receipt::Accepted,
    },
    audit: Some(|name| ("connector", name.clone(), "removed".to_owned())),
    scope: |_| Scope::Tenant,
};

/// A name, and whether the sync may remove many entries.
pub(in crate::state) const REQUEST: Handler<(String, bool)> = Handler {
    apply: |state, call, (name, allows_removals)| {
        let Some(row) = state.tables.connectors.get_mut(&(call.actor.tenant.clone(), name.clone()))
        else {
            return Receipt::NotFound;
        };
        (row.request, row.is_requested, row.allows_removals) =
            (call.entry.index, true, *allows_removals);
        Receipt::Accepted
    },
    audit: Some(|(name, allows_removals)| {
        (
            "connector-sync",
            name.clone(),
            if *allows_removals { "removals allowed" } else { "" }.to_owned(),
        )
    }),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const SYNCED: Handler<Synced> = Handler {
    apply: |state, call, synced| {
        let at = call.entry.at;
        let Some(row) =
            state.tables.connectors.get_mut(&(call.actor.tenant.clone(), synced.name.clone()))
        else {
            return Receipt::NotFound;
        };
        if row.request == synced.request {
            (row.is_requested, row.allows_removals) = (false, false);
        }
        let since = row.failure.as_ref().map_or(at, |(since, _)| *since);
        (row.tried_at, row.failure) = (at, synced.failure.clone().map(|cause| (since, cause)));
        if let Some(result) = &synced.result {
            (row.synced_at, row.result) = (Some(at), result.clone());
        }
        synced.networks.iter().for_each(|networks| row.networks.clone_from(networks));
        Receipt::Accepted
    },
    audit: None,
    scope: |_| Scope::Tenant,
};
