//! From pump, monitor and analyser messages to minutes in use, fleets and the impact of an outage.

use std::net::Ipv4Addr;
use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::Event;
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;
use wardmesh_sensor::pipeline::Settings;
use wardmesh_simulator::{End, Exchange};

use super::cluster::{Cluster, Sensor};
use super::traffic::PCD_01;
use crate::inspected::capture;

/// A Monday, 00:00 UTC.
const START: Timestamp = Timestamp::from_parts(1_767_571_200, 0);
const WEEK: u64 = 7 * 24 * 60;

fn at(minute: u64) -> Timestamp {
    START.plus(Duration::from_mins(minute))
}

/// Messages to 10.0.0.10, each with its minute and the last byte of its sender's address.
#[derive(Default)]
struct Ward(Vec<(u64, u8, Vec<u8>)>);

impl Ward {
    fn hl7(
        &mut self,
        (minute, host): (u64, u8),
        event: &str,
        (unit, system): (&str, &str),
        rows: &str,
    ) {
        let message = format!(
            "\x0bMSH|^~\\&|GATEWAY|ICU|ENGINE|MAIN|20260105080000||ORU^{event}|1|P|2.6|||||||||{PCD_01}\rPID|||CANARY\rOBR|1\r\
             OBX|1||{system}^MDC|1.0.0.0|||||||X|||||||{unit}^ICU\rOBX|2|ST|531972^MDC_ID_PROD_SPEC_SERIAL^MDC|1.0.0.1|{unit}||||||R\r{rows}\x1c\r"
        );
        self.0.push((minute, host, message.into_bytes()));
    }

    fn pump(&mut self, minute: u64, unit: &str, event: &str, rows: &str) {
        self.hl7((minute, 9), event, (unit, "69985^MDC_DEV_PUMP_INFUS_MDS"), rows);
    }

    fn events_with(mut self, settings: Settings) -> Vec<Event> {
        self.0.sort_by_key(|(minute, ..)| *minute);
        let mut frames = Vec::new();
        for (number, (minute, host, message)) in (0..).zip(self.0) {
            let mut exchange = Exchange::new(at(minute).plus(Duration::from_secs(number % 8)));
            for (end, last) in [(End::Client, host), (End::Server, 10)] {
                exchange.place(
                    end,
                    MacAddress([0, 0x1b, 0x21, 0, 0, last]),
                    Ipv4Addr::new(10, 0, 0, last),
                    64,
                );
                exchange.announce(end);
            }
            exchange.connection(2575, &[(End::Client, &message), (End::Server, b"\x06")], 1_460);
            frames.extend(exchange.frames());
        }
        frames.sort_by_key(|(at, _)| *at);
        Sensor::Current.read_with(capture(frames).path(), settings)
    }

    /// Two sensors see everything.
    fn cluster(self, now: u64) -> Cluster {
        let (events, mut cluster) = (self.events_with(Settings::default()), Cluster::at(at(now)));
        for event in
            events.iter().filter(|event| !event.values("usage.observed_minutes").is_empty())
        {
            assert_eq!(event.observed_at.as_nanos() % 3_600_000_000_000, 0);
        }
        assert!(
            !format!("{events:?}").contains("CANARY") && !format!("{events:?}").contains("clue")
        );
        cluster.replay("a", &events);
        cluster.replay("a", &events);
        cluster.offline.settle();
        cluster
    }
}

fn status(module: u8, status: &str) -> String {
    format!(
        "OBX|3|CWE|0^MDC_PUMP_INFUSING_STATUS^MDC|1.{module}.1.1|^pump-status-{status}||||||R\r"
    )
}

fn event(name: &str, module: u8, state: &str) -> String {
    format!(
        "OBX|3|CWE|0^MDC_ATTR_EVT_COND^MDC|1.0.0.2|0^MDC_EVT_PUMP_DELIV_{name}^MDC||||||R\r{}",
        status(module, state)
    )
}

fn usage(cluster: &Cluster, unit: &str) -> Value {
    cluster.get(&format!("devices/{unit}/utilisation?days=7"))
}

#[test]
fn a_week_of_pump_reports_gives_the_true_minutes() {
    let mut ward = Ward::default();
    // SN1 infuses daily from 08:20 to 11:40. SN2 never does. SN3 reports only its battery.
    for minute in (0..WEEK).step_by(20) {
        let is_infusing = (500..700).contains(&(minute % 1_440));
        ward.pump(
            minute,
            "SN1",
            "R01",
            &status(1, if is_infusing { "infusing" } else { "not-infusing" }),
        );
        ward.pump(minute, "SN2", "R01", &status(1, "not-infusing"));
    }
    ward.pump(
        WEEK - 5,
        "SN3",
        "R44",
        "OBX|3|NM|0^MDC_ATTR_VAL_BATT_CHARGE^MDC|1.0.0.3|80||||||R\r",
    );
    // SN4 sends only events. Its second channel stops first, and the first one keeps a vein open.
    for (minute, name, module, state) in [
        (600, "START", 1, "infusing"),
        (630, "START", 2, "infusing"),
        (660, "STOP", 2, "not-infusing"),
        (900, "COMP", 1, "infusing"),
        (913, "STOP", 1, "not-infusing"),
    ] {
        ward.pump(minute, "SN4", "R42", &event(name, module, state));
    }
    let cluster = ward.cluster(WEEK - 20);
    let [busy, spare, mute, events] =
        ["SN1", "SN2", "SN3", "SN4"].map(|unit| usage(&cluster, unit));
    assert_eq!(
        [&busy, &spare, &mute, &events].map(|one| &one["minutes_in_use"]),
        [7 * 200, 0, 0, 313]
    );
    assert_eq!(
        [&busy, &spare, &mute, &events].map(|one| &one["state"]),
        ["idle", "idle", "unknown", "unknown"],
        "{spare}"
    );
    assert_eq!(busy["week"][2]["minutes"].as_array().unwrap()[7..13], [0, 40, 60, 60, 40, 0]);
    assert_eq!(
        events["week"][0]["minutes"].as_array().unwrap()[14..17],
        [json!(60), json!(13), Value::Null]
    );
    assert_eq!(cluster.get("devices/SN1/utilisation?tz=Asia/Tokyo")["week"][2]["minutes"][17], 40);
    assert!(busy["caution"].as_str().unwrap().contains("bedside"));

    let fleet = cluster.list("utilisation?by=class&days=7").remove(0);
    assert_eq!(
        ["units", "peak", "used", "never_used", "unknown"].map(|member| &fleet[member]),
        [4, 2, 2, 1, 1]
    );
    assert_eq!(fleet["never_used_units"][0]["id"], spare["device"]["id"]);

    // The pumps reach the engine through their gateway, whose own use is unknown.
    let impact = cluster.get("impact?of=10.0.0.10&at=2026-01-13T09:30:00Z&days=7");
    assert_eq!(
        (&impact["hour"], &impact["life_support"], &impact["usually_in_use"]),
        (&json!("Tue 09:00"), &json!(4), &json!(1.0)),
        "{impact}"
    );
    assert_eq!(impact["quietest"][0]["usually_in_use"], 0.0);
    let pump = cluster.get("impact?of=SN1");
    assert_eq!(pump["medical_devices"], 0, "no other pump depends on it");
    assert_eq!(cluster.get("devices/SN1")["patient_care"], "medical");
    assert_eq!(impact["dependents"], "life-support");
    assert_eq!(events["quietest"], json!([]), "it was observed only while it infused");
    cluster.upload(
        "networks/ports/import",
        "sw-icu#show mac address-table\n 101 001b.2100.0009 DYNAMIC Gi1/0/7",
    );
    assert_eq!(cluster.get("impact?of=SW-ICU")["life_support"], 4);
    for (query, status) in [
        ("of=sw-other", 404),
        ("of=10.0.0.10&site=b", 404),
        ("of=sw-icu&tz=Mars", 400),
        ("of=sw-icu&days=0", 400),
        ("of=sw-icu&until=2030-01-01", 400),
    ] {
        assert_eq!(
            cluster.request_as(None, &format!("GET impact?{query}"), &Value::Null).0,
            status,
            "{query}"
        );
    }
}

#[test]
fn a_monitor_is_in_use_only_with_a_real_value() {
    let mut ward = Ward::default();
    for minute in (0..120).step_by(5) {
        for (unit, value, flag) in [("M1", "72", ""), ("M2", "", ""), ("M3", "60", "DEMO")] {
            let row =
                format!("OBX|3|NM|147842^MDC_ECG_HEART_RATE^MDC|1.1.1.1|{value}|||{flag}|||R\r");
            ward.hl7((minute, 9), "R01", (unit, "69965^MDC_DEV_MON_PHYSIO_MULTI_PARAM_MDS"), &row);
        }
    }
    let cluster = ward.cluster(118);
    let all = ["M1", "M2", "M3"].map(|unit| usage(&cluster, unit));
    assert_eq!(all.each_ref().map(|one| &one["minutes_in_use"]), [116, 0, 0]);
    assert_eq!(all.each_ref().map(|one| &one["state"]), ["in-use", "idle", "idle"]);
}

fn analyser() -> Ward {
    let batch = |minute, processing: &str| {
        (minute, 7, format!("H|\\^&|||Analyser|||||||{processing}|1\rP|1\rO|1|CANARY\rR|1|^^^GLU|5\rO|2|CANARY\rL|1\r").into_bytes())
    };
    Ward(vec![batch(10, "P"), batch(20, "Q"), batch(100, "P")])
}

#[test]
fn an_analysers_orders_count_without_quality_control_and_can_be_turned_off() {
    let found = usage(&analyser().cluster(110), "10.0.0.7");
    assert_eq!([&found["examinations"], &found["minutes_in_use"]], [4, 12]);
    let mut settings = Settings::default();
    settings.privacy.utilisation = false;
    assert!(!format!("{:?}", analyser().events_with(settings)).contains("usage."));
}
