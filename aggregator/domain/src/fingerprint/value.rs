//! Computes a match's parameter values from capture groups, constants and templates such as
//! `cpe:/a:nginx:{service.version}`.

use super::file::WrittenParam;

/// Maximum length of a capture or an expanded template, in bytes. A capture may be long, and
/// chained templates could double the length at each step.
const VALUE_BYTES_MAX: usize = 4 * 1024;

/// The prefix of helper parameters, which templates may use but which are not reported.
const TEMPORARY: &str = "_tmp.";

/// A compiled parameter: its name and the source of its value.
#[derive(Clone, Debug)]
pub(super) struct Param {
    name: String,
    from: From,
}

#[derive(Clone, Debug)]
enum From {
    Group(usize),
    Parts(Vec<Part>),
}

#[derive(Clone, Debug)]
enum Part {
    Text(String),
    /// The value of another parameter.
    Of(String),
}

/// Compiles a fingerprint's parameters. A repeated name takes the last definition and keeps the
/// first position.
pub(super) fn params(written: &[WrittenParam]) -> Vec<Param> {
    let mut params: Vec<Param> = Vec::new();
    for WrittenParam { name, group, value } in written {
        let from = if *group > 0 { From::Group(*group) } else { From::Parts(parts(value)) };
        match params.iter_mut().find(|param| param.name == *name) {
            Some(param) => param.from = from,
            None => params.push(Param { name: name.clone(), from }),
        }
    }
    params
}

/// The highest capture group that the parameters use, or 0 if they use none.
pub(super) fn last_group(params: &[Param]) -> usize {
    let group = |param: &Param| if let From::Group(group) = param.from { group } else { 0 };
    params.iter().map(group).max().unwrap_or(0)
}

fn parts(mut value: &str) -> Vec<Part> {
    let mut parts = Vec::new();
    while let Some((before, name, after)) = named(value) {
        parts.push(Part::Text(before.to_owned()));
        parts.push(Part::Of(name.to_owned()));
        value = after;
    }
    parts.push(Part::Text(value.to_owned()));
    parts
}

/// Splits a template at its first `{name}` into the text before, the name and the text after.
fn named(value: &str) -> Option<(&str, &str, &str)> {
    let end = value.match_indices('}').map(|(end, _)| end).find_map(|end| {
        let open = value.get(..end)?.rfind('{')?;
        let name = value.get(open + 1..end)?;
        let is_name = !name.is_empty() && !name.contains(|c: char| c.is_whitespace() || c == '}');
        is_name.then_some((open, end))
    });
    let (open, end) = end?;
    Some((value.get(..open)?, value.get(open + 1..end)?, value.get(end + 1..)?))
}

/// Evaluates the parameters for a match, in order. Omits `_tmp.` parameters, those whose group did
/// not match, and templates that [`join`] cannot evaluate.
pub(super) fn fill<'a, 't>(
    params: &'a [Param],
    group: impl Fn(usize) -> Option<&'t [u8]>,
) -> Vec<(&'a str, String)> {
    let mut values: Vec<_> = params.iter().map(|param| direct(param, &group)).collect();
    for (at, param) in params.iter().enumerate() {
        let From::Parts(parts) = &param.from else { continue };
        if values.get(at).is_some_and(Option::is_none) {
            let joined = join(&param.name, parts, params, &values);
            if let Some(value) = values.get_mut(at) {
                *value = joined;
            }
        }
    }
    let named = params.iter().map(|param| param.name.as_str()).zip(values);
    let said = named.filter(|(name, _)| !name.starts_with(TEMPORARY));
    said.filter_map(|(name, value)| Some((name, value?))).collect()
}

/// Evaluates a capture group or a constant. Returns `None` for a template or an unmatched group.
fn direct<'t>(param: &Param, group: impl Fn(usize) -> Option<&'t [u8]>) -> Option<String> {
    match &param.from {
        From::Group(index) => {
            let bytes = group(*index)?;
            let bytes = bytes.get(..VALUE_BYTES_MAX).unwrap_or(bytes);
            Some(String::from_utf8_lossy(bytes).into_owned())
        }
        From::Parts(parts) => match parts.as_slice() {
            [Part::Text(text)] => Some(text.clone()),
            _ => None,
        },
    }
}

/// Evaluates a template. Returns `None` if the result exceeds `VALUE_BYTES_MAX` or a referenced
/// value is missing, except that a missing version in a CPE name becomes `-` (NISTIR 7695, section
/// 5.3.2).
fn join(name: &str, parts: &[Part], params: &[Param], values: &[Option<String>]) -> Option<String> {
    let value_of = |other: &str| {
        let at = params.iter().position(|param| param.name == other)?;
        values.get(at)?.as_deref()
    };
    let mut joined = String::new();
    for part in parts {
        joined.push_str(match part {
            Part::Text(text) => text,
            Part::Of(other) => match value_of(other) {
                Some(value) => value,
                None if name.ends_with(".cpe23") && other.ends_with(".version") => "-",
                None => return None,
            },
        });
        if joined.len() > VALUE_BYTES_MAX {
            return None;
        }
    }
    Some(joined)
}
