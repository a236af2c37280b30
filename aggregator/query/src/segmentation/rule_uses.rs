//! Reads the traffic that shows when the rules of some policies were last used.

use std::sync::{Arc, OnceLock};

use wardmesh_common::id::SiteId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::resources::segmentation::Revision;
use wardmesh_segmentation::rule_uses::{Candidates, Usage, candidates};
use wardmesh_segmentation::site::Site;
use wardmesh_segmentation::traffic::Traffic;
use wardmesh_store::rollups::Query;

use crate::access::principal::Principal;
use crate::requester::Requester;
use crate::{Error, QueryApi, aside};

/// Several policies, which share their passes over the inventory. Nothing is read before it is needed.
pub struct RuleUses {
    api: QueryApi,
    principal: Principal,
    sites: Vec<SiteId>,
    policies: Vec<Arc<Revision>>,
    candidates: OnceLock<Vec<Candidates>>,
    inventories: OnceLock<Vec<Site>>,
}

impl RuleUses {
    /// Uses the traffic of one site, or of all of the caller's.
    pub fn new(
        api: &QueryApi,
        asked: &Requester,
        policies: Vec<Arc<Revision>>,
        site: Option<&str>,
    ) -> Result<Arc<Self>, Error> {
        Ok(Arc::new(Self {
            api: api.clone(),
            principal: asked.principal.clone(),
            sites: api.extent(asked, site, [None, None])?.sites,
            policies,
            candidates: OnceLock::new(),
            inventories: OnceLock::new(),
        }))
    }

    /// For each rule of the policy at a position, the time of the last recorded packet that it decides on.
    pub async fn of(self: Arc<Self>, position: usize) -> Result<Vec<Option<Timestamp>>, Error> {
        aside(move || self.read(position)).await?
    }

    fn read(&self, position: usize) -> Result<Vec<Option<Timestamp>>, Error> {
        let Self { api, principal, sites, .. } = self;
        let tenant = &principal.tenant;
        let policy = &self.policies[position];
        let recorded = api.view_of(principal).simulated_addresses(policy);
        let all_candidates = self.candidates.get_or_init(|| {
            let drafts = Vec::from_iter(self.policies.iter().map(|one| &one.content));
            candidates(api.pins(), tenant, sites, &drafts)
        });
        let all_sites =
            || &self.inventories.get_or_init(|| Site::read(api.pins(), tenant, sites))[..];
        let mut latest = vec![None; policy.content.definition.entries.len()];
        for (site, candidates) in all_candidates[position].iter().filter(|(_, ids)| !ids.is_empty())
        {
            let query = Query {
                sites: Some(vec![site.clone()]),
                devices: Some(candidates.iter().copied().collect()),
                ..Query::all(tenant.clone())
            };
            let mut traffic = Traffic::default();
            api.traffic(principal, query, |row| traffic.add(row))?;
            let usage = Usage {
                policy: &policy.content,
                site,
                candidates,
                traffic,
                recorded: recorded.get(site),
            };
            for (all, own) in latest.iter_mut().zip(usage.last_uses(api.pins(), tenant, all_sites))
            {
                *all = own.max(*all);
            }
        }
        Ok(latest)
    }
}
