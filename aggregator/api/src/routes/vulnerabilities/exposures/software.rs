//! `GET /devices/{id}/software`: a device's software, and how far each could be checked.

use wardmesh_domain::state::inventory::evidence::Field;
use wardmesh_domain::state::inventory::source::Source;
use wardmesh_inventory::local_time::iso_date;
use wardmesh_vulnerabilities::exposures::{Gap, Kind, Matcher, Software};

use super::coverage;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/{id}/software" => list: SEE, Sites, Page, Seconds, List, Bearer;
}

/// A firmware, operating system, server, toolkit or component.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = Software)]
pub(super) struct SoftwareView {
    /// `firmware`, `os`, `server`, `toolkit` or `component`.
    kind: &'static str,
    /// Product name.
    name: String,
    /// Maker, if known.
    vendor: Option<String>,
    /// Version, if known.
    version: Option<String>,
    /// The attribute that names it, such as `http.server`, or `people.inventory`, `people.said` or `sbom`.
    source: &'static str,
    /// For an operating system from a list with dates: the day on which that last heard from the device.
    #[serde(skip_serializing_if = "Option::is_none")]
    as_of: Option<String>,
    /// Each version with its source, if the device and a label or the CMMS disagree.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    conflict: Vec<ClaimView>,
    /// Why it was not checked for vulnerabilities, as a key of `meta.coverage.reasons`; null if it was.
    not_checked: Option<&'static str>,
    /// The same in words, or `checked`.
    coverage: &'static str,
}

/// A version according to one source.
#[derive(Clone, Debug, Serialize, ToSchema)]
#[schema(as = VersionClaim)]
pub(super) struct ClaimView {
    /// Version.
    version: String,
    /// Source, such as `hl7.firmware` or `people.inventory`.
    source: &'static str,
}

impl ClaimView {
    pub(super) fn of(software: &Software) -> Vec<Self> {
        let claims = software.conflict.iter();
        claims
            .map(|(version, source)| Self { version: version.clone(), source: source.as_str() })
            .collect()
    }
}

impl SoftwareView {
    fn of((software, gap): (&Software, Option<Gap>), listed_on: Option<Timestamp>) -> Self {
        let is_listed = software.kind == Kind::OperatingSystem
            && software.installed.source == Source::INVENTORY;
        Self {
            kind: software.kind.as_str(),
            name: software.installed.name.clone(),
            vendor: software.vendors.first().cloned(),
            version: software.installed.versions.first().cloned(),
            source: software.installed.source.as_str(),
            as_of: listed_on.filter(|_| is_listed).map(iso_date),
            conflict: ClaimView::of(software),
            not_checked: gap.map(Gap::as_str),
            coverage: gap.map_or("checked", Gap::in_words),
        }
    }
}

/// List a device's software
///
/// Derived from its traffic, labels, CMMS entry and SBOMs. The components of SBOMs come last.
#[describe(tag = "devices", operation_id = "list_device_software",
    params(("id" = String, Path, description = "Device ID, or the `asset_` ID of a CMMS entry."), PageParameters, ReadParameters),
    responses((status = 200, body = List<SoftwareView>)))]
async fn list(api: Api, Path(name): Path<String>, request: ListRequest) -> Reply {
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
            |(_, one)| SoftwareView::of(*one, listed_on),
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
