//! The end of a DHCP lease, in the formats of lease exports.

use std::time::Duration;

use wardmesh_common::time::Timestamp;
use wardmesh_files::{days, is_blank};

/// A day has ended in every time zone this long after it began in UTC.
const DAY_EVERYWHERE: Duration = Duration::from_hours(36);

/// Whether a lease has ended. A time without a zone counts by its date alone.
pub(super) fn has_expired(text: &str, now: Timestamp) -> Result<bool, String> {
    let lower = text.to_lowercase();
    if is_blank(text)
        || text == "0"
        || ["never", "infinite", "reservation"].iter().any(|word| lower.starts_with(word))
    {
        return Ok(false);
    }
    let epoch = text.parse::<u64>().ok().and_then(|number| match text.len() {
        10 => Some(Timestamp::from_parts(number, 0)),
        13 => Some(Timestamp::from_parts(number / 1_000, 0)),
        _ => None,
    });
    if let Some(end) = epoch.or_else(|| text.replacen(' ', "T", 1).parse().ok()) {
        return Ok(end <= now);
    }
    let verdicts: Vec<_> =
        days(&lower).into_iter().map(|day| day.plus(DAY_EVERYWHERE) <= now).collect();
    match verdicts.as_slice() {
        [] => Err(format!("expiry '{text:.60}' is not a date such as 2026-01-31 or a Unix time")),
        [one, other] if one != other => Err(format!(
            "expiry '{text:.60}' may be day-first or month-first: write it as YYYY-MM-DD"
        )),
        [verdict, ..] => Ok(*verdict),
    }
}
