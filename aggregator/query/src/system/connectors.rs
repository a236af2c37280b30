//! One sync of a connector, and its result. Each step compares both sides anew, so an interrupted sync can be repeated.

use wardmesh_connectors::client::Client;
use wardmesh_domain::state::CONNECTOR;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::resources::connectors::{Connector, Source, Synced};
use wardmesh_model::system::connectors::SyncResult;

use crate::access::principal::Principal;
use crate::requester::Requester;
use crate::{Error, QueryApi, aside};

mod inventory;
pub mod threat_feed;
mod tickets;

/// The examples of each kind in a result.
const NAMED_MAX: usize = 20;

fn name_in_result(
    result: &mut SyncResult,
    action: &str,
    names: impl Iterator<Item = impl std::fmt::Display>,
) {
    result.changes.extend(names.take(NAMED_MAX).map(|name| format!("{action} {name}")));
}

fn summarised(result: SyncResult, source: Source) -> SyncResult {
    let words = |of_list, of_feed| if source == Source::Taxii { of_feed } else { of_list };
    let counts = [
        (result.added, words("entries added", "indicators added")),
        (result.updated, words("entries updated", "indicators updated")),
        (result.removed, words("entries removed", "indicators removed")),
        (result.kept, words("missing entries kept", "missing indicators kept")),
        (result.refused, words("rows refused", "patterns skipped")),
        (result.remarked, words("rows with remarks", "patterns widened")),
        (result.networks_added, "networks added"),
        (result.networks_updated, "networks updated"),
        (result.written_back, "devices written back"),
        (result.staged, "devices staged"),
        (result.tickets_made, "tickets made"),
        (result.tickets_read, "tickets read"),
        (result.tickets_missing, "tickets missing"),
        (result.tickets_waiting, "tickets waiting"),
        (result.comments, "comments added"),
        (result.rejected, "changes rejected"),
        (result.unchanged, words("entries unchanged", "indicators unchanged")),
    ];
    let counts: Vec<_> = counts
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, what)| format!("{what}: {count}"))
        .collect();
    let summary = match source {
        _ if !result.collections.is_empty() => "choose a collection".to_owned(),
        _ if counts.is_empty() && source.has_tickets() => "no ticket to make or follow".to_owned(),
        _ if counts.is_empty() => "nothing to import".to_owned(),
        _ => counts.join(", "),
    };
    SyncResult { summary, ..result }
}

/// Why the sync needs a person, although the source was read.
fn sync_fault(result: &SyncResult) -> Option<String> {
    match (result.kept, result.rejected) {
        (0, 0) => None,
        (0, count) => Some(format!("NetBox rejected {count} changes")),
        (count, _) => Some(format!(
            "{count} entries are missing from the source and were kept; if they were deleted, sync with --allow-removals"
        )),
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
    Ok(summarised(sync.result, sync.connector.settings.source))
}

/// Runs a connector's sync and records its outcome.
pub async fn run(api: QueryApi, connector: Connector) {
    let mut sync = Sync::new(api, connector, false);
    let outcome = sync.run().await;
    let Sync { api, connector, result, networks, fault, .. } = sync;
    let name = connector.settings.name;
    let failure = outcome.clone().err().or(fault).or_else(|| sync_fault(&result));
    if let Some(cause) = &failure {
        tracing::warn!(connector = name, cause, "the sync failed");
    }
    let result = outcome
        .ok()
        .and_then(|()| serde_json::to_string(&summarised(result, connector.settings.source)).ok());
    let intent =
        Intent::EndSync(Synced { name, request: connector.request, result, failure, networks });
    if let Err(cause) = api.record(intent.into_action(connector.tenant)).await {
        tracing::warn!(?cause, "the outcome of a sync was not recorded, so it is repeated");
        tokio::time::sleep(std::time::Duration::from_secs(10)).await;
    }
}
