//! Accessors for API answers that treat a missing or null member as empty.

use std::collections::HashSet;
use std::fs::File;
use std::io::Write;
use std::panic::Location;
use std::sync::{LazyLock, Mutex};

use serde_json::Value;

pub(crate) trait Json {
    /// The string, or `""`.
    fn text(&self) -> &str;
    /// The string, or `fallback` if it is empty.
    fn or<'a>(&'a self, fallback: &'a str) -> &'a str;
    /// The unsigned number, or 0.
    fn number(&self) -> u64;
    /// Whether the value is `true`.
    fn flag(&self) -> bool;
    /// The items of an array, or of a list answer's `data`.
    fn items(&self) -> &[Value];
    /// The members of an object.
    fn members(&self) -> impl Iterator<Item = (&String, &Value)>;
    /// Any value as plain text, with arrays joined by commas.
    fn plain(&self) -> String;
}

/// In a debug build, appends each place in the source that reads a value to the file that `WARDMESH_CONSOLE_READS` names,
/// with whether the member existed. The browser test fails on a place that never finds its member.
#[track_caller]
fn record_read(value: &Value) {
    type Log = Mutex<(File, HashSet<String>)>;
    static FILE: LazyLock<Option<Log>> = LazyLock::new(|| {
        let file = File::options().append(true).open(std::env::var_os("WARDMESH_CONSOLE_READS")?);
        Some(Mutex::new((file.ok()?, HashSet::new())))
    });
    if cfg!(debug_assertions)
        && let Some(Ok(mut held)) = FILE.as_ref().map(Mutex::lock)
    {
        // Indexing returns one shared null for every member that does not exist.
        let line = format!("{} {}\n", Location::caller(), !std::ptr::eq(value, &Value::Null[""]));
        if held.1.insert(line.clone()) {
            _ = held.0.write_all(line.as_bytes());
        }
    }
}

impl Json for Value {
    #[track_caller]
    fn text(&self) -> &str {
        record_read(self);
        self.as_str().unwrap_or_default()
    }

    #[track_caller]
    fn or<'a>(&'a self, fallback: &'a str) -> &'a str {
        record_read(self);
        self.as_str().filter(|text| !text.is_empty()).unwrap_or(fallback)
    }

    #[track_caller]
    fn number(&self) -> u64 {
        record_read(self);
        self.as_u64().unwrap_or_default()
    }

    #[track_caller]
    fn flag(&self) -> bool {
        record_read(self);
        self.as_bool().unwrap_or_default()
    }

    #[track_caller]
    fn items(&self) -> &[Value] {
        record_read(self);
        self.as_array().or_else(|| self["data"].as_array()).map_or(&[], Vec::as_slice)
    }

    #[track_caller]
    fn members(&self) -> impl Iterator<Item = (&String, &Value)> {
        record_read(self);
        self.as_object().into_iter().flatten()
    }

    #[track_caller]
    fn plain(&self) -> String {
        record_read(self);
        match self {
            Self::Null => String::new(),
            Self::Bool(flag) => if *flag { "yes" } else { "no" }.to_owned(),
            Self::Number(number) => number.to_string(),
            Self::String(text) => text.clone(),
            Self::Array(items) => items.iter().map(Self::plain).collect::<Vec<_>>().join(", "),
            Self::Object(members) => {
                let present = members.iter().filter(|(_, value)| !value.is_null());
                let pairs = present.map(|(name, value)| format!("{name}: {}", value.plain()));
                pairs.collect::<Vec<_>>().join("; ")
            }
        }
    }
}
