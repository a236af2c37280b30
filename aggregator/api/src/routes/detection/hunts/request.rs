//! The request to start a hunt.

use std::time::Duration;

use wardmesh_common::time::span;
use wardmesh_detection::indicators::{IndicatorList, Remarks};
use wardmesh_domain::state::detection::hunts::{LIST_BYTES_MAX, Options};
use wardmesh_model::detection::hunts::NewHunt;

use crate::query::parameters::moment_of;
use crate::routes::prelude::*;

const WATCH_DEFAULT: Duration = Duration::from_hours(30 * 24);
const WATCH_MAX: Duration = Duration::from_hours(366 * 24);

/// The indicators of a request.
pub(super) struct Indicators {
    /// The canonical indicators with their terms, one a line.
    pub(super) list: String,
    pub(super) has_terms: bool,
    pub(super) remarks: Remarks,
}

pub(super) fn indicators_of(request: &NewHunt) -> Result<Indicators, Problem> {
    let invalid = |cause: String| Problem::field("/indicators", cause);
    let mut list = IndicatorList::default();
    request.indicators.iter().try_for_each(|text| list.add(text)).map_err(invalid)?;
    request
        .stix
        .iter()
        .try_for_each(|bundle| list.add_json(bundle))
        .map_err(|cause| Problem::field("/stix", cause))?;
    request
        .file
        .iter()
        .try_for_each(|text| list.add_file(text.as_bytes()))
        .map_err(|cause| Problem::field("/file", cause))?;
    list.fit();
    let lines = list.lines();
    let has_terms = lines != list.values();
    let text = lines.join("\n");
    match text.len() {
        0 => Err(invalid("at least one indicator is required".to_owned())),
        1..=LIST_BYTES_MAX => Ok(Indicators { list: text, has_terms, remarks: list.remarks }),
        bytes => Err(invalid(format!(
            "the indicators take {bytes} bytes and the limit is {LIST_BYTES_MAX}; split the list"
        ))),
    }
}

/// `own` is the caller's site scope.
pub(super) fn hunt_options(
    request: &NewHunt,
    state: &View<'_>,
    own: Option<&[SiteId]>,
) -> Result<Options, Problem> {
    let site = |name: &String| {
        let site = state.sites().find(|site| site.id.as_str() == name);
        site.map(|site| site.id.clone())
            .ok_or_else(|| Problem::no_such("site", format!("{name:.80}")))
    };
    let mut sites = match own {
        // An empty list would mean every site.
        Some([]) => return Err(Problem::field("/sites", "this token has access to no site")),
        Some(own) if request.sites.is_empty() => own.to_vec(),
        _ => request.sites.iter().map(site).collect::<Result<_, _>>()?,
    };
    sites.sort_unstable();
    sites.dedup();
    let since =
        request.since.as_deref().map(|text| moment_of("/since", text, state.at())).transpose()?;
    Ok(Options {
        sites,
        since,
        is_lookup: request.lookup,
        watch_until: hunt_expiry(request, state.at())?,
    })
}

fn hunt_expiry(request: &NewHunt, now: Timestamp) -> Result<Option<Timestamp>, Problem> {
    let text = match (&request.expires, request.watch) {
        (None, watch) => return Ok(watch.then(|| now.plus(WATCH_DEFAULT))),
        (Some(_), false) => {
            return Err(Problem::field("/expires", "'expires' requires 'watch'"));
        }
        (Some(text), true) => text,
    };
    let until =
        span(text.trim_start_matches('+')).map(|span| now.plus(span)).or_else(|| text.parse().ok());
    until.filter(|until| *until > now && until.since(now) <= WATCH_MAX).map(Some).ok_or_else(|| {
        Problem::field(
            "/expires",
            format!("'{text:.80}' is not a time within the next year or a duration such as 7d"),
        )
    })
}
