//! The fuzz targets' bodies over inputs that are saved in `fuzz/inputs`, over what a simulated hospital
//! sends, and over the captures of others where these are there.
//!
//! `WARDMESH_INPUTS=FOLDER` writes all of them there as files, a folder for each target: what libFuzzer
//! begins with (`just fuzz`).

use std::fs;
use std::path::Path;

use wardmesh_common::event::Event;
use wardmesh_common::id::SensorId;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wire::frame::{Schema, Seal, seal};
use wardmesh_sensor::batch::Batcher;
use wardmesh_sensor::capture::{Frame, LinkType};
use wardmesh_sensor::dissect::DISSECTORS;
use wardmesh_sensor::flow::{HashKey, Limits};
use wardmesh_sensor::pipeline::Pipeline;
use wardmesh_simulator::Scenario;

use crate::inspected::{say, shared_captures};
use crate::mutated::captures;
use crate::mutation::Kept;
use crate::targets::dissect::Input;
use crate::targets::{TARGETS, record};
use crate::watched;

/// Frames of one input: some conversations.
const FRAMES: usize = 64;

/// One message of a protocol is as good as the next: so many are kept of each.
const MESSAGES_MAX: usize = 40;

/// Frames of each capture of others that inputs are made of.
const FRAMES_MAX: usize = 512;

/// Bytes of a capture file that is an input.
const FILE_BYTES_MAX: usize = 32 * 1024;

#[test]
fn saved_and_generated_inputs_do_no_harm() {
    let site = Site::known();
    for target in TARGETS {
        let inputs = [saved(target.name), site.inputs(target.name)].concat();
        assert!(!inputs.is_empty(), "{} has no inputs", target.name);
        inputs.iter().for_each(|input| (target.run)(input));
        write(target.name, &inputs);
        say(format!("{}: {} inputs", target.name, inputs.len()));
    }
}

/// What is one protocol's message is hostile to all others.
#[test]
fn messages_of_one_protocol_do_no_harm_to_another() {
    for bytes in messages(&Site::known()) {
        let input = Input::read(&bytes).unwrap();
        for dissector in DISSECTORS {
            crate::targets::dissect::run(&Input { dissector: *dissector, ..input }.write());
        }
    }
}

/// Saved messages and those of a site, as inputs of the target `dissect`.
pub(crate) fn messages(site: &Site) -> Vec<Vec<u8>> {
    [saved("dissect"), site.inputs("dissect")].concat()
}

/// The files in these folders of the aggregator.
fn fixtures(folders: &[&str]) -> Vec<Vec<u8>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../aggregator");
    let files = folders.iter().flat_map(|folder| fs::read_dir(root.join(folder)).unwrap());
    files.map(|file| fs::read(file.unwrap().path()).unwrap()).collect()
}

/// The inputs of a file: one a line in hexadecimal digits, `#` before what is said of them.
fn saved(target: &str) -> Vec<Vec<u8>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../fuzz/inputs");
    let text = fs::read_to_string(folder.join(format!("{target}.txt"))).unwrap_or_default();
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    let byte = |pair: &[u8]| u8::from_str_radix(str::from_utf8(pair).unwrap(), 16).unwrap();
    lines.map(|line| line.as_bytes().chunks(2).map(byte).collect()).collect()
}

#[allow(
    clippy::disallowed_methods,
    reason = "where to write them is a wish of whoever runs the tests"
)]
fn write(target: &str, inputs: &[Vec<u8>]) {
    let Ok(folder) = std::env::var("WARDMESH_INPUTS") else { return };
    let folder = Path::new(&folder).join(target);
    fs::create_dir_all(&folder).unwrap();
    for (number, input) in inputs.iter().enumerate() {
        fs::write(folder.join(format!("{number:05}")), input).unwrap();
    }
}

/// Traffic, and what the sensor makes of it.
pub(crate) struct Site {
    frames: Vec<(Timestamp, Vec<u8>)>,
    files: Vec<Vec<u8>>,
    messages: Vec<Vec<u8>>,
    events: Vec<Event>,
}

impl Site {
    /// A simulated hospital, and what others have captured.
    pub(crate) fn known() -> Self {
        let scenario = Scenario { minutes: 2, ..Scenario::of_site("a", 1) };
        let mut frames: Vec<_> = scenario.traffic().collect();
        let file = tempfile::NamedTempFile::new().unwrap();
        scenario.write(file.path()).unwrap();
        let mut files = vec![fs::read(file.path()).unwrap()];
        for path in shared_captures().iter().flat_map(|folder| captures(folder)) {
            let kept = Kept::all(&path).into_iter().take(FRAMES_MAX);
            frames.extend(kept.filter_map(Kept::ethernet));
            files.push(fs::read(path).unwrap());
        }
        files.iter_mut().for_each(|file| file.truncate(FILE_BYTES_MAX));
        let mut events = Vec::new();
        let messages = watched::read_by(|| read(&frames, &mut events));
        Self { frames, files, messages, events }
    }

    fn inputs(&self, target: &str) -> Vec<Vec<u8>> {
        match target {
            "capture" => self.files.clone(),
            "decode" => self.conversations(&[1, 0]),
            "pipeline" => self.conversations(&[10]),
            "dissect" => some_of_each(&self.messages),
            "wire" => sealed(&self.events),
            "documents" => fixtures(&["golden/advisories", "golden/imports"]),
            "packs" => fixtures(&["packs"]),
            "tables" => fixtures(&["golden/imports"]),
            _ => Vec::new(),
        }
    }

    fn conversations(&self, begin: &[u8]) -> Vec<Vec<u8>> {
        let joined = |frames: &[(Timestamp, Vec<u8>)]| {
            let mut input = begin.to_vec();
            frames.iter().for_each(|(_, frame)| record(frame, &mut input));
            input
        };
        self.frames.chunks(FRAMES).map(joined).collect()
    }
}

fn read(frames: &[(Timestamp, Vec<u8>)], events: &mut Vec<Event>) {
    let mut pipeline = Pipeline::new(watched::dissectors(), HashKey([7; 16]), Limits::default());
    for (at, bytes) in frames {
        let (link, wire_length) = (LinkType::Ethernet, bytes.len() as u32);
        pipeline.push(&Frame { at: *at, interface: 0, link, bytes, wire_length }, events);
    }
    pipeline.finish(events);
}

/// The first messages of each protocol: they are sorted, and those of one begin with its name.
fn some_of_each(messages: &[Vec<u8>]) -> Vec<Vec<u8>> {
    let of_one = messages.chunk_by(|a, b| {
        let name = |input: &[u8]| input.split(|byte| *byte == b'\n').next().map(<[u8]>::to_vec);
        name(a) == name(b)
    });
    of_one.flat_map(|same| same.iter().take(MESSAGES_MAX).cloned()).collect()
}

/// The events in batches, compressed and not.
fn sealed(events: &[Event]) -> Vec<Vec<u8>> {
    let mut batcher = Batcher::new(SensorId([1; 16]), vec!["eth0".to_owned()]);
    let at = Timestamp::from_parts(10, 0);
    let mut archives: Vec<_> =
        events.iter().filter_map(|event| batcher.push(event.clone(), at)).collect();
    archives.extend(std::iter::from_fn(|| batcher.drain()));
    let frames = archives.iter().flat_map(|archive| {
        let of = |compress| {
            let (lane, events) = (archive.lane, archive.events);
            let schema = Schema::Batch;
            let seal_of =
                Seal { schema, lane, events, epoch: 1, seq: 1, sealed_at: at, previous_chain: 0 };
            seal(&seal_of, &archive.bytes, compress).to_vec()
        };
        [of(false), of(true)]
    });
    frames.collect()
}
