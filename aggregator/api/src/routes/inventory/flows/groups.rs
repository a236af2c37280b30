//! `/flows/matrix` and `/devices/{id}/dependents`: traffic totalled over a whole span.

use std::collections::BTreeMap;

use wardmesh_inventory::flows::dependents::Dependents;
use wardmesh_inventory::flows::matrix::{Axis, Matrix};
use wardmesh_inventory::flows::services::{Services, is_smb_administration};
use wardmesh_model::envelope::Meta;
use wardmesh_model::inventory::flows::{CellView, DependentView, TotalsView};
use wardmesh_store::rollups::{Counts, Query, Row};

use super::span;
use super::view::{Hosts, direction};
use crate::access::principal::Principal;
use crate::http::choices::FlowAxes;
use crate::http::traffic::{SpanParameters, ranked, searched};
use crate::query::Error;
use crate::query::long_reads::Weighed;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/flows/matrix" => get_flow_matrix: SEE, Sites, Scan, Seconds, List, Bearer;
    GET "/api/v1/devices/{id}/dependents" => list_device_dependents: SEE, Sites, Scan, Seconds, List, Bearer;
}

pub(super) fn totals_view(services: &Services, counts: &Counts) -> TotalsView {
    TotalsView {
        services: services.names(),
        service_count: services.count(),
        flows: counts.flows,
        packets: counts.total_packets(),
        bytes: counts.total_bytes(),
        first_seen: time(counts.first),
        last_seen: time(counts.last),
    }
}

/// List traffic between groups
///
/// One item for each pair of classes, zones, VLANs or sites with traffic, the largest first.
#[describe(tag = "events",
    params(("by" = inline(Option<FlowAxes>), Query, description = "Grouping. Defaults to `class`."),
        SpanParameters, FullPageParameters, ReadParameters),
    responses((status = 200, body = List<CellView>)))]
async fn get_flow_matrix(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    parameters.all_of("by", &FlowAxes::words())?;
    let by = parameters.one("by")?;
    let axis = Axis::ALL
        .into_iter()
        .find(|(word, _)| Some(*word) == by)
        .map_or(Axis::Class, |(_, axis)| axis);
    let query = span(&api, &asked, &parameters, &paging)?;
    let (since, until, meta) = (query.since, query.until, fresh.meta(&api.view(&asked)));
    let scan = scan_matrix(api.clone(), asked.principal.clone(), axis, query, meta);
    let matrix = api.reuse(&asked, &format!("matrix {}", parameters.filter_hash("")), scan).await?;
    let cells = matrix.cells.iter().map(|cell| (cell.totals.bytes, [&cell.from, &cell.to], cell));
    let taken = ranked(&paging, cells, |cell| *cell)?;
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, since, until), matrix.meta.clone()))
}

/// Every cell of a matrix, with the time and span of its scan.
struct ScannedMatrix {
    cells: Vec<CellView>,
    meta: Meta,
}

impl Weighed for ScannedMatrix {
    fn bytes(&self) -> usize {
        self.cells.len() * 2 * size_of::<CellView>()
    }
}

async fn scan_matrix(
    api: Api,
    principal: Principal,
    axis: Axis,
    query: Query,
    meta: Meta,
) -> Result<ScannedMatrix, Error> {
    let key = api.view_of(&principal).hash_key();
    let extent = query.clone();
    let (reader, caller) = (api.clone(), principal.clone());
    let (matrix, scanned) = aside(move || {
        let mut matrix = Matrix::new(key);
        let is_wanted = |row: &Row| row.behaviour().is_none() || is_smb_administration(row);
        let scanned = api.scan_traffic(&principal, extent, is_wanted, |row, caller| {
            matrix.add(row, |end| caller.group_of(axis, row, end));
        });
        scanned.map(|scanned| (matrix, scanned))
    })
    .await??;
    let cells = matrix.cells().map(|([from, to], cell)| CellView {
        from: from.to_string(),
        to: to.to_string(),
        clients: cell.initiators,
        servers: cell.responders,
        answered: cell.is_answered,
        patient_data_in_clear: cell.services.patient_data_in_clear(),
        encrypted_patient_data: cell.services.encrypted_patient_data(),
        administration: matrix.administration(cell),
        totals: totals_view(&cell.services, &cell.counts),
    });
    let meta = searched(&reader.view_of(&caller), meta, &query, &scanned)?;
    Ok(ScannedMatrix { cells: cells.collect(), meta })
}

/// List the devices that rely on a server
///
/// Lists the inside hosts whose connections the device accepted, by site.
#[describe(tag = "devices",
    params(("id" = String, Path, description = "Device ID of the server."),
        ("contacted" = Option<bool>, Query, description = "Also list the devices that the server \
            connects to, as when it polls them."),
        SpanParameters, FullPageParameters, ReadParameters),
    responses((status = 200, body = List<DependentView>)))]
async fn list_device_dependents(api: Api, Path(id): Path<String>, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let parameters = asked.parameters();
    let id: DeviceId = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let with_contacted = parameters.read("contacted")?.unwrap_or(false);
    let mut query = span(&api, &asked, &parameters, &paging)?;
    let server = api.view(&asked).device(id).ok_or_else(|| Problem::no_such("device", id))?.id;
    // The filter is on the dependent's site, whichever sensor saw the traffic.
    let sites = query.sites.take();
    query.devices = Some(vec![server]);
    let all = Dependents { server, with_contacted, found: BTreeMap::new() };
    let (all, scanned) =
        api.fold_traffic(&asked.principal, query.clone(), all, |all, row, _| all.add(row)).await?;
    let meta = fresh.meta(&api.view(&asked));
    let meta = searched(&api.view(&asked), meta, &query, &scanned)?;
    let order: Vec<_> = api.view(&asked).sites().map(|site| site.id.clone()).collect();
    let placed = all.found.iter().filter_map(|(host, one)| {
        let site =
            api.view(&asked).home_of(&one.site, &one.end).unwrap_or_else(|| one.site.clone());
        let rank = !(order.partition_point(|other| *other < site) as u64);
        sites.as_ref().is_none_or(|sites| sites.contains(&site)).then_some((
            rank,
            host,
            (site, one),
        ))
    });
    let mut hosts = Hosts::new(&api, &asked.principal);
    let taken = ranked(&paging, placed, |(site, one)| DependentView {
        host: hosts.of(&one.end, None),
        site: site.clone(),
        direction: direction(one.is_client),
        totals: totals_view(&one.services, &one.counts),
    })?;
    Ok(fresh.list(&asked, taken.items, paging.page(taken.last, query.since, query.until), meta))
}
