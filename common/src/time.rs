//! Points in time as nanoseconds since the Unix epoch, and their RFC 3339 text.
//!
//! Pure: nothing here reads a clock (see [`crate::clock`]). Leap seconds are those of the
//! source's clock.
//!
//! `jiff` has the calendar. Its printer takes twice as long on the path of every event, and its
//! parser refuses a tenth fractional digit and reads a leap second as the second before.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

use jiff::civil::Date;
use jiff::tz::Offset;

const NANOS_PER_SECOND: u64 = 1_000_000_000;
const SECONDS_PER_DAY: u64 = 86_400;

/// A point in time: nanoseconds since 1970-01-01T00:00:00Z, from 1970 to 2554.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Timestamp(u64);

impl Timestamp {
    /// 1970-01-01T00:00:00Z.
    pub const EPOCH: Self = Self(0);

    /// From nanoseconds since the Unix epoch.
    #[must_use]
    pub const fn from_nanos(nanos: u64) -> Self {
        Self(nanos)
    }

    /// From whole seconds and nanoseconds since the Unix epoch; saturates in the year 2554.
    #[must_use]
    pub const fn from_parts(seconds: u64, nanos: u32) -> Self {
        Self(seconds.saturating_mul(NANOS_PER_SECOND).saturating_add(nanos as u64))
    }

    /// Nanoseconds since the Unix epoch.
    #[must_use]
    pub const fn as_nanos(self) -> u64 {
        self.0
    }

    /// Milliseconds since the Unix epoch, rounded down.
    #[must_use]
    pub const fn as_millis(self) -> u64 {
        self.0 / 1_000_000
    }

    /// The time from `earlier` to `self`; zero where `earlier` is later.
    #[must_use]
    #[inline]
    pub const fn since(self, earlier: Self) -> Duration {
        Duration::from_nanos(self.0.saturating_sub(earlier.0))
    }

    /// `self` plus `span`, saturating.
    #[must_use]
    #[inline]
    pub fn plus(self, span: Duration) -> Self {
        Self(self.0.saturating_add(u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)))
    }

    /// `self` minus `span`, not before 1970.
    #[must_use]
    #[inline]
    pub fn minus(self, span: Duration) -> Self {
        Self(self.0.saturating_sub(u64::try_from(span.as_nanos()).unwrap_or(u64::MAX)))
    }

    /// `self` moved by a signed number of nanoseconds (a clock offset), saturating at both ends.
    #[must_use]
    pub const fn shifted(self, nanos: i64) -> Self {
        Self(self.0.saturating_add_signed(nanos))
    }

    /// Nanoseconds by which this time is later than another; negative if it is earlier. Saturates.
    #[must_use]
    pub fn offset_from(self, other: Self) -> i64 {
        let nanos = i64::try_from(self.0.abs_diff(other.0)).unwrap_or(i64::MAX);
        if self < other { -nanos } else { nanos }
    }

    /// RFC 3339 UTC with three fractional digits, the form that the HTTP API answers with.
    #[must_use]
    pub fn to_rfc3339_millis(self) -> String {
        self.rfc3339_millis().as_str().to_owned()
    }

    /// The same without a string of its own: lists hold thousands.
    #[must_use]
    pub fn rfc3339_millis(self) -> Rfc3339Millis {
        let mut text = *b"0000-00-00T00:00:00.000Z";
        self.write_seconds(&mut text);
        let millis = self.0 / 1_000_000 % 1_000;
        text[20] = b'0' + (millis / 100) as u8;
        text[21..23].copy_from_slice(&pair(millis % 100));
        Rfc3339Millis(text)
    }

    /// RFC 3339 UTC with nine fractional digits, in ASCII: `2026-01-05T08:00:00.000000001Z`.
    #[must_use]
    pub(crate) fn rfc3339_nanos(self) -> [u8; 30] {
        let mut text = *b"0000-00-00T00:00:00.000000000Z";
        self.write_seconds(&mut text);
        let nanos = self.0 % NANOS_PER_SECOND;
        text[20] = b'0' + (nanos / 100_000_000) as u8;
        for (at, unit) in [(21, 1_000_000), (23, 10_000), (25, 100), (27, 1)] {
            text[at..at + 2].copy_from_slice(&pair(nanos / unit % 100));
        }
        text
    }

    /// Puts date and time in their places of an RFC 3339 text.
    fn write_seconds(self, text: &mut [u8]) {
        let seconds = self.0 / NANOS_PER_SECOND;
        // The year 2554 is within jiff's range.
        let instant = jiff::Timestamp::from_second(seconds.cast_signed()).unwrap_or_default();
        let date = Offset::UTC.to_datetime(instant).date();
        let (year, second) = (date.year() as u64, seconds % SECONDS_PER_DAY);
        for (at, value) in [
            (0, year / 100),
            (2, year % 100),
            (5, date.month() as u64),
            (8, date.day() as u64),
            (11, second / 3_600),
            (14, second / 60 % 60),
            (17, second % 60),
        ] {
            text[at..at + 2].copy_from_slice(&pair(value));
        }
    }
}

/// A number below 100 as two digits in ASCII: half the divisions of one digit at a time.
fn pair(value: u64) -> [u8; 2] {
    static PAIRS: [[u8; 2]; 100] = {
        let (mut pairs, mut value) = ([[0; 2]; 100], 0);
        while value < 100 {
            pairs[value] = [b'0' + value as u8 / 10, b'0' + value as u8 % 10];
            value += 1;
        }
        pairs
    };
    PAIRS[value as usize % 100]
}

/// A time as text: `2026-01-05T08:00:00.000Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rfc3339Millis([u8; 24]);

impl Rfc3339Millis {
    /// The text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        str::from_utf8(&self.0).unwrap_or_default()
    }
}

/// RFC 3339 UTC with nine fractional digits: `2026-01-05T08:00:00.000000001Z`.
impl fmt::Display for Timestamp {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(str::from_utf8(&self.rfc3339_nanos()).unwrap_or_default())
    }
}

/// A text that is no RFC 3339 time.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("'{0}' is not an RFC 3339 time such as 2026-01-05T08:00:00Z, from 1970 to 2554")]
pub struct NotATime(String);

/// Reads RFC 3339 (section 5.6) with any number of fractional digits and any offset.
impl FromStr for Timestamp {
    type Err = NotATime;

    fn from_str(text: &str) -> Result<Self, NotATime> {
        parse(text).ok_or_else(|| NotATime(text.to_owned()))
    }
}

fn parse(text: &str) -> Option<Timestamp> {
    let bytes = text.as_bytes();
    let separators =
        [(4, b"-"), (7, b"-"), (10, b"Tt "), (13, b":"), (16, b":")] as [(_, &[u8]); 5];
    if bytes.len() < 20 || separators.iter().any(|&(at, any)| !any.contains(&bytes[at])) {
        return None;
    }
    let (year, month, day) = (digits(bytes, 0, 4)?, digits(bytes, 5, 2)?, digits(bytes, 8, 2)?);
    let date = Date::new(year as i16, month as i8, day as i8).ok()?;
    let midnight = u64::try_from(Offset::UTC.to_timestamp(date.into()).ok()?.as_second()).ok()?;
    let (hour, minute, second) =
        (digits(bytes, 11, 2)?, digits(bytes, 14, 2)?, digits(bytes, 17, 2)?);
    if hour > 23 || minute > 59 || second > 60 {
        return None;
    }
    let (nanos, offset_at) = fraction(bytes)?;
    let seconds = midnight + hour * 3_600 + minute * 60 + second;
    let seconds = seconds.checked_add_signed(-offset_seconds(bytes, offset_at)?)?;
    seconds.checked_mul(NANOS_PER_SECOND)?.checked_add(nanos).map(Timestamp)
}

fn digits(bytes: &[u8], at: usize, count: usize) -> Option<u64> {
    bytes.get(at..at + count)?.iter().try_fold(0, |value, byte| {
        byte.is_ascii_digit().then(|| value * 10 + u64::from(byte - b'0'))
    })
}

/// The nanoseconds after the seconds, and where the offset begins. Digits past the ninth are dropped.
fn fraction(bytes: &[u8]) -> Option<(u64, usize)> {
    if bytes[19] != b'.' {
        return Some((0, 19));
    }
    let count = bytes[20..].iter().take_while(|byte| byte.is_ascii_digit()).count();
    let kept = count.min(9);
    let value = digits(bytes, 20, kept)?;
    (count > 0).then(|| (value * 10_u64.pow(9 - kept as u32), 20 + count))
}

fn offset_seconds(bytes: &[u8], at: usize) -> Option<i64> {
    let sign = match (bytes.get(at)?, bytes.len() - at) {
        (b'Z' | b'z', 1) => return Some(0),
        (b'+', 6) => 1,
        (b'-', 6) => -1,
        _ => return None,
    };
    let (hours, minutes) = (digits(bytes, at + 1, 2)?, digits(bytes, at + 4, 2)?);
    let plausible = bytes[at + 3] == b':' && hours < 24 && minutes < 60;
    plausible.then(|| sign * (hours * 3_600 + minutes * 60) as i64)
}

/// A span of time: a whole number and `ms`, `s`, `m`, `h` or `d`, such as `90s`; `None` for anything else.
#[must_use]
pub fn span(text: &str) -> Option<Duration> {
    let digits = text.find(|c: char| !c.is_ascii_digit())?;
    let (count, unit) = text.split_at_checked(digits)?;
    let count: u64 = count.parse().ok()?;
    let seconds = match unit {
        "ms" => return Some(Duration::from_millis(count)),
        "s" => 1,
        "m" => 60,
        "h" => 3_600,
        "d" => SECONDS_PER_DAY,
        _ => return None,
    };
    count.checked_mul(seconds).map(Duration::from_secs)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn check(text: &str, nanos: u64) {
        assert_eq!(text.parse::<Timestamp>(), Ok(Timestamp(nanos)), "{text}");
    }

    #[test]
    fn reads_and_writes_rfc_3339() {
        check("1970-01-01T00:00:00Z", 0);
        check("2000-02-29T12:00:00.5Z", 951_825_600_500_000_000);
        check("2026-01-05T09:30:00+01:30", 1_767_600_000_000_000_000);
        check("2026-01-05t08:00:00.0000000019z", 1_767_600_000_000_000_001);
        check("2016-12-31T23:59:60Z", 1_483_228_800_000_000_000);
        let end = Timestamp(u64::MAX);
        assert_eq!(end.to_string(), "2554-07-21T23:34:33.709551615Z");
        check(&end.to_string(), u64::MAX);
    }

    #[test]
    fn refuses_what_is_no_time() {
        for text in [
            "",
            "2026-01-05",
            "2025-02-29T00:00:00Z",
            "1969-12-31T23:59:59Z",
            "2026-01-05T24:00:00Z",
            "2026-13-05T00:00:00Z",
            "2026-01-05T00:00:00",
            "2026-01-05T00:00:00.Z",
            "2026-01-05T00:00:00+1:00",
            "9999-01-01T00:00:00Z",
            "2026-01-05T00:00:00Zé",
        ] {
            assert!(text.parse::<Timestamp>().is_err(), "{text}");
        }
    }

    #[test]
    fn spans_have_a_unit() {
        let cases = [("90s", 90), ("15m", 900), ("24h", 86_400), ("7d", 604_800)];
        for (text, seconds) in cases {
            assert_eq!(span(text), Some(Duration::from_secs(seconds)), "{text}");
        }
        assert_eq!(span("20ms"), Some(Duration::from_millis(20)));
        for text in ["", "s", "24", "1.5h", "-1h", "1w", "99999999999999999999s", "ä"] {
            assert_eq!(span(text), None, "{text}");
        }
    }

    #[test]
    fn every_day_of_four_centuries_survives_the_round_trip() {
        for day in 0..146_097 {
            let at = Timestamp::from_parts(day * SECONDS_PER_DAY + 86_399, 999_999_999);
            assert_eq!(at.to_string().parse(), Ok(at));
        }
    }
}
