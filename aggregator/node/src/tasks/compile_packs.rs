//! Keeps the imported fingerprint packs compiled on every node, so that no reader waits for that.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::task::spawn_blocking;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::packs::StoredPack;

use crate::replica::Replica;

/// The time between two checks for changed packs.
const PERIOD: Duration = Duration::from_millis(50);

/// Works until `stop` turns true.
pub(crate) async fn run(replica: Arc<Replica>, mut stop: watch::Receiver<bool>) {
    tokio::select! {
        _ = stop.wait_for(|stop| *stop) => {}
        () = keep_compiled(&replica) => {}
    }
}

async fn keep_compiled(replica: &Arc<Replica>) {
    let mut compiled = None;
    loop {
        let packs = replica.state().packs_hash();
        if std::mem::replace(&mut compiled, packs) != packs {
            let replica = Arc::clone(replica);
            if let Err(cause) = spawn_blocking(move || compile(&replica)).await {
                tracing::error!(%cause, "compiling the fingerprint packs failed");
            }
        }
        tokio::time::sleep(PERIOD).await;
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
