//! Records the credential behind each approval of a policy, so that one person who acts under two names shows.

use crate::access::principal::Principal;
use crate::format::given;
use crate::view::View;
use crate::{Error, QueryApi};
use wardmesh_common::id::SiteId;
use wardmesh_domain::documents::Approvers;
use wardmesh_domain::documents::NeedAnswers;
use wardmesh_domain::state::documents::ABSENT;
use wardmesh_domain::state::documents::Change;

/// Issuers that are followed from one credential.
const ISSUERS_MAX: usize = 32;

impl QueryApi {
    /// Call this before the approval, so that none is stored without its credential.
    pub async fn record_approver(
        &self,
        caller: &Principal,
        policy: &str,
        site: &SiteId,
    ) -> Result<(), Error> {
        if !self.has_people() {
            return Ok(());
        }
        let change = {
            let (view, key) = (self.view_of(caller), NeedAnswers::key(policy, site));
            let stored = view.document::<Approvers>(&key)?;
            let (mut all, revision) =
                stored.map_or((Approvers::default(), ABSENT), |one| (one.value, one.row.revision));
            let rollouts = view.rollouts(policy);
            let approval =
                rollouts.iter().find(|one| one.site == *site).and_then(|one| one.approval.as_ref());
            all.credentials
                .retain(|name, _| approval.is_some_and(|one| one.approvers.contains_key(name)));
            let own = (caller.proof.credential.clone(), issuers(&view, &caller.proof.issuer));
            all.credentials.insert(caller.name.to_lowercase(), own);
            Change::put(&key, vec![site.clone()], &all).expecting(revision)
        };
        self.write_access(caller, vec![change], None).await.map(drop)
    }
}

/// An issuer, then the issuers of its own credentials, and so on.
fn issuers(view: &View<'_>, first: &str) -> Vec<String> {
    let (mut found, mut next) = (Vec::from_iter(given(first)), 0);
    while let Some(name) = found.get(next) {
        for issuer in view.issuers_of(name) {
            if !found.contains(&issuer) && found.len() < ISSUERS_MAX {
                found.push(issuer);
            }
        }
        next += 1;
    }
    found
}
