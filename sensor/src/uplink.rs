//! Carries the spool to the aggregator: any of several addresses, for as long as the sensor runs.
//!
//! Connection loss is normal: back off with jitter, resolve the name again, open a new socket, say
//! hello, go on after the last acknowledged batch. Nothing is forgotten without an acknowledgement.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use serde::{Deserialize, Serialize};
use tokio::sync::watch;
use wardmesh_common::id::SensorId;
use wardmesh_common::random;
use wardmesh_common::tls::keeper::Keeper;

use crate::spool::Spool;

mod backoff;
pub mod dial;
pub mod inquiry;
mod lane;
mod marks;
pub(crate) mod proxy;
pub(crate) mod route;
mod session;
mod window;

use backoff::{Backoff, dial_patience};
use dial::{Dial, Dialler};
pub use proxy::fuzz as fuzz_proxy;
pub use session::SessionEnd;

/// The `[uplink]` section. It is not `Debug`, because the proxy's URL may have a password.
#[derive(Clone, Deserialize, Serialize)]
#[serde(deny_unknown_fields, default)]
pub struct UplinkConfig {
    /// Ingest addresses of the nodes. Default: learned at enrolment and renewal.
    #[serde(deserialize_with = "wardmesh_common::config::list")]
    pub addresses: Vec<String>,
    /// Time limit of one connection attempt. Default: `5000`.
    pub connect_timeout_ms: u64,
    /// Longest pause between connection attempts. Default: `15000`.
    pub backoff_max_ms: u64,
    /// `auto` prefers QUIC and falls back to TCP; `quic` and `tcp` use only one. Default: `auto`.
    #[serde(skip_serializing)]
    pub transport: route::Transport,
    /// `http://[USER:PASSWORD@]HOST:PORT` of a `CONNECT` proxy for TCP, or `""` for none. Default: `HTTPS_PROXY`,
    /// except for loopback and `NO_PROXY`.
    #[serde(skip_serializing)]
    pub proxy: Option<String>,
    /// File with `USER:PASSWORD` for the proxy, read at startup.
    pub proxy_credentials: Option<std::path::PathBuf>,
}

impl Default for UplinkConfig {
    fn default() -> Self {
        Self {
            addresses: Vec::new(),
            connect_timeout_ms: 5_000,
            backoff_max_ms: 15_000,
            transport: route::Transport::default(),
            proxy: None,
            proxy_credentials: None,
        }
    }
}

/// What the uplink is doing, for metrics and `status`.
#[derive(Debug, Default)]
pub struct UplinkStatus {
    /// Whether the application's hello is answered on every lane.
    pub online: AtomicBool,
    /// Sessions that came online since the start.
    pub sessions: AtomicU64,
    /// Attempts that failed since the start.
    pub failures: AtomicU64,
}

/// All that a session needs.
#[derive(Clone)]
pub struct Uplink {
    config: UplinkConfig,
    /// The addresses that are tried in turn.
    nodes: watch::Receiver<Vec<String>>,
    sensor: SensorId,
    dialler: Arc<dyn Dial>,
    spool: Spool,
    status: Arc<UplinkStatus>,
}

impl fmt::Debug for Uplink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Uplink({} to {:?})", self.sensor, *self.nodes.borrow())
    }
}

impl Uplink {
    /// An uplink of `sensor`, whose certificate belongs to the cluster of this name.
    #[must_use]
    pub fn new(
        config: UplinkConfig,
        cluster: String,
        sensor: SensorId,
        keeper: Arc<Keeper>,
        spool: Spool,
    ) -> Self {
        Self::over(config, sensor, Dialler::new(cluster, keeper, route::Route::default()), spool)
    }

    /// An uplink whose connections come from this dialler.
    #[must_use]
    pub fn over(
        config: UplinkConfig,
        sensor: SensorId,
        dialler: Arc<dyn Dial>,
        spool: Spool,
    ) -> Self {
        let nodes = watch::channel(config.addresses.clone()).1;
        Self { config, nodes, sensor, dialler, spool, status: Arc::default() }
    }

    /// The same, to wherever the nodes are by then.
    #[must_use]
    pub fn following(self, nodes: watch::Receiver<Vec<String>>) -> Self {
        Self { nodes, ..self }
    }

    /// What it is doing; shared with the running uplink.
    #[must_use]
    pub fn status(&self) -> Arc<UplinkStatus> {
        Arc::clone(&self.status)
    }

    /// Runs until `stop` turns true.
    pub async fn run(self, mut stop: watch::Receiver<bool>) {
        let mut backoff = Backoff::new(Duration::from_millis(self.config.backoff_max_ms));
        let patience = Duration::from_millis(self.config.connect_timeout_ms);
        let mut failed = 0;
        for turn in 0_usize.. {
            let (address, others) = {
                let nodes = self.nodes.borrow();
                (nodes.get(turn % nodes.len().max(1)).cloned(), nodes.len() > 1)
            };
            let address = address.unwrap_or_default();
            let sessions = self.status.sessions.load(Ordering::Relaxed);
            let end = tokio::select! {
                biased;
                end = session::run(&self, &address, dial_patience(patience, others, failed)) => end,
                _ = stop.wait_for(|stop| *stop) => return,
            };
            self.status.online.store(false, Ordering::Release);
            if self.status.sessions.load(Ordering::Relaxed) > sessions {
                backoff.reset();
                failed = 0;
            } else {
                failed += 1;
                self.status.failures.fetch_add(1, Ordering::Relaxed);
            }
            let pause = backoff.next(random::u64());
            match &end {
                SessionEnd::Refused { .. } => tracing::error!(address, %end, ?pause, "refused"),
                _ => tracing::warn!(address, %end, ?pause, "not connected"),
            }
            tokio::select! {
                biased;
                () = tokio::time::sleep(pause) => {}
                _ = stop.wait_for(|stop| *stop) => return,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use tokio::sync::mpsc;
    use wardmesh_common::link::{Carried, Connection};

    use super::*;

    /// Says whom it was to dial, and reaches nobody.
    struct Nobody(mpsc::UnboundedSender<String>);

    impl Dial for Nobody {
        fn dial<'a>(
            &'a self,
            address: &'a str,
            _: Duration,
        ) -> Carried<'a, Result<Arc<dyn Connection>, SessionEnd>> {
            let _ = self.0.send(address.to_owned());
            Box::pin(async { Err(SessionEnd::Resolve("nobody is there".to_owned())) })
        }
    }

    #[tokio::test]
    async fn it_goes_where_the_nodes_are_by_now() {
        let folder = tempfile::tempdir().unwrap();
        let (spool, _) = Spool::open(folder.path(), 1024 * 1024, 1, None).unwrap();
        let config = UplinkConfig { backoff_max_ms: 1, ..UplinkConfig::default() };
        let (nodes, told) = watch::channel(vec!["old-1:1".to_owned(), "old-2:1".to_owned()]);
        let (dialled, mut asked) = mpsc::unbounded_channel();
        let dialler = Arc::new(Nobody(dialled));
        let uplink = Uplink::over(config, SensorId([1; 16]), dialler, spool).following(told);
        let (stop, stopping) = watch::channel(false);
        let running = tokio::spawn(uplink.run(stopping));
        assert_eq!(
            [asked.recv().await, asked.recv().await].map(Option::unwrap),
            ["old-1:1", "old-2:1"]
        );
        nodes.send_replace(vec!["new:1".to_owned()]);
        while asked.recv().await.unwrap() != "new:1" {}
        assert_eq!(asked.recv().await.unwrap(), "new:1");
        stop.send_replace(true);
        running.await.unwrap();
    }
}
