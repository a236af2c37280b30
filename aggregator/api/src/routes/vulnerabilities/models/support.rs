//! `PUT /models/support`: the end of a model's support.

use wardmesh_domain::documents::ModelSupport;
use wardmesh_domain::state::resources::documents::Change;
use wardmesh_model::vulnerabilities::models::SupportRequest;

use crate::query::propose::label;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::exposures::read_model;

operations! {
    PUT "/api/v1/models/support" => set_model_support: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// Set the end of a model's support
///
/// After that day, its units have the risk factor `end_of_life`. Returns 409 before apply version 4.
#[describe(tag = "devices",
    request_body = SupportRequest, responses((status = 204, description = "The date was stored or removed.")))]
async fn set_model_support(api: Api, asked: Asked, Body(request): Body<SupportRequest>) -> Reply {
    let model = read_model(request.vendor.as_deref(), &request.model, None);
    let model = model.map_err(|(name, cause)| Problem::field(&format!("/{name}"), cause))?;
    let (key, mut support) = (model.id(), ModelSupport::default());
    let change = match request.date {
        None => Change::delete::<ModelSupport>(&key),
        Some(date) => {
            let end = format!("{}T23:59:59Z", date.trim()).parse();
            support.ends_at =
                end.map_err(|_| Problem::field("/date", "must be a date such as 2028-06-30"))?;
            support.source = label("/source", request.source.as_deref())?;
            (support.vendor, support.model) = (model.vendor, model.name);
            Change::put(&key, Vec::new(), &support)
        }
    };
    let intent = asked.principal.write_documents(vec![change]);
    commit(&api, &asked, "", intent, ("end of support of the model", request.model)).await
}
