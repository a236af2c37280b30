//! Parses an advisory's version ranges, in CISA's wording or in the `vers` notation (purl
//! specification) of CSAF 2.0 section 3.1.2.3.

use std::cmp::Ordering;

use super::version::{Relation, Version};

/// The versions that an advisory names.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Versions {
    /// All versions: `vers:all/*`.
    All,
    /// The versions in any of these intervals. `>= 2.0 | <= 3.0` is one interval.
    Within(Vec<Interval>),
    /// The listed versions: `1.1 | 1.2`, `12.x`.
    Listed(Vec<Version>),
    /// The affected versions are unknown: the text cannot be interpreted reliably, or the advisory
    /// leaves them open, as for a product under investigation.
    NotUnderstood,
}

/// Versions between two bounds, of which one may be missing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Interval {
    from: Option<Bound>,
    to: Option<Bound>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Bound {
    version: Version,
    /// Whether the bound is inclusive.
    included: bool,
}

/// Maximum length of one product's version text, in bytes: enough for about a hundred versions.
const BYTES_MAX: usize = 1_024;

impl Versions {
    /// Parses a CSAF version field: all versions, a range, a list or one version. Other or overlong
    /// text gives `NotUnderstood`.
    #[must_use]
    pub fn read(text: &str) -> Self {
        let text = text.trim();
        if text.len() > BYTES_MAX {
            return Self::NotUnderstood;
        }
        let scheme = text.strip_prefix("vers:").and_then(|vers| vers.split_once('/'));
        let range = scheme.map_or(text, |(_, range)| range.trim());
        if matches!(range.to_ascii_lowercase().as_str(), "*" | "all" | "all versions") {
            return Self::All;
        }
        let items = || range.split('|').map(str::trim);
        let read = match in_words(range) {
            Some(interval) => Some(Self::Within(vec![interval])),
            None if range.contains(['<', '>']) => intervals(items()).map(Self::Within),
            None => items().map(Version::read).collect::<Option<_>>().map(Self::Listed),
        };
        read.unwrap_or(Self::NotUnderstood)
    }
}

impl Bound {
    fn follows(&self, other: &Self) -> bool {
        use Ordering::{Equal, Greater};
        let relation = self.version.relation(&other.version);
        matches!(relation, Relation::Ordered(Greater | Equal) | Relation::Finer)
    }
}

/// Parses an open range written in words, such as `2.3.6 and below` or `3.1 or later`.
fn in_words(text: &str) -> Option<Interval> {
    let text = text.to_ascii_lowercase();
    let (rest, last) = text.rsplit_once(' ')?;
    let (version, link) = rest.trim_end().rsplit_once(' ')?;
    if !matches!(link, "and" | "or") {
        return None;
    }
    let bound = Some(Bound { version: Version::read(version)?, included: true });
    match last {
        "below" | "earlier" | "older" | "prior" => Some(Interval { from: None, to: bound }),
        "above" | "later" | "newer" => Some(Interval { from: bound, to: None }),
        _ => None,
    }
}

/// Parses comparators, pairing each lower bound with the following upper bound as `vers` does.
/// Returns `None` if a comparator is invalid, or if adjacent lower and upper bounds are out of
/// order or incomparable, since their intent is then unclear.
fn intervals<'a>(items: impl Iterator<Item = &'a str>) -> Option<Vec<Interval>> {
    let mut intervals: Vec<Interval> = Vec::new();
    for item in items {
        let text = item.trim_start_matches(['<', '>', '=']);
        let sign = item.get(..item.len() - text.len())?;
        let bound = Bound { version: Version::read(text)?, included: sign.ends_with('=') };
        let last = intervals.last_mut();
        match sign {
            ">" | ">=" => {
                if last.and_then(|last| last.to.as_ref()).is_some_and(|end| !bound.follows(end)) {
                    return None;
                }
                intervals.push(Interval { from: Some(bound), to: None });
            }
            "<" | "<=" => match last.filter(|last| last.to.is_none()) {
                Some(last) if !last.from.as_ref().is_none_or(|from| bound.follows(from)) => {
                    return None;
                }
                Some(last) => last.to = Some(bound),
                None => intervals.push(Interval { from: None, to: Some(bound) }),
            },
            _ => return None,
        }
    }
    Some(intervals)
}
