//! Discovery, role mapping and the code flow, against a provider on loopback.

mod identity;

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::{Json, Router};
use data_encoding::BASE64URL_NOPAD;
use parking_lot::Mutex;
use serde_json::{Value, json};
use wardmesh_domain::state::resources::credentials::Role;
use wardmesh_domain::state::testkit::at;

use super::decisions::send;
use super::fake::TOKEN;
use super::fake::{Answer, Client, Fake, fake};
use super::sessions::status;
use super::sessions::{advance, cookie_of, csrf, get, post};
use crate::access::SignInSettings;
use crate::access::hash;
use crate::access::oidc::testing::Issuer;
use crate::access::oidc::{self, Oidc, OidcConfig};

const SECOND_ISSUER: &str = "http://adfs.example/adfs/services/trust";

struct Provider {
    url: String,
    key: Issuer,
    is_down: bool,
    key_fetches: usize,
    /// ID tokens by PKCE challenge.
    granted: HashMap<String, String>,
    access_token: String,
}

type Shared = Arc<Mutex<Provider>>;

fn fields(encoded: &str) -> HashMap<String, String> {
    url::form_urlencoded::parse(encoded.as_bytes()).into_owned().collect()
}

async fn answer(
    State(provider): State<Shared>,
    uri: Uri,
    body: String,
) -> Result<Json<Value>, StatusCode> {
    let mut provider = provider.lock();
    let url = provider.url.clone();
    Ok(Json(match uri.path() {
        _ if provider.is_down => return Err(StatusCode::BAD_GATEWAY),
        "/.well-known/openid-configuration" => json!({
            "issuer": url, "jwks_uri": format!("{url}/keys"), "authorization_endpoint": format!("{url}/auth"),
            "token_endpoint": format!("{url}/token"), "userinfo_endpoint": format!("{url}/me"),
            "access_token_issuer": SECOND_ISSUER,
        }),
        "/keys" => {
            provider.key_fetches += 1;
            json!({"keys": [{"kty": "future"}, provider.key.public()]})
        }
        "/token" => {
            let challenge = BASE64URL_NOPAD.encode(&hash(&fields(&body)["code_verifier"]));
            let token = provider.granted.remove(&challenge).ok_or(StatusCode::BAD_REQUEST)?;
            json!({"id_token": token, "access_token": provider.access_token})
        }
        "/me" => json!({"sub": "u1", "email": "jo@example.org"}),
        _ => return Err(StatusCode::NOT_FOUND),
    }))
}

async fn provider() -> Shared {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (url, key) = (format!("http://{}", listener.local_addr().unwrap()), Issuer::new("one"));
    let provider = Arc::new(Mutex::new(Provider {
        url,
        key,
        is_down: false,
        key_fetches: 0,
        granted: HashMap::new(),
        access_token: "opaque".to_owned(),
    }));
    let router = Router::new().fallback(answer).with_state(Arc::clone(&provider));
    tokio::spawn(crate::http::serve(listener, None, router, std::future::pending()));
    provider
}

fn config(issuer: &str) -> OidcConfig {
    OidcConfig {
        issuer: issuer.into(),
        audience: "api".into(),
        role_claim: "groups".into(),
        name_claim: "email".into(),
        ..OidcConfig::default()
    }
}

fn node(provider: &Shared) -> (Client, Arc<Fake>) {
    node_with(provider, false)
}

fn node_with(provider: &Shared, require_mfa: bool) -> (Client, Arc<Fake>) {
    let config = OidcConfig {
        roles: Some(vec![
            (Role::Analyst, vec!["soc".to_owned()]),
            (Role::Admin, vec!["it".to_owned()]),
        ]),
        client: Some(oidc::Client { id: "console".to_owned(), secret_file: None, scopes: None }),
        mfa_acr: vec!["gold".to_owned()],
        ..config(&provider.lock().url)
    };
    let oidc = Some(Oidc::load(config).unwrap());
    Client::of(Fake {
        oidc,
        sign_in: SignInSettings {
            has_single_sign_on: true,
            require_mfa,
            ..super::accounts::settings()
        },
        ..fake()
    })
}

fn token(provider: &Shared, changes: &[Value]) -> String {
    let provider = provider.lock();
    let expiry = at(90_000).as_nanos() / 1_000_000_000;
    let mut claims = json!({"iss": provider.url, "aud": "api", "exp": expiry, "sub": "u1", "groups": ["soc", "admin"]});
    claims
        .as_object_mut()
        .unwrap()
        .extend(changes.iter().flat_map(|one| one.as_object().unwrap().clone()));
    claims.as_object_mut().unwrap().retain(|_, value| !value.is_null());
    provider.key.sign(&claims)
}

async fn whoami(client: &Client, token: &str) -> Answer {
    client.away(token).fetch("/api/v1/whoami").await
}

async fn skip(seconds: u64) {
    tokio::time::pause();
    tokio::time::advance(Duration::from_secs(seconds)).await;
    tokio::time::resume();
}

/// Starts a sign-in, which the provider grants; returns the callback's path and the browser's cookie.
async fn authorise(client: &Client, provider: &Shared, change: Value) -> (String, String) {
    let start = client.fetch("/console/sign-in/oidc?next=/console/findings").await;
    let query = fields(start.header("location").split_once("/auth?").unwrap().1);
    assert_eq!(query["redirect_uri"], "http://localhost/console/sign-in/callback");
    let token = token(provider, &[json!({"aud": "console", "nonce": query["nonce"]}), change]);
    provider.lock().granted.insert(query["code_challenge"].clone(), token);
    (format!("/console/sign-in/callback?code=c&state={}", query["state"]), cookie_of(&start))
}

#[tokio::test]
async fn keys_are_discovered_and_follow_a_rotation() {
    assert!(Oidc::load(config("http://login.example")).is_err(), "plain HTTP");
    let provider = provider().await;
    let ((client, _), old) = (node(&provider), token(&provider, &[]));
    assert_eq!(whoami(&client, &old).await.status, 200);

    provider.lock().key = Issuer::new("two");
    let new = token(&provider, &[]);
    skip(60).await;
    assert_eq!(whoami(&client, &new).await.status, 200);
    for _ in 0..20 {
        assert_eq!(whoami(&client, &old).await.status, 401);
    }
    assert!(provider.lock().key_fetches < 10, "unknown keys must not flood the provider");

    provider.lock().key = Issuer::new("three");
    for (is_down, expected) in [(true, 200), (false, 401)] {
        provider.lock().is_down = is_down;
        skip(600).await;
        assert_eq!(
            whoami(&client, &new).await.status,
            expected,
            "cached keys last only during an outage"
        );
    }
}

#[tokio::test]
async fn only_mapped_groups_count_among_two_hundred_and_sub_names_a_program() {
    let provider = provider().await;
    let (client, _) = node(&provider);
    let groups: Vec<_> =
        (0..200).map(|id| format!("{id:036}")).chain(["admin".into(), "soc".into()]).collect();
    let user = whoami(&client, &token(&provider, &[json!({"groups": groups})])).await.json();
    assert_eq!((&user["name"], &user["roles"]), (&json!("oidc:u1"), &json!(["analyst"])));
}

#[tokio::test]
async fn a_rejected_token_is_told_the_cause() {
    let provider = provider().await;
    let (client, _) = node(&provider);
    for (change, cause) in [
        (json!({"aud": "billing"}), "audience"),
        (json!({"iss": "https://other.example"}), "issuer"),
        (json!({"exp": 1}), "expired"),
        (json!({"padding": "x".repeat(32 * 1024)}), "limit is 32768"),
    ] {
        let answer = whoami(&client, &token(&provider, &[change])).await;
        assert!(answer.status == 401 && answer.text.contains(cause), "{}", answer.text);
    }
}

#[tokio::test]
async fn a_sign_in_that_began_on_one_node_completes_on_another() {
    let provider = provider().await;
    let ((first, _), (second, fake)) = (node(&provider), node(&provider));
    first.fetch("/api/v1/whoami").await.is_problem(401, "unauthorized");
    let (callback, cookie) = authorise(&first, &provider, json!({})).await;
    let answer = get(&second, &callback, &cookie).await;
    assert_eq!(answer.header("location"), "/console/findings", "{}", answer.text);
    assert_eq!(get(&second, &callback, &cookie).await.status, 401, "a used code");
    // The session outlives the ID token.
    advance(&fake, Duration::from_hours(2));
    let user = get(&second, "/api/v1/whoami", &cookie_of(&answer)).await.json();
    assert_eq!(
        (&user["name"], &user["roles"]),
        (&json!("oidc:jo@example.org"), &json!(["analyst"]))
    );
}

#[tokio::test]
async fn a_callback_that_does_not_match_starts_no_session() {
    let provider = provider().await;
    let (client, fake) = node(&provider);
    for (change, cause) in [
        (json!({"nonce": "other"}), "nonce"),
        (json!({"aud": "api"}), "audience"),
        (json!({"azp": "other"}), "another client"),
        (json!({"groups": ["admin"]}), "no Wardmesh role"),
        (json!({"groups": null}), "is absent from the tokens"),
        (json!({"groups": null, "_claim_names": {"groups": "src1"}}), "overage claim"),
        (json!({"iss": SECOND_ISSUER}), "issuer"),
    ] {
        let (callback, cookie) = authorise(&client, &provider, change).await;
        assert!(get(&client, &callback, &cookie).await.text.contains(cause), "{cause}");
    }
    let (callback, cookie) = authorise(&client, &provider, json!({})).await;
    for (path, cookie, cause) in [
        (callback.clone(), "", "another browser"),
        (format!("{callback}x"), &cookie, "another browser"),
        (callback.replace("code=c", "error=%3Cdenied%3E"), &cookie, "&lt;denied&gt;"),
    ] {
        assert!(get(&client, &path, cookie).await.text.contains(cause), "{path}");
    }
    assert_eq!(fake.state.lock().sessions().count(), 0);
}

#[tokio::test]
async fn an_access_token_may_have_a_second_issuer_and_supply_the_roles_of_its_own_user() {
    let provider = provider().await;
    let (client, _) = node(&provider);
    assert_eq!(
        whoami(&client, &token(&provider, &[json!({"iss": SECOND_ISSUER})])).await.status,
        200
    );
    for (user, status) in [("u1", 303), ("u2", 403)] {
        let access_token = token(&provider, &[json!({"aud": "account", "sub": user})]);
        provider.lock().access_token = access_token;
        let (callback, cookie) = authorise(&client, &provider, json!({"groups": null})).await;
        assert_eq!(get(&client, &callback, &cookie).await.status, status, "{user}");
    }
}

#[tokio::test]
async fn after_a_sign_out_the_provider_must_ask_for_credentials() {
    let provider = provider().await;
    let (client, _) = node(&provider);
    let (callback, cookie) = authorise(&client, &provider, json!({})).await;
    let session = cookie_of(&get(&client, &callback, &cookie).await);
    let out = post(
        &client,
        "/console/sign-out",
        &[("cookie", &session)],
        &format!("csrf={}", csrf(&session)),
    )
    .await;
    let kept = out
        .headers
        .get_all("set-cookie")
        .iter()
        .next_back()
        .unwrap()
        .to_str()
        .unwrap()
        .split(';')
        .next()
        .unwrap();
    for (cookie, asks) in [("", false), (kept, true)] {
        let start = get(&client, "/console/sign-in/oidc", cookie).await;
        assert_eq!(start.header("location").contains("prompt=login"), asks, "{cookie}");
    }
}

async fn sign_in(client: &Client, provider: &Shared, claims: Value) -> Answer {
    let (callback, cookie) = authorise(client, provider, claims).await;
    get(client, &callback, &cookie).await
}

#[tokio::test]
async fn a_person_appears_at_the_first_sign_in_and_can_be_disabled() {
    let provider = provider().await;
    let (client, _) = node(&provider);
    let (admin, path) = (client.away(TOKEN), "/api/v1/people/oidc:jo@example.org");
    let session = cookie_of(&sign_in(&client, &provider, json!({"name": "Night analyst"})).await);
    let person = admin.fetch("/api/v1/people").await.json()["data"][0].clone();
    assert_eq!(
        json!([person["name"], person["address"], person["roles"]]),
        json!(["Night analyst", "jo@example.org", ["analyst"]])
    );
    send(&admin, "PATCH", path, &json!({"role": "admin"})).await.is_problem(400, "invalid-body");

    assert_eq!(send(&admin, "PATCH", path, &json!({"disabled": true})).await.status, 200);
    assert_eq!(status(&client, &session).await, 401);
    assert!(
        sign_in(&client, &provider, json!({})).await.text.contains("has disabled this account")
    );
    assert_eq!(
        whoami(&client, &token(&provider, &[json!({"email": "jo@example.org"})])).await.status,
        401
    );
}

#[tokio::test]
async fn a_view_pauses_while_its_owner_has_not_signed_in_for_90_days() {
    const DAY: u64 = 86_400;
    let provider = provider().await;
    let (client, node) = node(&provider);
    let receiver = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}", receiver.local_addr().unwrap());
    let sink = json!({"name": "desk", "type": "webhook", "url": url, "topics": ["views"]});
    assert!(client.away(TOKEN).post("/api/v1/sinks", &sink.to_string()).await.status < 300);
    assert_eq!(sign_in(&client, &provider, json!({})).await.status, 303);
    let expiry = at(100 * DAY).as_nanos() / 1_000_000_000;
    let owner =
        client.away(&token(&provider, &[json!({"email": "jo@example.org", "exp": expiry})]));
    let view = json!({"list": "devices", "sink": "desk", "notify": true});
    let paused = json!("Its owner has not signed in for 90 days, and may have left.");
    for (days, error) in [(89, Value::Null), (2, paused)] {
        node.advance(days * DAY);
        let saved = send(&owner, "PUT", &format!("/api/v1/views/after-{days}"), &view).await;
        assert_eq!((saved.status, &saved.json()["error"]), (200, &error), "{}", saved.text);
    }
}

#[tokio::test]
async fn with_require_mfa_the_provider_must_state_a_second_factor() {
    let provider = provider().await;
    let (client, _) = node_with(&provider, true);
    let missing = Some("has no 'amr' claim and no 'acr' claim");
    let weak = Some("'amr' claim is 'pwd', and 'http.oidc.mfa_amr' accepts 'mfa'");
    for (claims, refusal, is_reported) in [
        (json!({"amr": ["pwd"], "acr": "1"}), weak, false),
        (json!({}), missing, true),
        (json!({"amr": ["pwd", "mfa"]}), None, false),
        (json!({"amr": []}), missing, true),
        (json!({"acr": "gold"}), None, false),
    ] {
        let answer = sign_in(&client, &provider, claims.clone()).await;
        assert_eq!(answer.status, if refusal.is_some() { 403 } else { 303 }, "{claims}");
        assert!(refusal.iter().all(|text| answer.text.contains(text)), "{}", answer.text);
        let faults = client.away(TOKEN).fetch("/api/v1/faults").await.text;
        assert_eq!(faults.contains("token has no 'amr' claim"), is_reported, "{claims}: {faults}");
    }
    let pasted = format!("token={}", token(&provider, &[json!({"amr": ["mfa"]})]));
    assert_eq!(post(&client, "/console/sign-in", &[], &pasted).await.status, 403);
}

#[tokio::test]
async fn a_logout_token_ends_one_session_of_the_provider_or_all_of_a_user() {
    let provider = provider().await;
    let (client, _) = node(&provider);
    let mut sessions = Vec::new();
    for claims in [
        json!({"sid": "a"}),
        json!({"sid": "b"}),
        json!({"sid": "c", "sub": "u2", "email": "other@example.org"}),
    ] {
        sessions.push(cookie_of(&sign_in(&client, &provider, claims).await));
    }
    let headers = [("cookie", sessions[1].as_str()), ("x-csrf-token", &csrf(&sessions[1]))];
    post(&client, "/api/v1/account/tokens", &headers, r#"{"ttl":"2d"}"#)
        .await
        .is_problem(400, "invalid-body");
    let personal = post(&client, "/api/v1/account/tokens", &headers, "{}").await.json();

    let event = json!({"aud": "console", "events": {"http://schemas.openid.net/event/backchannel-logout": {}}});
    for (change, answer, expected) in [
        (json!({"exp": null}), 400, [200, 200, 200, 200]),
        (json!({"events": null}), 400, [200, 200, 200, 200]),
        (json!({"nonce": "n"}), 400, [200, 200, 200, 200]),
        (json!({"aud": "other"}), 400, [200, 200, 200, 200]),
        (json!({"exp": 1}), 400, [200, 200, 200, 200]),
        (json!({"sid": "a"}), 200, [401, 200, 200, 200]),
        (json!({}), 200, [401, 401, 200, 401]),
    ] {
        let form = format!("logout_token={}", token(&provider, &[event.clone(), change.clone()]));
        assert_eq!(
            post(&client, "/console/sign-out/oidc", &[], &form).await.status,
            answer,
            "{change}"
        );
        let mut statuses =
            futures::future::join_all(sessions.iter().map(|session| status(&client, session)))
                .await;
        statuses.push(whoami(&client, personal["token"].as_str().unwrap()).await.status);
        assert_eq!(statuses, expected, "{change}");
        let faults = client.away(TOKEN).fetch("/api/v1/faults").await.text;
        assert_eq!(faults.contains("a logout token from"), answer == 400, "{faults}");
    }
    // A task of its own writes the entry.
    tokio::task::yield_now().await;
    assert!(
        client
            .away(TOKEN)
            .fetch("/api/v1/audit")
            .await
            .text
            .contains("back-channel logout: the token has no 'exp' claim")
    );
}
