//! Connections to other systems: trusted certificate authorities, admitted addresses, proxies and timeouts. All clients block.

use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use rustls::crypto::aws_lc_rs::default_provider;
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use ureq::unversioned::transport::{ConnectProxyConnector, Connector, TcpConnector};
use url::{Host, Url};

use self::destinations::{Checked, Destinations};

pub(crate) mod destinations;
mod pinned;
mod tunnel;

pub use tunnel::tunnelling;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);

/// The operating system's authorities, or those that `SSL_CERT_FILE` and `SSL_CERT_DIR` name.
static SYSTEM: LazyLock<Vec<CertificateDer<'static>>> = LazyLock::new(|| {
    let found = rustls_native_certs::load_native_certs();
    for cause in &found.errors {
        tracing::warn!(%cause, "cannot load some of the system's certificate authorities");
    }
    found.certs
});

/// The certificate authorities and addresses that a connection accepts. The default is the system's, and any.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Trust {
    extra: Vec<CertificateDer<'static>>,
    pub(crate) destinations: Destinations,
}

impl Trust {
    /// The system's authorities and those in a PEM file.
    ///
    /// # Errors
    /// If the file is unreadable or holds no certificate.
    pub fn load(ca_file: Option<&Path>) -> Result<Self, String> {
        let Some(path) = ca_file else { return Ok(Self::default()) };
        let pem = std::fs::read(path).map_err(|cause| cause.to_string());
        pem.and_then(|pem| Self::from_pem(&pem))
            .map_err(|cause| format!("cannot use the CA file {}: {cause}", path.display()))
    }

    /// The system's authorities and those in PEM text.
    ///
    /// # Errors
    /// If the text holds no valid certificate. The message quotes none of it.
    pub fn from_pem(pem: &[u8]) -> Result<Self, String> {
        let is_valid =
            |one: &CertificateDer<'_>| rustls::RootCertStore::empty().add(one.clone()).is_ok();
        match CertificateDer::pem_slice_iter(pem).collect::<Result<Vec<_>, _>>() {
            Ok(extra) if !extra.is_empty() && extra.iter().all(is_valid) => {
                Ok(Self { extra, ..Self::default() })
            }
            _ => Err("expected one or more PEM certificates".to_owned()),
        }
    }

    /// The authorities beyond the system's.
    pub fn extra(&self) -> &[CertificateDer<'static>] {
        &self.extra
    }

    /// A TLS 1.2 and 1.3 client.
    ///
    /// # Errors
    /// If the cryptography library supports neither version.
    pub fn tls(&self) -> Result<Arc<rustls::ClientConfig>, rustls::Error> {
        let mut roots = rustls::RootCertStore::empty();
        roots.add_parsable_certificates(SYSTEM.iter().chain(&self.extra).cloned());
        let builder = rustls::ClientConfig::builder_with_provider(Arc::new(default_provider()));
        let builder = builder.with_safe_default_protocol_versions()?;
        if self.extra.is_empty() {
            return Ok(Arc::new(builder.with_root_certificates(roots).with_no_client_auth()));
        }
        let others = rustls::client::WebPkiServerVerifier::builder_with_provider(
            Arc::new(roots),
            Arc::new(default_provider()),
        )
        .build();
        let verifier = pinned::Verifier {
            pinned: self.extra.clone(),
            others: others.map_err(|cause| rustls::Error::General(cause.to_string()))?,
            algorithms: default_provider().signature_verification_algorithms,
        };
        Ok(Arc::new(
            builder
                .dangerous()
                .with_custom_certificate_verifier(Arc::new(verifier))
                .with_no_client_auth(),
        ))
    }

    /// An HTTP client for the host of `url`, with a timeout for each request.
    ///
    /// It follows no redirect, and returns every status as a response. It uses the proxy of `ALL_PROXY`,
    /// `HTTPS_PROXY` or `HTTP_PROXY`, except for loopback and the hosts in `NO_PROXY`.
    #[must_use]
    pub fn agent(&self, url: &Url, timeout: Duration) -> ureq::Agent {
        let config = ureq::Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .max_redirects_will_error(false)
            .proxy(proxy_for(url))
            .timeout_connect(Some(CONNECT_TIMEOUT.min(timeout)))
            .timeout_global(Some(timeout))
            .user_agent(concat!("wardmesh/", env!("CARGO_PKG_VERSION")));
        let connector =
            ().chain(ConnectProxyConnector::default())
                .chain(TcpConnector::default())
                .chain(pinned::TlsConnector(self.tls()));
        let resolver = Checked { destinations: self.destinations.clone(), host: host_of(url) };
        ureq::Agent::with_parts(config.build(), connector, resolver)
    }
}

/// A URL's host, without the brackets of an IPv6 address.
pub(crate) fn host_of(url: &Url) -> String {
    url.host_str().unwrap_or_default().trim_matches(['[', ']']).to_owned()
}

/// Removes `user:password` from a URL, and decodes it.
pub(crate) fn take_login(url: &mut Url) -> Option<Vec<u8>> {
    let login = url
        .authority()
        .contains('@')
        .then(|| format!("{}:{}", url.username(), url.password().unwrap_or_default()))?;
    url.set_password(None).and_then(|()| url.set_username("")).ok()?;
    Some(percent_encoding::percent_decode_str(&login).collect())
}

/// The environment's proxy, unless the host is loopback or `NO_PROXY` exempts it.
pub fn proxy_for(url: &Url) -> Option<ureq::Proxy> {
    let proxy = ureq::Proxy::try_from_env().filter(|_| !is_loopback(url) && !is_exempt(url))?;
    Some(tunnelling(proxy, url.as_str()))
}

/// Whether `NO_PROXY` names a URL's host.
pub fn is_exempt(url: &Url) -> bool {
    let list = ["no_proxy", "NO_PROXY"]
        .into_iter()
        .filter_map(|name| std::env::var_os(name)?.into_string().ok())
        .find(|list| !list.is_empty());
    let (host, port) =
        (url.host_str().unwrap_or_default(), url.port_or_known_default().unwrap_or_default());
    list.is_some_and(|list| wardmesh_common::no_proxy::exempts(&list, host, port))
}

/// Whether a URL of any scheme names this host.
#[must_use]
pub fn is_loopback(url: &Url) -> bool {
    match url.host_str().map(Host::parse) {
        Some(Ok(Host::Domain(name))) => name == "localhost",
        Some(Ok(Host::Ipv4(ip))) => ip.is_loopback(),
        Some(Ok(Host::Ipv6(ip))) => ip.to_canonical().is_loopback(),
        _ => false,
    }
}

/// Fails if a secret for this URL would travel in clear to another machine.
pub(crate) fn check_encrypted(url: &Url) -> Result<(), String> {
    match url.scheme() == "http" && !is_loopback(url) {
        true => Err(format!("no secret is sent in clear to {}: use https://", host_of(url))),
        false => Ok(()),
    }
}

/// An error without the URL, a secret or the server's text.
pub(crate) fn describe(cause: ureq::Error) -> String {
    match cause {
        ureq::Error::Io(cause) => with_advice(&cause),
        ureq::Error::BadUri(_) | ureq::Error::Http(_) => {
            "the URL or the secret is not valid in HTTP".to_owned()
        }
        ureq::Error::Timeout(_) => "no answer came within the timeout".to_owned(),
        ureq::Error::Protocol(_) => "the response is not valid HTTP".to_owned(),
        other => other.to_string(),
    }
}

/// The pause that a response asks for, in seconds or until a date.
pub(crate) fn retry_after(headers: &ureq::http::HeaderMap) -> Duration {
    let pause = |text: &str| {
        let until =
            || httpdate::parse_http_date(text).ok()?.duration_since(std::time::UNIX_EPOCH).ok();
        let now = Duration::from_millis(wardmesh_common::clock::now().as_millis());
        text.parse().map(Duration::from_secs).ok().or_else(|| Some(until()?.saturating_sub(now)))
    };
    headers.get("retry-after").and_then(|value| pause(value.to_str().ok()?)).unwrap_or_default()
}

/// An error's text, and what to do if it is about the server's certificate.
pub(crate) fn with_advice(cause: &dyn std::fmt::Display) -> String {
    let text = cause.to_string();
    let advice = "; give its CA, or the server's own certificate, in --receiver-ca or --source-ca";
    if text.contains("invalid peer certificate") { text + advice } else { text }
}
