//! A device that does what no other of its maker, model and firmware does, at any site.
//!
//! What a fleet of equal devices has in common nobody has to be told: one that speaks another protocol, to somebody
//! outside, or a hundred times as much, is misused, misconfigured, or something else than it says.

use std::collections::BTreeMap;

use wardmesh_common::id::DeviceId;
use wardmesh_common::rule::RuleName;

use super::super::{Conduct, Kin, Rule, Severity, Subject, Verdict};

/// Devices that make a kind: of fewer nobody can say what is usual.
const DEVICES_MIN: u32 = 5;

/// Sites that it has to be at: one site's devices share its peculiarities.
const SITES_MIN: usize = 2;

/// What at most one of so many does is not usual.
const ONE_OF: u32 = 20;

/// How many times as many bytes a day as the others on average.
const TIMES: u64 = 50;

/// Bytes a day below which nobody counts: an hour of video has ten times as many.
const DAILY_MIN: u64 = 100_000_000;

impl Kin<'_> {
    /// Whether the peer group is large enough to show what is usual.
    pub(crate) const fn is_comparable(&self) -> bool {
        self.devices >= DEVICES_MIN && self.sites.len() >= SITES_MIN
    }
}

/// Raises `unlike-its-kind`; counts ways to behave.
pub(super) struct UnlikeItsKind;

impl Rule for UnlikeItsKind {
    fn cause(&self) -> &'static str {
        RuleName::UnlikeItsKind.as_str()
    }

    fn names(&self) -> &'static [RuleName] {
        &[RuleName::UnlikeItsKind]
    }

    fn judge(&self, subject: &Subject<'_>) -> Option<Verdict> {
        let Subject::Kin(kin) = subject else { return None };
        if !kin.is_comparable() {
            // Too few to say what is usual, perhaps since their firmware is another one.
            return Some(verdict(kin, Vec::new(), &[]));
        }
        let is_odd = |conduct: &&Conduct| conduct.count <= (kin.devices / ONE_OF).max(1);
        let odd: Vec<_> = kin.conducts.iter().filter(is_odd).collect();
        let volume = volume(kin);
        let mut devices: Vec<DeviceId> =
            odd.iter().flat_map(|conduct| conduct.devices.iter().copied()).collect();
        devices.extend(volume.as_ref().map(|(device, _)| *device));
        devices.sort_unstable();
        devices.dedup();
        let spoken = odd.iter().map(|conduct| format!("speaks {}", conduct.what));
        let differences: Vec<_> = spoken.chain(volume.map(|(_, what)| what)).collect();
        Some(verdict(kin, devices, &differences))
    }
}

/// Who sends and gets so much more than the others, and how much.
fn volume(kin: &Kin<'_>) -> Option<(DeviceId, String)> {
    let (most, device) = kin.busiest;
    let others = kin.daily.saturating_sub(most) / u64::from(kin.devices.max(2) - 1);
    let is_odd = most >= DAILY_MIN && most > others.saturating_mul(TIMES);
    is_odd.then(|| {
        let (most, others) = (most / 1_000_000, others / 1_000_000);
        (device, format!("moves {most} MB a day where the others move {others}"))
    })
}

fn verdict(kin: &Kin<'_>, devices: Vec<DeviceId>, differences: &[String]) -> Verdict {
    let name = [kin.vendor, kin.model, kin.firmware].map(str::trim);
    let name = name.into_iter().filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");
    let what = match differences {
        [] => "behave alike".to_owned(),
        some => format!("behave alike but {}: {}", devices.len(), some.join(", ")),
    };
    let detail = [("devices", kin.devices.to_string()), ("difference", differences.join(", "))];
    Verdict {
        rule: RuleName::UnlikeItsKind,
        subject: name.clone(),
        severity: Severity::Medium,
        title: format!("{} devices of the kind {name} {what}", kin.devices),
        sites: kin.sites.to_vec(),
        devices,
        count: differences.len() as u64,
        first_seen: kin.at,
        last_seen: kin.at,
        evidence: Vec::new(),
        detail: detail
            .map(|(name, value)| (name.to_owned(), value))
            .into_iter()
            .collect::<BTreeMap<_, _>>(),
        over: differences.is_empty(),
    }
}
