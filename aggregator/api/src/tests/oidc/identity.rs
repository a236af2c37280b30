//! A provider's account is its issuer and subject, whatever its address.

use wardmesh_domain::documents::{PersonalCredential, ProviderAccount, Typed, all};
use wardmesh_domain::state::intents::Intent;
use wardmesh_domain::state::resources::documents::{Batch, Change};
use wardmesh_domain::state::testkit::tenant;

use super::*;
use crate::tests::accounts::Node;
use crate::tests::people::change;
use crate::tests::people::rights::{commit, forget, pump_policy};

const BOB: &str = "oidc:bob@example.org";

struct Hospital {
    provider: Shared,
    node: Node,
}

fn claims(subject: &str, address: &str) -> Value {
    json!({"sub": subject, "email": (!address.is_empty()).then(|| format!("{address}@example.org")), "groups": ["it"]})
}

impl Hospital {
    async fn new() -> Self {
        let provider = provider().await;
        let (mut browser, fake) = node(&provider);
        browser.peer = "192.0.2.7:40000".parse().ok();
        Self { provider, node: Node { admin: browser.away(TOKEN), browser, fake } }
    }

    async fn session(&self, claims: Value) -> String {
        let answer = sign_in(&self.node.browser, &self.provider, claims).await;
        if answer.status == 401 { String::new() } else { cookie_of(&answer) }
    }

    fn bearer(&self, subject: &str, address: &str) -> Client {
        self.node.browser.away(&token(&self.provider, &[claims(subject, address)]))
    }

    /// The ID in the browser and with an access token; null if both are refused.
    async fn id(&self, subject: &str, address: &str) -> Value {
        let session = self.session(claims(subject, address)).await;
        let id = get(&self.node.browser, "/api/v1/whoami", &session).await.json()["name"].clone();
        assert_eq!(self.bearer(subject, address).fetch("/api/v1/whoami").await.json()["name"], id);
        id
    }
}

#[tokio::test]
async fn an_id_outlasts_its_address_and_so_does_disabling() {
    let hospital = Hospital::new().await;
    let admin = &hospital.node.admin;
    for address in ["bob", "Bob", "", "robert"] {
        assert_eq!(hospital.id("b", address).await, BOB);
    }
    let okta = token(
        &hospital.provider,
        &[json!({"sub": "bob@example.org", "uid": "b", "cid": "c", "ver": 1})],
    );
    assert_eq!(whoami(admin, &okta).await.json()["name"], BOB);
    let namesake = hospital.id("n", "bob").await;
    let namesake = namesake.as_str().unwrap();
    assert!(namesake.starts_with("oidc:bob@example.org~"));

    assert!(change(admin, BOB, json!({"disabled": true})).await.text.contains("is disabled too"));
    for (subject, address) in
        [("b", "Bob"), ("b", "new"), ("b", ""), ("n", "bob"), ("x", "BOB"), ("x", "Robert")]
    {
        assert!(hospital.id(subject, address).await.is_null(), "{subject} {address}");
    }
    let local = json!({"name": "B", "address": "Robert@example.org", "role": "viewer"});
    admin.post("/api/v1/people", &local.to_string()).await.is_problem(409, "refused");
    change(admin, namesake, json!({"disabled": false})).await;
    assert_eq!(hospital.id("n", "bob").await, namesake);
}

#[tokio::test]
async fn an_okta_access_token_is_the_person_of_the_id_token() {
    let hospital = Hospital::new().await;
    let admin = &hospital.node.admin;
    assert_eq!(hospital.id("00u1", "bob").await, BOB);
    let okta = token(&hospital.provider, &[json!({"sub": "bob@example.org", "uid": "00u1"})]);
    assert_eq!(whoami(admin, &okta).await.json()["name"], BOB);

    assert_eq!(hospital.id("c", "carol").await, "oidc:carol@example.org");
    let directory = token(&hospital.provider, &[json!({"sub": "d", "uid": "c"})]);
    assert_eq!(whoami(admin, &directory).await.json()["name"], "oidc:d");

    change(admin, BOB, json!({"disabled": true})).await;
    assert_eq!(whoami(admin, &okta).await.status, 401);
}

#[tokio::test]
async fn a_namesake_without_an_address_is_disabled_too() {
    let hospital = Hospital::new().await;
    let admin = &hospital.node.admin;
    assert_eq!(hospital.id("b", "bob").await, BOB);
    let namesake = token(&hospital.provider, &[json!({"sub": "bob@example.org"})]);
    let name = whoami(admin, &namesake).await.json()["name"].to_string();
    assert!(name.contains("oidc:bob@example.org~"), "{name}");

    assert!(change(admin, BOB, json!({"disabled": true})).await.text.contains("is disabled too"));
    assert_eq!(whoami(admin, &namesake).await.status, 401);
}

#[tokio::test]
async fn a_released_person_is_bound_once_by_a_stored_subject_or_the_exact_name() {
    for (has_subject, how) in [(true, "by a stored subject"), (false, "by the exact name")] {
        let hospital = Hospital::new().await;
        hospital.id("b", "bob").await;
        forget::<ProviderAccount>(&hospital.node.fake).await;
        if !has_subject {
            forget::<PersonalCredential>(&hospital.node.fake).await;
            assert_ne!(hospital.id("other", "Bob").await, BOB);
            assert_eq!(hospital.id("b", "bob").await, BOB);
        }
        assert_ne!(hospital.id("impostor", "bob").await, BOB);
        assert_eq!(hospital.id("b", "robert").await, BOB);
        assert_eq!(hospital.node.admin.fetch("/api/v1/audit").await.text.matches(how).count(), 1);
    }
}

#[tokio::test]
async fn a_sign_in_without_roles_ends_the_earlier_credentials() {
    let hospital = Hospital::new().await;
    let browser = &hospital.node.browser;
    let session = hospital.session(claims("b", "bob")).await;
    let headers = [("cookie", session.as_str()), ("x-csrf-token", &csrf(&session))];
    let personal = post(browser, "/api/v1/account/tokens", &headers, "{}").await.json();
    let script =
        post(browser, "/api/v1/credentials", &headers, r#"{"name": "s", "role": "admin"}"#)
            .await
            .json();
    let without = json!({"sub": "b", "email": "bob@example.org", "groups": ["canteen"]});
    assert_eq!(sign_in(browser, &hospital.provider, without).await.status, 403);
    assert_eq!(status(browser, &session).await, 401);
    for made in [personal, script] {
        assert_eq!(whoami(browser, made["token"].as_str().unwrap()).await.status, 401);
    }
}

#[tokio::test]
async fn one_subject_or_address_is_one_approver_and_only_an_administrator_joins_accounts() {
    let hospital = Hospital::new().await;
    let node = &hospital.node;
    let local = node.person(json!({"address": "bob@example.org"})).await;
    assert_eq!(hospital.id("b", "bob").await, BOB, "an address joins nothing");
    let approve = pump_policy(&node.fake, "pumps").await;
    for address in ["bob", "robert", ""] {
        let policy = hospital.bearer("b", address).post(&approve, "{}").await.json();
        assert_eq!(policy["sites"][0]["status"], "needs-second-approval", "{policy}");
    }
    node.send(&local, &approve, &json!({})).await.is_problem(409, "refused");

    let earlier = hospital.session(claims("b", "bob")).await;
    let join = "/api/v1/people/bob@example.org/join";
    let account = json!({"account": BOB});
    assert_eq!(node.send(&local, join, &account).await.status, 403);
    assert_eq!(node.admin.post(join, &account.to_string()).await.status, 200);
    assert_eq!(hospital.id("b", "robert").await, "bob@example.org");
    assert_eq!(
        hospital.bearer("b", "").fetch("/api/v1/whoami").await.json()["roles"],
        json!(["clinical-engineer"])
    );
    assert_eq!(status(&node.browser, &earlier).await, 401);
    change(&node.admin, BOB, json!({"disabled": true})).await.is_problem(409, "refused");
    let joined = hospital.session(claims("b", "robert")).await;
    change(&node.admin, BOB, json!({"disabled": false})).await;
    assert_eq!(status(&node.browser, &joined).await, 401);
    assert_eq!(hospital.id("b", "robert").await, BOB, "enabling undoes the join");
    node.admin.post(join, &account.to_string()).await;
    change(&node.admin, "bob@example.org", json!({"disabled": true})).await;
    assert!(hospital.id("b", "robert").await.is_null());
}

#[tokio::test]
async fn an_account_with_only_access_tokens_is_listed_and_finds_its_released_person() {
    for is_disabled in [false, true] {
        let hospital = Hospital::new().await;
        let admin = &hospital.node.admin;
        hospital.id("b", "bob").await;
        change(admin, BOB, json!({"disabled": is_disabled})).await;
        forget::<ProviderAccount>(&hospital.node.fake).await;
        forget::<PersonalCredential>(&hospital.node.fake).await;
        hospital.bearer("b", "").fetch("/api/v1/whoami").await;
        assert_eq!(admin.fetch("/api/v1/people/oidc:b").await.json()["roles"], json!(["admin"]));
        for address in ["bob", ""] {
            assert_eq!(hospital.id("b", address).await, json!((!is_disabled).then_some(BOB)));
        }
    }
}

#[tokio::test]
async fn two_released_names_of_one_subject_become_one_approver() {
    let hospital = Hospital::new().await;
    let fake = &hospital.node.fake;
    let mut policies = Vec::new();
    for (subject, address) in [("b", "bob"), ("r", "robert")] {
        hospital.id(subject, address).await;
        let path = pump_policy(fake, address).await;
        hospital.bearer(subject, address).post(&path, "{}").await;
        policies.push(path);
    }
    let with_one_subject = |mut one: Typed<'_, PersonalCredential>| {
        one.value.subject = "b".into();
        Change::put(&one.row.key, Vec::new(), &one.value)
    };
    let changes = all(&fake.state.lock(), &tenant()).flatten().map(with_one_subject).collect();
    commit(fake, Intent::WriteDocuments(Batch::new(None, changes))).await;
    forget::<ProviderAccount>(fake).await;
    let mut statuses = Vec::new();
    for path in policies {
        let answer = hospital.bearer("b", "third").post(&path, "{}").await;
        assert_ne!(answer.json()["sites"][0]["status"], "approved");
        statuses.push(answer.status);
    }
    statuses.sort_unstable();
    assert_eq!(statuses, [200, 409]);
}
