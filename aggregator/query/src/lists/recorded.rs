//! States how far back the traffic behind a list goes and where it has gaps, so that "none" is not read as "never".

use std::collections::BTreeMap;

use wardmesh_common::time::Timestamp;
use wardmesh_inventory::local_time::local;
use wardmesh_model::system::data_gaps::PeriodWithoutData;
use wardmesh_store::rollups::Query;

use super::ListQuery;
use crate::requester::Requester;
use crate::system::data_gaps::in_words;
use crate::{Error, QueryApi};

#[derive(Default)]
pub(super) struct Recorded {
    /// One sentence for each day on which some sites' records begin, and one about their gaps.
    pub(super) limits: Vec<String>,
    pub(super) without_data: Vec<PeriodWithoutData>,
}

pub(super) async fn extent(
    api: &QueryApi,
    requester: &Requester,
    query: &ListQuery,
    since: Option<Timestamp>,
    until: Option<Timestamp>,
) -> Result<Recorded, Error> {
    let mut no_rows = Query::all(requester.principal.tenant.clone());
    no_rows.changed_after = u64::MAX;
    let ((), scanned) = api.fold_traffic(&requester.principal, no_rows, (), |(), _, _| {}).await?;
    let view = api.view(requester);
    let mut by_day = BTreeMap::<_, Vec<_>>::new();
    for site in view.sites().filter(|site| query.site.as_ref().is_none_or(|own| *own == site.id)) {
        let first = scanned.hours.get(&site.id).and_then(|hours| hours.first());
        let day = first.map(|at| local(&query.context.zone, *at).date());
        by_day.entry(day).or_default().push(if site.title.is_empty() {
            site.id.as_str()
        } else {
            &site.title
        });
    }
    let sentences = by_day.iter().map(|(day, sites)| {
        let at = if by_day.len() > 1 { format!(" at {}", sites.join(", ")) } else { String::new() };
        match day {
            Some(day) => format!("Traffic{at} is recorded since {}.", day.strftime("%-d %b %Y")),
            None => format!("No traffic is recorded{at}."),
        }
    });
    let without_data =
        view.without_data(query.site.as_ref().map(std::slice::from_ref), since, until);
    let gaps = in_words(&without_data).map(|periods| format!("Data is missing {periods}."));
    Ok(Recorded { limits: sentences.chain(gaps).collect(), without_data })
}
