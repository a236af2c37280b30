//! Revisions that follow from a person's decision: allowing blocked traffic, and answering an approval's questions.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_common::id::SiteId;
use wardmesh_domain::documents::NeedAnswers;
use wardmesh_domain::state::detection::alerts::Facts;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_domain::state::resources::segmentation::{Draft, Revision, Step};
use wardmesh_segmentation::ipv6::Cover;
use wardmesh_segmentation::resolve::resolve;
use wardmesh_segmentation::review::Review;
use wardmesh_segmentation::traffic::History;
use wardmesh_segmentation::{allow, answers, blocked};

use crate::consistency::WAIT_DEFAULT;
use crate::propose::decided;
use crate::requester::Requester;
use crate::segmentation::policies::refusal;
use crate::{Error, QueryApi};

/// The traffic to allow.
pub enum Traffic {
    /// The cuts under the site's deployment, or without one the flow that the finding names.
    Interrupted(Facts),
    /// The flow that a finding names.
    Named(Facts),
    /// One group in the list of blocked calls.
    Listed,
}

impl QueryApi {
    fn site_ids(&self, asked: &Requester) -> Vec<SiteId> {
        self.view(asked).sites().map(|one| one.id.clone()).collect()
    }

    /// The number of a policy's latest revision, and the next one, which lets some traffic pass.
    /// `cause` is the ID of the finding or of the blocked calls.
    pub async fn allowance(
        &self,
        asked: &Requester,
        name: &str,
        site: SiteId,
        cause: String,
        traffic: Traffic,
    ) -> Result<(u64, Draft), Error> {
        let latest = self.policy(asked, name, None)?;
        if latest.content.target.finding.is_some() {
            return Err(refusal(format!("'{name}' is a block: unload its rules and withdraw it")));
        }
        let deployed = self.view(asked).deployments(name).remove(&site);
        let sites = self.site_ids(asked);
        let base = Arc::clone(&latest);
        let work = move |history: &History<'_>| {
            let calls = match (&traffic, &deployed) {
                (Traffic::Interrupted(_), Some(deployed)) => allow::interrupted(deployed, history),
                (Traffic::Interrupted(facts) | Traffic::Named(facts), _) => {
                    allow::named(facts, history)
                }
                (Traffic::Listed, _) => {
                    let mut all = deployed.iter().flat_map(|one| blocked::groups(one, history));
                    let unknown = || {
                        format!(
                            "no blocked calls have the ID '{cause:.40}': see 'wardmesh policies blocked'"
                        )
                    };
                    all.find(|one| one.key.id() == cause).ok_or_else(unknown)?.calls
                }
            };
            allow::propose(&base.content, &cause, &calls, history, &sites)
        };
        let extent = self.extent(asked, Some(site.as_str()), [None, None])?.surveyed();
        Ok((latest.number, self.study_site(asked, extent, latest, work).await?))
    }

    /// Saves the revision that some answers make, if any does. The other answers, old and new, are recorded with it.
    pub async fn answer_policy(
        &self,
        asked: &Requester,
        policy: Arc<Revision>,
        site: &SiteId,
        given: BTreeMap<String, String>,
        reason: &str,
    ) -> Result<(), Error> {
        let (changes, others): (BTreeMap<_, _>, _) = given
            .into_iter()
            .partition(|(id, answer)| answers::changes_rules(id, answer) == Ok(true));
        if changes.is_empty() {
            return self.record_answers(asked, &policy, site, &others).await;
        }
        if !policy.content.target.is_policy() {
            let kind = policy.content.target.kind();
            return Err(refusal(format!("'{}' is a {kind}, which has no questions", policy.name)));
        }
        let mut recorded = self.view(asked).need_answers(&policy.name, site, policy.number);
        recorded.answers.retain(|id, _| !changes.contains_key(id));
        let packs = self.packs(asked).await?;
        let sites = self.site_ids(asked);
        let base = Arc::clone(&policy);
        let work = move |history: &History<'_>| {
            let definition = &base.content.definition;
            let resolution = resolve(definition, history).0;
            let review =
                Review::of(&packs.knowledge, definition, &resolution, history, Cover::default());
            answers::revise(&base.content, &review, &changes, history.site, &sites)
        };
        let extent = self.extent(asked, Some(site.as_str()), [None, None])?.surveyed();
        let draft = self.study_site(asked, extent, Arc::clone(&policy), work).await?;
        let step = Step::Save(Some(Box::new(draft)));
        self.change_policy(asked, (&policy.name, Some(policy.number)), step, reason).await?;
        let saved = self.policy(asked, &policy.name, None)?;
        self.store_answers(asked, &saved, site, recorded, &others).await
    }

    /// Adds an approver's answers to those that are recorded for a revision at a site.
    pub(crate) async fn record_answers(
        &self,
        asked: &Requester,
        policy: &Revision,
        site: &SiteId,
        answers: &BTreeMap<String, String>,
    ) -> Result<(), Error> {
        if answers.is_empty() {
            return Ok(());
        }
        let recorded = self.view(asked).need_answers(&policy.name, site, policy.number);
        self.store_answers(asked, policy, site, recorded, answers).await
    }

    async fn store_answers(
        &self,
        asked: &Requester,
        policy: &Revision,
        site: &SiteId,
        mut all: NeedAnswers,
        new: &BTreeMap<String, String>,
    ) -> Result<(), Error> {
        let by = &asked.principal.name;
        all.revision = policy.number;
        all.answers
            .extend(new.iter().map(|(id, answer)| (id.clone(), (answer.clone(), by.clone()))));
        let change = Change::put(&NeedAnswers::key(&policy.name, site), vec![site.clone()], &all);
        let intent = asked.principal.write_documents(vec![change]);
        let (receipt, index) = self.decide(asked, String::new(), intent).await?;
        decided(receipt, "policy", &policy.name)?;
        self.applied_here(index, WAIT_DEFAULT).await.map(drop)
    }
}
