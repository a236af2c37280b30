//! `/people` and `/owners`: named people, their invitations, and whom work can be given to.

use super::credentials::read_role;
use super::prelude::*;
use crate::access::AccountKey;
use crate::access::principal::Principal;
use crate::http::choices::Roles;
use crate::query::format::given;
use crate::query::invitations::{LIFETIME, Link};
use crate::query::people::{describe, entry, read_address, read_name, read_teams};
use axum::http::HeaderMap;
use std::collections::BTreeMap;
use std::collections::BTreeSet;
use wardmesh_domain::documents::Account;
use wardmesh_domain::documents::Invitation;
use wardmesh_domain::documents::PROVIDER_PREFIX;
use wardmesh_domain::documents::Person;
use wardmesh_domain::documents::Typed;
use wardmesh_domain::state::documents::ABSENT;
use wardmesh_domain::state::documents::Change;
use wardmesh_domain::state::intents::Note;

operations! {
    GET "/api/v1/owners" => owners: SEE, Sites, Page, Seconds, List, Bearer;
    GET "/api/v1/people" => list: AUDIT, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/people" => invite: RULE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/people/first-administrator" => invite_first: RULE, Tenant, Page, Seconds, Never, Bearer;
    PATCH "/api/v1/people/{id}" => update: RULE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/people/{id}/reset" => reset: RULE, Sites, Page, Seconds, Never, Bearer;
}

/// A named person.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = Person)]
pub(super) struct PersonView {
    /// The name in the audit log: the address, or `oidc:` and the name from single sign-on.
    id: String,
    /// The person's own name.
    name: String,
    /// E-mail address.
    address: Option<String>,
    /// RBAC roles.
    roles: Vec<&'static str>,
    /// Site scope; null for all sites.
    sites: Option<Vec<String>>,
    /// Teams.
    teams: Vec<String>,
    /// `password` or `oidc`.
    method: &'static str,
    /// `active`, `invited`, `disabled`, or `needs-enrolment` if the link has expired or this node's account key differs.
    state: &'static str,
    /// The administrator who issued the account.
    issuer: Option<String>,
    /// Unused recovery codes; null without a local account.
    recovery_codes: Option<usize>,
    /// The names of the valid service tokens that this person created. They outlast the person's access.
    issued_tokens: Vec<String>,
}

impl PersonView {
    pub(super) fn of(api: &Api, view: &View<'_>, id: &str, person: Person) -> Self {
        let account = view.access_record::<Account>(id).map(|stored| stored.value);
        let own_key = api.sign_in.account_key.as_ref().map(AccountKey::fingerprint);
        let is_local = !id.starts_with(PROVIDER_PREFIX);
        let state = if person.is_disabled {
            "disabled"
        } else if !is_local
            || account.as_ref().is_some_and(|account| Some(&account.key) == own_key.as_ref())
        {
            "active"
        } else if view.access_record::<Invitation>(id).is_some() {
            "invited"
        } else {
            "needs-enrolment"
        };
        let issued = view
            .credentials()
            .filter(|one| one.by == id && one.grant.name != id && one.holds(view.at()));
        Self {
            id: id.to_owned(),
            name: person.name,
            address: given(&person.address),
            roles: person.roles.iter().map(|role| role.as_str()).collect(),
            sites: person.sites.map(|sites| sites.iter().map(ToString::to_string).collect()),
            teams: person.teams,
            method: if is_local { "password" } else { "oidc" },
            state,
            recovery_codes: account.as_ref().map(|account| account.recovery_codes.len()),
            issuer: account.map(|account| account.issuer),
            issued_tokens: issued.map(|one| one.grant.name.clone()).collect(),
        }
    }
}

/// A link that sets a password and a second factor. It works once, and is shown once.
#[derive(Serialize, ToSchema)]
#[schema(as = Invitation)]
pub(super) struct InvitationView {
    /// The whole link. It starts with `http.public_url`, or else with the address at which the node was asked.
    link: String,
    /// Its path and query.
    path: String,
    /// Expiry time.
    until: String,
}

/// Commits a link with further changes, and answers with it.
pub(super) async fn issue_link(
    api: &Api,
    (author, headers): (&Principal, &HeaderMap),
    Link { path, until, change }: Link,
    mut changes: Vec<Change>,
    entry: Option<Note>,
) -> Reply {
    changes.push(change);
    let index = api.write_access(author, changes, entry).await?;
    let body =
        InvitationView { link: api.console_origin(headers) + &path, path, until: time(until) };
    Ok(applied_at(index, (StatusCode::CREATED, Json(body)).into_response()))
}

/// A person whom the caller may change, with the revision.
fn find(api: &Api, asked: &Asked, id: &str) -> Result<(String, Person, u64), Problem> {
    let id = if id.starts_with(PROVIDER_PREFIX) { id.to_owned() } else { id.to_lowercase() };
    let view = api.view(asked);
    let stored = view
        .document::<Person>(&id)?
        .ok_or_else(|| Problem::no_such("person", format!("{id:.128}")))?;
    Ok((id, stored.value, stored.row.revision))
}

/// No sites means all of the caller's.
fn read_sites(api: &Api, asked: &Asked, names: &[String]) -> Result<Option<Vec<SiteId>>, Problem> {
    let sites =
        names.iter().map(|name| api.site_named(asked, name)).collect::<Result<BTreeSet<_>, _>>()?;
    Ok(if sites.is_empty() { asked.principal.sites.clone() } else { Some(Vec::from_iter(sites)) })
}

/// List people
#[describe(tag = "access", operation_id = "list_people",
    params(PageParameters, ReadParameters), responses((status = 200, body = List<PersonView>)))]
async fn list(api: Api, request: ListRequest) -> Reply {
    let view = api.view(&request.asked);
    let all = view.documents::<Person>().collect::<Result<Vec<_>, _>>()?;
    request.answer(
        &view,
        all.into_iter(),
        |one| one.row.key.clone().into_bytes(),
        |one| PersonView::of(&api, &view, &one.row.key, one.value.clone()),
    )
}

/// A person to invite.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
struct NewPerson {
    /// The person's own name.
    name: String,
    /// E-mail address, with which the person signs in.
    address: String,
    /// RBAC role.
    #[schema(value_type = Roles, inline)]
    role: String,
    /// Site scope. Defaults to the caller's.
    #[serde(default)]
    sites: Vec<String>,
    /// Teams. A team exists while it has a member.
    #[serde(default)]
    teams: Vec<String>,
}

/// Invite a person to a local account
///
/// Give the link to that person. It expires after 72 hours.
#[describe(tag = "access", operation_id = "invite_person",
    request_body = NewPerson, responses((status = 201, body = InvitationView)))]
async fn invite(api: Api, asked: Asked, headers: HeaderMap, Body(new): Body<NewPerson>) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let mut person = Person::default();
    (person.name, person.address) = (read_name(&new.name)?, read_address(&new.address)?);
    (person.roles, person.sites) =
        (vec![read_role(&new.role)?], read_sites(&api, &asked, &new.sites)?);
    person.teams = read_teams(&new.teams)?;
    let (id, author) = (&person.address, &asked.principal);
    if api.view(&asked).person(id).is_some() {
        return Err(Problem::new(&kinds::REFUSED, format!("'{id}' is already a person."))
            .hint("Reset that person to get a new link."));
    }
    let link = api.new_link(id, &author.name, LIFETIME)?;
    let changes = vec![api.put_person(&author.tenant, id, &person, ABSENT)];
    issue_link(
        &api,
        (author, &headers),
        link,
        changes,
        entry(id, format!("invited {}", describe(&person))),
    )
    .await
}

/// Invite the first administrator
///
/// Whoever opens the link enters a name and an address. It works only while the tenant has no people.
#[describe(tag = "access", operation_id = "invite_first_administrator",
    responses((status = 201, body = InvitationView)))]
async fn invite_first(api: Api, asked: Asked, headers: HeaderMap) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    if api.view(&asked).documents::<Person>().next().is_some() {
        return Err(Problem::new(&kinds::REFUSED, "This tenant already has people.")
            .hint("Invite an administrator by address."));
    }
    let key = Invitation::FIRST_ADMINISTRATOR;
    let link = api.new_link(key, &asked.principal.name, LIFETIME)?;
    issue_link(&api, (&asked.principal, &headers), link, Vec::new(), entry(key, "invited")).await
}

/// A change to a person. Omitted members are unchanged.
#[derive(Debug, Default, Deserialize, ToSchema)]
#[serde(default, deny_unknown_fields)]
struct PersonChange {
    /// The person's own name.
    name: Option<String>,
    /// E-mail address, only for a person whose identity provider sends none.
    address: Option<String>,
    /// RBAC role, only for a local account.
    #[schema(value_type = Option<Roles>, inline)]
    role: Option<String>,
    /// Site scope, only for a local account. An empty list means all of the caller's sites.
    sites: Option<Vec<String>>,
    /// All teams.
    teams: Option<Vec<String>>,
    /// Whether all access is ended.
    disabled: Option<bool>,
}

/// Change, disable or enable a person
///
/// Disabling, and a change of the role or sites, end the person's sessions, personal tokens and unused link at once.
#[describe(tag = "access", operation_id = "update_person",
    params(("id" = String, Path, description = "Person ID.")), request_body = PersonChange,
    responses((status = 200, body = PersonView)))]
async fn update(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(change): Body<PersonChange>,
) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let (id, known, revision) = find(&api, &asked, &id)?;
    let is_local = !id.starts_with(PROVIDER_PREFIX);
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
    let mut person = known.clone();
    person.name = change.name.as_deref().map_or(Ok(person.name), read_name)?;
    person.address = change.address.as_deref().map_or(Ok(person.address), read_address)?;
    person.roles =
        change.role.map_or(Ok(person.roles), |role| read_role(&role).map(|role| vec![role]))?;
    person.sites =
        change.sites.map_or(Ok(person.sites), |sites| read_sites(&api, &asked, &sites))?;
    person.teams = change.teams.as_deref().map_or(Ok(person.teams), read_teams)?;
    person.is_disabled = change.disabled.unwrap_or(person.is_disabled);
    let keeps_access = (&person.roles, &person.sites, person.is_disabled)
        == (&known.roles, &known.sites, known.is_disabled);
    person.generation += u64::from(!keeps_access);

    let mut changes = vec![api.put_person(&asked.principal.tenant, &id, &person, revision)];
    // Whoever holds a link must not gain more than its issuer could grant.
    changes.extend(api.withdraw_link(&asked.principal, &id).filter(|_| !keeps_access));
    let index = api
        .write_access(
            &asked.principal,
            changes,
            entry(&id, format!("changed to {}", describe(&person))),
        )
        .await?;
    Ok(applied_at(
        index,
        Json(PersonView::of(&api, &api.view(&asked), &id, person)).into_response(),
    ))
}

/// Reset a person's password and second factor
///
/// Deletes both, ends the person's sessions and personal tokens, and returns a new link.
#[describe(tag = "access", operation_id = "reset_person",
    params(("id" = String, Path, description = "Person ID.")), responses((status = 201, body = InvitationView)))]
async fn reset(api: Api, Path(id): Path<String>, asked: Asked, headers: HeaderMap) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let (id, mut person, revision) = find(&api, &asked, &id)?;
    if id.starts_with(PROVIDER_PREFIX) || person.is_disabled {
        return Err(Problem::new(
            &kinds::REFUSED,
            "Only an enabled person with a local account can be reset.",
        ));
    }
    person.generation += 1;
    let mut changes = vec![api.put_person(&asked.principal.tenant, &id, &person, revision)];
    changes.extend(
        api.view(&asked).access_record::<Account>(&id).map(|_| Change::delete::<Account>(&id)),
    );
    let link = api.new_link(&id, &asked.principal.name, LIFETIME)?;
    issue_link(
        &api,
        (&asked.principal, &headers),
        link,
        changes,
        entry(&id, "reset the password and second factor"),
    )
    .await
}

/// A person or team that can own work.
#[derive(Debug, Serialize, ToSchema)]
struct Owner {
    /// The value for `owner` and `assignee`.
    id: String,
    /// The name to show.
    name: String,
    /// `person` or `team`.
    kind: &'static str,
}

/// List the people and teams that can own work
///
/// These are the enabled people who share a site with the caller, and their teams.
#[describe(tag = "work", operation_id = "list_owners",
    params(FullPageParameters, ReadParameters), responses((status = 200, body = List<Owner>)))]
async fn owners(api: Api, request: ListRequest) -> Reply {
    let (view, mut all) = (api.view(&request.asked), BTreeMap::new());
    for Typed { row, value: person, .. } in view.colleagues() {
        for team in person.teams {
            all.entry(format!("0{}", team.to_lowercase())).or_insert(("team", team.clone(), team));
        }
        all.insert(
            format!("1{} {}", person.name.to_lowercase(), row.key),
            ("person", row.key.clone(), person.name),
        );
    }
    request.answer(
        &view,
        all.into_iter(),
        |(key, _)| key.clone().into_bytes(),
        |(_, (kind, id, name))| Owner { id: id.clone(), name: name.clone(), kind },
    )
}
