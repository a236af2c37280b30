//! A candidate value for one field, with the facts that support it.

use std::borrow::Cow;

use super::input::Fact;

/// Values that firmware sends in a field that was never filled in.
const UNSET: [&str; 8] = [
    "default string",
    "n/a",
    "none",
    "not specified",
    "null",
    "to be filled by o.e.m.",
    "unknown",
    "unspecified",
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Field {
    Class,
    Category,
    Vendor,
    Model,
    Os,
    Firmware,
    Serial,
}

impl Field {
    /// The fields that rules can read, with their keys.
    pub(super) const DERIVED: [(Self, &'static str); 3] =
        [(Self::Vendor, "device.vendor"), (Self::Model, "device.model"), (Self::Os, "device.os")];

    /// `platform` and `software` are the names in version 1 packs and evidence.
    pub(super) fn named(name: &str) -> Option<Self> {
        Some(match name {
            "class" => Self::Class,
            "category" => Self::Category,
            "vendor" => Self::Vendor,
            "model" => Self::Model,
            "os" | "platform" => Self::Os,
            "firmware" | "software" => Self::Firmware,
            "serial" => Self::Serial,
            _ => return None,
        })
    }
}

#[derive(Clone, Debug)]
pub(super) struct Claim<'a> {
    pub(super) field: Field,
    pub(super) value: Cow<'a, str>,
    /// Per mille.
    pub(super) confidence: u16,
    /// The matched fact, then those that met the rule's conditions.
    pub(super) basis: Vec<Fact<'a>>,
    /// The imported pack that makes the claim.
    pub(super) pack: Option<&'a str>,
}

impl<'a> Claim<'a> {
    pub(super) fn new(
        field: Field,
        value: impl Into<Cow<'a, str>>,
        confidence: u16,
        basis: Vec<Fact<'a>>,
    ) -> Self {
        Self { field, value: value.into(), confidence, basis, pack: None }
    }

    /// The key of the matched fact.
    pub(super) fn key(&self) -> &'a str {
        self.basis.first().map_or("", |fact| fact.key)
    }

    pub(super) fn is_label(&self) -> bool {
        // A claim inferred from a label has the same basis but another value.
        self.basis.first().is_some_and(|fact| fact.is_label() && fact.value == self.value)
    }

    /// Whether the value carries no information: `unknown`, `0000` or `-`.
    pub(super) fn is_unset(&self) -> bool {
        let is_blank = !self.value.chars().any(|letter| letter.is_alphanumeric() && letter != '0');
        (is_blank || UNSET.iter().any(|unset| unset.eq_ignore_ascii_case(&self.value)))
            && !self.is_label()
    }
}
