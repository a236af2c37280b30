//! `utilisation`: the disk space of a year of use, and what its reports add to `apply`.

use std::time::{Duration, Instant};

use anyhow::ensure;
use wardmesh_benches::cluster::option;
use wardmesh_benches::events::{event_of, mixed};
use wardmesh_benches::offline::ingest;
use wardmesh_benches::process::folder_bytes;
use wardmesh_benches::report::{Report, Target};
use wardmesh_common::event::{Attribute, Event, EventKind, Peer};
use wardmesh_common::map::HashKey;
use wardmesh_common::random::SplitMix64;
use wardmesh_common::time::Timestamp;
use wardmesh_node::offline::Offline;

/// The start of a four-week block.
const START: Timestamp = Timestamp::from_parts(731 * 28 * 86_400, 0);

/// What a device sends in an hour: a sighting, a flow and an observation every five minutes would be 36.
const EVENTS_PER_HOUR: u64 = 36;

/// One at the first use, and one each quarter of an hour.
const REPORTS_PER_HOUR: u64 = 5;

fn report(station: u64, hour: Timestamp, counts: [u64; 3]) -> Event {
    let keys = ["usage.observed_minutes", "usage.minutes", "usage.examinations"];
    let attributes = keys
        .into_iter()
        .zip(counts)
        .filter(|(_, count)| *count > 0)
        .map(|(key, count)| Attribute { key: key.into(), values: vec![count.to_string()] });
    let sender = event_of(station, 0, 0, hour).device;
    let peer = Some(Peer { mac: sender.mac, ip: None, port: None });
    Event {
        kind: EventKind::Observation,
        peer,
        attributes: attributes.collect(),
        ..Event::health(hour, Vec::new())
    }
}

/// A tenth of the devices examine by day. The others start or stop about four times a day.
fn hour_of_use(station: u64, hour: u64, is_busy: &mut bool, dice: &mut SplitMix64) -> [u64; 3] {
    if station.is_multiple_of(10) {
        let examinations = if (7..19).contains(&(hour % 24)) { dice.roll(6) } else { 0 };
        [60, examinations * (5 + dice.roll(7)), examinations]
    } else if dice.roll(6) == 0 {
        *is_busy = !*is_busy;
        [60, 1 + dice.roll(59), 0]
    } else {
        [60, 60 * u64::from(*is_busy), 0]
    }
}

pub(crate) fn run() -> anyhow::Result<()> {
    let (devices, days) = (option("--devices", 5_000)?.max(10), option("--days", 28)?.max(1));
    let (folder, mut dice) = (tempfile::tempdir()?, SplitMix64::new(33));
    let mut offline = Offline::on_disk(HashKey([7; 16]), START, folder.path())?;
    let sensor = offline.sensor(&"ward".parse()?)?;
    ingest(&mut offline, sensor, (0..devices).map(|station| event_of(station, 0, 0, START)))?;
    let mut busy = vec![false; devices as usize];
    for hour in 0..days * 24 {
        let start = START.plus(Duration::from_hours(hour));
        offline.advance(start.plus(Duration::from_hours(1)));
        let reports = (0..).zip(&mut busy).map(|(station, is_busy)| {
            report(station, start, hour_of_use(station, hour, is_busy, &mut dice))
        });
        ingest(&mut offline, sensor, reports)?;
    }
    let later = START.plus(Duration::from_hours(days * 24 + 2));
    offline.advance(later);
    offline.flush_rollups()?;
    let bytes = folder_bytes(folder.path()) as f64;
    ensure!(bytes > (devices * days) as f64, "only {bytes} bytes were stored");
    let year = bytes / (devices * days) as f64 * 365.0 * 100_000.0 / f64::from(1 << 30);

    let mut seconds = [0.0; 2];
    for round in 0..10 {
        let count = devices * EVENTS_PER_HOUR;
        let ordinary: Vec<_> =
            (0..count).map(|number| mixed(round * count + number, devices, later)).collect();
        let reports = (0..devices * REPORTS_PER_HOUR)
            .map(|number| report(number % devices, later, [1, 1, 0]))
            .collect();
        for (events, seconds) in [ordinary, reports].into_iter().zip(&mut seconds) {
            let began = Instant::now();
            ingest(&mut offline, sensor, events)?;
            *seconds += began.elapsed().as_secs_f64();
        }
    }
    let (mut report, share) = (Report::new("utilisation"), 100.0 * seconds[1] / seconds[0]);
    report.target("disk for a year of 100,000 devices", year, "GiB", Target::AtMost(1.0));
    report.target(
        "reports against other events, if a quarter of the devices is measured",
        share / 4.0,
        "%",
        Target::AtMost(3.0),
    );
    report.summary("year_gib", year);
    report.summary("all_measured_percent", share);
    report.summary("verified", true);
    Ok(report.print()?)
}
