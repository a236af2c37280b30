//! The extractor of a request's caller and query parameters.

use std::convert::Infallible;
use std::ops::Deref;

use axum::extract::{FromRequestParts, MatchedPath, Query};
use axum::http::request::Parts;

use super::openapi::Described;
use super::problem::{Problem, kinds};
use crate::Api;
use crate::access::principal::Principal;
use crate::query::aside;
use crate::query::parameters::{PARAMETERS_MAX, Parameters};
use crate::query::requester::{Requester, Tolerance};
use crate::query::view::Pinned;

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
        let uri = &parts.uri;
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

impl Asked {
    /// The parameters. Those of a request are all in its operation's description.
    pub(crate) fn parameters(&self) -> Parameters<'_> {
        Parameters(&self.pairs)
    }
}

impl Api {
    /// Answers a request from a pinned view.
    pub(crate) async fn read_pinned<T: Send + 'static>(
        &self,
        asked: Asked,
        read: impl FnOnce(&Pinned<'_>, &Asked) -> Result<T, Problem> + Send + 'static,
    ) -> Result<T, Problem> {
        let api = self.clone();
        aside(move || read(&api.pinned_for(&asked), &asked)).await?
    }

    /// The same for a read of findings, which may use their summaries.
    pub(crate) async fn read_findings<T: Send + 'static>(
        &self,
        asked: Asked,
        read: impl FnOnce(&Pinned<'_>, &Asked) -> Result<T, Problem> + Send + 'static,
    ) -> Result<T, Problem> {
        let summaries = self.finding_summaries(&asked).await?;
        self.read_pinned(asked, |state, asked| {
            state.read_summaries(summaries);
            read(state, asked)
        })
        .await
    }
}
