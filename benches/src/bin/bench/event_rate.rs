//! Counts the events that a sensor sends for each device and hour of a simulated site.

use wardmesh_benches::report::{Report, Target};
use wardmesh_common::event::{Event, EventKind};
use wardmesh_sensor::capture::{Frame, LinkType};
use wardmesh_sensor::dissect::DISSECTORS;
use wardmesh_sensor::flow::{HashKey, Limits};
use wardmesh_sensor::pipeline::Pipeline;
use wardmesh_simulator::Scenario;

const HOURS: u32 = 2;
const UNIT: &str = "events per device-hour";

pub(crate) fn run() -> anyhow::Result<()> {
    let mut report = Report::new("event_rate");
    for devices in [500, 5_000] {
        let scenario = Scenario { devices, minutes: HOURS * 60, ..Scenario::of_site("a", 1) };
        let rates = count(&scenario).map(|events| f64::from(events) / f64::from(devices * HOURS));
        report.section(format!("generated: {devices} devices, {HOURS} hours"));
        for (kind, rate) in EventKind::ALL.into_iter().zip(rates) {
            report.figure(kind.as_str(), rate, UNIT);
        }
        report.target("all", rates.iter().sum(), UNIT, Target::AtMost(100.0));
    }
    Ok(report.print()?)
}

/// The number of events of each kind.
fn count(scenario: &Scenario) -> [u32; EventKind::ALL.len()] {
    let mut pipeline = Pipeline::new(DISSECTORS, HashKey([7; 16]), Limits::default());
    let (mut events, mut counts) = (Vec::new(), [0; EventKind::ALL.len()]);
    let mut tally = |event: Event| counts[event.kind as usize] += 1;
    for (at, bytes) in scenario.traffic() {
        let (link, wire_length) = (LinkType::Ethernet, bytes.len() as u32);
        pipeline.push(&Frame { at, interface: 0, link, bytes: &bytes, wire_length }, &mut events);
        events.drain(..).for_each(&mut tally);
    }
    pipeline.finish(&mut events);
    events.into_iter().for_each(tally);
    counts
}
