//! Addresses that several devices share. The expected results are model-labelled.

use wardmesh_common::event::Event;
use wardmesh_common::rule::RuleName;

use super::*;
use crate::network::field::{events, lab_events};
use crate::network::modalities::store;
use crate::network::traffic::Traffic;

mod invariants;
mod layouts;

const SERVICE: &str = "172.22.8.100";
const INTRUDER: &str = "172.22.32.101";
const CLINIC: &str = "10.8.0.2";

impl Cluster {
    /// Ingests events at site `a` in their own time.
    fn live(&mut self, events: &[Event]) {
        self.offline.advance(events.iter().map(|event| event.observed_at).max().unwrap());
        let sensor = self.offline.sensor(&"a".parse().unwrap()).unwrap();
        self.ingest(sensor, events);
    }

    fn learned(history: &[Event]) -> Self {
        let mut cluster = Self::at(history[0].observed_at);
        cluster.live(history);
        cluster.offline.end_learning();
        cluster
    }

    fn then(&mut self, events: &[Event]) {
        self.live(events);
        self.settle_fully();
    }

    /// Also checks that the leader has nothing left to do.
    fn settle_fully(&mut self) {
        self.offline.settle();
        let before = self.inventory().to_string();
        self.offline.settle();
        assert_eq!(self.inventory().to_string(), before);
    }

    fn declare(&mut self, address: &str, kind: &str) {
        self.ok("POST networks/uses", json!({"address": address, "use": kind}));
        self.settle_fully();
    }

    /// The standing and use of an address.
    fn use_of(&self, address: &str) -> String {
        let found = self.list("networks/uses").into_iter().find(|one| one["address"] == address);
        found.map_or("single".to_owned(), |one| line(&one, &["standing", "use"]))
    }

    fn block_request(&self, rule: &str) -> String {
        format!("POST findings/{}/block", self.raised(rule)[0]["id"].as_str().unwrap())
    }

    /// Learns and approves the boundary policy `p`. Returns its simulation as text.
    fn boundary(&self, class: &str) -> String {
        self.ok("POST policies/p/learn", json!({"class": class, "level": "boundary"}));
        self.approve_twice("p").to_string()
    }

    fn admits(&self, client: &str, server: &str) -> bool {
        acl::Acl::of(self, "cisco-acl").passes(acl::flow(client, server, "tcp", 4_242))
    }
}

fn line(row: &Value, members: &[&str]) -> String {
    Vec::from_iter(members.iter().map(|member| row[member].as_str().unwrap_or("-"))).join(" ")
}

fn field_case(name: &str) -> Cluster {
    let mut cluster = Cluster::learned(&events(&format!("{name}-before")));
    cluster.then(&events(name));
    cluster
}

#[track_caller]
fn assert_two_units(cluster: &Cluster) {
    let inventory = cluster.inventory();
    assert_eq!(line(inventory.one("model", "Echo 5"), &["class", "serial"]), "ultrasound SN70311");
    let monitor = inventory.one("model", "Vital 7");
    assert!(monitor["class"] == "patient-monitor" && monitor["serial"] != "SN70311", "{inventory}");
}

#[test]
fn two_units_behind_a_bridge_keep_their_addresses() {
    let cluster = Cluster::of(&events("one-mac-two-units"));
    assert_two_units(&cluster);
    cluster.inventory().assert_class("10.72.2.51", "ultrasound");
    cluster.inventory().assert_class("10.72.2.52", "patient-monitor");
}

#[test]
fn a_nat_is_none_of_its_units_until_a_person_says_so() {
    const NAT: &str = "10.67.2.50";
    let mut cluster = field_case("nat-gateway");
    assert_two_units(&cluster);
    let inventory = cluster.inventory();
    assert_eq!(line(inventory.one("ips", NAT), &["class", "model", "os"]), "router - -");
    assert!(inventory.all("hostnames", "PC07").is_empty(), "{inventory}");
    assert_eq!(cluster.use_of(NAT), "established relay");
    assert_eq!(
        inventory.one("model", "Echo 5")["via"],
        json!([inventory.one("use", "relay")["id"]])
    );
    assert_eq!(cluster.alarms(), [""; 0]);

    cluster.declare(NAT, "single");
    cluster.inventory().assert_len(inventory.0.len() - 2);
    let record = line(cluster.inventory().one("ips", NAT), &["class", "model", "serial"]);
    assert_eq!(record, "ultrasound Echo 5 SN70311");
    cluster.ok(&format!("DELETE networks/uses?address={NAT}"), Value::Null);
    cluster.settle_fully();
    assert_eq!(cluster.inventory().to_string(), inventory.to_string());
}

#[test]
fn a_modality_alone_behind_a_nat_is_identified_and_keeps_its_id_beside_a_second_unit() {
    let mut history = events("nat-gateway-before");
    history.retain(|event| event.values("hl7.model") != ["Vital 7"]);
    let mut cluster = Cluster::learned(&history);
    let record = |cluster: &Cluster| {
        line(cluster.inventory().one("ips", "10.67.2.50"), &["id", "class", "model", "serial"])
    };
    let before = record(&cluster);
    assert!(before.ends_with("ultrasound Echo 5 SN70311"), "{before}");
    cluster.then(&events("nat-gateway"));
    assert_two_units(&cluster);
    assert_eq!(record(&cluster), before);
}

#[test]
fn an_adapter_that_goes_from_laptops_to_an_ultrasound_raises_nothing_high() {
    let cluster = field_case("adapter-to-ultrasound-for-a-week");
    cluster.inventory().assert_class("10.69.3.60", "ultrasound");
    let alarms = cluster.alarms();
    assert!(alarms.iter().all(|one| one.starts_with("medium")), "{alarms:?}");
}

#[test]
fn one_laptop_in_a_vpn_pool_is_listed_once() {
    let cluster = field_case("vpn-pool");
    let inventory = cluster.inventory();
    assert_eq!(inventory.one("hostnames", "RAD1")["ips"], json!(["10.68.9.202"]));
    assert_eq!(inventory.one("class", "imaging-workstation")["ips"], json!(["10.68.9.202"]));
    for ip in ["10.68.9.201", "10.68.9.203"] {
        assert!(!inventory.one("ips", ip)["os"].to_string().contains("Windows"));
        assert_eq!(cluster.use_of(ip), "established pool");
    }
    assert_eq!(cluster.alarms(), [""; 0]);
}

#[test]
fn a_locally_administered_address_is_a_new_device_unless_it_is_a_phones() {
    let study = store("6.1", ["Acme", "Echo 9", "A10001"]);
    let browsing =
        b"GET / HTTP/1.1\r\nUser-Agent: Mozilla/5.0 (iPhone; CPU iPhone OS 17_1)\r\n\r\n";
    for (port, request, expected) in [(104, &study[..], 1), (80, &browsing[..], 0)] {
        let start = || Traffic::local("10.0.0.9", "10.0.0.10");
        let mut cluster = Cluster::learned(&start().events());
        let later = start().after(Duration::from_hours(48));
        cluster.then(
            &later
                .client([0x52, 0x54, 0, 1, 2, 3], "10.0.0.7", 64)
                .tcp(port, request, &[])
                .events(),
        );
        assert_eq!(cluster.raised("new-device").len(), expected, "port {port}");
    }
}

/// The lab with keepalived and haproxy, after its baseline was repeated every 12 hours.
pub(super) fn lab(repeats: u32) -> Cluster {
    lab_from(&lab_events("balancer-baseline"), repeats)
}

fn lab_from(baseline: &[Event], repeats: u32) -> Cluster {
    let history = (0..repeats).rev().flat_map(|back| {
        let shift = Duration::from_hours(12) * back;
        baseline
            .iter()
            .map(move |one| Event { observed_at: one.observed_at.minus(shift), ..one.clone() })
    });
    let cluster = Cluster::learned(&Vec::from_iter(history));
    for (prefix, zone) in
        [("172.22.8.0/24", "server"), ("172.22.16.0/23", "clinical"), ("10.8.0.0/24", "vpn")]
    {
        cluster.ok("POST networks", json!({"site": "a", "prefix": prefix, "zone": zone}));
    }
    cluster
}

#[track_caller]
fn assert_quiet_failover(cluster: &Cluster) {
    let mut alarms = cluster.alarms();
    // The clinic happens to send no DNS query in the baseline, and its first ones before the failover.
    alarms.retain(|one| *one != format!("medium new-service a {CLINIC}"));
    assert_eq!(
        alarms,
        [""; 0],
        "{}\n{}",
        cluster.inventory(),
        cluster.get("networks/uses")["data"]
    );
}

#[track_caller]
fn assert_only_the_intruder_acts(cluster: &Cluster) {
    let incident = &cluster.raised("incident")[0];
    let title = line(incident, &["title"]);
    assert!(title.split(" at a ").next().unwrap().contains(INTRUDER), "{title}");
    for step in incident["timeline"].as_array().unwrap() {
        assert_eq!(step["source"]["name"], "off01", "{step}");
    }
}

#[track_caller]
fn assert_only_the_intruder_is_blocked(cluster: &Cluster) {
    let block = cluster.ok(&cluster.block_request("incident"), json!({}));
    let own = json!([INTRUDER, "fd22::32:18f4:e368:b685:20df", "fd22::32:dfd4:c06a:b056:d5d6"]);
    assert_eq!(block["definition"]["bindings"]["a"]["role:offender"], own);
}

#[test]
fn a_failover_keeps_one_service_and_an_intrusion_through_it_names_the_intruder() {
    for repeats in [30, 1] {
        let mut cluster = lab(repeats);
        let service =
            |cluster: &Cluster| line(cluster.inventory().one("ips", SERVICE), &["id", "class"]);
        let before = service(&cluster);
        cluster.then(&lab_events("balancer-failover"));
        assert_quiet_failover(&cluster);
        assert_eq!(service(&cluster), before);
        assert_eq!(cluster.use_of(SERVICE), "established service");
        let inventory = cluster.inventory();
        for ip in ["172.22.8.11", "172.22.8.12"] {
            let record = line(inventory.one("ips", ip), &["class", "display_name", "model"]);
            assert_eq!(record, format!("load-balancer {ip} -"), "{inventory}");
        }
        assert_eq!(inventory.one("class", "infusion-pump")["model"], "Infusomat Space");
        for serial in ["70412", "K4471", "SKJ2210", "Q5PX81"] {
            inventory.one("serial", serial);
        }

        cluster.then(&lab_events("balancer-intrusion"));
        assert_only_the_intruder_acts(&cluster);
        assert_only_the_intruder_is_blocked(&cluster);
        let standby =
            cluster.ok(&cluster.block_request("incident"), json!({"peer": "172.22.8.12"}));
        let dependents = standby["warnings"].to_string();
        assert!(dependents.contains("XR01") && dependents.contains("archive"), "{standby}");
        let chosen = cluster.ok(&cluster.block_request("incident"), json!({"peer": SERVICE}));
        assert!(chosen["warnings"].to_string().contains("MR01"), "{chosen}");
    }
}

#[test]
fn an_address_that_is_advertised_once_before_its_first_use_is_a_service() {
    let mut baseline = lab_events("balancer-baseline");
    let is_advertisement = |event: &mut Event| !event.values("service.address").is_empty();
    let mut first = Vec::from_iter(baseline.extract_if(.., is_advertisement)).remove(0);
    first.observed_at = baseline[0].observed_at;
    baseline.insert(0, first);
    let cluster = lab_from(&baseline, 1);
    assert_eq!(cluster.use_of(SERVICE), "established service");
    assert_eq!(cluster.inventory().one("ips", SERVICE)["ips"], json!([SERVICE]));
}

#[test]
fn a_balancers_finding_waits_for_its_clients_and_is_raised_without_one() {
    let mut cluster = lab(1);
    cluster.then(&lab_events("balancer-failover"));
    let mut relayed = lab_events("balancer-intrusion");
    relayed.retain(|event| {
        let ends = [event.device.ip, event.peer.as_ref().and_then(|peer| peer.ip)];
        !ends.contains(&INTRUDER.parse().ok())
    });
    cluster.live(&relayed);
    for expected in [0, 0, 0, 1] {
        cluster.offline.follow_behaviours().unwrap();
        assert_eq!(cluster.raised("dicom-harvesting").len(), expected, "{:?}", cluster.alarms());
    }
}

#[test]
fn a_clients_finding_does_not_hide_a_later_act_of_its_balancer() {
    let mut cluster = lab(1);
    cluster.then(&lab_events("balancer-failover"));
    let intrusion = lab_events("balancer-intrusion");
    let (own, relayed): (Vec<_>, Vec<_>) = intrusion.into_iter().partition(|event| {
        let ends = [event.device.ip, event.peer.as_ref().and_then(|peer| peer.ip)];
        ends.contains(&INTRUDER.parse().ok())
    });
    cluster.then(&own);
    let [client] = &cluster.raised("dicom-harvesting")[..] else {
        panic!("{:?}", cluster.alarms())
    };
    let id = client["id"].as_str().unwrap();
    cluster.ok(&format!("PATCH findings/{id}"), json!({"status": "resolved"}));
    let later = relayed
        .into_iter()
        .map(|one| Event { observed_at: one.observed_at.plus(Duration::from_mins(30)), ..one });
    cluster.then(&Vec::from_iter(later));
    let all = cluster.raised("dicom-harvesting");
    assert!(all.iter().any(|one| one["id"] != id && one["status"] == "open"), "{}", json!(all));
}

#[test]
fn a_clinic_behind_a_vpn_is_no_care_host_until_it_is_declared_single() {
    let mut cluster = lab(30);
    cluster.boundary("mr-scanner");
    assert!(!cluster.admits(CLINIC, "172.22.16.20") && cluster.admits(SERVICE, "172.22.16.20"));
    cluster = lab(30);
    cluster.declare(CLINIC, "single");
    cluster.boundary("mr-scanner");
    assert!(cluster.admits(CLINIC, "172.22.16.20"));
}

#[test]
fn a_host_that_a_medical_device_calls_is_blocked_only_by_choice() {
    let mut ward = Cluster::ward("infusion-pump");
    ward.accuse("10.0.0.5");
    ward.refuses(
        &ward.block_request("port-scan"),
        json!({}),
        "(10.0.0.10), and block it with --peer 10.0.0.5",
    );
    ward.ok(&ward.block_request("port-scan"), json!({"peer": "10.0.0.5"}));
}

#[test]
fn the_consequences_of_a_wide_attack_name_the_clients_of_every_server() {
    const INTRUDER: &str = "10.0.0.9";
    let servers = Vec::from_iter((101..=120).map(|host| format!("10.0.0.{host}")));
    let mut traffic = Traffic::new().on_link(End::Client, INTRUDER);
    for (server, number) in servers.iter().zip(1..) {
        traffic = traffic.on_link(End::Client, &format!("10.0.0.{}", 20 + number));
        traffic = traffic.on_link(End::Server, server).own_report(number, "Flow 1");
    }
    let mut cluster = Cluster::learned(&traffic.events());
    cluster.settle_fully();
    cluster.accuse_of_reaching(INTRUDER, &servers);
    let finding = line(&cluster.raised("port-scan")[0], &["id"]);
    let consequences = cluster.get(&format!("findings/{finding}/consequences"));
    assert_eq!(column(&consequences["dependents"], "count"), json!([1; 20].as_slice()));
}

impl Cluster {
    /// Raises a `port-scan` finding whose source is an address.
    fn accuse(&mut self, ip: &str) {
        self.accuse_of_reaching(ip, &[]);
    }

    /// The same, with the addresses that answered it.
    fn accuse_of_reaching(&mut self, ip: &str, targets: &[String]) {
        use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts, Endpoint};
        use wardmesh_domain::state::detection::findings::Severity;

        let key = AlertKey::new(RuleName::PortScan, "a".parse().ok(), "one");
        let mut alert =
            Alert::new(key, Severity::High, "Scan".to_owned(), self.offline.state().at());
        let device = line(self.inventory().one("ips", ip), &["id"]).parse().ok();
        alert.facts.source = Some(Endpoint { device, ip: ip.parse().ok(), mac: None });
        alert.targets = targets.iter().map(|ip| (ip.parse().unwrap(), true)).collect();
        let alerts = Alerts { raise: vec![alert], clear: Vec::new() };
        self.offline.apply(alerts.into_action(wardmesh_common::id::TenantId::default_tenant()));
    }
}

#[test]
fn declarations_are_checked_and_stay_within_their_site() {
    let mut cluster = Cluster::of(&events("nat-gateway"));
    cluster.add_sensor("b");
    let body = |address: &str, kind: &str| json!({"site": "a", "address": address, "use": kind});
    for (body, reason) in [
        (body("10.8.0.1/24", "pool"), "host bits"),
        (body("0.0.0.0/0", "pool"), "every address"),
        (body("ff:ff:ff:ff:ff:ff", "pool"), "one station"),
        (body("archive", "pool"), "not an IP address"),
        (body("10.8.0.1", "nat"), "relay"),
        (json!({"address": "10.8.0.1", "use": "pool"}), "--site"),
    ] {
        cluster.refuses("POST networks/uses", body, reason);
    }
    let withdraw = "DELETE networks/uses?site=a&address=10.8.0.0/24";
    cluster.refuses(withdraw, Value::Null, "10.8.0.0/24");
    cluster.ok("POST networks/uses", body("10.8.0.0/24", "pool"));
    let token = cluster.token_for("other", "admin", &["b"]);
    let ask = |request, body| cluster.request_as(Some(&token), request, &body);
    assert!(ask("GET networks/uses", Value::Null).1.contains(r#""data":[]"#));
    assert_eq!(ask("POST networks/uses", body("10.8.0.0/24", "single")).0, 404);
    assert_eq!(ask(withdraw, Value::Null).0, 404);
    assert_eq!(cluster.use_of("10.8.0.0/24"), "declared pool");
}
