//! A device group as a list that a firewall or a NAC server fetches.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::str::FromStr;

use serde_json::json;
use wardmesh_common::id::DeviceId;
use wardmesh_common::net::MacAddress;

use super::{join, plain};

/// Most PAN-OS models skip addresses beyond this number without an error.
pub(super) const PAN_OS_ADDRESSES_MAX: usize = 50_000;

/// PAN-OS may keep its old copy of a list without any line.
pub(super) const PAN_OS_EMPTY: &str = "# empty";

/// FortiOS before 7.4.4 does the same.
const FORTIGATE_ENTRIES_MAX: usize = 131_072;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListFormat {
    PanOs,
    FortiGate,
    Macs,
    CheckPoint,
    Ise,
}

impl ListFormat {
    pub const ALL: [(&str, Self); 5] = [
        ("pan-os", Self::PanOs),
        ("fortigate", Self::FortiGate),
        ("macs", Self::Macs),
        ("check-point", Self::CheckPoint),
        ("ise", Self::Ise),
    ];

    pub const fn media_type(self) -> &'static str {
        match self {
            Self::CheckPoint | Self::Ise => "application/json",
            Self::PanOs | Self::FortiGate | Self::Macs => super::TEXT,
        }
    }
}

impl FromStr for ListFormat {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let known = Self::ALL.iter().find(|(name, _)| *name == text).map(|(_, format)| *format);
        known.ok_or_else(|| {
            format!(
                "unknown format '{text:.40}'; expected one of {}",
                join(Self::ALL.map(|(name, _)| name), ", ")
            )
        })
    }
}

/// A listed device.
#[derive(Clone, Debug)]
pub struct Listed {
    pub id: DeviceId,
    /// Current and undisputed.
    pub addresses: Vec<IpAddr>,
    pub macs: Vec<MacAddress>,
    pub class: String,
    pub vendor: String,
    pub model: String,
    pub risk_score: u8,
    /// The level of the score, or `not_assessed` for an unchecked device without a score.
    pub risk: &'static str,
}

pub struct List<'a> {
    pub name: &'a str,
    /// Identifies the group for good.
    pub key: [u8; 16],
    pub description: &'a str,
    pub devices: &'a [Listed],
}

impl List<'_> {
    pub fn render(&self, format: ListFormat) -> Result<String, String> {
        let addresses = || BTreeSet::from_iter(self.devices.iter().flat_map(|one| &one.addresses));
        let macs = || BTreeSet::from_iter(self.devices.iter().flat_map(|one| &one.macs));
        match format {
            ListFormat::PanOs if addresses().is_empty() => Ok(format!("{PAN_OS_EMPTY}\n")),
            ListFormat::PanOs => lines(addresses(), PAN_OS_ADDRESSES_MAX),
            ListFormat::FortiGate => lines(addresses(), FORTIGATE_ENTRIES_MAX),
            ListFormat::Macs => lines(macs(), FORTIGATE_ENTRIES_MAX),
            ListFormat::CheckPoint => {
                let object = json!({"name": self.name, "id": self.uuid(), "description": self.description, "ranges": addresses()});
                Ok(json!({"version": "1.0", "description": self.description, "objects": [object]})
                    .to_string())
            }
            ListFormat::Ise => {
                let rows = self
                    .devices
                    .iter()
                    .flat_map(|one| one.macs.iter().map(|mac| self.endpoint(one, *mac)));
                Ok(json!({"description": self.description, "devices": Vec::from_iter(rows)})
                    .to_string())
            }
        }
    }

    /// ISE keeps each attribute as a string.
    fn endpoint(&self, device: &Listed, mac: MacAddress) -> serde_json::Value {
        let [class, vendor, model] =
            [&device.class, &device.vendor, &device.model].map(|text| plain(text));
        json!({
            "mac": mac.to_string().to_uppercase(), "device": device.id.to_string(), "group": self.name,
            "class": class, "vendor": vendor, "model": model, "risk": device.risk, "risk_score": device.risk_score.to_string(),
        })
    }

    /// The key as a UUID of version 4, which Check Point requires.
    fn uuid(&self) -> String {
        uuid::Builder::from_random_bytes(self.key).into_uuid().to_string()
    }
}

fn lines(items: BTreeSet<impl std::fmt::Display>, most: usize) -> Result<String, String> {
    match items.len() {
        count if count > most => Err(format!(
            "the list has {count} entries, and the firewall would skip those beyond {most}: split the group"
        )),
        _ => Ok(items.iter().map(|item| format!("{item}\n")).collect()),
    }
}
