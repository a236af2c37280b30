//! Tunnels through an HTTP proxy with `CONNECT` (RFC 9110 section 9.3.6).

use std::collections::BTreeMap;
use std::io;
use std::str::FromStr;
use std::task::{Context, Poll, Waker};

use data_encoding::BASE64;
use percent_encoding::percent_decode_str;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::TcpStream;
use wardmesh_common::config::check_address;

/// Maximum size of the proxy's response head, in bytes.
const HEAD_MAX: usize = 16 * 1024;

/// An HTTP proxy. It does not implement `Debug`, because it may hold a password.
#[derive(Clone)]
pub(crate) struct Proxy {
    /// `host:port`.
    pub(crate) address: String,
    /// `user:password`.
    pub(crate) credentials: Option<Vec<u8>>,
    /// Hosts that are reached directly, in the syntax of `NO_PROXY`.
    exceptions: String,
}

impl FromStr for Proxy {
    /// A fixed message that never quotes the URL, which may contain a password.
    type Err = &'static str;

    fn from_str(url: &str) -> Result<Self, Self::Err> {
        let (scheme, rest) = url.split_once("://").unwrap_or(("http", url));
        if !scheme.eq_ignore_ascii_case("http") {
            return Err("only http:// proxies are supported; the tunnel itself is encrypted");
        }
        let (user, host) =
            rest.rsplit_once('@').map_or((None, rest), |(user, host)| (Some(user), host));
        let host = host.trim_end_matches('/');
        let has_port = host.contains(':') && !host.ends_with(']');
        let address = if has_port { host.to_owned() } else { format!("{host}:80") };
        if !is_authority(&address) {
            return Err("expected http://[USER:PASSWORD@]HOST:PORT");
        }
        let decode = |user: &str| {
            let colon = if user.contains(':') { "" } else { ":" };
            percent_decode_str(&format!("{user}{colon}")).collect()
        };
        Ok(Self { address, credentials: user.map(decode), exceptions: String::new() })
    }
}

fn is_authority(address: &str) -> bool {
    check_address(address).is_ok() && address.bytes().all(|byte| byte.is_ascii_graphic())
}

impl Proxy {
    /// The proxy in `https_proxy` or `HTTPS_PROXY`, for all hosts but loopback and those in
    /// `NO_PROXY`. Returns `None` if the variable is unset, empty or invalid.
    pub(crate) fn from_environment(variables: &BTreeMap<String, String>) -> Option<Self> {
        let first = |names: [&str; 2]| {
            names.iter().filter_map(|name| variables.get(*name)).find(|value| !value.is_empty())
        };
        // The variable may be meant for other programs, so an invalid value only causes a warning.
        let proxy = first(["https_proxy", "HTTPS_PROXY"])?.parse::<Self>();
        let proxy =
            proxy.inspect_err(|cause| tracing::warn!(cause, "HTTPS_PROXY is ignored")).ok()?;
        let listed = first(["no_proxy", "NO_PROXY"]).map_or("", String::as_str);
        Some(Self {
            exceptions: format!("localhost,127.0.0.0/8,::1,{listed}").to_lowercase(),
            ..proxy
        })
    }

    /// Whether `host:port` is reached through this proxy.
    pub(super) fn applies_to(&self, target: &str) -> bool {
        let (host, port) = target.rsplit_once(':').unwrap_or_default();
        !wardmesh_common::no_proxy::exempts(
            &self.exceptions,
            host,
            port.parse().unwrap_or_default(),
        )
    }

    /// Opens a tunnel to `host:port`, which the proxy resolves. The caller sets the timeout.
    pub(super) async fn tunnel(&self, target: &str) -> io::Result<TcpStream> {
        let unreachable = |cause| io::Error::other(format!("cannot reach the proxy: {cause}"));
        let mut socket = TcpStream::connect(&self.address).await.map_err(unreachable)?;
        self.request(&mut socket, target).await?;
        Ok(socket)
    }

    async fn request(
        &self,
        socket: &mut (impl AsyncRead + AsyncWrite + Unpin),
        target: &str,
    ) -> io::Result<()> {
        if !is_authority(target) {
            return Err(io::Error::other(format!("{target:?} is not host:port")));
        }
        let header = |secret| format!("Proxy-Authorization: Basic {}\r\n", BASE64.encode(secret));
        let login = self.credentials.as_deref().map(header).unwrap_or_default();
        let request = format!("CONNECT {target} HTTP/1.1\r\nHost: {target}\r\n{login}\r\n");
        socket.write_all(request.as_bytes()).await?;
        let mut status = read_status(socket).await?;
        while (100..200).contains(&status) {
            status = read_status(socket).await?;
        }
        let advice = match status {
            200..300 => return Ok(()),
            401 | 407 if login.is_empty() => {
                "it requires credentials; set uplink.proxy_credentials"
            }
            401 | 407 => "it rejects the credentials, or does not accept Basic authentication",
            400..500 => "its rules must allow CONNECT to this host and port",
            _ => "check that it can resolve and reach the node",
        };
        Err(io::Error::other(format!("the proxy answered {status}: {advice}")))
    }
}

/// Reads a response head and returns its status code. Reads byte by byte, since the bytes after the
/// head belong to the tunnel.
async fn read_status(socket: &mut (impl AsyncRead + Unpin)) -> io::Result<u16> {
    let mut head = Vec::new();
    while !head.ends_with(b"\n\r\n") && !head.ends_with(b"\n\n") {
        if head.len() == HEAD_MAX {
            return Err(io::Error::other(format!(
                "the proxy's response head exceeds {HEAD_MAX} bytes"
            )));
        }
        let closed = |_| io::Error::other("the proxy closed the connection without a response");
        head.push(socket.read_u8().await.map_err(closed)?);
    }
    let head = String::from_utf8_lossy(&head);
    let status =
        head.strip_prefix("HTTP/1.").and_then(|rest| rest.split_whitespace().nth(1)?.parse().ok());
    status.ok_or_else(|| io::Error::other("the proxy's response is not HTTP"))
}

/// The fuzzing entry point. The input is three lines (the proxy's URL, `NO_PROXY` and the target),
/// followed by the proxy's response. Returns whether the tunnel opened.
#[must_use]
pub fn fuzz(input: &[u8]) -> bool {
    let mut parts = input.splitn(4, |byte| *byte == b'\n');
    let mut line = || String::from_utf8_lossy(parts.next().unwrap_or_default()).into_owned();
    let variables = ["HTTPS_PROXY", "NO_PROXY"].map(|name| (name.to_owned(), line()));
    let target = line();
    let proxy = Proxy::from_environment(&variables.into());
    let Some(proxy) = proxy.filter(|proxy| proxy.applies_to(&target)) else { return false };
    let mut socket = tokio::io::join(parts.next().unwrap_or_default(), tokio::io::sink());
    // Reading from memory never waits.
    let request = std::pin::pin!(proxy.request(&mut socket, &target));
    matches!(request.poll(&mut Context::from_waker(Waker::noop())), Poll::Ready(Ok(())))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_are_parsed_or_refused() {
        for (url, address, credentials) in [
            ("http://proxy:3128/", "proxy:3128", None),
            ("proxy", "proxy:80", None),
            ("HTTP://[fd00::1]", "[fd00::1]:80", None),
            ("http://AD%5cuser:p@ss%25@proxy:8080", "proxy:8080", Some(r"AD\user:p@ss%")),
            ("http://user@proxy:1", "proxy:1", Some("user:")),
            ("u:5%z@p:1", "p:1", Some("u:5%z")),
        ] {
            let proxy: Proxy = url.parse().unwrap();
            assert_eq!((&*proxy.address, proxy.credentials), (address, credentials.map(Vec::from)));
        }
        for url in ["", "socks5://p:1", "https://p:1", "p:99999", "p:1/x.pac", "p\n:1"] {
            assert!(url.parse::<Proxy>().is_err(), "{url}");
        }
    }

    #[test]
    fn no_proxy_and_loopback_bypass_the_environments_proxy() {
        let variables = [("HTTPS_PROXY", "p:1"), ("no_proxy", ".Example.org, 10.0.0.0/8,agg:1")];
        let variables = variables.map(|(name, value)| (name.to_owned(), value.to_owned()));
        let proxy = Proxy::from_environment(&variables.into()).unwrap();
        for direct in ["a.example.org:1", "example.org:1", "10.1.2.3:1", "agg:1", "[::1]:1"] {
            assert!(!proxy.applies_to(direct), "{direct}");
        }
        for tunnelled in ["notexample.org:1", "192.0.2.1:1", "agg:2"] {
            assert!(proxy.applies_to(tunnelled), "{tunnelled}");
        }
    }

    #[tokio::test]
    async fn responses_open_the_tunnel_or_are_explained() {
        let proxy: Proxy = "user:secret@p:1".parse().unwrap();
        for (response, expected) in [
            ("HTTP/1.0 200 OK\r\nVia: p\r\n\r\ntunnel", "tunnel"),
            ("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204\n\ntunnel", "tunnel"),
            ("HTTP/1.1 407 No\r\n\r\n", "the proxy answered 407: it rejects the credentials"),
            ("HTTP/1.1 403 No\r\n\r\n", "the proxy answered 403: its rules must allow CONNECT"),
            ("HTTP/1.1 200", "the proxy closed"),
            ("SSH-2.0\r\n\r\n", "the proxy's response is not HTTP"),
            (&"x".repeat(HEAD_MAX + 1), "the proxy's response head exceeds"),
        ] {
            let mut socket = tokio::io::join(response.as_bytes(), Vec::new());
            let outcome = proxy.request(&mut socket, "agg:4433").await;
            let (unread, sent) = socket.into_inner();
            let outcome = outcome
                .map_or_else(|cause| cause.to_string(), |()| unread.escape_ascii().to_string());
            assert!(outcome.starts_with(expected), "{outcome}");
            let request = b"CONNECT agg:4433 HTTP/1.1\r\nHost: agg:4433\r\n\
                Proxy-Authorization: Basic dXNlcjpzZWNyZXQ=\r\n\r\n";
            assert_eq!(sent, request);
        }
    }
}
