//! From packets to questions, and from an answer to the devices.

use super::*;

/// The class of each family in the captures. Other hosts are no equipment.
const CLASSES: [(&str, &str); 11] = [
    ("BD Alaris", "infusion-pump"),
    ("Baxter Sigma", "infusion-pump"),
    ("Smiths Medical", "infusion-pump"),
    ("Fresenius Kabi", "infusion-pump"),
    ("BD Pyxis", "dispensing-cabinet"),
    ("Hillrom", "hospital-bed"),
    ("Dräger", "ventilator"),
    ("Masimo", "pulse-oximeter"),
    ("Welch Allyn", "patient-monitor"),
    ("Philips IntelliVue", "patient-monitor"),
    ("Philips Avalon", "patient-monitor"),
];

/// A row of a capture's table.
struct Unit {
    /// `None` if it is no equipment.
    class: Option<&'static str>,
    is_idle: bool,
    is_later: bool,
}

fn units(name: &str) -> BTreeMap<String, Unit> {
    let table = std::fs::read_to_string(file(&format!("{name}.tsv"))).unwrap();
    let rows = table.lines().skip(1).map(|line| {
        let cells = Vec::from_iter(line.split('\t'));
        let class = CLASSES
            .iter()
            .find(|(family, _)| cells[1].starts_with(family))
            .map(|(_, class)| *class);
        (
            cells[0].to_owned(),
            Unit {
                class,
                is_idle: cells.get(2) == Some(&"idle"),
                is_later: cells.get(2) == Some(&"later"),
            },
        )
    });
    rows.collect()
}

fn answer_all(cluster: &Cluster, units: &BTreeMap<String, Unit>) -> usize {
    cluster.answer_by_samples(40, |device| {
        units
            .get(text(&device["macs"][0]))
            .and_then(|unit| unit.class)
            .unwrap_or("ignore")
            .to_owned()
    })
}

/// The active units without their class, and the hosts with a class of equipment that is not theirs.
fn misses(cluster: &Cluster, units: &BTreeMap<String, Unit>) -> (Vec<String>, Vec<String>) {
    let classes = cluster.classes_by_mac();
    let is_equipment = |class: &str| CLASSES.iter().any(|(_, known)| *known == class);
    let mut unnamed = Vec::new();
    let mut wrong = Vec::new();
    for (mac, unit) in units {
        let class = classes[mac].as_str();
        if is_equipment(class) && unit.class != Some(class) {
            wrong.push(format!("{mac} is no {class}"));
        } else if let Some(right) = unit.class.filter(|right| *right != class && !unit.is_idle) {
            unnamed.push(format!("{mac} {right}"));
        }
    }
    (unnamed, wrong)
}

#[test]
fn a_few_answers_name_the_fleets_and_no_computer() {
    let cluster = Cluster::of(&anonymous(events("lookalikes")));
    let questions = cluster.fleet_questions();
    assert!(questions.iter().rev().is_sorted_by_key(|one| one["devices"].as_u64()));
    assert_eq!(questions[0]["question"], "What are the devices that call TCP port 7410?");
    let listed = cluster.list(&format!(
        "devices?limit=1000&filter={}",
        encoded(text(&questions[0]["group"]["filter"]))
    ));
    assert_eq!(questions[0]["devices"], listed.len());

    let units = units("lookalikes");
    let given = answer_all(&cluster, &units);
    assert!(given <= 10, "{given} answers");
    let (unnamed, wrong) = misses(&cluster, &units);
    assert_eq!(wrong, [""; 0]);
    // An eighth of the units are idle.
    assert!(
        unnamed.len() * 5 <= units.values().filter(|unit| unit.class.is_some()).count(),
        "{unnamed:?}"
    );
}

fn encoded(text: &str) -> String {
    text.bytes().fold(String::new(), |all, byte| all + &format!("%{byte:02x}"))
}

#[test]
fn drifting_ports_a_gateway_and_a_balancer_are_answered_for_later_arrivals_too() {
    let mut cluster = Cluster::of(&anonymous(events("untidy")));
    let units = units("untidy");
    answer_all(&cluster, &units);
    play(&mut cluster, &anonymous(events("untidy-later")));
    let (unnamed, wrong) = misses(&cluster, &units);
    assert_eq!(wrong, [""; 0]);
    // Fewer than three hosts make no question.
    assert!(unnamed.len() <= 4, "{unnamed:?}");
    assert!(unnamed.iter().all(|line| !units[&line[..17]].is_later), "{unnamed:?}");
}

/// A rule names most pumps by their port. Two others call only a web server.
#[test]
fn a_later_arrival_that_makes_a_group_of_three_brings_a_question() {
    let mut cluster = Cluster::of(&events("untidy"));
    let units = units("untidy");
    answer_all(&cluster, &units);
    play(&mut cluster, &events("untidy-later"));
    assert_eq!(answer_all(&cluster, &units), 1);
    let (unnamed, wrong) = misses(&cluster, &units);
    assert_eq!(wrong, [""; 0]);
    assert!(unnamed.iter().all(|line| !line.ends_with("infusion-pump")), "{unnamed:?}");
}

fn pumps() -> Cluster {
    Cluster::of(&anonymous(events("pump-network")))
}

#[test]
fn an_answer_reaches_risk_and_policies_and_can_be_undone() {
    let cluster = pumps();
    let question = cluster.fleet_questions().remove(0);
    assert_eq!((&question["devices"], &question["proposed"]), (&json!(11), &json!("")));
    let mut body =
        wardmesh_console::answers::bodies(&question, &["infusion-pump"], &[]).unwrap().remove(0);
    body["vendor"] = json!("Flux");
    body["model"] = json!("Pump $1");
    cluster.post("look-alikes", &body);
    assert_eq!(cluster.fleet_questions(), [Value::Null; 0]);

    let named = cluster.list("devices?vital=true");
    assert_eq!(named.len(), 11);
    assert!(
        named.iter().all(|one| one["model"] == "Pump $1" && one["category"] == "medical"),
        "{}",
        named[0]
    );
    assert_eq!(cluster.list("devices?filter=looks_like:tcp/7410").len(), 11);
    assert!(cluster.list("devices?filter=looks_like:tcp/*,udp/*").len() >= 11);
    cluster.post("policies/pumps/learn", &json!({"class": "infusion-pump", "level": "services"}));
    assert!(cluster.get("policies/pumps").to_string().contains("7410"));

    let answer = cluster.list("look-alikes").remove(0);
    assert_eq!((&answer["devices"], &answer["answer"]), (&json!(11), &json!("infusion-pump")));
    cluster.undo_fleet_answer(text(&answer["id"]));
    assert_eq!(cluster.list("devices?category=medical").len(), 0);
    assert_eq!(cluster.fleet_questions()[0]["id"], question["id"]);
}

#[test]
fn mixed_asks_each_registrant_alone_and_then_nobody() {
    let cluster = Cluster::of(&anonymous(events("lookalikes")));
    let about_pumps = || {
        let mut all = cluster.fleet_questions();
        all.retain(|one| one["group"]["service"] == "tcp/7410");
        all
    };
    cluster.answer_fleet(&about_pumps()[0], "mixed");
    let split = about_pumps();
    assert_eq!(
        Vec::from_iter(split.iter().map(|one| one["subjects"].as_array().unwrap().len())),
        [1, 1]
    );
    cluster.answer_fleet(&split[0], "mixed");
    cluster.answer_fleet(&split[1], "ignore");
    assert_eq!(about_pumps(), [Value::Null; 0]);
    assert_eq!(cluster.list("devices?class=infusion-pump").len(), 0);
}

#[test]
fn three_labelled_members_make_a_proposal_unless_one_differs() {
    let cluster = pumps();
    let members = cluster.list("devices?filter=looks_like:tcp/7410");
    let label = |at: usize, class: &str| {
        let labels = json!({"class": class, "vendor": "Flux", "model": "FluxPump 4"});
        cluster.post("devices/labels", &json!({"ids": [members[at]["id"]], "labels": labels}));
        cluster.fleet_questions().remove(0)
    };
    assert_eq!([3, 5].map(|at| label(at, "infusion-pump")["proposed"].clone()), ["", ""]);
    let question = label(6, "infusion-pump");
    let offer = &question["group"]["offers"][0];
    assert_eq!(
        (&question["proposed"], &offer["model"], &offer["joined"]),
        (&json!("infusion-pump"), &json!("FluxPump 4"), &json!(3))
    );
    assert_eq!(label(7, "hospital-bed")["proposed"], "");
}

#[test]
fn a_given_operating_system_leaves_a_unit_in_its_fleet() {
    let cluster = pumps();
    let before = cluster.fleet_questions().remove(0);
    let id = text(&before["samples"][0]);
    let class = || cluster.get(&format!("devices/{id}"))["class"].clone();
    let labels = json!({"os": "Windows 10 Enterprise LTSC 2021 10.0.19044.5011"});
    cluster.post("devices/labels", &json!({"ids": [id], "labels": labels}));
    assert_eq!(class(), "computer");
    let question = cluster.fleet_questions().remove(0);
    assert_eq!(question["devices"], before["devices"]);
    assert_eq!(cluster.answer_fleet(&question, "infusion-pump").0, 200);
    assert_eq!(class(), "infusion-pump");
}

#[test]
fn a_listed_model_of_a_similar_number_is_offered_and_not_proposed() {
    let cluster = pumps();
    let rows = (0..13).fold(String::new(), |all, row| all + &format!("BME-{row},BD,Alaris 8015\n"));
    cluster.upload("devices/import", &format!("Asset Tag,Manufacturer,Model\n{rows}"));
    let question = cluster.fleet_questions().remove(0);
    let offer = &question["group"]["offers"][0];
    assert_eq!((&offer["class"], &offer["listed"]), (&json!("infusion-pump"), &json!(13)));
    assert_eq!((&question["proposed"], &offer["is_proposed"]), (&json!(""), &json!(false)));
}

#[test]
fn a_wrong_answer_is_refused_with_its_cause() {
    let cluster = pumps();
    let question = cluster.fleet_questions().remove(0);
    let right =
        wardmesh_console::answers::bodies(&question, &["infusion-pump"], &[]).unwrap().remove(0);
    for (member, value, cause) in [
        ("answer", json!("infusion pump"), "is no class"),
        ("answer", json!("central-station"), "needs a label"),
        ("answer", json!("load-balancer"), "needs a label"),
        ("service", json!("7410"), "is no service"),
        ("registrants", json!([]), "1 to 16"),
        ("registrants", json!(["Nobody"]), "no host with the registrant"),
        ("model", json!("two\nlines"), "one line"),
        ("sites", json!(["elsewhere"]), "not found"),
    ] {
        let mut body = right.clone();
        body[member] = value;
        let (status, detail) = cluster.request_as(None, "POST look-alikes", &body);
        assert!((400..500).contains(&status) && detail.contains(cause), "{body}: {detail}");
    }
    assert_eq!(cluster.list("look-alikes"), [Value::Null; 0]);
}

#[test]
fn an_engineer_of_one_site_names_only_its_hosts() {
    let mut cluster = pumps();
    let mut elsewhere = anonymous(events("pump-network"));
    for event in &mut elsewhere {
        let peer = event.peer.iter_mut().map(|peer| &mut peer.mac);
        peer.chain([&mut event.device.mac])
            .flatten()
            .filter(|mac| mac.is_unicast())
            .for_each(|mac| mac.0[3] ^= 0x80);
        event.attributes.retain(|one| !one.key.starts_with("dhcp."));
    }
    cluster.replay("b", &elsewhere);
    assert_eq!(cluster.fleet_questions()[0]["devices"], 22);
    let grant = json!({"name": "biomed", "role": "clinical-engineer", "sites": ["b"]});
    let token: Value =
        serde_json::from_str(&cluster.request_as(None, "POST credentials", &grant).1).unwrap();
    let ask = |line: &str, body: &Value| cluster.request_as(token["token"].as_str(), line, body);
    let own: Value =
        serde_json::from_str(&ask("GET questions?kind=look-alikes", &Value::Null).1).unwrap();
    let body = wardmesh_console::answers::bodies(&own["data"][0], &["infusion-pump"], &[])
        .unwrap()
        .remove(0);
    assert_eq!(ask("POST look-alikes", &body).0, 200);
    let named = cluster.list("devices?class=infusion-pump");
    assert!(
        named.len() == 11 && named.iter().all(|one| one["sites"] == json!(["b"])),
        "{}",
        json!(named)
    );
    assert_eq!(cluster.fleet_questions()[0]["group"]["sites"], json!(["a"]));
}

#[test]
fn a_port_that_is_registered_to_a_pump_names_it_whatever_its_radio_module() {
    assert_eq!(
        Cluster::of(&events("pump-network")).list("devices?class=infusion-pump&vendor=BD").len(),
        11
    );
}

#[test]
fn a_network_of_unidentified_hosts_gets_no_proposal() {
    let questions = pumps().list("questions?kind=zone");
    assert!(questions.iter().all(|one| one["proposed"] == ""), "{}", json!(questions));
    let subjects =
        Vec::from_iter(questions.iter().flat_map(|one| one["subjects"].as_array().unwrap()));
    assert!(
        subjects.iter().any(|one| text(&one["evidence"]).contains("12 unidentified")),
        "{subjects:?}"
    );
}

#[test]
fn a_routed_host_without_any_description_is_found_by_its_address() {
    assert_eq!(pumps().get("devices/10.9.1.1")["ips"], json!(["10.9.1.1"]));
}
