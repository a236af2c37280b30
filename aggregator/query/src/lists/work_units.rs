//! The list of the units of all work items.

use std::collections::BTreeSet;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_domain::state::detection::views::Listing;
use wardmesh_domain::state::detection::work::{Progress, Unit, WorkItem};
use wardmesh_inventory::cmms::unseen::Unseen;
use wardmesh_model::work::items::WorkStatus;
use wardmesh_model::work::tickets::TicketState;

use super::findings::{SEVERITIES, owner};
use super::{ListQuery, Listed, Want};
use crate::inventory::device_search::Search;
use crate::lists::language::{Cell, Row, Schema, Source};
use crate::parameters::Parameters;
use crate::requester::Requester;
use crate::view::Pinned;
use crate::work::items::is_left_at;
use crate::work::tickets::Subject;
use crate::{Error, QueryApi};

pub(super) static SCHEMA: Schema = Schema {
    name: "work-units",
    fields: FIELDS,
    filter: "state:open",
    sort: "due,device",
    columns: "device,state,work,device.location,site,owner,due",
};

crate::fields! { for<'a> |row: &'a Shown<'a>|
    "id" "ID" Text => format!("{}~{}", row.item.number, row.unit.map(reference).unwrap_or_default());
    "device" "Device" Device => Cell::from_iter(row.devices()).and(row.unit.map(|unit| &unit.name));
    "work" "Work" Text => &row.item.title;
    "item" "Work number" Number => row.item.number;
    "status" "Work status" Choice(WorkStatus::WORDS) => Cell::from(row.status.as_str()).also((row.status == WorkStatus::Overdue).then_some("open"));
    "kind" "Kind of work" Keyword => row.item.task.origin.as_str();
    "state" "State" Choice(&["open", "deferred", "closed", "done", "fixed", "removed"]) => row.state();
    "severity" "Severity" Level(SEVERITIES) => row.item.task.severity.as_str();
    "site" "Site" Site => Cell::from_iter(row.sites().iter().map(SiteId::as_str));
    "owner" "Work owner" Text => row.owner.clone();
    "due" "Due" Deadline => row.item.due;
    "late" "Late" Flag => row.is_late();
    "ticket" "Ticket" Text => &row.item.ticket;
    "ticket_state" "Ticket state" Choice(TicketState::WORDS) => row.ticket_state.clone();
    "fixed_in" "Fixed in" Text => &row.item.task.fixed_version;
    "created" "Created" Time => row.item.created.0;
    "changed" "State changed" Time => row.unit.map(|unit| unit.at);
    "by" "Changed by" Text => row.unit.map(|unit| owner(row.view, &unit.by)).unwrap_or_default();
    "reason" "Reason" Text => row.unit.map(|unit| &unit.reason);
}

struct Shown<'a> {
    view: &'a Pinned<'a>,
    item: &'a WorkItem,
    status: WorkStatus,
    owner: &'a Cell<'a>,
    ticket_state: &'a Cell<'a>,
    /// `None` in the row of an item without units at the chosen site, such as the work for a sensor's finding.
    unit: Option<&'a Unit>,
}

fn reference(unit: &Unit) -> String {
    if unit.is_seen { unit.device.to_string() } else { Unseen::reference_to(unit.device) }
}

impl Shown<'_> {
    fn sites(&self) -> &[SiteId] {
        self.unit.map_or(&self.item.task.sites, |unit| unit.site.as_slice())
    }

    /// A unit that its closed item left open is nobody's work.
    fn state(&self) -> &'static str {
        match self.unit.map_or(Progress::Open, |unit| unit.progress) {
            Progress::Open if self.item.closed_at.is_some() => "closed",
            other => other.as_str(),
        }
    }

    fn is_late(&self) -> bool {
        let finished = self.unit.filter(|unit| unit.progress != Progress::Open);
        let ended = finished.map(|unit| unit.at).or(self.item.closed_at);
        ended.unwrap_or_else(|| self.view.at()) > self.item.due
    }
}

impl Row for Shown<'_> {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    fn text(&self) -> String {
        let name = self.unit.map_or("", |unit| &unit.name);
        [&*self.item.title, &self.item.task.subject, &self.item.ticket, name].join("\n")
    }

    fn devices(&self) -> Vec<DeviceId> {
        Vec::from_iter(self.unit.map(|unit| self.view.whole_of(unit.device)))
    }
}

pub(super) fn list(
    query: &ListQuery,
    view: &Pinned<'_>,
    devices: Option<&Search<'_>>,
) -> Result<Listed, Error> {
    let items = Vec::from_iter(view.work_items());
    let owners = Vec::from_iter(items.iter().map(|item| owner(view, &item.owner)));
    let tickets = Vec::from_iter(items.iter().map(|item| {
        Cell::from_iter(
            view.tickets(Subject::Work(item.number)).iter().map(|one| one.state.as_str()),
        )
    }));
    let rows = items.iter().zip(&owners).zip(&tickets).flat_map(|((item, owner), ticket_state)| {
        let is_here = |unit: &Unit| query.site.is_none() || unit.site == query.site;
        let alone = (query.is_nested && !item.units.iter().any(is_here)).then_some(None);
        let status = match item.closed_at {
            Some(_) => WorkStatus::Closed,
            None if item.is_overdue(view.at()) && is_left_at(item, query.site.as_slice()) => {
                WorkStatus::Overdue
            }
            None => WorkStatus::Open,
        };
        item.units.iter().map(Some).chain(alone).map(move |unit| Shown {
            view,
            item,
            status,
            owner,
            ticket_state,
            unit,
        })
    });
    let all = Vec::from_iter(rows);
    let fold = |rows: &mut Vec<u32>| {
        if query.is_nested {
            rows.dedup_by_key(|row| all[*row as usize].item.number);
        }
    };
    query.answer(Source { table: &all, devices }, Vec::from_iter(0..all.len() as u32), &fold)
}

impl QueryApi {
    /// The numbers of the items of which a row passes the parameter `filter`; `None` without one.
    pub async fn work_passing(
        &self,
        requester: &Requester,
        parameters: &Parameters<'_>,
    ) -> Result<Option<BTreeSet<u64>>, Error> {
        if parameters.all("filter").next().is_none() {
            return Ok(None);
        }
        let has_one_site = parameters.all("site").count() == 1;
        let is_passed_on =
            |name: &str| matches!(name, "filter" | "tz") || name == "site" && has_one_site;
        let mut pairs =
            Vec::from_iter(parameters.0.iter().filter(|(name, _)| is_passed_on(name)).cloned());
        pairs.extend(
            [("nested", "true"), ("columns", "")]
                .map(|(name, value)| (name.to_owned(), value.to_owned())),
        );
        let query = {
            let view = self.view(requester);
            let limit = u32::MAX as usize;
            ListQuery::read(
                &view,
                Listing::WorkUnits,
                &Parameters(&pairs),
                view.at(),
                Want::Page { after: Vec::new(), limit },
            )?
        };
        let rows = self.list(requester, query).await?.rows;
        Ok(Some(rows.iter().filter_map(|row| row.id.split_once('~')?.0.parse().ok()).collect()))
    }
}
