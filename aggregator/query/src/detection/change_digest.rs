//! The daily digest, which mail and chat get instead of a message for each question, harmless change, or finding below their lowest severity.

use std::cmp::Reverse;
use std::time::Duration;

use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_common::wording::counted;
use wardmesh_domain::state::Stored;
use wardmesh_domain::state::detection::findings::{Finding, Severity};
use wardmesh_domain::state::detection::notices::{Notice, Occasion};
use wardmesh_domain::state::detection::sinks::{Format, Settings, Sink, Topic};
use wardmesh_domain::state::detection::steps::{CHANGE, CHANGE_DIGEST};
use wardmesh_domain::state::intents::Intent;
use wardmesh_store::rollups::{DAY, floor};

use crate::access::principal::Principal;
use crate::format::time;
use crate::{Error, QueryApi, aside};

/// Further changes are counted, and the link lists them.
const LINES_MAX: usize = 50;

/// A digest is not repeated for this long.
const REMEMBERED: Duration = Duration::from_hours(48);

fn wants_digest(Settings { format, filter, .. }: &Settings) -> bool {
    matches!(format, Format::Text | Format::Slack | Format::Teams)
        && filter.topics.contains(&Topic::Findings)
        && (filter.min_severity <= Severity::Medium || filter.topics.contains(&Topic::Digest))
}

/// Sends each sink the changes of the last whole UTC day, once.
pub(crate) async fn deliver(api: &QueryApi) -> Result<(), Error> {
    let (now, sinks) = {
        let state = api.backend.state();
        let sinks = Sink::all(&state).filter(|sink| wants_digest(&sink.settings));
        (state.at(), Vec::from_iter(sinks.map(|sink| (sink.tenant.clone(), sink.settings.clone()))))
    };
    let day = floor(now, DAY).minus(DAY);
    for (tenant, settings) in sinks {
        let key = format!("{CHANGE_DIGEST} {} {:.10}", settings.name, time(day));
        if api.backend.state().has_reminded(&tenant, &key) {
            continue;
        }
        let reading = (api.clone(), tenant.clone());
        let notice = aside(move || notice(&reading.0, reading.1, &settings, day)).await?;
        if let Some(notice) = notice {
            let due = vec![((key, now.plus(REMEMBERED)), notice)];
            api.record_decision(&tenant, Intent::Remind(due)).await?;
        }
    }
    Ok(())
}

/// `None` for a day without changes at the sink's sites.
fn notice(api: &QueryApi, tenant: TenantId, sink: &Settings, day: Timestamp) -> Option<Notice> {
    let reader = Principal { sites: sink.filter.sites.clone(), ..Principal::system(tenant) };
    let state = api.pinned(&reader);
    let is_change =
        |one: &Finding| one.severity == Severity::Low && one.detail.contains_key(CHANGE);
    let asks = |one: &Finding| state.is_question(one);
    let is_held_back = |one: &Finding| match one.severity < sink.filter.min_severity {
        true => one.severity >= Severity::Low && sink.filter.topics.contains(&Topic::Digest),
        false => is_change(one) || asks(one),
    };
    let changes = state.findings().filter(|one| {
        is_held_back(one)
            && [one.raised_at, one.changed_at].iter().any(|at| floor(*at, DAY) == day)
            && state.status_of(one).is_pending()
            && !(asks(one) && state.is_in_pending_incident(one))
    });
    let mut changes: Vec<_> = changes.collect();
    changes.sort_by_key(|one| Reverse((asks(one), one.severity)));
    let severity = changes.first()?.severity;
    let total = changes.len() as u64;
    let questions = changes.iter().filter(|one| asks(one)).count() as u64;
    let ask = "Did you or a colleague do this? If so, mark it as expected. If nobody did, treat it as an intrusion.";
    let (count, advice) = match changes.iter().all(|one| is_change(one)) {
        _ if questions == total => (counted(total, "question"), ask),
        _ if questions > 0 => {
            let rest = counted(total - questions, "lesser finding");
            (format!("{} and {rest}", counted(questions, "question")), ask)
        }
        true => (counted(total, "change") + " in the network", "None of them needs action."),
        false => (counted(total, "lesser finding"), "They were not sent on their own."),
    };
    let lines = changes.iter().take(LINES_MAX).enumerate();
    let lines = lines.map(|(at, one)| {
        let label = if asks(one) { "Question: " } else { "" };
        (format!("{CHANGE}.{at:02}"), format!("{label}{}", state.display_title(one)))
    });
    let listed = match changes.len() > LINES_MAX {
        true => format!("The first {LINES_MAX} are listed. "),
        false => String::new(),
    };
    let summary = ("summary".to_owned(), format!("{listed}{advice}"));
    Some(Notice {
        occasion: Occasion::Scheduled,
        id: CHANGE_DIGEST.to_owned(),
        title: format!("{count} on {:.10}", time(day)),
        severity,
        sites: reader.sites.clone().unwrap_or_default(),
        sink: Some(sink.name.clone()),
        path: if severity == Severity::Low { "/findings?severity=low" } else { "/findings" }
            .to_owned(),
        facts: lines.chain([summary]).collect(),
    })
}
