//! `/models/products` and `/models/links`: the sources' products that a model is, or may be.

use wardmesh_domain::documents::ProductLink;
use wardmesh_model::vulnerabilities::models::{ImportedLinks, LinkRequest, LinkView};
use wardmesh_model::vulnerabilities::products::ModelProducts;
use wardmesh_vulnerabilities::exposures::{Decision, Relation, read_links, read_product};

use super::{ModelParameters, named};
use crate::http::body::Table;
use crate::query::propose::label;
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::exposures::read_model;

operations! {
    GET "/api/v1/models/products" => list_model_products: SEE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/models/links" => list_model_links: SEE, Tenant, Page, Seconds, List, Bearer;
    POST "/api/v1/models/links" => link_model: LABEL, Tenant, Page, Seconds, Never, Bearer;
    POST "/api/v1/models/links/import" => import_model_links: LABEL, Tenant, Page, Minutes, Never, Bearer;
}

/// Products in one request.
const PRODUCTS_MAX: usize = 200;

/// List a model's products and candidates
///
/// Candidates come from the imported advisories and CVE records, also from those that the record filter left out.
#[describe(tag = "advisories",
    params(ModelParameters, ("q" = Option<String>, Query, description = "Search for products with this name instead."), ReadParameters),
    responses((status = 200, body = ModelProducts)))]
async fn list_model_products(api: Api, asked: Asked) -> Reply {
    let parameters = asked.parameters();
    let named = named(&parameters)?;
    let search = label("q", parameters.one("q")?)?;
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let products = api.model_products(&asked, named, search).await?;
    Ok(fresh.one(api.view(&asked).applied(), products))
}

/// List the links from models to products
#[describe(tag = "advisories",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<LinkView>)))]
async fn list_model_links(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let mut rows = Vec::new();
    for typed in view.documents::<ProductLink>() {
        let link = typed?.value;
        rows.extend(Relation::all(&link).map(|(relation, product)| LinkView {
            vendor: link.vendor.clone(),
            model: link.model.clone(),
            relation,
            product: product.clone(),
        }));
    }
    let key = |one: &LinkView| {
        [&*one.vendor, &one.model, one.relation.as_str(), &one.product].join("\0").into_bytes()
    };
    rows.sort_by_cached_key(key);
    request.answer(&view, rows.into_iter(), key, Clone::clone)
}

/// Link a model to products, or reject candidates
///
/// The decision holds for all present and future units of the model, at every site. Returns 409 before apply version 4.
#[describe(tag = "advisories",
    request_body = LinkRequest, responses((status = 204, description = "The decisions were stored.")))]
async fn link_model(api: Api, asked: Asked, Body(request): Body<LinkRequest>) -> Reply {
    let model = read_model(request.vendor.as_deref(), &request.model, None);
    let model = model.map_err(|(name, cause)| Problem::field(&format!("/{name}"), cause))?;
    let lists = [
        (Relation::Undecided, request.undecided),
        (Relation::IsNot, request.is_not),
        (Relation::Is, request.is),
    ];
    if !(1..=PRODUCTS_MAX).contains(&lists.iter().map(|(_, list)| list.len()).sum()) {
        return Err(Problem::field("/is", format!("name 1 to {PRODUCTS_MAX} products")));
    }
    let mut decisions = Vec::new();
    for (relation, list) in lists {
        for (at, text) in list.iter().enumerate() {
            let product = read_product(text)
                .map_err(|cause| Problem::field(&format!("/{}/{at}", relation.as_str()), cause))?;
            decisions.push(Decision { model: model.clone(), product, relation });
        }
    }
    api.freshen(&asked, Consistency::Leader).await?;
    let (index, _) = api.decide_products(&asked, decisions, true).await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}

/// Import links from models to products
///
/// Reads a table with the columns `vendor`, `model`, `relation` and `product`. Its links become the
/// first candidates of their models. Returns 409 before apply version 4.
#[describe(tag = "advisories",
    request_body(content = String, content_type = "text/csv", description = "The table, with at most 50,000 rows."),
    params(("confirm" = Option<bool>, Query, description = "Apply the links and rejections without asking.")),
    responses((status = 200, body = ImportedLinks)))]
async fn import_model_links(api: Api, asked: Asked, Table(bytes): Table) -> Reply {
    let is_confirmed = asked.parameters().read("confirm")?.unwrap_or(false);
    let model = |vendor: &str, name: &str| {
        read_model(Some(vendor).filter(|vendor| !vendor.is_empty()), name, None)
            .map_err(|(_, cause)| cause)
    };
    let decisions = aside(move || read_links(&bytes, is_confirmed, &model)).await?;
    let decisions =
        decisions.map_err(|faults| Problem::new(&kinds::INVALID_BODY, faults.to_string()))?;
    let rows = decisions.len();
    api.freshen(&asked, Consistency::Leader).await?;
    let (index, models_changed) = api.decide_products(&asked, decisions, false).await?;
    Ok(applied_at(index, Json(ImportedLinks { rows, models_changed }).into_response()))
}
