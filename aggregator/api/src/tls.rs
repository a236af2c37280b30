//! The certificate that the HTTP API shows. Callers are known by a token, not by a certificate.
//!
//! TLS 1.2 is accepted because firewalls and NAC servers fetch feeds with it. rustls has only its ECDHE and AEAD suites.

use std::path::PathBuf;
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};
use tokio_rustls::rustls::version::{TLS12, TLS13};

use crate::access::Reread;

/// The two PEM files of a server's certificate.
#[derive(Clone, Debug, PartialEq, Eq, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct TlsFiles {
    /// The certificate chain, leaf first.
    pub certificate: PathBuf,
    /// The private key (PKCS #8, SEC 1 or PKCS #1).
    pub key: PathBuf,
}

/// How a server speaks TLS.
pub type Tls = Reread<ServerConfig>;

impl TlsFiles {
    /// Reads both; they are read again when they change.
    ///
    /// # Errors
    /// What is wrong with them.
    pub fn load(&self) -> Result<Tls, String> {
        Reread::load(vec![self.certificate.clone(), self.key.clone()], make)
    }
}

fn make(files: &[Vec<u8>]) -> Result<ServerConfig, String> {
    let [certificate, key] = files else { return Err("two files are needed".to_owned()) };
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(certificate).collect();
    let chain = chain.map_err(|cause| format!("no certificate in PEM: {cause}"))?;
    if chain.is_empty() {
        return Err("holds no certificate in PEM".to_owned());
    }
    let key = PrivateKeyDer::from_pem_slice(key);
    let key = key.map_err(|cause| format!("no private key in PEM: {cause}"))?;
    let unfit = |cause| format!("the certificate and its key do not fit each other: {cause}");
    let mut config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_protocol_versions(&[&TLS13, &TLS12])
        .map_err(unfit)?
        .with_no_client_auth()
        .with_single_cert(chain, key)
        .map_err(unfit)?;
    config.alpn_protocols = vec![b"http/1.1".to_vec()];
    Ok(config)
}
