//! Cell values as people and spreadsheets write them.

use wardmesh_common::net::MacAddress;
use wardmesh_common::time::Timestamp;

/// The letters and digits of a text, in lower case.
pub fn plain(text: &str) -> String {
    text.chars().filter(|letter| letter.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Whether a cell is empty or a placeholder such as `-` or `n/a`.
pub fn is_blank(cell: &str) -> bool {
    matches!(plain(cell).as_str(), "" | "na" | "nan" | "none" | "null")
}

pub fn boolean(cell: &str) -> Option<bool> {
    match cell.to_lowercase().as_str() {
        "yes" | "true" | "y" | "1" | "1.0" | "x" | "t" | "ja" | "wahr" | "oui" | "vrai" => {
            Some(true)
        }
        "no" | "false" | "n" | "0" | "0.0" | "f" | "nein" | "falsch" | "non" | "faux" => {
            Some(false)
        }
        _ => None,
    }
}

/// Twelve hexadecimal digits in groups of any size, or six bytes without leading zeros.
pub fn mac(cell: &str) -> Option<MacAddress> {
    let groups = cell.strip_prefix("0x").unwrap_or(cell).split([':', '-', '.', ' ']);
    let groups: Vec<_> = groups.filter(|group| !group.is_empty()).collect();
    let width = if groups.len() == 6 { 2 } else { 0 };
    let digits =
        groups.iter().map(|group| format!("{group:0>width$}")).collect::<Vec<_>>().concat();
    let [_, _, bytes @ ..] = u64::from_str_radix(&digits, 16).ok()?.to_be_bytes();
    (digits.len() == 12 && !digits.starts_with('+')).then_some(MacAddress(bytes))
}

/// The number of the month that a text in lower case names.
pub(super) fn month(text: &str) -> Option<u32> {
    const MONTHS: [&str; 12] =
        ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];
    (1..).zip(MONTHS).find(|(_, name)| text.contains(name)).map(|(month, _)| month)
}

/// The days that a date in lower case may mean.
pub fn days(text: &str) -> Vec<Timestamp> {
    let named = month(text);
    let numbers: Vec<u32> = text
        .split(|sign: char| !sign.is_ascii_digit())
        .filter_map(|digits| digits.parse().ok())
        .collect();
    let readings = match (named, numbers.as_slice()) {
        (Some(month), &[day, year @ 1970..=9999, ..] | &[year @ 1970..=9999, day, ..])
        | (None, &[year @ 1970..=9999, month, day, ..]) => {
            vec![(year, month, day)]
        }
        (None, &[day, month, year @ 1970..=9999, ..]) if !text.contains(['/', '-']) => {
            vec![(year, month, day)]
        }
        (None, &[one, other, year @ 1970..=9999, ..]) => {
            vec![(year, one, other), (year, other, one)]
        }
        _ => Vec::new(),
    };
    let day = |(year, month, day)| format!("{year}-{month:02}-{day:02}T00:00:00Z").parse().ok();
    readings.into_iter().filter_map(day).collect()
}

/// The start of a time's day in UTC.
pub fn day_of(time: Timestamp) -> Timestamp {
    const DAY_NANOS: u64 = 86_400_000_000_000;
    Timestamp::from_nanos(time.as_nanos() / DAY_NANOS * DAY_NANOS)
}
