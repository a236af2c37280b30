//! Simulates a revision on recorded traffic, and records the result that an approval needs.

use std::sync::Arc;

use wardmesh_domain::state::resources::segmentation::{Revision, Step};
use wardmesh_inventory::classify::Knowledge;
use wardmesh_segmentation::ipv6::Cover;
use wardmesh_segmentation::review::{Comparison, compare};
use wardmesh_segmentation::selection::Selection;
use wardmesh_segmentation::simulate::{Simulated, simulate};
use wardmesh_segmentation::traffic::History;

use crate::requester::Requester;
use crate::segmentation::policies::Extent;
use crate::{Error, QueryApi};

/// A simulation to run.
pub struct Trial {
    pub policy: Arc<Revision>,
    pub extent: Extent,
    /// How the export format covers IPv6.
    pub cover: Cover,
    /// False for a further page of an earlier result.
    pub is_recorded: bool,
}

/// The result at one site.
pub struct Outcome<'a> {
    pub history: &'a History<'a>,
    pub simulated: Simulated<'a>,
    /// The same entries at each level. A patch and a block have none.
    pub levels: Vec<Comparison>,
}

impl<'a> Outcome<'a> {
    fn of(
        policy: &'a Revision,
        history: &'a History<'a>,
        knowledge: &'a Knowledge,
        cover: Cover,
    ) -> Self {
        let simulated = simulate(policy, history, knowledge, None, cover);
        let levels = match simulated.review {
            Some(_) => compare(knowledge, &policy.content.definition, history, cover),
            None => Vec::new(),
        };
        Self { history, simulated, levels }
    }

    fn into_step(self) -> Step {
        Step::Simulate((self.history.site.id.clone(), Box::new(self.simulated.simulation)))
    }
}

impl QueryApi {
    /// Returns what `show` makes of each site's outcome, and the log index of the last record.
    pub async fn simulate_policy<T: Send + 'static>(
        &self,
        asked: &Requester,
        trial: Trial,
        show: impl FnOnce(&[Outcome<'_>]) -> T + Send + 'static,
    ) -> Result<(T, u64), Error> {
        let Trial { policy, extent, cover, is_recorded } = trial;
        let packs = self.packs(asked).await?;
        let limit = extent.limit();
        let name = policy.name.clone();
        let selecting = Arc::clone(&policy);
        let work = move |histories: &[History<'_>]| {
            let mut outcomes = Vec::new();
            for history in histories {
                let mut outcome = Outcome::of(&policy, history, &packs.knowledge, cover);
                if let Some(limit) = &limit {
                    let site = &history.site.id;
                    let warning = format!("Only the traffic {limit} was simulated at {site}.");
                    outcome.simulated.simulation.warnings.push(warning);
                }
                outcomes.push(outcome);
            }
            let shown = show(&outcomes);
            let recorded = outcomes.into_iter().filter(|_| is_recorded);
            Ok((shown, Vec::from_iter(recorded.map(Outcome::into_step))))
        };
        let (shown, steps) = self
            .study(
                asked,
                extent.surveyed(),
                move |site| Selection::of(site, &selecting.content),
                work,
            )
            .await?;
        let mut index = self.view(asked).applied();
        for step in steps {
            index = self.change_policy(asked, (&name, None), step, "").await?;
        }
        Ok((shown, index))
    }
}
