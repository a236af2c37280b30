//! Multicast DNS (RFC 6762) with service discovery (RFC 6763): what a device offers and is called.
//!
//! Its port is part of its grammar: by the bytes alone it is DNS. Of TXT records only the keys in
//! [`TXT_KEYS`] leave the sensor, since others may name a person or hold an account.

use std::net::IpAddr;

use wardmesh_common::net::ip_text;

use super::dns::answers::address;
use super::dns::message::{Cursor, Fault, Header, Record, VALUES_MAX, probe_on_port};
use super::dns::name::Name;
use super::reader::{Reader, text};
use super::{Carrier, Dissector, Observation, Observations, Payload, Probe, Progress};

#[cfg(test)]
mod tests;

/// RFC 6762 section 3.
pub(super) const PORT: u16 = 5353;

/// Record types (IANA).
const A: u16 = 1;
const PTR: u16 = 12;
const TXT: u16 = 16;
const AAAA: u16 = 28;
const SRV: u16 = 33;

/// TXT keys that describe a product, in lower case: Apple's (`am`, `model`, `md`), printers'
/// (Bonjour Printing 1.2: `ty`, `product`, `usb_mfg`, `usb_mdl`), and makers' and serial numbers.
const TXT_KEYS: [&str; 28] = [
    "am",
    "manufacturer",
    "md",
    "mdl",
    "mfg",
    "model",
    "modelname",
    "product",
    "serialnumber",
    "fv",
    "ty",
    "usb_mdl",
    "usb_mfg",
    "vendor",
    "ci",
    "firmware",
    "fw_version",
    "fwversion",
    "mn",
    "model_name",
    "model_number",
    "modelid",
    "modelnumber",
    "osvers",
    "osxvers",
    "rpmd",
    "serial",
    "serial_number",
];

/// Reports what a response announces, and `mdns.query` of a query.
#[derive(Debug)]
pub(super) struct Mdns;

impl Dissector for Mdns {
    fn protocol(&self) -> &'static str {
        "mdns"
    }

    fn reads(&self, carrier: Carrier, _first: u8) -> bool {
        carrier == Carrier::Udp
    }

    fn probe(&self, payload: &Payload<'_>) -> Probe {
        probe_on_port(payload, PORT)
    }

    fn dissect(&self, payload: &Payload<'_>, found: &mut Observations) -> Progress {
        let Some(header) = Header::read(payload.bytes) else {
            return Progress::Malformed { at: 0, reason: "header_cut_short" };
        };
        let mut said = Announcement::default();
        let outcome = read(payload.bytes, &header, &mut said);
        found.0.extend(said.observe());
        match outcome {
            Ok(()) => Progress::Consumed(payload.bytes.len()),
            Err(fault) => fault.after(0),
        }
    }
}

/// A query's records are what the asker knows already or wants to be called: no claims.
fn read(message: &[u8], header: &Header, said: &mut Announcement) -> Result<(), Fault> {
    let mut cursor = Cursor::after_header(message);
    cursor.questions(header, |question| {
        if header.is_query() {
            keep(&mut said.queries, question.name.to_utf8());
        }
    })?;
    for _ in 0..header.records() {
        let record = cursor.record()?;
        if header.is_response() {
            said.take(&cursor, &record)?;
        }
    }
    Ok(())
}

/// What a message says, each value once, in wire order.
#[derive(Default)]
pub(crate) struct Announcement {
    services: Vec<String>,
    instances: Vec<String>,
    texts: Vec<String>,
    hosts: Vec<String>,
    addresses: Vec<String>,
    queries: Vec<String>,
}

impl Announcement {
    fn take<'a>(&mut self, cursor: &Cursor<'a>, record: &Record<'a>) -> Result<(), Fault> {
        match record.kind {
            PTR => self.point(&record.owner, &cursor.name_in(record, 0)?),
            // Priority, weight and port precede the target (RFC 2782).
            SRV => {
                let host = cursor.name_in(record, 6);
                self.service(
                    record.owner.to_utf8(),
                    host.as_ref().map(Name::to_utf8).unwrap_or_default(),
                );
                host?;
            }
            A | AAAA => self.host(record.owner.to_utf8(), address((record.kind, record.value))),
            TXT => self.describe(record.value),
            _ => {}
        }
        Ok(())
    }

    /// A pointer leads from a type to an instance, from the list of types to a type (RFC 6763
    /// sections 4.1 and 9), or from an address to a host.
    fn point(&mut self, owner: &Name<'_>, target: &Name<'_>) {
        if owner.ends_with(&["in-addr", "arpa"]) || owner.ends_with(&["ip6", "arpa"]) {
            keep(&mut self.hosts, target.to_utf8());
        } else if owner.ends_with(&["_services", "_dns-sd", "_udp", "local"]) {
            keep(&mut self.services, target.to_ascii_lower());
        } else {
            keep(&mut self.services, service_type(owner).to_ascii_lower());
            keep(&mut self.instances, target.to_utf8());
        }
    }

    /// The strings of a TXT record (RFC 6763 section 6) whose key may leave the sensor.
    fn describe(&mut self, value: &[u8]) {
        let mut reader = Reader::new(value);
        while let Some(string) = reader.prefixed_u8() {
            self.text(string);
        }
    }

    /// A PTR record whose names are written with dots.
    pub(crate) fn pointer(&mut self, owner: &str, target: &str) {
        let [owner, target] = [owner, target]
            .map(|name| Name { labels: name.split('.').map(str::as_bytes).collect() });
        self.point(&owner, &target);
    }

    /// An SRV record.
    pub(crate) fn service(&mut self, instance: String, host: String) {
        keep(&mut self.instances, instance);
        keep(&mut self.hosts, host);
    }

    /// An A or AAAA record.
    pub(crate) fn host(&mut self, name: String, address: Option<IpAddr>) {
        keep(&mut self.hosts, name);
        keep(&mut self.addresses, address.map(ip_text).unwrap_or_default());
    }

    /// One string of a TXT record.
    pub(crate) fn text(&mut self, string: &[u8]) {
        if describes_product(string) {
            keep(&mut self.texts, text(string));
        }
    }

    pub(crate) fn observe(self) -> Option<Observation> {
        let mut observation = Observation::default();
        observation.say_all("mdns.service", self.services);
        observation.say_all("mdns.instance", self.instances);
        observation.say_all("mdns.txt", self.texts);
        observation.say_all("mdns.hostname", self.hosts);
        observation.say_all("mdns.address", self.addresses);
        observation.say_all("mdns.query", self.queries);
        (!observation.attributes.is_empty()).then_some(observation)
    }
}

/// Whether a string of a TXT record may leave the sensor.
fn describes_product(string: &[u8]) -> bool {
    let key = string.split(|&byte| byte == b'=').next().unwrap_or_default();
    key.len() < string.len()
        && TXT_KEYS.iter().any(|name| key.eq_ignore_ascii_case(name.as_bytes()))
}

/// The type of `_printer._sub._http._tcp.local` is `_http._tcp.local` (RFC 6763 section 7.1).
fn service_type<'a>(owner: &Name<'a>) -> Name<'a> {
    let is_subtype = owner.labels.get(1).is_some_and(|label| label.eq_ignore_ascii_case(b"_sub"));
    owner.without_first(if is_subtype { 2 } else { 0 })
}

fn keep(values: &mut Vec<String>, value: String) {
    if !value.is_empty() && values.len() < VALUES_MAX && !values.contains(&value) {
        values.push(value);
    }
}
