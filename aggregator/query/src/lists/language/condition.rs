//! Reads one value of a term, such as `SAG-*`, `>=40` or `<3d`, as tests of a cell's values.

use std::net::IpAddr;
use std::ops::Bound::{self, Excluded, Included, Unbounded};
use std::ops::{Range, RangeBounds};
use std::time::Duration;

use ipnet::IpNet;
use jiff::civil::Date;
use jiff::tz::TimeZone;
use wardmesh_common::net::MacAddress;
use wardmesh_common::switch_ports::abbreviated;
use wardmesh_common::time::{Timestamp, span};
use wardmesh_common::wording;
use wardmesh_inventory::keys::{Key, natural_key};
use wardmesh_inventory::local_time;
use wardmesh_vulnerabilities::risk::LEVELS;

use super::syntax::Literal;
use super::{Context, Type, Value};
use crate::inventory::device_search::UNKNOWN;

type Bounds<T> = (Bound<T>, Bound<T>);

const INSTANT: Duration = Duration::from_nanos(1);

/// A test of one value. Texts ignore case.
#[derive(Clone, Debug)]
pub enum Test {
    Is(String),
    StartsWithWords(String),
    /// A host name, with or without its domain.
    IsHost(String),
    Within(IpNet),
    /// Any value.
    Known,
    /// The lower-case parts around each `*`.
    Like(Vec<String>),
    Texts(Box<Bounds<Key>>),
    /// The same from the first digit on, so that `Rev 1.0` is below `2.5`.
    Versions(Box<Bounds<Key>>),
    Numbers(Bounds<f64>),
    Times(Range<Timestamp>),
}

impl Test {
    /// An empty text stands for a cell without a value.
    pub(crate) fn accepts(&self, text: &str) -> bool {
        let value = if text.is_empty() { UNKNOWN } else { text };
        let after = |wanted: &str| {
            let (start, rest) = value.split_at_checked(wanted.len())?;
            let is_same = start.eq_ignore_ascii_case(wanted)
                || !wanted.is_ascii() && start.to_lowercase() == wanted.to_lowercase();
            is_same.then_some(rest)
        };
        match self {
            Self::Is(wanted) => after(wanted) == Some(""),
            Self::StartsWithWords(wanted) => {
                after(wanted).is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
            }
            Self::IsHost(wanted) => {
                after(wanted).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
            }
            Self::Known => value != UNKNOWN,
            Self::Within(subnet) => value.parse().is_ok_and(|ip: IpAddr| subnet.contains(&ip)),
            Self::Like(parts) => match &parts[..] {
                [first, others @ ..] if !text.is_empty() => {
                    after(first).is_some_and(|rest| has_in_order(rest, others))
                }
                _ => false,
            },
            Self::Texts(bounds) => !text.is_empty() && bounds.contains(&version_key(text)),
            Self::Versions(bounds) => text
                .find(is_digit)
                .is_some_and(|start| bounds.contains(&version_key(&text[start..]))),
            Self::Numbers(bounds) => text.parse().is_ok_and(|number: f64| bounds.contains(&number)),
            Self::Times(_) => false,
        }
    }

    pub(super) fn accepts_value(&self, value: &Value<'_>) -> bool {
        match (self, value) {
            (_, Value::Text(text) | Value::Alias(text)) => self.accepts(text),
            (Self::Numbers(bounds), Value::Number(number)) => bounds.contains(number),
            (Self::Times(period), Value::Time(at)) => period.contains(at),
            (Self::Known, Value::Number(_) | Value::Time(_)) => true,
            _ => false,
        }
    }
}

/// Whether a text has some lower-case parts in order, and ends with the last.
fn has_in_order(text: &str, parts: &[String]) -> bool {
    match parts {
        [] => text.is_empty(),
        [last] if last.is_empty() => true,
        [inner @ .., last] => {
            let lower = text.to_lowercase();
            let rest = inner.iter().try_fold(&*lower, |rest, part| Some(rest.split_once(part)?.1));
            rest.is_some_and(|rest| rest.ends_with(last))
        }
    }
}

const fn is_digit(letter: char) -> bool {
    letter.is_ascii_digit()
}

fn without_v(text: &str) -> &str {
    text.strip_prefix(['v', 'V']).filter(|rest| rest.starts_with(is_digit)).unwrap_or(text)
}

/// `V2.4` is below `2.5`, which equals `2.5.0`.
fn version_key(text: &str) -> Key {
    natural_key(without_v(text).trim_end_matches(".0"))
}

/// The tests of which a cell must pass one, and their wording.
pub(super) struct Condition {
    pub(super) tests: Vec<Test>,
    pub(super) words: String,
}

/// The ends of `>=a`, `<b` or `a..b`.
fn comparison(text: &str) -> Option<Bounds<&str>> {
    fn end(text: &str) -> Bound<&str> {
        text.strip_prefix('=').map_or(Excluded(text), Included)
    }
    let above = text.strip_prefix('>').map(|rest| (end(rest), Unbounded));
    let below = text.strip_prefix('<').map(|rest| (Unbounded, end(rest)));
    above.or(below).or(text.split_once("..").map(|(from, to)| (Included(from), Included(to))))
}

/// Reads each end as the lowest and the highest value that it stands for.
fn resolved<T: PartialOrd>(
    (low, high): Bounds<&str>,
    read: impl Fn(&str) -> Result<[T; 2], String>,
) -> Result<Bounds<T>, String> {
    let low = match low {
        Included(text) => read(text).map(|[least, _]| Included(least))?,
        Excluded(text) => read(text).map(|[_, most]| Excluded(most))?,
        Unbounded => Unbounded,
    };
    let high = match high {
        Included(text) => read(text).map(|[_, most]| Included(most))?,
        Excluded(text) => read(text).map(|[least, _]| Excluded(least))?,
        Unbounded => Unbounded,
    };
    match (&low, &high) {
        (Included(low), Included(high)) if low > high => {
            Err("the range ends before it starts".to_owned())
        }
        _ => Ok((low, high)),
    }
}

impl Condition {
    pub(super) fn read(kind: Type, literal: &Literal, context: &Context) -> Result<Self, String> {
        let text = literal.text.trim();
        let compared = comparison(text).filter(|_| !literal.is_quoted);
        let ends = compared.unwrap_or((Included(text), Included(text)));
        let all_ends = |passes: fn(&str) -> bool| {
            [ends.0, ends.1]
                .iter()
                .all(|end| !matches!(end, Included(text) | Excluded(text) if !passes(text)))
        };
        let tests = match kind {
            _ if text.eq_ignore_ascii_case(UNKNOWN) => vec![Test::Is(UNKNOWN.to_owned())],
            Type::Time | Type::Deadline => return period(kind, text, ends, context),
            Type::Number | Type::Bytes | Type::Score => {
                vec![Test::Numbers(resolved(ends, |end| numbers(kind, end))?)]
            }
            Type::Level(levels) => {
                let wanted = resolved(ends, |end| choice(levels, end).map(|at| [at; 2]))?;
                levels[wanted].iter().map(|word| Test::Is((*word).to_owned())).collect()
            }
            Type::Choice(_) | Type::Flag | Type::Address | Type::Site => equal(kind, text)?,
            Type::Custom
                if compared.is_some() && all_ends(|end| numbers(Type::Custom, end).is_ok()) =>
            {
                vec![Test::Numbers(resolved(ends, |end| numbers(kind, end))?)]
            }
            _ if compared.is_some() => {
                let key = |end: &str| {
                    if end.is_empty() {
                        Err("a value is missing".to_owned())
                    } else {
                        Ok([version_key(end); 2])
                    }
                };
                let is_numbered = all_ends(|end| without_v(end).starts_with(is_digit));
                let bounds = Box::new(resolved(ends, key)?);
                vec![if is_numbered { Test::Versions(bounds) } else { Test::Texts(bounds) }]
            }
            Type::Mac if text.contains('*') => {
                if text.split(['*', ':', '-']).any(|octet| octet.len() > 2) {
                    return Err(format!(
                        "'{text:.80}' is not a pattern of octets, such as 00:1b:21*"
                    ));
                }
                vec![Test::Like(text.replace('-', ":").split('*').map(str::to_lowercase).collect())]
            }
            _ if !literal.is_quoted && text.contains('*') => {
                vec![Test::Like(text.split('*').map(str::to_lowercase).collect())]
            }
            _ => equal(kind, text)?,
        };
        let word = |end: &str| kind.words(&end.into(), context);
        let words = match compared {
            Some((Included(low), Included(high))) => format!("{} to {}", word(low), word(high)),
            Some((Included(low), _)) => format!("at least {}", word(low)),
            Some((Excluded(low), _)) => format!("above {}", word(low)),
            Some((_, Included(high))) => format!("at most {}", word(high)),
            Some((_, Excluded(high))) => format!("below {}", word(high)),
            _ => word(text),
        };
        Ok(Self { tests, words })
    }
}

fn equal(kind: Type, text: &str) -> Result<Vec<Test>, String> {
    let flag = match text.to_lowercase().as_str() {
        "true" => "yes",
        "false" => "no",
        _ => text,
    };
    let subnet = text.parse().ok().or_else(|| text.parse::<IpAddr>().ok().map(IpNet::from));
    let test = match kind {
        Type::Choice(_) | Type::Flag => {
            Test::Is(kind.choices()[choice(kind.choices(), flag)?].to_owned())
        }
        Type::Address => Test::Within(subnet.ok_or_else(|| {
            format!("'{text:.80}' is not an IP address or a subnet such as 10.20.1.0/24")
        })?),
        Type::Mac => {
            Test::Is(text.parse::<MacAddress>().map_err(|cause| cause.to_string())?.to_string())
        }
        Type::Product => Test::StartsWithWords(text.to_owned()),
        Type::Host => Test::IsHost(text.to_owned()),
        Type::Device => subnet.map_or_else(|| Test::IsHost(text.to_owned()), Test::Within),
        Type::Port => return Ok(vec![Test::Is(text.to_owned()), Test::Is(abbreviated(text))]),
        Type::Keyword | Type::Rule if text.contains(' ') => {
            return Ok(vec![Test::Is(text.to_owned()), Test::Is(text.replace(' ', "-"))]);
        }
        Type::Custom => return Ok(vec![Test::Is(text.to_owned()), Test::Is(flag.to_owned())]),
        _ => Test::Is(text.to_owned()),
    };
    Ok(vec![test])
}

fn choice(words: &[&str], text: &str) -> Result<usize, String> {
    let plain = |word: &str| word.to_lowercase().replace(['_', ' '], "-");
    let position = words.iter().position(|word| plain(word) == plain(text));
    position.ok_or_else(|| format!("'{text:.80}' is not one of {}", words.join(", ")))
}

/// The lowest and the highest number that a text stands for.
fn numbers(kind: Type, text: &str) -> Result<[f64; 2], String> {
    let lower = text.to_lowercase();
    if let Some((_, scores)) =
        LEVELS.iter().find(|(name, _)| kind == Type::Score && name.as_str() == lower)
    {
        return Ok([*scores.start(), *scores.end()].map(f64::from));
    }
    let digits = lower.trim_end_matches(char::is_alphabetic);
    let factor = match &lower.as_bytes()[digits.len()..] {
        [] => Some(1.0),
        [prefix, unit @ ..] if kind == Type::Bytes && matches!(unit, b"b" | b"ib") => {
            let base: f64 = if unit == b"b" { 1_000.0 } else { 1_024.0 };
            (1..).zip(b"kmgt").find(|(_, own)| *own == prefix).map(|(power, _)| base.powi(power))
        }
        _ => None,
    };
    let number =
        digits.parse::<f64>().ok().zip(factor).map(|(number, factor)| [number * factor; 2]);
    number.ok_or_else(|| match kind {
        Type::Bytes => format!("'{text:.80}' is not a size such as 500, 10MB or 2GiB"),
        Type::Score => format!("'{text:.80}' is not a score or a level such as high"),
        _ => format!("'{text:.80}' is not a number"),
    })
}

/// One end of a period: a day, or an instant.
struct Moment {
    instants: Range<Timestamp>,
    is_span: bool,
    words: String,
}

impl Moment {
    fn read(kind: Type, text: &str, context: &Context) -> Option<Self> {
        let zone = &if kind == Type::Deadline { TimeZone::UTC } else { context.zone.clone() };
        let instant =
            |at: Timestamp, words| Self { instants: at..at.plus(INSTANT), is_span: false, words };
        if let Some(length) = span(text) {
            let at = if kind == Type::Deadline {
                context.now.plus(length)
            } else {
                context.now.minus(length)
            };
            let units = [('d', "day"), ('h', "hour"), ('m', "minute")];
            let words = units.into_iter().find_map(|(unit, noun)| {
                Some(wording::counted(text.strip_suffix(unit)?.parse().ok()?, noun))
            });
            return Some(Self {
                is_span: true,
                ..instant(at, words.unwrap_or_else(|| text.to_owned()))
            });
        }
        let today = local_time::local(zone, context.now).date();
        let day = match text {
            "now" => return Some(instant(context.now, text.to_owned())),
            "today" => today,
            "yesterday" => today.yesterday().ok()?,
            _ if text.len() == 10 => Date::strptime("%Y-%m-%d", text).ok()?,
            _ => {
                let at = text
                    .parse()
                    .ok()
                    .or_else(|| local_time::opening(zone, local_time::parse(text)?))?;
                return Some(instant(
                    at,
                    local_time::local(zone, at).strftime("%-d %b %Y, %H:%M").to_string(),
                ));
            }
        };
        let instants = local_time::period(zone, day.into()..day.tomorrow().ok()?.into())?;
        Some(Self {
            instants,
            is_span: false,
            words: wording::date(text).unwrap_or_else(|| text.to_owned()),
        })
    }

    /// `14:00..16:00` ends at 16:00, and `2026-12-30..2026-12-31` after that day.
    fn end_of_range(&self) -> Timestamp {
        let Range { start, end } = self.instants;
        if end.since(start) > INSTANT { end } else { start }
    }
}

fn period(
    kind: Type,
    text: &str,
    ends: Bounds<&str>,
    context: &Context,
) -> Result<Condition, String> {
    const FIRST: Timestamp = Timestamp::EPOCH;
    const LAST: Timestamp = Timestamp::from_nanos(u64::MAX);
    let read = |end: &str| {
        Moment::read(kind, end, context).ok_or_else(|| {
            format!(
                "'{end:.80}' is not a time such as 3d, 12h, today, 2026-12-30 or 2026-12-30T14:00"
            )
        })
    };
    let (period, words) = match ends {
        (Included(from), Included(to)) if from != to => {
            let mut both = [read(from)?, read(to)?];
            if both[0].instants.start >= both[1].instants.end {
                both.reverse();
            }
            let [from, to] = both;
            (from.instants.start..to.end_of_range(), format!("{} to {}", from.words, to.words))
        }
        (Included(end) | Excluded(end), _) | (_, Included(end) | Excluded(end)) => {
            let Moment { instants: Range { start, end }, is_span, words } = read(end)?;
            match (is_span, kind, ends) {
                (true, Type::Deadline, (_, Unbounded)) => (end..LAST, format!("over {words} away")),
                (true, Type::Deadline, _) => (FIRST..end, format!("within {words}")),
                (true, _, (_, Unbounded)) => (FIRST..start, format!("over {words} ago")),
                (true, ..) => (start..LAST, format!("within {words}")),
                (.., (Included(_), Unbounded)) => (start..LAST, format!("from {words}")),
                (.., (_, Unbounded)) => (end..LAST, format!("after {words}")),
                (.., (Unbounded, Included(_))) => (FIRST..end, format!("by {words}")),
                (.., (Unbounded, _)) => (FIRST..start, format!("before {words}")),
                _ if end.since(start) > INSTANT => (start..end, words),
                _ => {
                    return Err(format!("'{text:.80}' is an instant: use <, > or a range with .."));
                }
            }
        }
        (Unbounded, Unbounded) => (FIRST..LAST, String::new()),
    };
    Ok(Condition { tests: vec![Test::Times(period)], words })
}
