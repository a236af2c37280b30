//! POCT1-A (CLSI POCT01-A2): a point-of-care analyser says hello to the interface engine, tells its state
//! and hands over one observation of the patient, who is a canary.

use wardmesh_common::time::Timestamp;

use crate::hospital::{Device, Hospital};
use crate::patient;
use crate::role::Role;
use crate::tcp::{End, Tcp};
use crate::wire::Script;

/// The port that this hospital's data manager was given; there is no registered one.
const PORT: u16 = 15_300;

/// Hello, status, observation, end of topic: each answered.
pub(super) fn report(script: &mut Script<'_>, hospital: &Hospital, meter: &Device) {
    let manager = hospital.server(Role::Engine);
    let now = Timestamp::from_nanos(script.now()).to_string();
    let glucose = script.rng.between(40, 90);
    let messages = [
        ("HEL.R01", hello(meter)),
        (
            "DST.R01",
            "<DST><DST.new_observations_qty V=\"1\"/><DST.condition_cd V=\"R\"/></DST>".to_owned(),
        ),
        ("OBS.R01", observation(glucose)),
        ("EOT.R01", "<EOT><EOT.topic_cd V=\"OBS\"/></EOT>".to_owned()),
    ];
    let port = script.port(meter);
    let mut tcp = Tcp::open(script, (&meter.host, port), (&manager.host, PORT));
    for (number, (kind, body)) in (1..).zip(messages) {
        tcp.say(End::Client, document(kind, number, &now, &body).as_bytes());
        let answer =
            format!("<ACK><ACK.type_cd V=\"AA\"/><ACK.ack_control_id V=\"{number}\"/></ACK>");
        tcp.say(End::Server, document("ACK.R01", 1_000 + number, &now, &answer).as_bytes());
    }
    tcp.close();
}

fn document(kind: &str, number: u32, now: &str, body: &str) -> String {
    format!(
        "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\r\n<{kind}><HDR><HDR.control_id V=\"{number}\"/>\
         <HDR.version_id V=\"POCT1\"/><HDR.creation_dttm V=\"{now}\"/></HDR>{body}</{kind}>\r\n"
    )
}

/// What the device is, and where it stands: a ward that no sensor may report.
fn hello(meter: &Device) -> String {
    let profile = meter.profile();
    let bytes = meter.eui64();
    let pairs: Vec<&str> = (0..bytes.len()).step_by(2).map(|at| &bytes[at..at + 2]).collect();
    format!(
        "<DEV><DEV.device_id V=\"{}\">{}</DEV.device_id><DEV.vendor_id V=\"{}\"/>\
         <DEV.model_id V=\"{}\"/><DEV.serial_id V=\"{}\"/><DEV.sw_version V=\"{}\"/>\
         <DEV.device_name V=\"{}\"/><DCP><DCP.application_timeout V=\"60\"/></DCP></DEV>",
        pairs.join("-"),
        patient::LOCATION,
        profile.maker,
        profile.model,
        meter.serial(),
        profile.version,
        patient::LOCATION,
    )
}

fn observation(glucose: u64) -> String {
    format!(
        "<SVC><SVC.role_cd V=\"OBS\"/><PT><PT.patient_id V=\"{}\"/><PT.name V=\"{}\"/><OBS>\
         <OBS.observation_id V=\"GLU\"/><OBS.value V=\"{}.{}\" U=\"mmol/L\"/></OBS></PT></SVC>",
        patient::NUMBER,
        patient::NAME,
        glucose / 10,
        glucose % 10,
    )
}
