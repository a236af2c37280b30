//! `/models`: what is known about a model, whether or not the hospital owns it.

use wardmesh_model::vulnerabilities::models::ModelReview;

use crate::http::openapi::IntoParams;
use crate::query::vulnerabilities::models::{self, Named};
use crate::routes::prelude::*;

mod firmware;
mod links;
mod support;
mod traffic;

operations! {
    GET "/api/v1/models/review" => review_model: SEE, Sites, Page, Seconds, Never, Bearer;
    + firmware, links, support, traffic
}

/// Names a model.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "describes what `named` takes")]
struct ModelParameters {
    /// Model name.
    model: String,
    /// Manufacturer.
    vendor: Option<String>,
}

fn named(parameters: &Parameters<'_>) -> Result<Named, Problem> {
    let text =
        |name| parameters.one(name).map(|text| text.map(str::trim).filter(|text| !text.is_empty()));
    let model = text("model")?.ok_or_else(|| Problem::parameter("model", "is required"))?;
    let read = super::exposures::read_model(text("vendor")?, model, None)
        .map_err(|(name, cause)| Problem::parameter(name, cause))?;
    Ok(Named { vendor: read.vendor, model: read.name })
}

/// Review a model
///
/// Assesses the units that the caller may see, and one unit of the given firmware that need not exist. Nothing is stored.
#[describe(tag = "devices",
    params(ModelParameters, ("firmware" = Option<String>, Query, description = "A further firmware version to assess."), ReadParameters),
    responses((status = 200, body = ModelReview)))]
async fn review_model(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let named = named(&parameters)?;
    let firmware = crate::query::propose::label("firmware", parameters.one("firmware")?)?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let review = models::review(&api, &asked, named, firmware).await?;
    Ok(fresh.one(api.view(&asked).applied(), review))
}
