//! Approvals for several sites, without HTTP.

use wardmesh_common::id::{DeviceId, MintedId};
use wardmesh_domain::state::resources::segmentation::{
    Definition, Direction, Draft, Entry, Peer, Simulation, Verdict,
};
use wardmesh_domain::state::testkit::site;

use super::*;
use crate::ErrorKind;
use crate::access::principal::Principal;
use crate::testkit::{Fake, fake};

const NAME: &str = "pumps";

/// A policy for life-support devices that is simulated at `north` and `south`.
struct Simulated {
    api: QueryApi,
    fake: Arc<Fake>,
}

impl Simulated {
    async fn new() -> Self {
        let fake = Arc::new(fake());
        let api = QueryApi::new(Arc::clone(&fake) as _);
        let asked = Requester::new(Principal::admin("author"));
        let entries = vec![Entry::new(Verdict::Allow, Direction::Inbound, Peer::role("pacs"))];
        let definition = Definition { entries, ..Definition::default() };
        let mut simulation =
            Simulation { revision: 1, flows: 1, life_support: true, ..Simulation::default() };
        simulation.resolution.devices.insert([10, 0, 0, 5].into(), DeviceId(MintedId(7)));
        for step in [
            Step::Save(Some(Box::new(Draft { definition, ..Draft::default() }))),
            Step::Simulate((site("north"), Box::new(simulation.clone()))),
            Step::Simulate((site("south"), Box::new(simulation))),
        ] {
            api.change_policy(&asked, (NAME, None), step, "").await.unwrap();
        }
        Self { api, fake }
    }

    async fn approve(&self, by: Principal, at: Option<&str>) -> Result<u64, Error> {
        let asked = Requester::new(by);
        let policy = self.api.policy(&asked, NAME, None)?;
        self.api.approve_policy(&asked, &policy, at.map(site), &Consent::default()).await
    }

    /// Each approval as `SITE APPROVER`, with `+` after a clinical one.
    fn approvals(&self) -> Vec<String> {
        let rollouts = self.api.view_of(&Principal::admin("reader")).rollouts(NAME);
        let mut all = Vec::new();
        for rollout in rollouts {
            for (by, is_clinical) in rollout.approval.iter().flat_map(|one| &one.approvers) {
                all.push(format!("{} {by}{}", rollout.site, if *is_clinical { "+" } else { "" }));
            }
        }
        all
    }
}

#[tokio::test]
async fn only_a_clinical_engineer_or_an_administrator_is_a_clinical_approver() {
    for (role, expected) in [
        (Role::Admin, "north ada+"),
        (Role::ClinicalEngineer, "north ada+"),
        (Role::Analyst, "north ada"),
    ] {
        let policy = Simulated::new().await;
        let approver = Principal { roles: vec![role], ..Principal::admin("Ada") };
        policy.approve(approver, Some("north")).await.unwrap();
        assert_eq!(policy.approvals(), [expected], "{role:?}");
    }
}

#[tokio::test]
async fn a_refusal_at_the_second_site_approves_neither() {
    let policy = Simulated::new().await;
    policy.approve(Principal::admin("oidc:ada"), Some("south")).await.unwrap();

    let error = policy.approve(Principal::admin("ada"), None).await.unwrap_err();
    assert_eq!(error.kind, ErrorKind::Refused);
    assert!(error.detail.starts_with("'oidc:ada' approves this revision at south"), "{error:?}");
    assert_eq!(policy.approvals(), ["south oidc:ada+"]);
}

#[tokio::test]
async fn a_failed_commit_names_the_approved_sites_and_a_repeat_finishes() {
    // Each site takes two commits: its approver's credential, and the approval.
    for (commits, approved) in [(0, false), (1, false), (2, true), (3, true)] {
        let policy = Simulated::new().await;
        *policy.fake.proposals_left.lock() = Some(commits);
        let error = policy.approve(Principal::admin("ada"), None).await.unwrap_err();
        let message = error.message();
        assert_eq!(error.kind, ErrorKind::NoLeader);
        assert_eq!(policy.approvals(), Vec::from_iter(approved.then_some("north ada+")));
        assert_eq!(message.starts_with("Your approval was recorded at north. "), approved);
        assert_eq!(message.contains("Nothing was changed"), !approved, "{message}");

        *policy.fake.proposals_left.lock() = None;
        policy.approve(Principal::admin("ada"), None).await.unwrap();
        assert_eq!(policy.approvals(), ["north ada+", "south ada+"]);
    }
}
