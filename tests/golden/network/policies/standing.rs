//! A community hospital's rules after their approval: addresses move, and the firewall may not have what was confirmed.
//!
//! The history is four of its 14 days, with the rarer traffic of the others. A later capture holds what a mirror before the filter shows.

use std::path::{Path, PathBuf};

use super::acl::{Acl, flow};
use super::care::has;
use super::*;

/// Shortly after the history, and half a day before the later captures.
const APPROVED_AT: Timestamp = Timestamp::from_parts(1_798_836_000, 0);
const LATER: Timestamp = Timestamp::from_parts(1_798_880_460, 0);

const CLINICAL: [&str; 5] =
    ["10.20.20.0/24", "10.20.21.0/24", "10.20.24.0/24", "10.20.32.0/22", "10.20.36.0/24"];

const OTHER_ZONES: [(&str, &str); 8] = [
    ("10.20.0.0/24", "server"),
    ("10.20.1.0/24", "server"),
    ("10.20.203.0/24", "server"),
    ("10.20.16.0/22", "office"),
    ("10.20.40.0/22", "office"),
    ("10.20.60.0/24", "office"),
    ("10.20.200.0/24", "vpn"),
    ("10.20.201.0/24", "vpn"),
];

pub(super) fn file(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/network/policies/standing").join(name)
}

fn hospital() -> Cluster {
    Cluster::prepared("standing", || {
        let mut ward = Cluster::at(APPROVED_AT);
        ward.replay("a", &Sensor::Current.read(&file("history.pcap.gz")));
        CLINICAL.iter().for_each(|prefix| ward.zone(prefix, "clinical"));
        OTHER_ZONES.iter().for_each(|(prefix, zone)| ward.zone(prefix, zone));
        ward.offline.settle();
        ward
    })
}

fn with_policy(class: &str, level: &str) -> Cluster {
    let ward = hospital();
    ward.roll_out("p", json!({"class": class, "level": level}));
    ward
}

impl Cluster {
    /// Learns, approves and confirms a policy at site `a`.
    pub(super) fn roll_out(&self, name: &str, selector: Value) {
        self.ok(&format!("POST policies/{name}/learn"), selector);
        self.approve_twice(name);
        self.ok(
            &format!("POST policies/{name}/confirm"),
            json!({"site": "a", "format": "nftables"}),
        );
    }

    pub(super) fn status(&self, name: &str) -> Value {
        self.get(&format!("policies/{name}"))["sites"][0].take()
    }

    pub(super) fn nftables(&self, name: &str) -> String {
        let request = format!("GET policies/{name}/export?site=a&format=nftables&enforce=true");
        self.ok(&request, Value::Null).as_str().unwrap().to_owned()
    }

    /// An export without its header, as `nft list ruleset` shows it.
    pub(super) fn listing(&self, name: &str) -> String {
        let rules = self.nftables(name);
        rules.lines().filter(|line| !line.starts_with('#')).flat_map(|line| [line, "\n"]).collect()
    }

    /// The status and the body of a confirmation with a listing.
    pub(super) fn check_loaded(&mut self, name: &str, listing: &str) -> (u16, String) {
        self.wait(1);
        let body = json!({"site": "a", "loaded": listing});
        self.request_as(None, &format!("POST policies/{name}/confirm"), &body)
    }

    pub(super) fn wait(&mut self, minutes: u64) {
        let now = self.offline.state().at();
        self.offline.advance(now.plus(Duration::from_mins(minutes)));
        self.offline.settle();
    }

    /// The severity, rule and title of each open finding about a policy, after a check.
    pub(super) fn about_policies(&mut self) -> Vec<String> {
        self.offline.check_policies().unwrap();
        let open = self.list("findings?status=open&limit=1000");
        let lines = open.iter().map(|one| {
            ["severity", "rule", "title"].map(|member| one[member].as_str().unwrap()).join(" ")
        });
        let mut lines = Vec::from_iter(lines.filter(|line| line.contains(" policy-")));
        lines.sort();
        lines
    }

    /// Plays a later capture, and returns the findings about policies that it adds.
    fn later(&mut self, name: &str) -> Vec<String> {
        let before = self.about_policies();
        self.offline.advance(LATER);
        let sensor = self.offline.sensor(&"a".parse().unwrap()).unwrap();
        self.ingest(sensor, &Sensor::Current.read(&file(&format!("{name}.pcap"))));
        self.offline.settle();
        let mut after = self.about_policies();
        after.retain(|line| !before.contains(line));
        after
    }

    fn question(&self, id: &str) -> Value {
        let review = self.review();
        let questions = review["questions"].as_array().unwrap();
        let found = questions.iter().find(|one| one["id"].as_str().unwrap().starts_with(id));
        found.unwrap_or_else(|| panic!("{}", review["questions"])).clone()
    }
}

#[track_caller]
pub(super) fn assert_only(findings: &[String], parts: &[&str]) {
    let [only] = findings else { panic!("{findings:#?}") };
    assert!(parts.iter().all(|part| only.contains(part)), "{only}");
}

#[test]
fn a_network_policy_covers_pumps_that_move_and_arrive() {
    let mut ward = hospital();
    ward.roll_out("p", json!({"site": "a", "networks": CLINICAL}));
    let rules = ward.nftables("p");
    let before = ward.status("p");
    assert_eq!(ward.later("pumps-move-and-arrive"), [""; 0]);
    let after = ward.status("p");
    assert_eq!(after["covered_devices"], before["covered_devices"].as_u64().unwrap() + 1);
    assert_eq!(after["protected_devices"], after["covered_devices"]);
    // The clinic's ECG cart is in an office network.
    assert_eq!((&after["outside_devices"], &after["status"]), (&json!(1), &json!("deployed")));
    assert_eq!(ward.nftables("p"), rules);
}

#[test]
fn a_class_policy_counts_the_pumps_that_it_has_lost_until_they_are_approved_again() {
    let mut ward = with_policy("infusion-pump", "contain");
    assert_eq!(ward.status("p")["coverage"], "8 of 8 covered");
    assert_only(&ward.later("pumps-move-and-arrive"), &["low policy-drift", "now uses"]);
    assert_eq!(ward.about_policies().iter().filter(|one| one.contains("now uses")).count(), 1);
    let status = ward.status("p");
    assert_eq!(
        (&status["coverage"], &status["protected_devices"]),
        (&json!("6 of 9 covered"), &json!(6))
    );

    ward.wait(1);
    ward.approve_twice("p");
    ward.confirm();
    assert!(!ward.about_policies().iter().any(|one| one.contains("policy-drift")));
    assert_eq!(ward.status("p")["coverage"], "9 of 9 covered");
}

#[test]
fn a_computer_that_inherits_an_address_is_named_and_affects_no_other_policy() {
    let mut ward = with_policy("ecg-recorder", "boundary");
    let others = ["patient-monitor", "infusion-pump", "ct-scanner"];
    for class in others {
        ward.roll_out(class, json!({"class": class, "level": "boundary"}));
    }
    let protected =
        |ward: &Cluster| others.map(|name| ward.status(name)["protected_devices"].take());
    let before = protected(&ward);
    let findings = ward.later("clinic-computer-gets-the-carts-address");
    assert_only(&findings, &["medium policy-drift", "'p'", "computer", "is now under these rules"]);
    assert!(protected(&ward) == before && !before.contains(&json!(0)), "{before:?}");
    let blocked = ward.list("policies/p/blocked");
    assert_eq!(column(&json!(blocked), "peers"), json!([["198.18.23.12"]]));
    assert!(blocked[0]["reason"].to_string().contains("a computer"), "{blocked:?}");
}

#[test]
fn the_approval_asks_about_a_vendors_moving_name() {
    let mut ward = with_policy("ct-scanner", "boundary");
    let question = ward.question("dns:");
    assert_eq!(question["kind"], "name");
    assert!(question["question"].to_string().contains("tcp 443 to the whole internet?"));
    assert_only(
        &Vec::from_iter(
            ward.later("vendor-cloud-changes-address")
                .into_iter()
                .filter(|one| one.starts_with("high")),
        ),
        &["policy-interruption", "198.18.21.40"],
    );

    ward.answer(json!({question["id"].as_str().unwrap(): "internet"}));
    ward.ok("POST policies/p/learn", json!({"class": "ct-scanner", "level": "boundary"}));
    ward.wait(1);
    ward.approve_twice("p");
    assert!(ward.passes("10.20.24.21", "198.18.99.9", 443));
    assert!(!ward.passes("10.20.24.21", "198.18.99.9", 8_443));
    assert!(!has(&ward.review()["questions"], "kind", "name"));
    ward.confirm();
    assert!(!ward.about_policies().iter().any(|one| one.contains("policy-interruption")));
}

#[test]
fn a_technicians_new_lease_is_foretold_and_wakes_nobody() {
    let mut ward = with_policy("infusion-pump", "boundary");
    let detail = ward.question("10.20.16.0/22")["detail"].to_string();
    assert!(detail.contains("only as long as the lease") && detail.contains("reserve"), "{detail}");
    let findings = ward.later("technician-checks-a-pump");
    assert_only(&findings, &["low policy-violated", "tcp 443 from 10.20.16.205"]);
    assert!(has(&json!(ward.list("policies/p/blocked")), "service", "tcp 443"));
}

#[test]
fn a_reset_to_a_forbidden_call_is_a_leak() {
    let mut ward = with_policy("infusion-pump", "contain");
    let findings = ward.later("closed-ports-answer");
    assert!(findings.iter().any(|one| one.starts_with("high policy-drift")), "{findings:#?}");
    assert_eq!(ward.status("p")["protected_devices"], 0);
}

#[test]
fn only_the_equipments_own_listing_with_the_stamp_passes_the_check() {
    let mut ward = hospital();
    ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "contain"}));
    ward.approve_twice("p");
    let first = ward.listing("p");
    let stamp = ward.status("p")["stamp"].take();
    assert!(
        first.contains(&format!("counter comment \"{}-nftables\"", stamp.as_str().unwrap())),
        "{first}"
    );
    assert_eq!(ward.check_loaded("p", "").0, 409);
    assert!(ward.check_loaded("p", &ward.nftables("p")).1.contains("this is the export"));
    assert_eq!(ward.status("p")["status"], "approved");

    assert_eq!(ward.check_loaded("p", &first).0, 200);
    let confirmed = ward.status("p");
    assert_eq!(ward.check_loaded("p", &first).0, 200);
    let repeated = ward.status("p");
    assert_eq!(
        (&repeated["confirmed_at"], &repeated["deployed_stamp"]),
        (&confirmed["confirmed_at"], &stamp)
    );
    assert_ne!(repeated["checked_at"], confirmed["checked_at"]);

    // The same revision with new addresses is approved, and not loaded.
    ward.later("pumps-move-and-arrive");
    ward.approve_twice("p");
    assert_ne!(ward.status("p")["stamp"], stamp);
    let (status, text) = ward.check_loaded("p", &first);
    assert!(
        status == 409 && text.contains("still has the rules that were confirmed before"),
        "{text}"
    );
    assert_eq!(ward.status("p")["coverage"], "6 of 9 covered");
    assert_eq!(ward.check_loaded("p", &ward.listing("p")).0, 200);
    assert_eq!(ward.status("p")["coverage"], "9 of 9 covered");
}

#[test]
fn the_last_complete_approval_stays_exportable_until_the_next_or_a_withdrawal() {
    let mut ward = with_policy("infusion-pump", "contain");
    let token =
        ward.ok("POST groups", json!({"name": "g", "policy": "p", "site": "a"}))["token"].take();
    let contained = |ward: &Cluster| {
        ward.list("figures").into_iter().find(|one| one["key"] == "contained").unwrap()["value"]
            .take()
    };
    let first = ward.nftables("p");
    let listing = ward.listing("p");
    let combined = "GET sites/a/rules?format=nftables&enforce=true";
    let assert_unchanged = |ward: &mut Cluster| {
        assert_eq!(ward.nftables("p"), first);
        assert_eq!(ward.ok(combined, Value::Null), first);
        let (status, feed) = ward.request_as(token.as_str(), "GET groups/g/feed", &Value::Null);
        assert_eq!((status, feed.lines().count()), (200, 8), "{feed}");
        assert_eq!(
            (contained(ward), ward.status("p")["exportable_revision"].take()),
            (json!(8), json!(1))
        );
        assert_eq!(ward.check_loaded("p", &listing).0, 200);
    };
    ward.ok("POST policies/p/learn", json!({"class": "infusion-pump", "level": "boundary"}));
    assert_unchanged(&mut ward);
    ward.sign("p");
    assert_eq!(ward.status("p")["status"], "needs-second-approval");
    assert_unchanged(&mut ward);

    ward.ok("POST policies/p/withdraw", json!({"site": "a"}));
    ward.sign("p");
    ward.refuses(
        "GET policies/p/export?site=a&format=nftables&enforce=true",
        Value::Null,
        "a clinical engineer must",
    );
    ward.approve_twice("p");
    assert!(ward.nftables("p").contains("revision 2, mode enforce"));
}

#[test]
fn the_downloadable_list_of_a_windows_scanner_fits() {
    const SCANNER: &str = "10.0.0.10";
    const ARCHIVE: &str = "10.120.102.110";
    const CONTROLLERS: [&str; 4] =
        ["10.120.100.110", "10.120.100.120", "10.120.101.110", "10.120.101.120"];
    let mut ward = Cluster::new();
    // A sensor sees the scanner's subnet.
    ward.talk(STRANGER, SERVER, 80);
    for controller in CONTROLLERS {
        for port in [53, 88, 135, 389, 445, 464, 636, 3_268, 3_269, 49_667] {
            ward.call(flow(SCANNER, controller, "tcp", port), true);
        }
        for port in [53, 88, 123, 389] {
            ward.call(flow(SCANNER, controller, "udp", port), true);
        }
    }
    ward.call(flow(SCANNER, ARCHIVE, "tcp", 104), true);
    ward.relabel(&format!("ip={SCANNER}"), json!({"class": "ct-scanner"}));
    ward.ok("POST policies/p/learn", json!({"class": "ct-scanner", "level": "services"}));
    ward.approve_twice("p");
    let [short, whole] = ["radius-dacl", "cisco-acl"].map(|format| Acl::of(&ward, format));
    let plain = ward.ok(
        "GET policies/p/export?site=a&format=ise-dacl&enforce=true&max_entries=99",
        Value::Null,
    );
    let bytes = plain.as_str().unwrap().lines().map(|line| line.len() + "ip:inacl#10=".len() + 8);
    assert!(bytes.sum::<usize>() > 3_500, "{plain}");
    for server in CONTROLLERS.into_iter().chain([ARCHIVE, "10.120.100.111", "198.19.7.66"]) {
        for port in [short.ports(), whole.ports()].concat() {
            for call in ["tcp", "udp"].map(|protocol| flow(SCANNER, server, protocol, port)) {
                assert_eq!(short.delivers(call), whole.delivers(call), "{call:?}");
            }
        }
    }
}
