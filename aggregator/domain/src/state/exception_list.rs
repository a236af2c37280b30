//! Suppressions, expected behaviours, authorised hosts and approved vendors as one list. Each kind keeps its released table.

use std::collections::BTreeMap;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;

use super::detection::exceptions::{expected_id, role_id, suppression_id, vendor_id};
use super::detection::expectations::Expectation;
use super::detection::settings::{Authorisation, DetectionSettings};
use super::detection::suppression_terms::NEVER;
use super::intents::Intent;
use super::{Scoped, State, Stored};

wardmesh_common::closed_set! {
    pub enum ExceptionKind {
        Suppression = "suppression",
        Expected = "expected",
        Role = "role",
        Vendor = "vendor",
    }
}

/// The reason why findings are not raised or not shown.
#[derive(Clone, Debug)]
pub struct Exception {
    pub id: String,
    pub kind: ExceptionKind,
    /// Device IDs, addresses or prefixes. Empty for any host.
    pub who: Vec<String>,
    /// A rule, a role or a vendor. `None` for every rule.
    pub what: Option<String>,
    /// Device IDs, addresses, domains, services or classes. Empty for any target.
    pub targets: Vec<String>,
    /// `None` for every site.
    pub site: Option<SiteId>,
    pub from: Option<Timestamp>,
    pub until: Option<Timestamp>,
    pub reason: String,
    pub by: String,
    /// The intent that ends it.
    pub end: Intent,
}

impl State {
    /// A tenant's exceptions, with ended suppressions.
    pub fn exceptions(&self, tenant: &TenantId) -> impl Iterator<Item = Exception> {
        self.suppression_exceptions(tenant)
            .chain(self.expected_exceptions(tenant))
            .chain(self.role_exceptions(tenant))
            .chain(self.vendor_exceptions(tenant))
    }

    fn suppression_exceptions(&self, tenant: &TenantId) -> impl Iterator<Item = Exception> {
        self.suppressions(tenant).map(|one| {
            let (scope, terms) = (&one.what.scope, self.terms_of(one));
            let hosts = terms.into_iter().flat_map(|terms| &terms.hosts).map(ToString::to_string);
            let target = terms.and_then(|terms| terms.target.clone());
            Exception {
                id: suppression_id(one.number),
                kind: ExceptionKind::Suppression,
                who: hosts.chain(scope.device.map(|id| id.to_string())).collect(),
                what: scope.rule.clone(),
                targets: target.into_iter().chain(scope.subject.clone()).collect(),
                site: scope.site.clone(),
                from: terms.and_then(|terms| terms.from).or(Some(one.at)),
                until: Some(one.what.until).filter(|until| *until != NEVER),
                reason: one.reason.clone(),
                by: one.by.clone(),
                end: Intent::Lift(one.number),
            }
        })
    }

    fn expected_exceptions(&self, tenant: &TenantId) -> impl Iterator<Item = Exception> {
        let mut decisions = BTreeMap::new();
        for row in Expectation::all(self).filter(|row| row.tenant() == tenant) {
            let decision = decisions.entry(row.number).or_insert_with(|| Exception {
                id: expected_id(row.number),
                kind: ExceptionKind::Expected,
                who: Vec::from_iter(Some(row.source.clone()).filter(|source| !source.is_empty())),
                what: Some(row.rule.clone()),
                targets: Vec::new(),
                site: Some(row.site.clone()),
                from: Some(row.at),
                until: None,
                reason: row.reason.clone(),
                by: row.by.clone(),
                end: Intent::WithdrawExpectation((row.site.clone(), row.number)),
            });
            decision.targets.extend(Some(row.target.clone()).filter(|target| !target.is_empty()));
        }
        decisions.into_values()
    }

    fn role_exceptions(&self, tenant: &TenantId) -> impl Iterator<Item = Exception> {
        let all = DetectionSettings::all(self).filter(move |row| row.tenant() == tenant);
        all.flat_map(|settings| {
            settings.hosts.iter().map(|host| {
                let site = settings.site.clone();
                let granted =
                    Authorisation { site: site.clone(), role: host.role, prefix: host.prefix };
                Exception {
                    id: role_id(&granted),
                    kind: ExceptionKind::Role,
                    who: vec![host.prefix.to_string()],
                    what: Some(host.role.to_string()),
                    targets: Vec::new(),
                    site,
                    from: None,
                    until: None,
                    reason: host.reason.clone(),
                    by: host.by.clone(),
                    end: Intent::RevokeHost(granted),
                }
            })
        })
    }

    fn vendor_exceptions(&self, tenant: &TenantId) -> impl Iterator<Item = Exception> {
        self.vendor_approvals(tenant).filter(|one| one.until.is_none()).map(|one| {
            let vendor = &one.vendor;
            let limits = [&vendor.tools[..], &vendor.windows].concat();
            Exception {
                id: vendor_id(one.index),
                kind: ExceptionKind::Vendor,
                who: vendor.sources.iter().map(ToString::to_string).collect(),
                what: Some(vendor.key.name.clone()),
                targets: [&vendor.classes[..], &vendor.manufacturers].concat(),
                site: vendor.key.site.clone(),
                from: Some(one.since),
                until: None,
                reason: Vec::from_iter(["Remote access".to_owned()].into_iter().chain(limits))
                    .join(", "),
                by: one.by.clone(),
                end: Intent::RemoveVendor(vendor.key.clone()),
            }
        })
    }
}
