//! Connections over TLS: nothing else is answered, and a renewed certificate is shown without a restart.

use std::path::Path;
use std::sync::Arc;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::crypto::aws_lc_rs;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{ClientConfig, RootCertStore, SupportedProtocolVersion};

use super::fake::fake;
use crate::tls::TlsFiles;

/// Writes a new certificate; the client that accepts it alone.
fn renew(files: &TlsFiles, version: &'static SupportedProtocolVersion) -> TlsConnector {
    let signed = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    std::fs::write(&files.certificate, signed.cert.pem()).unwrap();
    std::fs::write(&files.key, signed.signing_key.serialize_pem()).unwrap();
    trusting(signed.cert.der(), version)
}

fn trusting(
    certificate: &CertificateDer<'static>,
    version: &'static SupportedProtocolVersion,
) -> TlsConnector {
    let mut roots = RootCertStore::empty();
    roots.add(certificate.clone()).unwrap();
    let provider = Arc::new(aws_lc_rs::default_provider());
    let config = ClientConfig::builder_with_provider(provider);
    let config = config.with_protocol_versions(&[version]).unwrap();
    TlsConnector::from(Arc::new(config.with_root_certificates(roots).with_no_client_auth()))
}

/// What a server answers; nothing where it was not spoken to.
async fn ask(port: u16, client: &TlsConnector) -> Option<String> {
    let stream = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
    let mut stream = client.connect("localhost".try_into().unwrap(), stream).await.ok()?;
    let request = b"GET /livez HTTP/1.1\r\nhost: localhost\r\nconnection: close\r\n\r\n";
    stream.write_all(request).await.ok()?;
    let mut text = String::new();
    stream.read_to_string(&mut text).await.ok()?;
    Some(text)
}

fn files(folder: &Path) -> TlsFiles {
    TlsFiles { certificate: folder.join("tls.crt"), key: folder.join("tls.key") }
}

/// Skips the seconds after which the files are read again.
async fn next_look() {
    tokio::time::pause();
    tokio::time::advance(std::time::Duration::from_secs(5)).await;
    tokio::time::resume();
}

/// Security checklist C9.
#[tokio::test]
async fn tls_1_2_and_1_3_are_answered_and_a_new_certificate_is_shown_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let files = files(folder.path());
    let old = renew(&files, &TLS13);
    let tls = Arc::new(files.load().unwrap());
    let listener = TcpListener::bind(("127.0.0.1", 0)).await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let router = crate::http::router(Arc::new(fake()));
    let served = crate::http::serve(listener, Some(tls), router, std::future::pending());
    let served = tokio::spawn(served);
    assert!(ask(port, &old).await.unwrap().starts_with("HTTP/1.1 200"));

    let mut plain = TcpStream::connect(("127.0.0.1", port)).await.unwrap();
    plain.write_all(b"GET /livez HTTP/1.1\r\nhost: localhost\r\n\r\n").await.unwrap();
    let mut answer = Vec::new();
    let _ = plain.read_to_end(&mut answer).await;
    assert!(!answer.starts_with(b"HTTP"), "{answer:?}");

    let new = renew(&files, &TLS13);
    next_look().await;
    assert!(ask(port, &new).await.is_some());
    assert!(ask(port, &old).await.is_none(), "the old certificate is gone");
    std::fs::write(&files.key, "no key").unwrap();
    next_look().await;
    assert!(ask(port, &new).await.is_some(), "what cannot be read is not taken");
    let older_client = renew(&files, &TLS12);
    next_look().await;
    assert!(ask(port, &older_client).await.is_some(), "a firewall's client");
    served.abort();
}
