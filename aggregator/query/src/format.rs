//! Formats values alike in all responses.

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_model::members::Time;
use wardmesh_model::sets::RiskLevel;

/// RFC 3339 UTC with milliseconds.
pub const fn time(at: Timestamp) -> Time {
    Time(at)
}

/// The same for a time that may be missing.
pub fn time_of(at: Option<Timestamp>) -> Option<Time> {
    at.map(time)
}

/// Whole milliseconds.
pub fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

/// A 64-bit number of which readers of JSON would round the last digits: 16 hexadecimal digits.
pub fn hex(number: u64) -> String {
    format!("{number:016x}")
}

/// `None` for an empty text.
pub fn given(text: &str) -> Option<String> {
    (!text.is_empty()).then(|| text.to_owned())
}

pub fn cvss(tenths: u8) -> f64 {
    f64::from(tenths) / 10.0
}

/// Reads a deadline: a date, which means its end in UTC, an RFC 3339 time, or a span from now such as `14d`.
pub fn deadline(text: &str, now: Timestamp) -> Option<Timestamp> {
    let text = text.trim();
    match wardmesh_common::time::span(text.trim_start_matches('+')) {
        Some(span) => Some(now.plus(span)),
        None if text.len() == 10 => format!("{text}T23:59:59Z").parse().ok(),
        None => text.parse().ok(),
    }
}

/// The CVSS rating of a score in tenths.
pub const fn severity(tenths: u8) -> RiskLevel {
    match tenths {
        0 => RiskLevel::None,
        1..40 => RiskLevel::Low,
        40..70 => RiskLevel::Medium,
        70..90 => RiskLevel::High,
        90.. => RiskLevel::Critical,
    }
}
