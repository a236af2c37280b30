//! Sign-in by token, the life of a session, and CSRF protection.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use axum::http::Request;
use serde_json::json;
use tower::ServiceExt;
use wardmesh_domain::state::command::{Action, Command};
use wardmesh_domain::state::intents::{Decision, Intent};
use wardmesh_domain::state::testkit::tenant;
use wardmesh_inventory::profiling::Profiler;
use wardmesh_inventory::testkit::{fleet_at, fleet_of_version};

use super::fake::{Answer, Client, Fake, TOKEN, client, fake};
use crate::access::{SignInSettings, hash};
use crate::http::session::csrf_token;

const SIGN_IN: &str = "/console/sign-in";
const SITE: &str = r#"{"site":"west","title":"West"}"#;

pub(super) async fn post(
    client: &Client,
    path: &str,
    headers: &[(&str, &str)],
    body: &str,
) -> Answer {
    let kind = if body.starts_with('{') {
        "application/json"
    } else {
        "application/x-www-form-urlencoded"
    };
    let request = Request::post(path).header("host", "localhost").header("content-type", kind);
    let request =
        headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
    client.send(request.body(Body::from(body.to_owned())).unwrap()).await
}

pub(super) async fn get(client: &Client, path: &str, cookie: &str) -> Answer {
    client
        .send(Request::get(path).header("cookie", cookie.as_bytes()).body(Body::empty()).unwrap())
        .await
}

/// The first cookie of a redirect, as a browser sends it back.
#[track_caller]
pub(super) fn cookie_of(answer: &Answer) -> String {
    assert_eq!(answer.status, 303, "{}", answer.text);
    answer.header("set-cookie").split(';').next().unwrap().to_owned()
}

async fn sign_in(client: &Client, token: &str) -> String {
    cookie_of(&post(client, SIGN_IN, &[], &format!("token={token}")).await)
}

pub(super) async fn status(client: &Client, cookie: &str) -> u16 {
    get(client, "/api/v1/whoami", cookie).await.status
}

async fn delete(client: &Client, path: &str) -> u16 {
    client.send(Request::delete(path).body(Body::empty()).unwrap()).await.status
}

pub(super) fn csrf(cookie: &str) -> String {
    csrf_token(cookie.split_once('=').unwrap().1)
}

/// Signs in with a new one-hour token for one site; returns the cookie and the token's path.
async fn north_viewer(client: &Client) -> (String, String) {
    let body = json!({"name": "jo", "role": "viewer", "sites": ["north"], "ttl": "1h"});
    let created = client.post("/api/v1/credentials", &body.to_string()).await.json();
    let path = format!("/api/v1/credentials/{}", created["id"].as_str().unwrap());
    (sign_in(client, created["token"].as_str().unwrap()).await, path)
}

pub(super) fn advance(fake: &Fake, span: Duration) {
    let (by, reason) = Default::default();
    let action = Action::Decide(Decision { tenant: tenant(), by, reason, intent: Intent::Use(0) });
    let mut state = fake.state.lock();
    let command = Command::new(state.times().log.plus(span), action);
    Profiler::following(&state).apply(&mut state, &command);
}

/// A node that starts from another one's snapshot.
pub(super) fn replica(of: &Fake) -> Fake {
    let mut fleet = fleet_at(&[]);
    std::mem::swap(&mut fleet.state, &mut of.state.lock());
    fleet.restart();
    Fake { state: fleet.state.into(), ..fake() }
}

#[tokio::test]
async fn untrusted_loopback_must_sign_in() {
    let sign_in =
        SignInSettings { trust_loopback: Some(false), is_https: true, ..SignInSettings::default() };
    let (client, _) = Client::of(Fake { sign_in, ..fake() });
    client.fetch("/api/v1/whoami").await.is_problem(401, "unauthorized");
    assert_eq!(client.fetch("/").await.header("location"), "/console");
    let answer = client.fetch("/console/devices?q=a").await;
    assert_eq!(answer.header("location"), "/console/sign-in?next=%2Fconsole%2Fdevices%3Fq%3Da");
    let page = client.fetch(answer.header("location")).await;
    let policy = page.header("content-security-policy");
    assert!(policy.starts_with("default-src 'none'") && !policy.contains("unsafe"), "{policy}");

    let wrong = post(&client, SIGN_IN, &[], "token=wrong").await;
    assert_eq!((wrong.status, wrong.header("set-cookie")), (401, ""));
    let answer = post(&client, SIGN_IN, &[], &format!("token=+{TOKEN}%0A")).await;
    let line = answer.header("set-cookie");
    assert!(
        line.starts_with("__Host-") && line.ends_with("; HttpOnly; SameSite=Lax; Secure; Path=/"),
        "{line}"
    );
    let cookies = format!("other=é; {}", cookie_of(&answer));
    assert!(get(&client, "/console", &cookies).await.text.contains("Sign out"));
}

#[tokio::test]
async fn sign_in_returns_only_to_the_console() {
    let client = client();
    for (next, expected) in [
        ("/console/devices?q=..", "/console/devices?q=.."),
        ("https://other.example/console/", "/console"),
        ("//other.example", "/console"),
        ("/console/../api/v1/sites", "/console"),
        ("/console/%252E%252e\\api", "/console"),
        ("/console/a%0D%0Ab", "/console"),
        ("/console/sign-out", "/console"),
    ] {
        let answer = post(&client, SIGN_IN, &[], &format!("token={TOKEN}&next={next}")).await;
        assert_eq!(answer.header("location"), expected, "{next}");
    }
}

#[tokio::test]
async fn a_session_is_valid_on_other_nodes_until_the_admin_token_changes() {
    let (client, first) = Client::of(fake());
    let cookie = sign_in(&client, TOKEN).await;
    let (client, second) = Client::of(Fake { leaderless: true, ..replica(&first) });
    assert_eq!(status(&client, &cookie).await, 200);
    let (behind, _) = Client::of(Fake { leaderless: true, ..fake() });
    let answer = get(&behind, "/console", &cookie).await;
    assert_eq!(
        (answer.status, answer.header("set-cookie")),
        (503, ""),
        "a lagging node signs nobody out"
    );
    let (rotated, _) = Client::of(Fake { founder: Some(hash("new")), ..replica(&second) });
    assert_eq!(status(&rotated, &cookie).await, 401);
}

#[tokio::test]
async fn a_session_expires_with_its_token_or_its_lifetime() {
    let (client, fake) = Client::of(fake());
    let (admin, (viewer, _)) = (sign_in(&client, TOKEN).await, north_viewer(&client).await);
    for (hours, expected) in [(0, [200, 200]), (11, [200, 401]), (2, [401, 401])] {
        advance(&fake, Duration::from_hours(hours));
        assert_eq!([status(&client, &admin).await, status(&client, &viewer).await], expected);
    }
    let answer = get(&client, "/console", &admin).await;
    assert!(answer.header("location").ends_with("reason=ended"));
    assert_eq!(cookie_of(&answer), "wardmesh_session=");
}

#[tokio::test]
async fn sign_out_and_revocation_end_a_session_and_its_streams() {
    for way in ["sign-out", "token", "session"] {
        let (client, fake) = Client::of(fake());
        let (cookie, token) = north_viewer(&client).await;
        let request = Request::get("/api/v1/stream").header("cookie", &cookie).body(Body::empty());
        let stream = crate::http::router(fake).oneshot(request.unwrap()).await.unwrap();
        assert_eq!(stream.status(), 200);
        let listed = client.fetch("/api/v1/sessions").await.json();
        let session = format!("/api/v1/sessions/{}", listed["data"][0]["id"].as_str().unwrap());
        let form = format!("csrf={}", csrf(&cookie));
        match way {
            "token" => assert_eq!(delete(&client, &token).await, 204),
            "session" => assert_eq!(delete(&client, &session).await, 204),
            _ => assert_eq!(
                post(&client, "/console/sign-out", &[("cookie", &cookie)], &form).await.status,
                303
            ),
        }
        assert_eq!(status(&client, &cookie).await, 401, "{way}");
        assert_eq!(client.fetch("/api/v1/sessions").await.json()["data"], json!([]), "{way}");
        let sent = to_bytes(stream.into_body(), 4096).await.unwrap();
        assert_eq!(
            String::from_utf8_lossy(&sent).matches("id: ").count(),
            1,
            "{way}: only the opening"
        );
    }
}

#[tokio::test]
async fn a_change_needs_the_sessions_csrf_token_and_origin() {
    let client = client();
    let (cookie, other) = (sign_in(&client, TOKEN).await, sign_in(&client, TOKEN).await);
    let (own, other) = (csrf(&cookie), csrf(&other));
    let (session, token) = (("cookie", cookie.as_str()), ("x-csrf-token", own.as_str()));
    for headers in [&[session][..], &[session, ("x-csrf-token", &other)]] {
        post(&client, "/api/v1/sites", headers, SITE).await.is_problem(403, "forbidden");
    }
    assert_eq!(
        post(&client, "/console/sign-out", &[session], &format!("csrf={other}")).await.status,
        403
    );
    let form = format!("token={TOKEN}&csrf={own}");
    for foreign in
        [("origin", "http://other.example"), ("origin", "null"), ("sec-fetch-site", "same-site")]
    {
        for (path, body) in [
            ("/api/v1/sites", SITE),
            (SIGN_IN, &form),
            ("/console/sign-out", &form),
            ("/console/devices/import", &form),
        ] {
            assert_eq!(
                post(&client, path, &[session, token, foreign], body).await.status,
                403,
                "{path} {foreign:?}"
            );
        }
    }
    assert_eq!(
        post(&client, "/api/v1/sites", &[session, token, ("origin", "http://localhost")], SITE)
            .await
            .status,
        201
    );
}

#[tokio::test]
async fn a_session_has_the_role_and_sites_of_its_token() {
    let client = client();
    let (cookie, _) = north_viewer(&client).await;
    for path in ["/console", "/console/devices", "/api/v1/sites"] {
        let text = get(&client, path, &cookie).await.text;
        assert!(text.contains("north") && !text.contains("south"), "{path}: {text}");
    }
    get(&client, "/api/v1/sessions", &cookie).await.is_problem(403, "forbidden");
    let entry = &client.fetch("/api/v1/audit?what=sign-in").await.json()["data"][0];
    assert_eq!(entry["by"], "jo");
    let south = client.granted("admin", &json!({"sites": ["south"]})).await;
    assert_eq!(south.fetch("/api/v1/sessions").await.json()["data"], json!([]));
    assert_eq!(
        delete(&south, &format!("/api/v1/sessions/{}", entry["about"].as_str().unwrap())).await,
        404
    );
}

#[tokio::test]
async fn sign_in_explains_that_the_cluster_needs_an_upgrade() {
    let state = fleet_of_version(1, &["north"]).state.into();
    let (client, _) = Client::of(Fake { state, founder: Some(hash(TOKEN)), ..fake() });
    assert!(client.fetch(SIGN_IN).await.text.contains("wardmesh cluster upgrade"));
    assert_eq!(post(&client, SIGN_IN, &[], &format!("token={TOKEN}")).await.status, 409);
    client.away(TOKEN).post("/api/v1/cluster/upgrade", "{}").await;
    assert_eq!(status(&client, &sign_in(&client, TOKEN).await).await, 200);
}

/// A form whose body never arrives.
fn unfinished(path: &str) -> Request<Body> {
    let body = Body::from_stream(futures::stream::pending::<Result<Vec<u8>, std::io::Error>>());
    let request = Request::post(path).header("host", "localhost");
    request.header("content-type", "multipart/form-data; boundary=x").body(body).unwrap()
}

#[tokio::test]
async fn a_viewers_upload_is_refused_before_its_body_is_read() {
    let client = client();
    let (cookie, _) = north_viewer(&client).await;
    for path in [
        "/console/devices/import",
        "/console/admin/feeds/advisories",
        "/console/admin/feeds/sboms",
        "/console/hunts",
        "/console/segmentation/import",
        "/api/v1/devices/import",
    ] {
        let mut request = unfinished(path);
        request.headers_mut().insert("cookie", cookie.parse().unwrap());
        assert_eq!(client.send(request).await.status, 403, "{path}");
    }
    let fields = format!("csrf={}{}", csrf(&cookie), "&a=".repeat(5_000));
    assert_eq!(
        post(&client, "/console/devices/labels", &[("cookie", &cookie)], &fields).await.status,
        413
    );
}

#[tokio::test(start_paused = true)]
async fn unfinished_forms_of_one_host_leave_room_for_another() {
    let client = client();
    let stranger = client.away("");
    let held = futures::future::join_all((0..128).map(|_| stranger.send(unfinished(SIGN_IN))));
    let (held, cookie) = tokio::join!(held, async {
        tokio::time::sleep(Duration::from_secs(1)).await;
        sign_in(&client, TOKEN).await
    });
    assert_eq!(status(&client, &cookie).await, 200);
    assert!(
        held.iter().all(|answer| matches!(answer.status, 400 | 503))
            && held.iter().any(|answer| answer.status == 503)
    );
}
