//! Reaches the API through an HTTP `CONNECT` proxy.
//!
//! `HTTPS_PROXY` usually leads to the internet while the cluster is internal, so it is only a fallback,
//! and only for HTTPS, where the proxy cannot read the token.

use std::sync::atomic::{AtomicBool, Ordering};

use ureq::http::Response;
use ureq::{Proxy, ProxyProtocol};
use wardmesh_connectors::outbound::tunnelling;

use super::{Ask, Client, NoAnswer, is_distrusted, why};
use crate::access::Server;

#[derive(Default)]
pub(super) enum Proxying {
    #[default]
    Never,
    /// `WARDMESH_PROXY`.
    Always(Proxy),
    /// `WARDMESH_PROXY` cannot be used.
    Invalid,
    /// The environment's proxy, which is tried first once it has worked.
    Fallback { proxy: Proxy, has_worked: AtomicBool },
}

impl Client {
    pub(crate) fn with_environment_proxy(self) -> Self {
        let is_http = |proxy: &Proxy| proxy.protocol() == ProxyProtocol::Http;
        let fallback = |proxy| Proxying::Fallback { proxy, has_worked: false.into() };
        let proxying = match std::env::var_os("WARDMESH_PROXY") {
            Some(url) if url.is_empty() => Proxying::Never,
            Some(url) => Proxy::new(&url.to_string_lossy())
                .ok()
                .filter(is_http)
                .map_or(Proxying::Invalid, Proxying::Always),
            None => Proxy::try_from_env().filter(is_http).map_or(Proxying::Never, fallback),
        };
        Self { proxying, ..self }
    }

    /// Sends a request directly or through the proxy. The other way is tried only if nothing was sent.
    pub(super) fn route(
        &self,
        server: &Server,
        url: &str,
        ask: &Ask<'_>,
    ) -> Result<Response<ureq::Body>, NoAnswer> {
        let is_exempt =
            || url.parse().is_ok_and(|url| wardmesh_connectors::outbound::is_exempt(&url));
        let (encrypted, remote) = (server.is_encrypted(), !server.is_own_host());
        let (ways, has_worked) = match &self.proxying {
            // A token goes to this host unencrypted without `--plain-token`, and must not leave it.
            Proxying::Always(proxy) if encrypted || remote => (vec![Some(proxy)], None),
            Proxying::Fallback { proxy, has_worked } if encrypted && remote && !is_exempt() => {
                let mut ways = vec![None, Some(proxy)];
                ways.rotate_left(has_worked.load(Ordering::Relaxed).into());
                (ways, Some(has_worked))
            }
            _ => return self.send(url, ask, None),
        };
        let mut failures = Vec::new();
        for proxy in ways {
            let tunnel = proxy.map(|proxy| tunnelling(proxy.clone(), url));
            match self.send(url, ask, tunnel.as_ref()) {
                Err(NoAnswer { cause, unsent: true }) => {
                    let through = proxy
                        .map(|proxy| format!("through proxy {}:{}: ", proxy.host(), proxy.port()));
                    failures.push(through.unwrap_or_default() + &why(&cause));
                    if matches!(&cause, ureq::Error::Io(cause) if is_distrusted(cause)) {
                        break;
                    }
                }
                answer => {
                    has_worked.inspect(|flag| flag.store(proxy.is_some(), Ordering::Relaxed));
                    return answer;
                }
            }
        }
        Err(NoAnswer {
            cause: ureq::Error::Io(std::io::Error::other(failures.join("; "))),
            unsent: true,
        })
    }
}
