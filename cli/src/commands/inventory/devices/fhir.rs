//! `-o fhir`: devices as HL7 FHIR R4 Device resources (hl7.org/fhir/R4/device.html).

use std::io;

use clap::ValueEnum;
use clap::builder::{PossibleValue, PossibleValuesParser, TypedValueParser};
use sha2::{Digest, Sha256};
use wardmesh_common::id::SensorId;

use crate::commands::prelude::*;

/// The values of `--output` for the commands that offer [`Format::Fhir`].
pub(crate) fn formats() -> impl TypedValueParser<Value = Format> {
    let fhir = PossibleValue::new("fhir")
        .help("Print FHIR R4 Device resources (`list devices` and `devices get` only)");
    let formats = Format::value_variants().iter().filter_map(Format::to_possible_value);
    let parser = PossibleValuesParser::new(formats.chain([fhir]));
    parser.map(|name| Format::from_str(&name, false).unwrap_or(Format::Fhir))
}

/// Writes a collection Bundle as its devices arrive, one entry a line.
pub(super) struct Bundle<'a> {
    out: &'a mut dyn Write,
    has_entries: bool,
}

impl<'a> Bundle<'a> {
    const HEAD: &'static str = r#"{"resourceType":"Bundle","type":"collection""#;

    pub(super) fn new(out: &'a mut dyn Write) -> Self {
        Self { out, has_entries: false }
    }

    pub(super) fn add(&mut self, devices: &[Value]) -> io::Result<()> {
        for details in devices {
            match std::mem::replace(&mut self.has_entries, true) {
                true => write!(self.out, ",")?,
                false => writeln!(self.out, r#"{},"entry":["#, Self::HEAD)?,
            }
            let entry = json!({"fullUrl": urn(&at(details, "/id")), "resource": device(details)});
            output::json(&entry, Format::Ndjson, self.out)?;
        }
        Ok(())
    }

    pub(super) fn finish(self) -> io::Result<()> {
        writeln!(self.out, "{}}}", if self.has_entries { "]" } else { Self::HEAD })
    }
}

/// A stable, name-based UUID of version 8 (RFC 9562).
fn urn(id: &str) -> String {
    let digest = Sha256::digest(id);
    let mut bytes: [u8; 16] = std::array::from_fn(|at| digest[at]);
    (bytes[6], bytes[8]) = (bytes[6] & 0x0f | 0x80, bytes[8] & 0x3f | 0x80);
    // A sensor ID is displayed as a UUID.
    format!("urn:uuid:{}", SensorId(bytes))
}

/// The Device resource for a device's details.
pub(super) fn device(details: &Value) -> Value {
    let each = |members: &[(&str, &str)], element: fn(&str, String) -> Value| -> Vec<Value> {
        let elements = members.iter().flat_map(|(pointer, kind)| {
            strings(details.pointer(pointer)).map(move |value| element(kind, value))
        });
        elements.collect()
    };
    let one = |member: &str| strings(details.get(member)).next();
    let identifiers = [
        ("/id", "Wardmesh ID"),
        ("/asset_tag", "Asset tag"),
        ("/macs", "MAC address"),
        ("/ae_titles", "DICOM AE title"),
        ("/unit_id", "HL7 equipment ID"),
    ];
    let names =
        [("/name", "user-friendly-name"), ("/model", "model-name"), ("/hostnames", "other")];
    let versions = [("/firmware", "Firmware"), ("/os", "Operating system")];
    let properties = [
        ("/sites", "Site"),
        ("/ips", "IP address"),
        ("/criticality", "Criticality"),
        ("/risk/score", "Risk score"),
    ];
    let mut resource = json!({
        "resourceType": "Device",
        "id": at(details, "/id").replace('_', "-"),
        "identifier": each(&identifiers, |kind, value| json!({"type": {"text": kind}, "value": value})),
        "status": if details["lifecycle"] == "retired" { "inactive" } else { "active" },
        "manufacturer": one("vendor"),
        "serialNumber": one("serial"),
        "deviceName": each(&names, |kind, name| json!({"name": name, "type": kind})),
        "modelNumber": one("model"),
        "type": one("class").map(|class| json!({"text": class})),
        "version": each(&versions, |kind, value| json!({"type": {"text": kind}, "value": value})),
        "property": each(&properties, |kind, value| json!({"type": {"text": kind}, "valueCode": [{"text": value}]})),
        "owner": one("owner").map(|owner| json!({"display": owner})),
        "location": one("location").map(|location| json!({"display": location})),
    });
    // FHIR allows no null and no empty array.
    if let Some(members) = resource.as_object_mut() {
        members.retain(|_, value| !value.is_null() && *value != json!([]));
    }
    resource
}

/// A value or its items as FHIR strings: not empty, and with plain spaces for control characters and other spaces.
fn strings(value: Option<&Value>) -> impl Iterator<Item = String> {
    let values = value
        .into_iter()
        .flat_map(|one| one.as_array().map_or(std::slice::from_ref(one), Vec::as_slice));
    let is_blank =
        |letter: char| letter.is_control() || letter.is_whitespace() || letter == '\u{feff}';
    values
        .map(move |value| output::text(value).replace(is_blank, " ").trim().to_owned())
        .filter(|text| !text.is_empty())
}
