//! Creates and changes work items.

use std::borrow::Cow;
use std::time::Duration;

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::work::{
    Edit, NewWork, Origin, Progress, Task, UNITS_MAX, Unit, WorkChange,
};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_vulnerabilities::risk::{Remedy, RiskLevel};

use super::{remedy_filter, within_sites};
use crate::consistency::WAIT_DEFAULT;
use crate::format::severity;
use crate::propose::{decided, refused};
use crate::requester::Requester;
use crate::segmentation::policies::refusal;
use crate::work::items::progress::allowance;
use crate::{Error, ErrorKind, QueryApi, aside};

/// The work item that a caller asks for.
pub struct WorkRequest {
    pub origin: Origin,
    pub subject: String,
    /// The units, if the caller chose them.
    pub selected: Option<Vec<Unit>>,
    /// Site names; none means all of the caller's.
    pub sites: Vec<String>,
    pub fixed_version: String,
    /// A missing title or due date follows from the subject.
    pub edit: Edit,
}

/// A work item that this node has applied.
pub struct CreatedWork {
    pub number: u64,
    /// The log index of its creation.
    pub index: u64,
}

impl QueryApi {
    /// Finds the equipment that needs the work, and commits the item.
    pub async fn create_work(
        &self,
        asked: &Requester,
        request: WorkRequest,
    ) -> Result<CreatedWork, Error> {
        let WorkRequest { origin, subject, selected, sites, fixed_version, mut edit } = request;
        let mut sites: Vec<SiteId> =
            sites.iter().map(|name| self.site_named(asked, name)).collect::<Result<_, _>>()?;
        if sites.is_empty() {
            sites = asked.principal.sites.clone().unwrap_or_default();
        }
        sites.sort_unstable();
        sites.dedup();
        if !fixed_version.is_empty()
            && (origin != Origin::Recall
                || !fixed_version
                    .trim_start_matches(['v', 'V'])
                    .starts_with(|c: char| c.is_ascii_digit()))
        {
            return Err(Error::field(
                "/fixed_version",
                "a fixed version is a number such as 2.5.0, and only a recall takes one",
            ));
        }
        let mut task = Task { origin, subject, sites, severity: Severity::Low, fixed_version };
        let now = self.view(asked).at();
        let title = match selected {
            Some(_) => {
                task.severity = Severity::Medium;
                String::new()
            }
            None => describe(self, asked, &mut task).await?,
        };
        let urgency = self.urgencies(asked, std::slice::from_ref(&task)).await?[0];
        edit.title.get_or_insert_with(|| {
            title.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(128).collect()
        });
        let deadlines = self.view(asked).deadlines()?;
        let time = urgency.map_or_else(
            || allowance(origin, task.severity),
            |urgency| Duration::from_hours(24 * u64::from(urgency.days(deadlines))),
        );
        edit.due.get_or_insert(now.plus(time));
        let units = match selected {
            Some(units) => within_sites(units, &task),
            None => self.units_of(&asked.principal, &task).await?,
        };
        if units.len() > UNITS_MAX {
            return Err(refusal(format!(
                "{} devices need this work, and one item takes {UNITS_MAX}.",
                units.len()
            ))
            .hint("Create an item for each site."));
        } else if units.is_empty() && origin != Origin::Finding {
            let hint = "Devices without a known model or version cannot be matched; see `wardmesh list exposures`.";
            return Err(refusal(format!(
                "No known equipment at these sites needs work for {}.",
                task.subject
            ))
            .hint(hint));
        }
        let (receipt, index) = self
            .decide(
                asked,
                String::new(),
                Intent::CreateWork(Box::new(NewWork { task, units, edit })),
            )
            .await?;
        let Receipt::Updated { revision: number } = receipt else {
            return Err(refused(receipt));
        };
        self.applied_here(index, WAIT_DEFAULT).await?;
        Ok(CreatedWork { number, index })
    }

    /// Commits an edit that the caller may make, and returns its log index.
    pub async fn change_work(
        &self,
        asked: &Requester,
        number: u64,
        edit: Edit,
    ) -> Result<u64, Error> {
        let change = {
            let view = self.view(asked);
            let item = view.work_item(number).ok_or_else(|| Error::no_such("work item", number))?;
            let is_ticked = |id| edit.units.contains(&(id, true));
            let open = item
                .units
                .iter()
                .filter(|unit| unit.progress == Progress::Open && !is_ticked(unit.device))
                .count()
                + item.untracked as usize;
            if edit == Edit::default() {
                return Err(Error::new(ErrorKind::InvalidBody, "The request changes nothing."));
            } else if matches!(item, Cow::Owned(_))
                && edit != (Edit { units: edit.units.clone(), ..Edit::default() })
            {
                return Err(Error::new(
                    ErrorKind::Forbidden,
                    "This item covers further sites, so you can only mark your own devices.",
                ));
            } else if let Some((id, _)) = edit.units.iter().find(|(id, _)| item.unit(*id).is_none())
            {
                return Err(Error::no_such("device of this work item", id));
            } else if edit.closes == Some(true) && open > 0 && edit.note.is_none() {
                return Err(refusal(format!(
                    "Devices still open: {open}. Add a note that says why the item is closed."
                )));
            }
            WorkChange { number, sites: item.task.sites.clone(), edit }
        };
        let (receipt, index) =
            self.decide(asked, String::new(), Intent::ChangeWork(Box::new(change))).await?;
        decided(receipt, "work item", number)?;
        self.applied_here(index, WAIT_DEFAULT).await?;
        Ok(index)
    }
}

const fn severity_of(level: RiskLevel) -> Severity {
    match level {
        RiskLevel::None | RiskLevel::Low => Severity::Low,
        RiskLevel::Medium => Severity::Medium,
        RiskLevel::High => Severity::High,
        RiskLevel::Critical => Severity::Critical,
    }
}

/// The action that a caller has named.
struct Chosen {
    remedy: Remedy,
    /// The highest risk score among its devices.
    score: u8,
    advisories: Vec<String>,
}

/// Completes a task from its subject, and returns its default title. Refuses an action that has open work at the task's sites.
async fn describe(api: &QueryApi, asked: &Requester, task: &mut Task) -> Result<String, Error> {
    let missing = Error::no_such(task.origin.as_str(), format!("{:.80}", task.subject));
    let catalogue = api.catalogue(asked).await?;
    match task.origin {
        Origin::Advisory => {
            let (_, advised) = catalogue
                .find(&task.subject)
                .filter(|(_, one)| one.is_within(asked.principal.sites.as_deref()))
                .ok_or(missing)?;
            let highest = advised.details.scores.iter().map(|score| score.base).max();
            task.severity = match advised.exploited.is_empty() {
                true => highest.map_or(Severity::High, |base| severity_of(severity(base))),
                false => Severity::Critical,
            };
            task.subject.clone_from(&advised.notice.id);
            Ok(format!("Fix {}: {}", advised.notice.id, advised.notice.title))
        }
        Origin::Recall => {
            let recall = catalogue
                .recalls
                .iter()
                .map(|row| &row.recall)
                .find(|one| one.id.eq_ignore_ascii_case(&task.subject))
                .ok_or(missing)?;
            task.severity = match recall.class {
                1 => Severity::Critical,
                3 => Severity::Medium,
                _ => Severity::High,
            };
            task.subject.clone_from(&recall.id);
            Ok(format!("Recall {}: {}", recall.id, recall.product))
        }
        Origin::Remedy => {
            let key = crate::inventory::device_filter::remedy(&task.subject)?;
            // One item covers the product in every version.
            let versioned = Remedy::inexact(&key);
            let whole =
                versioned.rsplit_once('@').filter(|(_, end)| end.contains(char::is_numeric));
            task.subject = whole.map_or(versioned, |(start, _)| start).to_owned();
            let subject = task.subject.clone();
            let filter = remedy_filter(task);
            let found = api.search(asked, move |found| {
                let mut actions = found.index.select(&filter).actions();
                actions.retain(|(remedy, _)| remedy.is_named(&subject));
                let chosen = actions.iter().filter(|(remedy, _)| remedy.is_named(&key));
                let (remedy, action) = chosen.max_by_key(|(_, action)| action.tally.max_score)?;
                Some(Chosen {
                    remedy: Remedy::clone(remedy),
                    score: action.tally.max_score,
                    advisories: action.advisory_ids(&found.assessor.catalogue),
                })
            });
            let Chosen { remedy, score, advisories } = found.await?.ok_or(missing)?;
            let view = api.view(asked);
            if let Some(item) = view.work_of_action(&remedy, &advisories, &task.sites).next() {
                let cause = format!("work item {} is already open for this action", item.number);
                return Err(refusal(cause).hint("Use that item, or choose other sites."));
            }
            task.subject = remedy.key();
            task.severity = severity_of(RiskLevel::of(score));
            Ok(remedy.instruction(None))
        }
        Origin::Finding => {
            let (api, principal, id) =
                (api.clone(), asked.principal.clone(), task.subject.parse().ok());
            let found = aside(move || {
                let view = api.pinned(&principal);
                let (finding, _) = view.finding(id?)?;
                Some((view.finding_facts(&finding).title, finding.into_owned()))
            });
            let (title, finding) = found.await?.ok_or(missing)?;
            task.severity = finding.severity;
            if task.sites.is_empty() {
                task.sites = finding.own_sites().to_vec();
            }
            // Its title may name other sites.
            let is_whole = finding.own_sites().iter().all(|site| task.sites.contains(site));
            Ok(format!("Respond: {}", if is_whole { title } else { finding.rule }))
        }
    }
}
