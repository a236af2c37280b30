//! Records the figures at the end of each UTC day, and reads them back.
//!
//! A site is measured as a caller limited to that site would see it, so its history tells nothing of other sites.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::FigureDays;
use wardmesh_domain::state::resources::documents::{ABSENT, Change};
use wardmesh_domain::state::resources::risk_history::{DAYS_MAX, RiskHistory, day};

use super::members::{self, Members};
use super::{DAYS_TO_REMEDIATE, FIGURES, measure};
use crate::access::principal::Principal;
use crate::requester::Requester;
use crate::view::View;
use crate::{Error, QueryApi};

const DAYS_PER_DOCUMENT: u64 = 32;

/// Whether a day was imported, and its values by the figures' keys.
pub type Day = (bool, BTreeMap<String, u64>);

pub fn start_of(day: u64) -> Timestamp {
    Timestamp::EPOCH.plus(Duration::from_hours(24 * day))
}

pub(super) fn key(site: Option<&SiteId>, block: u64) -> String {
    format!("{}/{block}", site.map_or("*", SiteId::as_str))
}

/// The days of one site, or of the tenant. Those from before the figures were recorded have what the risk trend knows.
pub(super) fn recorded(
    view: &View<'_>,
    site: Option<&SiteId>,
    first: u64,
) -> Result<BTreeMap<u64, Day>, Error> {
    let risks = view
        .rows::<RiskHistory>()
        .filter(|row| row.site.as_ref() == site)
        .flat_map(|row| &row.days);
    let of_risk = risks.map(|(at, tally)| {
        let (devices, high) = (tally.levels.iter().sum(), tally.levels.iter().rev().take(2).sum());
        (
            day(*at),
            (false, [("devices".to_owned(), devices), ("high_risk".to_owned(), high)].into()),
        )
    });
    let mut days: BTreeMap<_, _> = crate::inserted(of_risk);
    let today = day(view.at());
    for block in first / DAYS_PER_DOCUMENT..=today / DAYS_PER_DOCUMENT {
        days.extend(
            view.document::<FigureDays>(&key(site, block))?
                .into_iter()
                .flat_map(|stored| stored.value.days),
        );
    }
    days.retain(|day, _| (first..today).contains(day));
    Ok(days)
}

/// The days from `first` until yesterday. For some sites it is their sum, and for `None` that of the tenant.
pub fn read(
    view: &View<'_>,
    sites: Option<&[SiteId]>,
    first: u64,
) -> Result<BTreeMap<u64, Day>, Error> {
    let Some(sites) = sites else { return recorded(view, None, first) };
    let mut sum = BTreeMap::<u64, Day>::new();
    for site in sites {
        for (day, (is_imported, values)) in recorded(view, Some(site), first)? {
            let total = sum.entry(day).or_default();
            total.0 |= is_imported;
            for (key, value) in
                values.into_iter().filter(|(key, _)| sites.len() == 1 || key != DAYS_TO_REMEDIATE)
            {
                let count = total.1.entry(key).or_default();
                *count = count.saturating_add(value);
            }
        }
    }
    Ok(sum)
}

/// The changes that add days to a history. A day that it has stays as it is.
pub fn add(
    view: &View<'_>,
    site: Option<&SiteId>,
    days: &BTreeMap<u64, Day>,
) -> Result<Vec<Change>, Error> {
    let (days, mut changes) = (Vec::from_iter(days), Vec::new());
    for part in
        days.chunk_by(|(one, _), (next, _)| *one / DAYS_PER_DOCUMENT == *next / DAYS_PER_DOCUMENT)
    {
        let block = part[0].0 / DAYS_PER_DOCUMENT;
        let stored = view.document::<FigureDays>(&key(site, block))?;
        let (mut all, revision) =
            stored.map_or((FigureDays::default(), ABSENT), |one| (one.value, one.row.revision));
        for (day, values) in part {
            all.days.entry(**day).or_insert_with(|| (*values).clone());
        }
        let change = Change::put(&key(site, block), site.cloned().into_iter().collect(), &all);
        changes.push(
            change
                .expecting(revision)
                .expiring(start_of((block + 1) * DAYS_PER_DOCUMENT + DAYS_MAX)),
        );
    }
    Ok(changes)
}

/// Records yesterday's figures, if the tenant had devices then and they are not recorded yet.
pub async fn record_due(api: &QueryApi, tenant: TenantId) -> Result<(), Error> {
    let system = Principal::system(tenant);
    let (yesterday, sites) = {
        let view = api.view_of(&system);
        let yesterday = day(view.at()).saturating_sub(1);
        let known = recorded(&view, None, yesterday)?;
        if known.get(&yesterday).is_none_or(|(_, values)| values.contains_key(FIGURES[0].key)) {
            return Ok(());
        }
        (
            yesterday,
            Vec::from_iter(
                view.sites().filter(|site| site.devices > 0).map(|site| Some(site.id.clone())),
            ),
        )
    };
    let of_tenant = values(api, &Requester::new(system.clone())).await?;
    // The tenant's counts choose for every site, so that all sites together record about as many devices.
    let with_members = members::fitting(FIGURES.iter(), &of_tenant);
    // The tenant's own day comes last, because it marks the work as done.
    for site in sites.into_iter().chain([None]) {
        let scoped = Requester::new(Principal {
            sites: site.clone().map(|site| vec![site]),
            ..system.clone()
        });
        let values = if site.is_some() { values(api, &scoped).await? } else { of_tenant.clone() };
        let mut devices = Members::new();
        for figure in members::fitting(with_members.iter().copied(), &values) {
            let ids = members::current(api, &scoped, None, figure).await?;
            devices.insert(figure.key.to_owned(), ids);
        }
        let change = members::put(site.as_ref(), yesterday, devices);
        // A full document table must not cost the trend its day.
        if let Err(cause) = api.write_access(&system, vec![change], None).await {
            tracing::warn!(?cause, "the devices behind yesterday's figures were not recorded");
        }
        let changes =
            add(&api.view_of(&system), site.as_ref(), &[(yesterday, (false, values))].into())?;
        api.write_access(&system, changes, None).await?;
    }
    Ok(())
}

/// The present value of each figure that has one, by its key.
async fn values(api: &QueryApi, scoped: &Requester) -> Result<BTreeMap<String, u64>, Error> {
    let measured = FIGURES.iter().zip(measure(api, scoped, None).await?);
    Ok(measured.filter_map(|(figure, one)| Some((figure.key.to_owned(), one.total?))).collect())
}
