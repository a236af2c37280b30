//! The ends of flows, and vendors' approvals, within the caller's scope.

use std::sync::Arc;

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::resources::remote_access::VendorApproval;
use wardmesh_inventory::flows::matrix::{Axis, group};
use wardmesh_store::rollups::{End, Row};

use super::View;

impl View<'_> {
    fn network_of_end<'a>(&'a self, seen_at: &'a SiteId, end: &End) -> Option<&'a Network> {
        self.state
            .network_of(self.tenant(), seen_at, end.ip)
            .filter(|network| self.principal.sees(&network.site))
    }

    pub fn group_of(&self, axis: Axis, row: &Row, end: &End) -> Arc<str> {
        let device = end.device.and_then(|id| self.device(id));
        let (network, home) = (self.network_of_end(&row.site, end), self.home_of(&row.site, end));
        group(axis, (row, end), (device.as_deref(), network, home.as_ref()))
    }

    /// The home of an end of one site's row, if the caller may see it.
    pub fn home_of(&self, site: &SiteId, end: &End) -> Option<SiteId> {
        let home = self.state.home_of(self.tenant(), site, end.ip);
        self.principal.sees(home).then(|| home.clone())
    }

    /// The approvals that apply at any of the caller's sites, former ones included.
    pub fn vendor_approvals(&self) -> impl Iterator<Item = &VendorApproval> {
        let all = self.state.vendor_approvals(self.tenant());
        all.filter(|one| one.vendor.key.site.as_ref().is_none_or(|site| self.principal.sees(site)))
    }
}
