//! Keeps the meaning of filters from before 0.6.0, in which `life_support` and `criticality` read only labels.

use super::Schema;
use super::syntax::{Token, tokens};
use crate::inventory::device_search::DEVICES;

/// The field of devices that has a redefined field's former meaning.
pub fn former_field(name: &str) -> Option<&'static str> {
    match name {
        "life_support" => Some("life_support_label"),
        "criticality" => Some("criticality_label"),
        _ => None,
    }
}

impl Schema {
    /// The filter with each redefined field replaced by its [`former_field`]; `None` if it has none.
    pub fn with_former_fields(&self, filter: &str) -> Option<String> {
        let tokens = tokens(filter).ok()?;
        let renamed = Vec::from_iter(tokens.iter().map(|token| self.with_former_field(token)));
        let terms =
            tokens.iter().zip(&renamed).map(|(old, new)| new.as_deref().unwrap_or(old.text));
        renamed.iter().any(Option::is_some).then(|| Vec::from_iter(terms).join(" "))
    }

    fn with_former_field(&self, token: &Token<'_>) -> Option<String> {
        let sign = if token.is_negated { "-" } else { "" };
        let name = token.name?;
        if matches!(name.to_lowercase().as_str(), "has" | "no") {
            return Some(format!("{sign}{name}:{}", self.former_path(&token.values[0].text)?));
        }
        let (_, values) = token.text.split_once(':')?;
        Some(format!("{sign}{}:{values}", self.former_path(name)?))
    }

    fn former_path(&self, name: &str) -> Option<String> {
        let path = self.path(name).ok()?;
        let is_of_device = path.related.is_some() || self.name == DEVICES.name;
        if !is_of_device || path.custom.is_some() {
            return None;
        }
        match path.name.rsplit_once('.') {
            Some((relation, field)) => Some(format!("{relation}.{}", former_field(field)?)),
            None => former_field(&path.name).map(str::to_owned),
        }
    }
}
