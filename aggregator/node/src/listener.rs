//! Accepts sensors' connections over QUIC, and over TCP on the same port, and passes them to
//! `ingest`.
//!
//! [`bind`] opens the QUIC endpoint, and [`accept`] serves both transports. Connections and
//! concurrent handshakes are limited, so that a reconnecting fleet cannot exhaust the node.
//! `handshake_limit.rs` has the handshake limiter, and `tcp.rs` the TCP listener.

use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use quinn::crypto::rustls::{HandshakeData, QuicServerConfig};
use quinn::{Endpoint, IdleTimeout, Incoming, ServerConfig, TransportConfig, VarInt};
use wardmesh_common::tls::keeper::Keeper;
use wardmesh_common::tls::{ENROL_ALPN, TlsError};
use wardmesh_common::{clock, link};
use wardmesh_query::system::metrics::{Handshake, Metrics};

use crate::ingest::enrolment::Registrar;
use crate::ingest::session;

mod handshake_limit;
mod tcp;

use handshake_limit::HandshakeLimiter;

/// A QUIC connection that is silent for this long is closed. The sensor may negotiate a shorter
/// timeout. Sensors send a keep-alive every 2 s.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

/// A handshake that takes longer is abandoned.
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);

/// The most open connections on each transport, far more than a fleet needs. On TCP, the process's
/// limit on file descriptors can lower it.
const CONNECTIONS_MAX: usize = 10_000;

/// Once this many QUIC connections are open, including those in a handshake, new clients must first
/// validate their address with a Retry (RFC 9000, section 8.1.2). An attempt from a spoofed address
/// then costs the node only the Retry packet.
const UNVALIDATED_MAX: usize = 64;

/// The most connection attempts that the endpoint buffers before they are accepted.
const INCOMING_MAX: usize = 1_024;

/// The QUIC receive window of one lane in bytes: enough for [`WINDOW`](crate::ingest::WINDOW)
/// batches of the largest size.
const STREAM_WINDOW: u32 = 4 * 1024 * 1024;

/// An error in opening the ingest port.
#[derive(Debug, thiserror::Error)]
pub enum ListenError {
    /// The address cannot be bound.
    #[error("ingest.listen {address}: {cause}; is another process using the port?")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The operating system's error.
        cause: std::io::Error,
    },
    /// The node's TLS identity is unusable for a server.
    #[error("ingest.identity: {0}")]
    Identity(#[from] TlsError),
}

/// Binds the QUIC endpoint. Connections are served once [`accept`] runs.
///
/// # Errors
/// [`ListenError`].
pub fn bind(address: SocketAddr, keeper: &Keeper) -> Result<Endpoint, ListenError> {
    let listening = link::quic::listen(settings(keeper)?, address);
    listening.map_err(|cause| ListenError::Bind { address, cause })
}

/// Builds the endpoint's QUIC configuration from the current TLS identity. If the node has a CA,
/// clients without a certificate may connect, but only to enrol.
///
/// # Errors
/// [`TlsError`] if the identity is unusable for a server.
pub fn settings(keeper: &Keeper) -> Result<ServerConfig, TlsError> {
    let crypto = QuicServerConfig::try_from(tls(keeper)?);
    let crypto = crypto.map_err(|cause| TlsError::Unfit(cause.to_string()))?;
    let mut config = ServerConfig::with_crypto(Arc::new(crypto));
    let mut transport = TransportConfig::default();
    transport
        .max_idle_timeout(IdleTimeout::try_from(IDLE_TIMEOUT).ok())
        .max_concurrent_bidi_streams(VarInt::from_u32(2))
        .max_concurrent_uni_streams(VarInt::from_u32(0))
        .stream_receive_window(VarInt::from_u32(STREAM_WINDOW))
        .receive_window(VarInt::from_u32(2 * STREAM_WINDOW))
        .datagram_receive_buffer_size(None);
    config.transport_config(Arc::new(transport));
    config.max_incoming(INCOMING_MAX);
    Ok(config)
}

fn tls(keeper: &Keeper) -> Result<rustls::ServerConfig, TlsError> {
    keeper.identity().ingest_server(keeper.authority().is_some())
}

/// Serves sensors until the endpoint is closed: over QUIC, and over TCP if the same port number can
/// be bound. Bind the node's other TCP listeners first, since one may be configured with that port.
pub async fn accept(endpoint: Endpoint, registrar: Arc<Registrar>, metrics: Arc<Metrics>) {
    let limiter = Arc::new(HandshakeLimiter::default());
    let _tcp = tcp::listen(&endpoint, &limiter, &registrar, &metrics).await;
    while let Some(incoming) = endpoint.accept().await {
        if endpoint.open_connections() >= CONNECTIONS_MAX {
            metrics.shook_hands(Handshake::Refused);
            incoming.refuse();
            continue;
        }
        let crowded = endpoint.open_connections() >= UNVALIDATED_MAX;
        if crowded && !incoming.remote_address_validated() {
            // `retry` fails only for an address that is already validated, which this one is not.
            let _ = incoming.retry();
            metrics.shook_hands(Handshake::Retried);
            continue;
        }
        let limiter = Arc::clone(&limiter);
        let registrar = Arc::clone(&registrar);
        tokio::spawn(handshake(incoming, limiter, registrar, Arc::clone(&metrics)));
    }
}

async fn handshake(
    incoming: Incoming,
    limiter: Arc<HandshakeLimiter>,
    registrar: Arc<Registrar>,
    metrics: Arc<Metrics>,
) {
    let remote = incoming.remote_address();
    let Some(slot) = limiter.enter(remote.ip()).await else {
        metrics.shook_hands(Handshake::Postponed);
        return incoming.ignore();
    };
    let connecting = match incoming.accept() {
        Ok(connecting) => connecting,
        Err(cause) => {
            metrics.shook_hands(Handshake::Failed);
            return tracing::debug!(%remote, %cause, "handshake refused");
        }
    };
    let Some(connection) = complete(limiter.pass(slot, connecting), remote, &metrics).await else {
        return;
    };
    match asks_for_a_certificate(&connection) {
        true => registrar.serve(connection).await,
        false => session::serve(registrar.ingest(), Arc::new(connection)).await,
    }
}

/// Waits for a handshake and counts its outcome in the metrics. Returns `None` if it fails or
/// exceeds [`HANDSHAKE_TIMEOUT`].
async fn complete<T>(
    handshake: impl Future<Output = Result<T, impl std::error::Error + 'static>>,
    remote: SocketAddr,
    metrics: &Metrics,
) -> Option<T> {
    match tokio::time::timeout(HANDSHAKE_TIMEOUT, handshake).await {
        Ok(Ok(connection)) => {
            metrics.shook_hands(Handshake::Completed);
            return Some(connection);
        }
        Ok(Err(cause)) => {
            metrics.shook_hands(Handshake::Failed);
            if refuses_our_dates(&cause) {
                metrics.dates_refused_at.store(clock::now().as_nanos(), Ordering::Relaxed);
            }
            tracing::warn!(%remote, %cause, "handshake failed");
        }
        Err(_) => {
            metrics.shook_hands(Handshake::Abandoned);
            tracing::warn!(%remote, "handshake abandoned");
        }
    }
    None
}

/// Whether the peer rejected this node's certificate as expired or not yet valid (RFC 8446, section
/// 6.2).
fn refuses_our_dates(cause: &(dyn std::error::Error + 'static)) -> bool {
    const ALERT: rustls::AlertDescription = rustls::AlertDescription::CertificateExpired;
    if let Some(quinn::ConnectionError::ConnectionClosed(close)) = cause.downcast_ref() {
        return close.error_code == quinn::TransportErrorCode::crypto(ALERT.into());
    }
    let over_tcp =
        cause.downcast_ref::<std::io::Error>().and_then(|error| error.get_ref()?.downcast_ref());
    over_tcp == Some(&rustls::Error::AlertReceived(ALERT))
}

fn asks_for_a_certificate(connection: &quinn::Connection) -> bool {
    let data = connection.handshake_data().and_then(|data| data.downcast::<HandshakeData>().ok());
    data.is_some_and(|data| data.protocol.as_deref() == Some(ENROL_ALPN))
}
