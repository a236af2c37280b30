//! `/stream`: the change feed as server-sent events.

use std::convert::Infallible;
use std::time::Duration;

use axum::Extension;
use axum::body::Body;
use axum::http::HeaderMap;
use serde_json::json;
use tokio::time::Instant;
use wardmesh_connectors::sinks::feed::Reader;
use wardmesh_connectors::sinks::formats::render;
use wardmesh_connectors::sinks::message::{Kind, Message};
use wardmesh_connectors::sinks::settings::formats;
use wardmesh_domain::state::detection::sinks::{Filter, Format, SinkType, Topic};
use wardmesh_model::choices::{Severities, Topics};

use super::sinks::{choice, filter};
use crate::access::principal::Principal;
use crate::http::choices::StreamFormats;
use crate::http::serve::Draining;
use crate::query::budget::{Budget, Claim};
use crate::query::consistency::RETRY;
use crate::routes::prelude::*;

/// Leaves most of the node's connections to other requests.
const STREAMS_MAX: usize = 128;
const STREAMS_PER_CALLER_MAX: usize = STREAMS_MAX / 4;
static STREAMS: std::sync::LazyLock<std::sync::Arc<Budget>> =
    std::sync::LazyLock::new(|| Budget::new(STREAMS_MAX as u64, STREAMS_PER_CALLER_MAX as u64));

const POLL: Duration = Duration::from_millis(100);

/// Proxies close connections that are idle for 30 or 60 seconds.
const KEEP_ALIVE: Duration = Duration::from_secs(15);

/// Changes rendered between two yields to the runtime.
const CHUNK_CHANGES: usize = 32;

operations! {
    GET "/api/v1/stream" => stream_changes: SEE, Sites, Page, Seconds, Never, Bearer;
}

/// Follow findings, new exposures and audit entries
///
/// Sends server-sent events whose `id` is the sequence number in the change feed, which is valid on every node.
/// A `gap` event names the changes that are no longer retained. The stream ends when the token expires or is
/// revoked, or when the node stops or loses its leader.
#[describe(tag = "notifications",
    params(("topics" = inline(Option<Vec<Topics>>), Query, description = "Topics, repeated or separated by commas. \
            The default is all that the caller may read."),
        ("min_severity" = inline(Option<Severities>), Query, description = "Omit less severe findings and exposures."),
        ("site" = Option<Vec<String>>, Query, description = "Filter by site."),
        ("format" = inline(Option<StreamFormats>), Query, description = "Encoding of `data`."),
        ("after" = Option<u64>, Query, description = "Start after this sequence number. The default is the latest."),
        ("since" = Option<String>, Query, description = "Start at this time, such as `-1h`."),
        ("duration" = Option<String>, Query, description = "End after this time, once caught up. `0s` only catches up."),
        ("Last-Event-ID" = Option<u64>, Header, description = "Resume after this event. Overrides `after` and `since`."),
        ReadParameters),
    responses((status = 200, body = String, content_type = "text/event-stream", description = "The events.")))]
async fn stream_changes(
    api: Api,
    asked: Asked,
    draining: Option<Extension<Draining>>,
    headers: HeaderMap,
) -> Reply {
    let parameters = asked.parameters();
    // An event is one line, like a syslog record.
    let format = choice(
        parameters.one("format")?.unwrap_or("json"),
        formats(SinkType::Syslog),
        Format::as_str,
    );
    let format = format.map_err(|cause| Problem::parameter("format", cause))?;
    let after = last_event_id(&headers)?.or(parameters.read("after")?);
    api.freshen(&asked, Consistency::Leader).await?;
    api.check_version(&asked, Intent::RemoveSink(String::new()))?;
    let filter = permitted_filter(&api, &asked, &parameters)?;
    let place = STREAMS.claim(&asked.principal, 1).ok_or_else(|| {
        Problem::new(
            &kinds::OVERLOADED,
            format!("The limit of {STREAMS_MAX} open streams, or of {STREAMS_PER_CALLER_MAX} for one caller, is reached."),
        )
        .retry_after(RETRY)
    })?;
    let (start, opening) = start(&api, &asked, &parameters, after)?;
    let reader = api.view(&asked).reader(filter, start, api.backend.delivery().link_url);
    let follower = Follower {
        until: parameters.span("duration")?.and_then(|span| Instant::now().checked_add(span)),
        principal: asked.principal.clone(),
        draining: draining.map(|Extension(draining)| draining),
        opening: Some(opening),
        _place: place,
        api,
        headers,
        reader,
        format,
    };
    let chunks = futures::stream::unfold(follower, |mut follower| async {
        Some((Ok::<_, Infallible>(follower.next().await?), follower))
    });
    Ok((
        [("content-type", "text/event-stream"), ("x-accel-buffering", "no")],
        Body::from_stream(chunks),
    )
        .into_response())
}

fn last_event_id(headers: &HeaderMap) -> Result<Option<u64>, Problem> {
    let Some(value) = headers.get("last-event-id").filter(|value| !value.is_empty()) else {
        return Ok(None);
    };
    let number = value.to_str().ok().and_then(|text| text.parse().ok());
    number
        .map(Some)
        .ok_or_else(|| Problem::parameter("Last-Event-ID", "expected the id of an event"))
}

fn permitted_filter(
    api: &Api,
    asked: &Asked,
    parameters: &Parameters<'_>,
) -> Result<Filter, Problem> {
    let topics: Vec<_> = parameters.all("topics").flat_map(|list| list.split(',')).collect();
    let sites: Vec<_> = parameters.all("site").collect();
    let filter = filter(&api.view(asked), &topics, parameters.one("min_severity")?, &sites);
    let mut filter = filter.map_err(|(name, cause)| Problem::parameter(name, cause))?;
    match crate::routes::access::audit::PERMIT.check(&asked.principal) {
        Ok(()) if topics.is_empty() => filter.topics.push(Topic::Audit),
        Err(denied) if filter.topics.contains(&Topic::Audit) => return Err(denied),
        _ => {}
    }
    Ok(filter)
}

/// The change after which a stream starts, and its first bytes.
fn start(
    api: &Api,
    asked: &Asked,
    parameters: &Parameters<'_>,
    after: Option<u64>,
) -> Result<(u64, String), Problem> {
    let view = api.view(asked);
    let (last, since) = (view.last_change(), parameters.time("since", view.at())?);
    Ok(match after {
        // The cluster was restored from a backup.
        Some(after) if after > last => {
            let gap = json!({"from": last + 1, "to": after, "reason": "reset"});
            (last, format!("id: {last}\nevent: gap\ndata: {gap}\n\n"))
        }
        Some(after) => (after, ": resumed\n\n".to_owned()),
        None => {
            let start = since.map_or(last, |since| view.last_change_before(since));
            (start, position(start))
        }
    })
}

/// Moves the client's resume position without an event.
fn position(number: u64) -> String {
    format!("id: {number}\n\n")
}

struct Follower {
    api: Api,
    principal: Principal,
    /// The credentials are checked again before each chunk.
    headers: HeaderMap,
    reader: Reader,
    format: Format,
    opening: Option<String>,
    until: Option<Instant>,
    /// `None` for an in-process caller, which waits for the whole body and so can only catch up.
    draining: Option<Draining>,
    _place: Claim,
}

impl Follower {
    async fn next(&mut self) -> Option<String> {
        if let Some(opening) = self.opening.take() {
            return Some(opening);
        }
        tokio::task::yield_now().await;
        let began = Instant::now();
        let chunk = loop {
            if self.api.view_of(&self.principal).last_change() > self.reader.cursor.change {
                break self.read().await?;
            }
            if self.draining.as_ref().is_none_or(Draining::has_begun)
                || self.until.is_some_and(|until| until <= Instant::now())
            {
                return None;
            }
            if began.elapsed() >= KEEP_ALIVE {
                // The silence of a node that is cut off must not look like a quiet network.
                self.api.backend.ready_to_read(Consistency::Leader).await.ok()?;
                break ": keep-alive\n\n".to_owned();
            }
            if let Some(cookie) = self.api.session_cookie(&self.headers) {
                self.api.session_user(cookie).await.ok()?;
            }
            tokio::time::sleep(POLL).await;
        };
        let caller = self.api.who(&self.headers, self.principal.from).await.ok()?;
        (caller.roles == self.principal.roles && caller.sites == self.principal.sites)
            .then_some(chunk)
    }

    /// Moves past one entry. Fails if the node is stopping.
    async fn step(&mut self) -> Result<Option<Message>, Problem> {
        {
            let view = self.api.view_of(&self.principal);
            if !view.is_at_campaign(&self.reader) {
                return Ok(view.next_change(&mut self.reader));
            }
        }
        let (api, principal, mut reader) =
            (self.api.clone(), self.principal.clone(), self.reader.clone());
        let message;
        (message, self.reader) =
            aside(move || (api.pinned(&principal).next_change(&mut reader), reader)).await?;
        Ok(message)
    }

    async fn read(&mut self) -> Option<String> {
        let (mut chunk, mut told) = (String::new(), self.reader.cursor.change);
        for _ in 0..CHUNK_CHANGES {
            let Some(message) = self.step().await.ok()? else {
                continue;
            };
            let data = match message.kind {
                Kind::Gap(_) => message.facts.to_string(),
                _ => render(self.format, std::slice::from_ref(&message)),
            };
            told = message.sequence;
            chunk += &format!("id: {told}\nevent: {}\ndata: {data}\n\n", message.kind.as_str());
        }
        if told < self.reader.cursor.change {
            chunk += &position(self.reader.cursor.change);
        }
        Some(chunk)
    }
}
