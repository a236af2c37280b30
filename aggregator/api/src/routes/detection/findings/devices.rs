//! `GET /findings/{id}/devices`: every device of a finding.

use wardmesh_domain::state::detection::finding_devices::Role;
use wardmesh_model::detection::findings::{FindingDevice, HostPart};

use super::read_id;
use super::view::finding_host;
use crate::http::choices::FindingRoles;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/findings/{id}/devices" => list_finding_devices: SEE, Sites, Page, Seconds, List, Bearer;
}

/// List the devices of a finding
///
/// Affected devices come first, then those that the source reached.
#[describe(tag = "findings",
    params(("id" = String, Path, description = "Finding ID."),
        ("role" = inline(Option<Vec<FindingRoles>>), Query, description = "Filter by role."),
        PageParameters, ReadParameters),
    responses((status = 200, body = List<FindingDevice>)))]
async fn list_finding_devices(api: Api, Path(id): Path<String>, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    api.read_pinned(asked, move |state, asked| {
        let parameters = asked.parameters();
        let (id, wanted) = (read_id(&id)?, parameters.all_of("role", &FindingRoles::words())?);
        let (finding, _) = state.finding(id).ok_or_else(|| Problem::no_such("finding", id))?;
        let roles =
            Role::ALL.iter().filter(|role| wanted.is_empty() || wanted.contains(&role.as_str()));
        let ends = state.ends_of(&finding);
        let key = |role: Role, id: u128| [&[role as u8][..], &id.to_be_bytes()].concat();
        let after = paging.cursor.as_ref().map(|cursor| &cursor.key);
        let rows = roles
            .flat_map(|role| state.members_of(&finding, *role))
            .map(|(id, member)| (key(member.role, id.0.0), id, member))
            .filter(|(key, ..)| Some(key) > after)
            .filter_map(|(key, id, member)| Some((key, id, state.device(id)?, member)));
        let taken = paging.take(
            rows,
            |(key, ..)| key.clone(),
            |(_, id, device, member)| FindingDevice {
                host: finding_host(state.attached_host(device)),
                role: member.role,
                part: ends.get(id).copied().unwrap_or(match member.role {
                    Role::Affected => HostPart::Affected,
                    Role::Reached => HostPart::Reached,
                }),
                answered: member.answered,
                detail: Some(member.detail.clone()).filter(|text| !text.is_empty()),
                first_seen: time(member.first_seen),
                last_seen: time(member.last_seen),
            },
        )?;
        Ok(fresh.list(asked, taken.items, paging.page(taken.last, None, None), fresh.meta(state)))
    })
    .await
}
