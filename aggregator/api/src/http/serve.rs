//! Connections: HTTP/1.1 on a listener, over TLS where it has a certificate, bounded in number and time, ended in order.

use std::convert::Infallible;
use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::ConnectInfo;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::io::{AsyncRead, AsyncWrite};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, watch};
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;

use crate::tls::Tls;
use wardmesh_common::quota::{Share, Shares};

/// Open connections: a file descriptor and some 20 kB each.
pub const CONNECTIONS_MAX: usize = 1_024;

/// Connections of one host: a proxy before the API has no more at once, and it takes several hosts to keep others out.
const OF_ONE_MAX: usize = CONNECTIONS_MAX / 4;

/// Time for the head of a request, and for which a connection may be idle.
pub const HEAD_WITHIN: Duration = Duration::from_secs(30);

/// Time for a TLS handshake: two round trips, also over a bad line.
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(10);

/// Time for answers that are under way when the node ends.
pub const DRAIN_WITHIN: Duration = Duration::from_secs(10);

/// The pause after a failed accept: out of file descriptors, trying at once only burns the CPU.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);

/// Tells a response without an end of its own that the server is stopping.
#[derive(Clone)]
pub(crate) struct Draining(watch::Receiver<bool>);

impl Draining {
    pub(crate) fn has_begun(&self) -> bool {
        *self.0.borrow()
    }
}

/// Serves a router until `shutdown` is ready, then finishes what is under way within
/// [`DRAIN_WITHIN`]. With a certificate nothing but TLS is answered.
pub async fn serve(
    listener: TcpListener,
    tls: Option<Arc<Tls>>,
    router: Router,
    shutdown: impl Future<Output = ()>,
) {
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    let shares = Shares::of(OF_ONE_MAX);
    let (ending, ended) = watch::channel(false);
    let mut connections = JoinSet::new();
    let mut shutdown = std::pin::pin!(shutdown);
    loop {
        let accepted = tokio::select! {
            () = &mut shutdown => break,
            Some(_) = connections.join_next() => continue,
            accepted = accept(&listener, &permits, &shares) => accepted,
        };
        if let Some((stream, peer, held)) = accepted {
            let connection = connection(stream, peer, (tls.clone(), router.clone()), ended.clone());
            connections.spawn(async move {
                connection.await;
                drop(held);
            });
        }
    }
    drop(listener);
    ending.send_replace(true);
    let drained = async { while connections.join_next().await.is_some() {} };
    if tokio::time::timeout(DRAIN_WITHIN, drained).await.is_err() {
        tracing::warn!(left = connections.len(), "cut HTTP connections that did not end in time");
    }
}

async fn accept(
    listener: &TcpListener,
    permits: &Arc<Semaphore>,
    shares: &Arc<Shares>,
) -> Option<(TcpStream, SocketAddr, (OwnedSemaphorePermit, Share))> {
    // Past the limit new connections wait in the kernel's queue.
    let permit = Arc::clone(permits).acquire_owned().await.ok()?;
    match listener.accept().await {
        Ok((stream, peer)) => {
            let share = shares.take(peer.ip());
            if share.is_none() {
                tracing::debug!(%peer, "too many HTTP connections of one host: closed");
            }
            Some((stream, peer, (permit, share?)))
        }
        Err(error) => {
            tracing::warn!(%error, "cannot accept an HTTP connection");
            tokio::time::sleep(ACCEPT_PAUSE).await;
            None
        }
    }
}

async fn connection(
    stream: TcpStream,
    peer: SocketAddr,
    (tls, router): (Option<Arc<Tls>>, Router),
    ended: watch::Receiver<bool>,
) {
    let Some(tls) = tls else { return exchange(stream, peer, router, ended).await };
    let acceptor = TlsAcceptor::from(tls.latest().await);
    match tokio::time::timeout(HANDSHAKE_WITHIN, acceptor.accept(stream)).await {
        Ok(Ok(stream)) => exchange(stream, peer, router, ended).await,
        Ok(Err(error)) => tracing::debug!(%error, %peer, "no TLS on an HTTP connection"),
        Err(_) => tracing::debug!(%peer, "a TLS handshake was begun and not gone on with"),
    }
}

async fn exchange(
    stream: impl AsyncRead + AsyncWrite + Unpin,
    peer: SocketAddr,
    router: Router,
    mut ended: watch::Receiver<bool>,
) {
    let draining = Draining(ended.clone());
    let service = service_fn(move |mut request: hyper::Request<Incoming>| {
        request.extensions_mut().insert(ConnectInfo(peer));
        request.extensions_mut().insert(draining.clone());
        let router = router.clone();
        async move { Ok::<_, Infallible>(super::unread::respond(router, request).await) }
    });
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(HEAD_WITHIN);
    let mut connection = std::pin::pin!(http.serve_connection(TokioIo::new(stream), service));
    let end = tokio::select! {
        end = &mut connection => Some(end),
        _ = ended.wait_for(|ended| *ended) => None,
    };
    let end = match end {
        Some(end) => end,
        None => {
            connection.as_mut().graceful_shutdown();
            connection.await
        }
    };
    if let Err(error) = end {
        tracing::debug!(%error, %peer, "an HTTP connection broke");
    }
}
