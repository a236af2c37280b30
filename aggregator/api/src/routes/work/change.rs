//! `POST /work-items` and `PATCH /work-items/{id}`.

use std::borrow::Cow;
use std::time::Duration;

use wardmesh_analysis::exposures::Unseen;
use wardmesh_analysis::risk::level;
use wardmesh_analysis::work::allowance;
use wardmesh_domain::state::findings::{NOTE_LENGTH_MAX, Severity};
use wardmesh_domain::state::receipt::Receipt;
use wardmesh_domain::state::work::{Edit, NewWork, Origin, Progress, Task, UNITS_MAX, WorkChange};

use super::selection;
use super::{WorkView, find, number};
use crate::http::body::web_link;
use crate::http::body::{Change, given};
use crate::query::format::deadline;
use crate::query::propose::text;
use crate::query::propose::{label, refused};
use crate::query::segmentation::refusal;
use crate::query::work::remedy_filter;
use crate::query::work::within_sites;
use crate::routes::prelude::*;

const DAY: Duration = Duration::from_hours(24);

/// A new work item. Exactly one of `advisory`, `recall`, `remedy`, `finding`, `devices` and `filter` is required.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewWorkItem {
    /// Advisory ID or CVE.
    advisory: Option<String>,
    /// Recall number.
    recall: Option<String>,
    /// A `key` of `/risks/actions`.
    remedy: Option<String>,
    /// ID of an incident or another finding.
    finding: Option<String>,
    /// Device IDs. Work on a selection needs a title.
    #[serde(default)]
    devices: Vec<String>,
    /// A selection by the filters of `/devices`, such as `class=infusion-pump&location=ICU`. It is evaluated once.
    filter: Option<String>,
    /// Sites; by default all of the caller's.
    #[serde(default)]
    sites: Vec<String>,
    /// For a recall: the firmware from which a unit counts as fixed.
    fixed_version: Option<String>,
    /// Title; by default that of the subject.
    title: Option<String>,
    /// Responsible person or team.
    owner: Option<String>,
    /// A date, which means its end in UTC, an RFC 3339 time, or a span such as `14d`. By default it follows from the severity.
    due: Option<String>,
    /// Number of a ticket in another system.
    ticket: Option<String>,
    /// HTTP or HTTPS link to that ticket.
    ticket_url: Option<String>,
    /// A first note. Do not include patient names.
    note: Option<String>,
}

/// A change to a work item. Omitted fields are unchanged, and `null` clears the owner or ticket.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(deny_unknown_fields, default)]
pub(super) struct WorkUpdate {
    /// Title.
    title: Option<String>,
    /// Responsible person or team.
    #[serde(deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    owner: Change<String>,
    /// A date, an RFC 3339 time, or a span from now such as `14d`.
    due: Option<String>,
    /// Number of a ticket in another system.
    #[serde(deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    ticket: Change<String>,
    /// HTTP or HTTPS link to that ticket.
    #[serde(deserialize_with = "given")]
    #[schema(value_type = Option<String>)]
    ticket_url: Change<String>,
    /// A note to add. Closing an item with open units requires one.
    note: Option<String>,
    /// `closed` or `open`.
    status: Option<String>,
    /// Units to mark as done, by ID.
    done: Vec<String>,
    /// Units to reopen, by ID.
    reopen: Vec<String>,
}

fn due(text: &str, now: Timestamp) -> Result<Timestamp, Problem> {
    let (text, read) = (text.trim(), deadline(text, now));
    let cause = || {
        format!(
            "'{text:.80}' is not a date such as 2027-01-31 or a span such as 14d, within ten years"
        )
    };
    read.filter(|at: &Timestamp| at.since(now).max(now.since(*at)) < DAY * 3_660)
        .ok_or_else(|| Problem::field("/due", cause()))
}

fn unit_id(text: &str) -> Result<DeviceId, Problem> {
    text.parse()
        .ok()
        .or_else(|| Unseen::parse_reference(text))
        .ok_or_else(|| Problem::field("/done", format!("'{text:.80}' is not the ID of a unit")))
}

impl WorkUpdate {
    fn read(self, now: Timestamp) -> Result<Edit, Problem> {
        let line = |member, change: Change<String>| {
            change.map(|text| label(member, text.as_deref())).transpose()
        };
        let ticket_url = web_link("/ticket_url", self.ticket_url)?;
        let closes = match self.status.as_deref() {
            None => None,
            Some(word @ ("closed" | "open")) => Some(word == "closed"),
            Some(_) => return Err(Problem::field("/status", "must be closed or open")),
        };
        if let Some(id) = self.done.iter().find(|id| self.reopen.contains(id)) {
            return Err(Problem::field(
                "/reopen",
                format!("'{id:.80}' cannot be marked done and reopened at once"),
            ));
        }
        let units =
            self.done.iter().map(|id| (id, true)).chain(self.reopen.iter().map(|id| (id, false)));
        Ok(Edit {
            title: line("/title", self.title.map(Some))?.filter(|title| !title.is_empty()),
            owner: line("/owner", self.owner)?,
            due: self.due.map(|text| due(&text, now)).transpose()?,
            ticket: line("/ticket", self.ticket)?,
            ticket_url,
            note: text("/note", self.note.map(Some), NOTE_LENGTH_MAX)?
                .filter(|note| !note.trim().is_empty()),
            closes,
            units: units
                .map(|(id, is_done)| Ok((unit_id(id)?, is_done)))
                .collect::<Result<_, Problem>>()?,
        })
    }
}

fn severity_named(word: &str) -> Severity {
    Severity::ALL.into_iter().find(|one| one.as_str() == word).unwrap_or(Severity::Low)
}

/// Completes a task from its subject, and returns the default title.
async fn describe(api: &Api, asked: &Asked, task: &mut Task) -> Result<String, Problem> {
    let missing = Problem::no_such(task.origin.as_str(), format!("{:.80}", task.subject));
    let catalogue = api.catalogue(asked).await?;
    match task.origin {
        Origin::Advisory => {
            let (_, advised) = catalogue.find(&task.subject).ok_or(missing)?;
            let highest = advised.details.scores.iter().map(|score| score.base).max();
            task.severity = match advised.exploited.is_empty() {
                true => highest.map_or(Severity::High, |base| {
                    severity_named(crate::routes::advisories::severity(base))
                }),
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
            let key = crate::query::device_filter::remedy(&task.subject)?;
            let filter = remedy_filter(task);
            let found = api.search(asked, move |found| {
                let actions = found.index.select(&filter).actions();
                let named = actions.into_iter().filter(|(remedy, _)| remedy.is_named(&key));
                named
                    .max_by_key(|(_, action)| action.tally.max_score)
                    .map(|(remedy, action)| (remedy.clone(), action.tally.max_score))
            });
            let (remedy, score) = found.await?.ok_or(missing)?;
            (task.subject, task.severity) = (remedy.key(), severity_named(level(score)));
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
                task.sites.clone_from(&finding.sites);
            }
            // Its title may name other sites.
            let is_whole = finding.sites.iter().all(|site| task.sites.contains(site));
            Ok(format!("Respond: {}", if is_whole { title } else { finding.rule }))
        }
    }
}

/// Create a work item
///
/// Its units are the equipment that needs the work, including what appears later. Returns 409 before apply version 3.
#[utoipa::path(post, path = "/work-items", tag = "work", operation_id = "create_work",
    request_body = NewWorkItem,
    responses((status = 201, body = WorkView)))]
pub(super) async fn create(api: Api, asked: Asked, Body(new): Body<NewWorkItem>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let selected = selection::units(&api, &asked, &new.devices, new.filter.as_deref()).await?;
    let subjects = [
        (
            Origin::Remedy,
            selected
                .as_deref()
                .map(|units| selection::subject(units, new.title.as_deref()))
                .transpose()?,
        ),
        (Origin::Advisory, new.advisory),
        (Origin::Recall, new.recall),
        (Origin::Remedy, new.remedy),
        (Origin::Finding, new.finding),
    ];
    let subjects: Vec<_> = subjects
        .into_iter()
        .filter_map(|(origin, subject)| Some((origin, subject?.trim().to_owned())))
        .collect();
    let Ok([(origin, subject)]) = <[_; 1]>::try_from(subjects) else {
        return Err(Problem::new(
            &kinds::INVALID_BODY,
            "Exactly one of 'advisory', 'recall', 'remedy', 'finding', 'devices' and 'filter' is required.",
        ));
    };
    let mut sites: Vec<SiteId> =
        new.sites.iter().map(|name| api.site_named(&asked, name)).collect::<Result<_, _>>()?;
    if sites.is_empty() {
        sites = asked.principal.sites.clone().unwrap_or_default();
    }
    sites.sort();
    sites.dedup();
    let fixed_version = label("/fixed_version", new.fixed_version.as_deref())?;
    if !fixed_version.is_empty()
        && (origin != Origin::Recall
            || !fixed_version
                .trim_start_matches(['v', 'V'])
                .starts_with(|c: char| c.is_ascii_digit()))
    {
        return Err(Problem::field(
            "/fixed_version",
            "a fixed version is a number such as 2.5.0, and only a recall takes one",
        ));
    }
    let (mut task, now) = (
        Task { origin, subject, sites, severity: Severity::Low, fixed_version },
        api.view(&asked).at(),
    );
    let (owner, ticket, ticket_url) =
        (new.owner.map(Some), new.ticket.map(Some), new.ticket_url.map(Some));
    let mut edit = WorkUpdate {
        title: new.title,
        owner,
        due: new.due,
        ticket,
        ticket_url,
        note: new.note,
        ..WorkUpdate::default()
    }
    .read(now)?;
    let title = match selected {
        Some(_) => {
            task.severity = Severity::Medium;
            String::new()
        }
        None => describe(&api, &asked, &mut task).await?,
    };
    edit.title.get_or_insert_with(|| {
        title.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(128).collect()
    });
    edit.due.get_or_insert(now.plus(allowance(origin, task.severity)));
    let units = match selected {
        Some(units) => within_sites(units, &task),
        None => api.units_of(&asked.principal, &task).await?,
    };
    if units.len() > UNITS_MAX {
        return Err(refusal(format!(
            "{} units need this work, and one item takes {UNITS_MAX}.",
            units.len()
        ))
        .hint("Create an item for each site.")
        .into());
    } else if units.is_empty() && origin != Origin::Finding {
        let hint = "Devices without a known model or version cannot be matched; see `wardmesh exposures list`.";
        return Err(refusal(format!(
            "No known equipment at these sites needs work for {}.",
            task.subject
        ))
        .hint(hint)
        .into());
    }
    let (receipt, index) = api
        .decide(&asked, String::new(), Intent::CreateWork(Box::new(NewWork { task, units, edit })))
        .await?;
    let Receipt::Updated { revision: number } = receipt else {
        return Err(refused(receipt).into());
    };
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, (StatusCode::CREATED, Json(find(&api, &asked, number)?)).into_response()))
}

/// Update or close a work item, or mark its units
#[utoipa::path(patch, path = "/work-items/{id}", tag = "work", operation_id = "update_work",
    params(("id" = String, Path, description = "Number of the work item.")),
    request_body = WorkUpdate,
    responses((status = 200, body = WorkView)))]
pub(super) async fn update(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(update): Body<WorkUpdate>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let number = number(&id)?;
    let change = {
        let view = api.view(&asked);
        let (edit, item) = (
            update.read(view.at())?,
            view.work_item(number).ok_or_else(|| Problem::no_such("work item", number))?,
        );
        let is_ticked = |id| edit.units.contains(&(id, true));
        let open = item
            .units
            .iter()
            .filter(|unit| unit.progress == Progress::Open && !is_ticked(unit.device))
            .count()
            + item.untracked as usize;
        if edit == Edit::default() {
            return Err(Problem::new(&kinds::INVALID_BODY, "The request changes nothing."));
        } else if matches!(item, Cow::Owned(_))
            && edit != (Edit { units: edit.units.clone(), ..Edit::default() })
        {
            return Err(Problem::new(
                &kinds::FORBIDDEN,
                "This item covers further sites, so you can only mark your own units.",
            ));
        } else if let Some((id, _)) = edit.units.iter().find(|(id, _)| item.unit(*id).is_none()) {
            return Err(Problem::no_such("unit of this work item", id));
        } else if edit.closes == Some(true) && open > 0 && edit.note.is_none() {
            return Err(refusal(format!(
                "Units still open: {open}. Add a note that says why the item is closed."
            ))
            .into());
        }
        WorkChange { number, sites: item.task.sites.clone(), edit }
    };
    let (receipt, index) =
        api.decide(&asked, String::new(), Intent::ChangeWork(Box::new(change))).await?;
    decided(receipt, "work item", number)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    Ok(applied_at(index, Json(find(&api, &asked, number)?).into_response()))
}
