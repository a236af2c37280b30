//! `/people` and `/owners`: named people, their invitations, and whom work can be given to.

pub(super) mod view;

use std::collections::{BTreeMap, BTreeSet};

use axum::http::HeaderMap;
use view::show_link;
use wardmesh_domain::documents::{Person, Typed};
use wardmesh_model::access::people::{
    InvitationView, JoinedAccount, NewPerson, Owner, OwnerKind, PersonChange, PersonDetail,
    PersonView, Successors,
};
use wardmesh_query::access::people::row::person_view;

use super::credentials::read_role;
use crate::access::people::changes::Changed;
use crate::access::people::{read_address, read_name, read_teams};
use crate::routes::access::people::view::person_detail;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/owners" => list_owners: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/people" => list_people: AUDIT, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/people" => invite_person: RULE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/people/first-administrator" => invite_first_administrator: RULE, Tenant, Page, Seconds, Never, Bearer;
    GET "/api/v1/people/{id}" => get_person: AUDIT, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/people/{id}/hand-over" => hand_over_person: RULE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/people/{id}/join" => join_person: RULE, Tenant, Page, Seconds, Never, Bearer;
    PATCH "/api/v1/people/{id}" => update_person: RULE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/people/{id}/reset" => reset_person: RULE, Sites, Page, Seconds, Never, Bearer;
}

/// No sites means all of the caller's.
fn read_sites(api: &Api, asked: &Asked, names: &[String]) -> Result<Option<Vec<SiteId>>, Problem> {
    let sites =
        names.iter().map(|name| api.site_named(asked, name)).collect::<Result<BTreeSet<_>, _>>()?;
    Ok(if sites.is_empty() { asked.principal.sites.clone() } else { Some(Vec::from_iter(sites)) })
}

/// List people
#[describe(tag = "access",
    params(PageParameters, ReadParameters), responses((status = 200, body = List<PersonView>)))]
async fn list_people(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let tokens = view.tokens_by_holder();
    let all = view.documents::<Person>().collect::<Result<Vec<_>, _>>()?;
    request.answer(
        &view,
        all.into_iter(),
        |one| one.row.key.clone().into_bytes(),
        |one| person_view(&api, &view, &tokens, &one.row.key, one.value.clone()),
    )
}

/// Invite a person to a local account
///
/// Give the link to that person. It expires after 72 hours.
#[describe(tag = "access",
    request_body = NewPerson, responses((status = 201, body = InvitationView)))]
async fn invite_person(
    api: Api,
    asked: Asked,
    headers: HeaderMap,
    Body(new): Body<NewPerson>,
) -> Reply {
    api.prepare_people(&asked.principal).await?;
    let mut person = Person::default();
    (person.name, person.address) = (read_name(&new.name)?, read_address(&new.address)?);
    (person.roles, person.sites) =
        (vec![read_role(&new.role)?], read_sites(&api, &asked, &new.sites)?);
    person.teams = read_teams(&new.teams)?;
    Ok(show_link(&api, &headers, api.invite(&asked.principal, &person).await?))
}

/// Invite the first administrator
///
/// Whoever opens the link enters a name and an address. It works only while the tenant has no people.
#[describe(tag = "access",
    responses((status = 201, body = InvitationView)))]
async fn invite_first_administrator(api: Api, asked: Asked, headers: HeaderMap) -> Reply {
    api.prepare_people(&asked.principal).await?;
    Ok(show_link(&api, &headers, api.invite_first(&asked.principal).await?))
}

/// Change, disable or enable a person
///
/// Disabling, and a change of the role or sites, end the person's sessions, personal tokens and unused link at once.
/// Disabling also revokes the `admin` tokens that the person made, and disables other people with the same address.
#[describe(tag = "access",
    params(("id" = String, Path, description = "Person ID.")), request_body = PersonChange,
    responses((status = 200, body = PersonDetail)))]
async fn update_person(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(change): Body<PersonChange>,
) -> Reply {
    api.prepare_people(&asked.principal).await?;
    let known = api.managed(&asked.principal, &id)?;
    let is_local = known.is_local();
    if is_local && change.address.is_some() {
        return Err(Problem::field(
            "/address",
            "the address of a local account is its ID: invite the new address",
        ));
    } else if !is_local && (change.role.is_some() || change.sites.is_some()) {
        return Err(Problem::field(
            "/role",
            "the identity provider sets this person's roles and sites",
        ));
    }
    let mut person = known.person.clone();
    person.name = change.name.as_deref().map_or(Ok(person.name), read_name)?;
    person.address = change.address.as_deref().map_or(Ok(person.address), read_address)?;
    person.roles =
        change.role.map_or(Ok(person.roles), |role| read_role(&role).map(|role| vec![role]))?;
    person.sites =
        change.sites.map_or(Ok(person.sites), |sites| read_sites(&api, &asked, &sites))?;
    person.teams = change.teams.as_deref().map_or(Ok(person.teams), read_teams)?;
    person.is_disabled = change.disabled.unwrap_or(person.is_disabled);
    let changed = api.update_person(&asked.principal, known, person).await?;
    answer(&api, &asked, &id, changed).await
}

async fn answer(api: &Api, asked: &Asked, id: &str, changed: Changed) -> Reply {
    let person = person_detail(api, asked, id, changed.notes).await?;
    Ok(applied_at(changed.index, Json(person).into_response()))
}

/// Get a person with their tokens and open work
#[describe(tag = "access",
    params(("id" = String, Path, description = "Person ID."), ReadParameters), responses((status = 200, body = PersonDetail)))]
async fn get_person(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let person = person_detail(&api, &asked, &id, Vec::new()).await?;
    Ok(fresh.one(api.view(&asked).applied(), person))
}

/// Hand over a person's open work or service tokens
#[describe(tag = "access",
    params(("id" = String, Path, description = "Person ID.")), request_body = Successors,
    responses((status = 200, body = PersonDetail)))]
async fn hand_over_person(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(to): Body<Successors>,
) -> Reply {
    api.prepare_people(&asked.principal).await?;
    let from = api.managed(&asked.principal, &id)?;
    let changed =
        api.hand_over(&asked, &from.id, to.work_to.as_deref(), to.tokens_to.as_deref()).await?;
    answer(&api, &asked, &id, changed).await
}

/// Join an account from single sign-on to a person
///
/// The account then signs in as this person, who also gets its open work and service tokens. Its former ID stays in the list, and enabling that undoes the join.
#[describe(tag = "access",
    params(("id" = String, Path, description = "Person ID.")), request_body = JoinedAccount,
    responses((status = 200, body = PersonDetail)))]
async fn join_person(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(body): Body<JoinedAccount>,
) -> Reply {
    api.prepare_people(&asked.principal).await?;
    let to = api.managed(&asked.principal, &id)?;
    let from = api.managed(&asked.principal, &body.account)?;
    answer(&api, &asked, &id, api.join(&asked.principal, from, &to).await?).await
}

/// Reset a person's password and second factor
///
/// Deletes both, ends the person's sessions and personal tokens, and returns a new link.
#[describe(tag = "access",
    params(("id" = String, Path, description = "Person ID.")), responses((status = 201, body = InvitationView)))]
async fn reset_person(api: Api, Path(id): Path<String>, asked: Asked, headers: HeaderMap) -> Reply {
    api.prepare_people(&asked.principal).await?;
    let known = api.managed(&asked.principal, &id)?;
    Ok(show_link(&api, &headers, api.reset(&asked.principal, known).await?))
}

/// List the people and teams that can own work
///
/// These are the enabled people who share a site with the caller, and their teams.
#[describe(tag = "work",
    params(FullPageParameters, ReadParameters), responses((status = 200, body = List<Owner>)))]
async fn list_owners(api: Api, request: ListRequest) -> Reply {
    let (view, mut all) = (api.view(&request.asked), BTreeMap::new());
    for Typed { row, value: person, .. } in view.colleagues() {
        for team in person.teams {
            all.entry(format!("0{}", team.to_lowercase())).or_insert((
                OwnerKind::Team,
                team.clone(),
                team,
            ));
        }
        all.insert(
            format!("1{} {}", person.name.to_lowercase(), row.key),
            (OwnerKind::Person, row.key.clone(), person.name),
        );
    }
    request.answer(
        &view,
        all.into_iter(),
        |(key, _)| key.clone().into_bytes(),
        |(_, (kind, id, name))| Owner { id: id.clone(), name: name.clone(), kind: *kind },
    )
}
