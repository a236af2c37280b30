//! Query parameters. An unknown one is refused, because an ignored filter would silently widen the answer.

use std::convert::Infallible;
use std::fmt::Display;
use std::hash::{BuildHasher, Hash, Hasher};
use std::ops::Deref;
use std::str::FromStr;
use std::time::Duration;

use axum::extract::{FromRequestParts, MatchedPath, OriginalUri, Query};
use axum::http::request::Parts;
use wardmesh_common::map::HashKey;
use wardmesh_common::text::distance;
use wardmesh_common::time::{Timestamp, span};

use super::openapi::Described;
use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::principal::Principal;
use crate::query::requester::{Requester, Tolerance};

/// Parameters in one request: more than any list of filters a person or a tool sends.
const PARAMETERS_MAX: usize = 128;

/// Parameters of every route that reads.
const OF_READS: &[&str] = &["consistency", "max_staleness", "max_age", "min_index", "wait"];

/// Parameters of every list.
const OF_LISTS: &[&str] = &["limit", "cursor"];

/// What is asked and by whom.
pub(crate) struct Asked {
    /// By whom.
    pub(super) requester: Requester,
    /// The path as it was asked for.
    pub(crate) path: String,
    /// The query as it was written.
    pub(crate) raw: String,
    pairs: Vec<(String, String)>,
    /// The default page size that the route describes.
    pub(super) limit: Option<usize>,
}

impl FromRequestParts<Self> for Api {
    type Rejection = Infallible;

    async fn from_request_parts(_: &mut Parts, api: &Self) -> Result<Self, Infallible> {
        Ok(api.clone())
    }
}

impl FromRequestParts<Api> for Asked {
    type Rejection = Problem;

    async fn from_request_parts(parts: &mut Parts, _: &Api) -> Result<Self, Problem> {
        let principal = parts.extensions.get::<Principal>().cloned();
        let principal = principal.ok_or_else(|| {
            Problem::new(&kinds::INTERNAL, "The request has no authenticated caller.")
        })?;
        // Below a prefix the router shortens the URI.
        let original = parts.extensions.get::<OriginalUri>();
        let uri = original.map_or(&parts.uri, |original| &original.0);
        let pairs = Query::<Vec<(String, String)>>::try_from_uri(uri);
        let pairs = pairs.map(|Query(pairs)| pairs).map_err(|cause| {
            Problem::new(&kinds::INVALID_PARAMETER, format!("Invalid query string: {cause}."))
        })?;
        if pairs.len() > PARAMETERS_MAX {
            let detail = format!("The request exceeds the limit of {PARAMETERS_MAX} parameters.");
            let (limit, actual) = (PARAMETERS_MAX as u64, pairs.len() as u64);
            return Err(
                Problem::new(&kinds::INVALID_PARAMETER, detail).over("query", limit, actual)
            );
        }
        let raw = uri.query().unwrap_or_default().to_owned();
        let route = parts.extensions.get::<MatchedPath>().map_or("", MatchedPath::as_str);
        let described = Described::of(&parts.method, route)
            .ok_or_else(|| Problem::new(&kinds::INTERNAL, "The route has no description."))?;
        let path = uri.path().to_owned();
        let parameters = Parameters(&pairs);
        parameters.check_names(&described.names)?;
        let tolerance = tolerance(&parameters, parts.extensions.get().copied())?;
        let moment = parts.extensions.get().cloned().unwrap_or_default();
        let requester = Requester { tolerance, moment, ..Requester::new(principal) };
        Ok(Self { requester, path, raw, pairs, limit: described.limit })
    }
}

impl Deref for Asked {
    type Target = Requester;

    fn deref(&self) -> &Requester {
        &self.requester
    }
}

/// Reads `max_age` and `min_index`. The console passes defaults for both.
fn tolerance(
    parameters: &Parameters<'_>,
    default: Option<Tolerance>,
) -> Result<Option<Tolerance>, Problem> {
    let max_age = parameters.span("max_age")?.or(default.map(|one| one.max_age));
    let min_index =
        parameters.read("min_index")?.max(default.map(|one| one.min_index)).unwrap_or(0);
    Ok(max_age.map(|max_age| Tolerance { max_age, min_index }))
}

/// A filter that is stored as a query string, as those of device groups and saved views are.
pub(crate) struct StoredQuery(Vec<(String, String)>);

impl StoredQuery {
    /// Fails for a parameter that is not among the known ones.
    pub(crate) fn parse(query: &str, known: &[&str]) -> Result<Self, Problem> {
        let pairs: Vec<_> = url::form_urlencoded::parse(query.as_bytes()).into_owned().collect();
        if pairs.len() > PARAMETERS_MAX {
            let detail = format!("the filter exceeds the limit of {PARAMETERS_MAX} parameters");
            return Err(Problem::field("/filter", detail));
        }
        Parameters(&pairs).check_names(known)?;
        Ok(Self(pairs))
    }

    pub(crate) fn parameters(&self) -> Parameters<'_> {
        Parameters(&self.0)
    }
}

impl Asked {
    /// The parameters. Those of a request are all in its operation's description.
    pub(crate) fn parameters(&self) -> Parameters<'_> {
        Parameters(&self.pairs)
    }
}

/// Parameters that the route knows.
pub(crate) struct Parameters<'a>(&'a [(String, String)]);

impl<'a> Parameters<'a> {
    pub(crate) fn names(&self) -> Vec<String> {
        self.0.iter().map(|(name, _)| name.clone()).collect()
    }

    /// Where a parameter is not among these, an error that names the nearest.
    fn check_names(&self, known: &[impl AsRef<str>]) -> Result<(), Problem> {
        let strange = self.0.iter().find(|(name, _)| known.iter().all(|one| one.as_ref() != name));
        let Some((name, _)) = strange else { return Ok(()) };
        let known: &[&str] = &Vec::from_iter(known.iter().map(AsRef::as_ref));
        let name: String = name.chars().take(80).collect();
        let detail = format!("Unknown parameter '{name}'.");
        let problem = Problem::new(&kinds::UNKNOWN_PARAMETER, detail).at(&name);
        Err(match (nearest(&name, known), known) {
            (Some(nearest), _) => problem.hint(format!("Did you mean '{nearest}'?")),
            (None, []) => problem.hint("This route takes no parameters."),
            (None, known) => problem.hint(format!("Expected one of {}.", known.join(", "))),
        })
    }

    /// All values of a parameter.
    pub(crate) fn all(&self, name: &str) -> impl Iterator<Item = &'a str> {
        self.0.iter().filter(move |pair| pair.0 == name).map(|pair| pair.1.as_str())
    }

    /// The value of a parameter that is given at most once.
    pub(crate) fn one(&self, name: &str) -> Result<Option<&'a str>, Problem> {
        let mut values = self.all(name);
        let value = values.next();
        let once = values.next().is_none();
        once.then_some(value)
            .ok_or_else(|| Problem::parameter(name, "must not be given more than once"))
    }

    /// All values of a parameter that has a closed set of them.
    pub(crate) fn all_of(&self, name: &str, known: &[&str]) -> Result<Vec<&'a str>, Problem> {
        let values: Vec<&str> = self.all(name).collect();
        let Some(strange) = values.iter().find(|value| !known.contains(value)) else {
            return Ok(values);
        };
        let strange: String = strange.chars().take(80).collect();
        let problem = Problem::parameter(name, format!("invalid value '{strange}'"));
        Err(problem.hint(format!("Expected one of {}.", known.join(", "))))
    }

    /// All values of a parameter, read.
    pub(crate) fn all_read<T: FromStr<Err: Display>>(&self, name: &str) -> Result<Vec<T>, Problem> {
        let read = |value: &str| value.parse().map_err(|cause| Problem::parameter(name, cause));
        self.all(name).map(read).collect()
    }

    /// The value of a parameter that is given at most once, read.
    pub(crate) fn read<T: FromStr<Err: Display>>(&self, name: &str) -> Result<Option<T>, Problem> {
        let read = |value: &str| value.parse().map_err(|cause| Problem::parameter(name, cause));
        self.one(name)?.map(read).transpose()
    }

    /// A point in time: RFC 3339, or a span before `now` such as `-24h`.
    pub(crate) fn time(&self, name: &str, now: Timestamp) -> Result<Option<Timestamp>, Problem> {
        self.one(name)?.map(|text| moment_of(name, text, now)).transpose()
    }

    /// A span of time such as `5s`.
    pub(crate) fn span(&self, name: &str) -> Result<Option<Duration>, Problem> {
        self.one(name)?.map(|text| read_span(name, text)).transpose()
    }

    /// A hash of what selects the items of a list: not of its paging or consistency.
    pub(crate) fn filter_hash(&self, route: &str) -> u64 {
        let selects = |name: &str| !OF_LISTS.contains(&name) && !OF_READS.contains(&name);
        let mut filters: Vec<_> = self.0.iter().filter(|(name, _)| selects(name)).collect();
        filters.sort();
        let mut hasher = HashKey::default().build_hasher();
        route.hash(&mut hasher);
        filters.hash(&mut hasher);
        hasher.finish()
    }
}

/// A point in time: RFC 3339, or a span before `now` such as `-24h`; `name` is what an error names.
pub(crate) fn moment_of(name: &str, text: &str, now: Timestamp) -> Result<Timestamp, Problem> {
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
        Problem::parameter(name, format!("{cause}; a relative time such as -24h is also accepted"))
    })
}

fn read_span(name: &str, text: &str) -> Result<Duration, Problem> {
    span(text).ok_or_else(|| {
        let text: String = text.chars().take(80).collect();
        Problem::parameter(name, format!("'{text}' is not a duration such as 90s, 15m, 24h or 7d"))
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
