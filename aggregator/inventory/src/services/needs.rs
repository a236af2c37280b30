//! The traffic that a class may need although its history lacks it, as `knowledge/needs.toml` lists it.

use std::sync::LazyLock;

use serde::Deserialize;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::resources::segmentation::{Direction, Ports};

use super::call::Call;
use crate::classify::Knowledge;
use crate::host_kinds::{is_a, is_care_host};
use crate::summary::built_in;

static KNOWN: LazyLock<Vec<ClassNeed>> = LazyLock::new(|| {
    #[derive(Deserialize)]
    struct File {
        need: Vec<ClassNeed>,
    }
    // The tests of the levels fail if the file is invalid.
    toml::from_str(include_str!("../../../knowledge/needs.toml"))
        .map(|file: File| file.need)
        .unwrap_or_default()
});

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ClassNeed {
    pub name: String,
    pub question: String,
    /// The traffic that is blocked while it is open.
    pub blocked: String,
    pub source: String,
    #[serde(default)]
    pub classes: Vec<String>,
    pub requires: Option<String>,
    pub peer: OtherEnd,
    pub direction: Direction,
    #[serde(default)]
    pub both_ways: bool,
    #[serde(default)]
    pub applications: Vec<String>,
    #[serde(default)]
    pub ports: Vec<u16>,
    #[serde(default)]
    pub opens: Vec<Ports>,
    pub message: Option<String>,
    #[serde(default)]
    pub further: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OtherEnd {
    Care,
    OwnServer,
    Printer,
    Group,
    Elsewhere,
}

pub fn class_needs() -> &'static [ClassNeed] {
    &KNOWN
}

/// The other end of a device's call.
pub struct Counterpart<'a> {
    pub device: &'a Device,
    pub is_care: bool,
    pub is_own_server: bool,
}

/// Whether a device's class needs a call with such a host. A need that any host could meet does not count.
pub fn has(device: &Device, direction: Direction, call: Call<'_>, other: &Counterpart<'_>) -> bool {
    KNOWN.iter().any(|need| {
        let is_peer = match need.peer {
            OtherEnd::Care => other.is_care,
            OtherEnd::OwnServer => other.is_own_server,
            OtherEnd::Printer => is_a(other.device, "printer"),
            OtherEnd::Group | OtherEnd::Elsewhere => false,
        };
        is_peer
            && need.directions().any(|own| own == direction)
            && need.is_of_class(built_in(), device)
            && (need.has_service(Some(call.port), call.application)
                || need.opens.iter().any(|ports| ports.contains(call.port)))
    })
}

impl ClassNeed {
    pub fn is_of_class(&self, knowledge: &Knowledge, device: &Device) -> bool {
        if self.classes.is_empty() {
            return is_care_host(device);
        }
        device
            .value(Field::Class)
            .is_some_and(|own| self.classes.iter().any(|class| knowledge.is_a(own, class)))
    }

    pub fn directions(&self) -> impl Iterator<Item = Direction> {
        Direction::BOTH.into_iter().filter(|one| self.both_ways || *one == self.direction)
    }

    pub fn has_service(&self, port: Option<u16>, application: Option<&str>) -> bool {
        port.is_some_and(|port| self.ports.contains(&port))
            || self.applications.iter().any(|own| Some(own.as_str()) == application)
    }
}
