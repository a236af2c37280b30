//! Loads the node's certificates for sensors and for peers, and renews them while it runs.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use quinn::Endpoint;
use tokio::sync::watch;
use wardmesh_common::id::NodeId;
use wardmesh_common::tls::keeper::Keeper;
use wardmesh_common::tls::{Principal, Validity};
use wardmesh_common::{clock, offload, random};
use wardmesh_query::system::metrics::Metrics;
use wardmesh_raft::consensus::{Consensus, known_node};

use crate::config::{Config, EndpointConfig};
use crate::listener;

/// How often the certificate files are checked: well within the time that a renewed Kubernetes
/// Secret takes to reach a pod.
const CHECK_INTERVAL: Duration = Duration::from_secs(10);

/// The lowest generated node ID. Lower IDs are left for operators to assign.
const GENERATED_ID_MIN: u64 = 1_000_000;

/// A node's TLS identities for the ingest and Raft ports.
pub struct Identities {
    /// The node's ID.
    pub node: NodeId,
    /// The cluster's name.
    pub cluster: String,
    /// The identity presented to sensors.
    pub ingest: Arc<Keeper>,
    /// The identity presented to other nodes.
    pub raft: Arc<Keeper>,
    /// The HTTP API's certificate file, if TLS is configured.
    api: Option<PathBuf>,
}

impl Identities {
    /// Loads each identity from files, or issues it with the configured CA. Blocking.
    ///
    /// # Errors
    /// If an identity is not configured or cannot be loaded or issued, the stored node ID cannot be
    /// read, or the ingest certificate is not this node's.
    pub fn open(config: &Config) -> anyhow::Result<Self> {
        let raft = config.raft.endpoint();
        let node = match config.node.id {
            Some(id) => id,
            None => known_node(&config.node.data)?
                .or_else(|| raft.certified())
                .unwrap_or_else(generate_id),
        };
        let keeper = |endpoint: &EndpointConfig, section| {
            let origin = endpoint.origin(config.node.cluster.as_deref(), node);
            let origin = origin.with_context(|| format!("{section}.identity is missing"))?;
            let keeper = Keeper::open(origin, clock::now()).context(section)?;
            anyhow::Ok(Arc::new(keeper))
        };
        let (ingest, raft) = (keeper(&config.ingest, "ingest")?, keeper(&raft, "raft")?);
        let cluster = match ingest.identity().principal().context("ingest.identity.certificate")? {
            Principal::Node { cluster, node: named } if named == node => cluster,
            other => anyhow::bail!("ingest.identity.certificate: {other} is not node {node}"),
        };
        let api = config.http.tls.as_ref().map(|files| files.certificate.clone());
        Ok(Self { node, cluster, ingest, raft, api })
    }

    /// The validity period of each certificate, including the API's if it has one. Blocking.
    fn validities(&self) -> Vec<(&'static str, Option<Validity>)> {
        let own = [("ingest", &self.ingest), ("raft", &self.raft)];
        let own = own.into_iter().map(|(purpose, keeper)| (purpose, keeper.identity().validity()));
        let api = self.api.iter().map(|path| ("api", Validity::in_file(path)));
        own.chain(api).collect()
    }

    /// Reloads changed ingest and Raft certificates, and renews those that the node issues itself.
    /// Reports to the cluster whether any certificate, including the API's, expires soon. Runs
    /// until `stopping` turns true.
    pub async fn keep(
        self,
        (endpoint, consensus): (Endpoint, Arc<Consensus>),
        metrics: Arc<Metrics>,
        mut stopping: watch::Receiver<bool>,
    ) {
        let this = Arc::new(self);
        // Report once after every startup, because the previous process may have reported a
        // different status.
        let mut reported = None;
        loop {
            let looking = Arc::clone(&this);
            let validities = offload::run(move || looking.validities()).await.unwrap_or_default();
            let mut late = false;
            for (purpose, validity) in validities {
                metrics.certificate_ends(purpose, validity.map(|validity| validity.until));
                late |= validity.is_some_and(|validity| validity.ends_soon(clock::now()));
            }
            if reported != Some(late) && consensus.report_certificate(late).await.is_ok() {
                reported = Some(late);
            }
            let stopped = stopping.wait_for(|stop| *stop);
            if tokio::time::timeout(CHECK_INTERVAL, stopped).await.is_ok() {
                return;
            }
            if renewed(&this.ingest, "ingest").await {
                match listener::settings(&this.ingest) {
                    Ok(settings) => endpoint.set_server_config(Some(settings)),
                    Err(cause) => {
                        tracing::error!(%cause, "the new identity for sensors is not used")
                    }
                }
            }
            if renewed(&this.raft, "raft").await
                && let Err(cause) = consensus.present(&this.raft.identity())
            {
                tracing::error!(%cause, "the new identity among nodes is not used");
            }
        }
    }
}

async fn renewed(keeper: &Arc<Keeper>, purpose: &'static str) -> bool {
    let looking = Arc::clone(keeper);
    match offload::run(move || looking.refresh(clock::now())).await {
        Ok(Ok(true)) => {
            tracing::info!(purpose, "took another identity");
            true
        }
        Ok(Ok(false)) | Err(_) => false,
        Ok(Err(cause)) => {
            tracing::warn!(purpose, %cause, "the identity before is kept");
            false
        }
    }
}

fn generate_id() -> NodeId {
    GENERATED_ID_MIN + random::u64() % u64::from(u32::MAX)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use wardmesh_common::tls::authority::Authority;

    use super::*;

    #[test]
    fn an_api_without_a_certificate_has_none_that_ends() {
        let node = Principal::Node { cluster: "demo".into(), node: 1 };
        let issued = Authority::new("ours").unwrap().issue(&node).unwrap();
        let keeper = || Arc::new(Keeper::fixed(issued.identity()));
        let (ingest, raft) = (keeper(), keeper());
        let mut plain = Identities { node: 1, cluster: "demo".into(), ingest, raft, api: None };
        let purposes =
            |it: &Identities| it.validities().into_iter().map(|(name, _)| name).collect::<Vec<_>>();
        assert_eq!(purposes(&plain), ["ingest", "raft"]);
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("api.pem");
        std::fs::write(&file, &issued.certificate).unwrap();
        plain.api = Some(file);
        assert_eq!(purposes(&plain), ["ingest", "raft", "api"]);
        assert!(plain.validities().iter().all(|(_, validity)| validity.is_some()));
    }
}
