//! Gives fuzzed answers of NetBox to the plan of a sync.

use std::collections::BTreeMap;
use std::hint::black_box;

use serde_json::Value;
use wardmesh_common::id::{DeviceId, MintedId, SiteId};
use wardmesh_domain::state::resources::connectors::{Settings, Source};

use super::netbox::Snapshot;
use super::plan::{Observed, Plan};

/// Whether the bytes are a JSON array of the sites, VLANs, prefixes, devices and MAC addresses, each an array.
pub fn netbox(bytes: &[u8]) -> bool {
    let (Ok([sites, vlans, prefixes, devices, macs]), Ok(site)) =
        (serde_json::from_slice::<[Vec<Value>; 5]>(bytes), "a".parse::<SiteId>())
    else {
        return false;
    };
    let snapshot = Snapshot { sites, vlans, prefixes, devices, macs: Some(macs) };
    let settings = Settings {
        name: String::new(),
        source: Source::NetBox,
        url: None,
        url_file: None,
        secret_file: None,
        username: None,
        ca: None,
        interval_seconds: 0,
        site: None,
        sites: Vec::new(),
        columns: Vec::new(),
        sheet: None,
        writes_back: true,
        stages: true,
    };
    let observed = [1, 2].map(|number| Observed {
        id: DeviceId(MintedId(number)),
        site: site.clone(),
        name: "pump".to_owned(),
        serial: format!("SN{number}"),
        is_medical: true,
        values: Default::default(),
    });
    let mut plan = Plan::new(&snapshot, &settings, &[(site, String::new())]);
    let matched = BTreeMap::from([(1, observed[0].id)]);
    black_box((
        plan.networks(),
        plan.equipment(),
        plan.writes(&observed, &matched, |id| id),
        plan.remarks(),
    ));
    true
}
