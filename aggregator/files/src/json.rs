//! JSON, with limits that keep a parsed `serde_json::Value` below 1 GiB.

use std::borrow::Cow;

use serde::de::DeserializeOwned;

use crate::{FileError, line_at, text};

/// The deepest nesting that `serde_json` parses.
const DEPTH_MAX: usize = 127;

/// A parsed value takes up to 150 bytes.
const VALUES_MAX: usize = 2_000_000;

/// A parsed object or array takes up to 500 bytes.
const CONTAINERS_MAX: usize = 600_000;

/// Characters of a parser's message, which may quote a value of any length.
const MESSAGE_LENGTH_MAX: usize = 200;

/// Decodes, checks and parses a JSON file.
///
/// # Errors
/// As for [`json_text`], or the file is not a valid `T`.
pub fn json<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, FileError> {
    serde_json::from_str(&json_text(bytes)?).map_err(|cause| {
        let place = format!(" at line {} column {}", cause.line(), cause.column());
        let message = cause.to_string();
        let message = message.trim_end_matches(&place);
        FileError::invalid(format!("invalid JSON{place}: {message:.MESSAGE_LENGTH_MAX$}"))
    })
}

/// Decodes a JSON file and checks its limits, without parsing it.
///
/// # Errors
/// As for [`text`], or the file is nested too deeply or has too many values.
pub fn json_text(bytes: &[u8]) -> Result<Cow<'_, str>, FileError> {
    let text = text(bytes)?;
    let (mut depth, mut values, mut containers, mut in_string) = (0_usize, 0, 0, false);
    let mut rest = text.bytes().enumerate();
    while let Some((at, byte)) = rest.next() {
        match (in_string, byte) {
            (true, b'\\') => _ = rest.next(),
            (_, b'"') => in_string = !in_string,
            (false, b'{' | b'[') => (depth, containers) = (depth + 1, containers + 1),
            (false, b'}' | b']') => depth = depth.saturating_sub(1),
            (false, b',') => values += 1,
            _ => continue,
        }
        let (limit, unit) = if depth > DEPTH_MAX {
            (DEPTH_MAX, "levels of nesting")
        } else if containers > CONTAINERS_MAX {
            (CONTAINERS_MAX, "objects and arrays")
        } else if values + containers > VALUES_MAX {
            (VALUES_MAX, "values")
        } else {
            continue;
        };
        let line = line_at(text.as_bytes(), at);
        return Err(FileError::invalid(format!(
            "the JSON exceeds the limit of {limit} {unit} at line {line}"
        )));
    }
    Ok(text)
}
