//! Lists: by cursor only, since an offset skips rows when the list changes under it.
//!
//! A cursor names the last item of its page, the filters that it belongs to and the times that they
//! came to, so that `-24h` means the same on every page. It is opaque, and good on every node.

use axum::extract::FromRequestParts;
use axum::http::HeaderValue;
use axum::http::request::Parts;
use axum::response::Response;
use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use serde::Serialize;
use wardmesh_common::time::Timestamp;
use wardmesh_model::envelope::{Consistency, Meta, Page};
use wardmesh_query::inventory::device_search::Filter;

use super::consistency::Fresh;
use super::parameters::Asked;
use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::principal::Principal;
use crate::http::openapi::IntoParams;
use crate::query::inventory::device_filter;
use crate::query::parameters::Parameters;
use crate::query::requester::Requester;
use crate::query::view::View;

/// Items of a page where the request names no number.
pub(crate) const LIMIT_DEFAULT: usize = 100;

/// Items of a page at most: 1,000 devices are about 1 MB of JSON.
pub(crate) const LIMIT_MAX: usize = 1_000;

/// Bytes of a cursor's key. The longest names an entry of an equipment list.
const KEY_LENGTH_MAX: usize = 320;

/// Marks a response with more items than [`LIMIT_DEFAULT`].
#[derive(Clone, Copy)]
pub(super) struct LongPage;

/// The parameters of every list.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `Paging::read` takes")]
pub(crate) struct PageParameters {
    /// Maximum number of items per page.
    #[param(default = 100, minimum = 1, maximum = 1000)]
    limit: Option<u16>,
    /// The previous page's `page.next`. Filters must stay the same.
    cursor: Option<String>,
}

/// The parameters of a list whose default page is the largest one.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `Paging::read` takes")]
pub(crate) struct FullPageParameters {
    /// Maximum number of items per page.
    #[param(default = 1000, minimum = 1, maximum = 1000)]
    limit: Option<u16>,
    /// The previous page's `page.next`. Filters must stay the same.
    cursor: Option<String>,
}

/// A request for a page of a list, whose consistency this node has reached.
pub(crate) struct ListRequest {
    pub(crate) asked: Asked,
    pub(crate) paging: Paging,
    pub(crate) fresh: Fresh,
}

impl ListRequest {
    /// Answers with the requested page of `rows`, whose keys must be unique and ascending.
    pub(crate) fn answer<I, K, T: Serialize>(
        &self,
        view: &View<'_>,
        rows: impl Iterator<Item = I>,
        key: impl Fn(&I) -> K,
        render: impl FnMut(&I) -> T,
    ) -> Result<Response, Problem>
    where
        K: Ord + Into<Vec<u8>> + for<'k> TryFrom<&'k [u8]>,
    {
        let Self { asked, paging, fresh } = self;
        let Taken { items, last } = paging.take(rows, key, render)?;
        Ok(fresh.list(asked, items, paging.page(last, None, None), fresh.meta(view)))
    }

    /// Returns the caller, and makes this a request for current data, whose response others may reuse.
    pub(super) fn detach(&mut self) -> Requester {
        let current = Requester::new(self.asked.principal.clone());
        self.fresh.oldest = current.oldest.clone();
        std::mem::replace(&mut self.asked.requester, current)
    }
}

impl FromRequestParts<Api> for ListRequest {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, api: &Api) -> Result<Self, Problem> {
        let asked = Asked::from_request_parts(parts, api).await?;
        let paging = Paging::read(&asked)?;
        let fresh = api.freshen(&asked, Consistency::Leader).await?;
        Ok(Self { asked, paging, fresh })
    }
}

/// What is asked of a list.
pub(crate) struct Paging {
    /// Items at most.
    pub(crate) limit: usize,
    /// The page before.
    pub(crate) cursor: Option<Cursor>,
    filter: u64,
}

/// The end of a page.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Cursor {
    filter: u64,
    /// The lower bound of time that the filters came to.
    pub(crate) since: Option<Timestamp>,
    /// The upper one.
    pub(crate) until: Option<Timestamp>,
    /// The last item.
    pub(crate) key: Vec<u8>,
}

impl Paging {
    /// Reads `limit` and `cursor`.
    pub(crate) fn read(asked: &Asked) -> Result<Self, Problem> {
        let (parameters, default) = (asked.parameters(), asked.limit.unwrap_or(LIMIT_DEFAULT));
        let limit = parameters.read::<u64>("limit")?.unwrap_or(default as u64);
        if !(1..=LIMIT_MAX as u64).contains(&limit) {
            let detail = format!("limit: must be from 1 to {LIMIT_MAX}, got {limit}.");
            let problem = Problem::new(&kinds::INVALID_PARAMETER, detail);
            return Err(problem.over("limit", LIMIT_MAX as u64, limit));
        }
        // What somebody else may see goes on elsewhere.
        let Principal { tenant, sites, .. } = &asked.principal;
        let filter = parameters.filter_hash(&format!("{} {tenant} {sites:?}", asked.path));
        let cursor =
            parameters.one("cursor")?.map(|text| Cursor::read(text, filter)).transpose()?;
        Ok(Self { limit: limit as usize, cursor, filter })
    }

    /// Reads the device filters. A later page keeps the `seen_since` that the first one came to.
    pub(crate) fn device_filter(
        &self,
        parameters: &Parameters<'_>,
        view: &View<'_>,
    ) -> Result<Filter, Problem> {
        let mut filter = device_filter::read(parameters, view.at())?;
        view.check_sites(&filter.terms).map_err(crate::query::Error::from)?;
        view.follow_merges(&mut filter.terms);
        if let Some(cursor) = &self.cursor {
            filter.seen_since = cursor.since;
        }
        Ok(filter)
    }

    /// The last item of the page before, by a reader of its key.
    pub(crate) fn after<K>(
        &self,
        key: impl FnOnce(&[u8]) -> Option<K>,
    ) -> Result<Option<K>, Problem> {
        let Some(cursor) = &self.cursor else { return Ok(None) };
        key(&cursor.key).map(Some).ok_or_else(invalid)
    }

    /// Takes the page after the cursor from `rows`, whose keys must be unique and ascending.
    pub(crate) fn take<I, K, T>(
        &self,
        rows: impl Iterator<Item = I>,
        key: impl Fn(&I) -> K,
        view: impl FnMut(&I) -> T,
    ) -> Result<Taken<T>, Problem>
    where
        K: Ord + Into<Vec<u8>> + for<'k> TryFrom<&'k [u8]>,
    {
        let after = self.after(|bytes| K::try_from(bytes).ok())?;
        let rows = rows.skip_while(|row| after.as_ref().is_some_and(|after| key(row) <= *after));
        Ok(take(rows, (self.limit, usize::MAX), |row| key(row).into(), |_| true, view))
    }

    /// The page that ends with an item.
    pub(crate) fn page(
        &self,
        last: Option<Vec<u8>>,
        since: Option<Timestamp>,
        until: Option<Timestamp>,
    ) -> Page {
        let cursor = |key| Cursor { filter: self.filter, since, until, key };
        Page { next: last.map(|key| cursor(key).to_string()), limit: self.limit }
    }
}

/// A cursor key that sorts higher numbers first.
pub(crate) const fn descending(number: u64) -> [u8; 8] {
    (!number).to_be_bytes()
}

/// Items as the text of a JSON array: written while the state is held, once, without a tree between.
#[derive(Debug, Default)]
pub(crate) struct Rows {
    text: Vec<u8>,
    pub(super) count: usize,
}

impl Rows {
    /// None yet, with room for so many bytes.
    pub(crate) fn with_room(bytes: usize) -> Self {
        Self { text: Vec::with_capacity(bytes), count: 0 }
    }

    /// Adds an item. One that cannot be written, which none of ours is, is left out whole.
    pub(crate) fn push(&mut self, item: &impl Serialize) {
        self.push_by(|text| serde_json::to_writer(text, item));
    }

    /// The same of an item that is written in its own way.
    pub(crate) fn push_by(&mut self, write: impl FnOnce(&mut Vec<u8>) -> serde_json::Result<()>) {
        let length = self.text.len();
        if length > 0 {
            self.text.push(b',');
        }
        match write(&mut self.text) {
            Ok(()) => self.count += 1,
            Err(_) => self.text.truncate(length),
        }
    }

    /// The text of a [`List`].
    pub(crate) fn into_list(self, page: &Page, meta: &Meta) -> serde_json::Result<Vec<u8>> {
        let mut text = b"{\"data\":[".to_vec();
        text.reserve(self.text.len() + LIST_END);
        text.extend_from_slice(&self.text);
        text.extend_from_slice(b"],\"page\":");
        serde_json::to_writer(&mut text, page)?;
        text.extend_from_slice(b",\"meta\":");
        serde_json::to_writer(&mut text, meta)?;
        text.push(b'}');
        Ok(text)
    }
}

/// About how many bytes `page` and `meta` of a list take.
const LIST_END: usize = 512;

/// What was taken for a page, and whether there is more.
pub(crate) struct Taken<T> {
    /// The items.
    pub(crate) items: Vec<T>,
    /// The key of the last one looked at, where there is more.
    pub(crate) last: Option<Vec<u8>>,
}

/// Takes a page: at most `limit` that match, having looked at no more than `looks`.
pub(crate) fn take<I, T>(
    rows: impl Iterator<Item = I>,
    (limit, looks): (usize, usize),
    key: impl Fn(&I) -> Vec<u8>,
    matches: impl Fn(&I) -> bool,
    mut view: impl FnMut(&I) -> T,
) -> Taken<T> {
    let mut taken = Taken { items: Vec::new(), last: None };
    let mut latest: Option<I> = None;
    for (looked, row) in rows.enumerate() {
        if taken.items.len() >= limit || looked >= looks {
            taken.last = latest.as_ref().map(&key);
            break;
        }
        if matches(&row) {
            taken.items.push(view(&row));
        }
        latest = Some(row);
    }
    taken
}

/// Hexadecimal after `c_`.
impl std::fmt::Display for Cursor {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let time = |time: Option<Timestamp>| time.map_or(u64::MAX, Timestamp::as_nanos);
        write!(f, "c_{:016x}{:016x}{:016x}", self.filter, time(self.since), time(self.until))?;
        HEXLOWER.encode_write(&self.key, f)
    }
}

impl Cursor {
    fn read(text: &str, filter: u64) -> Result<Self, Problem> {
        let cursor = Self::parse(text).ok_or_else(invalid)?;
        if cursor.filter == filter {
            return Ok(cursor);
        }
        let detail = "The cursor was issued for a different list or different filters.";
        let hint = "Use the same filters as on the first page, or restart without a cursor.";
        Err(Problem::new(&kinds::CURSOR_MISMATCH, detail).at("cursor").hint(hint))
    }

    fn parse(text: &str) -> Option<Self> {
        let digits =
            text.strip_prefix("c_").filter(|all| all.len() <= 2 * (24 + KEY_LENGTH_MAX))?;
        let mut bytes = HEXLOWER_PERMISSIVE.decode(digits.as_bytes()).ok()?;
        let key = (bytes.len() > 24).then(|| bytes.split_off(24))?;
        let word = |at: usize| Some(u64::from_be_bytes(bytes.get(at..at + 8)?.try_into().ok()?));
        let time = |at: usize| {
            Some(word(at)?).map(|n| (n != u64::MAX).then_some(Timestamp::from_nanos(n)))
        };
        Some(Self { filter: word(0)?, since: time(8)?, until: time(16)?, key })
    }
}

fn invalid() -> Problem {
    let hint = "Pass page.next from the previous response unchanged, or restart without a cursor.";
    Problem::new(&kinds::INVALID_CURSOR, "The cursor is malformed.").at("cursor").hint(hint)
}

/// The header `Link` (RFC 8288) to the next page.
pub(crate) fn link(asked: &Asked, page: &Page) -> Option<HeaderValue> {
    let next = page.next.as_deref()?;
    let kept = asked.raw.split('&').filter(|pair| !pair.is_empty() && !pair.starts_with("cursor="));
    let query = kept.chain([format!("cursor={next}").as_str()]).collect::<Vec<_>>().join("&");
    let query = query.replace('<', "%3C").replace('>', "%3E");
    // Some clients send letters beyond ASCII unescaped, which `from_str` refuses.
    HeaderValue::from_bytes(format!("<{}?{query}>; rel=\"next\"", asked.path).as_bytes()).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_round_trip_and_hostile_ones_are_refused() {
        let cursor = Cursor {
            filter: 7,
            since: Some(Timestamp::from_nanos(9)),
            until: None,
            key: vec![1, 2, 255],
        };
        assert_eq!(Cursor::parse(&cursor.to_string()), Some(cursor.clone()));
        let long = format!("c_{}", "00".repeat(500));
        for text in ["", "c_", "c_0", "c_zz", "x_00", "c_+0+0", &"c_00".repeat(9), &long, "c_é"] {
            assert_eq!(Cursor::parse(text), None, "{text}");
        }
        assert_eq!(Cursor::parse(&format!("c_{}", "00".repeat(24))), None, "no key");
    }

    #[test]
    fn a_page_ends_at_its_limit_or_its_looks() {
        let rows: Vec<u8> = (0..10).collect();
        let page = |limit, looks, from: u8| {
            let rows = rows.iter().copied().skip_while(move |row| *row < from);
            take(rows, (limit, looks), |row| vec![*row], |row| row % 2 == 0, |row| *row)
        };
        let taken = page(2, 100, 0);
        assert_eq!((taken.items, taken.last), (vec![0, 2], Some(vec![2])));
        let taken = page(2, 3, 3);
        assert_eq!((taken.items, taken.last), (vec![4], Some(vec![5])));
        let taken = page(5, 100, 0);
        assert_eq!((taken.items, taken.last), (vec![0, 2, 4, 6, 8], Some(vec![8])));
        let taken = page(5, 100, 9);
        assert_eq!((taken.items, taken.last), (vec![], None));
    }
}
