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
    /// The site of its latest row.
    pub site: SiteId,
    pub counts: Counts,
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
        let (services, counts) = Default::default();
        let new = || Dependent { end, services, is_client, site: row.site.clone(), counts };
        let dependent = self.found.entry(Host::from(&end)).or_insert_with(new);
        if dependent.counts.last < row.counts.last {
            (dependent.end, dependent.site) = (end, row.site.clone());
        }
        dependent.is_client |= is_client;
        dependent.services.add(row);
        dependent.counts.add(&row.counts);
    }
}

/// Whether enough traffic before `at` is stored to say that nothing depends on a device.
pub fn has_history(rollups: &Rollups, device: &Device, at: Timestamp) -> bool {
    const HISTORY_MIN: Duration = Duration::from_hours(7 * 24);
    let firsts = device.sites.iter().map(|one| rollups.first_hour(&device.tenant, &one.site));
    firsts.flatten().any(|first| first.plus(HISTORY_MIN) <= at)
}
