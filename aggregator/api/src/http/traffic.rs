//! Parameters, paging and metadata of the lists that are computed from rollups.

use std::hash::{BuildHasher, Hash};

use wardmesh_common::map::HashKey;
use wardmesh_model::envelope::Meta;
use wardmesh_model::system::data_gaps::PeriodWithoutData;
use wardmesh_store::rollups::{HOUR, Query, Scanned};

use crate::http::openapi::IntoParams;
use crate::http::page::{Paging, Taken};
use crate::http::problem::Problem;
use crate::query::Error;
use crate::query::format::time_of;
use crate::query::inventory::traffic::rebuilding;
use crate::query::view::View;

#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `flows::span` takes")]
pub(crate) struct SpanParameters {
    /// Filter by site.
    site: Option<String>,
    /// Start time: RFC 3339, or relative such as `-7d`. Defaults to all retained traffic.
    since: Option<String>,
    /// End time. An hour with traffic inside the span may count in full.
    until: Option<String>,
}

/// Names the span that was searched, and its periods without data. A list from incomplete rollups would look complete, so it is refused.
pub(crate) fn searched(
    view: &View<'_>,
    meta: Meta,
    query: &Query,
    scanned: &Scanned,
) -> Result<Meta, Error> {
    if scanned.is_rebuilding {
        return Err(rebuilding());
    }
    let hours = || scanned.hours.values().flatten().copied();
    let (since, until) = (
        query.since.or_else(|| hours().min()),
        query.until.or_else(|| Some(hours().max()?.plus(HOUR))),
    );
    let without_data = without_data(view, query);
    Ok(Meta { since: time_of(since), until: time_of(until), without_data, ..meta })
}

/// The periods without data of a query's sites, or else of its devices' sites.
pub(crate) fn without_data(view: &View<'_>, query: &Query) -> Vec<PeriodWithoutData> {
    let devices = query.devices.iter().flatten().filter_map(|id| view.device(*id));
    let own = Vec::from_iter(devices.flat_map(|one| Vec::from_iter(one.present_sites().cloned())));
    let sites = query.sites.as_deref().or((!own.is_empty()).then_some(&own));
    view.without_data(sites, query.since, query.until)
}

/// Takes a page of `(rank, unique key, item)`, the highest rank first.
pub(crate) fn ranked<K: Hash, I, T>(
    paging: &Paging,
    items: impl Iterator<Item = (u64, K, I)>,
    mut view: impl FnMut(&I) -> T,
) -> Result<Taken<T>, Problem> {
    let position =
        |rank: u64, key| u128::from(!rank) << 64 | u128::from(HashKey::default().hash_one(key));
    let mut items: Vec<_> = items.map(|(rank, key, item)| (position(rank, key), item)).collect();
    items.sort_unstable_by_key(|(position, _)| *position);
    paging.take(items.into_iter(), |(position, _)| position.to_be_bytes(), |(_, item)| view(item))
}
