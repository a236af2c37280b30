//! `serve` mends its sensor's identity and its address, and waits for an interface.

use super::browser::Person;
use super::*;
use crate::live_capture::sh;

#[test]
fn a_damaged_lost_or_revoked_identity_is_replaced_while_it_runs() {
    const IDENTITY: &str = "data/sensor/identity/identity.pem";
    let machine = Machine::new();
    let server = machine.serve(LISTEN);
    let has_identity = || {
        fs::read_to_string(machine.path(IDENTITY)).is_ok_and(|text| text.contains("CERTIFICATE"))
    };
    fs::write(machine.path(IDENTITY), "damaged").unwrap();
    wait_until("a whole identity", has_identity);
    fs::remove_dir_all(machine.path("data/sensor/identity")).unwrap();
    wait_until("a new identity", has_identity);
    let sensors = server.ask("sensors list");
    assert_eq!(sensors.as_array().unwrap().len(), 1);
    server.ask(&format!("sensors revoke --yes {}", sensors[0]["id"].as_str().unwrap()));
    wait_until("a new sensor connects", || {
        let all = server.ask("sensors list");
        all.as_array()
            .unwrap()
            .iter()
            .any(|one| one["id"] != sensors[0]["id"] && one["version"] != "")
    });
    server.stop();
}

#[test]
fn a_missing_interface_is_waited_for_and_no_screen_is_green() {
    if !on_a_network("serve::repairs::a_missing_interface_is_waited_for_and_no_screen_is_green") {
        return;
    }
    lay_wire();
    let machine = Machine::new();
    let server = machine.serve(&format!("--interface {TAP}"));
    let person = Person::enrol(&server);
    server.stop();
    sh(&format!("ip link delete {TAP}"));

    let server = machine.serve(&format!("--interface {TAP}"));
    let cause = format!("the interface {TAP} is missing");
    let page = person.open(&server, "/console/findings").text();
    assert!(
        [machine.read("stdout"), server.failures(), page.clone()]
            .iter()
            .all(|text| text.contains(&cause))
    );
    assert!(!page.contains("site reporting"));
    lay_wire();
    wait_until("devices from the wire", || {
        let played = Command::new("python3")
            .args(["-c", PLAYER, WIRE])
            .arg(machine.path("ward.pcap"))
            .status();
        played.unwrap().success() && server.events() > 0
    });
    wait_until("doctor passes", || server.failures().is_empty());
    assert!(person.open(&server, "/console/findings").text().contains("1 site reporting"));
}

#[test]
fn it_follows_the_address_of_its_interface_and_of_no_other() {
    if !on_a_network("serve::repairs::it_follows_the_address_of_its_interface_and_of_no_other") {
        return;
    }
    lay_wire();
    sh(&format!(
        "ip address add 192.0.2.10/24 dev {TAP}; ip address add 203.0.113.10/24 dev {WIRE}"
    ));
    let machine = Machine::new();
    let _server = machine.serve("--listen 192.0.2.10");
    let doctor_says = |host: &str, text: &str| {
        let line = format!(
            "doctor --server https://{host}:8443 --token-file data/admin-token --ca data/authority/api-ca.pem"
        );
        String::from_utf8(machine.command(&line).output().unwrap().stdout).unwrap().contains(text)
    };
    sh(&format!("ip address flush dev {TAP}"));
    wait_until("the fault", || doctor_says("127.0.0.1", "✗ address: this machine no longer has"));
    sh(&format!("ip address add 198.51.100.7/24 dev {TAP}"));
    wait_until("the new address", || {
        doctor_says("198.51.100.7", "! address: this machine's address changed")
    });
    assert!(doctor_says("203.0.113.10", "✗ server"));
}
