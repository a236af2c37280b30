//! One sync of a connector, and its result. Each step compares both sides anew, so an interrupted sync can be repeated.

use serde::{Deserialize, Serialize};
use wardmesh_connectors::client::Client;
use wardmesh_domain::state::CONNECTOR;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::resources::connectors::{Connector, Source, Synced};

use crate::access::principal::Principal;
use crate::requester::Requester;
use crate::{Error, QueryApi, ToSchema, aside};

mod inventory;
pub mod threat_feed;
mod tickets;

/// The examples of each kind in a result.
const NAMED_MAX: usize = 20;

/// What a sync changed, or would change.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
#[serde(default)]
pub struct SyncResult {
    /// The counts in words.
    summary: String,
    /// New entries of the equipment list, or new indicators.
    added: usize,
    /// Entries with changed values.
    updated: usize,
    /// Entries that already had these values.
    unchanged: usize,
    /// Entries that the source no longer has.
    removed: usize,
    /// Missing entries that were kept, because the source looks incomplete.
    kept: usize,
    /// Rows that match an observed device.
    matched: usize,
    /// Rows that could not be imported.
    refused: usize,
    /// Rows with an ignored cell or a doubt, such as a repeated serial number.
    remarked: usize,
    /// New networks.
    networks_added: usize,
    /// Networks with changed values.
    networks_updated: usize,
    /// NetBox's devices with changed custom fields.
    written_back: usize,
    /// Devices that were created in NetBox.
    staged: usize,
    /// Changes that NetBox or a ticket system rejected.
    rejected: usize,
    /// New tickets.
    tickets_made: usize,
    /// Existing tickets whose state was read.
    tickets_read: usize,
    /// Tickets that their system no longer shows.
    tickets_missing: usize,
    /// Tickets that wait for a later sync.
    tickets_waiting: usize,
    /// Comments that were added to tickets.
    comments: usize,
    /// ID of a threat feed's hunt.
    hunt: Option<u64>,
    /// Up to 20 examples of each kind of change.
    changes: Vec<String>,
    /// What was skipped, and up to 20 reasons for refused rows and rejected changes.
    remarks: Vec<String>,
    /// In the preview of a TAXII discovery URL or API root, its readable collections.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    collections: Vec<Offer>,
}

/// A readable TAXII collection.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = FeedCollection)]
struct Offer {
    /// Its title.
    title: String,
    /// The URL to give a connector.
    url: String,
}

impl SyncResult {
    fn name(&mut self, action: &str, names: impl Iterator<Item = impl std::fmt::Display>) {
        self.changes.extend(names.take(NAMED_MAX).map(|name| format!("{action} {name}")));
    }

    fn summarised(self, source: Source) -> Self {
        let words = |of_list, of_feed| if source == Source::Taxii { of_feed } else { of_list };
        let counts = [
            (self.added, words("entries added", "indicators added")),
            (self.updated, words("entries updated", "indicators updated")),
            (self.removed, words("entries removed", "indicators removed")),
            (self.kept, words("missing entries kept", "missing indicators kept")),
            (self.refused, words("rows refused", "patterns skipped")),
            (self.remarked, words("rows with remarks", "patterns widened")),
            (self.networks_added, "networks added"),
            (self.networks_updated, "networks updated"),
            (self.written_back, "devices written back"),
            (self.staged, "devices staged"),
            (self.tickets_made, "tickets made"),
            (self.tickets_read, "tickets read"),
            (self.tickets_missing, "tickets missing"),
            (self.tickets_waiting, "tickets waiting"),
            (self.comments, "comments added"),
            (self.rejected, "changes rejected"),
            (self.unchanged, words("entries unchanged", "indicators unchanged")),
        ];
        let counts: Vec<_> = counts
            .iter()
            .filter(|(count, _)| *count > 0)
            .map(|(count, what)| format!("{what}: {count}"))
            .collect();
        let summary = match source {
            _ if !self.collections.is_empty() => "choose a collection".to_owned(),
            _ if counts.is_empty() && source.has_tickets() => {
                "no ticket to make or follow".to_owned()
            }
            _ if counts.is_empty() => "nothing to import".to_owned(),
            _ => counts.join(", "),
        };
        Self { summary, ..self }
    }

    /// Why the sync needs a person, although the source was read.
    fn fault(&self) -> Option<String> {
        match (self.kept, self.rejected) {
            (0, 0) => None,
            (0, count) => Some(format!("NetBox rejected {count} changes")),
            (count, _) => Some(format!(
                "{count} entries are missing from the source and were kept; if they were deleted, sync with --allow-removals"
            )),
        }
    }
}

fn cause(problem: Error) -> String {
    format!("{:.1000}", problem.detail.trim_end_matches('.').replace('\n', "; "))
}

struct Sync {
    api: QueryApi,
    connector: Connector,
    requester: Requester,
    is_preview: bool,
    result: SyncResult,
    /// The source's networks, once they are stored.
    networks: Option<Vec<Network>>,
    /// The reason why a finished sync of tickets or of a feed needs a person.
    fault: Option<String>,
}

impl Sync {
    fn new(api: QueryApi, connector: Connector, is_preview: bool) -> Self {
        let principal = Principal {
            tenant: connector.tenant.clone(),
            ..Principal::admin(&format!("{CONNECTOR}{}", connector.settings.name))
        };
        Self {
            api,
            connector,
            requester: Requester::new(principal),
            is_preview,
            result: SyncResult::default(),
            networks: None,
            fault: None,
        }
    }

    async fn run(&mut self) -> Result<(), String> {
        let (environment, tenant, settings) = (
            self.api.backend.delivery(),
            self.connector.tenant.clone(),
            self.connector.settings.clone(),
        );
        let client =
            aside(move || Client::new(&environment, &tenant, &settings)).await.map_err(cause)??;
        match self.connector.settings.source {
            Source::NetBox | Source::List => self.inventory(client).await,
            Source::Taxii => self.threat_feed(client).await,
            _ => self.tickets(client).await,
        }
    }
}

pub async fn preview(api: QueryApi, connector: Connector) -> Result<SyncResult, String> {
    let mut sync = Sync::new(api, connector, true);
    sync.run().await?;
    sync.result.remarks.extend(sync.fault);
    Ok(sync.result.summarised(sync.connector.settings.source))
}

/// Runs a connector's sync and records its outcome.
pub async fn run(api: QueryApi, connector: Connector) {
    let mut sync = Sync::new(api, connector, false);
    let outcome = sync.run().await;
    let Sync { api, connector, result, networks, fault, .. } = sync;
    let name = connector.settings.name;
    let failure = outcome.clone().err().or(fault).or_else(|| result.fault());
    if let Some(cause) = &failure {
        tracing::warn!(connector = name, cause, "the sync failed");
    }
    let result = outcome
        .ok()
        .and_then(|()| serde_json::to_string(&result.summarised(connector.settings.source)).ok());
    let intent =
        Intent::EndSync(Synced { name, request: connector.request, result, failure, networks });
    if let Err(cause) = api.record(intent.into_action(connector.tenant)).await {
        tracing::warn!(?cause, "the outcome of a sync was not recorded, so it is repeated");
        tokio::time::sleep(std::time::Duration::from_secs(10)).await;
    }
}
