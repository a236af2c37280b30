//! Who may what: every route of the description is asked for as everybody, and the table that comes out is committed.

use std::fmt::Debug;
use std::path::Path;

use axum::body::Body;
use axum::http::Request;
use serde_json::json;
use wardmesh_domain::state::resources::credentials::Role;

use super::fake::{Client, fake};
use crate::access::principal::Principal;
use crate::http::operation;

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

/// Security checklist C11: every cell equals the committed table.
#[tokio::test]
async fn each_role_may_what_the_table_says() {
    let (client, _) = Client::of(fake());
    let everybody = everybody(&client).await;
    let description = client.fetch("/openapi.json").await.json();
    let names = everybody.iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join("  ");
    let mut lines = vec![format!("{:<54}{names}  cost   time     export     credentials", "")];
    let rows = operation::all();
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
            assert!(line.contains("may"), "{method} {path}: nobody may, so its row is wrong");
            let name = format!("{} {path}", method.to_uppercase());
            let row = rows.iter().find(|row| row.name() == name).unwrap();
            for (column, width) in [
                (&row.cost as &dyn Debug, 7),
                (&row.time_limit, 9),
                (&row.export, 11),
                (&row.credentials, 0),
            ] {
                line.push_str(&format!("{:<width$}", format!("{column:?}")));
            }
            lines.push(line);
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

#[test]
fn only_reads_accept_a_password_that_a_browser_caches() {
    for row in
        operation::all().iter().filter(|row| row.credentials != operation::Credentials::Bearer)
    {
        assert_eq!(row.method, "GET", "{}", row.path);
    }
}

#[test]
fn each_declared_form_names_an_operation() {
    let names: Vec<_> = operation::all().iter().map(|row| row.name()).collect();
    let forms = wardmesh_console::operation_forms();
    assert!(!forms.is_empty());
    for form in forms {
        assert!(names.iter().any(|name| name == form.operation), "{form:?}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_scan_waits_for_memory_and_a_page_does_not() {
    let api = crate::Api::new(std::sync::Arc::new(fake()));
    let client = Client::on(crate::http::main_router(api.clone()));
    let _share = api.memory.claim(&Principal::admin("host"), u64::MAX).unwrap();
    for path in ["/api/v1/policies/pumps/learn", "/api/v1/patches"] {
        client.post(path, "{}").await.is_problem(503, "overloaded");
    }
    client.fetch("/api/v1/flows").await.is_problem(503, "overloaded");
    assert_eq!(client.fetch("/api/v1/sites").await.status, 200);
}
