//! STIX 2 indicators. Each network value in a pattern (STIX 2.1, section 9) is searched for on its own.

use std::collections::HashMap;

use serde_json::Value;
use wardmesh_common::time::Timestamp;

use super::{IndicatorList, Validity};

const HOSTS: [&str; 4] = ["domain-name", "ipv4-addr", "ipv6-addr", "url"];

/// A pattern's tokens take up to 32 times its size.
const PATTERN_BYTES_MAX: usize = 8 << 20;

/// Keywords that make a pattern narrower than its single values.
const NARROWING: [&str; 5] = ["AND", "FOLLOWEDBY", "REPEATS", "START", "WITHIN"];

#[derive(Debug)]
enum Token {
    /// An object path, operator, keyword or number.
    Word(String),
    Text(String),
}

impl Token {
    fn is_one_of(&self, words: &[&str]) -> bool {
        matches!(self, Self::Word(word) if words.iter().any(|one| word.eq_ignore_ascii_case(one)))
    }

    fn path(&self) -> Option<&str> {
        match self {
            Self::Word(word) if word.contains(':') && !word.starts_with("t'") => Some(word),
            _ => None,
        }
    }
}

/// Whether an object is an address or name that a bundle merely mentions.
pub(super) fn is_observable(object: &Value) -> bool {
    object["value"].is_string() && object["id"].as_str().is_some_and(|id| id.contains("--"))
}

fn time(value: &Value) -> Option<Timestamp> {
    value.as_str()?.parse().ok()
}

/// Of the objects with one ID, the greatest counts: a revocation is final (STIX 2.1, section 3.6).
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Version {
    pub(super) is_revoked: bool,
    pub(super) modified: Option<Timestamp>,
}

impl Version {
    pub(super) fn of(object: &Value) -> Self {
        Self { is_revoked: object["revoked"] == true, modified: time(&object["modified"]) }
    }
}

/// Leaves out the indicators that another of the objects supersedes.
pub(super) fn latest_versions(objects: &[Value]) -> impl Iterator<Item = &Value> {
    let mut latest = HashMap::<_, Version>::new();
    for object in objects.iter().filter(|one| one["type"] == "indicator" && one["id"].is_string()) {
        let known = latest.entry(object["id"].as_str()).or_default();
        *known = Version::of(object).max(*known);
    }
    objects.iter().filter(move |one| {
        latest.get(&one["id"].as_str()).is_none_or(|known| *known == Version::of(one))
    })
}

pub(super) fn read(indicator: &Value, list: &mut IndicatorList) {
    let until = &indicator["valid_until"];
    match time(until) {
        Some(until) => list.validity = Validity::between(time(&indicator["valid_from"]), until),
        None if until.is_null() => {}
        None => list.widen(
            indicator["pattern"].as_str().unwrap_or_default(),
            "valid_until is unreadable, so it does not expire",
        ),
    }
    read_pattern(indicator, list);
    list.validity = Validity::default();
}

fn read_pattern(indicator: &Value, list: &mut IndicatorList) {
    let pattern = indicator["pattern"].as_str().unwrap_or_default();
    if indicator["revoked"] == true {
        return list.skip(pattern, "revoked");
    }
    if pattern.len() > PATTERN_BYTES_MAX {
        return list.skip(pattern, "the pattern exceeds the limit of 8 MiB");
    }
    let is_stix = indicator["pattern_type"].as_str().is_none_or(|kind| kind == "stix");
    let Some(tokens) = tokens(pattern).filter(|_| is_stix) else {
        return list.skip(pattern, "not a STIX pattern");
    };
    let (mut used, mut unsupported, mut type_checks) = (0, 0, 0);
    for comparison in tokens.chunk_by(|_, next| next.path().is_none()) {
        let [path, operator, rest @ ..] = comparison else { continue };
        let Some(path) = path.path() else { continue };
        if path.ends_with("_ref.type") {
            type_checks += 1;
        } else if is_searchable(path) && operator.is_one_of(&["=", "==", "IN", "ISSUBSET"]) {
            for token in rest {
                let Token::Text(value) = token else { break };
                list.add_or_skip(value);
                used += 1;
            }
        } else {
            unsupported += 1;
        }
    }
    if used == 0 {
        list.skip(pattern, "no address, domain, URL, JA4 or certificate hash to search for");
    } else if tokens.iter().filter(|token| token.is_one_of(&NARROWING)).count() > type_checks {
        list.widen(pattern, "each network value matches alone");
    } else if unsupported > 0 {
        list.skip(pattern, "in part: only its network values are searched for");
    }
}

fn is_searchable(path: &str) -> bool {
    let path = path.to_ascii_lowercase().replace('\'', "");
    match path.split_once(':') {
        _ if path.ends_with("ja4") => true,
        Some(("x509-certificate", property)) => {
            matches!(property, "hashes.sha-256" | "hashes.sha256")
        }
        Some(("network-traffic", property)) => {
            property.ends_with("_ref.value") || property.ends_with("request_header.host")
        }
        Some((object, property)) => HOSTS.contains(&object) && property.ends_with("value"),
        None => false,
    }
}

/// Splits a pattern and drops its brackets and commas. `None` if a string does not end.
fn tokens(pattern: &str) -> Option<Vec<Token>> {
    let is_operator = |letter| matches!(letter, '=' | '!' | '<' | '>');
    let (mut tokens, mut word, mut letters) = (Vec::new(), String::new(), pattern.chars());
    while let Some(letter) = letters.next() {
        // An index such as `[*]` belongs to its path.
        let is_gap = letter.is_whitespace()
            || "(),".contains(letter)
            || ("[]".contains(letter) && !word.contains(':'));
        if !word.is_empty() && (is_gap || word.ends_with(is_operator) != is_operator(letter)) {
            tokens.push(Token::Word(std::mem::take(&mut word)));
        }
        match letter {
            '\'' if word.is_empty() => tokens.push(Token::Text(quoted(&mut letters)?)),
            '\'' => word.extend(["'", &quoted(&mut letters)?, "'"]),
            _ if is_gap => {}
            _ => word.push(letter),
        }
    }
    Some(tokens)
}

fn quoted(letters: &mut std::str::Chars<'_>) -> Option<String> {
    let mut text = String::new();
    loop {
        match letters.next()? {
            '\'' => return Some(text),
            '\\' => text.push(letters.next()?),
            letter => text.push(letter),
        }
    }
}
