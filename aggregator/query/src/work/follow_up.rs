//! The leader's periodic work: following work items, sending reminders and digests, and delivering saved views.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::findings::Severity;
use wardmesh_domain::state::detection::notices::{Notice, Occasion};
use wardmesh_domain::state::detection::sinks::{Sink, Topic};
use wardmesh_domain::state::detection::views::SavedView;
use wardmesh_domain::state::detection::work::WorkItem;
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::inventory::cmms::List;

use super::saved_views::{Renderer, deliver};
use crate::access::principal::Principal;
use crate::format::time;
use crate::{Error, QueryApi};

const DAY: Duration = Duration::from_hours(24);

/// A closed item reopens for this long if an old version returns.
const WATCHED_AFTER_CLOSING: Duration = Duration::from_hours(90 * 24);

/// The warning before an acceptance expires.
const WARNING: Duration = Duration::from_hours(14 * 24);

/// Does everything that is due. What fails is logged, and tried again in the next round.
pub async fn run(api: &QueryApi, renderer: &dyn Renderer) {
    // By the time before an outage, an old import would count as recent and reopen finished work.
    api.backend.clock_settled().await;
    let (items, views, tenants) = {
        let state = api.backend.state();
        let items = WorkItem::all(&state).filter(|item| {
            item.closed_at.is_none_or(|at| state.at().since(at) < WATCHED_AFTER_CLOSING)
        });
        let views = SavedView::all(&state).filter(|view| view.settings.sink.is_some());
        let sinks = Sink::all(&state).filter(|sink| {
            sink.settings
                .filter
                .topics
                .iter()
                .any(|topic| matches!(topic, Topic::Work | Topic::Assignments))
        });
        (
            items.map(|item| (item.tenant.clone(), item.number)).collect::<Vec<_>>(),
            views.map(|view| (view.tenant.clone(), view.settings.name.clone())).collect::<Vec<_>>(),
            crate::inserted::<_, BTreeSet<_>>(sinks.map(|sink| sink.tenant.clone())),
        )
    };
    let log = |what: &str, result: Result<(), Error>| {
        if let Err(problem) = result {
            tracing::warn!(what, cause = problem.message(), "a follow-up failed and is repeated");
        }
    };
    let with_lists: BTreeSet<_> =
        crate::inserted(List::all(&api.backend.state()).map(|list| list.tenant.clone()));
    for tenant in with_lists {
        log("listed units", api.relocate_records(&tenant, None).await);
        log("listed firmware", api.correct_firmware(&tenant).await);
    }
    log("waiting scan results", api.join_waiting_results().await);
    let mut imports = BTreeMap::new();
    for (tenant, number) in items {
        let principal = Principal::system(tenant.clone());
        let latest_import = *imports
            .entry(tenant)
            .or_insert_with(|| api.view_of(&principal).latest_product_import());
        log("work item", track(api, &principal, number, latest_import).await);
    }
    for tenant in tenants {
        log("reminders", remind(api, &Principal::system(tenant)).await);
    }
    log("feed updates", api.review_feed_updates().await);
    log("digest of changes", crate::detection::change_digest::deliver(api).await);
    for (tenant, name) in views {
        log("saved view", deliver(api, renderer, tenant, &name).await);
    }
}

async fn track(
    api: &QueryApi,
    principal: &Principal,
    number: u64,
    latest_import: Option<Timestamp>,
) -> Result<(), Error> {
    let Some(item) = api.view_of(principal).work_item(number).map(std::borrow::Cow::into_owned)
    else {
        return Ok(());
    };
    match api.track(principal, item, latest_import).await? {
        Some(tracked) => api.record_decision(&principal.tenant, Intent::TrackWork(tracked)).await,
        None => Ok(()),
    }
}

async fn remind(api: &QueryApi, principal: &Principal) -> Result<(), Error> {
    let mut due = reminders(api, principal);
    due.retain(|((key, _), _)| !api.backend.state().has_reminded(&principal.tenant, key));
    due.truncate(200);
    if due.is_empty() {
        Ok(())
    } else {
        api.record_decision(&principal.tenant, Intent::Remind(due)).await
    }
}

/// Overdue work every week, and each acceptance before and at its expiry.
fn reminders(api: &QueryApi, principal: &Principal) -> Vec<((String, Timestamp), Notice)> {
    let view = api.view_of(principal);
    let (now, mut groups) = (view.at(), BTreeMap::<_, Vec<_>>::new());
    let overdue = view.work_items().filter(|item| item.is_overdue(now));
    let overdue = overdue.map(|item| {
        (
            (format!("work {} {}", item.number, item.due.as_millis()), now.plus(DAY * 7)),
            item.notice(Occasion::WorkOverdue, "overdue"),
        )
    });
    for one in view.acceptances() {
        if let Some(until) = one
            .treatment
            .treat
            .until
            .filter(|until| *until < now.plus(WARNING) && now.since(*until) < DAY * 7)
        {
            groups
                .entry((
                    &one.treatment.treat.advisory,
                    format!("{:.10}", time(until)),
                    until <= now,
                    one.sites.clone(),
                ))
                .or_default()
                .push(one);
        }
    }
    let expiring = groups.into_iter().map(|((advisory, day, is_over, sites), all)| {
        let names: Vec<_> = all.iter().take(8).map(|one| one.name.as_str()).collect();
        let more = if all.len() > names.len() {
            format!(" and {} more", all.len() - names.len())
        } else {
            String::new()
        };
        let (first, places) =
            (all[0].treatment, sites.iter().map(ToString::to_string).collect::<Vec<_>>().join(","));
        let facts = [
            ("advisory", advisory.clone()),
            ("due", day.clone()),
            ("owner", first.by.clone()),
            ("summary", format!("{}{more}: {}", names.join(", "), first.reason)),
        ];
        let id = format!("acceptance {advisory} {day} {places}");
        let notice = Notice {
            occasion: Occasion::AcceptanceExpiring,
            title: format!(
                "The accepted risk of {advisory} {} on {day}",
                if is_over { "expired" } else { "expires" }
            ),
            id: id.clone(),
            severity: Severity::Medium,
            sites,
            sink: None,
            path: "/work-items/acceptances".to_owned(),
            facts: facts.into_iter().map(|(name, value)| (name.to_owned(), value)).collect(),
        };
        ((format!("{id} {is_over}"), now.plus(WARNING + DAY)), notice)
    });
    overdue.chain(expiring).collect()
}
