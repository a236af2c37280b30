//! Equipment that a CMMS inventory lists and no sensor has seen.

use sha2::{Digest, Sha256};
use wardmesh_common::id::{DeviceId, MintedId, SiteId};
use wardmesh_domain::state::assets::Listed;
use wardmesh_domain::state::cmms::Item;
use wardmesh_domain::state::evidence::Field;

#[derive(Clone, Debug)]
pub struct Unseen {
    /// Derived from the list and the entry's key. It names no device.
    pub(crate) id: DeviceId,
    pub list: String,
    pub site: Option<SiteId>,
    pub listed: Listed,
}

impl Unseen {
    pub fn of(item: &Item<'_>) -> Self {
        let hash = Sha256::digest(format!("{}\0{}", item.list, item.key));
        let id = hash.iter().take(16).fold(0, |id, byte| id << 8 | u128::from(*byte));
        Self {
            id: DeviceId(MintedId(id)),
            list: item.list.to_owned(),
            site: item.site.cloned(),
            listed: item.listed.clone(),
        }
    }

    /// The ID that users see, which cannot be mistaken for a device's.
    pub fn reference(&self) -> String {
        self.id.to_string().replacen("dev_", "asset_", 1)
    }

    /// The inverse of [`reference`](Self::reference).
    pub fn parse_reference(text: &str) -> Option<DeviceId> {
        format!("dev_{}", text.strip_prefix("asset_")?).parse().ok()
    }

    pub fn name(&self) -> String {
        self.listed.value(Field::Name).map_or_else(|| self.listed.name(), str::to_owned)
    }
}
