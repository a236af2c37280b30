//! `/account`: a person's own password, second factor and personal tokens.

use std::time::Duration;

use axum::http::HeaderMap;
use wardmesh_common::id::TenantId;
use wardmesh_domain::documents::{Holder, PROVIDER_PREFIX, Person};
use wardmesh_domain::state::resources::credentials::{Credential, Grant, Role};
use wardmesh_model::access::account::{
    AccountView, Factors, NewPersonalToken, PasswordChange, SignIn,
};
use wardmesh_model::access::credentials::CredentialCreated;
use wardmesh_model::access::people::InvitationView;
use wardmesh_query::access::people::row::person_view;

use super::credentials::{expiry, issue};
use super::people::view::show_link;
use crate::access::accounts::Claimed;
use crate::access::principal::{Principal, token_id};
use crate::http::body::AnonymousBody;
use crate::query::ErrorKind;
use crate::routes::access::credentials::credential_view;
use crate::routes::prelude::*;

/// The default and the longest lifetime of a personal token. The identity provider is not asked again while one lasts.
const LOCAL_TTL: (&str, &str) = ("30d", "90d");
const PROVIDER_TTL: (&str, &str) = ("24h", "24h");

/// The time to scan a new seed.
const RENEWAL_LIFETIME: Duration = Duration::from_mins(15);

operations! {
    GET "/api/v1/account" => get_account: KNOWN, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/account/password" => change_password: KNOWN, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/account/renewal" => renew_account: KNOWN, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/account/sign-in" => sign_in: ANYONE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/account/tokens" => create_personal_token: KNOWN, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/account/tokens/{id}" => revoke_personal_token: KNOWN, Sites, Page, Seconds, Never, Bearer;
}

fn personal_tokens<'a>(view: &'a View<'_>, id: &'a str) -> impl Iterator<Item = &'a Credential> {
    let own = view.credentials().filter(move |one| one.grant.name == id && one.holds(view.at()));
    own.filter(|one| matches!(view.token_holder(one), Holder::Person(_)))
}

/// The person whose own console session the caller has.
fn session_person(api: &Api, asked: &Asked) -> Result<Person, Problem> {
    let person = api
        .view(asked)
        .person(&asked.principal.name)
        .filter(|_| asked.principal.proof.person.is_some());
    person.ok_or_else(|| {
        Problem::new(&kinds::REFUSED, "This needs a person's own console session, and no token.")
    })
}

/// Asks a signed-in person for both factors again.
async fn confirm(
    api: &Api,
    asked: &Asked,
    password: String,
    code: String,
) -> Result<Principal, Problem> {
    let Principal { tenant, name: address, from, .. } = asked.principal.clone();
    let claimed = Claimed { tenant, address, password, code, from, is_known_client: true };
    api.authenticate(claimed).await.map_err(|problem| match problem.kind {
        ErrorKind::Unauthorized => {
            Problem::new(&kinds::INVALID_BODY, "The current password or the code is wrong.")
                .hint("A code works once: wait for the next one.")
        }
        _ => problem.into(),
    })
}

/// Get the caller's own account and personal tokens
#[describe(tag = "access",
    params(ReadParameters), responses((status = 200, body = AccountView)))]
async fn get_account(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Leader).await?;
    let (view, id) = (api.view(&asked), &asked.principal.name);
    let person = view.person(id).ok_or_else(|| Problem::no_such("person", id))?;
    let tokens = personal_tokens(&view, id).map(|one| credential_view(&view, one)).collect();
    Ok(fresh.one(
        view.applied(),
        AccountView {
            person: person_view(&api, &view, &view.tokens_by_holder(), id, person),
            tokens,
        },
    ))
}

/// Change the caller's password
///
/// Ends all of the caller's sessions and personal tokens.
#[describe(tag = "access",
    request_body = PasswordChange, responses((status = 204, description = "The password is changed.")))]
async fn change_password(api: Api, asked: Asked, Body(change): Body<PasswordChange>) -> Reply {
    // A refused password must not cost a code.
    let hash = api
        .hash_password("/new_password", change.new_password, &session_person(&api, &asked)?)
        .await?;
    let user = confirm(&api, &asked, change.password, change.code).await?;
    Ok(applied_at(api.change_password(&user, hash).await?, StatusCode::NO_CONTENT.into_response()))
}

/// Get a link that replaces the caller's second factor
///
/// The current password, authenticator and recovery codes work until the link is used.
#[describe(tag = "access",
    request_body = Factors, responses((status = 201, body = InvitationView)))]
async fn renew_account(
    api: Api,
    asked: Asked,
    headers: HeaderMap,
    Body(factors): Body<Factors>,
) -> Reply {
    session_person(&api, &asked)?;
    let user = confirm(&api, &asked, factors.password, factors.code).await?;
    let detail = "began to replace the second factor".to_owned();
    let link = api.issue_link(&user, &user.name, RENEWAL_LIFETIME, Vec::new(), detail).await?;
    Ok(show_link(&api, &headers, link))
}

/// Issues a token with the user's sites, and the last of their roles, which is `admin` if they have it.
async fn issue_personal(api: &Api, user: &Principal, until: Timestamp) -> Reply {
    let role = user.roles.iter().max().copied().unwrap_or(Role::Viewer);
    let grant = Grant {
        hash: [0; 32],
        role,
        sites: user.sites.clone().unwrap_or_default(),
        name: user.name.clone(),
        until,
    };
    issue(api, user, user.tenant.clone(), grant).await
}

fn token_expiry(
    api: &Api,
    is_from_provider: bool,
    ttl: Option<&str>,
) -> Result<Timestamp, Problem> {
    let now = api.now();
    let (default, longest) = if is_from_provider { PROVIDER_TTL } else { LOCAL_TTL };
    let until = expiry(ttl.unwrap_or(default), now)?;
    if until > expiry(longest, now)? {
        return Err(Problem::field(
            "/ttl",
            format!("your personal token can last {longest} at most"),
        ));
    }
    Ok(until)
}

/// Sign in with a local account, and get a personal token
#[describe(tag = "access",
    request_body = SignIn, responses((status = 201, body = CredentialCreated)))]
async fn sign_in(api: Api, _: Asked, AnonymousBody(from, body): AnonymousBody<SignIn>) -> Reply {
    let SignIn { address, password, code, tenant, ttl, client_mark } = body;
    let tenant = tenant.map_or(Ok(TenantId::default_tenant()), |name| name.parse());
    let (tenant, until) = (
        tenant.map_err(|cause| Problem::field("/tenant", cause))?,
        token_expiry(&api, false, ttl.as_deref())?,
    );
    let mut claimed = Claimed { tenant, address, password, code, from, is_known_client: false };
    claimed.is_known_client = client_mark.is_some_and(|mark| api.knows_client(&claimed, &mark));
    let user = api.authenticate(claimed).await?;
    issue_personal(&api, &user, until).await
}

/// Create a personal token
///
/// It acts as the caller, and ends with the caller's access. The secret appears only in this response.
#[describe(tag = "access",
    request_body = NewPersonalToken, responses((status = 201, body = CredentialCreated)))]
async fn create_personal_token(api: Api, asked: Asked, Body(new): Body<NewPersonalToken>) -> Reply {
    session_person(&api, &asked)?;
    let mut user = asked.principal.clone();
    user.roles.retain(|role| new.role.as_ref().is_none_or(|wanted| role.as_str() == wanted));
    if user.roles.is_empty() {
        return Err(Problem::field("/role", "'role' must be one of your own roles"));
    }
    let has_subject = user.proof.person.as_ref().is_some_and(|sign_in| !sign_in.subject.is_empty());
    let is_from_provider = has_subject || user.name.starts_with(PROVIDER_PREFIX);
    issue_personal(&api, &user, token_expiry(&api, is_from_provider, new.ttl.as_deref())?).await
}

/// Revoke one of the caller's personal tokens
#[describe(tag = "access",
    params(("id" = String, Path, description = "Credential ID.")),
    responses((status = 204, description = "The token is revoked.")))]
async fn revoke_personal_token(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    api.freshen(&asked, Consistency::Leader).await?;
    let number = personal_tokens(&api.view(&asked), &asked.principal.name)
        .find(|one| token_id(&one.grant) == id)
        .map(|one| one.grant.id());
    let number = number.ok_or_else(|| Problem::no_such("personal token", format!("{id:.40}")))?;
    commit(&api, &asked, "", Intent::Rescind(number), ("personal token", id)).await
}
