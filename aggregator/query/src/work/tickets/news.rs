//! The changes of a work item or a finding that its ticket has not heard of.

use wardmesh_common::id::FindingId;
use wardmesh_domain::documents::TicketContent;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::work::{Origin, Progress, WorkItem};
use wardmesh_inventory::keys::key_of;

use super::Subject;
use crate::view::View;
use crate::work::items::progress::allowance;

/// The finding that a work item was made for.
pub(super) fn finding_of(item: &WorkItem) -> Option<FindingId> {
    item.task.subject.parse().ok().filter(|_| item.task.origin == Origin::Finding)
}

fn of_finding(view: &View<'_>, id: FindingId) -> Option<TicketContent> {
    let finding = view.finding_outline(id)?;
    let due = finding.raised_at.plus(allowance(Origin::Finding, finding.severity));
    let steps = view.grave_parts(id).into_iter();
    let members = steps.map(|(id, severity)| key_of(&format!("{id} {}", severity.as_str())) as u64);
    Some(TicketContent::new(finding.severity, due, members))
}

impl Subject {
    /// The finding whose ticket a work item takes over.
    pub(crate) fn finding_of(item: &WorkItem) -> Option<Self> {
        finding_of(item).map(Self::Finding)
    }

    /// The current content for its ticket.
    pub(crate) fn content(self, view: &View<'_>) -> Option<TicketContent> {
        let item = match self {
            Self::Finding(id) => return of_finding(view, id),
            Self::Work(number) => view.work_item(number)?,
        };
        let finding = finding_of(&item).and_then(|id| of_finding(view, id));
        let severity = finding.as_ref().map_or(Severity::Informational, |one| one.severity);
        let open = item.units.iter().filter(|unit| unit.progress == Progress::Open);
        let units = open.map(|unit| key_of(&unit.device.to_string()) as u64);
        let members = units.chain(finding.into_iter().flat_map(|one| one.members));
        Some(TicketContent::new(severity.max(item.task.severity), item.due, members))
    }
}

/// The difference between a ticket's last sent content and the current one.
pub(crate) struct News {
    /// The content to record once the comment is sent.
    pub(crate) content: TicketContent,
    pub(crate) is_graver: bool,
    /// The units and steps that have joined.
    pub(crate) joined: usize,
    /// The changes in words; empty without any.
    pub(crate) text: String,
}

impl News {
    pub(crate) fn between(told: &TicketContent, now: &TicketContent) -> Self {
        let joined =
            now.members.iter().filter(|one| told.members.binary_search(one).is_err()).count();
        let changes = [
            (joined > 0).then(|| format!("New devices or steps: {joined}.")),
            (now.severity != told.severity)
                .then(|| format!("The severity is now {}.", now.severity.as_str())),
            (now.due != told.due)
                .then(|| format!("It is now due on {:.10}.", now.due.to_rfc3339_millis())),
        ];
        let members = told.members.iter().chain(&now.members).copied();
        Self {
            content: TicketContent::new(now.severity, now.due, members),
            is_graver: now.severity > told.severity,
            joined,
            text: Vec::from_iter(changes.into_iter().flatten()).join(" "),
        }
    }
}
