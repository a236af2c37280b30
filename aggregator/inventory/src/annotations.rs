//! Checks and normalises tags and the values of custom fields.

use wardmesh_common::time::Timestamp;
use wardmesh_domain::state::inventory::annotations::{CustomField, TAGS_MAX};
use wardmesh_files::{Notation, boolean};

use crate::local_time::iso_date;

pub const KINDS: [&str; 5] = ["text", "number", "date", "boolean", "choice"];

const NAME_LENGTH_MAX: usize = 48;
const VALUE_LENGTH_MAX: usize = 256;

/// A tag, or the name of a rule, in lower case.
pub fn tag(text: &str) -> Result<String, String> {
    let tag = text.trim().to_lowercase();
    let is_valid = tag.starts_with(char::is_alphanumeric)
        && tag.len() <= NAME_LENGTH_MAX
        && tag.chars().all(|sign| sign.is_alphanumeric() || " -_.:".contains(sign));
    if is_valid {
        Ok(tag)
    } else {
        Err(format!(
            "'{text:.60}' is not a name of up to {NAME_LENGTH_MAX} letters, digits, spaces and - _ . :"
        ))
    }
}

pub fn tags<'a>(texts: impl IntoIterator<Item = &'a str>) -> Result<Vec<String>, String> {
    let mut tags = texts
        .into_iter()
        .filter(|text| !text.trim().is_empty())
        .map(tag)
        .collect::<Result<Vec<_>, _>>()?;
    tags.sort_unstable();
    tags.dedup();
    if tags.len() <= TAGS_MAX { Ok(tags) } else { Err(format!("more than {TAGS_MAX} tags")) }
}

/// `Next PM` is the field `next_pm`.
pub fn field_name(text: &str) -> Result<String, String> {
    Ok(tag(text)?.replace([' ', '-', '.', ':'], "_"))
}

/// A cell of a table as it is stored. Its column shows how dates and numbers are written.
pub fn cell(
    field: &CustomField,
    text: &str,
    notation: Notation,
    remarks: &mut Vec<String>,
) -> Result<String, String> {
    match field.kind.as_str() {
        "date" => notation
            .day(text)
            .map(iso_date)
            .map_err(|why| format!("{} '{text:.40}': {why}", field.name)),
        "number" if let Some(number) = notation.number(text) => value(field, &number),
        "number" => value(field, text).inspect(|number| {
            remarks.push(format!("{} '{number}' read with a decimal point", field.name));
        }),
        _ => value(field, text),
    }
}

/// A value as it is stored. An empty one clears the field.
pub fn value(field: &CustomField, text: &str) -> Result<String, String> {
    let text = text.trim();
    let (read, expected) = match field.kind.as_str() {
        _ if text.is_empty() => return Ok(String::new()),
        _ if text.len() > VALUE_LENGTH_MAX || text.contains(char::is_control) => {
            (None, format!("one line of at most {VALUE_LENGTH_MAX} bytes"))
        }
        "number" => {
            let is_decimal = text.parse::<f64>().is_ok()
                && text.chars().all(|sign| sign.is_ascii_digit() || "-.".contains(sign));
            (is_decimal.then(|| text.to_owned()), "a number such as 1200.5".to_owned())
        }
        "date" => {
            let day = text
                .split([' ', 'T'])
                .next()
                .filter(|day| format!("{day}T00:00:00Z").parse::<Timestamp>().is_ok());
            (day.map(str::to_owned), "a date such as 2027-03-31".to_owned())
        }
        "boolean" => (
            boolean(text).map(|is_set| if is_set { "yes" } else { "no" }.to_owned()),
            "yes or no".to_owned(),
        ),
        "choice" => (
            field
                .choices
                .iter()
                .find(|choice| choice.to_lowercase() == text.to_lowercase())
                .cloned(),
            format!("one of {}", field.choices.join(", ")),
        ),
        _ => return Ok(text.to_owned()),
    };
    read.ok_or_else(|| format!("{} '{text:.40}' is not {expected}", field.name))
}

#[cfg(test)]
mod tests {
    use wardmesh_common::id::TenantId;

    use super::*;

    #[test]
    fn a_value_has_its_fields_type_or_is_refused() {
        for (kind, text, expected) in [
            ("number", " 0012.50", Some("0012.50")),
            ("number", "1,200", None),
            ("number", "NaN", None),
            ("date", "2027-03-31 08:00", Some("2027-03-31")),
            ("date", "2027-02-30", None),
            ("date", "03/04/2027", None),
            ("boolean", "TRUE", Some("yes")),
            ("choice", "leased", Some("Leased")),
            ("choice", "lent", None),
            ("text", "two\nlines", None),
        ] {
            let field = CustomField {
                tenant: TenantId::default_tenant(),
                name: "f".to_owned(),
                kind: kind.to_owned(),
                choices: vec!["Leased".to_owned()],
            };
            assert_eq!(value(&field, text).ok().as_deref(), expected, "{kind} {text}");
        }
    }
}
