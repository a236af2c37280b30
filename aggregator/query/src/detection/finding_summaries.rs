//! The search texts of findings and the totals of large campaigns, which take seconds to compute during an outbreak.
//!
//! Only a caller that tolerates older data reads them. It still gets each finding's own row as it is now.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use wardmesh_common::id::{DeviceId, FindingId};
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;
use wardmesh_detection::findings::{FindingFacts, has_parts};
use wardmesh_domain::state::State;
use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_model::detection::findings::Involvement;

use crate::access::principal::Principal;
use crate::derived::{Pin, Recipe, Version, scope_key};
use crate::requester::Requester;
use crate::view::Pinned;
use crate::{Error, QueryApi};

/// Fewer findings, and campaigns with fewer parts, are read within a page's time.
const FINDINGS_MIN: usize = 500;
const PARTS_MIN: usize = 100;

/// The names and classes of devices change without their findings, so everything is computed again this often.
pub(crate) const RENEWED_AFTER: Duration = Duration::from_mins(1);

#[derive(Default)]
pub struct FindingSummaries {
    pub(crate) campaigns: HashMap<FindingId, Campaign>,
    /// The campaign of each of their parts.
    pub(crate) wholes: HashMap<FindingId, FindingId>,
    texts: HashMap<FindingId, Text>,
    period: u128,
}

pub(crate) struct Campaign {
    /// The scope's part of it, if it spans further sites.
    pub part: Option<Finding>,
    pub linked: Vec<FindingId>,
    pub first_parts: Vec<FindingId>,
    pub facts: FindingFacts,
    pub involved: HashMap<DeviceId, Involvement>,
}

struct Text {
    revision: u64,
    changed_at: Timestamp,
    lower: Arc<str>,
}

fn period(at: Timestamp) -> u128 {
    u128::from(at.as_millis()) / RENEWED_AFTER.as_millis()
}

impl FindingSummaries {
    /// A finding's search text in lower case, unless the finding has changed since.
    pub(crate) fn text(&self, finding: &Finding) -> Option<&Arc<str>> {
        let text = self.texts.get(&finding.id)?;
        (text.revision == finding.revision && text.changed_at == finding.changed_at)
            .then_some(&text.lower)
    }

    fn add_campaign(&mut self, view: &Pinned<'_>, campaign: &Finding) {
        let linked = view.linked(campaign);
        if linked.len() < PARTS_MIN {
            return;
        }
        self.wholes.extend(linked.iter().map(|part| (*part, campaign.id)));
        let summary = Campaign {
            part: (!view.owns_finding(campaign.id)).then(|| campaign.clone()),
            first_parts: view.earliest(&linked),
            linked,
            facts: view.finding_facts(campaign),
            involved: view.involved(campaign),
        };
        self.campaigns.insert(campaign.id, summary);
    }
}

struct SummariesFor(Principal);

impl Recipe for SummariesFor {
    type Value = FindingSummaries;
    const NAME: &str = "findings";
    const KEPT_FOR: Option<Duration> = Some(Duration::from_mins(10));

    fn key(&self) -> String {
        scope_key(&self.0)
    }

    fn version(&self, _: &QueryApi, state: &State) -> Version {
        Version::of((
            state.findings_print(),
            state.suppression_print(),
            state.merge_print(),
            period(state.at()),
        ))
    }

    fn build(
        &self,
        api: &QueryApi,
        pin: Pin<'_>,
        previous: Option<Arc<FindingSummaries>>,
    ) -> Result<Arc<FindingSummaries>, Error> {
        let view = api.view_at(pin(), &self.0);
        let mut all = FindingSummaries { period: period(view.at()), ..FindingSummaries::default() };
        let previous = previous.filter(|one| one.period == all.period).unwrap_or_default();
        for finding in view.findings() {
            if finding.rule == RuleName::Campaign {
                all.add_campaign(&view, &finding);
            } else if !has_parts(&finding) && view.owns_finding(finding.id) {
                let Finding { id, revision, changed_at, .. } = *finding;
                let lower = previous
                    .text(&finding)
                    .cloned()
                    .unwrap_or_else(|| view.searchable(&finding).into());
                all.texts.insert(id, Text { revision, changed_at, lower });
            }
        }
        Ok(Arc::new(all))
    }

    fn bytes(all: &FindingSummaries) -> usize {
        let entries: usize =
            all.campaigns.values().map(|one| one.linked.len() + one.involved.len()).sum();
        all.texts.values().map(|text| text.lower.len()).sum::<usize>()
            + 96 * (entries + all.texts.len())
    }
}

impl QueryApi {
    /// The summaries for [`Pinned::read_summaries`]. They are empty for a caller that needs current data.
    pub async fn finding_summaries(
        &self,
        requester: &Requester,
    ) -> Result<Arc<FindingSummaries>, Error> {
        let is_tolerant = requester.tolerance.is_some_and(|one| one.max_age >= RENEWED_AFTER);
        if !is_tolerant || self.backend.state().hashed_findings().nth(FINDINGS_MIN).is_none() {
            return Ok(Arc::default());
        }
        let recipe = SummariesFor(requester.principal.clone());
        Ok(self.derive(recipe, self.need(requester)).await?.read_by(requester))
    }
}
