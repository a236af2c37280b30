//! SADP by data: the fields of an answer, and the messages that describe no device.

use super::super::testing::{Case, ascii, check, shake};
use super::*;

const DEVICE: &str = "<Uuid>CANARY</Uuid><DeviceDescription>DS-2CD1</DeviceDescription>\
<DeviceSN>DS-2CD1A7</DeviceSN><SoftwareVersion>V5.5.6</SoftwareVersion>";

#[test]
fn only_an_answer_or_announcement_describes_its_sender() {
    let said = "- - sadp.model=DS-2CD1 sadp.serial=DS-2CD1A7 sadp.firmware=V5.5.6";
    for (root, port, expected) in [
        ("ProbeMatch", PORT, said),
        ("Hello", PORT, said),
        ("Probe", PORT, ""),
        ("Envelope", PORT, "no"),
        ("ProbeMatch", 3_702, "no"),
    ] {
        let message = ascii(&format!("<?xml version='1.0'?><{root}>{DEVICE}</{root}>"));
        let case = Case::ports(Carrier::Udp, port, 50_123);
        check(&Sadp, case, &message, expected);
        shake(&Sadp, case, &message);
    }
}
