//! The conditions for a successful delivery, and the reading of secrets.

use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};

use wardmesh_domain::state::testkit::at;

use super::*;
use crate::sinks::Environment;
use crate::sinks::settings::formats;
use crate::sinks::transport::{Failure, Fault, Sender};

/// Sends a message to a receiver that serves one connection.
fn send(
    kind: SinkType,
    scheme: &str,
    receive: impl FnOnce(TcpStream) + Send,
) -> Result<(), Failure> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = Some(format!("{scheme}://{}", listener.local_addr().unwrap()));
    let to = vec!["soc@example.org".to_owned()];
    let settings = Settings { url, to, ..sink(kind, Format::Json, Topic::Findings).settings };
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
fn a_200_from_something_else_than_the_receiver_is_no_delivery() {
    use SinkType::{Alertmanager, Splunk, Webhook};
    for (kind, body, explanation) in [
        (Splunk, "\n<html>", Some("sign-in proxy")),
        (Alertmanager, "\n<html>", Some("sign-in proxy")),
        (Webhook, "\n<html>", None),
        (Webhook, "<html><head><title>Request Rejected</title>", Some("web firewall")),
        (Splunk, "", Some("confirmation")),
        (Splunk, "OK", Some("confirmation")),
        (Splunk, r#"{"text":"HEC is healthy","code":17}"#, Some("confirmation")),
        (Splunk, r#"{"text":"Success","code":0}"#, None),
        (Alertmanager, "", None),
    ] {
        let sent = send(kind, "http", |mut stream| {
            stream.peek(&mut [0]).unwrap();
            let head = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length";
            write!(stream, "{head}: {}\r\n\r\n{body}", body.len()).unwrap();
            std::io::read_to_string(stream).unwrap();
        });
        let cause = sent.err().map(|failure| failure.cause);
        assert_eq!(cause.is_some(), explanation.is_some(), "{kind}: {body}");
        assert!(cause.unwrap_or_default().contains(explanation.unwrap_or_default()), "{body}");
    }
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

/// The request that a receiver got, and the sender's result.
fn posted(
    kind: SinkType,
    login: &str,
    secret: &str,
    answer: &str,
) -> (String, Result<(), Failure>) {
    let (listener, folder) =
        (TcpListener::bind("127.0.0.1:0").unwrap(), tempfile::tempdir().unwrap());
    std::fs::write(folder.path().join("secret"), secret).unwrap();
    let (url, secret_file) = (
        Some(format!("http://{login}{}", listener.local_addr().unwrap())),
        Some("secret".to_owned()),
    );
    let settings =
        Settings { url, secret_file, ..sink(kind, Format::Json, Topic::Findings).settings };
    let mut sender = Sender::new(
        Environment { secrets: Some(folder.path().into()), ..Environment::default() },
        tenant(),
        settings,
    );
    let batch = [Message::test(&tenant(), "siem", "", at(0))];
    let (request, sent) = std::thread::scope(|scope| {
        let request = scope.spawn(|| {
            let mut stream = listener.accept().unwrap().0;
            stream.peek(&mut [0]).unwrap();
            write!(
                stream,
                "HTTP/1.1 {answer}\r\nconnection: close\r\ncontent-length: 10\r\n\r\n{{\"code\":7}}"
            )
            .unwrap();
            std::io::read_to_string(stream).unwrap()
        });
        let sent = sender.send(&batch);
        (request.join().unwrap(), sent)
    });
    drop(listener);
    // Without a listener, only a held sender can give the same answer again.
    (request, if answer.starts_with("410") { sender.send(&batch) } else { sent })
}

#[test]
fn receivers_get_their_headers_and_their_refusals_are_explained() {
    let (request, sent) =
        posted(SinkType::Webhook, "", "whsec_AAAA\r\nAuthorization: ApiKey abc=\n", "200 OK");
    assert!(
        sent.is_ok()
            && request.contains("authorization: ApiKey abc=\r")
            && request.contains("webhook-signature"),
        "{request}"
    );
    let (request, sent) = posted(SinkType::Webhook, "me:p%40ss=@", "AAAA", "410 Gone");
    assert!(
        request.contains("authorization: Basic bWU6cEBzcz0=\r")
            && sent.unwrap_err().cause.contains("410"),
        "{request}"
    );
    let (request, sent) = posted(SinkType::Splunk, "", "token", "400 Bad Request");
    assert!(
        request.contains("x-splunk-request-channel: ")
            && sent.unwrap_err().cause.contains("this index"),
        "{request}"
    );
    let dated = answered("503 Busy\r\nretry-after: Fri, 01 Jan 2100 00:00:00 GMT").unwrap_err();
    assert!(dated.retry_after.as_secs() > 3_600);
}

#[test]
fn a_refused_recipient_is_named_and_the_others_get_the_mail() {
    use std::io::BufRead;
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (url, to) = (
        Some(format!("smtp://{}", listener.local_addr().unwrap())),
        ["left@example.org", "soc@example.org"],
    );
    let settings = Settings {
        url,
        to: to.map(str::to_owned).into(),
        ..sink(SinkType::Email, Format::Text, Topic::Findings).settings
    };
    let server = std::thread::spawn(move || {
        let (stream, mut is_data, mut mails) = (listener.accept().unwrap().0, false, 0);
        write!(&stream, "220 ready\r\n").unwrap();
        for line in std::io::BufReader::new(&stream).lines().map_while(Result::ok) {
            let reply = match line.as_str() {
                "." => {
                    (is_data, mails) = (false, mails + 1);
                    "250 queued"
                }
                _ if is_data => continue,
                "DATA" => {
                    is_data = true;
                    "354 go on"
                }
                line if line.contains("left@") => "550 5.1.1 private",
                _ => "250 ok",
            };
            let _ = write!(&stream, "{reply}\r\n");
        }
        mails
    });
    let failure = Sender::new(Environment::default(), tenant(), settings)
        .send(&[Message::test(&tenant(), "mail", "", at(0))])
        .unwrap_err();
    assert_eq!(
        failure.cause,
        "the mail server refused left@example.org (code 550 5.1.1: no such mailbox); the other recipients got the mail"
    );
    assert_eq!(server.join().unwrap(), 1);
}

/// Plays a mail server until the end of the message, which it does not answer.
fn read_mail(mut stream: &TcpStream) {
    use std::io::BufRead;
    write!(stream, "220 ready\r\n").unwrap();
    let mut lines = std::io::BufReader::new(stream).lines().map(Result::unwrap);
    while lines.next().unwrap() != "DATA" {
        write!(stream, "250 ok\r\n").unwrap();
    }
    write!(stream, "354 go on\r\n").unwrap();
    lines.find(|line| line == ".").unwrap();
}

#[test]
fn a_dropped_connection_may_be_the_rejection_of_one_message() {
    let reset = |mut stream: TcpStream| stream.read_exact(&mut [0; 10]).unwrap();
    for sent in [
        send(SinkType::Webhook, "http", reset),
        send(SinkType::Syslog, "tcp", reset),
        send(SinkType::Email, "smtp", |stream| read_mail(&stream)),
    ] {
        let failure = sent.unwrap_err();
        assert!(
            failure.kind == Fault::Doubtful && failure.cause.contains("dropped"),
            "{failure:?}"
        );
    }
}

#[test]
fn an_invalid_smtp_reply_and_a_closed_connection_are_told_apart() {
    let invalid = send(SinkType::Email, "smtp", |mut stream| {
        read_mail(&stream);
        stream.write_all(b"HTTP/1.1 403 Forbidden\r\n").unwrap();
    })
    .unwrap_err();
    assert!(
        invalid.kind == Fault::Doubtful && invalid.cause.contains("not valid SMTP"),
        "{invalid:?}"
    );
    let closed = send(SinkType::Email, "smtp", drop).unwrap_err();
    assert!(closed.kind == Fault::Passing && closed.cause.contains("dropped"), "{closed:?}");
}

/// A sink of a type at a listener that never answers, and that listener.
fn unanswered(kind: SinkType, scheme: &str) -> (Settings, TcpListener) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = Some(format!("{scheme}://localhost:{}", listener.local_addr().unwrap().port()));
    let to = vec!["soc@example.org".to_owned()];
    (Settings { url, to, ..sink(kind, Format::Json, Topic::Findings).settings }, listener)
}

#[test]
fn no_sink_connects_outside_the_allowed_networks() {
    let networks = vec!["192.0.2.0/24".parse().unwrap()];
    let environment = Environment { networks, ..Environment::default() };
    for (kind, scheme) in
        [(SinkType::Webhook, "http"), (SinkType::Syslog, "tcp"), (SinkType::Email, "smtp")]
    {
        let (settings, listener) = unanswered(kind, scheme);
        let sent = Sender::new(environment.clone(), tenant(), settings).send(&[Message::test(
            &tenant(),
            "siem",
            "",
            at(0),
        )]);
        assert!(
            sent.unwrap_err()
                .cause
                .ends_with("the destination is outside delivery.allowed_networks")
        );
        listener.set_nonblocking(true).unwrap();
        listener.accept().unwrap_err();
    }
}

#[test]
fn a_bound_secret_goes_only_to_its_hosts() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("mail"), "password").unwrap();
    let environment = Environment {
        secrets: Some(folder.path().into()),
        secret_hosts: vec![("mail".to_owned(), "smtp.example.org".to_owned())],
        ..Environment::default()
    };
    let by_path = folder.path().join("mail").display().to_string();
    let oauth = "smtp://smtp.example.org?oauth_client_id=a&oauth_token_url=https://other.example";
    for (kind, url, name, is_allowed) in [
        (SinkType::Email, "smtp://SMTP.example.org", "mail", true),
        (SinkType::Email, "smtp://other.example", "mail", false),
        (SinkType::Email, oauth, "mail", false),
        (SinkType::Splunk, "https://other.example", &by_path, false),
    ] {
        let (url, secret_file) = (Some(url.to_owned()), Some(name.to_owned()));
        let settings = Settings { url: url.clone(), secret_file, ..unanswered(kind, "smtp").0 };
        let cause = Sender::new(environment.clone(), tenant(), settings).check().err();
        assert_eq!(
            cause.map(|text| text.contains("secret_hosts")),
            (!is_allowed).then_some(true),
            "{url:?}"
        );
    }
}

#[test]
fn mail_greets_with_a_full_name_or_an_address() {
    use std::io::BufRead;
    for (node, host, option, greeting) in [
        ("agg-0", "agg-0.mesh.example", "", "EHLO agg-0.mesh.example"),
        ("agg.example.org", "192.0.2.7", "", "EHLO agg.example.org"),
        ("agg-0", "192.0.2.7", "", "EHLO [192.0.2.7]"),
        ("agg-0", "localhost", "", "EHLO [127.0.0.1]"),
        ("agg-0", "192.0.2.7", "?helo=mesh.example&tls=none", "EHLO mesh.example"),
    ] {
        let (settings, listener) = unanswered(SinkType::Email, "smtp");
        let url = Some(format!("smtp://{}{option}", listener.local_addr().unwrap()));
        let server = std::thread::spawn(move || {
            let stream = listener.accept().unwrap().0;
            write!(&stream, "220 ready\r\n").unwrap();
            std::io::BufReader::new(&stream).lines().next().unwrap().unwrap()
        });
        let environment =
            Environment { node: node.into(), host: host.into(), ..Environment::default() };
        let mut sender = Sender::new(environment, tenant(), Settings { url, ..settings });
        let cause = sender.send(&[Message::test(&tenant(), "mail", "", at(0))]).unwrap_err().cause;
        assert!(cause.contains("dropped"), "{cause}");
        assert_eq!(server.join().unwrap(), greeting);
    }
}

#[test]
fn no_secret_travels_in_clear_to_another_machine() {
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in
        [("token", "abc"), ("key", "whsec_YWJj"), ("url", "http://chat.example/T0/secret")]
    {
        std::fs::write(folder.path().join(name), text).unwrap();
    }
    let environment = Environment { secrets: Some(folder.path().into()), ..Environment::default() };
    for (kind, url, secret, is_allowed) in [
        (SinkType::Splunk, Some("http://siem.example"), Some("token"), false),
        (SinkType::Alertmanager, Some("http://siem.example"), Some("token"), false),
        (SinkType::Webhook, None, None, false),
        (SinkType::Splunk, Some("http://127.0.0.1:1"), Some("token"), true),
        (SinkType::Splunk, Some("https://siem.example"), Some("token"), true),
        (SinkType::Webhook, Some("http://desk.example"), Some("key"), true),
    ] {
        let settings = Settings {
            url: url.map(str::to_owned),
            url_file: url.is_none().then(|| "url".to_owned()),
            secret_file: secret.map(str::to_owned),
            ..sink(kind, Format::Json, Topic::Findings).settings
        };
        let cause = Sender::new(environment.clone(), tenant(), settings).check().err();
        assert_eq!(
            cause.map(|text| text.contains("in clear")),
            (!is_allowed).then_some(true),
            "{url:?}"
        );
    }
}

#[test]
fn a_workflow_that_was_turned_off_is_named_and_keeps_its_backlog() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = Some(format!("http://{}", listener.local_addr().unwrap()));
    let settings =
        Settings { url, ..sink(SinkType::Webhook, Format::Teams, Topic::Findings).settings };
    let failure = std::thread::scope(|scope| {
        scope.spawn(|| {
            let (mut stream, body) = (
                listener.accept().unwrap().0,
                r#"{"error":{"code":"WorkflowTriggerIsNotEnabled"}}"#,
            );
            stream.peek(&mut [0]).unwrap();
            write!(
                stream,
                "HTTP/1.1 400 Bad\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            )
            .unwrap();
            std::io::read_to_string(stream).unwrap();
        });
        Sender::new(Environment::default(), tenant(), settings)
            .send(&[Message::test(&tenant(), "chat", "", at(0))])
            .unwrap_err()
    });
    assert!(failure.cause.contains("error WorkflowTriggerIsNotEnabled; turn"), "{}", failure.cause);
    assert_eq!(failure.kind, Fault::Passing);
}

#[test]
fn a_user_that_is_an_address_is_the_sender_and_an_error_names_the_server() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap();
    let settings = Settings {
        url: Some(format!("smtp://{address}")),
        username: Some("alerts@example.org".to_owned()),
        to: vec!["soc@example.com".to_owned()],
        ..sink(SinkType::Email, Format::Text, Topic::Findings).settings
    };
    let mut sender = Sender::new(Environment::default(), tenant(), settings);
    let mut send =
        || sender.send(&[Message::test(&tenant(), "mail", "", at(0))]).unwrap_err().cause;
    let (cause, said) = std::thread::scope(|scope| {
        let server = scope.spawn(move || {
            let mut stream = listener.accept().unwrap().0;
            stream
                .write_all(b"220 mail\r\n250 mail\r\n554 5.2.252 SendAsDenied\r\n221 bye\r\n")
                .unwrap();
            std::io::read_to_string(stream).unwrap()
        });
        (send(), server.join().unwrap())
    });
    assert!(said.contains("MAIL FROM:<alerts@example.org>"), "{said}");
    assert!(
        cause.starts_with(&format!("{address}: ")) && cause.contains("leave the sender empty"),
        "{cause}"
    );
    assert!(send().starts_with(&format!("{address}: the connection was refused; check the port")));
}
