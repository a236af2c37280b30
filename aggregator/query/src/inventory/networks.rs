//! Commits changes of site networks, for the routes and for connectors.

use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::networks::NetworkChange;

use crate::consistency::WAIT_DEFAULT;
use crate::propose::decided;
use crate::requester::Requester;
use crate::{Error, ErrorKind, QueryApi};

/// Commits a change, unless it is empty or a dry run. Returns a log index that includes it.
pub async fn commit(
    api: &QueryApi,
    asked: &Requester,
    reason: String,
    change: NetworkChange,
    dry_run: bool,
) -> Result<u64, Error> {
    if let Some(prefix) = api.view(asked).forbidden_prefix(&change) {
        let detail =
            format!("{prefix} is shared or public, so changing it requires access to all sites.");
        return Err(Error::new(ErrorKind::Forbidden, detail));
    }
    if dry_run || change == NetworkChange::default() {
        return Ok(api.view(asked).applied());
    }
    let removed = change.remove.first().map(|(_, prefix)| prefix.to_string());
    let (receipt, index) = api.decide(asked, reason, Intent::ChangeNetworks(change)).await?;
    decided(receipt, "network", removed.unwrap_or_default())?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(index)
}
