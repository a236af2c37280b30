//! Makes two approvers two people: one address approves once, neither has made the other's token, and an approval shows
//! the makers that its credentials share.

use std::collections::BTreeMap;

use wardmesh_common::id::SiteId;
use wardmesh_domain::documents::{ApproverMakers, Approvers, NeedAnswers, Person, all};
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_domain::state::resources::segmentation::Rollout;
use wardmesh_model::segmentation::approvals::Approver;

use crate::access::identity::Labels;
use crate::access::origins::{self, union};
use crate::access::principal::Principal;
use crate::access::stored;
use crate::format::given;
use crate::segmentation::policies::refusal;
use crate::view::View;
use crate::{Error, QueryApi};

impl QueryApi {
    /// Call this before the approval, so that none is stored without its credential.
    pub(crate) async fn record_approver(
        &self,
        caller: &Principal,
        policy: &str,
        revision: u64,
        site: &SiteId,
    ) -> Result<(), Error> {
        let changes = self.approver_changes(caller, policy, revision, site)?;
        if changes.is_empty() {
            return Ok(());
        }
        self.write_access(caller, changes, None).await.map(drop)
    }

    /// The documents that record an approver, or none if the cluster cannot store people. Fails if the caller may not approve.
    pub(crate) fn approver_changes(
        &self,
        caller: &Principal,
        policy: &str,
        revision: u64,
        site: &SiteId,
    ) -> Result<Vec<Change>, Error> {
        if !self.has_people() {
            return Ok(Vec::new());
        }
        let tenant = &caller.tenant;
        let name = caller.name.to_lowercase();
        let key = NeedAnswers::key(policy, site);
        let view = self.view_of(caller);
        let (mut approvers, expected) = view
            .document::<Approvers>(&key)?
            .map_or((Approvers::default(), ABSENT), |one| (one.value, one.row.revision));
        let rollout = view.rollout(policy, site);
        let joined = rollout.as_ref().and_then(|one| one.approval_of_simulation());
        let joined = joined.filter(|one| one.simulation.revision == revision);
        let others = Vec::from_iter(joined.iter().flat_map(|one| one.approvers.keys().cloned()));
        let approval = rollout.and_then(|one| one.approval.clone());
        drop(view);
        let approved = approval.as_ref().map(|one| one.simulation.revision);
        let earlier = approval.map(|one| one.approvers).unwrap_or_default();

        let state = self.backend.state();
        let mut record = stored::<ApproverMakers>(&state, tenant, &key).unwrap_or_default();
        record.revisions.retain(|known, _| *known == revision || Some(*known) == approved);
        let makers = record.revisions.entry(revision).or_default();
        for other in earlier.keys().filter(|_| approved == Some(revision)) {
            let person = all::<Person>(&state, tenant)
                .flatten()
                .find(|one| one.row.key.to_lowercase() == *other);
            let found = match person {
                Some(person) => {
                    origins::of_account(&state, tenant, &person.row.key).into_keys().collect()
                }
                // A token's approval from 0.4.0 has its makers in the other record.
                None => match approvers.credentials.get(other) {
                    Some((id, issuers)) if id.starts_with("crd_") => {
                        issuers.iter().map(|name| name.to_lowercase()).collect()
                    }
                    _ => Vec::new(),
                },
            };
            add(makers, other, found);
        }
        let labels = Labels::of_approver(&state, tenant, &name);
        let is_same = |other: &&String| {
            **other != name && labels.overlap(&Labels::of_approver(&state, tenant, other))
        };
        if let Some(other) = makers.keys().find(is_same) {
            return Err(refusal(format!(
                "'{other}' approves this revision at {site}, and has your name or address."
            ))
            .hint("One person approves once. Ask a colleague."));
        }
        add(makers, &name, origins::by_caller(&state, caller).makers);
        // An administrator has to invite each colleague, so an invitation is only shown.
        let has_issued = |issuer: &String, holder: &String| {
            issuer != holder
                && makers.get(holder).is_some_and(|own| own.contains(issuer))
                && !all::<Person>(&state, tenant)
                    .flatten()
                    .any(|one| one.row.key.to_lowercase() == *holder)
        };
        let mut pairs = others.iter().flat_map(|other| [(other, &name), (&name, other)]);
        if let Some((issuer, holder)) = pairs.find(|(issuer, holder)| has_issued(issuer, holder)) {
            return Err(refusal(format!(
                "'{issuer}' issued the token of '{holder}', so the two may be one person and cannot both approve at {site}."
            ))
            .hint("Ask a colleague who signs in as a person. If there is none, approve with --accept no-second-approver."));
        }

        approvers.credentials.retain(|known, _| earlier.contains_key(known));
        let issuers = Vec::from_iter(given(&caller.proof.issuer));
        approvers.credentials.insert(name.clone(), (caller.proof.credential.clone(), issuers));
        Ok(vec![
            Change::put(&key, vec![site.clone()], &approvers).expecting(expected),
            Change::put(&key, vec![site.clone()], &record),
        ])
    }
}

/// Makers are only added, so that approving again hides none.
fn add(makers: &mut BTreeMap<String, Vec<String>>, approver: &str, found: Vec<String>) {
    let known = makers.remove(approver).unwrap_or_default();
    makers.insert(approver.to_owned(), union(known, found));
}

pub fn approvers_of(view: &View<'_>, policy: &str, rollout: &Rollout) -> Vec<Approver> {
    let Some(approval) = &rollout.approval else { return Vec::new() };
    let key = NeedAnswers::key(policy, &rollout.site);
    let mut credentials =
        view.access_record::<Approvers>(&key).map(|one| one.value.credentials).unwrap_or_default();
    let record = view.access_record::<ApproverMakers>(&key);
    let makers = record
        .and_then(|mut one| one.value.revisions.remove(&approval.simulation.revision))
        .unwrap_or_default();
    let shown =
        |name: &str| view.person(name).map_or_else(|| name.to_owned(), |person| person.name);
    let each = approval.approvers.keys().map(|by| {
        let (credential, issuers) = credentials.remove(by).unwrap_or_default();
        let others = || approval.approvers.keys().filter(|other| *other != by);
        // An approval from 0.4.0 has only its issuers.
        let own: Vec<_> =
            makers.get(by).unwrap_or(&issuers).iter().map(|name| name.to_lowercase()).collect();
        let issued_by_approver = others().find(|other| own.contains(other)).cloned();
        let unrelated =
            others().filter(|other| !own.contains(other)).filter_map(|other| makers.get(other));
        let shared = unrelated
            .filter(|theirs| !theirs.contains(by))
            .flatten()
            .filter(|maker| own.contains(maker));
        let shared_issuers = union(Vec::new(), shared.cloned());
        let deed = match view.person(by) {
            Some(_) if makers.contains_key(by) => {
                format!("invited or reset {} within seven days", shown(by))
            }
            _ => format!("issued the credential of {}", shown(by)),
        };
        let warning = match &issued_by_approver {
            Some(other) => Some(format!("the approver {} {deed}", shown(other))),
            None if shared_issuers.is_empty() => None,
            None => Some(format!(
                "'{}' {deed}, and could also act as another approver",
                shared_issuers.join("' or '")
            )),
        };
        Approver {
            by: by.clone(),
            person: view.person(by).map(|person| person.name),
            credential: given(&credential),
            issuer: issuers.into_iter().next(),
            issued_by_approver,
            shared_issuers,
            warning,
        }
    });
    each.collect()
}
