//! The conditions for a successful delivery, and the reading of secrets.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};

use wardmesh_domain::state::testkit::at;

use super::*;
use crate::sinks::Environment;
use crate::sinks::settings::formats;
use crate::sinks::transport::{Failure, Sender};

/// Sends a message to a receiver that serves one connection.
fn send(
    kind: SinkType,
    scheme: &str,
    receive: impl FnOnce(TcpStream) + Send,
) -> Result<(), Failure> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = Some(format!("{scheme}://{}", listener.local_addr().unwrap()));
    let settings = Settings { url, ..sink(kind, Format::Json, Topic::Findings).settings };
    std::thread::scope(|scope| {
        scope.spawn(|| receive(listener.accept().unwrap().0));
        Sender::new(Environment::default(), tenant(), settings).send(&[Message::test(
            &tenant(),
            "siem",
            "",
            at(0),
        )])
    })
}

fn answered(head: &str) -> Result<(), Failure> {
    send(SinkType::Webhook, "http", |mut stream| {
        stream.peek(&mut [0]).unwrap();
        write!(stream, "HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: 7\r\n\r\nprivate")
            .unwrap();
        assert!(std::io::read_to_string(stream).unwrap().contains("via: "));
    })
}

#[test]
fn only_a_2xx_status_is_a_delivery() {
    answered("202 Accepted").unwrap();
    assert!(
        answered("307 Temporary Redirect\r\nlocation: /next")
            .unwrap_err()
            .cause
            .contains("not followed")
    );
    let busy = answered("429 private\r\nretry-after: 7").unwrap_err();
    assert_eq!(
        (busy.cause.as_str(), busy.retry_after.as_secs()),
        ("the receiver answered HTTP 429 Too Many Requests", 7)
    );
}

#[test]
fn syslog_is_delivered_only_if_the_receiver_read_all_of_it() {
    send(SinkType::Syslog, "tcp", |stream| {
        assert!(std::io::read_to_string(stream).unwrap().ends_with("}\n"))
    })
    .unwrap();
    send(SinkType::Syslog, "tcp", |mut stream| stream.read_exact(&mut [0; 10]).unwrap())
        .unwrap_err();
}

#[test]
fn only_files_in_the_tenants_directory_are_secrets() {
    let root = tempfile::tempdir().unwrap();
    let path = |name: &str| root.path().join(name).display().to_string();
    std::fs::create_dir_all(path("secrets/tenants/other")).unwrap();
    for name in ["outside", "secrets/own", "secrets/tenants/other/theirs"] {
        std::fs::write(path(name), "value\r\n").unwrap();
    }
    let environment =
        Environment { secrets: Some(path("secrets").into()), ..Environment::default() };
    let read = |tenant: &str, name: &str| environment.secret(&tenant.parse().unwrap(), name).ok();
    for (tenant, name) in
        [("default", "own"), ("default", &path("secrets/own")), ("other", "theirs")]
    {
        assert_eq!(read(tenant, name).as_deref(), Some("value"), "{name}");
    }
    for name in [
        "../outside",
        &path("outside"),
        &path("secrets/../outside"),
        "tenants/other/theirs",
        "tenants",
        "..",
        "",
    ] {
        assert_eq!(read("default", name), None, "{name}");
    }
    assert_eq!(read("other", "own"), None);
}

#[test]
fn every_type_of_sink_has_a_format_and_a_transport() {
    for kind in SinkType::ALL {
        let opens = |scheme: &&str| {
            let mut settings = sink(*kind, formats(*kind)[0], Topic::Findings).settings;
            settings.url = Some(format!("{scheme}://localhost:9"));
            settings.to = vec!["soc@example.org".to_owned()];
            Sender::new(Environment::default(), tenant(), settings).check().is_ok()
        };
        assert!(["http", "tcp", "smtp"].iter().any(opens), "{kind}");
    }
}
