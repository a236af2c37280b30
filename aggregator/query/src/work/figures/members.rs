//! The devices that the figures counted on each day of the last week, and those that came or went since.

use std::collections::{BTreeMap, BTreeSet};

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_domain::documents::FigureMembers;
use wardmesh_domain::state::resources::documents::Change;

use super::history::{self, start_of};
use super::{Figure, Source, filter_at, filter_of, protected_only};
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, QueryApi, aside};

/// The age of the day with which a week's change compares.
pub const WEEK_DAYS: u64 = 7;

/// The devices of all figures on one day. Their IDs fill most of one document.
pub const MEMBERS_MAX: u64 = 60_000;

/// The devices of some figures, by the figures' keys.
pub type Members = BTreeMap<String, Vec<DeviceId>>;

/// The direction in which a device has changed a figure.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Move {
    Added,
    Removed,
}

/// The seen devices that a figure counts now, at one site or at all. Empty for a figure of other things.
pub async fn current(
    api: &QueryApi,
    requester: &Requester,
    site: Option<SiteId>,
    figure: &Figure,
) -> Result<Vec<DeviceId>, Error> {
    match figure.source {
        Source::State(_) => Ok(Vec::new()),
        Source::Protected(protection) => {
            let reader = api.clone();
            let caller = requester.clone();
            aside(move || {
                let mut all = protected_only(&reader.pinned_for(&caller), protection);
                all.retain(|_, sites| site.as_ref().is_none_or(|site| sites.contains(site)));
                all.into_keys().collect()
            })
            .await
        }
        Source::Devices => {
            let now = api.view(requester).at();
            let there = filter_at(site.as_ref(), now)?;
            let filter = filter_of(figure.list, now)?;
            api.search(requester, move |found| found.index.select(&there).narrowed(&filter).ids())
                .await
        }
    }
}

/// The figures whose devices fit into one day's record. The largest are left out first.
pub(super) fn fitting<'a>(
    figures: impl Iterator<Item = &'a Figure>,
    values: &BTreeMap<String, u64>,
) -> Vec<&'a Figure> {
    let count = |figure: &Figure| values.get(figure.key).copied().unwrap_or(0);
    let mut figures = Vec::from_iter(figures.filter(|figure| figure.counts_devices()));
    figures.sort_by_key(|figure| count(figure));
    let mut sum = 0;
    figures.retain(|figure| {
        sum += count(figure);
        sum <= MEMBERS_MAX
    });
    figures
}

/// The change that records one day's devices until that day is over a week old.
pub fn put(site: Option<&SiteId>, day: u64, members: Members) -> Change {
    let sites = site.cloned().into_iter().collect();
    Change::put(&history::key(site, day), sites, &FigureMembers::from(members))
        .expiring(start_of(day + WEEK_DAYS + 1))
}

/// The devices that a figure counted on a day, at some sites or for `None` in the tenant. `None` if they were not recorded.
pub fn recorded(
    view: &View<'_>,
    sites: Option<&[SiteId]>,
    day: u64,
    figure: &Figure,
) -> Result<Option<BTreeSet<DeviceId>>, Error> {
    let scopes = sites.map_or_else(|| vec![None], |sites| sites.iter().map(Some).collect());
    let mut all = None;
    for site in scopes {
        let stored = view.document::<FigureMembers>(&history::key(site, day))?;
        match stored.and_then(|mut one| one.value.devices.remove(figure.key)) {
            // A device that was merged since then goes on as the merged device.
            Some(ids) => all
                .get_or_insert_with(BTreeSet::new)
                .extend(ids.into_iter().map(|id| view.whole_of(id))),
            None if history::recorded(view, site, day)?.contains_key(&day) => return Ok(None),
            // The site had no device then.
            None => {}
        }
    }
    Ok(all)
}

/// The devices that only one of two days counts, the added ones first.
pub fn moves(before: &BTreeSet<DeviceId>, now: &BTreeSet<DeviceId>) -> Vec<(Move, DeviceId)> {
    let added = now.difference(before).map(|id| (Move::Added, *id));
    added.chain(before.difference(now).map(|id| (Move::Removed, *id))).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::work::figures::FIGURES;

    #[test]
    fn the_largest_figures_are_left_out_of_a_full_record() {
        let values = [("devices", MEMBERS_MAX), ("vulnerable", MEMBERS_MAX - 9), ("high_risk", 9)];
        let values = values.map(|(key, count)| (key.to_owned(), count)).into();
        let kept = Vec::from_iter(fitting(FIGURES.iter(), &values).iter().map(|one| one.key));
        assert!(kept.ends_with(&["high_risk", "vulnerable"]), "{kept:?}");
        assert!(!kept.contains(&"devices") && !kept.contains(&"severe_findings"), "{kept:?}");
    }
}
