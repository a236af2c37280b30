//! `/enrolment-tokens`: tokens with which sensors enrol and get their certificates.

use std::collections::BTreeSet;
use std::time::Duration;

use wardmesh_common::tls::token::Token;
use wardmesh_domain::state::sensing::enrolment::{self, Invite};
use wardmesh_model::system::tokens::{NewToken, TokenMade, TokenView};

use crate::http::page::descending;
use crate::routes::prelude::*;

/// A token that nobody uses within an hour was not pasted.
const LIFE_DEFAULT: u64 = 3_600;

/// The longest life of a token, seconds: a month, for a fleet that is rolled out.
const LIFE_MAX: u64 = 30 * 24 * 3_600;

operations! {
    GET "/api/v1/enrolment-tokens" => list_enrolment_tokens: RUN, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/enrolment-tokens" => create_enrolment_token: RUN, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/enrolment-tokens/{id}/withdraw" => withdraw_enrolment_token: RUN, Sites, Page, Seconds, Never, Bearer;
}

fn token_view(token: &enrolment::Token, now: Timestamp) -> TokenView {
    let enrolment::Token { number, invite, used, by, at, .. } = token;
    TokenView {
        id: *number,
        state: token.state(now),
        site: invite.site.clone(),
        name: invite.name.clone(),
        uses: invite.uses,
        used: *used,
        replaces: invite.replaces,
        approval: invite.approval,
        expires_at: time(invite.until),
        by: by.clone(),
        at: time(*at),
    }
}

/// List enrolment tokens
///
/// Sorted newest first. Includes spent, expired and revoked tokens.
#[describe(tag = "sensors",
    params(FullPageParameters, ReadParameters),
    responses((status = 200, body = List<TokenView>)))]
async fn list_enrolment_tokens(api: Api, request: ListRequest) -> Reply {
    let state = api.view(&request.asked);
    request.answer(
        &state,
        state.tokens().rev(),
        |token| descending(token.number),
        |token| token_view(token, state.at()),
    )
}

/// Create a sensor enrolment token
///
/// The response includes the command to run on the sensor host.
#[describe(tag = "sensors",
    request_body = NewToken,
    responses((status = 201, body = TokenMade)))]
async fn create_enrolment_token(api: Api, asked: Asked, Body(new): Body<NewToken>) -> Reply {
    let pin = api.backend.certifies().ok_or_else(|| {
        let detail = "No certificate authority (CA) is configured to issue sensor certificates.";
        Problem::new(&kinds::REFUSED, detail).hint(
            "Set 'ingest.authority' on every node, or sign the sensor's certificate yourself and \
             register it with 'sensors enrol'.",
        )
    })?;
    let why = reason(&new.reason, false)?;
    let mut secret = [0; 16];
    let failed = |_| Problem::new(&kinds::INTERNAL, "The system random number generator failed.");
    getrandom::fill(&mut secret).map_err(failed)?;
    let key = Token::key_of(&secret).map_err(|_| failed(getrandom::Error::UNSUPPORTED))?;
    let invite = read(new, key, api.view(&asked).at())?;
    let expires_at = time(invite.until);
    let (receipt, index) = api.decide(&asked, why, Intent::Invite(invite)).await?;
    decided(receipt, "token", index)?;
    let token = Token::new(index, secret, pin).to_string();
    // A load balancer before them is the address of all.
    let nodes: BTreeSet<_> =
        api.backend.status().members.into_iter().map(|m| m.ingest_address).collect();
    let nodes = nodes.into_iter().collect::<Vec<_>>().join(",");
    let command = format!("wardmesh-sensor enroll --server {nodes} --token {token}");
    let body = Json(TokenMade { id: index, token, command, expires_at });
    Ok(applied_at(index, (StatusCode::CREATED, body).into_response()))
}

fn read(new: NewToken, key: [u8; 32], now: Timestamp) -> Result<Invite, Problem> {
    let site = new.site.parse().map_err(|cause| Problem::field("/site", cause))?;
    let replaces = new.replaces.map(|sensor| sensor.parse()).transpose();
    let replaces = replaces.map_err(|cause| Problem::field("/replaces", cause))?;
    let life = new.ttl_seconds.unwrap_or(LIFE_DEFAULT);
    if !(1..=LIFE_MAX).contains(&life) {
        return Err(Problem::field(
            "/ttl_seconds",
            format!("'ttl_seconds' must be from 1 to {LIFE_MAX}, got {life}"),
        ));
    }
    let uses = new.uses.unwrap_or(1);
    if uses == 0 {
        return Err(Problem::field("/uses", "'uses' must be at least 1"));
    }
    if replaces.is_some() && uses > 1 {
        return Err(Problem::field("/uses", "'uses' must be 1 when 'replaces' is set"));
    }
    let until = now.plus(Duration::from_secs(life));
    Ok(Invite { site, name: new.name, key, until, uses, replaces, approval: new.approval })
}

/// Revoke an enrolment token
///
/// Sensors already enrolled with the token are unaffected.
#[describe(tag = "sensors", operation_id = "withdraw",
    params(("id" = u64, Path, description = "Token ID.")),
    responses((status = 204, description = "The token is revoked.")))]
async fn withdraw_enrolment_token(api: Api, Path(id): Path<String>, asked: Asked) -> Reply {
    let number = id.parse().map_err(|cause| Problem::parameter("id", cause))?;
    let (receipt, index) = api.decide(&asked, String::new(), Intent::Withdraw(number)).await?;
    decided(receipt, "token", id)?;
    Ok(applied_at(index, StatusCode::NO_CONTENT.into_response()))
}
