//! `/credentials` and `/whoami`: API tokens, and the caller's identity.

use sha2::{Digest, Sha256};
use wardmesh_common::id::TenantId;
use wardmesh_common::time::span;
use wardmesh_domain::state::command::Action;
use wardmesh_domain::state::intents::Decision;
use wardmesh_domain::state::resources::credentials::{Credential, Grant, Role};
use wardmesh_model::access::credentials::{
    CredentialCreated, CredentialState, CredentialView, NewCredential, WhoAmI,
};
use wardmesh_model::choices::Roles;

use crate::access::draw;
use crate::access::principal::{Principal, Proof, token_id};
use crate::http::choices::not_among;
use crate::http::operation::allowed_to;
use crate::http::page::take;
use crate::query::access::origins::ROOT_NAMES;
use crate::query::access::rights::Shown;
use crate::routes::prelude::*;

/// How long a token holds where nobody says.
const TTL_DEFAULT: &str = "90d";

/// Days for which a token holds at most: what is never renewed is forgotten by all but who finds it.
const TTL_DAYS_MAX: u64 = 3_660;

operations! {
    GET "/api/v1/whoami" => whoami: KNOWN, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/credentials" => list_credentials: RULE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/credentials" => create_credential: RULE, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/credentials/{id}" => revoke_credential: RULE, Sites, Page, Seconds, Never, Bearer;
}

/// Get the caller's identity, roles and scope
#[describe(tag = "access",
    params(ReadParameters),
    responses((status = 200, body = WhoAmI)))]
async fn whoami(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let who = &asked.principal;
    let person = api.view(&asked).person(&who.name);
    let body = WhoAmI {
        teams: person.iter().flat_map(|person| person.teams.clone()).collect(),
        person: person.map(|person| person.name),
        credential: who.proof.credential.clone(),
        idle_timeout: who.proof.idle_limit.map(|limit| limit.as_secs()),
        name: who.name.clone(),
        roles: who.roles.to_vec(),
        tenant: who.tenant.clone(),
        sites: who.sites.as_ref().map(|all| all.to_vec()),
        until: time_of(who.until),
        operations: allowed_to(who),
    };
    Ok(fresh.one(api.view(&asked).applied(), body))
}

pub(super) fn credential_view(view: &View<'_>, one: &Credential) -> CredentialView {
    let Credential { tenant, grant, by, at, revoked_at, used_at } = one;
    CredentialView {
        id: token_id(grant),
        state: match (revoked_at, one.holds(view.at())) {
            (Some(_), _) => CredentialState::Revoked,
            (None, true) if view.rights(Shown::Token(one)).is_none() => CredentialState::Revoked,
            (None, true) => CredentialState::Active,
            (None, false) => CredentialState::Expired,
        },
        name: grant.name.clone(),
        role: grant.role,
        tenant: tenant.clone(),
        sites: grant.sites.to_vec(),
        until: time(grant.until),
        used_at: time_of(*used_at),
        by: by.clone(),
        at: time(*at),
    }
}

/// List API tokens
///
/// Includes expired and revoked tokens. Cluster administrators see the tokens of all tenants.
#[describe(tag = "access",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<CredentialView>)))]
async fn list_credentials(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let after = paging.after(|key| Some(u64::from_be_bytes(key.try_into().ok()?)))?;
    let state = api.view(&asked);
    let taken = take(
        state.credentials().filter(|one| after.is_none_or(|after| one.grant.id() > after)),
        (paging.limit, usize::MAX),
        |one| one.grant.id().to_be_bytes().to_vec(),
        |_| true,
        |one| credential_view(&state, one),
    );
    let page = paging.page(taken.last, None, None);
    Ok(fresh.list(&asked, taken.items, page, fresh.meta(&state)))
}

/// Create an API token
///
/// The secret appears only in this response. An `admin` token has at most the present rights of the person who made it.
#[describe(tag = "access",
    request_body = NewCredential,
    responses((status = 201, body = CredentialCreated)))]
async fn create_credential(api: Api, asked: Asked, Body(new): Body<NewCredential>) -> Reply {
    let at = api.view(&asked).at();
    let (tenant, grant) = read(&asked, new, at)?;
    if api.view_of(&Principal::system(tenant.clone())).person(&grant.name.to_lowercase()).is_some()
    {
        let cause = format!(
            "'{}' is a person, who creates personal tokens with 'wardmesh login'",
            grant.name
        );
        return Err(Problem::field("/name", cause));
    }
    // A service's token does not end with the session of whoever created it.
    let mut issuer = asked.principal.clone();
    issuer.proof.person = None;
    issue(&api, &issuer, tenant, grant).await
}

/// Draws and stores a token. It is personal if `issuer` has a person's sign-in.
pub(super) async fn issue(
    api: &Api,
    issuer: &Principal,
    tenant: TenantId,
    mut grant: Grant,
) -> Reply {
    let at = api.view_of(issuer).at();
    let token = draw("wmc_").map_err(|cause| Problem::new(&kinds::INTERNAL, cause))?;
    grant.hash = Sha256::digest(&token).into();
    let by = issuer.name.clone();
    let credential = Credential {
        tenant: tenant.clone(),
        grant: grant.clone(),
        by: by.clone(),
        at,
        revoked_at: None,
        used_at: None,
    };
    let decision = Decision { tenant, by, reason: String::new(), intent: Intent::Grant(grant) };
    let (receipt, index) = api.agree(issuer, Action::Decide(decision)).await?;
    decided(receipt, "site or tenant of credential", &credential.grant.name)?;
    let id = token_id(&credential.grant);
    match issuer.proof.person {
        Some(_) => api.bind_to_person(issuer, &id, credential.grant.until).await?,
        None => api.record_origin(issuer, &credential.tenant, &id, credential.grant.until).await?,
    }
    let body = CredentialCreated {
        token,
        client_mark: api
            .client_mark(&issuer.tenant, &issuer.name)
            .filter(|_| issuer.proof.credential == Proof::PASSWORD),
        credential: credential_view(&api.view_of(issuer), &credential),
    };
    Ok(applied_at(index, (StatusCode::CREATED, Json(body)).into_response()))
}

fn read(asked: &Asked, new: NewCredential, now: Timestamp) -> Result<(TenantId, Grant), Problem> {
    let name = new.name.trim().to_owned();
    // Those are said of who has no token of this kind.
    let is_taken = ROOT_NAMES.contains(&name.as_str()) || name.starts_with("oidc:");
    if is_taken {
        let cause = "the names 'admin' and 'host' and the prefix 'oidc:' are reserved";
        return Err(Problem::field("/name", cause));
    }
    if !(1..=128).contains(&name.len()) {
        return Err(Problem::field("/name", "'name' must be 1 to 128 bytes long"));
    }
    let role = read_role(&new.role)?;
    let sites = new.sites.iter().map(|site| site.parse::<SiteId>()).collect::<Result<Vec<_>, _>>();
    let mut sites = sites.map_err(|cause| Problem::field("/sites", cause))?;
    if sites.is_empty() {
        sites = asked.principal.sites.clone().unwrap_or_default();
    }
    sites.sort_unstable();
    sites.dedup();
    let tenant = new.tenant.map(|tenant| tenant.parse::<TenantId>()).transpose();
    let tenant = tenant.map_err(|cause| Problem::field("/tenant", cause))?;
    let until = expiry(new.ttl.as_deref().unwrap_or(TTL_DEFAULT), now)?;
    let tenant = tenant.unwrap_or_else(|| asked.principal.tenant.clone());
    Ok((tenant, Grant { hash: [0; 32], role, sites, name, until }))
}

pub(super) fn read_role(word: &str) -> Result<Role, Problem> {
    let role = Role::ALL.iter().find(|role| role.as_str() == word).copied();
    role.ok_or_else(|| Problem::field("/role", not_among(word, &Roles::words())))
}

/// The end of a token with a lifetime such as `30d`.
pub(crate) fn expiry(ttl: &str, now: Timestamp) -> Result<Timestamp, Problem> {
    let ttl = span(ttl).filter(|ttl| !ttl.is_zero() && ttl.as_secs() <= TTL_DAYS_MAX * 86_400);
    let what =
        format!("'ttl' must be a positive duration such as 12h or 30d, at most {TTL_DAYS_MAX}d");
    ttl.map(|ttl| now.plus(ttl)).ok_or_else(|| Problem::field("/ttl", what))
}

/// Revoke an API token with immediate effect
#[describe(tag = "access",
    params(("id" = String, Path, description = "Credential ID.")),
    responses((status = 204, description = "The token is revoked.")))]
async fn revoke_credential(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let number = id.strip_prefix("crd_").filter(|digits| digits.len() == 16);
    let number = number.and_then(|digits| u64::from_str_radix(digits, 16).ok());
    let number = number.ok_or_else(|| {
        Problem::parameter("id", "expected 'crd_' followed by 16 hexadecimal digits")
    })?;
    let token = api.view(&asked).credentials().find(|one| one.grant.id() == number).cloned();
    let token = token.ok_or_else(|| Problem::no_such("credential", &id))?;
    let index = api.revoke_token(&asked.principal, &token, "").await?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
