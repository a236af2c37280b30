//! `/devices/lists`: the stored equipment lists.

use wardmesh_domain::state::inventory::cmms::{List as Stored, ListChange};
use wardmesh_model::inventory::devices::lists::EquipmentList;

use crate::query::inventory::equipment_import::{commit_list, removal};
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/devices/lists" => list_equipment_lists: SEE, Sites, Page, Seconds, List, Bearer;
    DELETE "/api/v1/devices/lists/{name}" => delete_equipment_list: LABEL, Tenant, Page, Seconds, Never, Bearer;
}

/// List equipment lists
///
/// Sorted by name. Empty at apply version 1.
#[describe(tag = "devices",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<EquipmentList>)))]
async fn list_equipment_lists(api: Api, request: ListRequest) -> Reply {
    let state = api.view(&request.asked);
    let view = |list: &&Stored| EquipmentList {
        name: list.name.clone(),
        site: list.site.clone(),
        entries: list.entries,
        matched: list.matched,
        changed_at: time(list.changed_at),
        incomplete: state.is_incomplete(list),
    };
    request.answer(&state, state.rows::<Stored>(), |list| list.name.as_bytes().to_vec(), view)
}

/// Delete an equipment list
///
/// Devices lose the list's values, tags and custom fields, and keep the labels that people gave them. Returns 409 at apply version 1.
#[describe(tag = "devices",
    params(("name" = String, Path, description = "Name of the list.")),
    responses((status = 204, description = "The list was deleted.")))]
async fn delete_equipment_list(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    let current = api.backend.ready_to_read(Consistency::Linearizable).await;
    current.map_err(|cause| api.unready(&cause))?;
    api.check_version(&asked, Intent::ChangeList(ListChange::default()))?;
    let (lists, tenant, name) =
        (api.view(&asked).lists(), asked.principal.tenant.clone(), name.to_lowercase());
    lists.list(&tenant, &name).ok_or_else(|| Problem::no_such("list", format!("{name:.160}")))?;
    let (reader, principal) = (api.clone(), asked.principal.clone());
    let intents = aside(move || removal(&reader, &principal, &lists, &name)).await??;
    Ok(applied_at(
        commit_list(&api, &asked, intents).await?,
        StatusCode::NO_CONTENT.into_response(),
    ))
}
