//! Connects to a node over QUIC or TCP. If both are allowed, they are raced as in RFC 8305, and one
//! has a head start.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;
use std::{fmt, io};

use quinn::crypto::rustls::QuicClientConfig;
use quinn::{IdleTimeout, VarInt};
use serde::{Deserialize, Serialize};
use tokio::net::TcpStream;
use tokio::time::timeout;
use wardmesh_common::link::Connection;
use wardmesh_common::link::quic::Dialled;
use wardmesh_common::link::tcp::TcpLink;

use super::dial::{endpoint, resolve};
use super::proxy::Proxy;

/// Idle time after which a QUIC connection is dropped, because a node that loses power sends no
/// close. A false alarm loses no data, since the spool keeps unacknowledged batches.
const IDLE_TIMEOUT: Duration = Duration::from_secs(6);

/// QUIC keep-alive interval: a third of the idle timeout, to tolerate loss. Also keeps NAT bindings
/// open.
const KEEP_ALIVE: Duration = Duration::from_secs(2);

/// QUIC receive window in bytes. A small one suffices, because receipts are small.
const RECEIVE_WINDOW: u32 = 256 * 1024;

/// Maximum head start of the preferred transport: long enough for QUIC to retransmit a lost first
/// packet.
const HEAD_START_MAX: Duration = Duration::from_millis(1_500);

/// The setting `uplink.transport`: the transports that the sensor may use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Transport {
    #[default]
    Auto,
    Quic,
    Tcp,
}

/// The transports that a sensor may use, and the proxy for TCP.
#[derive(Clone, Default)]
pub(crate) struct Route {
    pub(crate) transport: Transport,
    pub(crate) proxy: Option<Proxy>,
}

impl fmt::Debug for Route {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(
            f,
            "Route({:?}, {:?})",
            self.transport,
            self.proxy.as_ref().map(|proxy| &proxy.address)
        )
    }
}

/// One attempt to reach a node.
pub(crate) struct Attempt<'a> {
    /// `host:port`.
    pub(crate) address: &'a str,
    /// Index of the resolved address to try first, modulo the number of addresses. QUIC tries only
    /// that address.
    pub(crate) rotation: usize,
    pub(crate) tls: Arc<rustls::ClientConfig>,
    pub(crate) server_name: String,
    /// Connect timeout, applied to each transport separately.
    pub(crate) timeout: Duration,
}

/// A connection, or the reason for each transport's failure.
type Connected = Result<Arc<dyn Connection>, String>;

impl Route {
    /// Connects over an allowed transport. QUIC has the head start unless `tcp_first` is set.
    pub(crate) async fn connect(&self, attempt: &Attempt<'_>, tcp_first: bool) -> Connected {
        let quic = Box::pin(quic(attempt));
        let tcp = Box::pin(async {
            match self.tcp(attempt).await {
                Ok(link) => Ok(Arc::new(link) as Arc<dyn Connection>),
                Err(cause) => Err(format!("{}: {cause}", self.describe_tcp(attempt.address))),
            }
        });
        let head_start = HEAD_START_MAX.min(attempt.timeout / 2);
        match self.transport {
            Transport::Quic => quic.await,
            Transport::Tcp => tcp.await,
            Transport::Auto if tcp_first => race(tcp, quic, head_start).await,
            Transport::Auto => race(quic, tcp, head_start).await,
        }
    }

    /// Names the TCP route to `address` for messages: `TCP`, or `TCP through proxy HOST:PORT`.
    pub(crate) fn describe_tcp(&self, address: &str) -> String {
        let through = |proxy: &Proxy| format!("TCP through proxy {}", proxy.address);
        self.proxy_for(address).map_or_else(|| "TCP".to_owned(), through)
    }

    fn proxy_for(&self, address: &str) -> Option<&Proxy> {
        self.proxy.as_ref().filter(|proxy| proxy.applies_to(address))
    }

    pub(super) async fn tcp(&self, attempt: &Attempt<'_>) -> io::Result<TcpLink> {
        let connecting = async {
            let socket = match self.proxy_for(attempt.address) {
                Some(proxy) => proxy.tunnel(attempt.address).await?,
                None => TcpStream::connect(&*targets(attempt).await?).await?,
            };
            TcpLink::connect(socket, Arc::clone(&attempt.tls), &attempt.server_name).await
        };
        let silent = |_| io::Error::other("no answer: is TCP to this port let through?");
        timeout(attempt.timeout, connecting).await.map_err(silent)?
    }
}

async fn targets(attempt: &Attempt<'_>) -> io::Result<Vec<SocketAddr>> {
    let mut found = resolve(attempt.address).await.map_err(io::Error::other)?;
    let first = attempt.rotation % found.len().max(1);
    found.rotate_left(first);
    Ok(found)
}

pub(super) async fn quic(attempt: &Attempt<'_>) -> Connected {
    let failed = |cause: &dyn fmt::Display| format!("QUIC: {cause}");
    let targets = targets(attempt).await.map_err(|cause| failed(&cause))?;
    let target = *targets.first().ok_or_else(|| failed(&"the name has no address"))?;
    let endpoint = endpoint(target).map_err(|cause| failed(&cause))?;
    let tls =
        QuicClientConfig::try_from(Arc::clone(&attempt.tls)).map_err(|cause| failed(&cause))?;
    let mut transport = quinn::TransportConfig::default();
    transport
        .keep_alive_interval(Some(KEEP_ALIVE))
        .max_idle_timeout(IdleTimeout::try_from(IDLE_TIMEOUT).ok())
        .receive_window(VarInt::from_u32(RECEIVE_WINDOW))
        .max_concurrent_bidi_streams(VarInt::from_u32(0))
        .max_concurrent_uni_streams(VarInt::from_u32(0));
    let mut config = quinn::ClientConfig::new(Arc::new(tls));
    config.transport_config(Arc::new(transport));
    let connecting = endpoint
        .connect_with(config, target, &attempt.server_name)
        .map_err(|cause| failed(&cause))?;
    match timeout(attempt.timeout, connecting).await {
        Ok(Ok(connection)) => Ok(Arc::new(Dialled { endpoint, connection })),
        Err(_) | Ok(Err(quinn::ConnectionError::TimedOut)) => {
            Err(failed(&"no answer: is UDP to this port let through?"))
        }
        Ok(Err(cause)) => Err(failed(&cause)),
    }
}

/// Returns the first successful result, or both errors. `second` starts when `first` has failed or
/// has used its head start.
async fn race<T>(
    mut first: impl Future<Output = Result<T, String>> + Unpin,
    mut second: impl Future<Output = Result<T, String>> + Unpin,
    head_start: Duration,
) -> Result<T, String> {
    let delayed = async {
        tokio::time::sleep(head_start).await;
        (&mut second).await
    };
    tokio::select! {
        biased;
        outcome = &mut first => match outcome {
            Err(one) => second.await.map_err(|other| format!("{one}; {other}")),
            connected => connected,
        },
        outcome = delayed => match outcome {
            Err(other) => first.await.map_err(|one| format!("{one}; {other}")),
            connected => connected,
        },
    }
}

#[cfg(test)]
mod tests {
    use std::future::{pending, ready};

    use super::*;

    #[tokio::test]
    async fn the_second_transport_covers_failure_and_silence() {
        let (now, never) = (Duration::ZERO, Duration::from_hours(1));
        let fails = |cause: &str| ready(Err::<u8, _>(cause.to_owned()));
        assert_eq!(race(ready(Ok(1)), ready(Ok(2)), now).await, Ok(1));
        assert_eq!(race(pending(), ready(Ok(2)), now).await, Ok(2));
        assert_eq!(race(fails("a"), ready(Ok(2)), never).await, Ok(2));
        assert_eq!(race(fails("a"), fails("b"), never).await, Err("a; b".to_owned()));
        let slow = Box::pin(async {
            tokio::time::sleep(Duration::from_millis(20)).await;
            Ok(1)
        });
        assert_eq!(race(slow, fails("b"), now).await, Ok(1));
    }
}
