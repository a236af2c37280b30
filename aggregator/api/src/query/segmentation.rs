//! The steps that the policy routes share: finding a revision, reading sites with their traffic, and committing a change.

use std::sync::Arc;

use wardmesh_analysis::segmentation::site::{Devices, Site};
use wardmesh_analysis::segmentation::traffic::{History, Traffic};
use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::segmentation::{PolicyChange, Revision, Step};
use wardmesh_store::rollups::Query;

use super::aside;
use crate::Api;
use crate::backend::Consistency;
use crate::http::consistency::WAIT_DEFAULT;
use crate::http::parameters::moment_of;
use crate::http::problem::{Problem, kinds};
use crate::http::propose::{decided, reason};
use crate::query::requester::Requester;

/// The sites and the period to read. Only [`Api::extent`] makes one, so the caller may see all of it.
#[derive(Clone)]
pub(crate) struct Extent {
    sites: Vec<SiteId>,
    since: Option<Timestamp>,
    until: Option<Timestamp>,
}

impl Extent {
    /// `since TIME until TIME`; `None` for all history.
    pub(crate) fn limit(&self) -> Option<String> {
        let ends = [("since", self.since), ("until", self.until)];
        let ends: Vec<_> = ends
            .iter()
            .filter_map(|(word, at)| Some(format!("{word} {}", (*at)?.to_rfc3339_millis())))
            .collect();
        (!ends.is_empty()).then(|| ends.join(" "))
    }
}

pub(crate) fn refusal(reason: impl Into<String>) -> Problem {
    Problem::new(&kinds::REFUSED, reason)
}

impl Api {
    /// Waits until this node has every committed change, so that no answer rests on an old revision or address.
    pub(crate) async fn catch_up(&self) -> Result<(), Problem> {
        self.backend
            .ready_to_read(Consistency::Linearizable)
            .await
            .map(drop)
            .map_err(|cause| self.unready(&cause))
    }

    /// The same for a request that needs apply version 2.
    pub(crate) async fn prepare_policies(&self, asked: &Requester) -> Result<(), Problem> {
        self.catch_up().await?;
        self.check_version(
            asked,
            Intent::ChangePolicy(PolicyChange {
                name: String::new(),
                expected: None,
                step: Step::Save(None),
            }),
        )
    }

    /// A revision of a policy, by default the latest.
    pub(crate) fn policy(
        &self,
        asked: &Requester,
        name: &str,
        number: Option<u64>,
    ) -> Result<Arc<Revision>, Problem> {
        let revisions = self.view(asked).policy_revisions(name);
        let latest = revisions.last().ok_or_else(|| Problem::no_such("policy", name))?.number;
        let number = number.unwrap_or(latest);
        revisions
            .into_iter()
            .find(|one| one.number == number)
            .ok_or_else(|| Problem::no_such("revision", number))
    }

    pub(crate) fn site_named(&self, asked: &Requester, name: &str) -> Result<SiteId, Problem> {
        let view = self.view(asked);
        let found = view.sites().find(|site| site.id.as_str() == name).map(|site| site.id.clone());
        found.ok_or_else(|| Problem::no_such("site", name))
    }

    /// One site or all of the caller's, between two times.
    pub(crate) fn extent(
        &self,
        asked: &Requester,
        site: Option<&str>,
        [since, until]: [Option<&str>; 2],
    ) -> Result<Extent, Problem> {
        let sites = match site {
            Some(name) => vec![self.site_named(asked, name)?],
            None => self.view(asked).sites().map(|site| site.id.clone()).collect(),
        };
        let now = self.view(asked).at();
        let moment = |name: &str, text: Option<&str>| {
            text.map(|text| moment_of(name, text, now)).transpose()
        };
        Ok(Extent { sites, since: moment("since", since)?, until: moment("until", until)? })
    }

    /// The present inventory of one of the caller's sites.
    pub(crate) async fn inventory_at(
        &self,
        asked: &Requester,
        name: &str,
    ) -> Result<Site, Problem> {
        let id = self.site_named(asked, name)?;
        self.inventories(asked, Some(&id))
            .await?
            .pop()
            .ok_or_else(|| Problem::no_such("site", name))
    }

    /// The same of one site, or of all of the caller's.
    pub(crate) async fn inventories(
        &self,
        asked: &Requester,
        only: Option<&SiteId>,
    ) -> Result<Vec<Site>, Problem> {
        let (api, tenant) = (self.clone(), asked.principal.tenant.clone());
        let ids: Vec<_> = self
            .view(asked)
            .sites()
            .map(|site| site.id.clone())
            .filter(|id| only.is_none_or(|own| own == id))
            .collect();
        aside(move || Site::read(api.pins(), &tenant, &ids)).await
    }

    /// Runs `work` on the traffic of the selected devices. Sites without any are left out, unless one site is read.
    pub(crate) async fn study<T: Send + 'static>(
        &self,
        asked: &Requester,
        Extent { sites, since, until }: Extent,
        select: impl Fn(&Site) -> Devices + Send + 'static,
        work: impl FnOnce(&[History<'_>]) -> Result<T, String> + Send + 'static,
    ) -> Result<T, Problem> {
        let (api, principal) = (self.clone(), asked.principal.clone());
        aside(move || {
            let mut read = Vec::new();
            for site in Site::read(api.pins(), &principal.tenant, &sites) {
                let (subjects, mut traffic) = (select(&site), Traffic::default());
                if !subjects.is_empty() {
                    let (sites, devices) =
                        (Some(vec![site.id.clone()]), Some(subjects.iter().copied().collect()));
                    let query = Query {
                        sites,
                        devices,
                        since,
                        until,
                        ..Query::all(principal.tenant.clone())
                    };
                    let scanned = api.traffic(&principal, query, |row| traffic.add(row))?;
                    traffic.finish(&site, &scanned);
                }
                read.extend(
                    (sites.len() == 1 || !subjects.is_empty()).then_some((site, traffic, subjects)),
                );
            }
            let histories: Vec<_> = read
                .iter()
                .map(|(site, traffic, subjects)| traffic.history(site, subjects.clone()))
                .collect();
            work(&histories).map_err(refusal)
        })
        .await?
    }

    /// Commits a step and waits until this node has applied it. Returns its log index.
    pub(crate) async fn change_policy(
        &self,
        asked: &Requester,
        (name, expected): (&str, Option<u64>),
        step: Step,
        why: &str,
    ) -> Result<u64, Problem> {
        let change = PolicyChange { name: name.to_owned(), expected, step };
        let (receipt, index) =
            self.decide(asked, reason(why, false)?, Intent::ChangePolicy(change)).await?;
        decided(receipt, "policy", name)?;
        self.applied_here(index, WAIT_DEFAULT).await?;
        Ok(index)
    }
}
