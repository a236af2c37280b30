//! The headline figures. Each has one definition here, which the console, the CLI, the report and mail all show.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::detection::work::{Origin, Progress};
use wardmesh_domain::state::inventory::networks::SiteNetwork;
use wardmesh_domain::state::inventory::profile::Category;

use super::items;
use crate::inventory::device_filter;
use crate::inventory::device_search::{Filter, Overlap, Selection};
use crate::lists::FindingQuery;
use crate::requester::Requester;
use crate::view::Pinned;
use crate::{Error, QueryApi, aside};

pub mod history;
pub mod members;

/// The days that stand for a quarter.
pub const QUARTER_DAYS: u64 = 91;

#[derive(Clone, Copy)]
enum Source {
    /// The length of the device list that the figure's own query selects.
    Devices,
    /// The medical devices whose best deployed policy is of this kind.
    Protected(Protection),
    State(fn(&Pinned<'_>, &[SiteId]) -> Measured),
}

#[derive(Clone, Copy)]
enum Protection {
    AllowList,
    /// The level `contain`.
    Contain,
}

pub struct Figure {
    pub key: &'static str,
    pub title: &'static str,
    /// The page under `/console` that lists what it counts.
    pub list: &'static str,
    /// Whether it is a part of the medical devices, and so has a rate.
    pub is_share: bool,
    source: Source,
}

impl Figure {
    const fn count(
        key: &'static str,
        title: &'static str,
        list: &'static str,
        source: Source,
    ) -> Self {
        Self { key, title, list, is_share: false, source }
    }

    const fn share(
        key: &'static str,
        title: &'static str,
        list: &'static str,
        source: Source,
    ) -> Self {
        Self { key, title, list, is_share: true, source }
    }

    pub const fn counts_devices(&self) -> bool {
        !matches!(self.source, Source::State(_))
    }
}

/// The only figure that is no count, so the sum of several sites' values means nothing.
pub const DAYS_TO_REMEDIATE: &str = "days_to_remediate";

#[rustfmt::skip]
pub const FIGURES: [Figure; 16] = [
    Figure::count("severe_findings", "Severe findings", "/findings?severity=critical&severity=high", Source::State(severe_findings)),
    Figure::count("overdue_work", "Overdue work", "/work-items/all?filter=status:overdue", Source::State(overdue_work)),
    Figure::count("vulnerable_life_support", "Vulnerable life support", "/devices?vital=true&exposed=yes", Source::Devices),
    Figure::count("blind_spots", "Blind spots", "/coverage/networks?blind_spot=true", Source::State(blind_spots)),
    Figure::count("high_risk", "Devices at high risk", "/devices?risk=critical&risk=high", Source::Devices),
    Figure::count("devices", "Devices", "/devices", Source::Devices),
    Figure::count("medical_devices", "Medical devices", "/devices?category=medical", Source::Devices),
    Figure::share("vulnerable", "Vulnerable", "/devices?category=medical&exposed=yes", Source::Devices),
    Figure::share("exploited", "With a known exploited flaw", "/devices?category=medical&exposed=exploited", Source::Devices),
    Figure::share("unchecked", "Not fully checked", "/devices?category=medical&assessment=partly_checked&assessment=not_checked", Source::Devices),
    Figure::share("without_model", "Model unknown", "/devices?category=medical&model=unknown", Source::Devices),
    Figure::share("unlisted", "Not in the CMMS", "/devices?category=medical&listed=false", Source::Devices),
    Figure::share("segmented", "Segmented", "/segmentation", Source::Protected(Protection::AllowList)),
    Figure::count(DAYS_TO_REMEDIATE, "Median days to remediate", "/work-items/all?filter=*", Source::State(days_to_remediate)),
    Figure::share("contained", "Contained", "/segmentation", Source::Protected(Protection::Contain)),
    Figure::count("unidentified", "Unidentified in clinical networks", "/devices?class=unknown&zone=clinical", Source::Devices),
];

/// The value of one figure.
#[derive(Clone, Debug, Default)]
pub struct Measured {
    /// `None` for a median of nothing.
    pub total: Option<u64>,
    /// What is at several sites counts at each.
    pub by_site: BTreeMap<String, u64>,
    /// For a count of devices: the same with the listed units that no sensor has seen, apart from those that may be these devices.
    pub with_listed: Option<Box<Self>>,
}

impl Measured {
    /// Adds some devices, at one of their sites or at all.
    fn and(mut self, devices: &Selection<'_>, only: Option<&SiteId>) -> Self {
        *self.total.get_or_insert(0) += devices.total();
        for (site, count) in devices.totals_by_site() {
            if only.is_none_or(|only| only.as_str() == site) {
                *self.by_site.entry(site.to_owned()).or_default() += count;
            }
        }
        self
    }

    fn without(mut self, overlap: &Overlap<'_>) -> Self {
        self.total = self.total.map(|total| total - overlap.total);
        for (site, count) in &mut self.by_site {
            *count -= overlap.by_site.get(site.as_str()).unwrap_or(&0);
        }
        self
    }

    /// Counts things by their sites. An empty `chosen` stands for all sites.
    fn of<S: IntoIterator<Item = SiteId>>(
        things: impl Iterator<Item = S>,
        chosen: &[SiteId],
    ) -> Self {
        let (mut total, mut by_site) = (0, BTreeMap::new());
        for sites in things {
            let here: BTreeSet<_> = crate::inserted(
                sites.into_iter().filter(|site| chosen.is_empty() || chosen.contains(site)),
            );
            total += u64::from(chosen.is_empty() || !here.is_empty());
            here.iter().for_each(|site| *by_site.entry(site.to_string()).or_default() += 1);
        }
        Self { total: Some(total), by_site, with_listed: None }
    }
}

/// Pending findings of high or critical severity. A campaign or an incident counts once, with its parts.
fn severe_findings(view: &Pinned<'_>, chosen: &[SiteId]) -> Measured {
    let mut query = FindingQuery::default();
    query.one_of("severity", &["critical", "high"]);
    query.one_of("status", &["pending"]);
    query.one_of("site", chosen);
    query.nested = true;
    Measured::of(view.select_findings(&query).map(|finding| finding.sites.clone()), chosen)
}

fn overdue_work(view: &Pinned<'_>, chosen: &[SiteId]) -> Measured {
    let (all, now) = (Vec::from_iter(view.sites().map(|site| site.id.clone())), view.at());
    let sites = view.work_items().filter(|item| item.is_overdue(now)).map(|item| {
        let is_left = |site: &&SiteId| items::is_left_at(&item, std::slice::from_ref(site));
        all.iter().filter(is_left).cloned().collect::<Vec<_>>()
    });
    Measured::of(sites, chosen)
}

fn blind_spots(view: &Pinned<'_>, chosen: &[SiteId]) -> Measured {
    let blind = view.rows::<SiteNetwork>().filter(|row| view.is_blind_spot(row) == Some(true));
    Measured::of(blind.map(|row| [row.network.site.clone()]), chosen)
}

/// The medical devices that have this protection and no better one, each with its sites.
fn protected_only(view: &Pinned<'_>, protection: Protection) -> BTreeMap<DeviceId, Vec<SiteId>> {
    let segmented = protected(view, true);
    match protection {
        Protection::AllowList => segmented,
        Protection::Contain => {
            let mut contained = protected(view, false);
            contained.retain(|id, _| !segmented.contains_key(id));
            contained
        }
    }
}

/// The medical devices that deployed allow-lists protect, or else the level `contain`, each with its sites.
fn protected(view: &Pinned<'_>, is_allow_list: bool) -> BTreeMap<DeviceId, Vec<SiteId>> {
    let mut protected = BTreeMap::<_, Vec<_>>::new();
    for one in view.protections().iter().filter(|one| one.is_allow_list == is_allow_list) {
        for id in &one.devices {
            let sites = protected.entry(view.whole_of(*id)).or_default();
            if !sites.contains(&one.site) {
                sites.push(one.site.clone());
            }
        }
    }
    protected.retain(|id, _| {
        view.device(*id).is_some_and(|device| device.category() == Some(Category::Medical))
    });
    protected
}

/// From the creation of work to the completion of a unit, for the units of the last quarter. A started day counts.
fn days_to_remediate(view: &Pinned<'_>, chosen: &[SiteId]) -> Measured {
    let (since, mut days) = (view.at().minus(Duration::from_hours(24 * QUARTER_DAYS)), Vec::new());
    for item in view.work_items().filter(|item| item.task.origin != Origin::Finding) {
        let done = item
            .units
            .iter()
            .filter(|unit| matches!(unit.progress, Progress::Fixed | Progress::Done));
        let here = done.filter(|unit| {
            chosen.is_empty() || unit.site.as_ref().is_some_and(|site| chosen.contains(site))
        });
        days.extend(
            here.filter(|unit| unit.at >= since)
                .map(|unit| unit.at.since(item.created.0).as_secs().div_ceil(86_400)),
        );
    }
    days.sort_unstable();
    Measured { total: days.get(days.len() / 2).copied(), ..Measured::default() }
}

/// The filter of a device list's address.
fn filter_of(list: &str, now: Timestamp) -> Result<Filter, Error> {
    let query = list.split_once('?').map_or("", |(_, query)| query);
    let filter = device_filter::read(&device_filter::stored(query)?.parameters(), now)?;
    Ok(Filter { external: Some(false), ..filter })
}

/// The filter of all devices at one site, or at all.
fn filter_at(site: Option<&SiteId>, now: Timestamp) -> Result<Filter, Error> {
    filter_of(&site.map(|site| format!("?site={site}")).unwrap_or_default(), now)
}

/// Every figure in the order of [`FIGURES`], for one site or for all that the caller sees.
pub async fn measure(
    api: &QueryApi,
    requester: &Requester,
    site: Option<SiteId>,
) -> Result<Vec<Measured>, Error> {
    let reader = api.clone();
    let caller = requester.clone();
    let chosen = Vec::from_iter(site.clone());
    let summaries = api.finding_summaries(requester).await?;
    let (mut all, filters) = aside(move || {
        let view = reader.pinned_for(&caller);
        view.read_summaries(summaries);
        let mut all = Vec::new();
        let mut filters = Vec::new();
        for (place, figure) in FIGURES.iter().enumerate() {
            all.push(match figure.source {
                Source::State(count) => count(&view, &chosen),
                Source::Protected(protection) => {
                    Measured::of(protected_only(&view, protection).into_values(), &chosen)
                }
                Source::Devices => {
                    filters.push((place, filter_of(figure.list, view.at())?));
                    Measured::default()
                }
            });
        }
        Ok::<_, Error>((all, filters))
    })
    .await??;
    let there = filter_at(site.as_ref(), api.view(requester).at())?;
    api.search(requester, move |found| {
        let seen = found.index.select(&there);
        let unseen = found.index.select(&Filter { with_unseen: true, without_seen: true, ..there });
        for (place, filter) in filters {
            let devices = seen.narrowed(&filter);
            let listed = unseen.narrowed(&filter);
            let own = Measured::default().and(&devices, site.as_ref());
            let with_listed =
                own.clone().and(&listed, site.as_ref()).without(&devices.overlap(&listed));
            all[place] = Measured { with_listed: Some(Box::new(with_listed)), ..own };
        }
        all
    })
    .await
}
