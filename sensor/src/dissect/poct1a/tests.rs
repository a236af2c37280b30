//! Hello messages in all the shapes of XML, among messages that are passed over.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

use super::*;
use crate::dissect::stream_testing::{no_canary, stream, tcp, torture, values};

const DEVICE: &str = "<HEL.R01><HDR><HDR.control_id V=\"CANARY\"/></HDR>\n<DEV>\
<DEV.device_id SN='EUI' V=\"02-00-5E-FF-FE-10-00-01\">CANARY^CANARY-WARD</DEV.device_id>\
<DEV.vendor_id V = 'GLX' /><DEV.model_id V=\"Drop &amp; Go 2\"></DEV.model_id>\
<DEV.serial_id V=\"0042\"/><DEV.hw_version V=\"K1\"/><DEV.sw_version V=\"3.1\">3.1_CANARY</DEV.sw_version>\
<DEV.device_name V=\"CANARY\"/><DEV.manufacturer_name V=\"Glucolux\"/><DEV.serial_id V=\"CANARY\"/>\
<DCP><DCP.vendor_specific>CANARY</DCP.vendor_specific></DCP></DEV></HEL.R01>";

const RESULT: &str = "<?xml version=\"1.0\"?><!DOCTYPE OBS.R01><OBS.R01><SVC><PT><PT.patient_id \
V=\"CANARY\"/><PT.name V=\"CANARY^DOE\"/><OBS><OBS.value V=\"CANARY\"/></OBS></PT></SVC>\
<DEV.model_id V=\"CANARY\"/></OBS.R01>\r\n";

const EXPECT: &str = "02-00-5E-FF-FE-10-00-01|GLX|Glucolux|Drop & Go 2|0042|K1|3.1";

/// What a stream says, one line a hello.
fn lines(text: &str) -> Vec<String> {
    let found = stream(&Poct1a, text.as_bytes(), text.len());
    for step in [1, 7, 100] {
        assert_eq!(stream(&Poct1a, text.as_bytes(), step), found, "in pieces of {step}");
    }
    no_canary(&found);
    let line = |seen: &Observation| ELEMENTS.map(|(_, key)| values(seen, key).join("+")).join("|");
    found.iter().map(line).collect()
}

#[test]
fn a_hello_names_the_device_and_nothing_else_is_read() {
    assert_eq!(lines(DEVICE), [EXPECT]);
    let declared = format!("\u{feff}<?xml version='1.0' encoding='UTF-8'?>\r\n<!-- x -->{DEVICE}");
    assert_eq!(lines(&declared), [EXPECT]);
    assert_eq!(lines(&format!("{RESULT}{DEVICE}{RESULT}{RESULT}{DEVICE}")), [EXPECT, EXPECT]);
    assert_eq!(lines("<ACK.R01><ACK V=\"CANARY\"/></ACK.R01><HEL.R01></HEL.R01>"), [""; 0]);
}

#[test]
fn a_tag_without_a_value_says_nothing() {
    for tag in
        ["<DEV.model_id>", "<DEV.model_id NULL=\"NI\"/>", "<DEV.model_id V>", "<DEV.model_id V="]
    {
        assert_eq!(lines(&format!("<HEL.R01>{tag}</HEL.R01>")), [""; 0], "{tag}");
    }
    assert_eq!(lines("<HEL.R01><DEV.model_id V='a'/><DEV.serial_id V='b"), ["|||a|||"]);
}

#[test]
fn knows_messages_by_their_first_element() {
    let cases: [(&str, Probe); 16] = [
        ("", Probe::Unsure),
        ("<", Probe::Unsure),
        ("<HEL.R0", Probe::Unsure),
        ("<HEL.R01", Probe::Unsure),
        ("<HEL.R01>", Probe::Yes),
        ("<DST.R01 xmlns=''>", Probe::Yes),
        ("<?xml version=\"1.0\"", Probe::Unsure),
        ("<?xml version=\"1.0\"?>\n<OBS.R02>", Probe::Yes),
        ("<?xml version='1.0'?><stream:stream", Probe::No),
        ("<HELLO>", Probe::No),
        ("</HEL.R01>", Probe::No),
        ("<hel.r01>", Probe::No),
        ("<!DOCTYPE html><html>", Probe::No),
        ("<34>Oct 11 22:14:15 host", Probe::No),
        ("\u{feff}<HEL.R01>", Probe::Yes),
        ("HEL.R01", Probe::No),
    ];
    for (text, expect) in cases {
        assert_eq!(Poct1a.probe(&tcp(text.as_bytes(), false)), expect, "{text}");
    }
}

#[test]
fn limits_hold() {
    let long = format!("{DEVICE:.200}{}", "x".repeat(HELLO_BYTES_MAX));
    let progress = Poct1a.dissect(&tcp(long.as_bytes(), false), &mut Observations::default());
    let reason = "hello_beyond_limit";
    assert_eq!(progress, Progress::Malformed { at: HELLO_BYTES_MAX, reason });
    let prolog = format!("<?xml {}", " ".repeat(PROLOG_BYTES_MAX));
    assert_eq!(Poct1a.probe(&tcp(prolog.as_bytes(), false)), Probe::No);
    let comments = "<!-- -->".repeat(PROLOG_BYTES_MAX);
    assert_eq!(Poct1a.probe(&tcp(comments.as_bytes(), false)), Probe::No);
}

#[test]
fn hostile_bytes_do_no_harm() {
    torture(&Poct1a, format!("{RESULT}{DEVICE}").as_bytes(), HELLO_BYTES_MAX);
}

#[test]
fn references_in_a_value_are_resolved() {
    let values = [" Dr&#228;ger &amp;lt; ", "Drop & Go"].map(super::unescape);
    assert_eq!(values, ["Dräger &lt;", "Drop & Go"]);
}
