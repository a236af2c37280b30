//! The task that classifies devices while this node leads. On every node it keeps the packs compiled for readers.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::spawn_blocking;
use wardmesh_domain::profiling::Profiler;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::packs::StoredPack;
use wardmesh_raft::consensus::Consensus;

use crate::replica::Replica;

/// The pause between rounds when there is no backlog. Changes within it share one log entry.
const PERIOD: Duration = Duration::from_millis(50);

/// The pause after a failed proposal.
const RETRY: Duration = Duration::from_millis(500);

pub(crate) struct Classifier {
    pub(crate) replica: Arc<Replica>,
    pub(crate) consensus: Arc<Consensus>,
}

impl Classifier {
    /// Works until `stop` turns true.
    pub(crate) async fn run(self, mut stop: watch::Receiver<bool>) {
        tokio::select! {
            _ = stop.wait_for(|stop| *stop) => {}
            () = self.keep_compiled() => {}
            () = self.keep_classified() => {}
        }
    }

    async fn keep_compiled(&self) {
        let mut compiled = None;
        loop {
            let packs = self.replica.state().packs_hash();
            if std::mem::replace(&mut compiled, packs) != packs {
                let replica = Arc::clone(&self.replica);
                if let Err(cause) = spawn_blocking(move || compile(&replica)).await {
                    tracing::error!(%cause, "compiling the fingerprint packs failed");
                }
            }
            tokio::time::sleep(PERIOD).await;
        }
    }

    async fn keep_classified(&self) {
        loop {
            if let Some(term) = self.consensus.leading() {
                self.replica.watch_devices(true);
                self.lead(term).await;
                self.replica.watch_devices(false);
            }
            tokio::time::sleep(PERIOD).await;
        }
    }

    /// Rechecks every device and follows changes, until the term ends or changes were missed.
    async fn lead(&self, term: u64) {
        let mut profiler = Profiler::new(Arc::clone(self.replica.library()));
        let leads = || self.consensus.leading() == Some(term);
        while leads()
            && let Some(changed) = self.replica.changed_devices()
        {
            let replica = Arc::clone(&self.replica);
            let round = spawn_blocking(move || {
                profiler.notice(changed);
                let work = profiler.take(&replica.state());
                (profiler, work.map(|work| work.run()).unwrap_or_default())
            });
            let actions;
            (profiler, actions) = match round.await {
                Ok(done) => done,
                Err(cause) => {
                    tracing::error!(%cause, "classification failed");
                    return tokio::time::sleep(RETRY).await;
                }
            };
            for action in actions {
                // Committing a batch twice is harmless.
                while leads()
                    && let Err(cause) = self.consensus.propose(action.clone()).await
                {
                    tracing::debug!(%cause, "classifications were not committed; retrying");
                    tokio::time::sleep(RETRY).await;
                }
            }
            if profiler.is_idle() {
                tokio::time::sleep(PERIOD).await;
            }
        }
    }
}

fn compile(replica: &Replica) {
    let library = replica.library();
    let mut tenants: BTreeSet<_> = library.tenants().into_iter().collect();
    tenants.insert(wardmesh_common::id::TenantId::default_tenant());
    tenants.extend(StoredPack::all(&replica.state()).map(|row| row.tenant.clone()));
    for tenant in tenants {
        let rows = replica.state().packs(&tenant);
        for (row, result) in &library.compile(&tenant, rows).packs {
            if let Err(cause) = result {
                tracing::error!(%tenant, pack = row.pack.name, %cause, "an imported pack is ignored");
            }
        }
    }
}
