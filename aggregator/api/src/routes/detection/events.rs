//! `/events`: sensor events in log order, each once, and a single event by the ID that evidence cites.

use wardmesh_model::detection::events::EventSchema;
use wardmesh_store::{EventPage, EventQuery, EventRef, NotAnEventRef};

use crate::http::page::{Paging, Rows};
use crate::query::detection::history::missing_period;
use crate::routes::prelude::*;

mod view;

operations! {
    GET "/api/v1/events" => list_events: SEE, Sites, Scan, Seconds, List, Bearer;
    GET "/api/v1/events/{id}" => get_event: SEE, Sites, Scan, Seconds, Never, Bearer;
}

/// How far back a scan goes that names no time, sensor or device: a whole fleet's history is asked
/// for on purpose or not at all.
const SPAN_DEFAULT: std::time::Duration = std::time::Duration::from_secs(86_400);

/// List events
///
/// Sorted by commit order, which can differ from observation order. Defaults to the last 24 hours
/// unless `since`, `sensor` or `device` is given.
#[describe(tag = "events",
    params(
        ("device" = Option<String>, Query, description = "Filter by device ID."),
        ("site" = Option<String>, Query, description = "Filter by site."),
        ("sensor" = Option<String>, Query, description = "Filter by sensor ID."),
        ("since" = Option<String>, Query,
            description = "Only events observed at or after this time: RFC 3339, or relative \
                such as `-24h`."),
        ("until" = Option<String>, Query, description = "Only events observed before this time."),
        ("after" = Option<String>, Query, description = "Only events after this event ID in \
            commit order."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<EventSchema>)))]
async fn list_events(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let now = api.view(&asked).at();
    let query = query(&asked, &parameters, &paging, now)?;
    let (since, until) = (query.since, query.until);
    let found = api.scan(&asked, query).await?;
    let EventPage { events, next, history_from } = found.page;
    let state = api.view(&asked);
    let mut meta = fresh.meta(&state);
    (meta.since, meta.until) = (since.map(time), until.map(time));
    meta.history_from = Some(history_from);
    if since.is_some() {
        let site: Option<SiteId> = parameters.read("site")?;
        meta.without_data =
            state.without_data(site.as_ref().map(std::slice::from_ref), since, until);
    }
    meta.missing = found.missing.into_iter().map(missing_period).collect();
    let page = paging.page(next.map(key), since, until);
    let mut rows = Rows::default();
    events.iter().for_each(|event| rows.push_by(|text| view::write(event, text)));
    fresh.list_of(&asked, rows, &page, &meta)
}

/// Get an event
///
/// Event IDs appear in the `evidence` of findings and sensor forks.
#[describe(tag = "events",
    params(("id" = String, Path, description = "Event ID."), ReadParameters),
    responses((status = 200, body = EventSchema)))]
async fn get_event(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let read = id.parse();
    let id: EventRef = read.map_err(|cause: NotAnEventRef| Problem::parameter("id", cause))?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let stored = api.event(&asked, id).await?.ok_or_else(|| {
        Problem::no_such("event", id)
            .hint("The event may be older than this node's retention period.")
    })?;
    let mut text = Vec::new();
    view::write(&stored, &mut text)
        .map_err(|cause| Problem::new(&kinds::INTERNAL, cause.to_string()))?;
    Ok(fresh.text(api.view(&asked).applied(), text))
}

fn query(
    asked: &Asked,
    parameters: &Parameters<'_>,
    paging: &Paging,
    now: Timestamp,
) -> Result<EventQuery, Problem> {
    let mut query = EventQuery {
        tenant: asked.principal.tenant.clone(),
        site: parameters.read("site")?,
        within: asked.principal.sites.clone(),
        sensor: parameters.read("sensor")?,
        device: parameters.read("device")?,
        since: parameters.time("since", now)?,
        until: parameters.time("until", now)?,
        after: after(parameters)?,
        limit: paging.limit,
    };
    if let Some(cursor) = &paging.cursor {
        (query.since, query.until) = (cursor.since, cursor.until);
        query.after = paging.after(read_key)?;
    } else if query.since.is_none() && query.sensor.is_none() && query.device.is_none() {
        query.since = Some(query.until.unwrap_or(now).minus(SPAN_DEFAULT));
    }
    if query.until.is_some_and(|until| query.since.is_some_and(|since| until <= since)) {
        return Err(Problem::parameter("until", "must be later than 'since'"));
    }
    Ok(query)
}

fn after(parameters: &Parameters<'_>) -> Result<Option<EventRef>, Problem> {
    let Some(text) = parameters.one("after")? else { return Ok(None) };
    let read = text.parse();
    read.map(Some).map_err(|cause: NotAnEventRef| Problem::parameter("after", cause))
}

pub(crate) fn key(at: EventRef) -> Vec<u8> {
    let (index, ordinal, position) = (at.index, at.ordinal, at.position);
    [&index.to_be_bytes()[..], &ordinal.to_be_bytes(), &position.to_be_bytes()].concat()
}

pub(crate) fn read_key(key: &[u8]) -> Option<EventRef> {
    let (index, rest) = key.split_first_chunk::<8>()?;
    let (ordinal, rest) = rest.split_first_chunk::<4>()?;
    Some(EventRef {
        index: u64::from_be_bytes(*index),
        ordinal: u32::from_be_bytes(*ordinal),
        position: u32::from_be_bytes(rest.try_into().ok()?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_cursor_reads_back() {
        let at = EventRef { index: 412, ordinal: 0, position: 17 };
        assert_eq!(read_key(&key(at)), Some(at));
        assert_eq!(read_key(&[0; 15]), None);
    }
}
