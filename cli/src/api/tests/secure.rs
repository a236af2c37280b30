//! The client against a node's own HTTPS, and where it must not send what is secret.

#![allow(clippy::unwrap_used, clippy::panic)]

use std::sync::Arc;

use wardmesh_api::http;
use wardmesh_api::tls::TlsFiles;
use wardmesh_common::space::{Limits, Space};

use super::*;
use crate::failure::Exit;

/// Serves a node that waits for room, over TLS, until the test ends; its port.
fn serve(folder: &std::path::Path) -> u16 {
    let signed = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    let files = TlsFiles { certificate: folder.join("tls.crt"), key: folder.join("tls.key") };
    std::fs::write(&files.certificate, signed.cert.pem()).unwrap();
    std::fs::write(&files.key, signed.signing_key.serialize_pem()).unwrap();
    let tls = Arc::new(files.load().unwrap());
    let space = Space::new(folder.to_owned(), Limits { low: u64::MAX, reserve: u64::MAX });
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    listener.set_nonblocking(true).unwrap();
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async {
            let listener = tokio::net::TcpListener::from_std(listener).unwrap();
            let router = http::waiting_router(Arc::new(space));
            http::serve(listener, Some(tls), router, std::future::pending()).await;
        });
    });
    port
}

fn client(url: &str, token: Option<&str>) -> Client {
    let token = token.map(str::to_owned);
    Client::new(vec![url.parse().unwrap()], token, None, Duration::from_secs(5))
}

/// Security checklist C9.
#[test]
fn a_server_is_asked_over_tls_if_its_authority_is_known() {
    let folder = tempfile::tempdir().unwrap();
    let url = format!("https://localhost:{}", serve(folder.path()));
    let known: Authorities = folder.path().join("tls.crt").to_str().unwrap().parse().unwrap();
    let failure = client(&url, Some("secret")).trusting(&known).get("/x", &[]).unwrap_err();
    assert!(
        matches!(&failure, Failure::Problem(problem) if problem.code == "disk-full"),
        "{failure}"
    );
    let other = rcgen::generate_simple_self_signed(vec!["localhost".to_owned()]).unwrap();
    std::fs::write(folder.path().join("other.crt"), other.cert.pem()).unwrap();
    let other: Authorities = folder.path().join("other.crt").to_str().unwrap().parse().unwrap();
    let failure = client(&url, None).trusting(&other).post("/x", &Value::Null).unwrap_err();
    assert!(matches!(failure, Failure::Unreachable { .. }), "nothing was sent: {failure}");
    assert!(failure.to_string().contains("certificate"), "{failure}");
    let failure = client(&url, None).get("/x", &[]).unwrap_err();
    assert!(failure.to_string().contains("--ca FILE"), "{failure}");
    assert_eq!(failure.exit(), Exit::Usage);
}

#[test]
fn a_token_is_not_sent_where_it_can_be_read() {
    // RFC 6761 section 6.4: this domain never resolves.
    let away = "http://no-such-host.invalid:8443";
    let refused = client(away, Some("secret")).get("/x", &[]).unwrap_err();
    assert!(refused.to_string().contains("--plain-token"), "{refused}");
    for client in [client(away, None), client(away, Some("secret")).with_plain_token()] {
        let failure = client.get("/x", &[]).unwrap_err();
        assert!(matches!(failure, Failure::Unreachable { .. }), "{failure}");
    }
}
