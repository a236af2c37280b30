//! Who speaks: certificates with SPIFFE-style names, and the TLS configurations that demand them.
//!
//! TLS 1.3 only. No resumption and no 0-RTT anywhere: a resumed session skips the check of the
//! client's certificate, so that a revoked sensor would get back in. A server is verified by its
//! chain and by the fixed name of its cluster ([`server_name`]), never by the address that was dialled.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use quinn::crypto::rustls::{QuicClientConfig, QuicServerConfig};
use rustls::client::WantsClientCert;
use rustls::crypto::CryptoProvider;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::server::{ClientCertVerifierBuilder, NoServerSessionStorage, WebPkiClientVerifier};
use rustls::{ClientConfig, ConfigBuilder, RootCertStore, ServerConfig, WantsVerifier};

pub mod authority;
mod issuer;
pub mod keeper;
pub mod key;
mod pinned;
mod principal;
#[cfg(test)]
mod strangers;
pub mod token;
mod witness;

pub use principal::{NotAPrincipal, Principal};
pub use witness::{Distrust, Validity, Witness};

/// ALPN (RFC 7301) of sensors' sessions.
pub const INGEST_ALPN: &[u8] = b"wardmesh-ingest/1";

/// ALPN of those who ask for a certificate.
pub const ENROL_ALPN: &[u8] = b"wardmesh-enrol/1";

/// ALPN of the nodes among each other.
pub const RAFT_ALPN: &[u8] = b"wardmesh-raft/1";

/// The name that every node's certificate carries as a DNS name beside its SPIFFE URI, so that a
/// client checks "a node of my cluster" wherever that node happens to run.
#[must_use]
pub fn server_name(cluster: &str) -> String {
    format!("node.{cluster}.wardmesh.internal")
}

/// Why an identity cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum TlsError {
    /// A file cannot be read as PEM.
    #[error("{path}: {what} expected in PEM: {cause}")]
    File {
        /// The file.
        path: PathBuf,
        /// What should be in it.
        what: &'static str,
        /// Why it is not.
        cause: rustls::pki_types::pem::Error,
    },
    /// There is nothing in the file that was looked for.
    #[error("{path}: holds no {what} in PEM")]
    Empty {
        /// The file.
        path: PathBuf,
        /// What should be in it.
        what: &'static str,
    },
    /// The parts do not fit each other.
    #[error("the certificate, key and authority do not fit each other: {0}")]
    Unfit(String),
}

fn unfit(cause: impl std::fmt::Display) -> TlsError {
    TlsError::Unfit(cause.to_string())
}

/// What one side presents, and whom it trusts.
#[derive(Debug)]
pub struct Identity {
    chain: Vec<CertificateDer<'static>>,
    key: PrivateKeyDer<'static>,
    trusted: Arc<RootCertStore>,
}

impl Clone for Identity {
    fn clone(&self) -> Self {
        Self {
            chain: self.chain.clone(),
            key: self.key.clone_key(),
            trusted: Arc::clone(&self.trusted),
        }
    }
}

/// The three PEM files of an identity.
#[derive(Clone, Debug, PartialEq, Eq, serde::Deserialize, serde::Serialize)]
#[serde(deny_unknown_fields)]
pub struct IdentityFiles {
    /// The certificate chain, leaf first.
    pub certificate: PathBuf,
    /// The private key (PKCS #8, SEC 1 or PKCS #1).
    pub key: PathBuf,
    /// The trusted CAs, one or several.
    pub authority: PathBuf,
}

impl Identity {
    /// Reads the three files.
    ///
    /// # Errors
    /// [`TlsError`], which names the file.
    pub fn load(files: &IdentityFiles) -> Result<Self, TlsError> {
        let chain = certificates(&files.certificate)?;
        Self::new(chain, private_key(&files.key)?, certificates(&files.authority)?)
    }

    /// Puts an identity together from DER.
    ///
    /// # Errors
    /// [`TlsError::Unfit`] where an authority is no certificate.
    pub fn new(
        chain: Vec<CertificateDer<'static>>,
        key: PrivateKeyDer<'static>,
        authorities: Vec<CertificateDer<'static>>,
    ) -> Result<Self, TlsError> {
        let mut trusted = RootCertStore::empty();
        for authority in authorities {
            trusted.add(authority).map_err(unfit)?;
        }
        Ok(Self { chain, key, trusted: Arc::new(trusted) })
    }

    /// Who this identity says it is.
    ///
    /// # Errors
    /// [`NotAPrincipal`] where its leaf has no SPIFFE name of ours.
    pub fn principal(&self) -> Result<Principal, NotAPrincipal> {
        self.chain.first().map_or(Err(NotAPrincipal::NoCertificate), Principal::of)
    }

    /// When this identity's leaf may be used; `None` where it cannot be read.
    #[must_use]
    pub fn validity(&self) -> Option<Validity> {
        self.chain.first().and_then(Validity::of)
    }

    /// A server that demands a client certificate of its authorities.
    ///
    /// # Errors
    /// [`TlsError::Unfit`].
    pub fn server(&self, alpn: &[u8]) -> Result<QuicServerConfig, TlsError> {
        self.serve(&[alpn], self.clients())
    }

    /// The server of the ingest port, for either transport. If it `enrols`, clients without a
    /// certificate complete the handshake, and the caller must restrict them to enrolment.
    ///
    /// # Errors
    /// [`TlsError::Unfit`].
    pub fn ingest_server(&self, enrols: bool) -> Result<ServerConfig, TlsError> {
        match enrols {
            true => {
                self.sessions(&[INGEST_ALPN, ENROL_ALPN], self.clients().allow_unauthenticated())
            }
            false => self.sessions(&[INGEST_ALPN], self.clients()),
        }
    }

    /// Who judges the certificates of clients.
    fn clients(&self) -> ClientCertVerifierBuilder {
        WebPkiClientVerifier::builder_with_provider(Arc::clone(&self.trusted), provider())
    }

    fn serve(
        &self,
        alpns: &[&[u8]],
        clients: ClientCertVerifierBuilder,
    ) -> Result<QuicServerConfig, TlsError> {
        QuicServerConfig::try_from(self.sessions(alpns, clients)?).map_err(unfit)
    }

    /// What a server allows. Nobody comes back by a ticket: who is revoked has to show a certificate, and is refused.
    fn sessions(
        &self,
        alpns: &[&[u8]],
        clients: ClientCertVerifierBuilder,
    ) -> Result<ServerConfig, TlsError> {
        let mut config = ServerConfig::builder_with_provider(provider())
            .with_protocol_versions(&[&rustls::version::TLS13])
            .map_err(unfit)?
            .with_client_cert_verifier(clients.build().map_err(unfit)?)
            .with_single_cert(self.chain.clone(), self.key.clone_key())
            .map_err(unfit)?;
        config.alpn_protocols = alpns.iter().map(|alpn| alpn.to_vec()).collect();
        config.session_storage = Arc::new(NoServerSessionStorage {});
        config.send_tls13_tickets = 0;
        config.max_early_data_size = 0;
        Ok(config)
    }

    /// A client that presents its certificate and accepts servers of its authorities.
    ///
    /// # Errors
    /// [`TlsError::Unfit`].
    pub fn client(&self, alpn: &[u8]) -> Result<QuicClientConfig, TlsError> {
        self.tls_client(alpn)?.try_into().map_err(unfit)
    }

    /// Like [`client`](Self::client), for either transport.
    ///
    /// # Errors
    /// [`TlsError::Unfit`].
    pub fn tls_client(&self, alpn: &[u8]) -> Result<ClientConfig, TlsError> {
        self.dial(alpn, |config| config.with_root_certificates(Arc::clone(&self.trusted)))
    }

    /// The same, and what will tell of the server's certificate, also where that is not accepted.
    ///
    /// # Errors
    /// [`TlsError::Unfit`].
    pub fn watching_client(
        &self,
        alpn: &[u8],
    ) -> Result<(QuicClientConfig, Arc<Witness>), TlsError> {
        let (config, witness) = self.watching_tls_client(alpn)?;
        Ok((config.try_into().map_err(unfit)?, witness))
    }

    /// Like [`watching_client`](Self::watching_client), for either transport.
    ///
    /// # Errors
    /// [`TlsError::Unfit`].
    pub fn watching_tls_client(
        &self,
        alpn: &[u8],
    ) -> Result<(ClientConfig, Arc<Witness>), TlsError> {
        let witness = Arc::new(Witness::new(&self.trusted)?);
        let judge = Arc::clone(&witness);
        let config =
            self.dial(alpn, |config| config.dangerous().with_custom_certificate_verifier(judge))?;
        Ok((config, witness))
    }

    fn dial(
        &self,
        alpn: &[u8],
        judged: impl FnOnce(
            ConfigBuilder<ClientConfig, WantsVerifier>,
        ) -> ConfigBuilder<ClientConfig, WantsClientCert>,
    ) -> Result<ClientConfig, TlsError> {
        let config =
            judged(client()?).with_client_auth_cert(self.chain.clone(), self.key.clone_key());
        Ok(finished(config.map_err(unfit)?, alpn))
    }
}

/// A client that has no certificate, and accepts the nodes of whatever cluster has an authority of one of
/// these fingerprints.
///
/// # Errors
/// [`TlsError::Unfit`].
pub fn stranger(alpn: &[u8], pins: Vec<key::Fingerprint>) -> Result<QuicClientConfig, TlsError> {
    pinned_client(alpn, pins)?.try_into().map_err(unfit)
}

/// Like [`stranger`], for either transport.
///
/// # Errors
/// [`TlsError::Unfit`].
pub fn pinned_client(alpn: &[u8], pins: Vec<key::Fingerprint>) -> Result<ClientConfig, TlsError> {
    let judge = Arc::new(Witness::pinned(pins));
    let config = client()?.dangerous().with_custom_certificate_verifier(judge);
    Ok(finished(config.with_no_client_auth(), alpn))
}

fn provider() -> Arc<CryptoProvider> {
    Arc::new(rustls::crypto::aws_lc_rs::default_provider())
}

fn client() -> Result<ConfigBuilder<ClientConfig, WantsVerifier>, TlsError> {
    let config = ClientConfig::builder_with_provider(provider());
    config.with_protocol_versions(&[&rustls::version::TLS13]).map_err(unfit)
}

fn finished(mut config: ClientConfig, alpn: &[u8]) -> ClientConfig {
    config.alpn_protocols = vec![alpn.to_vec()];
    config.resumption = rustls::client::Resumption::disabled();
    config.enable_early_data = false;
    config
}

/// Who is at the other end of a connection: the name in its certificate, which the handshake checked.
///
/// # Errors
/// [`NotAPrincipal`] where it presented none, or one without a name of ours.
pub fn peer(connection: &quinn::Connection) -> Result<Principal, NotAPrincipal> {
    leaf(connection).map_or(Err(NotAPrincipal::NoCertificate), |leaf| Principal::of(&leaf))
}

/// The key at the other end of a connection, by its fingerprint; `None` where it has no certificate.
#[must_use]
pub(crate) fn peer_key(connection: &quinn::Connection) -> Option<key::Fingerprint> {
    key::fingerprint(&leaf(connection)?)
}

fn leaf(connection: &quinn::Connection) -> Option<CertificateDer<'static>> {
    let chain = connection.peer_identity()?.downcast::<Vec<CertificateDer<'static>>>().ok()?;
    chain.into_iter().next()
}

fn private_key(path: &Path) -> Result<PrivateKeyDer<'static>, TlsError> {
    let what = "a private key";
    let file = |cause| TlsError::File { path: path.to_owned(), what, cause };
    PrivateKeyDer::from_pem_file(path).map_err(file)
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>, TlsError> {
    let what = "a certificate";
    let file = |cause| TlsError::File { path: path.to_owned(), what, cause };
    let certificates: Vec<_> = CertificateDer::pem_file_iter(path)
        .map_err(file)?
        .collect::<Result<_, _>>()
        .map_err(file)?;
    if certificates.is_empty() {
        return Err(TlsError::Empty { path: path.to_owned(), what });
    }
    Ok(certificates)
}
