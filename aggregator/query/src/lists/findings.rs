//! The list of findings.

use std::borrow::Cow;
use std::collections::BTreeSet;

use wardmesh_common::id::{DeviceId, FindingId, MintedId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_detection::findings::{began, has_parts};
use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_domain::state::detection::findings::{Finding, Status};
use wardmesh_domain::state::detection::handling::Handling;
use wardmesh_domain::state::detection::views::Listing;
use wardmesh_model::detection::findings::HostPart;

use super::{ListQuery, Listed, Want};
use crate::inventory::device_search::Search;
use crate::lists::language::{Cell, Row, Schema, Source, Subject as Searched, Term, Type};
use crate::parameters::Parameters;
use crate::requester::Requester;
use crate::view::{Pinned, View};
use crate::work::tickets::Subject;
use crate::{Error, QueryApi};

pub(super) static SCHEMA: Schema = Schema {
    name: "findings",
    fields: FIELDS,
    filter: "status:pending",
    sort: "-severity",
    columns: "title,severity,status,assignee,seen",
};

pub(super) const SEVERITIES: &[&str] = &["informational", "low", "medium", "high", "critical"];

crate::fields! { for<'a> |row: &'a Shown<'a>|
    "id" "Finding ID" Text => row.finding.id.to_string();
    "title" "Finding" Text => row.view.display_title(row.finding);
    "rule" "Rule" Rule => &row.finding.rule;
    "severity" "Severity" Level(SEVERITIES) => row.finding.severity.as_str();
    "status" "Status" Choice(&["pending", "open", "ack", "in_progress", "suppressed", "resolved"]) => row.status();
    "verdict" "Verdict" Choice(&["true_positive", "benign", "false_positive"]) => row.handling().and_then(|one| Some(one.verdict?.as_str()));
    "assignee" "Assignee" Text => owner(row.view, &row.finding.assignee);
    "site" "Site" Site => Cell::from_iter(row.finding.sites.iter().map(SiteId::as_str));
    "ticket" "Ticket" Text => Cell::from_iter(row.view.tickets(Subject::Finding(row.finding.id)).into_iter().filter_map(|one| one.number));
    "count" "Times seen" Number => row.finding.count;
    "technique" "ATT&CK technique" Host => Cell::from_iter(row.view.finding_facts(row.finding).techniques);
    "ip" "Address" Address => Cell::from_iter(row.addresses());
    "port" "Port" Number => Cell::from_iter(row.view.finding_traffic(row.finding).ports);
    "began" "Began" Time => began(row.finding);
    "raised" "Raised" Time => row.finding.raised_at;
    "seen" "Last seen" Time => row.finding.last_seen;
    "active" "Raised or last seen" Time => row.finding.last_seen.max(row.finding.raised_at);
    "acknowledged" "Acknowledged" Time => row.handling().map(|one| one.acknowledged_at);
    "resolved" "Resolved" Time => row.handling().and_then(|one| one.resolved_at);
    "minutes_to_acknowledge" "Minutes to acknowledge" Number => row.handling().map(|one| row.minutes_until(one.acknowledged_at));
    "minutes_to_resolve" "Minutes to resolve" Number => row.handling().and_then(|one| Some(row.minutes_until(one.resolved_at?)));
    "device" "Device" Device => distinct(row.members(Role::Affected).chain(row.members(Role::Reached)));
    "acting" "Acting" Device => distinct(row.ends(HostPart::Acting));
    "reached" "Reached" Device => distinct(row.ends(HostPart::Reached).chain(row.members(Role::Reached)));
}

struct Shown<'a> {
    view: &'a Pinned<'a>,
    finding: &'a Finding,
}

/// A person's or team's name, which the stored text matches too.
pub(super) fn owner<'a>(view: &View<'_>, stored: &'a str) -> Cell<'a> {
    view.owner_name(stored).map_or_else(|| stored.into(), |name| Cell::from(name).also([stored]))
}

pub(super) const fn is_pending(status: Status) -> bool {
    matches!(status, Status::Open | Status::Ack | Status::InProgress)
}

fn distinct<'a>(devices: impl Iterator<Item = DeviceId>) -> Cell<'a> {
    let all: BTreeSet<_> = crate::inserted(devices);
    Cell::from_iter(all)
}

impl Shown<'_> {
    fn status(&self) -> Cell<'_> {
        let status = self.view.status_of(self.finding);
        Cell::from(status.as_str()).also(is_pending(status).then_some("pending"))
    }

    /// The addresses that its hosts used. A host for which it has none counts with all of its own.
    fn addresses(&self) -> BTreeSet<String> {
        let traffic = self.view.finding_traffic(self.finding);
        let ends =
            || [traffic.source, traffic.peer].into_iter().flatten().filter(|end| end.ip.is_some());
        let is_end = |id: &DeviceId| ends().any(|end| end.device == Some(*id));
        let others = self.finding.devices.iter().filter(|id| !is_end(id));
        let devices = others.filter_map(|id| self.view.device(*id));
        let held = devices.flat_map(|device| Vec::from_iter(device.ips.iter().map(|one| one.ip)));
        let reached = self.view.finding_facts(self.finding).medical_reached;
        let used = ends().filter_map(|end| end.ip).chain(held).map(|ip| ip.to_string());
        crate::inserted(used.chain(reached.into_iter().filter_map(|host| host.ip)))
    }

    fn handling(&self) -> Option<&Handling> {
        self.view.handling(self.finding)
    }

    fn minutes_until(&self, at: Timestamp) -> u64 {
        at.since(self.finding.raised_at).as_secs() / 60
    }

    fn members(&self, role: Role) -> impl Iterator<Item = DeviceId> {
        self.view.members_of(self.finding, role).into_keys()
    }

    fn ends(&self, wanted: HostPart) -> impl Iterator<Item = DeviceId> {
        self.view
            .ends_of(self.finding)
            .into_iter()
            .filter(move |(_, part)| *part == wanted)
            .map(|(id, _)| id)
    }
}

/// A test that reads no cell.
enum Shortcut {
    /// The cell would name each of a finding's devices. A released parameter also finds a device that has left the inventory.
    Devices { ids: Vec<DeviceId>, is_literal: bool },
    /// The released `assignee` compares the stored text, and not the person's name. An empty text is nobody.
    StoredAssignees(Vec<String>),
    /// The released `q` tries no other notation of an address.
    Text(String),
}

impl Shortcut {
    fn of(term: &Term) -> Option<Self> {
        let is_literal = term.is_literal;
        match &term.subject {
            Searched::Word(text) if is_literal => Some(Self::Text(text.clone())),
            _ if is_literal && term.name() == "assignee" => {
                Some(Self::StoredAssignees(term.named(Type::Text).map(str::to_owned).collect()))
            }
            _ if term.name() == "device" => {
                let ids: Vec<_> = term.named(Type::Device).flat_map(str::parse).collect();
                (ids.len() == term.tests.len()).then_some(Self::Devices { ids, is_literal })
            }
            _ => None,
        }
    }

    fn matches(&self, row: &Shown<'_>) -> bool {
        let Shown { view, finding } = row;
        match self {
            Self::Devices { ids, is_literal } => ids.iter().any(|id| {
                view.involvement(finding, *id).is_some()
                    && (*is_literal || view.device(*id).is_some())
            }),
            Self::StoredAssignees(names) => {
                names.iter().any(|name| name.eq_ignore_ascii_case(&finding.assignee))
            }
            Self::Text(text) => view.searchable(finding).contains(text),
        }
    }
}

impl Row for Shown<'_> {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    fn shortcut(term: &Term) -> Option<impl Fn(&Self) -> bool> {
        Shortcut::of(term).map(|shortcut| move |row: &Self| shortcut.matches(row))
    }

    /// The newest first.
    fn key(&self) -> u128 {
        !self.finding.id.0.0
    }

    fn text(&self) -> String {
        self.lower_text().into_owned()
    }

    fn lower_text(&self) -> Cow<'_, str> {
        self.view.searchable(self.finding)
    }
}

/// Keeps the findings that pass all terms, none of which is about a related device's field.
pub(super) fn passing<'f>(
    view: &Pinned<'_>,
    mut findings: Vec<Cow<'f, Finding>>,
    terms: &[Term],
) -> Vec<Cow<'f, Finding>> {
    let table = Vec::from_iter(findings.iter().map(|finding| Shown { view, finding }));
    let mut rows = Vec::from_iter(0..table.len() as u32);
    Source { table: &table, devices: None }.narrow(&mut rows, terms);
    let mut kept = rows.into_iter().peekable();
    let mut numbers = 0..;
    findings.retain(|_| numbers.next().is_some_and(|row| kept.next_if_eq(&row).is_some()));
    findings
}

pub(super) fn list(
    query: &ListQuery,
    view: &Pinned<'_>,
    devices: Option<&Search<'_>>,
) -> Result<Listed, Error> {
    let mut all = Vec::new();
    let mut parts = Vec::new();
    for finding in view.findings().rev() {
        match finding {
            Cow::Borrowed(finding) => all.push(Shown { view, finding }),
            Cow::Owned(part) => parts.push(part),
        }
    }
    all.extend(parts.iter().map(|finding| Shown { view, finding }));
    let fold = |rows: &mut Vec<u32>| {
        if query.is_nested && query.group.is_empty() {
            let finding = |row: &u32| all[*row as usize].finding;
            let wholes = rows.iter().map(finding).filter(|one| has_parts(one));
            let wholes: BTreeSet<_> = crate::inserted(wholes.map(|whole| whole.id));
            rows.retain(|row| {
                wholes.is_empty() || !view.is_nested(finding(row), |id| wholes.contains(&id))
            });
        }
    };
    query.answer(Source { table: &all, devices }, Vec::from_iter(0..all.len() as u32), &fold)
}

impl QueryApi {
    /// The findings that pass the parameter `filter`, if it is given.
    pub async fn filtered_findings(
        &self,
        requester: &Requester,
        parameters: &Parameters<'_>,
    ) -> Result<Option<BTreeSet<FindingId>>, Error> {
        if parameters.all("filter").next().is_none() {
            return Ok(None);
        }
        let pairs = Vec::from_iter(
            parameters.0.iter().filter(|(name, _)| name == "filter" || name == "tz").cloned(),
        );
        let want = Want::Keys { known: Vec::new(), limit: 0 };
        let now = self.view(requester).at();
        let query = ListQuery::read(
            &self.view(requester),
            Listing::Findings,
            &Parameters(&pairs),
            now,
            want,
        )?;
        Ok(Some(
            self.list(requester, query)
                .await?
                .keys
                .into_iter()
                .map(|key| FindingId(MintedId(!key)))
                .collect(),
        ))
    }
}
