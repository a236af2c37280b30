//! `/dispositions`: one decision for every unit of a model, including units that appear later unless it records a fix.

use wardmesh_domain::state::vulnerabilities::dispositions::{Dispose, Target};
use wardmesh_domain::state::vulnerabilities::sboms::Model;
use wardmesh_model::vulnerabilities::exposures::{
    DispositionScope, ModelDisposition, ModelDispositionRequest, SetDisposition,
};
use wardmesh_vulnerabilities::advisories::range::Range;
use wardmesh_vulnerabilities::exposures::{SOFTWARE_PREFIX, Survey};

use super::treat::{check_until, find_advisory, read_remedy, read_time};
use crate::routes::prelude::*;
use crate::routes::vulnerabilities::exposures::view::treatment_view;

/// Bytes of a vendor, model or firmware.
const NAME_BYTES_MAX: usize = 80;

operations! {
    GET "/api/v1/dispositions" => list_dispositions: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/dispositions" => set_disposition: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

fn disposition_scope(
    survey: &Survey,
    advisory: &str,
    model: &Model,
    site: Option<&SiteId>,
) -> DispositionScope {
    let devices = survey.count_model(advisory, model, site);
    let Model { vendor, name, firmware } = model.clone();
    DispositionScope {
        advisory: advisory.to_owned(),
        vendor,
        model: name,
        firmware,
        site: site.cloned(),
        devices,
    }
}

/// Checks a model that a user names. An error has the name of the faulty value.
pub(in crate::routes) fn read_model(
    vendor: Option<&str>,
    name: &str,
    firmware: Option<&str>,
) -> Result<Model, (&'static str, String)> {
    let read = |member, text: Option<&str>| match text.map(str::trim) {
        Some(text) if text.len() > NAME_BYTES_MAX || !text.contains(char::is_alphanumeric) => {
            Err((
                member,
                format!("'{member}' needs a letter or digit, and at most {NAME_BYTES_MAX} bytes"),
            ))
        }
        text => Ok(text.unwrap_or_default().to_owned()),
    };
    let model = Model {
        vendor: read("vendor", vendor)?,
        name: read("model", Some(name))?,
        firmware: read("firmware", firmware)?,
    };
    if model.firmware.contains(['<', '>', '|']) && !Range::read(&model.firmware).is_complete {
        return Err((
            "firmware",
            format!("'{}' is not a version or a range such as '>=2.0 <3.0'", model.firmware),
        ));
    }
    Ok(model)
}

/// List the dispositions for models
///
/// Sorted by advisory. Expired and outdated dispositions are left out.
#[describe(tag = "advisories",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<ModelDisposition>)))]
async fn list_dispositions(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let survey = api.survey(&asked).await?;
    let taken = paging.take(
        api.view(&asked).model_dispositions(),
        |(_, row)| format!("{}\0{}", row.treatment.treat.advisory, row.id).into_bytes(),
        |&(model, row)| (model.clone(), row.clone()),
    )?;
    let views = taken.items.iter().map(|(model, row)| ModelDisposition {
        scope: disposition_scope(&survey, &row.treatment.treat.advisory, model, row.site.as_ref()),
        treatment: treatment_view(&row.treatment, Some(&row.target)),
    });
    Ok(fresh.list(
        &asked,
        views.collect(),
        paging.page(taken.last, None, None),
        fresh.meta(&api.view(&asked)),
    ))
}

/// Set the disposition of a model
///
/// A device's own disposition takes precedence.
#[describe(tag = "advisories",
    request_body = ModelDispositionRequest,
    responses((status = 200, body = SetDisposition)))]
async fn set_disposition(
    api: Api,
    asked: Asked,
    Body(request): Body<ModelDispositionRequest>,
) -> Reply {
    let model = read_model(request.vendor.as_deref(), &request.model, request.firmware.as_deref());
    let model = model.map_err(|(name, cause)| Problem::field(&format!("/{name}"), cause))?;
    let site: Option<SiteId> = request
        .site
        .as_deref()
        .map(str::parse)
        .transpose()
        .map_err(|cause| Problem::field("/site", cause))?;
    if site.is_none() && asked.principal.sites.is_some() {
        return Err(Problem::field("/site", "'site' is required with a site-scoped token"));
    }
    let remedy = request.state.as_deref().map(read_remedy).transpose()?;
    let (until, why) =
        (request.until.as_deref().map(read_time).transpose()?, reason(&request.reason, true)?);
    check_until(&api, &asked, until).await?;
    let survey = api.survey(&asked).await?;
    let advisory = find_advisory(&survey.catalogue, &asked, &request.advisory)?.notice.id.clone();
    let advisory = match survey.software_of(&advisory, &model).filter(|_| request.whole_software) {
        Some(name) => format!("{SOFTWARE_PREFIX}{name}"),
        None => advisory,
    };
    let scope = disposition_scope(&survey, &advisory, &model, site.as_ref());
    if scope.devices == 0 && remedy.is_some() {
        let problem = Problem::new(
            &kinds::NOT_FOUND,
            format!("{advisory} matches no selected unit of the model '{}'.", model.name),
        );
        return Err(
            problem.hint("'wardmesh advisories get' lists the matching models and versions.")
        );
    }
    let overruled = remedy.map_or(0, |remedy| {
        let treatments = api.view(&asked).treatments();
        survey.count_overruled(
            &treatments,
            &asked.principal.tenant,
            &advisory,
            (&model, site.as_ref()),
            remedy,
        )
    });
    let change = Dispose { advisory, target: Target::Model(model), site, remedy, until };
    let (receipt, index) = api.decide(&asked, why, Intent::Dispose(Box::new(change))).await?;
    decided(receipt, "disposition for the model", &scope.model)?;
    Ok(applied_at(index, Json(SetDisposition { scope, overruled }).into_response()))
}
