//! The classifier's input: borrowed data that does not depend on how the state stores it.

use std::fmt::Write;

use wardmesh_common::net::Transport;

use super::claim::{Claim, Field};
use super::look_alikes::Naming;
use super::version1;

/// The key under which rules read the IEEE registrant of a device's address.
pub(super) const OUI_VENDOR: &str = "link.oui_vendor";

/// Everything known about one device.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub struct Input<'a> {
    /// Raw attribute values: distinct, and within a key the one that counts first.
    pub facts: &'a [Fact<'a>],
    /// The services that it offers or uses.
    pub services: &'a [Service<'a>],
    /// The IEEE registrant of its MAC address or EUI-64.
    pub oui_vendor: Option<&'a str>,
    /// Its MAC address is locally administered.
    pub local_mac: bool,
    /// Its MAC address is that of an HSRP, VRRP or GLBP group.
    pub virtual_router: bool,
    /// It has addresses in many subnets, as a router has.
    pub many_subnets: bool,
    /// It routes other hosts' packets.
    pub forwards: bool,
    /// A gateway reports it, so the `hl7.equipment_*` facts describe this device.
    pub equipment: bool,
    /// Labels, CMMS values and evidence from apply version 1, in the same order.
    pub stored: &'a [Stored<'a>],
    /// The answer about its look-alikes.
    pub(crate) naming: Option<&'a Naming>,
}

/// One value of one attribute.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Fact<'a> {
    /// The attribute, such as `dhcp.hostname`.
    pub key: &'a str,
    /// The value as observed.
    pub value: &'a str,
}

/// A service that a device offers or uses.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Service<'a> {
    /// The transport protocol.
    pub transport: Transport,
    /// The server's port.
    pub port: Option<u16>,
    /// The application protocol, if a sensor recognised it.
    pub protocol: Option<&'a str>,
    /// The device is the server.
    pub serves: bool,
}

/// A label, a CMMS value or a piece of evidence from apply version 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct Stored<'a> {
    /// The field, such as `class`.
    pub field: &'a str,
    /// The field's value.
    pub value: &'a str,
    /// The attribute it came from; `people.said` for a label, `people.inventory` for the CMMS.
    pub source: &'a str,
    /// Per mille.
    pub weight: u16,
}

impl Fact<'_> {
    pub(super) fn is_label(&self) -> bool {
        self.key.starts_with("people.")
    }
}

impl<'a> Stored<'a> {
    pub(super) const fn fact(&self) -> Fact<'a> {
        Fact { key: self.source, value: self.value }
    }

    pub(super) fn claim(&self) -> Option<Claim<'a>> {
        Some(Claim::new(Field::named(self.field)?, self.value, self.weight, vec![self.fact()]))
    }
}

/// The facts under one key, in the order in which they count.
pub(super) fn under<'a>(facts: &[Fact<'a>], key: &str) -> impl Iterator<Item = Fact<'a>> + Clone {
    facts.iter().copied().filter(move |fact| fact.key == key)
}

impl<'a> Input<'a> {
    /// The services as rules read them (`tcp/104 dicom`), each terminated by NUL.
    pub(super) fn service_text(&self) -> String {
        let mut text = String::with_capacity(self.services.len() * 20);
        for service in self.services {
            // Writing to a `String` cannot fail.
            let _ = write!(text, "{}/{}", service.transport, service.port.unwrap_or(0));
            if let Some(protocol) = service.protocol.filter(|name| !name.contains('\0')) {
                text.extend([" ", protocol]);
            }
            text.push('\0');
        }
        text
    }

    /// The whole input as facts, sorted by key.
    pub(super) fn all_facts(&self, service_text: &'a str) -> Vec<Fact<'a>> {
        let mut facts = Vec::with_capacity(self.facts.len() + self.services.len() + 4);
        facts.extend(self.facts.iter().filter(|fact| fact.key != OUI_VENDOR));
        facts.extend(version1::stored_facts(self));
        let registrant = self.oui_vendor.filter(|_| !self.local_mac);
        facts.extend(registrant.map(|value| Fact { key: OUI_VENDOR, value }));
        for (key, is_set) in [
            ("link.forwards", self.forwards),
            ("link.local_mac", self.local_mac),
            ("link.many_subnets", self.many_subnets),
            ("link.virtual_router", self.virtual_router),
        ] {
            facts.extend(is_set.then_some(Fact { key, value: "yes" }));
        }
        for (service, value) in self.services.iter().zip(service_text.split('\0')) {
            let key = if service.serves { "service.serves" } else { "service.uses" };
            facts.push(Fact { key, value });
        }
        facts.extend(self.only_domain());
        facts.sort_by_key(|fact| fact.key);
        facts
    }

    /// The domain that the device contacts, if there is only one beside public time servers.
    fn only_domain(&self) -> Option<Fact<'a>> {
        let mut domains = self.facts.iter().filter(|fact| {
            matches!(fact.key, "dns.query" | "http.host" | "tls.sni") && fact.value != "ntp.org"
        });
        let value = domains.next()?.value;
        domains.all(|other| other.value == value).then_some(Fact { key: "dns.only_domain", value })
    }

    pub(super) fn labels(&self) -> impl Iterator<Item = Claim<'a>> + use<'a> {
        self.stored.iter().filter(|stored| stored.fact().is_label()).filter_map(Stored::claim)
    }

    /// The label of a field, or else its CMMS value.
    pub(super) fn label(&self, field: &str) -> Option<&'a str> {
        let labels = self.stored.iter().filter(|one| one.field == field && one.fact().is_label());
        labels.max_by_key(|label| label.weight).map(|label| label.value)
    }
}
