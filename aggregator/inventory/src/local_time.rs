//! Periods in the local time of an IANA zone, across changes of the clocks.
//!
//! A period opens when the clock first reaches its start, and closes when the clock last reaches its end.
//! Builds may differ in their time zone database, so `apply` only ever gets the resulting instants.

use std::ops::Range;

use jiff::SignedDuration;
use jiff::civil::DateTime;
use jiff::tz::{AmbiguousOffset, TimeZone};
use wardmesh_common::time::Timestamp;

const SECOND: SignedDuration = SignedDuration::from_secs(1);

/// Looks up a zone by its IANA name.
pub fn zone(name: &str) -> Result<TimeZone, String> {
    TimeZone::get(name)
        .map_err(|_| format!("'{name:.80}' is no IANA time zone, such as Europe/Berlin"))
}

/// Reads a time without an offset, such as `2027-01-30T22:00`. Seconds are optional.
pub fn parse(text: &str) -> Option<DateTime> {
    let text = text.replacen(' ', "T", 1);
    ["%Y-%m-%dT%H:%M", "%Y-%m-%dT%H:%M:%S"]
        .into_iter()
        .find_map(|format| DateTime::strptime(format, &text).ok())
}

/// The instant at which a period with this start opens; `None` if it is out of range.
pub fn opening(zone: &TimeZone, start: DateTime) -> Option<Timestamp> {
    let first = zone.to_ambiguous_timestamp(start).earlier().ok()?;
    timestamp(skipped_at(zone, start).unwrap_or(first))
}

/// The instant at which a period with this end closes; `None` if it is out of range.
pub fn closing(zone: &TimeZone, end: DateTime) -> Option<Timestamp> {
    // The end is exclusive: a period that ends where the repeated hour starts has no part in that hour.
    let last_second = end.checked_sub(SECOND).ok()?;
    let last = zone.to_ambiguous_timestamp(last_second).later().ok()?;
    timestamp(skipped_at(zone, last_second).unwrap_or(last.checked_add(SECOND).ok()?))
}

/// The instants of a period. One that the clocks skip entirely moves forward with them, as a view's schedule does.
pub fn period(zone: &TimeZone, local: Range<DateTime>) -> Option<Range<Timestamp>> {
    let length = local.end.duration_since(local.start).try_into().unwrap_or_default();
    let period = opening(zone, local.start)?..closing(zone, local.end)?;
    if !period.is_empty() && !local.is_empty() {
        return Some(period);
    }
    let start = timestamp(zone.to_timestamp(local.start).ok()?)?;
    Some(start..start.plus(length))
}

/// The local time of an instant.
pub fn local(zone: &TimeZone, at: Timestamp) -> DateTime {
    zone.to_datetime(jiff::Timestamp::from_nanosecond(at.as_nanos().into()).unwrap_or_default())
}

/// The instant at which the clocks jump over a time, if they do.
fn skipped_at(zone: &TimeZone, time: DateTime) -> Option<jiff::Timestamp> {
    let candidates = zone.to_ambiguous_timestamp(time);
    let AmbiguousOffset::Gap { .. } = candidates.offset() else { return None };
    Some(zone.following(candidates.earlier().ok()?).next()?.timestamp())
}

fn timestamp(instant: jiff::Timestamp) -> Option<Timestamp> {
    instant.as_nanosecond().try_into().ok().map(Timestamp::from_nanos)
}

pub fn iso_date(time: Timestamp) -> String {
    format!("{:.10}", time.to_rfc3339_millis())
}

pub fn year_of(time: Timestamp) -> u16 {
    time.rfc3339_millis().as_str().get(..4).and_then(|year| year.parse().ok()).unwrap_or_default()
}
