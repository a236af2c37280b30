//! Serves the probes while a node starts. With too little disk space the start waits, because opening the volume writes to it.

use std::io;
use std::sync::Arc;

use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use wardmesh_common::space::Space;

use crate::http;
use crate::tls::Tls;

/// A port on which a node that starts says so.
pub struct Interim {
    listener: std::net::TcpListener,
    stop: watch::Sender<()>,
    serving: JoinHandle<()>,
}

impl Interim {
    fn begin(listener: TcpListener, tls: Option<Arc<Tls>>, space: &Arc<Space>) -> io::Result<Self> {
        let router = http::waiting_router(Arc::clone(space));
        let listener = listener.into_std()?;
        let own = TcpListener::from_std(listener.try_clone()?)?;
        let (stop, mut stopping) = watch::channel(());
        let ended = async move { while stopping.changed().await.is_ok() {} };
        let serving = tokio::spawn(http::serve(own, tls, router, ended));
        Ok(Self { listener, stop, serving })
    }

    /// Says nothing more there, and gives the port back.
    ///
    /// # Errors
    /// Where the system does not let it go.
    pub async fn end(self) -> anyhow::Result<TcpListener> {
        drop(self.stop);
        self.serving.await?;
        Ok(TcpListener::from_std(self.listener)?)
    }
}

/// Returns as soon as there is room. Until then both ports are answered, and the one of probes until the node has started: who
/// looks whether it lives must not be kept waiting by what it reads.
///
/// # Errors
/// Where the system has no more descriptors.
pub async fn for_room(
    space: &Arc<Space>,
    (api, tls): (TcpListener, Option<Arc<Tls>>),
    probes: TcpListener,
) -> anyhow::Result<(TcpListener, Interim)> {
    let probes = Interim::begin(probes, None, space)?;
    if space.obstacle().is_none() {
        return Ok((api, probes));
    }
    let api = Interim::begin(api, tls, space)?;
    space.wait_for_room(|obstacle| tracing::error!(obstacle, "the start waits for room")).await;
    tracing::info!(free = space.room().free, "there is room: starting");
    Ok((api.end().await?, probes))
}
