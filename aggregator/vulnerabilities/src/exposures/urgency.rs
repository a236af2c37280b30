//! When to act on a flaw: one decision table over the inputs of SSVC.

use wardmesh_domain::documents::Deadlines;

use super::CVSS_DEFAULT;
use super::reach::{Reach, Vector};
use super::{Advised, Hit};

/// An EPSS probability of 10 %, in parts per million.
const PROBABLE_MIN: u32 = 100_000;

/// CVSS high, in tenths.
const SEVERE_MIN: u8 = 70;

/// The criticality of a device whose failure can harm a patient, per mille.
const HARMFUL_MIN: u16 = 800;

wardmesh_common::closed_set! {
    pub enum Urgency {
        Now = "now",
        Soon = "soon",
        Routine = "routine",
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Exploitation {
    Known,
    Probable,
    /// KEV is not imported, so it may be known.
    NotChecked,
    NotKnown,
}

impl Exploitation {
    pub(super) fn of(advisory: &Advised, hit: &Hit) -> Self {
        match (hit.is_exploited, hit.likelihood) {
            (true, _) => Self::Known,
            (_, Some(PROBABLE_MIN..)) => Self::Probable,
            _ if advisory.has_kev => Self::NotKnown,
            _ => Self::NotChecked,
        }
    }
}

/// `is_harmful` says that a severe flaw is in a device on which a patient depends.
const fn decide(exploitation: Exploitation, is_remote: bool, is_harmful: bool) -> Urgency {
    use Exploitation::{Known, NotChecked, NotKnown, Probable};
    match (exploitation, is_remote, is_harmful) {
        (Known, true, _) | (Probable, true, true) => Urgency::Now,
        (Known, false, _) | (Probable | NotChecked, true, _) | (NotKnown, true, true) => {
            Urgency::Soon
        }
        (NotKnown, true, false) | (Probable | NotChecked | NotKnown, false, _) => Urgency::Routine,
    }
}

impl Urgency {
    pub(super) fn of((advisory, hit): (&Advised, &Hit), reach: Reach, criticality: u16) -> Self {
        let is_remote = !matches!(reach, Reach::Unseen(Vector::Local | Vector::Physical));
        let is_severe = hit.cvss.unwrap_or(CVSS_DEFAULT) >= SEVERE_MIN;
        decide(Exploitation::of(advisory, hit), is_remote, is_severe && criticality >= HARMFUL_MIN)
    }

    /// The days within which to act.
    pub const fn days(self, deadlines: Deadlines) -> u16 {
        match self {
            Self::Now => deadlines.now,
            Self::Soon => deadlines.soon,
            Self::Routine => deadlines.routine,
        }
    }
}
