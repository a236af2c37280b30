//! The proof that no patient leaves a sensor: patients are planted wherever protocols carry them, and
//! looked for in everything that a sensor says, in every form that a text can take.
//!
//! A network loses packets, and a capture cuts them short: then dissectors begin in the middle of
//! what they must not tell.

use std::collections::BTreeSet;
use std::fs;

use wardmesh_common::time::Timestamp;
use wardmesh_simulator::Scenario;

use crate::inspected::{attributes, capture, events, say, shared_captures};

mod form;
mod planted;
mod told;

use form::traces;

/// What `simulate` names its patients by.
const SIMULATED: &str = "CANARY";

/// What stands beside the patient in the planted conversations and is told, or nothing was proven.
const TOLD: [(&str, &str); 9] = [
    ("hl7.equipment_model", "Monitor 5"),
    ("http.server", "Ehr/2.0"),
    ("kerberos.realm", "WARD.EXAMPLE"),
    ("ldap.credentials", "password"),
    ("netbios.os_version", "6.1"),
    ("ntlm.host", "PC-7"),
    ("smb.credentials", "password"),
    ("smb.dialect", "3.1.1"),
    ("smb.native_os", "Windows 5.1"),
];

/// One packet in so many is lost.
const LOST_OF: usize = 5;

/// Bytes that a capture keeps of each frame: headers, and the begin of what they carry.
const SNAPPED_BYTES: usize = 300;

/// File names, accounts and people in the captures of others.
const PEOPLE: &[(&str, &[&str])] = &[
    ("arkime/ldap-simpleauth.pcap", &["CN=xxxxxxxx"]),
    ("arkime/smb-smb1-ascii.pcap", &["Administrator", "XXXXXXXX.exe"]),
    ("malcolm/KRB5.pcap", &["choppydog", "chibby", "perftest", "test_pkinit"]),
    ("ndpi/smb_deletefile.pcap", &["Downloads", "innosetup"]),
    ("zeek/smb1.pcap", &["Payroll"]),
    ("zeek/smb2.pcap", &["Administrator", "WP_SMBPlugin"]),
];

/// A frame with its time.
type Frame = (Timestamp, Vec<u8>);

/// A minute of a hospital, then the planted conversations in segments of at most `step` bytes.
fn frames(step: usize) -> Vec<Frame> {
    let hospital = Scenario { devices: 18, minutes: 1, ..Scenario::of_site("a", 1) };
    let frames: Vec<Frame> = hospital.traffic().collect();
    let (end, _) = frames.last().unwrap();
    let planted = planted::conversations(*end, step).frames();
    frames.into_iter().chain(planted).collect()
}

fn words() -> Vec<String> {
    [SIMULATED].iter().chain(&planted::PATIENT).map(|word| (*word).to_owned()).collect()
}

#[track_caller]
fn nothing_is_told(frames: Vec<Frame>, how: &str) {
    let capture = told::with_a_broken_end(&capture(frames), planted::PATIENT[0]);
    let told = told::all(capture.path());
    for (where_, bytes) in &told {
        assert!(!bytes.is_empty(), "{how}: no {where_}");
        let found = traces(&words(), bytes);
        assert!(found.is_empty(), "{how}, in the {where_}: {found:?}");
    }
}

#[test]
fn no_patient_is_told_in_any_form() {
    for step in [1_460, 90] {
        let frames = frames(step);
        let file = capture(frames.clone());
        let found = traces(&words(), &fs::read(file.path()).unwrap());
        for word in words() {
            assert!(found.iter().any(|trace| trace.starts_with(&word)), "{word} is not planted");
        }
        let events = events(file.path());
        let told: BTreeSet<_> = events.iter().flat_map(attributes).collect();
        let untold: Vec<_> = TOLD.iter().filter(|said| !told.contains(*said)).collect();
        assert!(untold.is_empty(), "not read: {untold:?}");
        nothing_is_told(frames, &format!("in segments of {step}"));
    }
}

#[test]
fn no_patient_is_told_where_packets_are_missing() {
    for lost in 0..LOST_OF {
        let frames = frames(90).into_iter().enumerate();
        let kept = frames.filter(|(number, _)| number % LOST_OF != lost);
        nothing_is_told(kept.map(|(_, frame)| frame).collect(), &format!("without {lost}"));
    }
    let mut frames = frames(1_460);
    frames.iter_mut().for_each(|(_, frame)| frame.truncate(SNAPPED_BYTES));
    nothing_is_told(frames, "cut short");
}

/// At run time only: nothing of these captures is in the repository.
#[test]
fn nobody_in_the_captures_of_others_is_told() {
    let Some(folder) = shared_captures() else { return };
    let hl7 = "ndpi/hl7.pcap";
    let patient = planted::patient_of(&fs::read(folder.join(hl7)).unwrap());
    assert!(patient.len() > 10, "{patient:?}");
    let people = PEOPLE.iter().map(|(file, words)| {
        (*file, words.iter().map(|word| (*word).to_owned()).collect::<Vec<_>>())
    });
    for (file, words) in people.chain([(hl7, patient)]) {
        let path = folder.join(file);
        let there = traces(&words, &fs::read(&path).unwrap());
        assert!(there.len() >= words.len(), "{file}: only {there:?}");
        for (where_, bytes) in told::all(&path) {
            let found = traces(&words, &bytes);
            assert!(found.is_empty(), "{file}, in the {where_}: {found:?}");
        }
        say(format!("{file}: {} names, none of them told", words.len()));
    }
}
