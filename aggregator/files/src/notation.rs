//! Dates and numbers whose meaning depends on the writer's locale. The cells of a column decide together.

use std::time::Duration;

use wardmesh_common::time::Timestamp;

use crate::cells::{day_of, days, month};

/// What a column shows of its locale. `None` where its cells do not say, or disagree.
#[derive(Clone, Copy, Debug, Default)]
pub struct Notation {
    pub is_month_first: Option<bool>,
    has_decimal_comma: Option<bool>,
    /// The minutes east of UTC of the times that name no zone.
    offset: i64,
}

/// Abbreviations of time zones, with their hours east of UTC. `CST` and `BST` are taken for the American and the British.
#[rustfmt::skip]
const ZONES: [(&str, i64); 25] = [
    ("z", 0), ("utc", 0), ("gmt", 0), ("wet", 0), ("west", 1), ("bst", 1), ("cet", 1), ("cest", 2), ("eet", 2), ("eest", 3),
    ("est", -5), ("edt", -4), ("cst", -6), ("cdt", -5), ("mst", -7), ("mdt", -6), ("pst", -8), ("pdt", -7),
    ("akst", -9), ("akdt", -8), ("hst", -10), ("jst", 9), ("awst", 8), ("aest", 10), ("aedt", 11),
];

/// The minutes east of UTC in the text after a time of day, such as `pm est` or `(gmt-0500)`.
fn zone(text: &str) -> Result<Option<i64>, &'static str> {
    const UNKNOWN: &str = "its time zone is not known; write it as an offset such as +05:30";
    if let Some(at) = text.find(['+', '-']) {
        let number = text[at + 1..].split([' ', ')']).next().unwrap_or_default();
        let split = number.split_once(':').or_else(|| number.split_at_checked(2));
        let (hours, minutes) = split.unwrap_or((number, ""));
        let minutes = if minutes.is_empty() { "0" } else { minutes };
        let (Ok(hours @ 0..=14), Ok(minutes @ 0..60)) =
            (hours.parse::<i64>(), minutes.parse::<i64>())
        else {
            return Err(UNKNOWN);
        };
        return Ok(Some((hours * 60 + minutes) * if text[at..].starts_with('-') { -1 } else { 1 }));
    }
    let mut words = text.split(|sign: char| !sign.is_alphabetic());
    let name = words.find(|word| !["", "am", "pm", "uhr"].contains(word) && month(word).is_none());
    let known = |name| ZONES.iter().find(|(own, _)| *own == name).map(|(_, hours)| hours * 60);
    name.map(|name| known(name).ok_or(UNKNOWN)).transpose()
}

/// The time of a spreadsheet's date number, such as `46450.5`, from 1982 to 2099.
fn serial_time(cell: &str) -> Option<Timestamp> {
    /// The number of 1970-01-01.
    const EPOCH: f64 = 25_569.0;
    let days: f64 = cell.replace(',', ".").parse().ok()?;
    let seconds = ((days - EPOCH) * 86_400.0).round() as u64;
    (30_000.0..73_051.0).contains(&days).then(|| Timestamp::from_parts(seconds, 0))
}

/// An amount without the sign of its currency.
fn without_currency(cell: &str) -> &str {
    cell.trim_matches(['$', '€', '£', '¥', ' ', '\u{a0}'])
}

/// The answer on which all cells that have one agree.
fn agreed([no, yes]: [bool; 2]) -> Option<bool> {
    (no != yes).then_some(yes)
}

/// Whether a date such as `11/30/2027` can only have its month first, or only its day.
fn month_first(cell: &str) -> Option<bool> {
    let mut numbers = cell.split(['/', '-', ' ']).map(str::parse::<u16>);
    match (numbers.next()?.ok()?, numbers.next()?.ok()?) {
        (1..=12, 13..=31) => Some(true),
        (13..=31, 1..=12) => Some(false),
        _ => None,
    }
}

/// Whether a number can only have a decimal comma, or only a decimal point.
fn decimal_comma(cell: &str) -> Option<bool> {
    let [as_point, as_comma] = [false, true].map(|comma| plain_number(cell, comma).is_some());
    agreed([as_point, as_comma])
}

/// A number without grouping and with a decimal point. Groups have three digits.
fn plain_number(cell: &str, has_decimal_comma: bool) -> Option<String> {
    let (mark, separator) = if has_decimal_comma { (',', '.') } else { ('.', ',') };
    let cell = without_currency(cell);
    let (sign, rest) = cell.strip_prefix('-').map_or(("", cell), |rest| ("-", rest));
    let (whole, fraction) = rest.split_once(mark).map_or((rest, None), |(a, b)| (a, Some(b)));
    let is_digits = |text: &str| !text.is_empty() && text.bytes().all(|one| one.is_ascii_digit());
    let groups: Vec<_> = whole.split([separator, ' ', '\'', '\u{202f}']).collect();
    let is_grouped = match groups[..] {
        [first, _, ..] => {
            first.len() <= 3
                && !first.starts_with('0')
                && groups[1..].iter().all(|one| one.len() == 3)
        }
        _ => true,
    };
    let is_number = is_grouped && groups.iter().copied().chain(fraction).all(is_digits);
    let fraction = fraction.map(|digits| format!(".{digits}")).unwrap_or_default();
    is_number.then(|| format!("{sign}{}{fraction}", groups.concat()))
}

/// A date and time, in lower case.
#[derive(Default)]
struct Parts {
    /// All but the time of day.
    date: String,
    clock: Duration,
    after_clock: String,
}

fn split_clock(text: &str) -> Option<Parts> {
    let lower = text.to_lowercase();
    let Some(colon) = lower.find(':') else {
        return Some(Parts { date: lower, ..Parts::default() });
    };
    let start = lower[..colon].trim_end_matches(|sign: char| sign.is_ascii_digit()).len();
    let rest = lower[start..]
        .trim_start_matches(|sign: char| sign.is_ascii_digit() || ":.".contains(sign));
    let mut parts = lower[start..lower.len() - rest.len()]
        .split([':', '.'])
        .map(|part| part.parse::<u8>().ok());
    let [hour, minute] = [parts.next()??, parts.next()??].map(u64::from);
    let second = u64::from(parts.next().flatten().unwrap_or(0));
    let hour = match rest.trim_start().get(..2) {
        Some("am") => hour % 12,
        Some("pm") => hour % 12 + 12,
        _ => hour,
    };
    let clock = Duration::from_secs((hour * 60 + minute) * 60 + second);
    (hour < 24 && minute < 60 && second <= 60).then(|| Parts {
        date: format!("{} {rest}", &lower[..start]),
        clock,
        after_clock: rest.to_owned(),
    })
}

impl Notation {
    pub fn of<T: AsRef<str>>(cells: impl Iterator<Item = T>) -> Self {
        let (mut orders, mut marks) = ([false; 2], [false; 2]);
        for cell in cells {
            month_first(cell.as_ref()).into_iter().for_each(|is| orders[usize::from(is)] = true);
            decimal_comma(cell.as_ref()).into_iter().for_each(|is| marks[usize::from(is)] = true);
        }
        Self { is_month_first: agreed(orders), has_decimal_comma: agreed(marks), offset: 0 }
    }

    /// Takes the zone of the first cell that names one.
    pub fn take_zone<'a>(&mut self, mut cells: impl Iterator<Item = &'a str>) {
        let named = cells.find_map(|cell| {
            let parts = split_clock(cell).filter(|parts| !days(&parts.date).is_empty())?;
            zone(&parts.after_clock).ok()?
        });
        self.offset = named.unwrap_or(self.offset);
    }

    /// The day that a cell names, without regard to its time.
    pub fn day(self, cell: &str) -> Result<Timestamp, &'static str> {
        if let Some(time) = serial_time(cell) {
            return Ok(day_of(time));
        }
        let Parts { date, .. } = split_clock(cell).ok_or("not a date")?;
        match (&days(&date)[..], self.is_month_first) {
            ([only], _) | ([only, _], Some(true)) | ([_, only], Some(false)) => Ok(*only),
            ([one, other], None) if one == other => Ok(*one),
            ([], _) => Err("not a date"),
            _ => Err("its day and month cannot be told apart; write it as 2027-03-31"),
        }
    }

    /// The time that a cell names. One without a zone has that of its file, or else UTC.
    pub fn time(self, cell: &str) -> Result<Timestamp, &'static str> {
        if let Ok(time) = cell.parse() {
            return Ok(time);
        }
        let Parts { clock, after_clock, .. } = split_clock(cell).ok_or("not a date")?;
        let local = serial_time(cell).map_or_else(|| self.day(cell), Ok)?.plus(clock);
        let offset = zone(&after_clock)?.unwrap_or(self.offset);
        Ok(local.shifted(-offset * 60_000_000_000))
    }

    /// A number with a decimal point; `None` if the cell is no number, or may be either of two.
    pub fn number(self, cell: &str) -> Option<String> {
        match [false, true].map(|comma| plain_number(cell, comma)) {
            [Some(one), Some(other)] if one != other => {
                self.has_decimal_comma.map(|is_comma| if is_comma { other } else { one })
            }
            [one, other] => one.or(other),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The first cell of a column as a date and as a number.
    fn first(column: &[&str]) -> (Option<String>, Option<String>) {
        let notation = Notation::of(column.iter());
        let day = notation.day(column[0]).ok().map(|day| format!("{:.10}", day.to_string()));
        (day, notation.number(column[0]))
    }

    #[test]
    fn a_column_shows_the_order_of_day_and_month() {
        for (column, day) in [
            (&["04/03/2027", "30/11/2027"][..], Some("2027-03-04")),
            (&["04/03/2027", "11/30/2027"], Some("2027-04-03")),
            (&["04/03/2027", "11/30/2027", "30/11/2027"], None),
            (&["04/03/2027"], None),
            (&["04.03.2027"], Some("2027-03-04")),
            (&["2027/11/30"], Some("2027-11-30")),
            (&["30 Nov 2027 1:05 PM"], Some("2027-11-30")),
            (&["31.11.2027"], None),
            (&["46450"], Some("2027-03-04")),
            (&["2027"], None),
        ] {
            assert_eq!(first(column).0.as_deref(), day, "{column:?}");
        }
    }

    #[test]
    fn a_time_is_read_in_its_zone_or_refused() {
        for (cell, expected) in [
            ("Nov 30, 2017 11:27:46 EST", Some("2017-11-30T16:27")),
            ("Jul 1, 2021 23:30:00 CEST", Some("2021-07-01T21:30")),
            ("05/25/2021 at 07:36:58 (GMT-0500)", Some("2021-05-25T12:36")),
            ("24 Dec 2026 10:00AM GMT+05:30", Some("2026-12-24T04:30")),
            ("Mon Jul  1 11:33:11 2013", Some("2013-07-01T11:33")),
            ("46450.5", Some("2027-03-04T12:00")),
            ("Nov 30, 2017 11:27:46 IST", None),
        ] {
            let time = Notation::default().time(cell).ok();
            let time = time.map(|time| format!("{:.16}", time.to_rfc3339_millis()));
            assert_eq!(time.as_deref(), expected, "{cell}");
        }
    }

    #[test]
    fn a_column_shows_its_decimal_mark() {
        for (column, number) in [
            (&["18.200", "4.250,50"][..], Some("18200")),
            (&["18.200", "4,250.50"], Some("18.200")),
            (&["18.200"], None),
            (&["0.200"], Some("0.200")),
            (&["-1 250,5"], Some("-1250.5")),
            (&["1,2,3"], None),
            (&["$4250.50"], Some("4250.50")),
            (&["4.250,50 €"], Some("4250.50")),
        ] {
            assert_eq!(first(column).1.as_deref(), number, "{column:?}");
        }
    }
}
