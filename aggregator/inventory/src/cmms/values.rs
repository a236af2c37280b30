//! Interprets the cells of an equipment list. An error is the reason why a cell is ignored.

use wardmesh_common::net::MacAddress;
use wardmesh_domain::state::inventory::evidence::Criticality;
use wardmesh_files::{mac, plain};

use crate::classify::Knowledge;

/// Whether a cell stands for a missing value.
pub(super) fn is_placeholder(cell: &str) -> bool {
    let is_error = cell.starts_with('#') && cell.ends_with(['!', '?']);
    is_error
        || matches!(
            plain(cell).as_str(),
            "" | "na"
                | "nan"
                | "none"
                | "null"
                | "nil"
                | "unknown"
                | "unk"
                | "tbd"
                | "tba"
                | "tbc"
                | "notapplicable"
                | "notavailable"
                | "notspecified"
                | "notknown"
                | "unbekannt"
        )
}

/// A serial number or asset tag.
pub(super) fn identifier(cell: &str) -> Result<String, &'static str> {
    const FILLERS: &str = "nsn nosn noserial noserialnumber notag missing pending various illegible \
        notlegible notreadable notvisible notaccessible notrecorded notassigned nottagged untagged \
        unreadable unavailable unassigned notfound notlisted notprovided defaultstring tobefilledbyoem systemserialnumber";
    let bare = plain(cell);
    let is_word = !bare.bytes().any(|byte| byte.is_ascii_digit());
    if bare.trim_matches('0').is_empty()
        || (is_word
            && (bare.trim_matches('x').is_empty() || FILLERS.split(' ').any(|word| word == bare)))
    {
        return Err("a placeholder");
    }
    if cell.contains('+')
        && cell.contains(['E', 'e'])
        && cell.replace(',', ".").parse::<f64>().is_ok()
    {
        return Err("a spreadsheet rounded this number; format the column as text");
    }
    Ok(cell.to_owned())
}

/// A host name in lower case, with its domain if it has one.
pub(super) fn host_name(cell: &str) -> Result<String, &'static str> {
    let name = cell.trim_end_matches(['.', '$']).to_lowercase();
    let is_name = name.contains(char::is_alphabetic)
        && name.chars().all(|sign| sign.is_alphanumeric() || "-_.".contains(sign));
    is_name.then_some(name).ok_or("not a host name")
}

/// Whether a MAC address cell holds words such as `not networked`, and no attempt at an address.
pub(super) fn is_note(cell: &str) -> bool {
    cell.len() > 2 && cell.chars().all(|sign| sign.is_alphabetic() || " ()".contains(sign))
}

/// One or more addresses.
pub(super) fn macs(cell: &str) -> Vec<Result<MacAddress, &str>> {
    let mut found = Vec::new();
    for piece in cell.split([',', ';', '/', '|', '\n']) {
        match mac(piece) {
            Some(mac) => found.push(Ok(mac)),
            None if piece.split_whitespace().all(|word| mac(word).is_none()) => {
                found.push(Err(piece.trim()))
            }
            None => found.extend(piece.split_whitespace().map(|word| mac(word).ok_or(word))),
        }
    }
    found.retain(|one| *one != Err(""));
    found
}

/// Reads `High`, `high risk` and `1 - most critical`. Bare numbers are refused: scales run both ways.
pub(super) fn criticality(cell: &str) -> Result<String, &'static str> {
    let bare = plain(cell);
    let word = match bare.trim_matches(char::is_numeric).trim_end_matches("risk") {
        "mostcritical" | "lifecritical" | "missioncritical" | "veryhigh" => "critical",
        "somewhatcritical" => "high",
        "lesscritical" | "moderate" | "med" => "medium",
        "notcritical" | "noncritical" => "low",
        word => word,
    };
    let is_known = Criticality::ALL.iter().any(|known| known.as_str() == word);
    is_known.then(|| word.to_owned()).ok_or("expected low, medium, high or critical")
}

/// A class that a pack defines: `Infusion Pumps` and `Pump, Infusion` are `infusion-pump`.
pub(super) fn class(cell: &str, knowledge: &Knowledge) -> Option<String> {
    let lower = cell.to_lowercase();
    let words = lower.rsplit(',').flat_map(|part| part.split(|sign: char| !sign.is_alphanumeric()));
    let name = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-");
    let mut forms = [name.as_str(), name.trim_end_matches('s')].into_iter();
    forms.find(|name| knowledge.class(name).category.is_some()).map(str::to_owned)
}

/// Whether a cell is written like a class name, and is no regulatory class or risk level.
pub(super) fn is_custom_class(cell: &str) -> bool {
    let is_name = cell.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_'));
    let level = plain(cell);
    let level = level.trim_start_matches("class").trim_start_matches(['i', '1', '2', '3', '4']);
    is_name && level.len() > 1 && criticality(cell).is_err()
}
