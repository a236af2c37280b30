//! `/views`: named filters, and their deliveries.

use wardmesh_domain::state::detection::sinks::Topic;
use wardmesh_domain::state::detection::views::{Listing, SavedView, Schedule, Settings};
use wardmesh_inventory::utilisation::{Calendar, DAYS};
use wardmesh_model::work::views::{NewView, ViewView, WorkSink};

use crate::query::lists::{ListQuery, Want, from_stored, may_list_people};
use crate::query::parameters::StoredQuery;
use crate::query::work::saved_views::deliver;
use crate::routes::prelude::*;
use crate::routes::system::sinks::choice;

const QUERY_BYTES_MAX: usize = 4_096;

operations! {
    GET "/api/v1/views" => list_views: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/views/sinks" => list_view_sinks: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/views/{name}" => get_view: SEE, Sites, Page, Seconds, Never, Bearer;
    PUT "/api/v1/views/{name}" => save_view: JUDGE, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/views/{name}" => remove_view: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

fn view_view(view: &View<'_>, saved: &SavedView) -> ViewView {
    let (settings, own) = (&saved.settings, view.manages(saved).then_some(saved));
    let schedule = own.and(settings.schedule.as_ref());
    ViewView {
        name: settings.name.clone(),
        list: settings.listing,
        query: from_stored(settings.listing, &settings.query),
        owner: saved.owner.clone(),
        shared: settings.is_shared,
        editable: own.is_some(),
        sink: own.and(settings.sink.clone()),
        schedule: schedule.map(|one| {
            format!(
                "{} {:02}:00 {}",
                one.weekday.map_or("Daily", |day| DAYS[usize::from(day) % 7]),
                one.hour,
                one.zone
            )
        }),
        notify: own.is_some() && settings.notifies,
        sent_at: time_of(own.and_then(|own| Some(own.runs.sent.as_ref()?.0))),
        error: own.and_then(|own| own.runs.failure.clone()),
    }
}

fn find(api: &Api, asked: &Asked, name: &str) -> Result<ViewView, Problem> {
    let view = api.view(asked);
    let saved = view.saved_views().find(|one| one.settings.name == name);
    saved
        .map(|saved| view_view(&view, saved))
        .ok_or_else(|| Problem::no_such("view", format!("{name:.80}")))
}

/// Refuses a query that its page or its delivery would refuse, or that could never match.
async fn check_query(api: &Api, asked: &Asked, settings: &Settings) -> Result<(), Problem> {
    let Settings { listing, query, .. } = settings;
    api.view(asked).check_storable(*listing, query)?;
    for (_, site) in
        url::form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name == "site")
    {
        api.site_named(asked, &site)?;
    }
    match listing {
        Listing::Report => {
            return Ok(StoredQuery::parse(query, &["site", "columns", "sort"])?
                .parameters()
                .one("site")
                .map(drop)?);
        }
        Listing::Findings if settings.sink.is_some() => api.view(asked).check_stored_filters()?,
        Listing::People => may_list_people(&asked.principal.roles)?,
        _ => {}
    }
    let read = ListQuery::stored(
        &api.view(asked),
        *listing,
        query,
        Want::Page { after: Vec::new(), limit: 0 },
    );
    let read = read.map_err(|error| match error.faults.first().map(|fault| &*fault.pointer) {
        Some("columns" | "sort") => Problem::new(&kinds::INVALID_BODY, error.detail).at("/query"),
        _ => error.into(),
    })?;
    Ok(api.check_keywords(asked, &read.terms, "/query").await?)
}

fn read(api: &Api, asked: &Asked, name: String, new: NewView) -> Result<Settings, Problem> {
    let is_name = (1..=64).contains(&name.chars().count())
        && name.trim() == name
        && name.contains(char::is_alphanumeric)
        && !name.contains(|c: char| c.is_control() || c == '/');
    if !is_name || name == "sinks" {
        return Err(Problem::parameter(
            "name",
            "must have 1 to 64 characters, with a letter or digit and no slash",
        ));
    } else if new.query.len() > QUERY_BYTES_MAX {
        return Err(Problem::field("/query", format!("must have at most {QUERY_BYTES_MAX} bytes")));
    }
    let listing = choice(&new.list, Listing::ALL, Listing::as_str)
        .map_err(|cause| Problem::field("/list", cause))?;
    let pairs = url::form_urlencoded::parse(new.query.trim_start_matches('?').as_bytes())
        .filter(|(_, value)| !value.is_empty());
    let query = url::form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish();
    let weekday = |every: &str| match every.to_lowercase().as_str() {
        "day" => Ok(None),
        word => {
            let day =
                ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"]
                    .iter()
                    .position(|day| *day == word);
            day.map(|day| Some(day as u8))
                .ok_or_else(|| Problem::field("/every", "must be day, or a weekday such as monday"))
        }
    };
    let (hour, zone) = (new.hour.unwrap_or(7), new.tz.unwrap_or_else(|| "UTC".to_owned()));
    Calendar::new(api.view(asked).at(), 1, &zone).map_err(|cause| Problem::field("/tz", cause))?;
    let schedule = new
        .every
        .map(|every| weekday(&every).map(|weekday| Schedule { weekday, hour, zone }))
        .transpose()?;
    let faults = [
        (hour > 23, "/hour", "must be from 0 to 23"),
        (
            new.sink.is_some() != (schedule.is_some() || new.notify),
            "/sink",
            "a sink needs a schedule or 'notify', and those need a sink",
        ),
        (
            new.notify && listing == Listing::Report,
            "/notify",
            "the report has no rows, so it cannot notify",
        ),
    ];
    if let Some((_, member, cause)) = faults.into_iter().find(|fault| fault.0) {
        return Err(Problem::field(member, cause));
    }
    if let Some(sink) = &new.sink
        && !api.view(asked).usable_sinks().any(|one| {
            one.settings.name == *sink && one.settings.filter.topics.contains(&Topic::Views)
        })
    {
        return Err(Problem::field(
            "/sink",
            format!("no sink named '{sink:.80}' has the topic views; see `wardmesh views sinks`"),
        ));
    }
    let sites = asked.principal.sites.clone().unwrap_or_default();
    Ok(Settings {
        name,
        listing,
        query,
        is_shared: new.shared,
        sites,
        sink: new.sink,
        schedule,
        notifies: new.notify,
    })
}

/// List saved views
///
/// The caller's own views and the shared ones. An administrator sees all.
#[describe(tag = "work",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<ViewView>)))]
async fn list_views(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    request.answer(
        &view,
        view.saved_views(),
        |one| one.settings.name.clone().into_bytes(),
        |one| view_view(&view, one),
    )
}

/// List the sinks that carry work items or views
#[describe(tag = "work",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<WorkSink>)))]
async fn list_view_sinks(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let all = view.usable_sinks().map(|sink| &sink.settings).filter_map(|one| {
        let topics: Vec<_> = one
            .filter
            .topics
            .iter()
            .filter(|topic| matches!(topic, Topic::Work | Topic::Views | Topic::Assignments))
            .copied()
            .collect();
        (!topics.is_empty()).then_some((one, topics))
    });
    request.answer(
        &view,
        all,
        |(one, _)| one.name.clone().into_bytes(),
        |(one, topics)| WorkSink { name: one.name.clone(), kind: one.kind, topics: topics.clone() },
    )
}

/// Get a saved view
#[describe(tag = "work",
    params(("name" = String, Path, description = "View name."), ReadParameters),
    responses((status = 200, body = ViewView)))]
async fn get_view(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let saved = find(&api, &asked, &name)?;
    Ok(fresh.one(api.view(&asked).applied(), saved))
}

/// Save a view
///
/// Replaces the caller's view of that name. Deliveries stay within the caller's and the sink's sites. Returns 409 before apply version 3.
#[describe(tag = "work",
    params(("name" = String, Path, description = "View name.")),
    request_body = NewView,
    responses((status = 200, body = ViewView)))]
async fn save_view(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Body(new): Body<NewView>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let mut settings = Box::new(read(&api, &asked, name.clone(), new)?);
    check_query(&api, &asked, &settings).await?;
    settings.query = api.view(&asked).to_stored(settings.listing, &settings.query)?;
    let (receipt, index) = api.decide(&asked, String::new(), Intent::SaveView(settings)).await?;
    decided(receipt, "view", &name)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    if api.view(&asked).lacks_baseline(&name) {
        deliver(&api, &api, asked.principal.tenant.clone(), &name).await?;
    }
    Ok(applied_at(index, Json(find(&api, &asked, &name)?).into_response()))
}

/// Remove a saved view
#[describe(tag = "work",
    params(("name" = String, Path, description = "View name.")),
    responses((status = 204, description = "The view is removed.")))]
async fn remove_view(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    if !find(&api, &asked, &name)?.editable {
        return Err(Problem::new(
            &kinds::FORBIDDEN,
            "Only its owner or an administrator can remove a view.",
        ));
    }
    let intent =
        Intent::RemoveView((name.clone(), asked.principal.sites.clone().unwrap_or_default()));
    commit(&api, &asked, "", intent, ("view", name)).await
}
