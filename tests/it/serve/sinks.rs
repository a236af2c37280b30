//! An analyst tests a sink, is told of a finding, and misses nothing across an outage and a crash.

use std::io::{Read, read_to_string};
use std::net::TcpListener;

use serde_json::Value;

use super::{Machine, REPLAY};
use crate::harness::wait_until;

#[test]
fn a_siem_gets_every_finding_after_an_outage_and_a_crash() {
    let (machine, siem) = (Machine::new(), TcpListener::bind("127.0.0.1:0").unwrap());
    siem.set_nonblocking(true).unwrap();
    let receive =
        || siem.accept().map(|(stream, _)| read_to_string(stream).unwrap()).unwrap_or_default();
    let server = machine.serve(REPLAY);
    server.await_events(machine.expected_events());
    let url = format!("tcp://{}", siem.local_addr().unwrap());
    assert_eq!(
        server.ask(&format!("sinks add siem --type syslog --url {url} --min-severity high"))["format"],
        "cef"
    );
    std::thread::scope(|scope| {
        scope.spawn(|| wait_until("the test message", || receive().contains("Test message")));
        assert_eq!(server.ask("sinks test siem")["name"], "siem");
    });

    let devices = server.devices();
    server.ask(&format!("hunts start {}", devices[0]["ips"][0].as_str().unwrap()));
    wait_until("a failed delivery", || {
        // Closing with unread data resets the connection.
        let _ = siem.accept().and_then(|(mut stream, _)| stream.read_exact(&mut [0]));
        server.ask("sinks list")[0]["status"] == "failing"
    });
    drop(server);
    while siem.accept().is_ok() {}

    let server = machine.serve(REPLAY);
    let tail = "findings tail --since -1h --for 0 --min-severity high -o ndjson --token-file data/admin-token";
    let changes = machine.run(&format!("{tail} --server {}", server.url()), 0);
    assert!(changes.contains("indicator-seen"), "{changes}");
    let mut received = String::new();
    for change in changes.lines().map(|line| serde_json::from_str::<Value>(line).unwrap()) {
        let texts = [&change["key"], &change["first_step"], &change["devices"][0]["ip"]];
        wait_until("the finding", || {
            received += &receive();
            texts.iter().all(|text| received.contains(text.as_str().unwrap()))
        });
    }
    assert_eq!(server.ask("sinks remove siem")["removed"], true);
    server.stop();
}
