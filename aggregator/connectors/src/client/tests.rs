//! The login of a connector, and the pause after it was refused.

#![allow(clippy::unwrap_used)]

use std::io::{BufRead, BufReader, Write};
use std::net::TcpListener;

use wardmesh_domain::state::testkit::tenant;

use super::*;

/// A connector whose URL is in a secret file, and its node.
fn at(url: &str) -> (Connector, Environment, tempfile::TempDir) {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("cmms"), url).unwrap();
    let settings = Settings {
        name: "cmms".to_owned(),
        source: Source::List,
        url: None,
        url_file: Some("cmms".to_owned()),
        secret_file: None,
        username: None,
        ca: None,
        interval_seconds: 86_400,
        site: None,
        sites: Vec::new(),
        columns: Vec::new(),
        sheet: None,
        writes_back: false,
        stages: false,
    };
    let connector = Connector {
        tenant: tenant(),
        settings,
        request: 0,
        is_requested: false,
        allows_removals: false,
        tried_at: Timestamp::EPOCH,
        synced_at: None,
        result: String::new(),
        failure: None,
        networks: Vec::new(),
    };
    (
        connector,
        Environment { secrets: Some(folder.path().into()), ..Environment::default() },
        folder,
    )
}

#[test]
fn a_password_is_decoded_and_not_tried_again_for_an_hour() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (mut connector, environment, _folder) =
        at(&format!("http://ann:p%40ss%3D@{}/", listener.local_addr().unwrap()));
    let server = std::thread::spawn(move || {
        let stream = listener.accept().unwrap().0;
        let lines = BufReader::new(&stream).lines().map(Result::unwrap);
        let head: Vec<_> = lines.take_while(|line| !line.is_empty()).collect();
        write!(&stream, "HTTP/1.1 401 No\r\ncontent-length: 0\r\n\r\n").unwrap();
        head
    });
    let client = Client::new(&environment, &tenant(), &connector.settings).unwrap();
    let cause = client.download().err().unwrap();
    let login = format!("authorization: Basic {}", BASE64.encode(b"ann:p@ss="));
    assert!(server.join().unwrap().contains(&login));

    let written = environment.secret_changed_at(&tenant(), "cmms").unwrap();
    let minute = Duration::from_mins(1);
    for (cause, tried_at, is_requested, minutes) in [
        (cause.as_str(), written.plus(minute), false, 60),
        (&cause, written.minus(minute), false, 5),
        (&cause, written.plus(minute), true, 0),
        (&refusal(500), written.plus(minute), false, 5),
        (&format!("{RATE_LIMITED}1200 seconds"), written.plus(minute), false, 20),
        (REFUSED_TOKEN, written.plus(minute), false, 60),
    ] {
        connector.failure = Some((tried_at, cause.to_owned()));
        (connector.tried_at, connector.is_requested) = (tried_at, is_requested);
        assert_eq!(due_at(&environment, &connector).since(tried_at), minute * minutes, "{cause}");
    }
}

#[test]
fn a_connector_keeps_to_the_allowed_networks_and_to_its_secrets_hosts() {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let (mut connector, mut environment, _folder) =
        at(&format!("http://{}/", listener.local_addr().unwrap()));
    environment.networks = vec!["192.0.2.0/24".parse().unwrap()];
    let client = Client::new(&environment, &tenant(), &connector.settings).unwrap();
    assert_eq!(
        client.download().err().unwrap(),
        "the destination is outside delivery.allowed_networks"
    );

    connector.settings.secret_file = Some("cmms".to_owned());
    environment.secret_hosts = vec![("cmms".to_owned(), "cmms.example.org".to_owned())];
    let refused = Client::new(&environment, &tenant(), &connector.settings).err().unwrap();
    assert!(refused.contains("secret_hosts"), "{refused}");
}

#[test]
fn each_system_gets_its_secret_in_its_own_header() {
    for (source, user, expected) in [
        (Source::ServiceNow, None, "x-sn-apikey: s"),
        (Source::Redmine, None, "x-redmine-api-key: s"),
        (Source::JiraDataCenter, None, "authorization: Bearer s"),
        (Source::JiraCloud, Some("u"), "authorization: Basic dTpz"),
        (Source::NetBox, None, "authorization: Token s"),
    ] {
        let settings = Settings { source, username: user.map(str::to_owned), ..at("").0.settings };
        let Credential { header, value } = Credential::of(&settings, "s".to_owned());
        assert_eq!(format!("{header}: {value}"), expected);
    }
}
