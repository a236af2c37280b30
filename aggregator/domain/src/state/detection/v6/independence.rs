//! Whether related findings are enough evidence for an incident, from apply version 4 on.
//!
//! Two findings are independent if they show different tactics on different connections.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::id::DeviceId;
use wardmesh_common::time::Timestamp;

use crate::correlate::catalogue::Tactic;
use crate::state::detection::findings::Severity;

/// Independent findings above low that make an incident.
const STRONG_MIN: usize = 2;

/// Independent findings of any severity that make one, if one host causes them within [`WEAK_WITHIN`].
const WEAK_MIN: usize = 3;
pub(super) const WEAK_WITHIN: Duration = Duration::from_hours(24);

/// One finding as evidence.
#[derive(Clone, Debug)]
pub(super) struct Piece<'a> {
    pub(super) tactic: Tactic,
    pub(super) severity: Severity,
    pub(super) actor: Option<DeviceId>,
    /// The two hosts in either order, if it is about one pair.
    pub(super) ends: Option<[IpAddr; 2]>,
    pub(super) ports: &'a [u16],
    pub(super) last_seen: Timestamp,
    /// Data was taken, which is evidence of its own even on the intruder's control channel.
    pub(super) is_theft: bool,
}

impl Piece<'_> {
    fn shares_connection(&self, other: &Self) -> bool {
        let is_same_pair = self
            .ends
            .zip(other.ends)
            .is_some_and(|(own, [one, two])| own == [one, two] || own == [two, one]);
        is_same_pair
            && !self.is_theft
            && !other.is_theft
            && self.ports.iter().any(|port| other.ports.contains(port))
    }
}

/// The number of pieces that are independent of each other. The most severe are taken first.
fn independent<'a>(pieces: impl Iterator<Item = &'a Piece<'a>>) -> usize {
    let mut pieces: Vec<_> = pieces.collect();
    pieces.sort_by_key(|piece| std::cmp::Reverse(piece.severity));
    let mut taken = Vec::<&Piece<'_>>::new();
    for piece in pieces {
        if taken.iter().all(|one| one.tactic != piece.tactic && !one.shares_connection(piece)) {
            taken.push(piece);
        }
    }
    taken.len()
}

/// The least severity of the incident that the pieces make, if they make one.
///
/// With `weighs_control`, two medium findings make a high one if one of them shows control from outside.
pub(super) fn grade(pieces: &[Piece<'_>], weighs_control: bool) -> Option<Severity> {
    let strong = independent(pieces.iter().filter(|piece| piece.severity > Severity::Low));
    if strong >= STRONG_MIN {
        // A newly installed system often does two unusual things.
        let is_grave = |piece: &Piece<'_>| {
            let is_control = weighs_control && piece.tactic == Tactic::CommandAndControl;
            piece.severity >= if is_control { Severity::Medium } else { Severity::High }
        };
        let is_grave = strong > STRONG_MIN || pieces.iter().any(is_grave);
        return Some(if is_grave { Severity::High } else { Severity::Medium });
    }
    let adds_up = |first: &Piece<'_>| {
        let day = first.last_seen..=first.last_seen.plus(WEAK_WITHIN);
        let own =
            pieces.iter().filter(|one| one.actor == first.actor && day.contains(&one.last_seen));
        first.actor.is_some() && independent(own) >= WEAK_MIN
    };
    pieces.iter().any(adds_up).then_some(Severity::Medium)
}

#[cfg(test)]
mod tests {
    use wardmesh_common::id::MintedId;

    use super::Severity::{High, Low, Medium};
    use super::Tactic::{Collection, CommandAndControl, Discovery, Exfiltration};
    use super::*;

    /// Host `actor` acts on host `peer` at an hour.
    fn piece(
        tactic: Tactic,
        severity: Severity,
        [actor, peer]: [u8; 2],
        hour: u64,
    ) -> Piece<'static> {
        Piece {
            tactic,
            severity,
            actor: Some(DeviceId(MintedId(actor.into()))),
            ends: Some([actor, peer].map(|host| [10, 0, 0, host].into())),
            ports: &[443],
            last_seen: Timestamp::from_parts(hour * 3_600, 0),
            is_theft: false,
        }
    }

    #[test]
    fn an_incident_needs_different_tactics_on_different_connections() {
        let beacon = piece(CommandAndControl, High, [1, 9], 0);
        for (other, expected) in [
            (piece(Discovery, Medium, [1, 8], 0), Some(High)),
            (piece(CommandAndControl, High, [2, 9], 0), None),
            (piece(Exfiltration, High, [1, 9], 0), None),
            (Piece { is_theft: true, ..piece(Exfiltration, High, [1, 9], 0) }, Some(High)),
            (piece(Collection, High, [9, 1], 0), None),
            (piece(Discovery, Low, [1, 8], 0), None),
        ] {
            assert_eq!(grade(&[beacon.clone(), other.clone()], true), expected, "{other:?}");
        }
    }

    #[test]
    fn medium_findings_make_a_high_incident_from_three_on_or_with_control() {
        let all = [(CommandAndControl, 9), (Discovery, 8), (Collection, 7)]
            .map(|(tactic, peer)| piece(tactic, Medium, [1, peer], 0));
        assert_eq!([grade(&all[..2], false), grade(&all, false)], [Some(Medium), Some(High)]);
        assert_eq!([grade(&all[..2], true), grade(&all[1..], true)], [Some(High), Some(Medium)]);
    }

    #[test]
    fn three_weak_tactics_of_one_host_within_a_day_add_up() {
        let two = [piece(Discovery, Low, [1, 7], 0), piece(Collection, Low, [1, 8], 5)];
        for (third, expected) in [
            (piece(CommandAndControl, Low, [1, 9], 24), Some(Medium)),
            (piece(CommandAndControl, Low, [1, 9], 25), None),
            (piece(CommandAndControl, Low, [2, 9], 6), None),
            (piece(CommandAndControl, Low, [1, 8], 6), None),
            (piece(Discovery, Low, [1, 9], 6), None),
        ] {
            assert_eq!(
                grade(&[&two[..], std::slice::from_ref(&third)].concat(), true),
                expected,
                "{third:?}"
            );
        }
    }
}
