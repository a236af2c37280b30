//! Each site's do-not-block list: hosts such as alarm gateways that no policy may cut off.

use std::collections::BTreeSet;

use wardmesh_common::id::{SiteId, TenantId};

use super::terms::Prefix;
use crate::state::State;
use crate::state::actor::{Call, Handler, Scope};
use crate::state::receipt::Receipt;
use crate::state::storage::record::record;
use crate::state::storage::table::Entity;

/// Prefixes on one site's list. Each is a line in every exported ACL.
const PREFIXES_MAX: usize = 1_024;

/// A change to a site's do-not-block list.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Exemption {
    pub site: SiteId,
    pub add: Vec<Prefix>,
    pub remove: Vec<Prefix>,
}

record!(Exemption { site, add, remove });

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExemptHosts {
    tenant: TenantId,
    site: SiteId,
    prefixes: Vec<Prefix>,
}

record!(ExemptHosts { tenant, site, prefixes });

impl Entity for ExemptHosts {
    type Key = (TenantId, SiteId);
    const KIND: u8 = 142;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.site.clone())
    }
}

pub(in crate::state) const EXEMPT: Handler<Exemption> = Handler {
    apply: State::exempt,
    audit: Some(|change| {
        let added = change.add.iter().map(|prefix| format!("+{prefix}"));
        let all: Vec<_> =
            added.chain(change.remove.iter().map(|prefix| format!("-{prefix}"))).collect();
        ("policy", format!("do-not-block list of {}", change.site), all.join(" "))
    }),
    scope: |change| Scope::Sites(vec![change.site.clone()]),
};

impl State {
    pub fn do_not_block(&self, tenant: &TenantId, site: &SiteId) -> &[Prefix] {
        self.tables
            .exempt_hosts
            .get(&(tenant.clone(), site.clone()))
            .map_or(&[], |row| &row.prefixes)
    }

    fn exempt(&mut self, call: &mut Call<'_>, change: &Exemption) -> Receipt {
        let (tenant, site) = (call.actor.tenant.clone(), change.site.clone());
        if self.site(&tenant, &site).is_none() {
            return Receipt::NotFound;
        }
        let mut prefixes: BTreeSet<_> =
            self.do_not_block(&tenant, &site).iter().chain(&change.add).copied().collect();
        if let Some(missing) = change.remove.iter().find(|prefix| !prefixes.remove(prefix)) {
            return Receipt::Refused(format!(
                "{missing} is not on the do-not-block list of {site}"
            ));
        }
        if prefixes.len() > PREFIXES_MAX {
            return Receipt::Refused(format!(
                "a do-not-block list holds at most {PREFIXES_MAX} prefixes"
            ));
        }
        self.tables.exempt_hosts.insert(ExemptHosts {
            tenant,
            site,
            prefixes: prefixes.into_iter().collect(),
        });
        Receipt::Accepted
    }
}
