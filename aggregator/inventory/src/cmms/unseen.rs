//! Equipment that a CMMS inventory lists and no sensor has seen.

use std::str::FromStr;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, MintedId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::UnitLabels;
use wardmesh_domain::state::inventory::assets::Listed;
use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::vulnerabilities::device_dispositions::Treatments;
use wardmesh_domain::state::vulnerabilities::dispositions::Target;

use crate::keys::key_of;

#[derive(Clone, Debug, Default)]
pub struct Unseen {
    /// That of its first entry. It names no device.
    pub id: DeviceId,
    /// The IDs of its other entries.
    pub aliases: Vec<DeviceId>,
    /// The list and key of its latest entry.
    pub list: String,
    pub key: String,
    pub site: Option<SiteId>,
    pub is_at_retired_site: bool,
    /// When its latest entry last changed.
    pub listed_at: Option<Timestamp>,
    /// With the labels in `entered`.
    pub listed: Listed,
    pub entered: Option<Arc<Entered>>,
}

/// People's labels and notes for a listed unit.
#[derive(Debug, PartialEq, Eq)]
pub struct Entered {
    /// That of their document.
    pub revision: u64,
    pub value: UnitLabels,
}

impl Unseen {
    /// The ID of a list's entry.
    pub(crate) fn id_of(list: &str, key: &str) -> DeviceId {
        DeviceId(MintedId(key_of(&format!("{list}\0{key}"))))
    }

    /// The ID that users see, which cannot be mistaken for a device's.
    pub fn reference(&self) -> String {
        Self::reference_to(self.id)
    }

    /// The same for any entry's ID.
    pub fn reference_to(id: DeviceId) -> String {
        format!("asset_{}", id.0.to_ulid())
    }

    /// Reads the ID of a device or of an entry.
    pub fn parse_any_id(text: &str) -> Result<DeviceId, <DeviceId as FromStr>::Err> {
        Self::parse_reference(text).map_or_else(|| text.parse(), Ok)
    }

    /// The inverse of [`reference`](Self::reference).
    pub fn parse_reference(text: &str) -> Option<DeviceId> {
        format!("dev_{}", text.strip_prefix("asset_")?).parse().ok()
    }

    /// The entry whose disposition for an advisory a new one replaces.
    pub fn entry_for(&self, treatments: &Treatments, advisory: &str) -> DeviceId {
        let has_one = |id: &DeviceId| {
            treatments.shared().any(|row| {
                row.target == Target::Entry(*id) && row.treatment.treat.advisory == advisory
            })
        };
        self.aliases.iter().copied().find(has_one).unwrap_or(self.id)
    }

    pub fn name(&self) -> String {
        self.listed.value(Field::Name).map_or_else(|| self.listed.name(), str::to_owned)
    }
}
