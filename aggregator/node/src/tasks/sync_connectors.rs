//! The leader task that runs each connector's sync when it is due. A slow connector delays no
//! other.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::{AbortHandle, JoinSet};
use wardmesh_api::NodeApi;
use wardmesh_common::id::TenantId;
use wardmesh_connectors::client;
use wardmesh_connectors::sinks::Environment;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::resources::connectors::Connector;

use super::LeaderTask;
use crate::replica::Replica;

pub(super) struct SyncConnectors {
    replica: Arc<Replica>,
    api: NodeApi,
    environment: Environment,
    tasks: JoinSet<()>,
    running: HashMap<(TenantId, String), AbortHandle>,
}

impl SyncConnectors {
    pub(super) fn new(replica: Arc<Replica>, api: NodeApi, environment: Environment) -> Self {
        Self { replica, api, environment, tasks: JoinSet::new(), running: HashMap::new() }
    }
}

impl LeaderTask for SyncConnectors {
    async fn step(&mut self) -> Duration {
        while self.tasks.try_join_next().is_some() {}
        let (state, mut earlier) = (self.replica.state(), std::mem::take(&mut self.running));
        for connector in Connector::all(&state) {
            let key = (connector.tenant.clone(), connector.settings.name.clone());
            // A sync that has just ended is not restarted in this step, so that its outcome reaches
            // the state first.
            let task = match earlier.remove(&key) {
                Some(task) => Some(task).filter(|task| !task.is_finished()),
                None => (client::due_at(&self.environment, connector) <= state.at())
                    .then(|| self.tasks.spawn(self.api.clone().sync_connector(connector.clone()))),
            };
            self.running.extend(task.map(|task| (key, task)));
        }
        earlier.values().for_each(AbortHandle::abort);
        Duration::from_millis(500)
    }
}
