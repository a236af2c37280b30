//! One foreign observation changes nothing in a device's record, and a lasting change is followed.

use std::time::Duration;

use serde_json::{Value, json};
use wardmesh_common::event::Event;
use wardmesh_simulator::End;
use wardmesh_tests::draw::Draw;

use super::cluster::Cluster;
use super::modalities::{request, store};
use super::ports::{INTERIM, START, accounting, aruba};
use super::traffic::{CLIENT, PCD_01, Traffic};

const ADVISORY: &str = include_str!("../../../cli/demo/pump-advisory.json");
const MAC: [u8; 6] = [0x00, 0x1b, 0x21, 0, 0, 9];
const STATION: &str = "00-1B-21-00-00-09";
const SERVER: &str = "10.0.0.10";

/// The device works once in each step.
const STEP: Duration = Duration::from_hours(3);
const DAY: u32 = 8;
const WEEK: u32 = 7 * DAY;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Kind {
    Pump,
    Scanner,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum Foreign {
    Object,
    BorrowedMac,
    ListRow,
    Query,
    LateAccounting,
}

/// Maker, model, serial number and version.
type Unit = [&'static str; 4];
const OWN: Unit = ["Fluxline", "FluxPump 4", "SN77009", "2.4.1"];
const OTHER: Unit = ["Borealis", "Magna 3", "M200277", "7.0"];

fn work(traffic: Traffic, kind: Kind, unit: Unit) -> Traffic {
    let ([vendor, model, serial, version], traffic) =
        (unit, traffic.client(MAC, CLIENT, 64).on_link(End::Server, SERVER));
    if kind == Kind::Scanner {
        return traffic.tcp(
            104,
            &store(if model == OWN[1] { "2" } else { "4" }, [vendor, model, serial]),
            &[],
        );
    }
    let rows = format!(
        "OBX|1||69985^MDC_DEV_PUMP_INFUS_MDS^MDC|1.0.0.0|||||||X|||||||P9^^001B21FFFE000009^EUI-64\r\
         OBX|2|ST|531969^MDC_ID_MODEL_NUMBER^MDC|1.0.0.1|{model}||||||R\r\
         OBX|3|ST|531970^MDC_ID_MODEL_MANUFACTURER^MDC|1.0.0.2|{vendor}||||||R\r\
         OBX|4|ST|531972^MDC_ID_PROD_SPEC_SERIAL^MDC|1.0.0.3|{serial}||||||R\r\
         OBX|5|ST|531976^MDC_ID_PROD_SPEC_FW^MDC|1.0.0.4|{version}||||||R\r"
    );
    traffic.oru_from("P9^001B21FFFE000009^EUI-64", PCD_01, &rows)
}

fn session(traffic: Traffic, report: (u8, &str, u32), access_point: &str) -> Traffic {
    let packet = accounting(STATION, report, &aruba(access_point));
    traffic.routed(End::Client, "10.9.0.2").routed(End::Server, "10.9.0.3").udp(1_813, &packet)
}

fn intrude(traffic: Traffic, kind: Kind, foreign: Foreign, step: u32) -> Traffic {
    match foreign {
        Foreign::Object => work(traffic, kind, OTHER),
        Foreign::BorrowedMac => {
            let browser = b"GET / HTTP/1.1\r\nHost: intranet\r\nUser-Agent: Mozilla/5.0 (Windows NT 10.0; Win64; x64) Chrome/120.0\r\n\r\n";
            traffic
                .client(MAC, CLIENT, 128)
                .tcp(80, browser, b"HTTP/1.1 200 OK\r\n\r\n")
                .tcp(3389, b"x", b"x")
        }
        Foreign::Query => {
            // The same length as the storage class that it replaces: Study Root C-FIND.
            let mut find = request(&["2.2"]);
            let at = find.windows(9).position(|part| part == b"4.1.1.2.2").unwrap();
            find[at..at + 9].copy_from_slice(b"4.1.2.2.1");
            traffic.tcp(104, &find, &[])
        }
        Foreign::LateAccounting => {
            session(traffic, (INTERIM, "earlier", (step + 2) * STEP.as_secs() as u32), "STORE-1")
        }
        Foreign::ListRow => traffic,
    }
}

/// The events of some steps, in order of time. The device joins the wireless network first.
fn days(steps: u32, act: impl Fn(Traffic, u32) -> Traffic) -> Vec<Event> {
    let joined = session(Traffic::new(), (START, "own", 0), "ICU-3");
    let mut events =
        (0..steps).fold(joined, |traffic, step| act(traffic, step).after(STEP)).events();
    events.sort_by_key(|event| event.observed_at);
    events
}

struct Ward {
    cluster: Cluster,
    events: Vec<Event>,
    ingested: usize,
}

impl Ward {
    fn new(events: Vec<Event>) -> Self {
        let cluster = Cluster::at(events[0].observed_at);
        cluster.post("advisories/import", &serde_json::from_str(ADVISORY).unwrap());
        Self { cluster, events, ingested: 0 }
    }

    /// Lives to the middle of a step.
    fn through(&mut self, step: u32) -> &Cluster {
        let now = self.events[0].observed_at.plus(STEP * step + STEP / 2);
        let end = self.events.partition_point(|event| event.observed_at <= now);
        self.cluster.offline.advance(now);
        let sensor = self.cluster.offline.sensor(&"a".parse().unwrap()).unwrap();
        self.cluster.ingest(sensor, &self.events[self.ingested..end]);
        self.cluster.offline.settle();
        self.ingested = end;
        &self.cluster
    }
}

fn record(cluster: &Cluster) -> Value {
    let device = cluster.detail(cluster.inventory().one("ips", CLIENT));
    let exposures = cluster.list(&format!("exposures?device={}", device["id"].as_str().unwrap()));
    json!({
        "row": device["id"], "class": device["class"], "vendor": device["vendor"], "model": device["model"], "serial": device["serial"],
        "port": device["attachment"]["access_point"],
        "exposures": Vec::from_iter(exposures.iter().map(|one| &one["state"])),
    })
}

#[test]
#[ignore = "takes minutes; .ci/full runs it"]
fn one_foreign_observation_in_a_week_changes_nothing() {
    use Foreign::{BorrowedMac, LateAccounting, ListRow, Object, Query};
    let (mut draw, mut changed) = (Draw::new(49), Vec::new());
    for kind in [Kind::Pump, Kind::Scanner] {
        for foreign in [Object, BorrowedMac, ListRow, Query, LateAccounting].repeat(3) {
            let when = DAY + draw.below((WEEK - DAY) as usize) as u32;
            let mut ward = Ward::new(days(WEEK, |traffic, step| {
                let traffic = work(traffic, kind, OWN);
                if step == when {
                    intrude(traffic.after(Duration::from_mins(20)), kind, foreign, step)
                } else {
                    traffic
                }
            }));
            let before = record(ward.through(when - 1));
            assert!(
                before["model"] == OWN[1]
                    && before["port"] == "ICU-3"
                    && before["exposures"][0].is_string(),
                "{kind:?}: {before}"
            );
            if foreign == ListRow {
                ward.cluster.upload("devices/import?site=a", &format!("Serial Number,Manufacturer,Model,IP\nOLD120441,Borealis,Vitalis 7,{CLIENT}\n"));
            }
            for step in [when, WEEK] {
                let after = record(ward.through(step));
                changed.extend((after != before).then(|| {
                    format!(
                        "{kind:?}, {foreign:?} in step {when}, after {step}:\n{before}\n{after}"
                    )
                }));
            }
        }
    }
    assert!(changed.is_empty(), "{}", changed.join("\n"));
}

#[test]
fn a_replacement_is_a_conflict_until_it_has_lasted() {
    let mut ward = Ward::new(days(WEEK, |traffic, step| {
        work(traffic, Kind::Scanner, if step < 5 * DAY { OWN } else { OTHER })
    }));
    let cluster = ward.through(5 * DAY + 1);
    let scanner = cluster.detail(cluster.inventory().one("ips", CLIENT));
    assert!(
        scanner["model"] == OWN[1] && scanner["conflicts"].to_string().contains(OTHER[1]),
        "{scanner}"
    );
    let after = record(ward.through(6 * DAY));
    assert_eq!(
        [&after["class"], &after["model"], &after["serial"]],
        ["mr-scanner", OTHER[1], OTHER[2]]
    );
    assert_eq!(after["exposures"], json!([]));
}

#[test]
fn a_new_version_opens_exposures_at_once_and_closes_them_once_it_has_lasted() {
    const FIXED: Unit = [OWN[0], OWN[1], OWN[2], "2.5.0"];
    let is_exposed = |cluster: &Cluster| {
        record(cluster)["exposures"]
            .as_array()
            .unwrap()
            .iter()
            .any(|state| state != "fixed" && state != "not_affected")
    };
    for (old, new, expected) in
        [(OWN, FIXED, [true, true, false]), (FIXED, OWN, [false, true, true])]
    {
        let mut ward = Ward::new(days(WEEK, |traffic, step| {
            work(traffic, Kind::Pump, if step < 5 * DAY { old } else { new })
        }));
        assert_eq!(
            [5 * DAY - 1, 5 * DAY, 6 * DAY].map(|step| is_exposed(ward.through(step))),
            expected,
            "to {}",
            new[3]
        );
    }
}

#[test]
fn a_new_session_moves_a_device() {
    let mut ward = Ward::new(days(WEEK, |traffic, step| {
        let traffic = work(traffic, Kind::Pump, OWN);
        if step == DAY { session(traffic, (START, "next", 0), "WARD-4") } else { traffic }
    }));
    assert_eq!(record(ward.through(DAY))["port"], "WARD-4");
}
