//! What the cluster agrees on where sensors read captures: from frames to the state, without a network in between.

use std::path::{Path, PathBuf};

use wardmesh_common::event::Event;
use wardmesh_common::id::SensorId;
use wardmesh_common::map::HashKey;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::Lane;
use wardmesh_common::wire::v1::BatchBuilder;
use wardmesh_node::offline::Offline;
use wardmesh_sensor::capture::{CaptureFile, LinkType};
use wardmesh_sensor::dissect::DISSECTORS;
use wardmesh_sensor::flow::Limits;
use wardmesh_sensor::pipeline::Pipeline;

const KEY: HashKey = HashKey([7; 16]);

/// Events of a batch: sensors seal some hundred at once.
const BATCH: usize = 500;

/// A cluster, and a sensor at each of its sites.
pub(crate) struct Agreed {
    pub(crate) cluster: Offline,
    sensors: Vec<SensorId>,
}

impl Agreed {
    /// One site.
    pub(crate) fn new() -> Self {
        Self::at(&["ward"], Timestamp::from_parts(1, 0))
    }

    /// Several, at a time by the leader's clock.
    pub(crate) fn at(sites: &[&str], now: Timestamp) -> Self {
        let mut cluster = Offline::new(KEY, now);
        let sensors = sites.iter().map(|site| cluster.sensor(&site.parse().unwrap()).unwrap());
        Self { sensors: sensors.collect(), cluster }
    }

    /// Has the first site's sensor read a capture.
    pub(crate) fn hear(&mut self, capture: &Path) {
        let mut file = CaptureFile::open(capture).unwrap();
        let frames = std::iter::from_fn(|| {
            let frame = file.next_frame().ok().flatten()?;
            Some((frame.at, frame.link, frame.bytes.to_vec()))
        });
        for events in read(frames).chunks(BATCH) {
            events.iter().for_each(|event| self.cluster.advance(event.observed_at));
            self.tell(0, events);
        }
    }

    /// Applies events as the next batch of a site's sensor.
    pub(crate) fn tell(&mut self, site: usize, events: &[Event]) {
        let sensor = self.sensors[site];
        let mut batch = BatchBuilder::new(sensor, &["eth0".to_owned()]);
        events.iter().for_each(|event| batch.push(event));
        let (archive, events) = batch.finish().unwrap();
        self.cluster.ingest(sensor, Lane::Bulk, &archive, events).unwrap();
    }
}

/// What a sensor makes of frames.
pub(crate) fn read(frames: impl IntoIterator<Item = (Timestamp, LinkType, Vec<u8>)>) -> Vec<Event> {
    let mut pipeline = Pipeline::new(DISSECTORS, KEY, Limits::default());
    let mut events = Vec::new();
    for (at, link, bytes) in frames {
        let wire_length = bytes.len() as u32;
        let frame =
            wardmesh_sensor::capture::Frame { at, interface: 0, link, bytes: &bytes, wire_length };
        pipeline.push(&frame, &mut events);
    }
    pipeline.finish(&mut events);
    events
}

/// The captures in a folder, in order.
pub(crate) fn captures(folder: &Path) -> Vec<PathBuf> {
    let files = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let mut captures: Vec<_> = files.filter(|path| path.is_file()).collect();
    captures.sort();
    captures
}
