//! The same is done at several sites within a day: somebody goes from one to the next.
//!
//! By event time and by spells: late batches fall where they belong, and what two sites saw months apart is no
//! campaign.

use std::collections::BTreeMap;
use std::time::Duration;

use wardmesh_common::id::SiteId;
use wardmesh_common::rule::RuleName;
use wardmesh_common::time::Timestamp;

use super::super::{
    EventRef, Incident, REFERENCES_MAX, Rule, Severity, Spell, Spread, Subject, Verdict,
};

/// Sites at which it has to be done: two may well have the same auditor on one day.
pub const SITES_MIN: usize = 3;

/// How far apart: who moves by hand needs hours, and less would miss them.
const WINDOW: Duration = Duration::from_hours(24);

/// Sites that are named in words and in detail.
const NAMED_MAX: usize = 32;

/// Raises `campaign`; counts spells.
pub(super) struct Campaign;

impl Rule for Campaign {
    fn cause(&self) -> &'static str {
        RuleName::Campaign.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::Campaign]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Spread(Spread { hit, spared, unseen }) = subject else {
            return None;
        };
        let name = hit.first()?.name;
        let latest = latest(hit)?;
        let mut order: Vec<_> = hit.iter().filter_map(|at| Part::of(at, latest)).collect();
        order.sort_unstable_by_key(|part| (part.from, part.at.site));
        let is_part = |site: &SiteId| order.iter().any(|part| part.at.site == site);
        let hit = hit.iter().map(|at| at.site).filter(|site| !is_part(site));
        let mut others: Vec<_> = hit.chain(spared.iter().copied()).collect();
        others.sort_unstable();
        Some(verdict(name, &order, Others { spared: &others, unseen }))
    }
}

/// The sites at which it was not seen.
#[derive(Clone, Copy)]
struct Others<'a> {
    /// Though somebody looks.
    spared: &'a [&'a SiteId],
    /// Where nobody looks, which is no sign of peace.
    unseen: &'a [&'a SiteId],
}

impl Others<'_> {
    fn told(self) -> String {
        let sites = |count| if count == 1 { "site" } else { "sites" };
        let spared = match self.spared.len() {
            0 => String::new(),
            count => format!("; not at {count} other {}", sites(count)),
        };
        let unseen = match self.unseen.len() {
            0 => String::new(),
            count => format!("; nobody sees {count} other {}", sites(count)),
        };
        spared + &unseen
    }
}

/// Names in `detail` of the sites where it did not happen, and where nobody looks.
pub const ELSEWHERE: [&str; 2] = ["not_at", "not_seen_at"];

/// A title without what it says of other sites than those that were hit; no name in it has such a mark.
#[must_use]
pub fn of_hit_sites(title: &str) -> &str {
    title.split("; ").next().unwrap_or_default()
}

/// A time in which it was done at enough sites, each no more than [`WINDOW`] from the next.
type Period = (Timestamp, Timestamp);

/// What one site has to do with it.
struct Part<'a> {
    at: &'a Incident<'a>,
    from: Timestamp,
    to: Timestamp,
    spells: u64,
    evidence: EventRef,
}

impl<'a> Part<'a> {
    fn of(at: &'a Incident<'a>, (begin, end): Period) -> Option<Self> {
        let within = |spell: &&Spell| spell.from <= end && spell.to.plus(WINDOW) >= begin;
        let spells = || at.spells.iter().filter(within);
        let first = spells().next()?;
        Some(Self {
            at,
            from: first.from,
            // What one site goes on with alone is no part of it.
            to: spells().map(|spell| spell.to).max()?.min(end),
            spells: spells().count() as u64,
            evidence: first.evidence,
        })
    }
}

fn verdict(name: &str, order: &[Part<'_>], others: Others<'_>) -> Verdict {
    let names: Vec<_> = order.iter().take(NAMED_MAX).map(|part| part.at.site.as_str()).collect();
    let mut sites: Vec<_> = order.iter().map(|part| part.at.site.clone()).collect();
    sites.sort_unstable();
    let mut devices: Vec<_> =
        order.iter().flat_map(|part| part.at.devices.iter().copied()).collect();
    devices.sort_unstable();
    devices.dedup();
    devices.truncate(REFERENCES_MAX);
    let mut evidence: Vec<_> = order.iter().map(|part| part.evidence).collect();
    evidence.sort_unstable();
    evidence.truncate(REFERENCES_MAX);
    Verdict {
        rule: RuleName::Campaign,
        subject: name.to_owned(),
        severity: Severity::Critical,
        title: format!(
            "{name} at {} sites, one after the other: first {}{}",
            order.len(),
            names.join(", then "),
            others.told()
        ),
        count: order.iter().map(|part| part.spells).sum(),
        first_seen: order.iter().map(|part| part.from).min().unwrap_or_default(),
        last_seen: order.iter().map(|part| part.to).max().unwrap_or_default(),
        detail: detail(name, order, others),
        sites,
        devices,
        evidence,
        over: false,
    }
}

/// The latest time in which there were enough sites within a day of each other.
fn latest(hit: &[Incident<'_>]) -> Option<Period> {
    // A spell counts until a day after it.
    let spells =
        hit.iter().enumerate().flat_map(|(site, at)| at.spells.iter().map(move |s| (site, s)));
    let mut changes: Vec<_> = spells
        .flat_map(|(site, spell)| [(spell.from, 0, site), (spell.to.plus(WINDOW), 1, site)])
        .collect();
    changes.sort_unstable();
    let (mut open, mut sites, mut latest) = (vec![0_u32; hit.len()], 0, None::<Period>);
    for (at, ends, site) in changes {
        let Some(spells) = open.get_mut(site) else { continue };
        let before = sites;
        if ends == 0 {
            *spells += 1;
            sites += usize::from(*spells == 1);
        } else {
            *spells -= 1;
            sites -= usize::from(*spells == 0);
        }
        latest = match latest {
            // It goes on where it was less than a day ago.
            Some((begin, end)) if before < SITES_MIN && sites >= SITES_MIN => {
                Some((if at.since(end) <= WINDOW { begin } else { at }, at))
            }
            None if sites >= SITES_MIN => Some((at, at)),
            Some((begin, _)) if before >= SITES_MIN => Some((begin, at)),
            other => other,
        };
    }
    latest
}

fn detail(name: &str, order: &[Part<'_>], others: Others<'_>) -> BTreeMap<String, String> {
    let onsets = order.iter().take(NAMED_MAX);
    let mut detail: BTreeMap<_, _> = onsets
        .map(|part| (format!("at.{}", part.at.site), part.from.to_rfc3339_millis()))
        .collect();
    detail.insert("technique".to_owned(), name.to_owned());
    for (key, sites) in ELSEWHERE.into_iter().zip([others.spared, others.unseen]) {
        let names: Vec<_> = sites.iter().take(NAMED_MAX).map(|site| site.as_str()).collect();
        if !names.is_empty() {
            detail.insert(key.to_owned(), names.join(", "));
        }
    }
    detail
}
