//! End dates and retirement of sites. A retired site keeps its history and admits no new events.

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use crate::state::actor::{Handler, Scope};
use crate::state::effects::Effects;
use crate::state::receipt::Receipt;
use crate::state::sensing::enrolment::TokenState;
use crate::state::storage::record::record;
use crate::state::storage::table::{Entity, Removable};
use crate::state::{Entry, State};

/// The planned or actual end of a site.
#[derive(Clone, Debug)]
pub struct SiteEnd {
    tenant: TenantId,
    site: SiteId,
    /// The time at which the site is to be retired automatically, if one is set.
    pub ends_at: Option<Timestamp>,
    /// The leader's time when the site was retired; `None` if it is not retired.
    pub retired_at: Option<Timestamp>,
}

record!(SiteEnd { tenant, site, ends_at, retired_at });

impl Entity for SiteEnd {
    type Key = (TenantId, SiteId);
    const KIND: u8 = 113;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.site.clone())
    }
}

impl Removable for SiteEnd {}

pub(in crate::state) const SET_END: Handler<(SiteId, Option<Timestamp>)> = Handler {
    apply: |state, call, (site, ends_at)| {
        if let Some(refusal) = state.refuse_retired(call.actor.tenant, site) {
            return refusal;
        }
        let Some(end) = state.site_end_mut(call.actor.tenant, site) else {
            return Receipt::NotFound;
        };
        end.ends_at = *ends_at;
        Receipt::Accepted
    },
    audit: Some(|(site, at)| {
        (
            "site-end-date",
            site.to_string(),
            at.map_or("none".to_owned(), Timestamp::to_rfc3339_millis),
        )
    }),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const RETIRE: Handler<SiteId> = Handler {
    apply: |state, call, site| state.retire_site(call.entry, call.actor.tenant, site, call.effects),
    audit: Some(|site| ("retire-site", site.to_string(), String::new())),
    scope: |_| Scope::Tenant,
};

pub(in crate::state) const REOPEN: Handler<SiteId> = Handler {
    apply: |state, call, site| {
        let tenant = call.actor.tenant;
        if state.is_site_retired(tenant, site) {
            state.tables.site_ends.remove([(tenant.clone(), site.clone())]);
            state.review_retired_sites(Some(tenant), call.effects);
        }
        state.site(tenant, site).map_or(Receipt::NotFound, |_| Receipt::Accepted)
    },
    audit: Some(|site| ("reopen-site", site.to_string(), String::new())),
    scope: |_| Scope::Tenant,
};

impl State {
    pub fn site_end(&self, tenant: &TenantId, site: &SiteId) -> Option<&SiteEnd> {
        self.tables.site_ends.get(&(tenant.clone(), site.clone()))
    }

    pub fn is_site_retired(&self, tenant: &TenantId, site: &SiteId) -> bool {
        self.site_end(tenant, site).is_some_and(|end| end.retired_at.is_some())
    }

    pub(super) fn refuse_retired(&self, tenant: &TenantId, site: &SiteId) -> Option<Receipt> {
        self.is_site_retired(tenant, site).then(|| {
            Receipt::Refused(format!(
                "site '{site}' is retired: run 'wardmesh sites reopen {site}' first"
            ))
        })
    }

    fn site_end_mut(&mut self, tenant: &TenantId, site: &SiteId) -> Option<&mut SiteEnd> {
        let key = self.site(tenant, site)?.key();
        self.tables.site_ends.entry(&key, |(tenant, site)| SiteEnd {
            tenant: tenant.clone(),
            site: site.clone(),
            ends_at: None,
            retired_at: None,
        })
    }

    fn retire_site(
        &mut self,
        entry: &mut Entry,
        tenant: &TenantId,
        site: &SiteId,
        effects: &mut Effects,
    ) -> Receipt {
        let Some(end) = self.site_end_mut(tenant, site) else { return Receipt::NotFound };
        end.retired_at.get_or_insert(entry.at);
        let tokens = self.tokens(tenant).filter(|token| {
            token.invite.site == *site && token.state(entry.at) == TokenState::Open
        });
        for number in tokens.map(|token| token.number).collect::<Vec<_>>() {
            self.withdraw(tenant, number);
        }
        let sensors = self
            .sensors(tenant)
            .filter(|sensor| sensor.site == *site && sensor.revoked_at.is_none());
        for id in sensors.map(|sensor| sensor.id).collect::<Vec<_>>() {
            self.revoke(entry, id);
            self.begin_draining(id);
        }
        self.review_retired_sites(Some(tenant), effects);
        Receipt::Accepted
    }

    /// Retires the sites whose end date has come.
    pub(in crate::state) fn retire_ended_sites(
        &mut self,
        entry: &mut Entry,
        effects: &mut Effects,
    ) {
        let now = self.times().earlier();
        let is_due =
            |end: &&SiteEnd| end.retired_at.is_none() && end.ends_at.is_some_and(|at| at <= now);
        let due: Vec<_> =
            self.tables.site_ends.in_row_order().filter(is_due).map(Entity::key).collect();
        for (tenant, site) in due {
            self.retire_site(entry, &tenant, &site, effects);
            let audit = ("retire-site", site.to_string(), String::new());
            self.append_audit(entry.at, (&tenant, "wardmesh", "the end date has passed"), audit);
        }
    }
}
