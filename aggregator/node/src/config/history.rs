//! The `[history]` section.

use serde::Deserialize;
use wardmesh_connectors::clickhouse::ClickHouseConfig;

use super::{Fault, fault};

/// Storage for events outside the node's own archive.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct HistoryConfig {
    /// Keeps a copy of the events in ClickHouse.
    pub(crate) clickhouse: Option<ClickHouseConfig>,
}

impl HistoryConfig {
    pub(super) fn check(&self) -> Result<(), Fault> {
        let lacks_cluster = self.clickhouse.as_ref().is_some_and(|server| {
            server.cluster.is_none()
                && (server.replicated == Some(true) || !server.fallback_urls.is_empty())
        });
        let why =
            "is required with replicated or fallback_urls, so that every server has the tables";
        (!lacks_cluster).ok_or_else(|| fault("history.clickhouse.cluster", why))
    }
}
