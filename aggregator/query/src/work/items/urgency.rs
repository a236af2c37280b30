//! The urgency of work, which is that of its action or advisory now.

use std::collections::BTreeMap;

use wardmesh_domain::state::detection::work::{Origin, Task};
use wardmesh_vulnerabilities::exposures::{Selection, Urgency};

use super::remedy_filter;
use crate::inventory::device_search::{Filter, Search};
use crate::requester::Requester;
use crate::{Error, QueryApi, aside};

impl QueryApi {
    /// The urgency of each task. One that addresses no open vulnerability has none.
    pub async fn urgencies(
        &self,
        asked: &Requester,
        tasks: &[Task],
    ) -> Result<Vec<Option<Urgency>>, Error> {
        let has = |origin| tasks.iter().any(|task| task.origin == origin);
        let mut urgencies = vec![None; tasks.len()];
        if has(Origin::Remedy) {
            let tasks = tasks.to_vec();
            urgencies = self.search(asked, move |found| of_actions(&found.index, &tasks)).await?;
        }
        if !has(Origin::Advisory) {
            return Ok(urgencies);
        }
        let survey = self.survey(asked).await?;
        let tasks = tasks.to_vec();
        aside(move || {
            for (task, urgency) in tasks.into_iter().zip(&mut urgencies) {
                if task.origin == Origin::Advisory {
                    let advisories = vec![task.subject];
                    let selection =
                        Selection { advisories, sites: task.sites, ..Selection::default() };
                    *urgency = survey.urgency(&selection);
                }
            }
            urgencies
        })
        .await
    }
}

/// Gathers the actions once for each set of sites.
fn of_actions(index: &Search<'_>, tasks: &[Task]) -> Vec<Option<Urgency>> {
    let mut by_sites = BTreeMap::new();
    let urgency = |task: &Task| {
        if task.origin != Origin::Remedy {
            return None;
        }
        let actions = by_sites.entry(task.sites.clone()).or_insert_with(|| {
            index.select(&Filter { remedies: Vec::new(), ..remedy_filter(task) }).actions()
        });
        let own = actions.iter().filter(|(remedy, _)| remedy.is_named(&task.subject));
        own.filter_map(|(_, action)| action.urgency).min()
    };
    tasks.iter().map(urgency).collect()
}
