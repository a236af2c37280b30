//! Trusts a server whose certificate is itself among the configured ones, whatever its names, version and flags.
//!
//! Appliances ship self-signed certificates that no path validation accepts. The server must still prove its key.

use std::io::{Read, Write};
use std::sync::Arc;

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{
    CertificateError, ClientConfig, ClientConnection, DigitallySignedStruct, Error,
    SignatureScheme, StreamOwned,
};
use ureq::unversioned::transport::{
    Buffers, ConnectionDetails, Connector, Either, LazyBuffers, NextTimeout, Transport,
    TransportAdapter,
};
use x509_parser::asn1_rs::{Any, FromDer};

#[derive(Debug)]
pub(super) struct Verifier {
    pub(super) pinned: Vec<CertificateDer<'static>>,
    pub(super) others: Arc<WebPkiServerVerifier>,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    /// `None` unless the certificate is pinned. Only the parser of trust anchors reads version 1 certificates.
    fn check(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Option<Result<HandshakeSignatureValid, Error>> {
        let mut anchors = rustls::RootCertStore::empty();
        anchors.add(self.pinned.iter().find(|one| *one == certificate)?.clone()).ok()?;
        let (rest, algorithm) =
            Any::from_der(&anchors.roots.first()?.subject_public_key_info).ok()?;
        let key = Any::from_der(rest).ok()?.1.data.strip_prefix(&[0])?;
        let mut usable = self
            .algorithms
            .mapping
            .iter()
            .filter(|(scheme, _)| *scheme == signed.scheme)
            .flat_map(|(_, all)| *all);
        let is_valid = usable.any(|one| {
            *one.public_key_alg_id() == *algorithm.data
                && one.verify_signature(key, message, signed.signature()).is_ok()
        });
        Some(
            is_valid
                .then(HandshakeSignatureValid::assertion)
                .ok_or(CertificateError::BadSignature.into()),
        )
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        own: &CertificateDer<'_>,
        chain: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        ocsp: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        match self.pinned.iter().any(|one| one == own) {
            true => Ok(ServerCertVerified::assertion()),
            false => self.others.verify_server_cert(own, chain, name, ocsp, now),
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.check(message, own, signed)
            .unwrap_or_else(|| self.others.verify_tls12_signature(message, own, signed))
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        own: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        self.check(message, own, signed)
            .unwrap_or_else(|| self.others.verify_tls13_signature(message, own, signed))
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.others.supported_verify_schemes()
    }
}

/// TLS for ureq, whose own connector takes no verifier.
#[derive(Debug)]
pub(super) struct TlsConnector(pub(super) Result<Arc<ClientConfig>, Error>);

pub(super) struct TlsTransport(LazyBuffers, StreamOwned<ClientConnection, TransportAdapter>);

impl std::fmt::Debug for TlsTransport {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        out.write_str("TlsTransport")
    }
}

impl<In: Transport> Connector<In> for TlsConnector {
    type Out = Either<In, TlsTransport>;

    fn connect(
        &self,
        details: &ConnectionDetails<'_>,
        plain: Option<In>,
    ) -> Result<Option<Self::Out>, ureq::Error> {
        let plain = match plain {
            Some(plain) if details.needs_tls() && !plain.is_tls() => plain,
            other => return Ok(other.map(Either::A)),
        };
        let host = details.uri.host().unwrap_or_default().trim_matches(['[', ']']).to_owned();
        let name = ServerName::try_from(host).map_err(std::io::Error::other)?;
        let mut connection = self
            .0
            .clone()
            .and_then(|config| ClientConnection::new(config, name))
            .map_err(std::io::Error::other)?;
        let mut socket = TransportAdapter::new(plain.boxed(), details.current_time.clone());
        socket.set_timeout(details.timeout);
        connection.complete_io(&mut socket)?;
        let buffers = LazyBuffers::new(
            details.config.input_buffer_size(),
            details.config.output_buffer_size(),
        );
        Ok(Some(Either::B(TlsTransport(buffers, StreamOwned::new(connection, socket)))))
    }
}

impl Transport for TlsTransport {
    fn buffers(&mut self) -> &mut dyn Buffers {
        &mut self.0
    }

    fn transmit_output(&mut self, amount: usize, timeout: NextTimeout) -> Result<(), ureq::Error> {
        self.1.sock.set_timeout(timeout);
        Ok(self.1.write_all(&self.0.output()[..amount])?)
    }

    fn await_input(&mut self, timeout: NextTimeout) -> Result<bool, ureq::Error> {
        self.1.sock.set_timeout(timeout);
        let count = self.1.read(self.0.input_append_buf())?;
        self.0.input_appended(count);
        Ok(count > 0)
    }

    fn is_open(&mut self) -> bool {
        self.1.sock.get_mut().is_open()
    }

    fn is_tls(&self) -> bool {
        true
    }
}
