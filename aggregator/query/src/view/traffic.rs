//! The ends of flows, and vendors' approvals, within the caller's scope.

use wardmesh_analysis::flows::matrix::{Axis, Place, home};
use wardmesh_common::id::SiteId;
use wardmesh_domain::state::inventory::networks::Network;
use wardmesh_domain::state::resources::remote_access::VendorApproval;
use wardmesh_store::rollups::{End, Row};

use super::View;

impl View<'_> {
    fn network_of_end<'a>(&'a self, seen_at: &'a SiteId, end: &End) -> Option<&'a Network> {
        self.state
            .network_of(self.tenant(), seen_at, end.ip)
            .filter(|network| self.principal.sees(&network.site))
    }

    pub fn place_of(&self, axis: Axis, row: &Row, end: &End) -> Place {
        let device = end.device.and_then(|id| self.device(id));
        Place::of(axis, row, end, device.as_deref(), self.network_of_end(&row.site, end))
    }

    pub fn home_of(&self, seen_at: &SiteId, end: &End) -> SiteId {
        let device = end.device.and_then(|id| self.device(id));
        home(seen_at, device.as_deref(), self.network_of_end(seen_at, end)).clone()
    }

    /// The approvals that apply at any of the caller's sites, former ones included.
    pub fn vendor_approvals(&self) -> impl Iterator<Item = &VendorApproval> {
        let all = self.state.vendor_approvals(self.tenant());
        all.filter(|one| one.vendor.key.site.as_ref().is_none_or(|site| self.principal.sees(site)))
    }
}
