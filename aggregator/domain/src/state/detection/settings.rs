//! Detection settings: learning periods and authorised hosts, for one site or for all.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::id::{SiteId, TenantId};

use super::deviations::LEARNING;
use super::exceptions::role_id;
use crate::correlate::host_role::HostRole;
use crate::state::State;
use crate::state::actor::{Actor, Handler, Scope, Scoped};
use crate::state::inventory::plan::Realm;
use crate::state::receipt::Receipt;
use crate::state::storage::record::{coded, record};
use crate::state::storage::table::Entity;
use crate::state::storage::text::{REASON_LENGTH_MAX, clipped, clipped_to};

/// Authorised hosts of one site, and the same number for all sites together.
const HOSTS_MAX: usize = 256;

coded!(HostRole);

/// A role for some addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Authorisation {
    /// `None` means every site.
    pub site: Option<SiteId>,
    pub role: HostRole,
    pub prefix: IpNet,
}

record!(Authorisation { site, role, prefix });

impl Authorisation {
    fn summary(&self) -> String {
        format!("{} at {}", self.role, name(self.site.as_ref()))
    }
}

/// A change of the learning period.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LearningPeriod {
    /// `None` means every site without a period of its own.
    pub site: Option<SiteId>,
    /// `None` restores the default.
    pub seconds: Option<u64>,
}

record!(LearningPeriod { site, seconds });

#[derive(Clone, Debug)]
pub struct AuthorisedHost {
    pub role: HostRole,
    pub prefix: IpNet,
    pub by: String,
    pub reason: String,
}

record!(AuthorisedHost { role, prefix, by, reason });

/// The settings of one site, or of all.
#[derive(Clone, Debug)]
pub struct DetectionSettings {
    tenant: TenantId,
    pub site: Option<SiteId>,
    learning_seconds: Option<u64>,
    /// Sorted by role and prefix.
    pub hosts: Vec<AuthorisedHost>,
}

record!(DetectionSettings { tenant, site, learning_seconds, hosts });

impl Entity for DetectionSettings {
    type Key = (TenantId, Option<SiteId>);
    const KIND: u8 = 110;

    fn key(&self) -> Self::Key {
        (self.tenant.clone(), self.site.clone())
    }
}

impl Scoped for DetectionSettings {
    fn tenant(&self) -> &TenantId {
        &self.tenant
    }

    fn sites(&self) -> &[SiteId] {
        self.site.as_slice()
    }
}

impl DetectionSettings {
    fn find(&self, wanted: &Authorisation) -> Result<usize, usize> {
        self.hosts
            .binary_search_by_key(&(wanted.role, wanted.prefix), |host| (host.role, host.prefix))
    }

    fn authorise(&mut self, actor: &Actor<'_>, new: &Authorisation) -> Receipt {
        let (by, reason) =
            (clipped(actor.by).to_owned(), clipped_to(actor.reason, REASON_LENGTH_MAX).to_owned());
        let place = match self.find(new) {
            Ok(at) => at..at + 1,
            Err(at) if self.hosts.len() < HOSTS_MAX => at..at,
            Err(_) => {
                return Receipt::Refused(format!(
                    "the limit of {HOSTS_MAX} authorised hosts is reached: combine them into prefixes"
                ));
            }
        };
        self.hosts
            .splice(place, [AuthorisedHost { role: new.role, prefix: new.prefix, by, reason }]);
        Receipt::Accepted
    }
}

fn name(site: Option<&SiteId>) -> &str {
    site.map_or("all sites", SiteId::as_str)
}

pub(in crate::state) const SET_LEARNING: Handler<LearningPeriod> = Handler {
    apply: |state, call, period| {
        state.change_settings(call.actor.tenant, period.site.as_ref(), |settings| {
            settings.learning_seconds = period.seconds;
            Receipt::Accepted
        })
    },
    audit: Some(|period| {
        let value = period.seconds.map_or("default".to_owned(), |seconds| format!("{seconds}s"));
        ("learning-period", name(period.site.as_ref()).to_owned(), value)
    }),
    scope: |period| Scope::Sites(period.site.as_slice().to_vec()),
};

pub(in crate::state) const AUTHORISE: Handler<Authorisation> = Handler {
    apply: |state, call, host| {
        state.change_settings(call.actor.tenant, host.site.as_ref(), |settings| {
            settings.authorise(&call.actor, host)
        })
    },
    audit: Some(|host| ("authorise-host", host.prefix.to_string(), host.summary())),
    scope: |host| Scope::Sites(host.site.as_slice().to_vec()),
};

pub(in crate::state) const REVOKE: Handler<Authorisation> = Handler {
    apply: |state, call, host| {
        state.change_settings(call.actor.tenant, host.site.as_ref(), |settings| {
            let Ok(at) = settings.find(host) else { return Receipt::NotFound };
            settings.hosts.remove(at);
            Receipt::Accepted
        })
    },
    audit: Some(|host| ("revoke-host", host.prefix.to_string(), host.summary())),
    scope: AUTHORISE.scope,
};

impl State {
    fn change_settings(
        &mut self,
        tenant: &TenantId,
        site: Option<&SiteId>,
        change: impl FnOnce(&mut DetectionSettings) -> Receipt,
    ) -> Receipt {
        if site.is_some_and(|site| self.site(tenant, site).is_none()) {
            return Receipt::NotFound;
        }
        let key = (tenant.clone(), site.cloned());
        let row = self.tables.detection_settings.entry(&key, |(tenant, site)| DetectionSettings {
            tenant: tenant.clone(),
            site: site.clone(),
            learning_seconds: None,
            hosts: Vec::new(),
        });
        row.map_or(Receipt::NotFound, change)
    }

    /// A site's own settings, then those for all sites.
    fn settings_at(
        &self,
        tenant: &TenantId,
        site: &SiteId,
    ) -> impl Iterator<Item = &DetectionSettings> {
        let table = &self.tables.detection_settings;
        let scopes = [Some(site), None].into_iter().filter(|_| table.len() > 0);
        scopes.filter_map(|site| table.get(&(tenant.clone(), site.cloned())))
    }

    /// The time for which a site, and each device at it, is observed before deviations are reported.
    pub fn learning_period(&self, tenant: &TenantId, site: &SiteId) -> Duration {
        let seconds = self.settings_at(tenant, site).find_map(|settings| settings.learning_seconds);
        seconds.map_or(LEARNING, Duration::from_secs)
    }

    /// The ID of the exception that gives an address one of these roles at a site or at its home.
    pub fn authorisation(
        &self,
        tenant: &TenantId,
        site: &SiteId,
        roles: &[HostRole],
        ip: IpAddr,
    ) -> Option<String> {
        let home = self.far_home(Realm { tenant, site }, ip);
        let watcher = Some(self.watching_site(tenant, site)).filter(|other| *other != site);
        let sites = [site].into_iter().chain(&home).chain(watcher);
        sites.flat_map(|site| self.settings_at(tenant, site)).find_map(|settings| {
            let mut hosts = settings.hosts.iter();
            let &AuthorisedHost { role, prefix, .. } =
                hosts.find(|host| roles.contains(&host.role) && host.prefix.contains(&ip))?;
            Some(role_id(&Authorisation { site: settings.site.clone(), role, prefix }))
        })
    }

    /// The addresses that have one of these roles at a site.
    pub(in crate::state) fn authorised(
        &self,
        tenant: &TenantId,
        site: &SiteId,
        roles: &[HostRole],
    ) -> Authorised {
        let all = self.tables.detection_settings.in_row_order().filter(|one| one.tenant == *tenant);
        let hosts = all.flat_map(|settings| {
            let holds = move |host: &&AuthorisedHost| {
                let home = || self.far_home(Realm { tenant, site }, host.prefix.addr());
                roles.contains(&host.role)
                    && (settings.site.as_ref().is_none_or(|own| own == site)
                        || home() == settings.site)
            };
            settings.hosts.iter().filter(holds)
        });
        Authorised(hosts.map(|host| host.prefix).collect())
    }

    /// The home of a prefix as one site sees it. Without a site, the homes of all that use the prefix.
    pub fn prefix_homes(
        &self,
        tenant: &TenantId,
        site: Option<&SiteId>,
        prefix: IpNet,
    ) -> BTreeSet<SiteId> {
        let home = |site: &SiteId| {
            self.far_home(Realm { tenant, site }, prefix.addr()).unwrap_or_else(|| site.clone())
        };
        let all = self.sites(tenant).map(|one| &one.id);
        let sites = match site {
            Some(site) => vec![site],
            None => all.filter(|id| !self.is_site_retired(tenant, id)).collect(),
        };
        let users =
            sites.iter().filter(|site| sites.len() == 1 || self.uses_prefix(tenant, site, prefix));
        users.map(|site| home(site)).collect()
    }

    /// Whether a site has a network at a prefix, or a host among its first 256 addresses.
    fn uses_prefix(&self, tenant: &TenantId, site: &SiteId, prefix: IpNet) -> bool {
        let is_held = |ip| self.holder_of(tenant, site, ip, self.core.at).is_some();
        self.network_of(tenant, site, prefix.addr()).is_some()
            || prefix.hosts().take(256).any(is_held)
    }
}

/// A set of authorised addresses.
#[derive(Debug, Default)]
pub(in crate::state) struct Authorised(Vec<IpNet>);

impl Authorised {
    pub(in crate::state) fn contains(&self, ip: Option<IpAddr>) -> bool {
        self.0.iter().any(|prefix| ip.is_some_and(|ip| prefix.contains(&ip)))
    }
}
