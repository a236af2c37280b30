//! The reach table, and the rules for real programs with IPv6 and NFS. `tests/system/protect` checks the table against nftables.

use super::acl::{Acl, flow};
use super::care::has;
use super::levels::deployed;
use super::shared::lab;
use super::*;

const SCANNER: &str = "172.22.16.20";

/// The states of one kind of row's inbound cells for ransomware's paths over IPv6.
fn ipv6_states(review: &Value, kind: &str) -> Vec<Value> {
    let table = &review["reach"];
    let row = table["rows"].as_array().unwrap().iter().find(|row| row["kind"] == kind).unwrap();
    let cells = table["columns"].as_array().unwrap().iter().zip(row["cells"].as_array().unwrap());
    let mut states: Vec<_> = cells
        .filter(|(column, _)| column["family"] == "ipv6" && column["direction"] == "inbound")
        .filter(|(column, _)| column["kind"] == "ransomware-paths")
        .map(|(_, cell)| cell["state"].clone())
        .collect();
    states.dedup();
    states
}

#[test]
fn nftables_covers_ipv6_by_mac_address_and_the_other_formats_say_that_it_is_open() {
    let lab = lab(2);
    lab.ok("POST policies/p/learn", json!({"class": "mr-scanner", "level": "boundary"}));
    lab.approve_twice("p");
    let export = |format| {
        lab.ok(&format!("GET policies/p/export?site=a&enforce=true&format={format}"), Value::Null)
            .to_string()
    };
    let rules = export("nftables");
    assert!(
        rules.contains("3c:52:82:62:10:14") && rules.contains("::3e52:82ff:fe62:1014"),
        "{rules}"
    );
    assert!(
        !rules.contains("Not covered: IPv6") && export("cisco-acl").contains("Not covered: IPv6")
    );
    assert_eq!(ipv6_states(&lab.review(), "other-internal"), ["closed"]);
    let review = lab.ok("GET policies/p/review?site=a&format=cisco-acl", Value::Null);
    assert_eq!(ipv6_states(&review, "other-internal"), ["open"]);
    assert!(has(&review["cautions"], "kind", "ipv6-open"), "{}", review["cautions"]);
}

#[test]
fn a_prefix_covers_ipv6_while_every_host_on_its_vlan_is_under_the_policy() {
    const PREFIX: &str = "fd00:0:0:7::/64";
    let mut ward = Cluster::new();
    ward.play(DEVICE, (11, 11), |exchange| exchange.datagrams(4_000, &[7; 40], &[7; 40]));
    for ip in ["ip=10.0.0.10", "ip=10.0.0.11"] {
        ward.relabel(ip, json!({"class": "lab-analyser"}));
    }
    for prefix in ["10.0.0.0/24", PREFIX] {
        ward.ok("POST networks", json!({"site": "a", "prefix": prefix, "vlan": 7}));
    }
    ward.ok("POST policies/p/learn", json!({"class": "lab-analyser", "level": "contain"}));
    let export = |ward: &Cluster, more: &str| {
        let path = format!("GET policies/p/export?site=a&enforce=true&format=cisco-acl{more}");
        let rules = ward.ok(&path, Value::Null).to_string();
        [
            rules.contains(&format!("deny tcp any {PREFIX} eq 445")),
            rules.contains("Not covered: IPv6"),
        ]
    };
    ward.approve_twice("p");
    assert_eq!(export(&ward, ""), [true, false]);
    assert_eq!(export(&ward, "&network=10.0.0.10"), [false, true]);
    ward.talk(STRANGER, DEVICE, 8_000);
    ward.approve_twice("p");
    assert_eq!(export(&ward, ""), [false, true]);
}

#[test]
fn no_range_that_follows_from_nfs_opens_administration() {
    const FILE_SERVER: &str = "172.22.8.40";
    let lab = lab(2);
    for level in ["boundary", "peers", "services"] {
        lab.ok("POST policies/p/learn", json!({"class": "mr-scanner", "level": level}));
        assert_eq!(lab.approve_twice("p")["blocked"], json!([]), "{level}");
        let acl = Acl::of(&lab, "cisco-acl");
        for (port, passes) in
            [(2_049, true), (40_404, true), (445, false), (3_389, false), (5_900, false)]
        {
            assert_eq!(
                acl.passes(flow(SCANNER, FILE_SERVER, "tcp", port)),
                passes,
                "{level}: {port}"
            );
        }
    }
}

#[test]
fn a_reset_is_no_cut() {
    const RST_ACK: u8 = 0x14;
    const FLAGS_AT: usize = 14 + 20 + 13;
    let call = flow("10.20.1.21", "10.20.0.20", "tcp", 2_575);
    for (is_reset, is_reported) in [(true, false), (false, true)] {
        let mut ward = deployed("monthly-drug-library", "infusion-pump", "boundary");
        for _ in 0..5 {
            ward.send(call, |frames| {
                frames.truncate(if is_reset { 2 } else { 1 });
                frames.iter_mut().skip(1).for_each(|(_, frame)| frame[FLAGS_AT] = RST_ACK);
            });
        }
        assert_eq!(ward.checked("policy-interruption").is_some(), is_reported);
    }
}
