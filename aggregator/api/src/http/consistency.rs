//! Waits for the consistency that a request asks for, and reports the answer's freshness in headers and `meta`.

use std::time::Duration;

use axum::Json;
use axum::http::{HeaderName, HeaderValue, header};
use axum::response::{IntoResponse, Response};
use serde::Serialize;
use wardmesh_common::id::NodeId;
use wardmesh_model::envelope::{Consistency, List, Meta, Page};

use super::choices::{Consistencies, not_among};
use super::page::{LIMIT_DEFAULT, LongPage, Rows, link};
use super::parameters::Asked;
use super::problem::{Problem, kinds};
use crate::Api;
use crate::backend::Freshness;
use crate::http::openapi::IntoParams;
use crate::query::consistency::{RETRY, WAIT_DEFAULT, WAITING_MAX, heard};
use crate::query::format::{millis, time};
use crate::query::parameters::Parameters;
use crate::query::requester::Oldest;
use crate::query::system::site_health::{Now, partial_sites};
use crate::query::view::View;

pub(super) const APPLIED_INDEX: HeaderName = HeaderName::from_static("wardmesh-applied-index");
const LEADER: HeaderName = HeaderName::from_static("wardmesh-leader");
const LAST_CONTACT: HeaderName = HeaderName::from_static("wardmesh-last-contact-ms");

/// How long it waits at most: below the time limit of a request.
const WAIT_MAX: Duration = Duration::from_secs(25);

/// The parameters of every read.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `Api::freshen` takes")]
pub(crate) struct ReadParameters {
    /// Read consistency. `local` reads this node's applied state, `leader` includes everything the
    /// leader has committed, and `linearizable` also confirms leadership with a quorum. `leader`
    /// contacts a quorum too, unless `raft.lease_reads` (which relies on clocks) is enabled.
    #[param(inline)]
    consistency: Option<Consistencies>,
    /// With `local`: maximum time since the last contact with the leader, such as `5s`.
    max_staleness: Option<String>,
    /// Accept derived data (search results, scores, exposures, traffic totals) of up to this age, such
    /// as `1m`, instead of waiting for a slow update. `min_index` still holds. `meta` states the age.
    max_age: Option<String>,
    /// Wait until this node has applied this log index. To read your own write, pass its
    /// `Wardmesh-Applied-Index` header.
    min_index: Option<u64>,
    /// Timeout for `min_index`, capped at 25 seconds.
    #[param(default = "10s")]
    wait: Option<String>,
}

/// What an answer may say of its freshness.
#[derive(Clone, Debug)]
pub(crate) struct Fresh {
    /// The derived values that the request reads may be older than the state.
    pub(super) oldest: Oldest,
    consistency: Consistency,
    leader: Option<NodeId>,
    last_contact: Option<Duration>,
}

impl Api {
    /// Waits until the state may be read as the request demands.
    pub(crate) async fn freshen(
        &self,
        asked: &Asked,
        default: Consistency,
    ) -> Result<Fresh, Problem> {
        let parameters = &asked.parameters();
        let consistency = consistency(parameters)?.unwrap_or(default);
        let ready = self.backend.ready_to_read(consistency).await;
        let Freshness { leader, last_contact } = ready.map_err(|error| self.unready(&error))?;
        if let Some(most) = parameters.span("max_staleness")?
            && last_contact.is_none_or(|since| since > most)
        {
            let detail = format!("The data is older than max_staleness: {}.", heard(last_contact));
            return Err(Problem::new(&kinds::TOO_STALE, detail).at("max_staleness"));
        }
        self.await_index(parameters).await?;
        Ok(Fresh { oldest: asked.oldest.clone(), consistency, leader, last_contact })
    }

    async fn await_index(&self, parameters: &Parameters<'_>) -> Result<(), Problem> {
        let wait = parameters.span("wait")?.unwrap_or(WAIT_DEFAULT).min(WAIT_MAX);
        let Some(wanted) = parameters.read::<u64>("min_index")? else { return Ok(()) };
        if self.backend.state().applied() >= wanted {
            return Ok(());
        }
        // Who waits does not keep those out who would be answered.
        let Ok(_place) = self.waiting.try_acquire() else {
            let detail =
                format!("The limit of {WAITING_MAX} requests waiting for min_index is reached.");
            return Err(Problem::new(&kinds::OVERLOADED, detail).retry_after(RETRY));
        };
        Ok(self.applied_here(wanted, wait).await.map_err(|problem| problem.at("min_index"))?)
    }
}

fn consistency(parameters: &Parameters<'_>) -> Result<Option<Consistency>, Problem> {
    let Some(text) = parameters.one("consistency")? else { return Ok(None) };
    let known = Consistency::ALL.iter().copied().find(|known| known.as_str() == text);
    let cause = || not_among(text, &Consistencies::words());
    known.map(Some).ok_or_else(|| Problem::parameter("consistency", cause()))
}

impl Fresh {
    /// What sensors' last words are held against.
    pub(crate) fn now(&self, view: &View<'_>) -> Now {
        Now::of(view, self.last_contact)
    }

    /// What a list says of itself.
    pub(crate) fn meta(&self, view: &View<'_>) -> Meta {
        Meta {
            as_of: time(view.at()),
            applied_index: view.applied(),
            updating: false,
            consistency: self.consistency,
            staleness_ms: self.last_contact.map(millis),
            partial_sites: partial_sites(view, self.now(view)),
            since: None,
            until: None,
            history_from: None,
            missing: Vec::new(),
            without_data: Vec::new(),
            coverage: None,
            not_recorded: None,
        }
    }

    /// The answer to a request for a list.
    pub(crate) fn list<T: Serialize>(
        &self,
        asked: &Asked,
        data: Vec<T>,
        page: Page,
        meta: Meta,
    ) -> Response {
        self.list_with(asked, List { data, page, meta }, |list| list)
    }

    /// The same with further members, which `wrap` adds.
    pub(crate) fn list_with<T, B: Serialize>(
        &self,
        asked: &Asked,
        list: List<T>,
        wrap: impl FnOnce(List<T>) -> B,
    ) -> Response {
        let list = List { meta: self.dated(list.meta), ..list };
        let count = list.data.len();
        let link = link(asked, &list.page);
        as_page(self.one(list.meta.applied_index, wrap(list)), link, count)
    }

    /// The same, of items that are text already.
    pub(crate) fn list_of(
        &self,
        asked: &Asked,
        rows: Rows,
        page: &Page,
        meta: &Meta,
    ) -> Result<Response, Problem> {
        let count = rows.count;
        let text = rows.into_list(page, &self.dated(meta.clone()));
        let text = text.map_err(|cause| Problem::new(&kinds::INTERNAL, cause.to_string()))?;
        Ok(as_page(self.text(meta.applied_index, text), link(asked, page), count))
    }

    /// The answer to a request for one thing.
    pub(crate) fn one(&self, applied: u64, body: impl Serialize) -> Response {
        self.marked(applied, Json(body).into_response())
    }

    /// The same, of one that is JSON text already.
    pub(crate) fn text(&self, applied: u64, text: Vec<u8>) -> Response {
        let kind = [(header::CONTENT_TYPE, HeaderValue::from_static("application/json"))];
        self.marked(applied, (kind, text).into_response())
    }

    /// Gives `meta` the index and time of the oldest input.
    fn dated(&self, mut meta: Meta) -> Meta {
        let Some(stamp) = self.oldest.get() else { return meta };
        if stamp.index < meta.applied_index {
            (meta.applied_index, meta.as_of) = (stamp.index, time(stamp.at));
        }
        Meta { updating: stamp.is_updating, ..meta }
    }

    fn marked(&self, applied: u64, mut response: Response) -> Response {
        let applied = self.oldest.get().map_or(applied, |stamp| stamp.index.min(applied));
        let headers = response.headers_mut();
        headers.insert(APPLIED_INDEX, HeaderValue::from(applied));
        if let Some(leader) = self.leader {
            headers.insert(LEADER, HeaderValue::from(leader));
        }
        if let Some(since) = self.last_contact {
            headers.insert(LAST_CONTACT, HeaderValue::from(millis(since)));
        }
        response
    }
}

/// Adds the link to the next page, and marks a page of many items.
fn as_page(mut response: Response, link: Option<HeaderValue>, count: usize) -> Response {
    response.headers_mut().extend(link.map(|link| (header::LINK, link)));
    if count > LIMIT_DEFAULT {
        response.extensions_mut().insert(LongPage);
    }
    response
}

/// Names the log index that a write was agreed on at.
pub(crate) fn applied_at(index: u64, mut response: Response) -> Response {
    response.headers_mut().insert(APPLIED_INDEX, HeaderValue::from(index));
    response
}
