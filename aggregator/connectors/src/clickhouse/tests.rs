//! The parts that need no server. The `history` leg of `.ci/full` runs the statements.

use wardmesh_common::event::{Counter, Event, Peer, Service};
use wardmesh_common::id::{ClusterId, DeviceId, MintedId};
use wardmesh_common::net::Transport;
use wardmesh_common::wire::Lane;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::effects::AppliedBatch;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::testkit::{Fleet, at, from_ip, says, sensor, site, tenant};
use wardmesh_inventory::testkit::fleet_at;
use wardmesh_store::{EventQuery, EventRef, StoredEvent};

use super::coverage::{Cause, Missing, first_free, holes};
use super::lag::Lag;
use super::*;

const STATION: &str = "00:03:b1:00:00:01";

/// Ten events an entry, all at one second.
fn span(first: u64, last: u64, second: u64) -> Span {
    let times = (at(second), at(second));
    Span {
        first,
        last,
        events: (last - first + 1) * 10,
        observed: times,
        received: times,
        ..Span::default()
    }
}

#[test]
fn rows_read_back_and_truncated_ones_are_refused() {
    let batch = AppliedBatch {
        ordinal: 2,
        tenant: tenant(),
        site: site("a"),
        sensor: sensor(1),
        epoch: u64::MAX,
        lane: Lane::Bulk,
        seq: 4,
        events: 1,
        observed_min: at(1),
        observed_max: at(1),
        received_at: at(2),
        devices: Vec::new(),
    };
    let full = Event {
        peer: Some(Peer { mac: None, ip: "2001:db8::1".parse().ok(), port: Some(0) }),
        service: Some(Service {
            transport: Transport::Other(47),
            port: None,
            protocol: Some("".into()),
        }),
        counters: vec![Counter { key: "bytes".into(), value: u64::MAX }],
        ..says(
            STATION,
            1,
            &["dhcp.hostname=it's \\ \0\n", &format!("http.server={}", "ü".repeat(200))],
        )
    };
    for (event, device) in
        [(full, Some(DeviceId(MintedId(7)))), (Event::health(at(1), Vec::new()), None)]
    {
        let AppliedBatch { site, sensor, epoch, lane, seq, received_at, .. } = batch.clone();
        let (reference, interface) =
            (EventRef { index: 9, ordinal: 2, position: 3 }, "eth0".to_owned());
        let stored = StoredEvent {
            reference,
            site,
            sensor,
            epoch,
            lane,
            seq,
            received_at,
            interface,
            device,
            event,
        };
        let mut bytes = Vec::new();
        encode(ClusterId::default(), &batch, std::slice::from_ref(&stored), &mut bytes);
        let mut rest = bytes.as_slice();
        assert_eq!(row::decode(&mut rest), Some(stored));
        assert!((0..bytes.len() - rest.len()).all(|end| row::decode(&mut &bytes[..end]).is_none()));
    }
}

#[test]
fn keys_preselect_each_kind_of_indicator() {
    let peer = Some(Peer { ip: "2001:db8:0:7::1".parse().ok(), ..Peer::default() });
    let event = from_ip(says(STATION, 1, &["dns.query=A.Evil.example"]), [10, 1, 2, 3]);
    let stored = keys::of_event(&Event { peer, ..event });
    let is_selected = |indicator| {
        let masks = keys::masked(indicator);
        assert_eq!(masks.len(), 1, "{indicator}");
        masks.iter().any(|(mask, wanted)| stored.iter().any(|key| wanted.contains(&(key & mask))))
    };
    for indicator in [
        "10.1.2.3",
        "10.1.2.0/23",
        "evil.example",
        "2001:db8:0:7::1",
        "2001:db8::/32",
        "2001:db8:0:7::/112",
    ] {
        assert!(is_selected(indicator), "{indicator}");
    }
    for indicator in
        ["10.1.2.4", "10.1.4.0/23", "b.evil.example", "2001:db8:0:7::2", "2001:db9::/32"]
    {
        assert!(!is_selected(indicator), "{indicator}");
    }
}

#[test]
fn conditions_hold_the_scope_and_no_text() {
    assert_eq!(filter::one_of("site", &["') --"]), "site IN (unhex('2729202d2d'))");
    let scoped = |sites| {
        filter::of_query(
            &EventQuery { within: Some(sites), ..EventQuery::all("t".parse().unwrap(), 1) },
            &[],
        )
    };
    assert_eq!(scoped(vec![site("a")]), "tenant IN (unhex('74')) AND site IN (unhex('61'))");
    assert_eq!(scoped(Vec::new()), "tenant IN (unhex('74')) AND 0");
}

#[test]
fn configured_names_and_urls_are_checked() {
    let read = |url: &str, more: &str| {
        toml::from_str::<ClickHouseConfig>(&format!("url = '{url}'\n{more}"))
    };
    assert!(read("https://ch.example:8443/", "cluster = 'two-shards'").is_ok());
    for url in [
        "ch.example:8123",
        "tcp://ch.example",
        "http://a:b@ch.example",
        "http://ch.example/?password=b",
    ] {
        assert!(read(url, "").is_err(), "{url}");
    }
    for more in ["database = 'a`b'", "database = ''", "cluster = \"a'b\"", "password = 'b'"] {
        assert!(read("http://ch.example", more).is_err(), "{more}");
    }
}

#[test]
fn an_https_url_for_a_plain_port_is_explained() {
    use std::io::{Read, Write};

    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let config = format!("url = 'https://{}'", listener.local_addr().unwrap());
    let history = History::new(toml::from_str(&config).unwrap()).unwrap();
    std::thread::spawn(move || {
        let (mut stream, _) = listener.accept().unwrap();
        stream.write_all(b"HTTP/1.0 400 Bad Request\r\n\r\n").unwrap();
        // Closing with unread data would reset the connection.
        let _ = stream.read_to_end(&mut Vec::new());
    });
    let error = history.migrate().unwrap_err().to_string();
    assert!(error.ends_with("this port does not speak TLS"), "{error}");
}

#[test]
fn a_newer_setting_goes_only_to_a_server_that_has_it() {
    use std::io::{BufRead, BufReader, Read, Write};

    for known in ["", "deduplicate_insert\n", "deduplicate_insert\nmax_partition_size_to_drop\n"] {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        let config =
            toml::from_str(&format!("url = 'http://{}'", listener.local_addr().unwrap())).unwrap();
        let answer = move |body: &str| {
            let mut stream = BufReader::new(listener.accept().unwrap().0);
            let mut line = String::new();
            stream.read_line(&mut line).unwrap();
            write!(
                stream.get_mut(),
                "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}",
                body.len()
            )
            .unwrap();
            let _ = stream.read_to_end(&mut Vec::new());
            line
        };
        let server = std::thread::spawn(move || [known, ""].map(answer));
        super::client::Client::new(&config)
            .unwrap()
            .execute("ALTER TABLE events DROP PARTITION 1")
            .unwrap();
        let [_, request] = server.join().unwrap();
        for (name, value) in
            [("deduplicate_insert", "disable"), ("max_partition_size_to_drop", "0")]
        {
            assert_eq!(
                request.contains(&format!("{name}={value}")),
                known.contains(name),
                "{request}"
            );
        }
    }
}

#[test]
fn spans_count_once_join_within_an_hour_and_expire() {
    let mut fleet = fleet_at(&["a"]);
    for span in [
        span(5, 9, 0),
        span(5, 9, 0),
        span(8, 12, 0),
        span(10, 12, 0),
        span(13, 20, 3_600),
        span(1, 2, 0),
    ] {
        fleet.decide(Intent::RecordShipped(span));
    }
    fleet.restart();
    let all = |fleet: &Fleet| fleet.state.shipped_from(0).collect::<Vec<_>>();
    assert_eq!(all(&fleet), [span(1, 2, 0), span(5, 12, 0), span(13, 20, 3_600)]);
    fleet.decide(Intent::ExpireShipped(12));
    assert_eq!(
        all(&fleet),
        [Span { events: 100, is_expired: true, ..span(0, 12, 0) }, span(13, 20, 3_600)]
    );
}

#[test]
fn shipping_resumes_at_the_oldest_available_hole() {
    for (available, expected) in
        [(1..=30, Some(1..=4)), (5..=30, Some(10..=11)), (12..=30, Some(21..=30)), (12..=20, None)]
    {
        assert_eq!(first_free(available, vec![12..=20, 5..=9]), expected);
    }
}

#[test]
fn unshipped_and_expired_entries_are_missing_periods() {
    let expired = Span { is_expired: true, ..span(0, 4, 10) };
    let spans = [expired, span(5, 9, 20), span(15, 19, 30)];
    let lost =
        |from, until| Missing { from: Some(at(from)), until: at(until), cause: Cause::NotStored };
    assert_eq!(
        holes(&spans, 1..=25, at(40)),
        [Missing::of(&expired, Cause::Expired), lost(20, 30), lost(30, 40)]
    );
    assert_eq!(holes(&spans, 5..=9, at(40)), []);
    assert_eq!(holes(&spans, 12..=19, at(40)), [lost(20, 30)]);
    let since = |second| EventQuery { since: Some(at(second)), ..EventQuery::all(tenant(), 1) };
    assert_eq!(
        [25, 30].map(|second| lost(20, 30).within(&since(second))),
        [Some(lost(25, 30)), None]
    );
}

#[test]
fn windows_divide_large_spans_and_join_small_ones() {
    let spans = [span(1, 100, 0), span(101, 110, 0), span(200, 210, 0)];
    assert_eq!(read::window(&spans, 50, 100), Some((spans[0], 60)));
    assert_eq!(read::window(&spans, 50, 9_000), Some((span(1, 110, 0), 110)));
}

#[test]
fn the_finding_precedes_expiry_and_resolves_after_catching_up() {
    let mut fleet = fleet_at(&["a"]);
    // Age in seconds, share of the archive, seconds of failure.
    for (age, share, failing, is_open) in [
        (20, 0.1, Some(20), false),
        (30, 0.1, Some(30), true),
        (90, 0.1, None, true),
        (1, 0.0, None, false),
        (5, 0.5, None, true),
        (1, 0.0, None, false),
        (600, 0.0, None, true),
    ] {
        fleet.now = fleet.now.plus(Duration::from_secs(10));
        fleet.apply(Action::Tick);
        let failure = failing.map(|seconds| (Duration::from_secs(seconds), "refused".to_owned()));
        let alerts = Lag { age: Duration::from_secs(age), share, failure }.review(&fleet.state);
        fleet.decide(Intent::Alerts(alerts.unwrap_or_default()));
        let found = fleet
            .findings()
            .iter()
            .any(|one| one.rule == "history-lagging" && one.status.is_pending());
        assert_eq!(found, is_open, "{age} {share} {failing:?}");
    }
}
