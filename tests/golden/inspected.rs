//! Runs `inspect` in this process and finds the captures of others.

use std::fmt::Display;
use std::io::{BufWriter, Write};
use std::path::{Path, PathBuf};
use std::{env, fs};

use serde_json::Value;
use wardmesh_common::event::json;
use wardmesh_common::time::Timestamp;
use wardmesh_sensor::capture::CaptureFile;
use wardmesh_sensor::dissect::DISSECTORS;
use wardmesh_sensor::flow::{HashKey, Limits};
use wardmesh_sensor::inspect::{Format, Outcome, inspect};
use wardmesh_sensor::pipeline::{Pipeline, Settings};

/// The same at each run: what is reported must not depend on it anyway.
const KEY: HashKey = HashKey([7; 16]);

/// A capture in a file, which goes with it.
pub(crate) type Capture = tempfile::NamedTempFile;

/// Writes frames to a capture.
pub(crate) fn capture(frames: impl IntoIterator<Item = (Timestamp, Vec<u8>)>) -> Capture {
    let mut file = Capture::new().unwrap();
    wardmesh_simulator::save(frames, &mut BufWriter::new(&mut file)).unwrap();
    file
}

/// What one run of `inspect` wrote.
pub(crate) struct Inspected {
    /// Whether the file is a capture.
    pub(crate) outcome: Outcome,
    /// The events.
    pub(crate) out: Vec<u8>,
    /// The warnings.
    pub(crate) warnings: String,
}

/// Inspects one file, as NDJSON.
pub(crate) fn run(path: &Path) -> Inspected {
    run_keyed(path, KEY)
}

/// Inspects one file with another key for the hashes of its tables.
pub(crate) fn run_keyed(path: &Path, key: HashKey) -> Inspected {
    let (mut out, mut warnings) = (Vec::new(), Vec::new());
    let paths = [path.to_owned()];
    let outcome = inspect(&paths, Format::Ndjson, DISSECTORS, key, &mut out, &mut warnings);
    let warnings = String::from_utf8(warnings).expect("warnings are text");
    Inspected { outcome: outcome.expect("vectors take all"), out, warnings }
}

/// The events of a capture, one JSON object each.
pub(crate) fn events(path: &Path) -> Vec<Value> {
    let out = String::from_utf8(run(path).out).expect("NDJSON is UTF-8");
    out.lines().map(|line| serde_json::from_str(line).expect("a line is an object")).collect()
}

/// The events of a capture as other tools see it: every copy of a packet, and names unmasked.
pub(crate) fn verbatim_events(path: &Path) -> Vec<Value> {
    let mut settings = Settings::default();
    (settings.privacy.mask_owner_names, settings.pipeline.deduplicate) = (false, false);
    let mut pipeline = Pipeline::with_settings(DISSECTORS, KEY, Limits::default(), &settings);
    let (mut file, mut events) = (CaptureFile::open(path).unwrap(), Vec::new());
    while let Ok(Some(frame)) = file.next_frame() {
        pipeline.push(&frame, &mut events);
    }
    pipeline.finish(&mut events);
    let value = |event| {
        let mut line = Vec::new();
        json::write(event, &mut line);
        serde_json::from_slice(&line).unwrap()
    };
    events.iter().map(value).collect()
}

/// A member of a member: `text(event, "device", "mac")`, empty where it is null.
pub(crate) fn text<'a>(event: &'a Value, object: &str, member: &str) -> &'a str {
    event[object][member].as_str().unwrap_or_default()
}

/// The attributes of an event, each value apart.
pub(crate) fn attributes(event: &Value) -> impl Iterator<Item = (&str, &str)> {
    let attributes = event["attributes"].as_object().expect("always present");
    attributes.iter().flat_map(|(key, value)| {
        let values = match value {
            Value::Array(several) => several.as_slice(),
            one => std::slice::from_ref(one),
        };
        values.iter().map(move |value| (key.as_str(), value.as_str().expect("values are texts")))
    })
}

/// `shared/data/pcaps` beside the checkout, or beside a folder that checkouts are kept in; `None`
/// where it is absent, which is said.
pub(crate) fn shared_captures() -> Option<PathBuf> {
    shared("pcaps", "MANIFEST.json")
}

/// Holds a text against the committed one of this name; `WARDMESH_GOLDEN=write` writes it anew.
#[track_caller]
pub(crate) fn committed(name: &str, shown: &str) {
    let expected = Path::new(env!("CARGO_MANIFEST_DIR")).join("golden/expected").join(name);
    if env::var_os("WARDMESH_GOLDEN").is_some_and(|value| value == "write") {
        fs::write(&expected, shown).unwrap();
    }
    let committed = fs::read_to_string(&expected).unwrap_or_default();
    let differing = committed.lines().zip(shown.lines()).find(|(old, new)| old != new);
    assert!(
        committed == shown,
        "{name} differs, first {differing:?}; WARDMESH_GOLDEN=write accepts it"
    );
}

/// A folder of `shared/data` that has a certain file; `None` where it is absent, which is said.
pub(crate) fn shared(folder: &str, file: &str) -> Option<PathBuf> {
    let checkout = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().skip(2);
    let mut folders = checkout.map(|parent| parent.join("shared/data").join(folder));
    let found = folders.find(|folder| folder.join(file).is_file());
    if found.is_none() {
        say(format!(
            "!!! LEFT OUT: ../shared/data/{folder} is absent: nothing is held against others"
        ));
    }
    found
}

/// Writes a line past the test harness, which would swallow it where the test passes.
pub(crate) fn say(line: impl Display) {
    let _ = writeln!(std::io::stderr(), "{line}");
}
