//! `/feeds`: the state of each vulnerability feed, and the position of `advisories update`.

use wardmesh_domain::advisory::cve;
use wardmesh_domain::state::vulnerabilities::feeds::{Feed, Progress};
use wardmesh_domain::state::vulnerabilities::imports::{Part, PartImport};
use wardmesh_files::json;
use wardmesh_model::vulnerabilities::feeds::{FeedCheck, FeedPart, FeedStatus, Feeds};

use crate::http::body::Upload;
use crate::routes::prelude::*;

mod import;

pub(super) use import::import;

operations! {
    GET "/api/v1/feeds" => get_feeds: SEE, Sites, Page, Seconds, Never, Bearer;
    PUT "/api/v1/feeds/{name}" => record_feed_check: RUN, Tenant, Page, Seconds, Never, Bearer;
    PUT "/api/v1/feeds/{name}/parts/{part}" => record_feed_part: RUN, Tenant, Page, Seconds, Never, Bearer;
}

/// Show the age of the vulnerability feeds
///
/// CSAF advisories and recalls are stale after 30 days, the others after 14. A feed is partial from
/// the start of an update until that is complete.
#[describe(tag = "advisories",
    params(("cursors" = Option<bool>, Query, description = "Include the recorded cursors."), ReadParameters),
    responses((status = 200, body = Feeds)))]
async fn get_feeds(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let with_cursors = parameters.read("cursors")?.unwrap_or(false);
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let state = api.view(&asked);
    let has_documents = state.needs_upgrade(asked.principal.write_documents(Vec::new())).is_none();
    let feeds = Feed::ALL.iter().map(|feed| {
        let (freshness, position) = (state.freshness(*feed), state.feed_position(*feed));
        FeedStatus {
            feed: *feed,
            state: freshness.state(),
            available: match feed {
                Feed::Recalls => feed.since() <= state.apply_version(),
                _ => has_documents,
            },
            left: freshness.left.filter(|left| *left > 0),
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

/// Record a check of a feed
///
/// Used by `wardmesh advisories update`. Returns 409 before apply version 3.
#[describe(tag = "advisories",
    params(("name" = String, Path, description = "Feed, as in `GET /feeds`.")),
    request_body = FeedCheck,
    responses((status = 200, body = FeedCheck)))]
async fn record_feed_check(
    api: Api,
    Path(name): Path<String>,
    asked: Asked,
    Upload(bytes): Upload,
) -> Reply {
    let feed = find(&name)?;
    let body: FeedCheck = json(&bytes).map_err(|cause| Problem::field("", cause))?;
    let left = (!body.complete).then_some(body.left.unwrap_or(0));
    let intent = Intent::UpdateFeed(Progress { feed, cursor: body.cursor.clone(), left });
    Ok(applied_at(commit(&api, &asked, intent).await?, Json(body).into_response()))
}

fn find(name: &str) -> Result<Feed, Problem> {
    let feed = Feed::ALL.iter().find(|feed| feed.as_str() == name);
    feed.copied().ok_or_else(|| Problem::no_such("feed", format!("{name:.80}")))
}

/// Commits an intent about a feed, and returns its log index.
pub(super) async fn commit(api: &Api, asked: &Asked, intent: Intent) -> Result<u64, Problem> {
    let (receipt, index) = api.decide(asked, String::new(), intent).await?;
    decided(receipt, "feed", "data")?;
    Ok(index)
}

/// Record the import of a feed's file
///
/// Used by `wardmesh advisories update` and `advisories import`. Returns 409 below apply version 3.
#[describe(tag = "advisories",
    params(("name" = String, Path, description = "`nvd` or `osv`."),
        ("part" = String, Path, description = "A year of NVD, an ecosystem of OSV, `other` for any \
            other file, or `synced` for a complete update.")),
    request_body = FeedPart,
    responses((status = 200, body = FeedPart)))]
async fn record_feed_part(
    api: Api,
    Path((name, part)): Path<(String, String)>,
    asked: Asked,
    Upload(bytes): Upload,
) -> Reply {
    let feed = find(&name)?;
    let body: FeedPart = json(&bytes).map_err(|cause| Problem::field("", cause))?;
    let as_of = body.as_of.parse().map_err(|cause| Problem::field("/as_of", cause))?;
    let cves = body.filtered_out.iter().map(|id| {
        cve(id)
            .ok_or_else(|| Problem::field("/filtered_out", format!("'{id:.40}' is not a CVE ID")))
    });
    let import = PartImport {
        part: Part { feed, name: part, generation: body.generation, as_of },
        filtered_out: cves.collect::<Result<_, _>>()?,
    };
    Ok(applied_at(
        commit(&api, &asked, Intent::RecordFeedPart(import)).await?,
        Json(body).into_response(),
    ))
}
