//! A view of a pinned state. Only it can iterate over the large tables, because it holds no lock.

use std::cell::OnceCell;
use std::collections::BTreeMap;
use std::ops::Deref;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_domain::state::State;
use wardmesh_domain::state::audit::AuditEntry;
use wardmesh_domain::state::detection::usage::Usage;
use wardmesh_vulnerabilities::risk::{OpenFinding, OpenFindings};

use super::{Row, View};
use crate::QueryApi;
use crate::access::principal::Principal;
use crate::detection::finding_summaries::FindingSummaries;
use crate::requester::Requester;

pub struct Pinned<'a> {
    view: View<'a>,
    pub(super) summaries: OnceCell<Arc<FindingSummaries>>,
}

impl<'a> Deref for Pinned<'a> {
    type Target = View<'a>;

    fn deref(&self) -> &View<'a> {
        &self.view
    }
}

impl QueryApi {
    /// A view of everything that this node has applied. Blocks.
    pub fn pinned<'a>(&'a self, principal: &'a Principal) -> Pinned<'a> {
        self.view_at(self.backend.pinned(), principal)
    }

    /// The same, or the view that the caller's page has already taken. Blocks.
    pub fn pinned_for<'a>(&'a self, requester: &'a Requester) -> Pinned<'a> {
        let new = || self.backend.pinned();
        let pin = requester
            .moment
            .upgrade()
            .map_or_else(new, |moment| Arc::clone(moment.get_or_init(new)));
        self.view_at(pin, &requester.principal)
    }

    pub(crate) fn view_at<'a>(&'a self, pin: Arc<State>, principal: &'a Principal) -> Pinned<'a> {
        Pinned { view: self.view_in(pin, principal), summaries: OnceCell::new() }
    }
}

impl Pinned<'_> {
    /// Devices in the order of their IDs, after one.
    pub fn devices(&self, after: Option<DeviceId>) -> impl Iterator<Item = Row<'_>> {
        let all = self.state.devices(self.tenant(), after);
        all.map(|device| Row { id: device.id, device: self.shown(device) })
    }

    /// Whether a device may be removed with a network.
    pub fn is_removable(&self, id: DeviceId, site: &SiteId, prefix: ipnet::IpNet) -> bool {
        let device = self.state.device(self.tenant(), id);
        device.is_some_and(|device| self.state.removable_rows(device, site, prefix).is_some())
    }

    pub fn devices_by_site(&self) -> BTreeMap<SiteId, u64> {
        let mut counts = self.state.devices_by_site(self.tenant());
        counts.retain(|site, _| self.principal.sees(site));
        counts
    }

    pub fn open_findings_by_device(&self) -> OpenFindings {
        let mut open = OpenFindings::new();
        for finding in self.state.findings(self.tenant(), None) {
            let devices = self.state.open_devices(finding, self.principal.sites.as_deref());
            let Some(one) = devices.first().map(|_| Arc::new(OpenFinding::of(finding))) else {
                continue;
            };
            devices.into_iter().for_each(|id| open.entry(id).or_default().push(Arc::clone(&one)));
        }
        open
    }

    /// The audit entries before a sequence number, the latest first.
    pub fn audit_entries(&self, before: Option<u64>) -> impl Iterator<Item = &AuditEntry> {
        self.state.audit_entries(self.tenant(), before)
    }

    /// The number of the state's oldest audit entry. The earlier ones are in files.
    pub fn retained_audit_from(&self) -> u64 {
        self.state.retained_audit_entries().start
    }

    /// The fill of the tables, which all tenants share.
    pub fn usage(&self) -> Vec<Usage> {
        if self.principal.runs_the_cluster() { self.state.usage() } else { Vec::new() }
    }
}
