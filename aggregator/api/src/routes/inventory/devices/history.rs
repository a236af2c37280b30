//! `GET /devices/{id}/history`: a device's evidence, manual changes and findings over time.

use wardmesh_domain::state::inventory::devices::Device;
use wardmesh_model::detection::findings::Involvement;
use wardmesh_model::inventory::devices::history::ChangeView;
use wardmesh_query::format::time;

use super::find;
use crate::query::view::Pinned;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/{id}/history" => list_device_history: SEE, Sites, Page, Seconds, List, Bearer;
}

/// List a device's history
///
/// Returns observed changes, user actions and findings, newest first.
#[describe(tag = "devices", operation_id = "history",
    params(("id" = String, Path, description = "Device ID, or a unique name, address or serial number."),
        FullPageParameters, ReadParameters),
    responses((status = 200, body = List<ChangeView>)))]
async fn list_device_history(api: Api, Path(id): Path<String>, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let id = api.resolve_device(&asked, &id).await?;
    api.read_findings(asked, move |state, asked| {
        let device = find(state, id)?;
        let mut changes = observed(&device);
        changes.extend(decided(state, &device));
        changes.extend(found(state, &device));
        changes.sort_by_key(|change| std::cmp::Reverse(change.at));
        // Changes have no id: the key is the time, newest first, and the position among equal times.
        let rows =
            changes.chunk_by(|one, other| one.at == other.at).flat_map(|same| (0_u128..).zip(same));
        let taken = paging.take(
            rows,
            |(position, change)| {
                (u128::from(!change.at.0.as_nanos()) << 64 | position).to_be_bytes()
            },
            |(_, change)| *change,
        )?;
        Ok(fresh.list(asked, taken.items, paging.page(taken.last, None, None), fresh.meta(state)))
    })
    .await
}

fn observed(device: &Device) -> Vec<ChangeView> {
    let changes = device.history().into_iter().map(|change| ChangeView {
        at: time(change.at),
        what: change.what.to_owned(),
        value: change.value.into_owned(),
        source: change.source.map(str::to_owned),
        site: change.site.cloned(),
        involvement: None,
        by: None,
        reason: None,
    });
    changes.collect()
}

/// What people did to it or to one of its parts.
fn decided(state: &Pinned<'_>, device: &Device) -> Vec<ChangeView> {
    let ids = std::iter::once(device.id).chain(state.parts_of(device));
    let ids: Vec<_> = ids.map(|id| id.to_string()).collect();
    let deeds = state.audit_entries(None).filter(|deed| ids.contains(&deed.about));
    let changes = deeds.map(|deed| ChangeView {
        at: time(deed.at),
        what: deed.what.clone(),
        value: deed.detail.clone(),
        source: None,
        site: None,
        involvement: None,
        by: Some(deed.by.clone()),
        reason: Some(deed.reason.clone()).filter(|reason| !reason.is_empty()),
    });
    changes.collect()
}

fn found(state: &Pinned<'_>, device: &Device) -> Vec<ChangeView> {
    let findings = state.findings();
    let findings =
        findings.filter_map(|finding| Some((state.involvement(&finding, device.id)?, finding)));
    let changes = findings.map(|(involvement, finding)| ChangeView {
        at: time(finding.raised_at),
        what: "finding".to_owned(),
        value: match involvement.reach() {
            Some(reach) => format!("{reach}: {}", finding.title),
            None => finding.title.clone(),
        },
        involvement: Some(involvement).filter(|one| *one != Involvement::Affected),
        source: Some(finding.id.to_string()),
        site: None,
        by: None,
        reason: None,
    });
    changes.collect()
}
