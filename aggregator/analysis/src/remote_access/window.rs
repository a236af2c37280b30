//! Maintenance windows: `Tue 02:00-04:00`, `Mon-Fri 22:00-06:00 +01:00`, or `START/END` in RFC 3339.

use std::str::FromStr;
use std::time::Duration;

use wardmesh_common::time::Timestamp;

const DAYS: [&str; 7] =
    ["monday", "tuesday", "wednesday", "thursday", "friday", "saturday", "sunday"];
const DAY_MINUTES: i64 = 24 * 60;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Window {
    Once(Timestamp, Timestamp),
    /// Bit 0 of `days` is Monday. `start` is in minutes after midnight UTC of such a day, and may be negative.
    Weekly {
        days: u8,
        start: i64,
        minutes: i64,
    },
}

impl FromStr for Window {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        once(text).or_else(|| weekly(&text.to_lowercase())).ok_or_else(|| {
            format!(
                "invalid window '{text:.80}'; write 'Tue 02:00-04:00' (UTC), 'Mon-Fri 22:00-06:00 +01:00' \
                 or '2026-03-01T08:00:00Z/2026-03-01T12:00:00Z'"
            )
        })
    }
}

fn once(text: &str) -> Option<Window> {
    let (start, end) = text.split_once('/').or_else(|| text.split_once(".."))?;
    let (start, end) = (start.trim().parse().ok()?, end.trim().parse().ok()?);
    (start < end).then_some(Window::Once(start, end))
}

fn weekly(text: &str) -> Option<Window> {
    let (names, rest) = text.split_at(text.find(|letter: char| letter.is_ascii_digit())?);
    let (times, zone) = rest.split_once(' ').unwrap_or((rest, ""));
    let (start, end) = times.split_once('-')?;
    let (start, end) = (minute(start)?, minute(end)?);
    let offset = match zone.trim().trim_start_matches("utc") {
        "" | "z" => 0,
        zone => zone
            .strip_prefix('+')
            .map_or_else(|| Some(-minute(zone.strip_prefix('-')?)?), minute)?,
    };
    let minutes = if end > start { end - start } else { end + DAY_MINUTES - start };
    let window = Window::Weekly { days: days(names.trim())?, start: start - offset, minutes };
    (start != end && start < DAY_MINUTES && offset.abs() <= 14 * 60).then_some(window)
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

impl Window {
    /// The end of the occurrence that is open at a time.
    fn open_until(self, at: Timestamp) -> Option<Timestamp> {
        match self {
            Self::Once(start, end) => (start..end).contains(&at).then_some(end),
            Self::Weekly { days, start, minutes } => {
                let day = ((at.as_millis() / 60_000) as i64 - start).div_euclid(DAY_MINUTES);
                let end = Timestamp::EPOCH.plus(Duration::from_mins(
                    (day * DAY_MINUTES + start + minutes).try_into().ok()?,
                ));
                // 1 January 1970 was a Thursday.
                (days >> (day + 3).rem_euclid(7) & 1 == 1 && at < end).then_some(end)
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
    use super::*;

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
            "2026-01-02T00:00:00Z/2026-01-01T00:00:00Z",
        ] {
            assert!(text.parse::<Window>().is_err(), "{text}");
        }
    }
}
