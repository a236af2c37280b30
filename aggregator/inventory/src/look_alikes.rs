//! The traits by which hosts that never name themselves are grouped: their services, and the maker of their network interface.
//!
//! | Service | Meaning |
//! |---|---|
//! | `tcp/7410`, `udp/5002` | It calls this port |
//! | `tcp/443 cabinets.hospital.example` | It calls this web server, by name or else by address |
//! | `serves tcp/24105` | Others call this port of it |

use std::borrow::Cow;

use wardmesh_common::calls::{MANY, PORT, WEB, is_web, telling_port};
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;

use crate::classify::Knowledge;
use crate::classify::look_alikes::CONFIDENCE;

/// The registrant of a locally administered MAC address.
pub(crate) const RANDOM: &str = "random";

/// The registrant of a host whose MAC address no sensor has seen.
pub const UNKNOWN: &str = "unknown";

const SERVES: &str = "serves ";

/// The part that a host has in the questions about its services.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Part {
    /// An answer would name it.
    Open,
    /// An answer has named it.
    Named,
    /// A label or an equipment list gives its class.
    Given,
    /// Its traffic shows a precise class.
    Known,
    /// It calls many web servers, as a person's computer does.
    Talkative,
}

impl Part {
    /// The part of a classified device.
    pub fn of(knowledge: &Knowledge, device: &Device) -> Self {
        match device.best(Field::Class) {
            Some(class) if class.source.look_alike_service().is_some() => Self::Named,
            _ if device.believed_facts().any(|fact| fact.key() == MANY) => Self::Talkative,
            Some(class) if class.source.is_given() && class.weight >= CONFIDENCE => Self::Given,
            Some(class) if !knowledge.yields_to_answer(&class.value, class.weight) => Self::Known,
            _ => Self::Open,
        }
    }
}

/// Whether an attribute's values are services that a host calls.
pub(crate) fn is_call(key: &str) -> bool {
    key == PORT || key == WEB
}

/// The services that others call on a device. Every kind of host may serve web pages.
pub(crate) fn served(device: &Device) -> impl Iterator<Item = String> {
    device.services.iter().filter(|one| one.serves).filter_map(|one| {
        let port = telling_port(one.transport, one.port, one.protocol.as_deref())?;
        (!is_web(port)).then(|| format!("{SERVES}{}/{port}", one.transport))
    })
}

/// The service of the answer that has named a device.
pub(crate) fn naming_service(device: &Device) -> Option<&'static str> {
    device.answers()?.values.iter().find_map(|value| value.source.look_alike_service())
}

/// A device's distinct services. The one that has named it comes first.
pub fn services(device: &Device) -> Vec<Cow<'_, str>> {
    let called = device.believed_facts().filter(|fact| is_call(fact.key()));
    let mut all: Vec<_> =
        called.map(|fact| fact.value().into()).chain(served(device).map(Cow::Owned)).collect();
    all.sort_unstable();
    all.dedup();
    if let Some(naming) = naming_service(device) {
        all.retain(|service| service != naming);
        all.insert(0, naming.into());
    }
    all
}

/// The IEEE registrant of a device's address. Among merged rows, a device maker comes before a maker of network cards.
pub(crate) fn registered_name(device: &Device) -> Option<&str> {
    let registered = device.evidence.iter().filter(|known| {
        matches!(known.field, Field::Vendor | Field::Interface)
            && (known.source.is_of_address() || known.source.as_str() == "hl7.equipment_id")
    });
    registered.min_by_key(|known| (known.field, known.first_seen)).map(|known| &*known.value)
}

/// Stands for the registrant of a MAC address that the registry lacks.
pub(crate) fn prefix(device: &Device) -> Option<String> {
    let [a, b, c, ..] = device.macs().find(|mac| !mac.is_local())?.0;
    Some(format!("{a:02x}:{b:02x}:{c:02x}"))
}

/// The maker of a device's network interface: a registrant's name, an unregistered prefix, `RANDOM` or [`UNKNOWN`].
pub fn registrant(device: &Device) -> Cow<'_, str> {
    let name =
        registered_name(device).map(Cow::Borrowed).or_else(|| prefix(device).map(Cow::Owned));
    name.unwrap_or_else(|| if device.macs().next().is_some() { RANDOM } else { UNKNOWN }.into())
}

/// A service in words.
#[derive(Debug, PartialEq, Eq)]
pub struct Wording {
    /// `call` or `serve`.
    pub verb: &'static str,
    /// Such as `TCP port 7410`.
    pub object: String,
}

impl Wording {
    /// `None` if the text is no service.
    pub fn of(service: &str) -> Option<Self> {
        let served = service.strip_prefix(SERVES);
        let (transport, rest) = served.unwrap_or(service).split_once('/')?;
        let (port, server) =
            rest.split_once(' ').map_or((rest, None), |(port, server)| (port, Some(server)));
        let port = port.parse::<u16>().ok().filter(|_| matches!(transport, "tcp" | "udp"))?;
        let object = match server {
            None => format!("{} port {port}", transport.to_uppercase()),
            Some(server) => format!("{server} on port {port}"),
        };
        Some(Self { verb: if served.is_some() { "serve" } else { "call" }, object })
    }

    /// Tells the two directions apart, in a list of services.
    pub fn title(&self) -> String {
        if self.verb == "serve" {
            format!("Their own {}", self.object)
        } else {
            self.object.clone()
        }
    }
}
