//! Audit entries about devices, findings, work and policies, as titles that any role may read within its sites.

use std::borrow::Cow;

use wardmesh_common::id::SiteId;
use wardmesh_domain::state::audit::AuditEntry;
use wardmesh_domain::state::detection::findings::Status;
use wardmesh_domain::state::detection::triaged::Triaged;
use wardmesh_domain::state::detection::work::WorkItem;
use wardmesh_domain::state::inventory::cmms::ListChange;
use wardmesh_inventory::cmms::import::split_list_name;
use wardmesh_inventory::summary::display_name;
use wardmesh_model::work::activity::ActivityKind;

use crate::access::principal::Principal;
use crate::view::Pinned;

/// The actions that are listed, in words. Those of access control and of the cluster stay in the audit log.
#[rustfmt::skip]
const ACTIONS: [(&str, &str); 27] = [
    ("finding", "Updated"), ("expect", "Marked as expected"), ("withdraw-expectation", "Ended an exception"),
    ("suppress", "Added an exception"), ("lift", "Ended an exception"), ("authorise-host", "Authorised a host"),
    ("revoke-host", "Ended a host's authorisation"), ("learning-period", "Set the learning period"), ("hunt", "Hunted"),
    ("label", "Labelled"), ("annotate", "Annotated"), ("merge", "Merged"), ("split", "Split"), ("undo", "Undid a change"),
    ("exposure", "Decided on an exposure"), ("work", "Changed work"), ("policy", "Changed a policy"),
    ("approve", "Approved"), ("remove", "Ended an approval"), ("import", "Imported"), ("sbom", "Changed an SBOM"),
    ("risk", "Changed the risk score"), ("networks", "Changed networks"), ("contacts", "Changed contacts"),
    ("site", "Named a site"), ("retire-site", "Retired a site"), ("reopen-site", "Reopened a site"),
];

/// What one entry says.
pub struct Activity {
    pub action: String,
    /// `finding`, `device` or `work`, and its ID.
    pub subject: Option<(ActivityKind, String)>,
    pub title: String,
    pub detail: String,
    pub note: String,
    /// Empty for all.
    pub sites: Vec<SiteId>,
}

/// `None` for an entry that is not listed, or is about something that the caller may not see.
pub fn of(view: &Pinned<'_>, caller: &Principal, entry: &AuditEntry) -> Option<Activity> {
    let (_, action) =
        ACTIONS.iter().find(|(what, _)| *what == entry.what && !entry.by.is_empty())?;
    // Feeds import thousands of records by themselves.
    if entry.what == "import" && entry.about != "equipment" {
        return None;
    }
    let plain = Activity {
        action: (*action).to_owned(),
        subject: None,
        title: entry.about.clone(),
        detail: entry.detail.clone(),
        note: entry.reason.clone(),
        sites: view.provenance(entry).map(|one| one.sites.clone()).unwrap_or_default(),
    };
    // An ID has its kind as a prefix.
    let named = if entry.about.starts_with("fnd_") {
        of_finding(view, entry, &plain)
    } else if entry.about.starts_with("dev_") {
        of_device(view, entry, &plain)
    } else if entry.what == "work" {
        of_work(view, entry, &plain)
    } else {
        None
    };
    let plain = if entry.what == "import" { of_import(plain) } else { plain };
    let is_removed = |text: &str| text.starts_with("fnd_") || text.starts_with("dev_");
    named.or_else(|| {
        let title = match entry.what.as_str() {
            _ if is_removed(&plain.title) => "A record that no longer exists".to_owned(),
            "undo" => return of_undo(view, entry, plain),
            _ => plain.title.clone(),
        };
        caller.sees_all_of(&plain.sites).then_some(Activity { title, ..plain })
    })
}

fn of_import(plain: Activity) -> Activity {
    let Some((list, counts)) = ListChange::read_audit_detail(&plain.detail) else { return plain };
    let (site, name) = split_list_name(list);
    let name = name.map(|name| format!(" {name}")).unwrap_or_default();
    let site = site.map(|site| format!(" at {site}")).unwrap_or_default();
    let title = format!("Equipment list{name}{site}");
    Activity { title, detail: counts.to_owned(), ..plain }
}

/// The reason of an undo is the summary of the change.
fn of_undo(view: &Pinned<'_>, entry: &AuditEntry, plain: Activity) -> Option<Activity> {
    let is_visible = view.undoables().any(|change| change.number.to_string() == entry.about);
    is_visible.then(|| Activity { title: plain.note.clone(), note: String::new(), ..plain })
}

/// A finding's notes may name any of its sites, so the caller needs all of them.
fn of_finding(view: &Pinned<'_>, entry: &AuditEntry, plain: &Activity) -> Option<Activity> {
    let id = entry.about.parse().ok().filter(|id| view.owns_finding(*id))?;
    let (finding, _) = view.finding(id)?;
    let Triaged { status, verdict, assignee } = Triaged::read(&entry.detail);
    let assignment = assignee.map(|name| match name {
        "" => "Unassigned".to_owned(),
        name => format!("Assigned to {}", view.owner_name(name).as_deref().unwrap_or(name)),
    });
    let action = match status {
        _ if let Some(verdict) = verdict => {
            Some(format!("Judged as {}", verdict.as_str().replace('_', " ")))
        }
        Some(Status::Resolved) => Some("Resolved".to_owned()),
        Some(Status::Ack) => Some("Acknowledged".to_owned()),
        Some(Status::Open) => Some("Reopened".to_owned()),
        Some(Status::Suppressed) => Some("Suppressed".to_owned()),
        Some(Status::InProgress) => Some("Set in progress".to_owned()),
        None if entry.what != "finding" => Some(plain.action.clone()),
        None => None,
    };
    let mut parts = action.into_iter().chain(assignment);
    Some(Activity {
        action: parts.next().unwrap_or_else(|| "Added a note".to_owned()),
        subject: Some((ActivityKind::Finding, entry.about.clone())),
        title: view.display_title(&finding),
        detail: parts.next().unwrap_or_default(),
        note: plain.note.clone(),
        sites: finding.sites.clone(),
    })
}

fn of_device(view: &Pinned<'_>, entry: &AuditEntry, plain: &Activity) -> Option<Activity> {
    let device = view.device(entry.about.parse().ok()?)?;
    // The parts of a merge may be at other sites.
    let detail = if matches!(&*entry.what, "merge" | "split") {
        String::new()
    } else {
        plain.detail.clone()
    };
    Some(Activity {
        action: plain.action.clone(),
        subject: Some((ActivityKind::Device, device.id.to_string())),
        title: display_name(&device),
        detail,
        note: plain.note.clone(),
        sites: device.sites.iter().map(|presence| presence.site.clone()).collect(),
    })
}

/// The entry of a new item has its subject and time in place of its number.
fn of_work(view: &Pinned<'_>, entry: &AuditEntry, plain: &Activity) -> Option<Activity> {
    let (item, action) = match entry.about.parse() {
        Ok(number) => (view.work_item(number)?, plain.action.as_str()),
        Err(_) => {
            let is_it = |item: &Cow<'_, WorkItem>| {
                item.created.0 == entry.at
                    && format!("{} {}", item.task.origin, item.task.subject)
                        .starts_with(&entry.about)
            };
            (view.work_items().find(is_it)?, "Created work")
        }
    };
    let note = item.notes.iter().find(|note| note.at == entry.at && note.by == entry.by);
    let is_whole = matches!(item, Cow::Borrowed(_));
    let changes = entry.detail.split(", ").filter(|_| is_whole).filter_map(|part| {
        match part.split_once('=') {
            Some(("owner", "")) => Some("no owner".to_owned()),
            Some(("owner", name)) => {
                Some(format!("owner {}", view.owner_name(name).as_deref().unwrap_or(name)))
            }
            Some((name @ ("due" | "ticket" | "units done" | "units reopened"), value)) => {
                Some(format!("{name} {value}"))
            }
            None if matches!(part, "closed" | "reopened") => Some(part.to_owned()),
            _ => None,
        }
    });
    Some(Activity {
        action: action.to_owned(),
        subject: Some((ActivityKind::Work, item.number.to_string())),
        title: item.title.clone(),
        detail: changes.collect::<Vec<_>>().join(", "),
        note: note.map(|note| note.text.clone()).unwrap_or_default(),
        sites: item.task.sites.clone(),
    })
}
