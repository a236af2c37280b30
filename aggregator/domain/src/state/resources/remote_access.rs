//! Vendors' approved remote access. Replaced and removed terms are kept, so that a past session stays approved.

use std::ops::Bound::Included;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::State;
use crate::state::actor::{Call, Handler, Scope, Scoped};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};

/// Current and former approvals of one tenant. At the limit the oldest former one makes room.
const APPROVALS_MAX: usize = 4_096;

/// Former approvals are kept for longer than a year of rollups.
const FORMER_AGE_MAX: Duration = Duration::from_hours(400 * 24);

/// Names a vendor at one site, or at all sites.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VendorKey {
    pub name: String,
    pub site: Option<SiteId>,
}

record!(VendorKey { name, site });

impl VendorKey {
    fn scope(&self) -> Scope {
        Scope::Sites(self.site.iter().cloned().collect())
    }

    fn describe(&self) -> String {
        format!(
            "remote access of {} at {}",
            self.name,
            self.site.as_ref().map_or("all sites", SiteId::as_str)
        )
    }
}

/// The terms of a vendor's remote access. Except for `sources`, an empty list allows any.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vendor {
    pub key: VendorKey,
    pub sources: Vec<IpNet>,
    pub windows: Vec<String>,
    pub tools: Vec<String>,
    pub classes: Vec<String>,
    pub manufacturers: Vec<String>,
}

record!(Vendor { key, sources, windows, tools, classes, manufacturers });

/// Terms, and the time for which they were in force.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VendorApproval {
    tenant: TenantId,
    /// The log index that set it.
    pub index: u64,
    pub vendor: Vendor,
    pub by: String,
    pub since: Timestamp,
    pub until: Option<Timestamp>,
}

record!(VendorApproval { tenant, index, vendor, by, since, until });

impl Entity for VendorApproval {
    type Key = (TenantId, u64);
    const KIND: u8 = 130;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.index)
    }
}

impl Removable for VendorApproval {}

impl Scoped for VendorApproval {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        self.vendor.key.site.as_slice()
    }
}

pub(in crate::state) const APPROVE: Handler<Vendor> = Handler {
    apply: |state, call, vendor| state.approve_vendor(call, vendor),
    audit: Some(|Vendor { key, sources, windows, tools, classes, manufacturers }| {
        let sources: Vec<_> = sources.iter().map(ToString::to_string).collect();
        let lists = [&sources, windows, tools, classes, manufacturers]
            .into_iter()
            .filter(|list| !list.is_empty());
        (
            "approve",
            key.describe(),
            lists.map(|list| list.join(", ")).collect::<Vec<_>>().join("; "),
        )
    }),
    scope: |vendor| vendor.key.scope(),
};

pub(in crate::state) const REMOVE: Handler<VendorKey> = Handler {
    apply: |state, call, key| {
        if state.end_vendor_approval(call.actor.tenant, key) {
            Receipt::Accepted
        } else {
            Receipt::NotFound
        }
    },
    audit: Some(|key| ("remove", key.describe(), String::new())),
    scope: VendorKey::scope,
};

impl State {
    /// Current and former approvals, oldest first.
    pub fn vendor_approvals(&self, tenant: &TenantId) -> impl Iterator<Item = &VendorApproval> {
        self.tables
            .vendor_approvals
            .range((Included((tenant.clone(), 0)), Included((tenant.clone(), u64::MAX))))
    }

    fn approve_vendor(&mut self, call: &Call<'_>, vendor: &Vendor) -> Receipt {
        let (tenant, now) = (call.actor.tenant, self.core.at);
        if let Some(site) =
            vendor.key.site.as_ref().filter(|site| self.site(tenant, site).is_none())
        {
            return Receipt::Refused(format!("site '{site}' not found"));
        }
        self.end_vendor_approval(tenant, &vendor.key);
        let is_full = self.vendor_approvals(tenant).count() >= APPROVALS_MAX;
        let oldest =
            self.vendor_approvals(tenant).filter_map(|row| Some((row.until?, row.key()))).min();
        let expired = oldest
            .filter(|(until, _)| is_full || self.times().earlier().since(*until) > FORMER_AGE_MAX);
        if self.tables.vendor_approvals.remove(expired.map(|(_, key)| key)) == 0 && is_full {
            return Receipt::Refused(format!(
                "cannot add vendor '{}': the limit of {APPROVALS_MAX} is reached",
                vendor.key.name
            ));
        }
        let (tenant, vendor, by) = (tenant.clone(), vendor.clone(), call.actor.by.to_owned());
        self.tables.vendor_approvals.insert(VendorApproval {
            tenant,
            index: call.entry.index,
            vendor,
            by,
            since: now,
            until: None,
        });
        Receipt::Accepted
    }

    fn end_vendor_approval(&mut self, tenant: &TenantId, key: &VendorKey) -> bool {
        let current = self
            .vendor_approvals(tenant)
            .find(|row| row.until.is_none() && row.vendor.key == *key)
            .map(Entity::key);
        let Some(row) = current.and_then(|key| self.tables.vendor_approvals.get_mut(&key)) else {
            return false;
        };
        row.until = Some(self.core.at);
        true
    }
}
