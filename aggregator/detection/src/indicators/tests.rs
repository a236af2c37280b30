//! Indicator lists as bulletins and threat feeds write them.

#![allow(clippy::unwrap_used)]

use serde_json::json;

use super::*;

fn read(file: impl AsRef<[u8]>) -> (String, Remarks) {
    let mut list = IndicatorList::default();
    list.add_file(file.as_ref()).unwrap();
    (list.values().join(" "), list.remarks)
}

fn bundle<T: Serialize>(patterns: impl IntoIterator<Item = T>) -> String {
    let objects: Vec<_> = patterns
        .into_iter()
        .map(|pattern| json!({"type": "indicator", "pattern": pattern}))
        .collect();
    json!({"type": "bundle", "objects": objects}).to_string()
}

#[test]
fn entries_become_canonical() {
    let cases = [
        ("203.0.113[.]7", "203.0.113.7"),
        ("203.000.113.010", "203.0.113.10"),
        ("203.0.113.7/32", "203.0.113.7"),
        ("198.51.100.9/24", "198.51.100.0/24"),
        ("198.51.100.0/255.255.255.0", "198.51.100.0/24"),
        ("192.0.2.0-192.0.2.4", "192.0.2.4 192.0.2.0/30"),
        ("2001:DB8::/32", "2001:db8::/32"),
        ("[2001:db8::1]:443", "2001:db8::1"),
        ("http://[2001:db8::1]/a", "2001:db8::1"),
        ("203.0.113.7/gate.php", "203.0.113.7"),
        ("hXXps[://]good.example@Evil(dot)example:8443/a?b=c", "evil.example"),
        ("evil.example/?to=https://good.example", "evil.example"),
        ("*.evil.example.", "evil.example"),
        ("bücher.example", "xn--bcher-kva.example"),
    ];
    for (text, expected) in cases {
        assert_eq!(read(text).0, expected, "{text}");
    }
    for text in [
        "",
        "x",
        "203.0.113",
        "203.0.113.256",
        "10.0.0.0/33",
        "a@b.example",
        "evil.exe",
        "10.0.0.9-10.0.0.1",
    ] {
        assert!(IndicatorList::default().add(text).is_err(), "{text}");
    }
}

#[test]
fn a_bulletin_gives_two_addresses_and_two_domains() {
    let (values, remarks) = read(
        "# from a bulletin\n203.0.113[.]7\none[.]example\nhxxps://two[.]example/a\n203.0.113.8:443\n",
    );
    assert_eq!(values, "203.0.113.7 203.0.113.8 one.example two.example");
    assert_eq!((remarks.skipped_count, remarks.widened_count), (0, 1));
}

#[test]
fn remarks_and_reference_columns_are_not_indicators() {
    let files = [
        "\u{feff}203.0.113.7, one.example\r\n",
        "- IP: 203.0.113.7 # see a.example, b.example\r2. one.example seen by a.example",
        "0.0.0.0 one.example\n203.0.113.7 ; SBL1\nReport it to a.example",
        "ip,203.0.113.7\ndomain,one.example",
        "Note;Indicator;Reference\n\"a; b\";203.0.113.7;https://a.example\n;\"one.example\";\n;;",
        r#"["203.0.113.7", "one.example"]"#,
    ];
    for file in files {
        assert_eq!(read(file).0, "203.0.113.7 one.example", "{file}");
    }
    assert_eq!(
        read("one.example\n\n10.0.0.300").1.skipped,
        ["10.0.0.300 (line 3: not a network indicator)"]
    );
}

#[test]
fn every_network_value_of_a_stix_pattern_is_read() {
    let (values, remarks) = read(bundle([
        "[domain-name:value = 'one.example']",
        "[ipv4-addr:value = '203.0.113.7/32']",
        "[ipv4-addr:value = '198.51.100.0/24']",
        "[url:value = 'https://two.example/a']",
        "[network-traffic:dst_ref.type = 'ipv4-addr' AND network-traffic:dst_ref.value = '203.0.113.8']",
        "[domain-name:value = 'three.example'] OR [domain-name:value = 'four.example']",
    ]));
    assert_eq!(
        values,
        "203.0.113.7 203.0.113.8 four.example one.example three.example two.example 198.51.100.0/24"
    );
    assert_eq!((remarks.skipped_count, remarks.widened_count), (0, 1));
}

#[test]
fn stix_patterns_that_are_left_out_or_widened_are_named() {
    let hash = "ab".repeat(32);
    let (values, remarks) = read(bundle([
        "[ipv4-addr:value IN ('192.0.2.1','192.0.2.2')] START t'2026-01-01T00:00:00Z' STOP t'2026-02-01T00:00:00Z'",
        "[domain-name:value='a.example' AND domain-name:resolves_to_refs[*].value='192.0.2.3']",
        &format!("[x509-certificate:hashes.'SHA-256' = '{hash}']"),
        &format!("[file:hashes.'SHA-256' = '{}']", "cd".repeat(32)),
        "[domain-name:value != 'b.example' OR domain-name:value NOT IN ('c.example')]",
        r"[file:name = 'x\' OR domain-name:value = \'d.example']",
        "[domain-name:value = 'e.example",
    ]));
    assert_eq!(values, format!("192.0.2.1 192.0.2.2 192.0.2.3 a.example {hash}"));
    assert_eq!((remarks.skipped.len(), remarks.widened.len()), (4, 2), "{remarks:?}");
}

#[test]
fn misp_events_give_their_detection_attributes() {
    let attribute = |kind, value, to_ids| json!({"type": kind, "value": value, "to_ids": to_ids});
    let event = json!({"Event": {
        "Attribute": [attribute("ip-dst", "203.0.113.7", true), attribute("domain", "one.example", true),
            attribute("domain", "context.example", false), attribute("link", "https://report.example", true)],
        "Object": [{"Attribute": [attribute("domain|ip", "two.example|192.0.2.1", true),
            attribute("ip-dst|port", "192.0.2.2|443", true)]}]}});
    for document in [json!({"response": [event]}), event] {
        let (values, remarks) = read(document.to_string());
        assert_eq!(values, "192.0.2.1 192.0.2.2 203.0.113.7 one.example two.example");
        assert_eq!((remarks.skipped_count, remarks.widened_count), (2, 0));
    }
}

#[test]
fn a_list_has_at_most_100_000_entries() {
    let mut list = IndicatorList::default();
    let file: String = (0..100_000).map(|number| format!("h{number}.example\n")).collect();
    list.add_file(file.as_bytes()).unwrap();
    assert!(list.add("one-more.example").unwrap_err().contains("at most 100000"));
}

#[test]
fn a_pattern_is_read_however_its_object_type_is_spelt() {
    let object = json!({"type": "Indicator ", "pattern": "[domain-name:value = 'one.example']"});
    assert_eq!(read(object.to_string()).0, "one.example");
}

#[test]
fn an_unread_column_of_indicators_is_reported_once() {
    let (values, remarks) = read("ip,port,c2\n192.0.2.1,80,a.example\n192.0.2.2,80,b.example");
    assert_eq!(values, "192.0.2.1 192.0.2.2");
    assert_eq!(remarks.skipped, ["a.example (all of column 3: name it 'ioc' to search it)"]);
}

#[test]
fn file_rows_of_a_table_are_skipped() {
    let hash = "ab".repeat(32);
    let (values, remarks) =
        read(format!("Type,Value\nfilename,a.zip\nFileHash-SHA256,{hash}\ndomain,one.example"));
    assert_eq!((values.as_str(), remarks.skipped_count), ("one.example", 2));
}

#[test]
fn an_address_that_is_asked_of_a_web_proxy_matches() {
    let matcher = Matcher::new("192.0.2.79\n2001:db8::/32");
    for (host, hits) in [("192.0.2.79", 1), ("[2001:db8::7]", 1), ("192.0.2.80", 0)] {
        let event = wardmesh_domain::state::testkit::says(
            "00:1b:21:00:00:01",
            1,
            &[&format!("http.host={host}")],
        );
        assert_eq!(matcher.matches(&observables(&event)).len(), hits, "{host}");
    }
}

#[test]
fn an_oversized_stix_pattern_is_skipped_with_its_reason() {
    let indicator = serde_json::json!({"type": "indicator", "pattern": "a ".repeat(5 << 20)});
    let cause = IndicatorList::default().add_json(&indicator).unwrap_err();
    assert!(cause.contains("limit of 8 MiB"), "{cause}");
}

fn day(number: u8) -> wardmesh_common::time::Timestamp {
    format!("2026-01-{number:02}T00:00:00Z").parse().unwrap()
}

/// An indicator that was modified on a day of January.
fn version(id: &str, domain: &str, modified: u8, mut further: Value) -> Value {
    further["type"] = "indicator".into();
    further["id"] = id.into();
    further["modified"] = day(modified).to_string().into();
    further["pattern"] = format!("[domain-name:value = '{domain}.example']").into();
    further
}

fn valid(from: u8, until: u8) -> Value {
    json!({"valid_from": day(from).to_string(), "valid_until": day(until).to_string()})
}

#[test]
fn an_expired_indicator_matches_only_its_valid_periods() {
    let mut file = IndicatorList::default();
    let objects = [
        version("1", "a", 1, valid(5, 10)),
        version("2", "a", 1, valid(15, 20)),
        version("3", "b", 1, valid(5, 10)),
        version("4", "b", 1, json!({})),
    ];
    file.add_json(&json!({"objects": objects})).unwrap();
    // As the command line sends them.
    let mut sent = IndicatorList::default();
    file.lines().iter().for_each(|line| sent.add(line).unwrap());
    let matcher = Matcher::new(&sent.lines().join("\n"));
    let days = |name, now| {
        let is_valid = |at: &u8| {
            let event = wardmesh_common::event::Event::health(day(*at), Vec::new());
            matcher.terms(&Ioc::canonical(name).unwrap(), &event, day(now)).is_some()
        };
        Vec::from_iter([4, 5, 9, 10, 15, 20].into_iter().filter(|at| *at <= now).filter(is_valid))
    };
    assert_eq!(days("a.example", 25), [5, 9, 15]);
    assert_eq!(days("a.example", 9), [4, 5, 9], "until it expires, it matches earlier events");
    assert_eq!(days("b.example", 25).len(), 6);
}

#[test]
fn the_latest_version_counts_in_any_order() {
    let mut objects = [
        version("1", "old", 1, json!({})),
        version("1", "new", 2, json!({})),
        version("2", "back", 2, json!({"revoked": true})),
        version("2", "back", 3, json!({})),
        version("4", "gone", 3, json!({"revoked": true})),
        version("4", "gone", 3, json!({})),
        version("3", "new", 2, json!({"revoked": true})),
    ];
    for _ in 0..objects.len() {
        objects.rotate_left(1);
        assert_eq!(read(json!({"objects": objects}).to_string()).0, "back.example new.example");
        let mut feed = feed::Feed::default();
        for page in objects.chunks(1) {
            feed = feed::Feed::of(feed.parts().into_values());
            feed.read(page, day(5));
        }
        assert_eq!(feed.lines(), ["back.example", "new.example"]);
    }
}

#[test]
fn a_full_feed_drops_expired_indicators_first_and_counts_them() {
    let mut part = wardmesh_domain::documents::FeedIndicators::default();
    part.by_id.entry(0).or_default().lines = vec!["a.example".to_owned(); LIST_ENTRIES_MAX - 1];
    let mut feed = feed::Feed::of([part]);
    feed.read(&[version("1", "b", 1, json!({})), version("2", "c", 2, valid(1, 3))], day(5));
    feed.trim(day(5));
    assert_eq!([feed.dropped_ended, feed.dropped_valid], [1, 0]);
    feed.read(&[version("3", "d", 3, json!({}))], day(5));
    feed.trim(day(5));
    assert_eq!((feed.dropped_valid, feed.lines().join(" ")), (1, "b.example d.example".to_owned()));
}

#[test]
fn a_list_that_is_too_long_loses_only_the_names_of_its_threats() {
    let mut list = IndicatorList::default();
    (0..70_000).for_each(|number| {
        list.add(&format!("h{number}.example c50,t{}", "x".repeat(90))).unwrap()
    });
    list.fit();
    assert_eq!((list.lines()[0].as_str(), list.remarks.skipped_count), ("h0.example c50", 1));
    list.forget_terms();
    assert_eq!((list.lines()[0].as_str(), list.remarks.widened_count), ("h0.example", 70_000));
}
