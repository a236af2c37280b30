//! The daily values of the headline figures, and the devices behind the latest ones.

use std::collections::BTreeMap;

use wardmesh_common::id::DeviceId;

use super::Kind;
use crate::state::storage::record::record;

/// The figures of one site, or of the tenant, on some consecutive days.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FigureDays {
    /// By UTC day since 1970: whether the day was imported, and the value of each figure by its key.
    pub days: BTreeMap<u64, (bool, BTreeMap<String, u64>)>,
}

record!(FigureDays { days });

impl Kind for FigureDays {
    const NAME: &str = "figure-days";
    const VERSION: u16 = 1;
}

/// The devices that the figures of one site, or of the tenant, counted at the end of one day.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FigureMembers {
    /// By the figure's key. The devices of an absent figure were not recorded.
    pub devices: BTreeMap<String, Vec<DeviceId>>,
}

record!(FigureMembers { devices });

impl Kind for FigureMembers {
    const NAME: &str = "figure-members";
    const VERSION: u16 = 1;
}

impl From<BTreeMap<String, Vec<DeviceId>>> for FigureMembers {
    fn from(devices: BTreeMap<String, Vec<DeviceId>>) -> Self {
        Self { devices }
    }
}
