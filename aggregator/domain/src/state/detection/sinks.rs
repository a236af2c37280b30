//! Destinations of the change feed, and how far each has been served. Rows name secret files and hold no secrets.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::alerts::AlertKey;
use super::findings::Severity;
use super::notices::{Notice, Occasion};
use super::steps::PENDING_FINDINGS;
use crate::state::actor::{Call, Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::storage::record::{record, words};
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Feature, State};

/// The sinks of one tenant. Each has a thread on the leader.
pub(crate) const SINKS_MAX: usize = 128;

const ROWS_MAX: usize = 4 * SINKS_MAX;

/// The protocol of a destination.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SinkType {
    /// HTTP POST.
    Webhook,
    /// RFC 5424.
    Syslog,
    /// SMTP.
    Email,
    /// Splunk's HTTP Event Collector.
    Splunk,
    /// Prometheus Alertmanager's API v2.
    Alertmanager,
}

wardmesh_common::words_in_json!(SinkType);

words!(SinkType { Webhook => "webhook", Syslog => "syslog", Email => "email", Splunk => "splunk", Alertmanager => "alertmanager" });

/// The encoding of messages.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    /// Wardmesh's own JSON.
    Json,
    /// Open Cybersecurity Schema Framework 1.8.
    Ocsf,
    /// Elastic Common Schema.
    Ecs,
    /// Common Event Format.
    Cef,
    /// CloudEvents 1.0, structured.
    CloudEvents,
    /// Slack Block Kit.
    Slack,
    /// An Adaptive Card for Microsoft Teams.
    Teams,
    /// Plain text.
    Text,
}

wardmesh_common::words_in_json!(Format);

words!(Format {
    Json => "json",
    Ocsf => "ocsf",
    Ecs => "ecs",
    Cef => "cef",
    CloudEvents => "cloudevents",
    Slack => "slack",
    Teams => "teams",
    Text => "text",
});

/// A part of the change feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Topic {
    /// Changes of findings.
    Findings,
    /// New exposures.
    Exposures,
    /// Audit entries.
    Audit,
    /// A message every minute. Since apply version 3.
    Heartbeat,
    /// Changes of work items, overdue work and expiring risk acceptances. Since apply version 3.
    Work,
    /// Deliveries of the saved views that name the sink. Since apply version 3.
    Views,
    /// Work and findings that were assigned, by mail to their owners. Since apply version 4.
    Assignments,
    /// The findings below the sink's lowest severity, in one message a day. Since apply version 6.
    Digest,
}

wardmesh_common::words_in_json!(Topic);

words!(Topic { Findings => "findings", Exposures => "exposures", Audit => "audit", Heartbeat => "heartbeat", Work => "work", Views => "views", Assignments => "assignments", Digest => "digest" });

/// The changes that a sink or stream receives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Filter {
    pub topics: Vec<Topic>,
    /// Audit entries pass at any severity.
    pub min_severity: Severity,
    /// `None` means all sites.
    pub sites: Option<Vec<SiteId>>,
}

record!(Filter { topics, min_severity, sites });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Settings {
    pub name: String,
    pub kind: SinkType,
    pub format: Format,
    pub filter: Filter,
    pub url: Option<String>,
    pub url_file: Option<String>,
    pub secret_file: Option<String>,
    /// Certificate authorities beyond the system's, as PEM.
    pub ca: Option<String>,
    pub username: Option<String>,
    pub from: Option<String>,
    pub to: Vec<String>,
}

record!(Settings {
    name,
    kind,
    format,
    filter,
    url,
    url_file,
    secret_file,
    ca,
    username,
    from,
    to
});

/// A position in the change feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor {
    /// The last change that was handled.
    pub change: u64,
    /// The next audit entry, for sinks: they also get the entries that are older than their place in the feed.
    pub audit: Option<u64>,
}

record!(Cursor { change, audit });

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    pub cursor: Cursor,
    pub delivered: u64,
    pub delivered_at: Option<Timestamp>,
    /// Changes that were evicted before the sink could read them.
    pub missed: u64,
    /// The start and the latest cause of an outage.
    pub failure: Option<(Timestamp, String)>,
}

record!(Progress { cursor, delivered, delivered_at, missed, failure });

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Sink {
    pub tenant: TenantId,
    /// The log index of the settings. Progress made under other settings is ignored.
    pub generation: u64,
    pub settings: Settings,
    pub progress: Progress,
}

record!(Sink { tenant, generation, settings, progress });

impl Sink {
    /// The changes that the sink has not handled, including those that its filter will skip.
    pub fn backlog(&self, state: &State) -> u64 {
        state.last_change().saturating_sub(self.progress.cursor.change)
    }

    /// Whether the latest delivery still holds for new settings: only the filter differs, and nothing has failed since.
    fn works_with(&self, settings: &Settings) -> bool {
        let same_filter = Settings { filter: settings.filter.clone(), ..self.settings.clone() };
        self.progress.failure.is_none() && same_filter == *settings
    }

    pub fn alert_key(name: &str) -> AlertKey {
        AlertKey::new(RuleName::SinkFailing, None, name)
    }
}

impl Entity for Sink {
    type Key = (TenantId, String);
    const KIND: u8 = 122;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.settings.name.clone())
    }
}

impl Removable for Sink {}

impl Scoped for Sink {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        &[]
    }
}

/// A request to add a sink.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddSink {
    pub settings: Settings,
    /// The destination for the audit log, without the parts that may be secret.
    pub destination: String,
    /// Start at the oldest retained change.
    pub backfill: bool,
    /// Take over the backlog of a sink of the same name.
    pub replace: bool,
}

record!(AddSink { settings, destination, backfill, replace });

/// The progress of sinks, by generation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Checkpoint {
    pub sinks: Vec<(u64, Progress)>,
}

record!(Checkpoint { sinks });

pub(in crate::state) const ADD: Handler<Box<AddSink>> = Handler {
    apply: |state, call, add| state.add_sink(call, add),
    audit: Some(|add| {
        ("sink", add.settings.name.clone(), format!("{} to {}", add.settings.kind, add.destination))
    }),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REMOVE: Handler<String> = Handler {
    apply: |state, call, name| {
        let removed = state.tables.sinks.remove([(call.actor.tenant.clone(), name.clone())]);
        state.clear_alert(call.actor.tenant, Sink::alert_key(name));
        if removed == 0 { Receipt::NotFound } else { Receipt::Accepted }
    },
    audit: Some(|name| ("sink", name.clone(), "removed".to_owned())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const CHECKPOINT: Handler<Checkpoint> =
    Handler { apply: State::checkpoint_sinks, audit: None, scope: |_| Scope::Tenant };

impl State {
    fn add_sink(&mut self, call: &Call<'_>, add: &AddSink) -> Receipt {
        let (tenant, settings) = (call.actor.tenant.clone(), add.settings.clone());
        let (name, sinks) = (&settings.name, &self.tables.sinks);
        let own = sinks.in_row_order().filter(|sink| sink.tenant == tenant).count();
        let mut progress = match sinks.get(&(tenant.clone(), name.clone())) {
            Some(known) if add.replace => {
                let keeps_success = !self.is_v3_or_later() || known.works_with(&settings);
                let delivered_at = known.progress.delivered_at.filter(|_| keeps_success);
                Progress { failure: None, delivered_at, ..known.progress.clone() }
            }
            Some(_) => {
                return Receipt::Refused(format!(
                    "sink '{name}' already exists: use --replace to change it"
                ));
            }
            None if own >= SINKS_MAX || sinks.len() >= ROWS_MAX => {
                return Receipt::Refused(format!(
                    "a tenant has at most {SINKS_MAX} sinks and a cluster {ROWS_MAX}: remove one first"
                ));
            }
            None => Progress {
                cursor: Cursor { change: self.last_change(), audit: None },
                ..Progress::default()
            },
        };
        if add.backfill {
            progress.cursor = Cursor { change: self.last_evicted_change(), audit: None };
        }
        let next_audit = progress.cursor.audit.unwrap_or(0);
        progress.cursor.audit =
            settings.filter.topics.contains(&Topic::Audit).then_some(next_audit);
        let is_new = sinks.get(&(tenant.clone(), name.clone())).is_none() && !add.backfill;
        if is_new && self.has(Feature::Paging) {
            self.announce_pending(&tenant, &settings);
        }
        self.tables.sinks.insert(Sink { tenant, generation: call.entry.index, settings, progress });
        Receipt::Accepted
    }

    /// Adds the entry of the feed at which a new sink gets the pending findings.
    fn announce_pending(
        &mut self,
        tenant: &TenantId,
        Settings { name, kind, filter, .. }: &Settings,
    ) {
        let has_pending = || self.findings(tenant, None).any(|one| one.status.is_pending());
        // Alertmanager gets them every minute anyway.
        if *kind != SinkType::Alertmanager
            && filter.topics.contains(&Topic::Findings)
            && has_pending()
        {
            let notice = Notice {
                occasion: Occasion::Scheduled,
                id: PENDING_FINDINGS.to_owned(),
                title: String::new(),
                severity: Severity::Informational,
                sites: Vec::new(),
                sink: Some(name.clone()),
                path: String::new(),
                facts: Vec::new(),
            };
            self.notify(tenant, notice);
        }
    }

    fn checkpoint_sinks(&mut self, _: &mut Call<'_>, checkpoint: &Checkpoint) -> Receipt {
        let sinks = &mut self.tables.sinks;
        for (generation, progress) in &checkpoint.sinks {
            // A deposed leader's checkpoint may arrive late.
            let is_due = |sink: &Sink| {
                sink.generation == *generation && sink.progress.cursor <= progress.cursor
            };
            let slot = sinks.in_slots().find(|(_, sink)| is_due(sink)).map(|(slot, _)| slot);
            if let Some(sink) = slot.and_then(|slot| sinks.at_mut(slot)) {
                sink.progress = progress.clone();
            }
        }
        Receipt::Accepted
    }
}
