//! The hosts that rely on a server: those that exchanged traffic with it.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_store::rollups::Rollups;
use wardmesh_store::rollups::{Counts, End, Row};

use super::Host;
use super::services::Services;

#[derive(Debug)]
pub struct Dependent {
    pub end: End,
    pub services: Services,
    /// It connects to the server. Otherwise the server polls it or pushes to it.
    pub is_client: bool,
    /// By the site that saw the traffic.
    seen: BTreeMap<SiteId, Counts>,
}

impl Dependent {
    /// Traffic between two sites is seen at both, so the site that saw most of it counts.
    pub fn counts(&self) -> Option<(&SiteId, &Counts)> {
        self.seen.iter().max_by_key(|(_, counts)| counts.total_bytes())
    }
}

#[derive(Debug)]
pub struct Dependents {
    pub server: DeviceId,
    /// Also lists the hosts that only the server connects to.
    pub with_contacted: bool,
    pub found: BTreeMap<Host, Dependent>,
}

impl Dependents {
    pub fn add(&mut self, row: &Row) {
        let is_client = row.responder.device == Some(self.server);
        let end = if is_client { row.initiator } else { row.responder };
        if !row.is_established()
            || end.external
            || end.device == Some(self.server)
            || !(is_client || self.with_contacted && end.device.is_some())
        {
            return;
        }
        let new =
            || Dependent { end, services: Services::default(), is_client, seen: BTreeMap::new() };
        let dependent = self.found.entry(Host::from(&end)).or_insert_with(new);
        if dependent.seen.values().all(|counts| counts.last < row.counts.last) {
            dependent.end = end;
        }
        dependent.is_client |= is_client;
        dependent.services.add(row);
        dependent.seen.entry(row.site.clone()).or_default().add(&row.counts);
    }
}

/// Whether enough traffic before `at` is stored to say that nothing depends on a device.
pub fn has_history(rollups: &Rollups, device: &Device, at: Timestamp) -> bool {
    const HISTORY_MIN: Duration = Duration::from_hours(7 * 24);
    let firsts = device.sites.iter().map(|one| rollups.first_hour(&device.tenant, &one.site));
    firsts.flatten().any(|first| first.plus(HISTORY_MIN) <= at)
}
