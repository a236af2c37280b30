//! `/sboms`: software bills of materials and VEX, attached to a model and firmware.

use wardmesh_domain::state::vulnerabilities::sboms::{Component, Sbom, Statement};
use wardmesh_model::vulnerabilities::sboms::{
    SbomComponent, SbomDetail, SbomImported, SbomRow, VexStatement,
};
use wardmesh_vulnerabilities::exposures::{Feeds, Gap, Survey};
use wardmesh_vulnerabilities::sbom;

use super::exposures::read_model;
use crate::http::body::Upload;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/sboms" => list_sboms: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/sboms/import" => import_sbom: LABEL, Tenant, Page, Seconds, Never, Bearer;
    GET "/api/v1/sboms/{id}" => get_sbom: SEE, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/sboms/{id}" => remove_sbom: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

fn row(survey: &Survey, at: usize) -> SbomRow {
    let Sbom { model, format, components, statements, .. } = &survey.catalogue.sboms[at].sbom;
    SbomRow {
        id: model.id(),
        vendor: model.vendor.clone(),
        model: model.name.clone(),
        firmware: Some(model.firmware.clone()).filter(|text| !text.is_empty()),
        format: format.clone(),
        component_count: components.len(),
        statement_count: statements.len(),
        devices: survey.count_sbom(at),
    }
}

fn find<'a>(survey: &'a Survey, id: &str) -> Result<(SbomRow, &'a Sbom), Problem> {
    let sboms = &survey.catalogue.sboms;
    let at = sboms.iter().position(|one| one.sbom.model.id() == id);
    at.map(|at| (row(survey, at), &sboms[at].sbom))
        .ok_or_else(|| Problem::no_such("SBOM", format!("{id:.120}")))
}

/// The reason that each component cannot be checked, if there is one.
fn gaps(survey: &Survey, id: &str, current: Feeds) -> Vec<Option<Gap>> {
    let at = survey.catalogue.sboms.iter().position(|one| one.sbom.model.id() == id);
    at.map(|at| survey.catalogue.component_gaps(at, current)).unwrap_or_default()
}

/// List SBOMs
///
/// Sorted by ID.
#[describe(tag = "advisories",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<SbomRow>)))]
async fn list_sboms(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let survey = api.survey(&asked).await?;
    let sboms = &survey.catalogue.sboms;
    let taken = paging.take(
        0..sboms.len(),
        |at| sboms[*at].sbom.model.id().into_bytes(),
        |at| row(&survey, *at),
    )?;
    Ok(fresh.list(
        &asked,
        taken.items,
        paging.page(taken.last, None, None),
        fresh.meta(&api.view(&asked)),
    ))
}

/// Get an SBOM
///
/// Includes its components and VEX statements.
#[describe(tag = "advisories",
    params(("id" = String, Path, description = "SBOM ID."), ReadParameters),
    responses((status = 200, body = SbomDetail)))]
async fn get_sbom(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let survey = api.survey(&asked).await?;
    let (row, sbom) = find(&survey, &id)?;
    let current = api.view(&asked).current_feeds();
    let component = |(Component { name, version, supplier, references }, gap): (_, Option<Gap>)| {
        SbomComponent { not_checked: gap, name, version, supplier, references }
    };
    let statement = |Statement {
                         vulnerability, status, target, versions, justification, ..
                     }| {
        VexStatement { vulnerability, status, target, versions, justification }
    };
    let components =
        sbom.components.iter().cloned().zip(gaps(&survey, &id, current)).map(component).collect();
    let statements = sbom.statements.iter().cloned().map(statement).collect();
    Ok(fresh.one(api.view(&asked).applied(), SbomDetail { row, components, statements }))
}

/// Attach an SBOM or VEX document to a model
///
/// Accepts CycloneDX, SPDX, OpenVEX and CSAF VEX. Components replace those stored for the model and
/// firmware; VEX statements are added.
#[describe(tag = "advisories",
    params(
        ("vendor" = String, Query, description = "Manufacturer."),
        ("model" = String, Query, description = "Model name."),
        ("firmware" = Option<String>, Query, description = "Version or range. Omit for all."),
        ("vex" = Option<bool>, Query, description = "Import only the VEX statements.")),
    request_body(description = "The document, at most 50 MiB.",
        content((Object = "application/json"), (String = "application/octet-stream"))),
    responses((status = 200, body = SbomImported)))]
async fn import_sbom(api: Api, asked: Asked, Upload(bytes): Upload) -> Reply {
    let parameters = asked.parameters();
    let vendor = parameters.one("vendor")?.unwrap_or_default();
    let model = read_model(
        Some(vendor),
        parameters.one("model")?.unwrap_or_default(),
        parameters.one("firmware")?,
    );
    let model = model.map_err(|(name, cause)| Problem::parameter(name, cause))?;
    let (id, is_vex) = (model.id(), parameters.read("vex")? == Some(true));
    let read = aside(move || {
        sbom::read(&bytes, model)
            .and_then(|read| if is_vex { sbom::only_vex(read) } else { Ok(read) })
    })
    .await?;
    let read = read.map_err(|cause| Problem::new(&kinds::INVALID_BODY, format!("{cause}.")))?;
    read.check().map_err(|cause| Problem::new(&kinds::BODY_TOO_LARGE, format!("{cause}.")))?;
    let (receipt, index) =
        api.decide(&asked, String::new(), Intent::AttachSbom(Box::new(read))).await?;
    decided(receipt, "SBOM", &id)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    let survey = api.survey(&asked).await?;
    let current = api.view(&asked).current_feeds();
    let imported = aside(move || {
        let (row, stored) = find(&survey, &id)?;
        let (mut warnings, gaps) = (sbom::warnings(stored), gaps(&survey, &id, current));
        let uncovered = gaps
            .iter()
            .filter(|gap| matches!(gap, Some(Gap::NoSource | Gap::NotYetAssessed)))
            .count();
        warnings.extend((uncovered > 0).then(|| {
            format!("no imported source covers {uncovered} of {} components: run 'wardmesh advisories update'", gaps.len())
        }));
        warnings.extend(
            (row.devices == 0)
                .then(|| "no device or CMMS entry has this vendor, model and firmware".to_owned()),
        );
        Ok::<_, Problem>(SbomImported { row, warnings })
    });
    Ok(applied_at(index, Json(imported.await??).into_response()))
}

/// Remove an SBOM and its VEX statements
#[describe(tag = "advisories",
    params(("id" = String, Path, description = "SBOM ID.")),
    responses((status = 200, body = SbomRow)))]
async fn remove_sbom(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let survey = api.survey(&asked).await?;
    let (row, _) = find(&survey, &id)?;
    let (receipt, index) = api.decide(&asked, String::new(), Intent::RemoveSbom(id)).await?;
    decided(receipt, "SBOM", &row.id)?;
    Ok(applied_at(index, Json(row).into_response()))
}
