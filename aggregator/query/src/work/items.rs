//! Finds the units of a work item.

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_domain::state::detection::work::{Origin, Progress, Task, Unit, WorkItem};
use wardmesh_vulnerabilities::exposures::{Equipment, Selection, Standing};

use crate::access::principal::Principal;
use crate::inventory::device_search::{Attribute, Filter, Test};
use crate::requester::Requester;
use crate::{Error, QueryApi, aside};

mod change;
pub mod progress;
pub mod selection;
mod timeliness;
mod tracking;
mod urgency;

pub use change::{CreatedWork, WorkRequest};
pub use timeliness::Timeliness;

impl QueryApi {
    /// The equipment that needs a task's work now, sorted.
    pub(crate) async fn units_of(
        &self,
        principal: &Principal,
        task: &Task,
    ) -> Result<Vec<Unit>, Error> {
        let now = self.view_of(principal).at();
        let units = match task.origin {
            Origin::Remedy if task.subject.starts_with(progress::SELECTION_PREFIX) => Vec::new(),
            Origin::Remedy => self.units_of_remedy(principal, task).await?,
            Origin::Finding => {
                let finding = match task.subject.parse() {
                    Ok(id) => self.finding(principal, id).await?,
                    Err(_) => None,
                };
                let view = self.view_of(principal);
                let devices = finding
                    .iter()
                    .flat_map(|finding| &finding.devices)
                    .filter_map(|id| view.device(*id));
                devices
                    .filter(|device| device.is_counted())
                    .map(|device| progress::unit(Equipment::Seen(&device), now))
                    .collect()
            }
            Origin::Advisory | Origin::Recall => {
                let survey = self.survey(&Requester::new(principal.clone())).await?;
                let (api, principal, task) = (self.clone(), principal.clone(), task.clone());
                aside(move || {
                    let ids: Vec<DeviceId> = if task.origin == Origin::Advisory {
                        let states = vec![
                            Standing::Affected,
                            Standing::Likely,
                            Standing::Unknown,
                            Standing::Mitigated,
                            Standing::Accepted,
                        ];
                        let selection = Selection {
                            advisories: vec![task.subject],
                            sites: task.sites,
                            states,
                            ..Selection::default()
                        };
                        survey.select(&selection, None).map(|one| one.device).collect()
                    } else {
                        let at = survey
                            .catalogue
                            .recalls
                            .iter()
                            .position(|one| one.recall.id == task.subject);
                        survey
                            .recalled()
                            .filter(|(own, _)| Some(*own) == at)
                            .flat_map(|(_, ids)| ids)
                            .collect()
                    };
                    let unit = |id| match survey.unseen(id) {
                        Some(unseen) => Some(progress::unit(Equipment::Unseen(unseen), now)),
                        None => api
                            .view_of(&principal)
                            .device(id)
                            .map(|device| progress::unit(Equipment::Seen(&device), now)),
                    };
                    ids.into_iter().filter_map(unit).collect::<Vec<_>>()
                })
                .await?
            }
        };
        Ok(within_sites(units, task))
    }

    async fn units_of_remedy(
        &self,
        principal: &Principal,
        task: &Task,
    ) -> Result<Vec<Unit>, Error> {
        let filter = remedy_filter(task);
        self.search(&Requester::new(principal.clone()), move |found| {
            let mut units = Vec::new();
            found.show(&found.index.select(&filter).ids(), |view, _, risk| {
                units.push(progress::unit(risk.assessed.equipment, view.at()))
            });
            units
        })
        .await
    }
}

/// Selects what `/risks/actions` counts for a remedy.
fn remedy_filter(task: &Task) -> Filter {
    let sites: Vec<_> = task.sites.iter().map(|site| Test::Is(site.to_string())).collect();
    Filter {
        remedies: vec![task.subject.clone()],
        conditions: Vec::from_iter((!sites.is_empty()).then_some((Attribute::Site, sites))),
        external: Some(false),
        with_unseen: true,
        without_retired: true,
        ..Filter::default()
    }
}

/// The units at a task's sites, sorted and each once.
fn within_sites(mut units: Vec<Unit>, task: &Task) -> Vec<Unit> {
    units.retain(|unit| {
        task.sites.is_empty() || unit.site.as_ref().is_some_and(|site| task.sites.contains(site))
    });
    units.sort_by_key(|unit| unit.device);
    units.dedup_by_key(|unit| unit.device);
    units
}

fn units_at<'a>(item: &'a WorkItem, sites: &'a [SiteId]) -> impl Iterator<Item = &'a Unit> {
    item.units.iter().filter(|unit| unit.site.as_ref().is_some_and(|site| sites.contains(site)))
}

/// Whether an item concerns any of some sites. No site stands for all.
pub fn is_at(item: &WorkItem, sites: &[SiteId]) -> bool {
    sites.is_empty()
        || units_at(item, sites).next().is_some()
        || item.task.sites.iter().any(|site| sites.contains(site))
}

/// Whether an item concerns some sites, and their units are not all done.
pub fn is_left_at(item: &WorkItem, sites: &[SiteId]) -> bool {
    is_at(item, sites)
        && (units_at(item, sites).next().is_none()
            || units_at(item, sites).any(|unit| unit.progress == Progress::Open))
}
