//! `/suppressions`: temporary suppressions, and the findings that they hide.

use std::borrow::Cow;
use std::cmp::Reverse;

use wardmesh_domain::state::detection::findings::Finding;
use wardmesh_domain::state::detection::suppression_terms::Terms;
use wardmesh_domain::state::detection::suppressions::{Scope, Suppression};
use wardmesh_model::detection::exceptions::NewException;
use wardmesh_model::detection::suppressions::{Lifting, NewSuppression, Preview, SuppressionView};

use super::exceptions::read_new_exception;
use crate::query::view::Pinned;
use crate::routes::prelude::*;

/// Titles that a preview shows.
const SHOWN_MAX: usize = 20;

operations! {
    GET "/api/v1/suppressions" => list_suppressions: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/suppressions" => create_suppression: JUDGE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/suppressions/{id}/lift" => lift_suppression: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

pub(super) fn preview_of(state: &Pinned<'_>, what: (&Scope, Option<&Terms>)) -> Preview {
    let titles = covered(state, what).take(SHOWN_MAX).map(|finding| finding.title.clone());
    Preview { hidden: covered(state, what).count(), titles: titles.collect() }
}

fn suppression_view(state: &Pinned<'_>, one: &Suppression) -> SuppressionView {
    let Scope { rule, site, device, subject } = one.what.scope.clone();
    let (active, terms) = (state.is_in_force(one), state.terms_of(one));
    let Terms { from, hosts, target } = terms.cloned().unwrap_or_default();
    SuppressionView {
        id: one.number,
        rule,
        site,
        device,
        subject,
        hosts: hosts.iter().map(ToString::to_string).collect(),
        target,
        from: from.map(time),
        until: time(one.what.until),
        active,
        reason: one.reason.clone(),
        by: one.by.clone(),
        at: time(one.at),
        hidden: if active { covered(state, (&one.what.scope, terms)).count() } else { 0 },
    }
}

/// The pending findings that a scope and its terms cover.
pub(super) fn covered<'a>(
    state: &'a Pinned<'_>,
    what: (&'a Scope, Option<&'a Terms>),
) -> impl Iterator<Item = Cow<'a, Finding>> + 'a {
    state
        .findings()
        .filter(move |finding| finding.status.is_pending() && state.covers(what, finding))
}

/// List suppressions
///
/// Pages are filled with active suppressions before expired ones. Each page is sorted newest first.
#[describe(tag = "findings",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<SuppressionView>)))]
async fn list_suppressions(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    api.read_pinned(asked, move |state, asked| {
        // The cursor fixes the time, so that a suppression expiring between pages keeps its position.
        let now = paging.cursor.as_ref().and_then(|cursor| cursor.until).unwrap_or(state.at());
        let has_ended = |one: &Suppression| one.what.until <= now;
        let (ended, active): (Vec<_>, Vec<_>) =
            state.suppressions().rev().partition(|one| has_ended(one));
        let mut taken = paging.take(
            active.into_iter().chain(ended),
            |one| (u128::from(has_ended(one)) << 64 | u128::from(!one.number)).to_be_bytes(),
            |one| suppression_view(state, one),
        )?;
        taken.items.sort_unstable_by_key(|one| Reverse(one.id));
        let page = paging.page(taken.last, None, Some(now));
        Ok(fresh.list(asked, taken.items, page, fresh.meta(state)))
    })
    .await
}

/// Suppress findings temporarily
///
/// Suppressed findings are still updated and can be queried. With `preview=true`, returns the
/// matching findings and changes nothing.
#[describe(tag = "findings",
    request_body = NewSuppression,
    params(("preview" = Option<bool>, Query, description = "Report the matching findings without \
        suppressing them.")),
    responses((status = 200, body = Preview, description = "The preview, with `preview=true`."),
        (status = 201, body = SuppressionView)))]
async fn create_suppression(api: Api, asked: Asked, Body(new): Body<NewSuppression>) -> Reply {
    let is_preview = asked.parameters().read::<bool>("preview")?.unwrap_or(false);
    let why = reason(&new.reason, true)?;
    let (exception, device) = as_exception(new)?;
    let (what, _) = read_new_exception(exception, device, api.view(&asked).at())?;
    if is_preview {
        let preview = api.read_pinned(asked, move |state, _| {
            Ok(Json(preview_of(state, (&what.scope, None))).into_response())
        });
        return preview.await;
    }
    let (receipt, index) = api.decide(&asked, why, Intent::Suppress(what)).await?;
    decided(receipt, "suppression", index)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    api.read_pinned(asked, move |state, _| {
        let made = state.suppressions().rev().find(|one| one.number == index);
        let made = made.ok_or_else(|| Problem::no_such("suppression", index))?;
        let body = Json(suppression_view(state, made));
        Ok(applied_at(index, (StatusCode::CREATED, body).into_response()))
    })
    .await
}

/// End a suppression immediately
#[describe(tag = "findings", operation_id = "lift",
    request_body = Lifting,
    params(("id" = u64, Path, description = "Suppression ID.")),
    responses((status = 204, description = "The suppression has ended.")))]
async fn lift_suppression(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(lifting): Body<Lifting>,
) -> Reply {
    let number = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let why = reason(&lifting.reason, false)?;
    let (receipt, index) = api.decide(&asked, why, Intent::Lift(number)).await?;
    decided(receipt, "suppression", id)?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}

/// An exception has all of a suppression but its device.
fn as_exception(new: NewSuppression) -> Result<(NewException, Option<DeviceId>), Problem> {
    let NewSuppression { rule, site, device, subject, until, reason } = new;
    if [&rule, &site, &device, &subject].into_iter().all(Option::is_none) {
        return Err(Problem::field(
            "",
            "at least one of 'rule', 'site', 'device' or 'subject' is required",
        ));
    }
    let device = device
        .map(|device| device.parse())
        .transpose()
        .map_err(|cause| Problem::field("/device", cause))?;
    let exception = NewException {
        rule,
        site,
        subject,
        hosts: Vec::new(),
        target: None,
        from: None,
        until: Some(until),
        tz: None,
        reason,
    };
    Ok((exception, device))
}
