//! Site contacts, and the cards that show them.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};

use super::fake::{Answer, Client, client};

const NORTH: &str = "/api/v1/sites/north/contacts";

async fn put(client: &Client, contacts: Value) -> Answer {
    let request = Request::put(NORTH).header("content-type", "application/json");
    client.send(request.body(Body::from(json!({"contacts": contacts}).to_string())).unwrap()).await
}

fn desk() -> Value {
    json!({"role": "security", "name": "Security desk", "phone": "x4100", "email": null})
}

#[tokio::test]
async fn invalid_contacts_are_refused_and_the_list_stays() {
    let client = client();
    assert_eq!(put(&client, json!([desk()])).await.status, 200);
    let long = "x".repeat(121);
    for (member, value) in [
        ("role", "porter"),
        ("name", " "),
        ("name", "a\nb"),
        ("name", &long),
        ("phone", ""),
        ("email", "desk"),
    ] {
        let mut contact = desk();
        contact[member] = value.into();
        let answer = put(&client, json!([desk(), contact])).await;
        assert!(answer.text.contains(&format!("/contacts/1/{member}")), "{}", answer.text);
    }
    assert!(put(&client, vec![desk(); 26].into()).await.text.contains("at most 25"));
    assert_eq!(client.fetch(NORTH).await.json()["contacts"], json!([desk()]));
}

#[tokio::test]
async fn cards_show_only_the_contacts_of_the_callers_sites() {
    let (admin, cards) = (client(), "/api/v1/guides/host-scan/cards");
    put(&admin, json!([desk()])).await;
    let north = admin.granted("viewer", &json!({"sites": ["north"]})).await;
    let own = north.fetch(&format!("{cards}?audience=clinical")).await.json();
    assert_eq!(
        (&own["contacts"], &own["cards"][0]["audience"]),
        (&json!([desk()]), &json!("clinical"))
    );
    for scope in [json!({"sites": ["south"]}), json!({"tenant": "other"})] {
        let other = admin.granted("admin", &scope).await;
        other.fetch(NORTH).await.is_problem(404, "not-found");
        other.fetch(&format!("{cards}?site=north")).await.is_problem(404, "not-found");
        put(&other, json!([])).await.is_problem(404, "not-found");
    }
}
