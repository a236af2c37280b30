//! The list of exposures: one row for each device and advisory.

use std::collections::BTreeMap;
use std::sync::Arc;

use wardmesh_common::id::{DeviceId, SiteId};
use wardmesh_inventory::keys::key_of;
use wardmesh_model::sets::RiskLevel;
use wardmesh_vulnerabilities::exposures::{SharedExposure, Survey, Urgency};

use super::{Job, ListQuery, Listed, Want};
use crate::Error;
use crate::format::{cvss, severity};
use crate::inventory::device_search::Search;
use crate::lists::language::{Cell, Path, Row, Schema, Sort, Source, Term};

/// A large fleet has hundreds of millions of exposures, so a query that must read each one takes at most this many.
const ROWS_MAX: usize = 500_000;

pub(super) static SCHEMA: Schema = Schema {
    name: "exposures",
    fields: FIELDS,
    filter: "state:open",
    sort: "-priority,advisory",
    columns: "advisory,urgency,device,software,fixed_in,state,site",
};

crate::fields! { for<'a> |row: &'a Exposure<'a>|
    "id" "Exposure ID" Text => format!("{}~{}", row.device, row.shared.advisory.notice.id);
    "advisory" "Advisory" Text => Cell::from(&row.shared.advisory.notice.id).also(row.shared.cves());
    "title" "Title" Text => &row.shared.advisory.notice.title;
    "cve" "CVE" Text => Cell::from_iter(row.shared.cves());
    "state" "State" Choice(&["open", "affected", "likely", "unknown", "mitigated", "accepted", "fixed", "not_affected"]) =>
        Cell::from(row.shared.standing.as_str()).also(row.shared.urgency.map(|_| "open"));
    "urgency" "Urgency" Level(&["routine", "soon", "now"]) => row.shared.urgency.map(Urgency::as_str);
    "priority" "Priority" Number => row.shared.priority;
    "severity" "Severity" Level(RiskLevel::WORDS) => row.shared.hit.cvss.map(|score| severity(score).as_str());
    "cvss" "CVSS" Number => row.shared.hit.cvss.filter(|_| !row.shared.is_letter()).map(cvss);
    "exploited" "Known exploited" Flag => row.shared.hit.is_exploited;
    "epss" "EPSS, %" Number => row.shared.advisory.likelihood.map(|millionths| f64::from(millionths / 100) / 100.0);
    "software" "Software" Product => Cell::from(row.shared.part.label()).also([row.shared.part.software.title()]);
    "fixed_in" "Fixed in" Text => row.shared.fixed_version();
    "imported" "Advisory imported" Time => row.shared.advisory.since.0;
    "site" "Site" Site => Cell::from_iter(row.sites.iter().map(SiteId::as_str));
    "device" "Device" Device => row.device;
}

#[derive(Clone, Copy)]
struct Exposure<'a> {
    shared: SharedExposure<'a>,
    /// A hash of the advisory's ID.
    flaw: u64,
    device: DeviceId,
    sites: &'a [SiteId],
}

impl Row for Exposure<'_> {
    fn cell(&self, field: usize) -> Cell<'_> {
        read(self, field)
    }

    /// The rows of one advisory stay together.
    fn key(&self) -> u128 {
        const MIXER: u128 = 0x9e37_79b9_7f4a_7c15_f39c_c060_5ced_c835;
        u128::from(self.flaw) << 64 | self.device.0.0.wrapping_mul(MIXER) >> 64
    }

    fn text(&self) -> String {
        let notice = &self.shared.advisory.notice;
        [&*notice.id, &notice.title, &self.shared.cves().join(" "), &self.shared.part.label()]
            .join("\n")
    }

    fn devices(&self) -> Vec<DeviceId> {
        vec![self.device]
    }
}

/// Each of these flaws on each of these devices.
struct Block<'a> {
    flaws: Vec<Exposure<'a>>,
    devices: Vec<(DeviceId, &'a [SiteId])>,
}

impl<'a> Block<'a> {
    fn rows(&self, flaw: Exposure<'a>) -> impl Iterator<Item = Exposure<'a>> {
        self.devices.iter().map(move |&(device, sites)| Exposure { device, sites, ..flaw })
    }
}

fn is_of_site(path: &Path) -> bool {
    path.name == "site"
}

fn is_of_device(path: &Path) -> bool {
    is_of_site(path) || path.needs_devices()
}

fn passing<'a>(
    all: Vec<Exposure<'a>>,
    terms: &[Term],
    devices: Option<&Search<'_>>,
) -> impl Iterator<Item = Exposure<'a>> + use<'a> {
    let mut rows = Vec::from_iter(0..all.len() as u32);
    Source { table: &all, devices }.narrow(&mut rows, terms);
    rows.into_iter().map(move |row| all[row as usize])
}

/// The exposures that pass some terms, each of which reads only the flaw or only the device.
fn blocks<'a>(survey: &'a Survey, terms: Vec<Term>, index: Option<&Search<'_>>) -> Vec<Block<'a>> {
    let (of_devices, of_flaws): (Vec<_>, Vec<_>) =
        terms.into_iter().partition(|term| term.path().is_some_and(is_of_device));
    let (of_sites, of_devices): (Vec<_>, Vec<_>) =
        of_devices.into_iter().partition(|term| term.path().is_some_and(is_of_site));
    // Devices share a few sets of sites, so each set is tested once.
    let mut verdicts = BTreeMap::<&[SiteId], bool>::new();
    let each = survey.cohorts().filter_map(|cohort| {
        let (device, sites) = cohort.devices().next()?;
        let flaws = cohort.exposures().into_iter().map(|shared| Exposure {
            shared,
            flaw: key_of(&shared.advisory.notice.id) as u64,
            device,
            sites,
        });
        let flaws = Vec::from_iter(passing(flaws.collect(), &of_flaws, index));
        let any = *flaws.first()?;
        let mut block = Block { flaws, devices: cohort.devices().collect() };
        if !of_sites.is_empty() {
            block.devices.retain(|&(device, sites)| {
                let row = Exposure { device, sites, ..any };
                let passes = || passing(vec![row], &of_sites, index).next().is_some();
                *verdicts.entry(sites).or_insert_with(passes)
            });
        }
        if !of_devices.is_empty() {
            block.devices = passing(block.rows(any).collect(), &of_devices, index)
                .map(|row| (row.device, row.sites))
                .collect();
        }
        Some(block)
    });
    each.collect()
}

/// A superset of the first `count` rows after a place, in an order that reads only the flaws.
fn first_rows<'a>(
    blocks: &[Block<'a>],
    sort: &[Sort],
    after: &[u8],
    count: usize,
) -> Vec<Exposure<'a>> {
    let mut runs = Vec::new();
    for block in blocks {
        for (row, flaw) in (0..).zip(&block.flaws) {
            let mut start = Vec::new();
            Source { table: &block.flaws, devices: None }.append_place(&mut start, row, sort);
            start.extend(flaw.flaw.to_be_bytes());
            runs.extend(
                (*start > *after || after.starts_with(&start)).then_some((start, block, *flaw)),
            );
        }
    }
    runs.sort_unstable_by(|a, b| a.0.cmp(&b.0));
    let mut rows = Vec::new();
    for tied in runs.chunk_by(|a, b| a.0 == b.0) {
        let mut best = BTreeMap::new();
        for (start, block, flaw) in tied {
            let rest = after
                .strip_prefix(&start[..])
                .and_then(|rest| rest.try_into().ok())
                .map(u64::from_be_bytes);
            for row in block.rows(*flaw) {
                let key = row.key() as u64;
                let is_late = best.len() >= count
                    && best.last_key_value().is_some_and(|(last, _)| *last < key);
                if Some(key) > rest && !is_late {
                    best.insert(key, row);
                    if best.len() > count {
                        best.pop_last();
                    }
                }
            }
        }
        rows.extend(best.into_values());
        if rows.len() >= count {
            break;
        }
    }
    rows
}

fn list(query: &ListQuery, survey: &Survey, index: Option<&Search<'_>>) -> Result<Listed, Error> {
    let (of_pairs, others): (Vec<_>, Vec<_>) =
        query.all_terms().into_iter().partition(|term| matches!(term.name(), "q" | "id"));
    let blocks = blocks(survey, others, index);
    let total = blocks.iter().map(|block| block.flaws.len() * block.devices.len()).sum();
    let sorts_pairs = query.sort.iter().any(|key| key.path.name == "id" || is_of_device(&key.path));
    if let Want::Page { after, limit } = &query.want
        && of_pairs.is_empty()
        && query.group.is_empty()
        && !sorts_pairs
    {
        let mut listed =
            query.answer_from(&first_rows(&blocks, &query.sort, after, limit + 1), index)?;
        listed.summary.total = total;
        return Ok(listed);
    }
    if total > ROWS_MAX {
        let cause = format!(
            "more than {ROWS_MAX} exposures match, too many to search, group, watch or sort by device; add a term such as urgency:now or device.category:medical"
        );
        return Err(Error::parameter("filter", cause));
    }
    let rows =
        blocks.iter().flat_map(|block| block.flaws.iter().flat_map(|flaw| block.rows(*flaw)));
    query.answer_from(&rows.collect(), index)
}

pub(super) fn job(survey: Arc<Survey>) -> Job {
    Box::new(move |query, index| list(query, &survey, index))
}
