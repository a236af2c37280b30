//! The properties of the filter language on every list, and views that use it.

use std::collections::BTreeSet;

use wardmesh_domain::state::testkit::Dice;

use super::*;

pub(super) fn encoded(text: &str) -> String {
    text.bytes().map(|byte| format!("%{byte:02X}")).collect()
}

fn items(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap()
}

fn ids<'a>(rows: impl IntoIterator<Item = &'a Value>) -> BTreeSet<String> {
    rows.into_iter().map(|row| text(&row["id"]).to_owned()).collect()
}

impl Group {
    /// Every list has rows.
    fn busy() -> Self {
        let mut group = Self::new();
        group.update(1, "2.5.0");
        [7, 8].into_iter().for_each(|pump| group.report(pump, "0.1"));
        group.send("PUT fields/rental", json!({"type": "boolean"}));
        group.cluster.upload(
            "devices/import",
            "Serial,Site,Manufacturer,Model,Firmware,Location,Criticality,Rental,Operating System\n\
             SN002,north,,,,\"ICU, bed 2\",high,yes,\nSN005,south,,,,Ward 4,low,no,Windows 7\n\
             SN100,north,Fluxline,FluxPump 4,2.4.1,ICU store,,yes,\nSN200,south,Acme,Heater,,Ward 14,,,\n",
        );
        group.wait(1);
        group.send("POST work-items", json!({"advisory": ADVISORY}));
        group.send(
            "POST policies/pumps/learn",
            json!({"class": "infusion-pump", "level": "services"}),
        );
        group
    }

    fn listed(&self, kind: &str, filter: &str, further: &str) -> Value {
        self.send(
            &format!("GET lists/{kind}?limit=1000&filter={}&{further}", encoded(filter)),
            Value::Null,
        )
    }

    fn selected(&self, kind: &str, filter: &str) -> BTreeSet<String> {
        ids(items(&self.listed(kind, filter, "columns=")["data"]))
    }

    /// Each list with the names of its fields, and of some fields of its devices.
    fn kinds(&self) -> Vec<(String, Vec<String>)> {
        let names = |field: &Value| {
            let ends: &[&str] = if field["type"] == "device" {
                &["", ".class", ".location", ".risk"]
            } else {
                &[""]
            };
            Vec::from_iter(ends.iter().map(|end| format!("{}{end}", text(&field["name"]))))
        };
        let all = self.cluster.list("lists");
        all.iter()
            .map(|kind| {
                (
                    text(&kind["name"]).to_owned(),
                    items(&kind["fields"]).iter().flat_map(names).collect(),
                )
            })
            .collect()
    }
}

/// They choose the hours that a connection sums.
const PERIODS: [&str; 3] = ["time", "hour", "weekday"];

#[test]
fn each_group_is_a_term_that_its_negation_completes() {
    let group = Group::busy();
    for (kind, fields) in group.kinds() {
        let all = group.selected(&kind, "*");
        assert!(kind == "people" || all.len() > 1, "{kind}");
        for field in
            fields.iter().filter(|field| !PERIODS.contains(&field.as_str()) && *field != "external")
        {
            let grouped = group.listed(&kind, "*", &format!("group={field}"));
            assert_eq!(ids(items(&grouped["data"])), all, "{kind} by {field}");
            for one in items(&grouped["summary"]["groups"]).iter().take(2) {
                let term = text(&one["filter"]);
                let members =
                    ids(items(&grouped["data"]).iter().filter(|row| row["group"] == term));
                assert_eq!(one["count"], members.len(), "{kind} {term}");
                assert_eq!(group.selected(&kind, term), members, "{kind} {term}");
                assert_eq!(
                    group.selected(&kind, &format!("-{term}")),
                    &all - &members,
                    "{kind} -{term}"
                );
            }
        }
    }
}

#[test]
fn a_filter_selects_the_rows_of_a_plain_scan() {
    type Scan = fn(&Value) -> bool;
    let terms: [(&str, Scan); _] = [
        ("class:infusion-pump", |one| one["class"] == "infusion-pump"),
        ("site:north", |one| items(&one["sites"]).contains(&json!("north"))),
        ("firmware:2.4.1,0.1", |one| one["firmware"] == "2.4.1" || one["firmware"] == "0.1"),
        ("risk:>=20", |one| one["risk"]["score"].as_u64() >= Some(20)),
        ("location:icu*", |one| {
            one["location"].as_str().is_some_and(|place| place.starts_with("ICU"))
        }),
        ("has:serial", |one| one["serial"].is_string()),
        ("ip:10.1.0.0/24", |one| {
            items(&one["ips"]).iter().any(|ip| text(ip).starts_with("10.1.0."))
        }),
        ("field.rental:true", |one| one["fields"]["rental"] == "yes"),
        ("seen:>=2026-01-05T05:00", |one| one["last_seen"].as_str() >= Some("2026-01-05T05")),
        ("fluxline", |one| one["vendor"] == "Fluxline"),
    ];
    let group = Group::busy();
    let all = group.cluster.list("devices?seen=any&external=false");
    for (term, scan) in terms {
        assert!(all.iter().any(scan) && !all.iter().all(scan), "{term} divides nothing");
    }
    let mut dice = Dice::new(74);
    for _ in 0..100 {
        let chosen = Vec::from_iter(
            (0..=dice.roll(4))
                .map(|_| (terms[dice.roll(terms.len() as u64) as usize], dice.roll(2) == 0)),
        );
        let filter = Vec::from_iter(
            chosen
                .iter()
                .map(|((term, _), passes)| format!("{}{term}", if *passes { "" } else { "-" })),
        )
        .join(" ");
        let expected = ids(all
            .iter()
            .filter(|one| chosen.iter().all(|((_, scan), passes)| scan(one) == *passes)));
        assert_eq!(group.selected("devices", &filter), expected, "{filter}");
        assert_eq!(
            ids(&group.cluster.list(&format!("devices?filter={}", encoded(&filter)))),
            expected,
            "{filter}"
        );
    }
}

#[test]
fn each_released_parameter_equals_its_term() {
    let group = Group::busy();
    let devices = "q=ward+4 q=4+fluxline class=known model=unknown risk=20 risk=1-30 risk=none end_of_life=true end_of_life=false \
        support_ends_by=30d support_ends_by=2019-01-01 seen_since=-5h seen_since=2026-01-05T05:00:00Z first_seen_since=5h not_seen_since=-5h \
        not_seen_since=2026-01-05T05:00:00Z listed=true vital=false field=rental%3Dtrue remedy=update:FluxPump+4 site=north&site=south os=windows \
        vlan=10 switch=a port=Gi1/0/1 tag=a zone=a owner=a care_area=a ssid=a access_point=a life_support=yes asset_tag=a hostname=a";
    let mut queries = Vec::from_iter(devices.split(' ').map(str::to_owned));
    for name in "name site class category vendor model firmware os serial mac ip subnet location criticality lifecycle software assessment service internet exposed service_state".split(' ') {
        let counts = group.cluster.list(&format!("devices/counts?by={name}"));
        queries.extend(counts.iter().filter_map(|one| one["values"][name].as_str()).take(2).map(|value| format!("{name}={}", encoded(value))));
    }
    let rule = &group.cluster.findings()[0];
    let of_findings = format!(
        "rule={} device={} severity=high status=open assignee=none verdict=benign q=sn007 since=-2h site=south",
        text(rule),
        group.id(7)
    );
    let devices = queries.iter().flat_map(|query| {
        ["true", "any", "false"]
            .map(|seen| ("devices", format!("{query}&seen={seen}&external=false")))
    });
    for (kind, query) in
        devices.chain(of_findings.split(' ').map(|query| ("findings", query.to_owned())))
    {
        let translated = group.cluster.list(&format!("lists/{kind}?query={}", encoded(&query)));
        assert_eq!(
            ids(&translated),
            ids(&group.cluster.list(&format!("{kind}?{query}"))),
            "{query}"
        );
    }
    assert_eq!(
        ids(&group.cluster.list("findings?filter=device.serial:SN007")),
        ids(&group.cluster.list(&format!("findings?device={}", group.id(7))))
    );
}

#[test]
fn no_filter_suggestion_or_count_reveals_another_site() {
    let group = Group::busy();
    let token = group.token("auditor", "south");
    let ask = |path: String| group.ask(Some(&token), &format!("GET lists/{path}"), Value::Null);
    let hidden = ["north", "10.0.0.", "SN002", "SN100", "ICU", &group.id(2)];
    for (kind, fields) in group.kinds() {
        for query in
            fields.iter().flat_map(|field| [format!("group={field}"), format!("suggest={field}:")])
        {
            let (status, answer) = ask(format!("{kind}?filter=*&{query}"));
            assert_eq!(status, 200, "{kind} {query}: {answer}");
            assert_eq!(
                hidden.iter().find(|one| answer.to_string().contains(**one)),
                None,
                "{kind} {query}"
            );
        }
    }
    for kind in ["devices", "findings", "connections", "exposures", "work-units"] {
        assert_eq!(
            ask(format!("{kind}?filter=*")).1["summary"]["total"],
            group.selected(kind, "site:south").len(),
            "{kind}"
        );
        assert_eq!(ask(format!("{kind}?filter=-site:south")).1["summary"]["total"], 0, "{kind}");
    }
    let refusal = |site: &str| {
        text(&ask(format!("devices?filter=-site:{site}")).1["detail"]).replace(site, "SITE")
    };
    assert_eq!(refusal("north"), refusal("nowhere"));
    assert_eq!(ask("devices?filter=stroe".to_owned()).1["summary"]["corrected"], Value::Null);
    group.send(
        "PUT views/theirs",
        json!({"list": "devices", "query": "filter=site:north", "shared": true}),
    );
    assert_eq!(group.ask(Some(&token), "GET views/theirs", Value::Null).0, 404);
}

#[test]
fn pages_of_any_size_give_the_same_order() {
    let group = Group::busy();
    for query in [
        "devices?sort=location,-risk",
        "devices?group=service,site&sort=name,model",
        "connections?group=server&filter=*",
        "exposures?sort=device",
    ] {
        let whole = group.cluster.list(&format!("lists/{query}&limit=1000"));
        let mut paged = Vec::new();
        let mut cursor = Some(String::new());
        while let Some(after) = cursor {
            let page = group.cluster.get(&format!("lists/{query}&limit=2{after}"));
            paged.extend_from_slice(items(&page["data"]));
            cursor = page["page"]["next"].as_str().map(|next| format!("&cursor={next}"));
        }
        assert_eq!(paged, whole, "{query}");
    }
    let places = group.cluster.list("lists/devices?sort=-location&columns=location");
    assert_eq!(
        Value::from_iter(places.iter().take(5).map(|row| row["cells"]["location"][0].clone())),
        json!(["Ward 14", "Ward 4", "ICU, bed 2", "ICU store", null])
    );
}

#[test]
fn connections_take_hours_in_the_readers_zone() {
    let group = Group::busy();
    let serials = |filter| {
        let list = group.listed(
            "connections",
            filter,
            "tz=Asia/Tokyo&columns=client.serial&sort=client.serial",
        );
        Vec::from_iter(
            items(&list["data"]).iter().map(|row| text(&row["cells"]["client.serial"][0])),
        )
        .join(" ")
    };
    // Pump N first reported at N o'clock in UTC, and pump 1 again at 7 and 8.
    assert_eq!(serials("time:2026-01-05T11:00..2026-01-05T13:00"), "SN002 SN003");
    assert_eq!(serials("hour:11,14 weekday:mon"), "SN002 SN005");
    assert_eq!(serials("-hour:10..18"), "SN008");
    assert_eq!(serials("client.firmware:2.5.0 internet:outbound"), "SN001");
    assert_eq!(group.ask(None, "GET lists/connections?filter=-time:1h", Value::Null).0, 400);
}

#[test]
fn a_typing_error_is_offered_its_correction_and_selects_nothing() {
    let group = Group::busy();
    for (typed, corrected) in [
        ("fluxpmup", json!("fluxpump")),
        ("pumps site:north icu", json!("pump site:north icu")),
        ("stroe", json!("store")),
        ("SN009", Value::Null),
        ("fluxpmpu", Value::Null),
    ] {
        let summary = &group.listed("devices", typed, "")["summary"];
        assert_eq!((&summary["total"], &summary["corrected"]), (&json!(0), &corrected), "{typed}");
    }
}

#[test]
fn any_list_is_watched_with_its_columns() {
    let mut group = Group::busy();
    group.sink(json!([]));
    let watch = |list, query| json!({"list": list, "query": query, "sink": "desk", "notify": true});
    group.send(
        "PUT views/silent",
        watch(
            "devices",
            "filter=field.rental:yes seen:>3d&columns=serial,location,seen&tz=Asia/Tokyo",
        ),
    );
    group.send(
        "PUT views/calls",
        watch("connections", "filter=port:8883&columns=client.serial,server"),
    );
    let analyst = group.token("analyst", "south");
    assert_eq!(group.ask(Some(&analyst), "PUT views/people", watch("people", "")).0, 403);
    group.notices();
    let rows = |group: &mut Group| {
        let facts = group.notices().into_iter().flat_map(|notice| notice.facts);
        Vec::from_iter(facts.filter(|(name, _)| name.starts_with("row.")).map(|(_, line)| line))
    };
    group.update(4, "2.5.0");
    assert_eq!(rows(&mut group), ["Client: SN004; Client · Serial: SN004; Server: 93.184.216.34"]);
    group.wait(72);
    assert_eq!(
        rows(&mut group),
        [
            "Device: SN002; Serial: SN002; Location: ICU, bed 2; Last seen: 2026-01-05 11:00:00 Asia/Tokyo"
        ]
    );
}

#[test]
fn labels_work_and_groups_take_the_same_filter() {
    let group = Group::busy();
    let query = "filter=firmware:2.4.1+-site:south";
    assert_eq!(group.selected("devices", "firmware:2.4.1 -site:south").len(), 3);
    assert_eq!(
        group.send("POST work-items", json!({"title": "Round", "filter": query}))["total"],
        3
    );
    // One of the three is only listed.
    assert_eq!(
        group.send(&format!("POST devices/labels?{query}"), json!({"labels": {"owner": "Biomed"}}))
            ["devices"],
        2
    );
    group.send("POST groups", json!({"name": "old", "filter": query}));
    let made = &group.cluster.list("groups")[0];
    assert_eq!(
        (&made["devices"], &made["joining"]),
        (&json!(0), &json!(2)),
        "a device can claim its firmware, so it waits"
    );
    for query in ["filter=", "filter=-site:suoth", "tz=UTC"] {
        assert_eq!(
            group
                .ask(
                    None,
                    &format!("POST devices/labels?{query}"),
                    json!({"labels": {"owner": "All"}})
                )
                .0,
            400,
            "{query}"
        );
    }
}

#[test]
fn a_misspelt_class_widens_no_group_label_or_work() {
    let group = Group::busy();
    let query = "filter=-class:infusion-pumps";
    for (line, body) in [
        ("POST groups", json!({"name": "others", "filter": query})),
        ("POST work-items", json!({"title": "Round", "filter": query})),
        (&format!("POST devices/labels?{query}"), json!({"labels": {"owner": "IT"}})),
    ] {
        let (_, problem) = group.ask(None, line, body);
        assert!(text(&problem["detail"]).contains("not valid for class"), "{line}: {problem}");
    }
}

#[test]
fn a_device_is_found_by_a_port_its_retirement_and_its_former_id() {
    let group = Group::busy();
    assert!(group.selected("devices", "service:8883").contains(&group.id(1)));
    group.send(
        "POST devices/labels?filter=serial:SN004",
        json!({"labels": {"lifecycle": "retired"}}),
    );
    assert_eq!(group.selected("devices", "retired:<1h"), [group.id(4)].into());
    let [whole, part] = [2, 3].map(|pump| group.id(pump));
    group.send(
        "POST devices/merge",
        json!({"device": whole, "parts": [part], "reason": "One pump"}),
    );
    assert_eq!(group.selected("devices", &format!("id:{part}")), [whole].into());
    assert_eq!(group.selected("connections", &format!("client:{part}")).len(), 2);
    assert_eq!(group.selected("connections", "client:10.0.0.3").len(), 1);
}

#[test]
fn lists_of_traffic_state_their_records_and_count_each_hour_once() {
    let mut group = Group::busy();
    group.cluster.add_sensor("west");
    for kind in ["connections", "policy-rules"] {
        let limits = json!([
            "No traffic is recorded at west.",
            "Traffic at north, south is recorded since 5 Jan 2026."
        ]);
        let stated = group.listed(kind, "*", "")["summary"]["limits"].take();
        let (gaps, others) = items(&stated).split_last().unwrap();
        assert_eq!(others, items(&limits));
        assert!(text(gaps).starts_with("Data is missing at north from 5 Jan 2026"), "{gaps}");
    }
    assert_ne!(group.listed("policy-rules", "*", "site=west")["summary"]["total"], 0);
    let bytes = |by| -> u64 {
        let list = group.listed("connections", "*", by);
        items(&list["summary"]["groups"]).iter().map(|one| one["bytes"].as_u64().unwrap()).sum()
    };
    assert_eq!(bytes("group=hour"), bytes("group=site"));
}

#[test]
fn the_main_reason_is_the_largest_threat() {
    let group = Group::busy();
    let reason = |serial: &str| {
        let list = group.listed("devices", &format!("serial:{serial}"), "columns=main_reason");
        list["data"][0]["cells"]["main_reason"].clone()
    };
    assert_eq!(reason("SN003"), json!(["Vulnerable, fixed in 2.5.0"]));
    assert_eq!(
        reason("SN001"),
        json!(["Contacts the internet"]),
        "its update removed the vulnerability"
    );
    assert_eq!(reason("SN200"), json!([]), "nothing is known against it");
}

#[test]
fn suggestions_begin_with_common_fields_and_complete_a_value() {
    let group = Group::busy();
    let suggested = |kind: &str, typed: &str| {
        let list = group.listed(kind, "*", &format!("suggest={}", encoded(typed)));
        Vec::from_iter(
            items(&list["summary"]["suggestions"]).iter().map(|one| text(&one["text"]).to_owned()),
        )
    };
    assert_eq!(suggested("devices", " ")[..4], ["class:", "risk:", "site:", "care_area:"]);
    assert_eq!(suggested("devices", "s")[..3], ["site:", "state:", "serial:"]);
    assert_eq!(suggested("exposures", "device.")[0], "device.class:");
    assert_eq!(suggested("devices", "win"), ["os:\"Windows 7\""]);
    assert_eq!(suggested("devices", "-fluxp"), ["-model:\"FluxPump 4\""]);
}

#[test]
fn work_items_take_the_filter_of_their_devices() {
    let mut group = Group::busy();
    let round = json!({"title": "Round", "filter": "filter=site:north", "due": "2026-01-07"});
    assert_eq!(group.send("POST work-items", round)["id"], 2);
    group.send("POST work-items", json!({"title": "Old", "filter": "filter=site:south"}));
    group.send("PATCH work-items/3", json!({"status": "closed", "note": "Not needed"}));
    group.wait(72);
    let numbers = |query: &str| {
        let all = group.cluster.list(&format!("work-items?{query}"));
        Vec::from_iter(all.iter().map(|item| item["id"].as_u64().unwrap()))
    };
    assert_eq!(numbers("filter=status:overdue"), [2]);
    assert_eq!(numbers("filter=device.serial:SN005"), [1, 3]);
    assert_eq!(numbers("filter=owner:unknown"), numbers("owner=none"));
    for site in ["", "&site=north", "&site=south"] {
        for status in ["open", "overdue", "closed"] {
            assert_eq!(
                numbers(&format!("filter=status:{status}{site}")),
                numbers(&format!("status={status}{site}")),
                "{status}{site}"
            );
        }
    }
    let one = group.cluster.list(&format!("work-items/1/units?device={}", group.id(5)));
    assert_eq!(Vec::from_iter(one.iter().map(|unit| text(&unit["serial"]))), ["SN005"]);
}
