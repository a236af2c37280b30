//! Maintenance windows: `Tue 02:00-04:00 Europe/Berlin`, `Mon-Fri 22:00-06:00 +01:00`, or `START/END`.

use std::ops::Range;
use std::str::FromStr;

use jiff::SignedDuration;
use jiff::civil::{Date, DateTime};
use jiff::tz::{Offset, TimeZone};
use wardmesh_common::time::Timestamp;
use wardmesh_inventory::local_time;

const DAYS: [&str; 7] =
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const DAY_MINUTES: i64 = 24 * 60;
const OFFSET_MINUTES_MAX: i64 = 14 * 60;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Window {
    times: Times,
    /// Whether the text names an IANA zone, which builds before apply version 5 cannot read.
    pub names_zone: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Times {
    Once(Range<Timestamp>),
    Weekly(Weekly),
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Weekly {
    /// The days on which it opens. Bit 0 is Monday.
    days: u8,
    /// Minutes on the clock after midnight of such a day. The end may be on the next day.
    minutes: Range<i64>,
    zone: TimeZone,
}

impl FromStr for Window {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let named = text.rsplit_once(' ').filter(|(_, last)| is_zone_name(last));
        let zone = named.map(|(_, name)| local_time::zone(name)).transpose()?;
        let rest = named.map_or(text, |(rest, _)| rest);
        let times = once(rest, zone.as_ref()).or_else(|| weekly(&rest.to_lowercase(), zone));
        let times = times.ok_or_else(|| {
            format!(
                "invalid window '{text:.80}'; write 'Tue 02:00-04:00' (UTC), 'Mon-Fri 22:00-06:00 Europe/Berlin' \
                 with an IANA time zone or an offset such as +01:00, or '2026-03-01T08:00:00Z/2026-03-01T12:00:00Z'"
            )
        })?;
        Ok(Self { times, names_zone: named.is_some() })
    }
}

/// Only `Area/City` counts: an abbreviation such as `EST` leaves open whether daylight saving time applies.
fn is_zone_name(word: &str) -> bool {
    word.starts_with(char::is_alphabetic) && word.contains('/')
}

fn once(text: &str, zone: Option<&TimeZone>) -> Option<Times> {
    let (start, end) = text.split_once('/').or_else(|| text.split_once(".."))?;
    let period = match zone {
        Some(zone) => local_time::period(
            zone,
            local_time::parse(start.trim())?..local_time::parse(end.trim())?,
        )?,
        None => start.trim().parse().ok()?..end.trim().parse().ok()?,
    };
    (!period.is_empty()).then_some(Times::Once(period))
}

fn weekly(text: &str, zone: Option<TimeZone>) -> Option<Times> {
    let (names, rest) = text.split_at(text.find(|letter: char| letter.is_ascii_digit())?);
    let (times, offset) = rest.split_once(' ').unwrap_or((rest, ""));
    let (start, end) = times.split_once('-')?;
    let start = minute(start).filter(|start| *start < DAY_MINUTES)?;
    let end = minute(end).filter(|end| *end != start)?;
    let zone = match zone {
        Some(zone) => offset.trim().is_empty().then_some(zone)?,
        None => fixed_zone(offset.trim())?,
    };
    let end = if end > start { end } else { end + DAY_MINUTES };
    Some(Times::Weekly(Weekly { days: days(names.trim())?, minutes: start..end, zone }))
}

fn fixed_zone(offset: &str) -> Option<TimeZone> {
    let minutes = match offset.trim_start_matches("utc") {
        "" | "z" => 0,
        signed => signed
            .strip_prefix('+')
            .map_or_else(|| Some(-minute(signed.strip_prefix('-')?)?), minute)?,
    };
    let offset = Offset::from_seconds(minutes as i32 * 60).ok()?;
    (minutes.abs() <= OFFSET_MINUTES_MAX).then(|| TimeZone::fixed(offset))
}

fn minute(text: &str) -> Option<i64> {
    let (hours, minutes) = text.split_once(':').filter(|(_, minutes)| minutes.len() == 2)?;
    let [hours, minutes] = [hours.parse::<u8>().ok()?, minutes.parse().ok()?].map(i64::from);
    Some(hours * 60 + minutes).filter(|total| minutes < 60 && *total <= DAY_MINUTES)
}

fn days(text: &str) -> Option<u8> {
    if matches!(text, "" | "daily") {
        return Some(0x7f);
    }
    let day = |name: &str| DAYS.iter().position(|day| name.len() >= 3 && day.starts_with(name));
    text.split(',').try_fold(0, |days, part| {
        let (first, last) = part.split_once('-').unwrap_or((part, part));
        let (first, last) = (day(first.trim())?, day(last.trim())?);
        Some((0..=(last + 7 - first) % 7).fold(days, |days, step| days | 1 << ((first + step) % 7)))
    })
}

impl Weekly {
    /// The occurrence that opens on a local date, if any.
    fn on(&self, date: Date) -> Option<Range<Timestamp>> {
        if self.days >> date.weekday().to_monday_zero_offset() & 1 == 0 {
            return None;
        }
        let time =
            |minutes| DateTime::from(date).checked_add(SignedDuration::from_mins(minutes)).ok();
        local_time::period(&self.zone, time(self.minutes.start)?..time(self.minutes.end)?)
    }
}

impl Window {
    /// The end of the occurrence that is open at a time.
    fn open_until(&self, at: Timestamp) -> Option<Timestamp> {
        match &self.times {
            Times::Once(period) => period.contains(&at).then_some(period.end),
            Times::Weekly(weekly) => {
                let instant = jiff::Timestamp::from_nanosecond(at.as_nanos().into()).ok()?;
                let today = weekly.zone.to_datetime(instant).date();
                let dates = [today, today.yesterday().ok()?];
                let mut periods = dates.into_iter().filter_map(|date| weekly.on(date));
                periods.find(|period| period.contains(&at)).map(|period| period.end)
            }
        }
    }
}

/// Whether some window is open at every moment of a span.
pub(super) fn cover(windows: &[Window], mut start: Timestamp, end: Timestamp) -> bool {
    while let Some(until) = windows.iter().filter_map(|window| window.open_until(start)).max() {
        if until >= end {
            return true;
        }
        start = until;
    }
    false
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn windows_follow_the_clocks_of_their_zone() {
        // In 2027, Berlin skips 02:00-03:00 on 28 March and repeats it on 31 October, both at 01:00 UTC.
        for (text, opens, closes) in [
            ("Tue 02:00-04:00 Europe/Berlin", "03-23T01:00", "03-23T03:00"),
            ("Tue 02:00-04:00 europe/berlin", "03-30T00:00", "03-30T02:00"),
            ("Tue 02:00-04:00 +01:00", "03-30T01:00", "03-30T03:00"),
            ("Sat 22:00-06:00 Europe/Berlin", "03-27T21:00", "03-28T04:00"),
            ("Sat 22:00-06:00 Europe/Berlin", "10-30T20:00", "10-31T05:00"),
            ("Sun 02:30-04:00 Europe/Berlin", "03-28T01:00", "03-28T02:00"),
            ("Sun 01:00-02:30 Europe/Berlin", "03-28T00:00", "03-28T01:00"),
            ("Sun 02:00-03:00 Europe/Berlin", "03-28T01:00", "03-28T02:00"),
            ("Sun 02:15-02:45 Europe/Berlin", "03-28T01:15", "03-28T01:45"),
            ("Sun 02:00-03:00 Europe/Berlin", "10-31T00:00", "10-31T02:00"),
            ("Sun 02:15-02:45 Europe/Berlin", "10-31T00:15", "10-31T01:45"),
            ("Sun 01:00-02:00 Europe/Berlin", "10-30T23:00", "10-31T00:00"),
            ("Sun 00:00-24:00 America/Santiago", "09-05T04:00", "09-06T03:00"),
            ("Mon 01:00-02:00 Pacific/Auckland", "01-03T12:00", "01-03T13:00"),
            ("2027-03-27T22:00/2027-03-28T06:00:00 Europe/Berlin", "03-27T21:00", "03-28T04:00"),
        ] {
            let window: Window = text.parse().unwrap();
            let utc = |time| format!("2027-{time}:00Z").parse::<Timestamp>().unwrap();
            let before = |time| utc(time).minus(Duration::from_secs(1));
            let probes = [before(opens), utc(opens), before(closes), utc(closes)];
            let end = Some(utc(closes));
            assert_eq!(probes.map(|at| window.open_until(at)), [None, end, end, None], "{text}");
        }
    }

    #[test]
    fn windows_cross_midnight_weekends_and_each_other() {
        // 5 January 2026 is a Monday.
        for (windows, start, end, is_covered) in [
            ("Mon 08:00-09:00", "05T08:00", "05T09:00", true),
            ("Mon 08:00-09:00", "05T08:30", "05T09:01", false),
            ("Mon 08:00-09:00", "05T09:00", "05T09:00", false),
            ("tuesday, Wed 08:00-09:00 UTC", "05T08:10", "05T08:20", false),
            ("Fri-Sun 22:00-06:00", "05T05:00", "05T05:30", true),
            ("Sat-Mon 00:00-24:00", "03T01:00", "05T23:00", true),
            ("Mon 01:00-03:00 +05:30", "04T19:30", "04T21:30", true),
            ("Mon 22:00-23:00 -05:00", "06T03:10", "06T03:20", true),
            (
                "08:00-09:00;2026-01-05T10:00:00+01:00/2026-01-05T12:00:00Z",
                "05T08:30",
                "05T11:00",
                true,
            ),
        ] {
            let parsed: Vec<Window> =
                windows.split(';').map(|text| text.parse().unwrap()).collect();
            let [start, end] =
                [start, end].map(|time| format!("2026-01-{time}:00Z").parse().unwrap());
            assert_eq!(cover(&parsed, start, end), is_covered, "{windows} {start}");
        }
        for text in [
            "",
            "Mon",
            "Mo 08:00-09:00",
            "8-9",
            "08:00-08:00",
            "08:60-25:00",
            "08:00-09:00 CET",
            "08:00-09:00 +01:00 Europe/Berlin",
            "2027-03-01T08:00+05:00/2027-03-01T12:00+05:00 Europe/Berlin",
            "2027-10-31T02:45/2027-10-31T02:15 Europe/Berlin",
            "2026-01-02T00:00:00Z/2026-01-01T00:00:00Z",
        ] {
            assert!(text.parse::<Window>().is_err(), "{text}");
        }
    }
}
