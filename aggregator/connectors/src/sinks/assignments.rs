//! Mail to the people who own a work item or a finding.
//!
//! One message goes to all who may open its subject, so it holds only what each of them may read.

use serde_json::json;
use wardmesh_common::id::{FindingId, SiteId};
use wardmesh_detection::{findings, guides};
use wardmesh_domain::documents::Person;
use wardmesh_domain::state::audit::AuditEntry;
use wardmesh_domain::state::detection::changes::{Change, Changed};
use wardmesh_domain::state::detection::notices::{Notice, Occasion};
use wardmesh_domain::state::detection::work::{Origin, WorkItem};
use wardmesh_domain::state::{State, Stored};

use super::feed::Reader;
use super::message::{Kind, Message};

/// The message about a change that assigned something, or made it overdue; `None` if nobody is to be told.
pub(super) fn message(reader: &Reader, state: &State, change: &Change) -> Option<Message> {
    let message = match &change.subject {
        _ if change.tenant != reader.tenant => None,
        Changed::Notice(notice) => of_work(reader, state, change, notice),
        Changed::Audit(number) => of_finding(reader, state, change, state.audit_entry(*number)?),
        Changed::Finding(_) | Changed::Exposure(_) => None,
    };
    message.filter(|message| !message.to.is_empty())
}

fn of_work(reader: &Reader, state: &State, change: &Change, notice: &Notice) -> Option<Message> {
    let fact =
        |name: &str| notice.facts.iter().find(|(own, _)| own == name).map(|(_, value)| value);
    let news = match notice.occasion {
        Occasion::WorkOverdue => "is overdue",
        Occasion::WorkCreated => "is assigned to you",
        Occasion::WorkUpdated
            if fact("change")?.split(", ").any(|part| part.starts_with("owner=")) =>
        {
            "is assigned to you"
        }
        _ => return None,
    };
    let number: u64 = fact("work")?.parse().ok()?;
    let item =
        WorkItem::all(state).find(|item| item.tenant == change.tenant && item.number == number)?;
    let sites = &item.task.sites;
    let has_unit = |person: &Person| {
        item.units
            .iter()
            .filter_map(|unit| unit.site.as_ref())
            .any(|site| person.sees(site) && reader.sees(site))
    };
    let people = owners(state, change, fact("owner")?, |person| {
        sees_whole(reader, person, sites) || has_unit(person)
    });
    // The title of a response may name other sites.
    let is_readable = item.task.origin != Origin::Finding
        || people.iter().all(|person| sees_whole(reader, person, sites));
    let title = if is_readable { &item.title } else { "Respond to a finding" };
    Some(Message {
        id: format!("assigned-{}", notice.id),
        severity: notice.severity,
        title: format!("Work {number} {news}: {title}"),
        facts: json!({"owner": fact("owner"), "due": fact("due")}),
        link: format!("{}/console{}", reader.link_url, notice.path),
        to: people.into_iter().map(|person| person.address).collect(),
        ..Message::of_change(Kind::Notice(notice.occasion), change)
    })
}

fn of_finding(
    reader: &Reader,
    state: &State,
    change: &Change,
    entry: &AuditEntry,
) -> Option<Message> {
    let (_, assignee) = entry.detail.split_once("assignee=").filter(|_| entry.what == "finding")?;
    let finding = state.finding(&change.tenant, entry.about.parse::<FindingId>().ok()?)?;
    if finding.assignee != assignee || entry.by == assignee {
        return None;
    }
    let sites = &finding.sites;
    let has_part = |person: &Person| {
        let own: Vec<_> =
            sites.iter().filter(|site| person.sees(site) && reader.sees(site)).cloned().collect();
        !own.is_empty() && state.finding_within(finding, &own).is_some()
    };
    let people = owners(state, change, assignee, |person| {
        sees_whole(reader, person, sites) || has_part(person)
    });
    let title = match people.iter().all(|person| sees_whole(reader, person, sites)) {
        true => findings::display_title(state, (finding, true), |id| {
            findings::device_within(state, &change.tenant, id, None)
        }),
        false => guides::of(&finding.rule).map_or_else(|| finding.rule.clone(), |guide| guide.what),
    };
    Some(Message {
        id: format!("assigned-{}", finding.id),
        severity: finding.severity,
        title: format!("A finding is assigned to you: {title}"),
        facts: json!({"owner": assignee}),
        link: format!("{}/console/findings/{}", reader.link_url, finding.id),
        to: people.into_iter().map(|person| person.address).collect(),
        ..Message::of_change(Kind::Notice(Occasion::WorkUpdated), change)
    })
}

fn owners(
    state: &State,
    change: &Change,
    owner: &str,
    may_open: impl Fn(&Person) -> bool,
) -> Vec<Person> {
    let named = Person::named(state, &change.tenant, owner).map(|stored| stored.value);
    named.filter(|person| !person.address.is_empty() && may_open(person)).collect()
}

/// Whether both the sink and the person have access to all of some sites.
fn sees_whole(reader: &Reader, person: &Person, sites: &[SiteId]) -> bool {
    let is_within_sink = reader.filter.sites.is_none()
        || !sites.is_empty() && sites.iter().all(|site| reader.sees(site));
    is_within_sink && person.sees_all_of(sites)
}
