//! Tokens that count, and every way to make one that must not.

#![allow(clippy::unwrap_used)]

use jsonwebtoken::{EncodingKey, Header, encode};
use serde_json::json;

use super::testing::{AUDIENCE, ISSUER, Issuer};
use super::*;

const NOW: u64 = 1_800_000_000;

fn now() -> Timestamp {
    Timestamp::from_parts(NOW, 0)
}

fn claims() -> Value {
    json!({"iss": ISSUER, "aud": AUDIENCE, "exp": NOW + 300, "email": "jo@example.org",
        "realm": {"roles": ["staff", "analyst", "viewer"]}, "sites": ["north"]})
}

fn with(name: &str, value: Value) -> Value {
    let mut claims = claims();
    claims[name] = value;
    claims
}

#[tokio::test]
async fn a_token_says_who_has_it() {
    let folder = tempfile::tempdir().unwrap();
    let issuer = Issuer::new("one");
    let oidc = Oidc::load(Issuer::publish(folder.path(), &[&issuer])).unwrap();
    let bearer = oidc.check(issuer.sign(&claims()).as_bytes(), now()).await.unwrap();
    assert_eq!(
        (bearer.name.as_str(), bearer.roles),
        ("oidc:jo@example.org", vec![Role::Viewer, Role::Analyst])
    );
    assert_eq!(bearer.sites, Some(vec!["north".parse().unwrap()]));
    for (sites, seen) in [(json!("*"), None), (json!([]), Some(vec![])), (json!(7), Some(vec![]))] {
        let token = issuer.sign(&with("sites", sites));
        assert_eq!(oidc.check(token.as_bytes(), now()).await.unwrap().sites, seen);
    }
}

/// Security checklist C12.
#[tokio::test]
async fn what_was_not_issued_for_us_and_now_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let (issuer, other) = (Issuer::new("one"), Issuer::new("other"));
    let oidc = Oidc::load(Issuer::publish(folder.path(), &[&issuer])).unwrap();
    let good = issuer.sign(&claims());
    let parts: Vec<_> = good.split('.').collect();
    // {"alg":"none"}
    let unsigned = format!("eyJhbGciOiJub25lIn0.{}.", parts[1]);
    // The public key taken as a secret.
    let public = serde_json::to_vec(&issuer.public()).unwrap();
    let header = Header { kid: Some("one".to_owned()), ..Header::new(Algorithm::HS256) };
    let confused = encode(&header, &claims(), &EncodingKey::from_secret(&public).unwrap()).unwrap();
    let forged = Issuer { id: "one".to_owned(), key: other.key.clone() };
    let mut without_end = claims();
    without_end.as_object_mut().unwrap().remove("exp");
    let cases = [
        ("no algorithm", unsigned),
        ("no signature", format!("{}.{}.", parts[0], parts[1])),
        ("a public key as a secret", confused),
        ("another key", forged.sign(&claims())),
        ("an unknown key", other.sign(&claims())),
        (
            "a path as a key",
            Issuer { id: "../../one".to_owned(), key: issuer.key.clone() }.sign(&claims()),
        ),
        ("another audience", issuer.sign(&with("aud", json!("billing")))),
        ("no audience", issuer.sign(&with("aud", json!(null)))),
        ("another issuer", issuer.sign(&with("iss", json!("https://evil.example")))),
        ("its end", issuer.sign(&with("exp", json!(NOW - 61)))),
        ("no end", issuer.sign(&without_end)),
        ("its beginning", issuer.sign(&with("nbf", json!(NOW + 120)))),
        ("its size", issuer.sign(&with("email", json!("x".repeat(33_000))))),
        ("no name", issuer.sign(&with("email", json!(null)))),
        ("no token", "a.b.c".to_owned()),
        ("nothing", String::new()),
    ];
    assert!(oidc.check(good.as_bytes(), now()).await.is_ok());
    for (what, token) in cases {
        assert!(oidc.check(token.as_bytes(), now()).await.is_err(), "{what}");
    }
    // The keys were changed.
    Issuer::publish(folder.path(), &[&other]);
    assert!(oidc.check(good.as_bytes(), now()).await.is_err());
    assert!(oidc.check(other.sign(&claims()).as_bytes(), now()).await.is_ok());
}
