//! Who may what: every route of the description is asked for as everybody, and the table that comes out is committed.

use std::path::Path;

use axum::body::Body;
use axum::http::Request;
use serde_json::json;
use wardmesh_domain::state::credentials::Role;

use super::fake::{Client, fake};

/// Whoever is not one of the roles: an administrator of one site, and one of another tenant.
const LIMITED: [(&str, &str); 2] = [("admin@site", "north"), ("admin@tenant", "")];

async fn everybody(client: &Client) -> Vec<(String, Client)> {
    let mut all = Vec::new();
    for role in Role::ALL {
        all.push((role.to_string(), client.granted(role.as_str(), &json!({})).await));
    }
    for (name, site) in LIMITED {
        let more =
            if site.is_empty() { json!({"tenant": "other"}) } else { json!({"sites": [site]}) };
        all.push((name.to_owned(), client.granted("admin", &more).await));
    }
    all
}

/// Security checklist C11: every cell equals the committed table, and a route that is not in it is denied.
#[tokio::test]
async fn each_role_may_what_the_table_says() {
    let (client, _) = Client::of(fake());
    let everybody = everybody(&client).await;
    let description = client.fetch("/openapi.json").await.json();
    let names = everybody.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join("  ");
    let mut lines = vec![format!("{:<54}{names}", "")];
    for (path, item) in description["paths"].as_object().unwrap() {
        for method in item.as_object().unwrap().keys() {
            let parts = path.split('/').map(|part| if part.starts_with('{') { "x" } else { part });
            let uri = parts.collect::<Vec<_>>().join("/");
            let mut line = format!("{:<54}", format!("{method} {path}"));
            for (name, client) in &everybody {
                let request = Request::builder().uri(&uri).method(method.to_uppercase().as_str());
                let answer = client.send(request.body(Body::empty()).unwrap()).await;
                assert_ne!(answer.status, 401, "{name} {method} {path}");
                if answer.status == 403 {
                    answer.is_problem(403, "forbidden");
                }
                let may = if answer.status == 403 { "-" } else { "may" };
                line.push_str(&format!("{may:<width$}", width = name.len() + 2));
            }
            assert!(
                line.contains("may"),
                "{method} {path}: nobody may, so it is missing in permits.rs"
            );
            lines.push(line.trim_end().to_owned());
        }
    }
    let now = format!("{}\n", lines.join("\n"));
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../golden/access.txt");
    if std::env::var_os("WARDMESH_WRITE_GOLDEN").is_some() {
        std::fs::write(&file, &now).unwrap();
    }
    let known = std::fs::read_to_string(&file).unwrap_or_default();
    assert!(
        known == now,
        "who may what has changed: review it, then run with WARDMESH_WRITE_GOLDEN=1"
    );
}
