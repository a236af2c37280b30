//! `GET /devices/{id}/software`: a device's software, and how far each could be checked.

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_inventory::local_time::iso_date;
use wardmesh_model::vulnerabilities::exposures::{ClaimView, SoftwareView};
use wardmesh_vulnerabilities::exposures::{Gap, Kind, Matcher, Software};

use super::coverage;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/{id}/software" => list_device_software: SEE, Sites, Page, Seconds, List, Bearer;
}

pub(super) fn claim_view(software: &Software) -> Vec<ClaimView> {
    let claims = software.conflict.iter();
    claims
        .map(|(version, source)| ClaimView {
            version: version.clone(),
            source: source.as_str().to_owned(),
        })
        .collect()
}

fn software_view(
    (software, gap): (&Software, Option<Gap>),
    listed_on: Option<Timestamp>,
) -> SoftwareView {
    let is_listed =
        software.kind == Kind::OperatingSystem && software.installed.source == Source::INVENTORY;
    SoftwareView {
        kind: software.kind,
        name: software.installed.name.clone(),
        vendor: software.vendors.first().cloned(),
        version: software.installed.versions.first().cloned(),
        source: software.installed.source.as_str().to_owned(),
        as_of: listed_on.filter(|_| is_listed).map(iso_date),
        conflict: claim_view(software),
        not_checked: gap,
        coverage: gap.map_or("checked", Gap::in_words).to_owned(),
    }
}

/// List a device's software
///
/// Derived from its traffic, labels, CMMS entry and SBOMs. The components of SBOMs come last.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID, or the `asset_` ID of a CMMS entry."), PageParameters, ReadParameters),
    responses((status = 200, body = List<SoftwareView>)))]
async fn list_device_software(api: Api, Path(name): Path<String>, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let catalogue = api.catalogue(&asked).await?;
    let found = api.resolve_any_device(&asked, &name).await?;
    let units = api.units(&asked).await?;
    let (principal, meta) = (asked.principal.clone(), fresh.meta(&api.view(&asked)));
    let listed = aside(move || {
        let current = api.view_of(&principal).current_feeds();
        let equipment = found.equipment();
        let own = units
            .all()
            .iter()
            .filter(|unit| unit.id == equipment.id() || unit.device == Some(equipment.id()));
        let listed_on =
            own.filter_map(|unit| unit.day_of_system(found.device.value(Field::Platform))).max();
        let treatments = api.view_of(&principal).treatments();
        let matcher = Matcher::new(&catalogue, &treatments);
        let assessed = matcher.assess_equipment(&principal.tenant, equipment);
        let taken = paging.take(
            (0_u32..).zip(assessed.software(current)),
            |(at, _)| at.to_be_bytes(),
            |(_, one)| software_view(*one, listed_on),
        )?;
        Ok::<_, Problem>((
            taken.items,
            paging.page(taken.last, None, None),
            coverage::of_equipment(&api, &principal, &assessed),
        ))
    });
    let (views, page, coverage) = listed.await??;
    Ok(fresh.list(&asked, views, page, meta.covering(coverage)))
}
