//! `/feeds`: the age of CSAF, KEV and EPSS data, and the position of `advisories update`.

use axum::Json;
use axum::extract::{Path, State};
use axum::response::{IntoResponse, Response};
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;
use wardmesh_analysis::files::json;
use wardmesh_domain::state::feeds::{Check, Feed};
use wardmesh_domain::state::intents::Intent;

use crate::Api;
use crate::backend::Consistency;
use crate::http::body::Upload;
use crate::http::consistency::{ReadParameters, applied_at};
use crate::http::format::time;
use crate::http::parameters::Asked;
use crate::http::problem::{Problem, ProblemBody};
use crate::http::propose::decided;

mod import;

pub(super) use import::import;

pub(super) fn routes() -> OpenApiRouter<Api> {
    OpenApiRouter::new().routes(routes!(status)).routes(routes!(record))
}

/// The state of all vulnerability feeds.
#[derive(Debug, Serialize, ToSchema)]
struct Feeds {
    /// CSAF, KEV and EPSS.
    feeds: Vec<FeedStatus>,
    /// One sentence for each missing or stale feed.
    warnings: Vec<String>,
}

/// The state of one vulnerability feed.
#[derive(Debug, Serialize, ToSchema)]
struct FeedStatus {
    /// `csaf`, `kev` or `epss`.
    feed: &'static str,
    /// `missing`, `stale` or `current`.
    state: &'static str,
    /// Version of the KEV catalogue or EPSS scores.
    version: Option<String>,
    /// Number of advisories or CVEs.
    entries: usize,
    /// Date of the data, or else of its latest import or check.
    as_of: Option<String>,
    /// Time of the latest complete `advisories update`.
    checked_at: Option<String>,
    /// The recorded cursor, if `cursors=true`.
    #[serde(skip_serializing_if = "Option::is_none")]
    cursor: Option<String>,
}

/// Show the age of the vulnerability feeds
///
/// CSAF advisories are stale after 30 days, KEV and EPSS after 14.
#[utoipa::path(get, path = "/feeds", tag = "advisories",
    operation_id = "get_feeds",
    params(("cursors" = Option<bool>, Query, description = "Include the recorded cursors."), ReadParameters),
    responses((status = 200, body = Feeds),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn status(State(api): State<Api>, asked: Asked) -> Result<Response, Problem> {
    let parameters = asked.read(&["cursors"])?;
    let with_cursors = parameters.read("cursors")?.unwrap_or(false);
    let fresh = api.freshen(&parameters, Consistency::Leader).await?;
    let state = api.view(&asked);
    let feeds = Feed::ALL.iter().map(|feed| {
        let (freshness, position) = (state.freshness(*feed), state.feed_position(*feed));
        FeedStatus {
            feed: feed.as_str(),
            state: freshness.state(),
            version: freshness.version,
            entries: freshness.entries,
            as_of: freshness.as_of.map(time),
            checked_at: position.and_then(|position| position.checked_at).map(time),
            cursor: position.filter(|_| with_cursors).map(|position| position.cursor.clone()),
        }
    });
    Ok(fresh
        .one(state.applied(), Feeds { feeds: feeds.collect(), warnings: state.feed_warnings() }))
}

/// The result of checking a feed for changes.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct FeedCheck {
    /// Up to 1 MiB of text that tells the client's next check which files it has fetched.
    cursor: String,
    /// Whether every file of the feed is now imported.
    complete: bool,
}

/// Record a check of a feed
///
/// Used by `wardmesh advisories update`. Returns 409 at apply version 1.
#[utoipa::path(put, path = "/feeds/{name}", tag = "advisories",
    operation_id = "record_feed_check",
    params(("name" = String, Path, description = "`csaf`, `kev` or `epss`.")),
    request_body = FeedCheck,
    responses((status = 200, body = FeedCheck),
        (status = "default", body = ProblemBody, content_type = "application/problem+json")))]
async fn record(
    State(api): State<Api>,
    Path(name): Path<String>,
    asked: Asked,
    Upload(bytes): Upload,
) -> Result<Response, Problem> {
    asked.write()?;
    let feed = Feed::ALL.iter().find(|feed| feed.as_str() == name);
    let feed = *feed.ok_or_else(|| Problem::no_such("feed", format!("{name:.80}")))?;
    let body: FeedCheck = json(&bytes).map_err(|cause| Problem::field("", cause))?;
    let check = Check { feed, cursor: body.cursor.clone(), complete: body.complete };
    let (receipt, index) = api.decide(&asked, String::new(), Intent::CheckFeed(check)).await?;
    decided(receipt, "feed", feed)?;
    Ok(applied_at(index, Json(body).into_response()))
}
