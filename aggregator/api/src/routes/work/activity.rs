//! `/activity`: who changed what, for every role.

use std::collections::BTreeSet;

use wardmesh_model::work::activity::ActivityView;

use crate::http::page::take;
use crate::query::format::given;
use crate::query::work::activity::{self, Activity};
use crate::routes::prelude::*;

/// Audit entries that one page looks at.
const LOOKS_MAX: usize = 10_000;

operations! {
    GET "/api/v1/activity" => list_activity: SEE, Sites, Page, Seconds, List, Bearer;
}

/// List changes to findings, devices, work and policies
///
/// Newest first, within the caller's sites, as far back as the audit log reaches.
#[describe(tag = "work",
    params(("since" = Option<String>, Query, description = "Start of the period: a date, a time, or a span such as `-12h`."),
        ("until" = Option<String>, Query, description = "End of the period (exclusive)."),
        ("by" = Option<Vec<String>>, Query, description = "Filter by author."),
        ("subject" = Option<String>, Query, description = "Only changes of this finding or device."),
        ("site" = Option<Vec<String>>, Query, description = "Only changes that concern this site."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<ActivityView>)))]
async fn list_activity(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    api.read_pinned(asked, move |view, asked| {
        let parameters = asked.parameters();
        let (since, until) = match &paging.cursor {
            Some(cursor) => (cursor.since, cursor.until),
            None => (parameters.time("since", view.at())?, parameters.time("until", view.at())?),
        };
        let (authors, sites) =
            (Vec::from_iter(parameters.all("by")), parameters.all_read::<SiteId>("site")?);
        let before = paging.after(|key| Some(u64::from_be_bytes(key.try_into().ok()?)))?;
        let entries = view.audit_entries(before).take_while(|entry| Some(entry.at) >= since);
        let entries = entries.filter(|entry| until.is_none_or(|until| entry.at < until));
        let entries =
            entries.filter(|entry| authors.is_empty() || authors.contains(&entry.by.as_str()));
        let subject = parameters.one("subject")?;
        let entries = entries.filter(|entry| subject.is_none_or(|id| entry.about == id));
        let is_here = |one: &Activity| {
            sites.is_empty()
                || one.sites.is_empty()
                || one.sites.iter().any(|site| sites.contains(site))
        };
        let undoable: BTreeSet<_> =
            view.undoables().filter(|one| one.kept.is_none()).map(|one| one.number).collect();
        let taken = take(
            entries
                .map(|entry| (entry, activity::of(view, &asked.principal, entry).filter(is_here))),
            (paging.limit, LOOKS_MAX),
            |(entry, _)| entry.place.to_be_bytes().to_vec(),
            |(_, activity)| activity.is_some(),
            |(entry, activity)| {
                let Activity { action, subject, title, detail, note, sites } = activity.as_ref()?;
                Some(ActivityView {
                    at: time(entry.at),
                    by: entry.by.clone(),
                    person: view.person(&entry.by).map(|person| person.name),
                    action: action.clone(),
                    title: title.clone(),
                    kind: subject.as_ref().map(|(kind, _)| *kind),
                    subject: subject.as_ref().map(|(_, id)| id.clone()),
                    detail: given(detail),
                    note: given(note),
                    sites: sites.to_vec(),
                    change: view
                        .provenance(entry)
                        .map(|one| one.change)
                        .filter(|number| undoable.contains(number)),
                })
            },
        );
        let items = taken.items.into_iter().flatten().collect();
        Ok(fresh.list(asked, items, paging.page(taken.last, since, until), fresh.meta(view)))
    })
    .await
}
