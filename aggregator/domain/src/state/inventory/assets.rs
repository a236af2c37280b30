//! The entries of a CMMS inventory, as every apply version stores them.

use wardmesh_common::id::{DeviceId, TenantId};
use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

use super::cmms::{DEFAULT_LIST, entries_after};
use super::evidence::Lifecycle;
use super::evidence::{Evidence, Field};
use super::labels::{Label, Speaker};
use super::v1::assets::latest;
use crate::state::State;
use crate::state::effects::Effects;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// Entries of all tenants, those of former lists included, which make room.
pub const ASSETS_MAX: usize = if cfg!(test) { 8 } else { 524_288 };

/// One entry of a list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Listed {
    /// The number that the hospital gave it; empty where it has none.
    pub asset_tag: String,
    /// The maker's number; empty where nobody wrote it down.
    pub serial: String,
    /// Its MAC address.
    pub mac: Option<MacAddress>,
    /// What else the list says.
    pub said: Vec<(Field, String)>,
    /// The device that it is, where that was seen.
    pub device: Option<DeviceId>,
}

record!(Listed { asset_tag, serial, mac, said, device });

/// An entry with its list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Asset {
    /// Whose it is.
    pub tenant: TenantId,
    /// The list that had it last.
    pub list: u64,
    /// The leader's time when that came.
    pub listed_at: Timestamp,
    /// What it says.
    pub listed: Listed,
}

record!(Asset { tenant, list, listed_at, listed });

impl Entity for Asset {
    type Key = (TenantId, String);
    const KIND: u8 = 20;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.listed.name())
    }
}

impl Listed {
    /// What tells it from the others: its tag, else its serial number, else its address.
    #[must_use]
    pub fn name(&self) -> String {
        match (self.asset_tag.as_str(), self.serial.as_str(), self.mac) {
            ("", "", mac) => mac.map_or_else(String::new, |mac| mac.to_string()),
            ("", serial, _) => serial.to_owned(),
            (tag, ..) => tag.to_owned(),
        }
    }

    /// What the list says of its device.
    pub fn values(&self) -> Vec<(Field, String)> {
        let numbers = [(Field::AssetTag, &self.asset_tag), (Field::Serial, &self.serial)];
        let numbers = numbers.into_iter().map(|(field, value)| (field, value.clone()));
        numbers.chain(self.said.iter().cloned()).filter(|(_, value)| !value.is_empty()).collect()
    }

    /// False for equipment that is retired, or only planned.
    pub fn is_in_service(&self) -> bool {
        let stage = self.value(Field::Lifecycle);
        ![Lifecycle::Retired, Lifecycle::Proposed].iter().any(|one| stage == Some(one.as_str()))
    }

    /// A value that the list has for a field.
    #[must_use]
    pub fn value(&self, field: Field) -> Option<&str> {
        self.said.iter().find(|(said, _)| *said == field).map(|(_, value)| value.as_str())
    }
}

impl State {
    /// The entries of a tenant's default list.
    #[must_use]
    pub fn assets(&self, tenant: &TenantId) -> Vec<&Asset> {
        let entries = entries_after(&self.tables.list_entries, tenant, (DEFAULT_LIST, ""));
        let entries =
            entries.take_while(|entry| entry.list == DEFAULT_LIST).map(|entry| &entry.asset);
        latest(&self.tables.assets, tenant).into_iter().chain(entries).collect()
    }

    pub(super) fn label_from_entry(
        &mut self,
        tenant: &TenantId,
        listed: &Listed,
        effects: &mut Effects,
    ) {
        if let Some(device) = listed.device {
            let (expected, speaker, mut values) = (Vec::new(), Speaker::Inventory, listed.values());
            let is_status = |known: &Evidence| {
                known.field == Field::Lifecycle && known.source == speaker.source()
            };
            // Equipment that the CMMS no longer calls retired is in use again.
            if self.apply_version() >= 3
                && listed.value(Field::Lifecycle).is_none()
                && self.device(tenant, device).is_some_and(|one| one.evidence.iter().any(is_status))
            {
                values.push((Field::Lifecycle, String::new()));
            }
            // A device that is gone by now is looked for again at the next import.
            let _ = self.label(tenant, &Label { device, expected, speaker, values }, effects);
        }
    }
}
