//! Dates a Windows revision, for the flaws whose records give no fixed revision.
//!
//! From Windows 10 and Server 2016, updates are cumulative. The records that give a revision date it.

use std::collections::BTreeMap;
use std::time::Duration;

use jiff::civil::Weekday;
use wardmesh_common::time::Timestamp;
use wardmesh_inventory::local_time::iso_date;
use wardmesh_inventory::windows::{Windows, cumulative_build};

/// Fixes that take effect only with a setting or a further step, by Microsoft's advisories. Model-labelled.
const NEED_A_SETTING: [&str; 11] = [
    "CVE-2013-3900",
    "CVE-2017-5715",
    "CVE-2017-8529",
    "CVE-2018-12126",
    "CVE-2018-12127",
    "CVE-2018-12130",
    "CVE-2018-3639",
    "CVE-2019-11135",
    "CVE-2021-36934",
    "CVE-2022-21894",
    "CVE-2023-24932",
];

/// The builds with hotpatches: Server 2022, and Windows 11 24H2 with Server 2025.
const HOTPATCHED: [u32; 2] = [20_348, 26_100];

/// The records of one update appear within this time.
const SAME_UPDATE: Duration = Duration::from_hours(24);

/// A flaw that is published outside the monthly update may wait this long for its fix.
const FIX_DELAY_MAX: Duration = Duration::from_hours(90 * 24);

/// Whether a time is on the second Tuesday of a month, or on the day after, in UTC.
fn is_update_day(time: Timestamp) -> bool {
    let day = iso_date(time).parse::<jiff::civil::Date>();
    day.is_ok_and(|day| {
        matches!(
            (day.weekday(), day.day()),
            (Weekday::Tuesday, 8..=14) | (Weekday::Wednesday, 9..=15)
        )
    })
}

/// The first record of each fixed revision, by build and revision.
#[derive(Debug, Default)]
pub(in crate::exposures) struct Updates(BTreeMap<(u32, u32), Timestamp>);

/// The dates between which an installed revision was released, as far as the records tell.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::exposures) struct PatchLevel {
    has_update_of: Option<Timestamp>,
    lacks_update_of: Option<Timestamp>,
    /// The next monthly revision, if the installed one may be its hotpatch. That has the same fixes and a lower number.
    hotpatch_of: Option<(u32, u32)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::exposures) enum Fix {
    Installed,
    NeedsSetting,
    Missing,
}

impl Updates {
    pub(in crate::exposures) fn note(&mut self, bound: &str, published: Timestamp) {
        if let Some(revision) = cumulative_build(bound) {
            let first = self.0.entry(revision).or_insert(published);
            *first = published.min(*first);
        }
    }

    pub(in crate::exposures) fn level(&self, windows: Windows) -> PatchLevel {
        let Some(own @ (build, revision)) = windows.cumulative_build() else {
            return PatchLevel::default();
        };
        // A record can appear long after its fix, but no revision is younger than a later one.
        let date = |from| self.0.range(from..=(build, u32::MAX)).map(|(_, at)| *at).min();
        let installed = self.0.range((build, 0)..=own).next_back();
        let next = self.0.range(own..=(build, u32::MAX)).next().map(|(next, _)| *next);
        PatchLevel {
            hotpatch_of: next.filter(|next| *next != own && HOTPATCHED.contains(&build)),
            has_update_of: installed.and_then(|(latest, _)| date(*latest)),
            lacks_update_of: date((build, revision.saturating_add(1))),
        }
    }
}

impl PatchLevel {
    /// Whether the installed revision may be the hotpatch of a record's bound.
    pub(in crate::exposures) fn may_be_hotpatch_of(self, bound: &str) -> bool {
        self.hotpatch_of.is_some() && self.hotpatch_of == cumulative_build(bound)
    }

    /// Whether the fix of a flaw is installed, if its date tells.
    pub(in crate::exposures) fn fix(self, cve: &str, published: Timestamp) -> Option<Fix> {
        let is_missing = self.lacks_update_of.is_some_and(|at| at <= published.plus(SAME_UPDATE));
        let fixed_by =
            if is_update_day(published) { published } else { published.plus(FIX_DELAY_MAX) };
        let is_installed = self.has_update_of.is_some_and(|at| fixed_by <= at.plus(SAME_UPDATE));
        match (is_missing, is_installed) {
            (true, false) => Some(Fix::Missing),
            (false, true) if NEED_A_SETTING.contains(&cve) => Some(Fix::NeedsSetting),
            (false, true) => Some(Fix::Installed),
            _ => None,
        }
    }
}
