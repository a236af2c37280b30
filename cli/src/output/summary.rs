//! One object for a person to read. JSON and CSV have every member under its API name.

use std::io::{self, Write};

use serde_json::Value;
use wardmesh_common::text::visible;
use wardmesh_common::wording::label;

use super::{Format, text, thing, wrapped};

/// API members whose names mislead.
const RENAMED: [(&str, &str); 6] = [
    ("beside", "skipped_files"),
    ("met", "hits"),
    ("whole", "valid"),
    ("units", "devices"),
    ("flaws", "vulnerabilities"),
    ("manufacturers", "device_vendors"),
];

/// Writes labelled texts, wrapped at the terminal's width, and omits the empty ones.
pub(crate) fn lines(lines: &[(impl AsRef<str>, String)], out: &mut dyn Write) -> io::Result<()> {
    let shown = || lines.iter().filter(|(_, text)| !text.is_empty());
    let width = shown().map(|(name, _)| name.as_ref().len() + 2).max().unwrap_or_default();
    let mut previous = "";
    shown().try_for_each(|(name, text)| {
        let is_repeated = std::mem::replace(&mut previous, name.as_ref()) == name.as_ref();
        let name = if is_repeated { "" } else { name.as_ref() };
        wrapped(&format!("{:width$}", visible(name)), text, out)
    })
}

/// A line for each member with a value, and for each object in a list.
pub(super) fn members(members: &serde_json::Map<String, Value>) -> Vec<(String, String)> {
    let each = members.iter().flat_map(|(name, value)| {
        let name = label(RENAMED.iter().find(|(old, _)| old == name).map_or(name, |(_, new)| new));
        let values = match value {
            Value::Array(values) if values.iter().any(Value::is_object) => &values[..],
            value => std::slice::from_ref(value),
        };
        values.iter().map(move |value| {
            (name.clone(), value["summary"].as_str().map_or_else(|| text(value), str::to_owned))
        })
    });
    each.collect()
}

/// Confirms a change: with `line` in place of a table, and otherwise with the API's answer.
pub(crate) fn changed(
    answer: &Value,
    line: &str,
    format: Format,
    out: &mut dyn Write,
) -> io::Result<()> {
    if format == Format::Table {
        writeln!(out, "{}", visible(line))
    } else {
        thing(answer, format, out)
    }
}

/// The items of an array, if it is one.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Joins the texts at some pointers, without the empty ones.
pub(crate) fn joined(value: &Value, pointers: &[&str], separator: &str) -> String {
    let texts = pointers.iter().map(|pointer| super::at(value, pointer));
    texts.filter(|text| !text.is_empty()).collect::<Vec<_>>().join(separator)
}
