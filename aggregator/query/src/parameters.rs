//! Named parameters. An unknown one is refused, because an ignored filter would silently widen the answer.

use std::fmt::Display;
use std::hash::{BuildHasher, Hash, Hasher};
use std::str::FromStr;
use std::time::Duration;

use wardmesh_common::map::HashKey;
use wardmesh_common::text::distance;
use wardmesh_common::time::{Timestamp, span};

use crate::{Error, ErrorKind};

/// Parameters in one request: more than any list of filters a person or a tool sends.
pub const PARAMETERS_MAX: usize = 128;

/// Parameters of every route that reads.
const OF_READS: &[&str] = &["consistency", "max_staleness", "max_age", "min_index", "wait"];

/// Parameters of every list.
const OF_LISTS: &[&str] = &["limit", "cursor"];

/// A filter that is stored as a query string, as those of device groups and saved views are.
pub struct StoredQuery(Vec<(String, String)>);

impl StoredQuery {
    /// Fails for a parameter that is not among the known ones.
    pub fn parse(query: &str, known: &[&str]) -> Result<Self, Error> {
        let pairs: Vec<_> = url::form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        if pairs.len() > PARAMETERS_MAX {
            let detail = format!("the filter exceeds the limit of {PARAMETERS_MAX} parameters");
            return Err(Error::field("/filter", detail));
        }
        Parameters(&pairs).check_names(known)?;
        Ok(Self(pairs))
    }

    pub fn parameters(&self) -> Parameters<'_> {
        Parameters(&self.0)
    }
}

/// Parameters that the route knows.
pub struct Parameters<'a>(pub &'a [(String, String)]);

impl<'a> Parameters<'a> {
    pub fn names(&self) -> Vec<String> {
        self.0.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Where a parameter is not among these, an error that names the nearest.
    pub fn check_names(&self, known: &[impl AsRef<str>]) -> Result<(), Error> {
        let strange = self.0.iter().find(|(name, _)| known.iter().all(|one| one.as_ref() != name));
        let Some((name, _)) = strange else { return Ok(()) };
        let known: &[&str] = &Vec::from_iter(known.iter().map(AsRef::as_ref));
        let name: String = name.chars().take(80).collect();
        let detail = format!("Unknown parameter '{name}'.");
        let problem = Error::new(ErrorKind::UnknownParameter, detail).at(&name);
        Err(match (nearest(&name, known), known) {
            (Some(nearest), _) => problem.hint(format!("Did you mean '{nearest}'?")),
            (None, []) => problem.hint("This route takes no parameters."),
            (None, known) => problem.hint(format!("Expected one of {}.", known.join(", "))),
        })
    }

    /// All values of a parameter.
    pub fn all(&self, name: &str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |pair| pair.0 == name).map(|pair| pair.1.as_str())
    }

    /// The value of a parameter that is given at most once.
    pub fn one(&self, name: &str) -> Result<Option<&'a str>, Error> {
        let mut values = self.all(name);
        let value = values.next();
        let once = values.next().is_none();
        once.then_some(value)
            .ok_or_else(|| Error::parameter(name, "must not be given more than once"))
    }

    /// All values of a parameter that has a closed set of them.
    pub fn all_of(&self, name: &str, known: &[&str]) -> Result<Vec<&'a str>, Error> {
        let values: Vec<&str> = self.all(name).collect();
        let Some(strange) = values.iter().find(|value| !known.contains(value)) else {
            return Ok(values);
        };
        let strange: String = strange.chars().take(80).collect();
        let problem = Error::parameter(name, format!("invalid value '{strange}'"));
        Err(problem.hint(format!("Expected one of {}.", known.join(", "))))
    }

    /// All values of a parameter, read.
    pub fn all_read<T: FromStr<Err: Display>>(&self, name: &str) -> Result<Vec<T>, Error> {
        let read = |value: &str| value.parse().map_err(|cause| Error::parameter(name, cause));
        self.all(name).map(read).collect()
    }

    /// The value of a parameter that is given at most once, read.
    pub fn read<T: FromStr<Err: Display>>(&self, name: &str) -> Result<Option<T>, Error> {
        let read = |value: &str| value.parse().map_err(|cause| Error::parameter(name, cause));
        self.one(name)?.map(read).transpose()
    }

    /// A point in time: RFC 3339, or a span before `now` such as `-24h`.
    pub fn time(&self, name: &str, now: Timestamp) -> Result<Option<Timestamp>, Error> {
        self.one(name)?.map(|text| moment_of(name, text, now)).transpose()
    }

    /// A span of time such as `5s`.
    pub fn span(&self, name: &str) -> Result<Option<Duration>, Error> {
        self.one(name)?.map(|text| read_span(name, text)).transpose()
    }

    /// A hash of what selects the items of a list: not of its paging or consistency.
    pub fn filter_hash(&self, route: &str) -> u64 {
        let selects = |name: &str| !OF_LISTS.contains(&name) && !OF_READS.contains(&name);
        let mut filters: Vec<_> = self.0.iter().filter(|(name, _)| selects(name)).collect();
        filters.sort_unstable();
        let mut hasher = HashKey::default().build_hasher();
        route.hash(&mut hasher);
        filters.hash(&mut hasher);
        hasher.finish()
    }
}

/// A point in time: RFC 3339, or a span before `now` such as `-24h`; `name` is what an error names.
pub fn moment_of(name: &str, text: &str, now: Timestamp) -> Result<Timestamp, Error> {
    if let Some(span) = text.strip_prefix('-') {
        return Ok(now.minus(read_span(name, span)?));
    }
    // Only for the start of a period are a bare duration and a bare date unambiguous.
    if name.ends_with("since")
        && let Some(start) = span(text)
            .filter(|_| text.ends_with(char::is_alphabetic))
            .map(|span| now.minus(span))
            .or_else(|| format!("{text}T00:00:00Z").parse().ok())
    {
        return Ok(start);
    }
    // A plus sign of an offset that was not percent-encoded arrives as a space.
    text.replace(' ', "+").parse().map_err(|cause| {
        Error::parameter(name, format!("{cause}; a relative time such as -24h is also accepted"))
    })
}

fn read_span(name: &str, text: &str) -> Result<Duration, Error> {
    span(text).ok_or_else(|| {
        let text: String = text.chars().take(80).collect();
        Error::parameter(name, format!("'{text}' is not a duration such as 90s, 15m, 24h or 7d"))
    })
}

/// The known name that a text was probably meant to be: off by a third of its letters at most.
fn nearest<'a>(text: &str, known: &[&'a str]) -> Option<&'a str> {
    let nearest = known.iter().min_by_key(|known| distance(text, known))?;
    (distance(text, nearest) <= text.len().max(3) / 3 + 1).then_some(*nearest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_may_start_with_a_bare_duration_or_date() {
        let day = |number: u64| Timestamp::from_parts(number * 86_400, 0);
        for text in ["24h", "1970-01-02"] {
            assert_eq!(moment_of("since", text, day(2)).ok(), Some(day(1)));
            assert!(moment_of("until", text, day(2)).is_err());
        }
    }

    #[test]
    fn a_slip_of_the_pen_finds_its_name() {
        let known = ["site", "class", "vendor", "seen_since"];
        assert_eq!(nearest("vendr", &known), Some("vendor"));
        assert_eq!(nearest("sites", &known), Some("site"));
        assert_eq!(nearest("colour-of-the-wall", &known), None);
        assert_eq!(distance("kitten", "sitting"), 3);
    }
}
