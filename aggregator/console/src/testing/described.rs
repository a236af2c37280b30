//! Completes a test's partial answers from `openapi.json`, so that a test names only the members that matter to it.

use std::sync::LazyLock;

use serde::de::DeserializeOwned;

use crate::prelude::*;

/// Every time that a test leaves out.
const NOW: &str = "2026-03-02T12:00:00.000Z";

static DESCRIPTION: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_str(include_str!("../../../openapi.json")).unwrap());

/// A value of the schema `name`.
pub(crate) fn completed<T: DeserializeOwned>(name: &str, mut partial: Value) -> T {
    complete(&DESCRIPTION["components"]["schemas"][name], &mut partial);
    serde_json::from_value(partial).unwrap()
}

/// Each operation, as `/whoami` names it.
pub(super) fn operations() -> Vec<String> {
    let named = |(path, methods): (&'static String, &'static Value)| {
        members(methods).map(move |(method, _)| format!("{} {path}", method.to_uppercase()))
    };
    members(&DESCRIPTION["paths"]).flat_map(named).collect()
}

/// Adds the required members that the successful answer to a request lacks.
pub(super) fn complete_answer(method: &str, path: &str, answer: &mut Value) {
    let fits = |route: &str| {
        route.split('/').count() == path.split('/').count()
            && route
                .split('/')
                .zip(path.split('/'))
                .all(|(own, part)| own == part || own.starts_with('{'))
    };
    let method = method.to_lowercase();
    let operation = members(&DESCRIPTION["paths"])
        .filter(|(route, methods)| fits(route) && methods.get(&method).is_some())
        .min_by_key(|(route, _)| route.matches('{').count());
    let Some((_, methods)) = operation else { return };
    let mut responses = members(&methods[&method]["responses"]);
    if let Some((_, success)) = responses.find(|(status, _)| status.starts_with('2')) {
        complete(&success["content"]["application/json"]["schema"], answer);
    }
}

fn members(object: &Value) -> impl Iterator<Item = (&String, &Value)> {
    object.as_object().into_iter().flatten()
}

fn items(array: &Value) -> &[Value] {
    array.as_array().map_or(&[], Vec::as_slice)
}

fn resolved(schema: &Value) -> &Value {
    let target = schema["$ref"].as_str().and_then(|to| DESCRIPTION.pointer(&to[1..]));
    target.unwrap_or(schema)
}

fn complete(schema: &Value, value: &mut Value) {
    let schema = resolved(schema);
    let alternative = items(&schema["oneOf"]).iter().find(|one| one["type"] != "null");
    for part in items(&schema["allOf"]).iter().chain(alternative) {
        complete(part, value);
    }
    match value {
        Value::Array(all) => all.iter_mut().for_each(|one| complete(&schema["items"], one)),
        Value::Object(object) => {
            for name in items(&schema["required"]).iter().filter_map(Value::as_str) {
                object.entry(name).or_insert_with(|| blank(&schema["properties"][name]));
            }
            for (name, member) in object {
                complete(
                    schema["properties"].get(name).unwrap_or(&schema["additionalProperties"]),
                    member,
                );
            }
        }
        _ => {}
    }
}

/// An empty value, or the example where the text must be an ID or a word of a set.
fn blank(schema: &Value) -> Value {
    let schema = resolved(schema);
    if let [only] = items(&schema["oneOf"]) {
        return blank(only);
    }
    match schema["type"].as_str() {
        Some("string") if schema["format"] == "date-time" => json!(NOW),
        Some("string") => {
            schema.get("example").or(schema["enum"].get(0)).cloned().unwrap_or(json!(""))
        }
        Some("integer" | "number") => json!(0),
        Some("boolean") => json!(false),
        Some("array") => json!([]),
        Some("object") => json!({}),
        _ if schema["allOf"].is_array() => json!({}),
        _ => Value::Null,
    }
}
