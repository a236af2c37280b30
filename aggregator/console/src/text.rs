//! Members and cells as text.

use serde_json::Value;

/// Text that may be absent.
pub(crate) trait Text {
    /// The text, or `""`.
    fn text(&self) -> &str;

    /// The text, or `fallback` if there is none or it is empty.
    fn or_text<'a>(&'a self, fallback: &'a str) -> &'a str {
        Some(self.text()).filter(|text| !text.is_empty()).unwrap_or(fallback)
    }
}

impl Text for str {
    fn text(&self) -> &str {
        self
    }
}

impl<T: AsRef<str>> Text for Option<T> {
    fn text(&self) -> &str {
        self.as_ref().map_or("", T::as_ref)
    }
}

/// A cell of a generic list or export as plain text, with arrays joined by commas.
pub(crate) fn plain(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::Bool(flag) => if *flag { "yes" } else { "no" }.to_owned(),
        Value::Number(number) => number.to_string(),
        Value::String(text) => text.clone(),
        Value::Array(items) => items.iter().map(plain).collect::<Vec<_>>().join(", "),
        Value::Object(members) => {
            let present = members.iter().filter(|(_, value)| !value.is_null());
            let pairs = present.map(|(name, value)| format!("{name}: {}", plain(value)));
            pairs.collect::<Vec<_>>().join("; ")
        }
    }
}
