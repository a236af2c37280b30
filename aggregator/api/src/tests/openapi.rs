//! The parts of the OpenAPI document that generated clients depend on.

use std::collections::BTreeMap;

use serde_json::Value;

use super::fake::client;

/// Every operation, by method and path.
fn operations() -> BTreeMap<String, Value> {
    let document: Value = serde_json::from_str(crate::http::openapi::DOCUMENT).unwrap();
    let mut all = BTreeMap::new();
    for (path, methods) in document["paths"].as_object().unwrap() {
        for (method, operation) in methods.as_object().unwrap() {
            all.insert(format!("{method} {path}"), operation.clone());
        }
    }
    all
}

/// The `enum` of a schema or of its items.
fn enum_of(schema: &Value) -> Option<Vec<&str>> {
    let values = ["/enum", "/items/enum"].into_iter().find_map(|at| schema.pointer(at))?;
    values.as_array()?.iter().map(Value::as_str).collect()
}

#[test]
fn operation_ids_are_unique() {
    let mut routes = BTreeMap::new();
    for (route, operation) in operations() {
        let id = operation["operationId"].as_str().unwrap().to_owned();
        assert_eq!(routes.insert(id, route.clone()), None, "{route} shares its id");
    }
}

#[tokio::test]
async fn a_parameter_has_an_enum_exactly_when_the_parser_has_one() {
    let (client, mut checked) = (client(), 0);
    for (route, operation) in operations() {
        let Some(path) = route.strip_prefix("get ").filter(|path| !path.contains('{')) else {
            continue;
        };
        for parameter in operation["parameters"]
            .as_array()
            .into_iter()
            .flatten()
            .filter(|one| one["in"] == "query")
        {
            let required = match path.rsplit('/').next() {
                Some("resolve") => "name=10.0.0.1&",
                Some("review" | "traffic" | "products") => "model=Pump&",
                Some("impact") => "of=10.0.0.1&",
                _ => "",
            };
            let url = format!("{path}?{required}{}=", parameter["name"].as_str().unwrap());
            let refusal = client.fetch(&format!("{url}nonsense")).await.text;
            let parsed = refusal
                .split_once("xpected one of ")
                .map(|(_, rest)| rest.split_once(".\"").unwrap().0.split(", ").collect::<Vec<_>>());
            assert_eq!(enum_of(&parameter["schema"]), parsed, "{url}");
            // The fake has no archive files, and its caller is no person.
            let status = match path {
                "/api/v1/cluster/archive" | "/api/v1/cluster/audit" => 204,
                "/api/v1/account" => 404,
                _ => 200,
            };
            for word in parsed.into_iter().flatten() {
                assert_eq!(
                    client.fetch(&format!("{url}{word}")).await.status,
                    status,
                    "{url}{word}"
                );
                checked += 1;
            }
        }
    }
    assert!(checked > 80, "only {checked} values are declared");
}

#[test]
fn every_operation_has_a_one_line_summary() {
    for (route, operation) in operations() {
        let summary = operation["summary"].as_str().unwrap();
        assert!(summary.len() <= 80 && !summary.contains('\n'), "{route}: {summary}");
    }
}
