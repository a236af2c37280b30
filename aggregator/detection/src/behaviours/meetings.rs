//! Tells a video call or an open web page from a beacon. Both call a new destination at regular intervals.

use std::ops::RangeInclusive;
use std::time::Duration;

use wardmesh_common::net::Transport;

use super::acts::{Object, Topic};
use super::case::Case;
use super::concerns::Grade;
use super::history::Use;
use super::weighing::Verdict;

const MEETING_MAX: Duration = Duration::from_hours(2);

/// One day's meetings lie within a working day, and touch at most this many of its hours.
const WORKING_DAY: Duration = Duration::from_hours(12);
const MEETING_HOURS_MAX: u32 = 4;

/// The page and the media of one meeting begin within this time.
const START_WITHIN: Duration = Duration::from_mins(5);

/// STUN and TURN (RFC 8489), as Teams extends them, and the media ports of Webex, Zoom and Google Meet.
const MEDIA_PORTS: [RangeInclusive<u16>; 5] =
    [3_478..=3_481, 5_004..=5_004, 8_801..=8_810, 9_000..=9_000, 19_302..=19_309];

fn is_media(used: &Use) -> bool {
    let row = &used.latest;
    row.transport == Transport::Udp
        && row.port.is_some_and(|port| MEDIA_PORTS.iter().any(|ports| ports.contains(&port)))
}

fn begin_together(one: &Use, other: &Use) -> bool {
    one.first.since(other.first).max(other.first.since(one.first)) <= START_WITHIN
}

impl Case<'_> {
    fn has_media(&self, used: &Use) -> bool {
        let mut destinations = self.history.recent(|topic| topic == Topic::Destination);
        destinations.any(|(.., other)| is_media(other) && begin_together(used, other))
    }

    /// Whether a person's calls have neither outlasted a meeting nor returned on another day.
    pub(super) fn is_meeting(&self, object: &Object<'static>, used: &Use, has_alarm: bool) -> bool {
        let span = used.latest.counts.last.since(used.first);
        let busy_hours = used.hours.count_ones();
        let has_pauses =
            busy_hours <= MEETING_HOURS_MAX && Duration::from_hours(busy_hours.into()) < span;
        // A page has a name. Without media, it may be an implant's first hour if the host does something else.
        let is_page = object.name().is_some() && !has_alarm;
        let is_personal = !self.role.is_protected() && !self.host.has_purpose();
        // People also join calls at a reading station.
        (span <= MEETING_MAX || span <= WORKING_DAY && has_pauses)
            && (is_personal && is_page
                || (is_personal || self.host.is_desk) && self.has_media(used))
    }

    /// Whether one beacon belongs to the same meeting as another, which stands for it. A page stands for its media.
    pub(super) fn is_part_of(&self, part: &Verdict<'_>, whole: &Verdict<'_>) -> bool {
        let rank = |one: &Verdict<'_>| (is_media(one.deed.used), one.deed.used.first);
        let is_first = (rank(whole), whole.deed.object) < (rank(part), part.deed.object);
        is_first
            && !self.role.is_protected()
            && (is_media(part.deed.used) || part.grade == Grade::Weak)
            && whole.severity >= part.severity
            && begin_together(part.deed.used, whole.deed.used)
    }
}
