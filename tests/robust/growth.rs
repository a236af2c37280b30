//! Twice the input costs at most 2.2 times the work, for every dissector up to 64 KiB.
//!
//! Work is instructions, which valgrind counts: this test writes payloads down, runs itself under callgrind
//! to have them read, and compares. A part of a message that is repeated finds what a search from its start,
//! a copy or a nested loop would cost; lengths within it are put right, so that it is read to its end.

use std::fs;
use std::hint::black_box;
use std::path::Path;
use std::process::Command;

use wardmesh_sensor::dissect::{DISSECTORS, Observations, Payload, Probe};

use crate::inputs::{Site, messages};
use crate::inspected::say;
use crate::targets::dissect::Input;

/// Bytes of the payloads that are compared.
const LENGTHS: [usize; 2] = [32 * 1024, 64 * 1024];

/// The most that the longer one may cost, in tenths of what the shorter one does.
const TENTHS_MAX: u64 = 22;

/// Instructions that do not count: what a vector's growth costs here and not there.
const FREE: u64 = 50_000;

/// Messages of each protocol that are made longer: those that are longest as they are.
const MESSAGES: usize = 2;

/// Where the child finds the payloads.
const PAYLOADS: &str = "WARDMESH_COUNTED_PAYLOADS";

#[test]
#[cfg_attr(debug_assertions, ignore = "valgrind takes an hour over code that is not optimised")]
fn twice_the_input_is_at_most_some_more_than_twice_the_work() {
    if Command::new("valgrind").arg("--version").output().is_err() {
        return say("LEFT OUT: valgrind is not installed: no instructions were counted");
    }
    let cases = cases();
    let folder = tempfile::tempdir().unwrap();
    let counts = count(folder.path(), &cases);
    let mut faults = Vec::new();
    let mut dearest = (0, "");
    for (case, &[short, long]) in cases.iter().zip(counts.as_chunks().0) {
        dearest = dearest.max((long, &case.name));
        if long * 10 > short * TENTHS_MAX + FREE * 10 {
            faults.push(format!("{}: {short} instructions, then {long}", case.name));
        }
    }
    say(format!(
        "{} payloads, the dearest {} with {} instructions",
        cases.len(),
        dearest.1,
        dearest.0
    ));
    assert!(faults.is_empty(), "{} grow too fast:\n{}", faults.len(), faults.join("\n"));
}

/// One payload in two lengths, as inputs of the target `dissect`.
struct Case {
    name: String,
    inputs: [Vec<u8>; 2],
}

fn cases() -> Vec<Case> {
    let mut messages = messages(&Site::known());
    messages.sort_by_key(|input| std::cmp::Reverse(input.len()));
    let mut cases = Vec::new();
    for dissector in DISSECTORS {
        let name = dissector.protocol();
        let own = messages.iter().filter_map(|input| Input::read(input));
        let own: Vec<_> =
            own.filter(|input| input.dissector.protocol() == name).take(MESSAGES).collect();
        if own.is_empty() {
            say(format!("LEFT OUT: no message of {name} to make longer: add one to fuzz/inputs"));
        }
        for (number, input) in own.iter().enumerate() {
            let length = input.bytes.len();
            for part in [
                0..length,
                length / 2..length / 2 + 1,
                length / 3..length / 3 + 9,
                length / 2..length,
            ] {
                let part = part.start..part.end.min(length);
                for mended in [false, true] {
                    let of = |length| {
                        let bytes = grown(input.bytes, part.clone(), length, mended);
                        Input { bytes: &bytes, ..*input }.write()
                    };
                    let name = format!("{name} {number}, {part:?} repeated, mended: {mended}");
                    cases.push(Case { name, inputs: LENGTHS.map(of) });
                }
            }
        }
    }
    cases
}

/// A message of `length` bytes in which a part is repeated. Where `mended`, numbers that told how many
/// bytes follow them, or how many there are, do so again.
fn grown(message: &[u8], part: std::ops::Range<usize>, length: usize, mended: bool) -> Vec<u8> {
    let (begin, end) = (&message[..part.start], &message[part.end..]);
    let room = length.saturating_sub(begin.len() + end.len());
    let repeated = message[part.clone()].iter().copied().cycle().take(room);
    let mut grown = [begin, &repeated.collect::<Vec<u8>>(), end].concat();
    if mended {
        let more = grown.len() as i64 - message.len() as i64;
        for at in 0..part.start.min(64) {
            for (width, big) in [(4, true), (4, false), (3, true), (2, true), (2, false)] {
                mend(message, &mut grown, at, width, big, more);
            }
        }
    }
    grown
}

/// Adds `more` to a number that counts what follows it up to the message's last bytes, or all of it.
fn mend(message: &[u8], grown: &mut [u8], at: usize, width: usize, big: bool, more: i64) {
    let Some(field) = message.get(at..at + width) else { return };
    let digit = |sum: i64, byte: &u8| sum << 8 | i64::from(*byte);
    let value = if big { field.iter().fold(0, digit) } else { field.iter().rev().fold(0, digit) };
    let (length, follows) = (message.len() as i64, (message.len() - at - width) as i64);
    let counts = value > 8 && (value == length || (follows - 8..=follows).contains(&value));
    let renewed = value + more;
    if counts && renewed < 1 << (8 * width) {
        for place in 0..width {
            let shift = 8 * if big { width - 1 - place } else { place };
            grown[at + place] = (renewed >> shift) as u8;
        }
    }
}

/// The instructions that each input costs, in order.
fn count(folder: &Path, cases: &[Case]) -> Vec<u64> {
    let payloads = folder.join("payloads");
    let mut bytes = Vec::new();
    for input in cases.iter().flat_map(|case| &case.inputs) {
        bytes.extend_from_slice(&(input.len() as u32).to_le_bytes());
        bytes.extend_from_slice(input);
    }
    fs::write(&payloads, bytes).unwrap();
    let counted = Command::new("valgrind")
        .args(["--tool=callgrind", "--collect-atstart=no", "--toggle-collect=*counted_call*"])
        .args(["--dump-before=*counted_end*"])
        .arg(format!("--callgrind-out-file={}", folder.join("out").display()))
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", "growth::payloads_are_read", "--ignored", "--test-threads=1"])
        .env(PAYLOADS, &payloads)
        .output()
        .unwrap();
    assert!(counted.status.success(), "{}", String::from_utf8_lossy(&counted.stderr));
    let total = |number: usize| {
        let file = fs::read_to_string(folder.join(format!("out.{number}"))).unwrap();
        let total = file.lines().find_map(|line| line.strip_prefix("totals: "));
        total.unwrap().trim().parse().unwrap()
    };
    (1..=2 * cases.len()).map(total).collect()
}

#[test]
#[ignore = "runs under valgrind, which the test above starts"]
#[allow(clippy::disallowed_methods, reason = "an argument from the test above")]
fn payloads_are_read() {
    let payloads = fs::read(std::env::var(PAYLOADS).expect("started by the test above")).unwrap();
    let mut rest = payloads.as_slice();
    while let Some((length, after)) = rest.split_first_chunk() {
        let (input, after) = after.split_at(u32::from_le_bytes(*length) as usize);
        let input = Input::read(input).unwrap();
        let payload = input.payload(input.bytes, true);
        counted_call(&input, &payload);
        counted_end();
        rest = after;
    }
}

/// What is counted; no closure in here, since valgrind knows this by its name.
#[inline(never)]
fn counted_call(input: &Input<'_>, payload: &Payload<'_>) {
    let mut found = Observations::default();
    if input.dissector.probe(payload) != Probe::No {
        let _ = black_box(input.dissector.dissect(payload, &mut found));
    }
}

/// Where the count of a call is written down.
#[inline(never)]
fn counted_end() {
    black_box(());
}
