//! Accepts sensors over TLS on TCP, through the same handshake limiter and sessions as QUIC.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use quinn::Endpoint;
use rustix::process::{Resource, getrlimit};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, watch};
use tokio::time::timeout;
use wardmesh_common::link::Connection;
use wardmesh_common::link::tcp::TcpLink;
use wardmesh_common::quota::{Share, Shares};
use wardmesh_common::tls::ENROL_ALPN;
use wardmesh_query::system::metrics::{Handshake, Metrics};

use super::handshake_limit::HandshakeLimiter;
use super::{CONNECTIONS_MAX, HANDSHAKE_TIMEOUT, complete, tls};
use crate::ingest::enrolment::Registrar;
use crate::ingest::session;

/// The most connections of one host that have not presented a certificate. Each holds a file
/// descriptor.
const ANONYMOUS_PER_HOST_MAX: usize = 128;

/// TCP connections may use the process's limit on file descriptors divided by this number. Storage
/// needs the rest.
const DESCRIPTOR_SHARE: u64 = 4;

/// The pause after a failed `accept`, so that a lasting error does not cause a busy loop.
const ACCEPT_RETRY: Duration = Duration::from_millis(100);

#[derive(Clone)]
struct Acceptor {
    limiter: Arc<HandshakeLimiter>,
    registrar: Arc<Registrar>,
    metrics: Arc<Metrics>,
    stop: watch::Receiver<()>,
}

/// Listens on TCP at the QUIC endpoint's address, or logs a warning if it cannot be bound. Dropping
/// the returned sender closes the port and its connections.
pub(super) async fn listen(
    endpoint: &Endpoint,
    limiter: &Arc<HandshakeLimiter>,
    registrar: &Arc<Registrar>,
    metrics: &Arc<Metrics>,
) -> watch::Sender<()> {
    let (running, stop) = watch::channel(());
    let bound = async { TcpListener::bind(endpoint.local_addr()?).await };
    let (limiter, registrar, metrics) =
        (Arc::clone(limiter), Arc::clone(registrar), Arc::clone(metrics));
    match bound.await {
        Ok(listener) => {
            drop(tokio::spawn(Acceptor { limiter, registrar, metrics, stop }.run(listener)))
        }
        Err(cause) => {
            tracing::warn!(%cause, "cannot bind ingest.listen on TCP: sensors can use QUIC only");
        }
    }
    running
}

impl Acceptor {
    async fn run(mut self, listener: TcpListener) {
        let descriptors = getrlimit(Resource::Nofile).current.unwrap_or(u64::MAX);
        let limit = (descriptors / DESCRIPTOR_SHARE).min(CONNECTIONS_MAX as u64);
        tracing::info!(limit, "accepting sensors over TCP");
        let slots = Arc::new(Semaphore::new(limit as usize));
        let anonymous = Shares::of(ANONYMOUS_PER_HOST_MAX);
        loop {
            let accepted = tokio::select! {
                _ = self.stop.changed() => return,
                accepted = listener.accept() => accepted,
            };
            let (socket, remote) = match accepted {
                Ok(accepted) => accepted,
                Err(cause) => {
                    tracing::warn!(%cause, "cannot accept a TCP connection");
                    tokio::time::sleep(ACCEPT_RETRY).await;
                    continue;
                }
            };
            let slot = Arc::clone(&slots).try_acquire_owned();
            let (Ok(slot), Some(share)) = (slot, anonymous.take(remote.ip())) else {
                self.metrics.shook_hands(Handshake::Refused);
                continue;
            };
            let serving = self.clone().serve(socket, remote, share);
            tokio::spawn(async move {
                serving.await;
                drop(slot);
            });
        }
    }

    async fn serve(mut self, socket: TcpStream, remote: SocketAddr, share: Share) {
        let Some(link) = self.handshake(socket, remote).await.map(Arc::new) else { return };
        let _anonymous = link.key().is_none().then_some(share);
        let serving = async {
            if link.protocol() == ENROL_ALPN {
                return self.registrar.enrol(&*link, remote).await;
            }
            self.metrics.tcp_sessions.inc();
            session::serve(self.registrar.ingest(), Arc::clone(&link) as _).await;
            self.metrics.tcp_sessions.dec();
        };
        let closing = async {
            tokio::select! {
                _ = self.stop.changed() => link.close(0, "draining"),
                () = link.drained() => {}
            }
        };
        tokio::join!(serving, closing);
    }

    async fn handshake(&self, socket: TcpStream, remote: SocketAddr) -> Option<TcpLink> {
        // Do not count a client that sends nothing, such as a load balancer's TCP health check, as
        // a failed handshake.
        let Ok(Ok(1)) = timeout(HANDSHAKE_TIMEOUT, socket.peek(&mut [0])).await else {
            return None;
        };
        let Some(slot) = self.limiter.enter(remote.ip()).await else {
            self.metrics.shook_hands(Handshake::Postponed);
            return None;
        };
        let handshake = async {
            let config = tls(self.registrar.keeper()).map_err(io::Error::other)?;
            TcpLink::serve(socket, Arc::new(config)).await
        };
        complete(self.limiter.pass(slot, Box::pin(handshake)), remote, &self.metrics).await
    }
}
