//! Normalises vendor names, and keeps the makers of network interfaces out of the answer.

use std::borrow::Cow;

use serde::Deserialize;
use wardmesh_domain::packs::Registrant;

use super::Knowledge;
use super::claim::{Claim, Field};
use super::input::OUI_VENDOR;

const LEGAL_FORMS: [&str; 29] = [
    "a/s",
    "ab",
    "ag",
    "aps",
    "b.v",
    "bv",
    "co",
    "company",
    "corp",
    "corporation",
    "gmbh",
    "inc",
    "incorporated",
    "kg",
    "kgaa",
    "limited",
    "llc",
    "ltd",
    "n.v",
    "oy",
    "plc",
    "pte",
    "pty",
    "s.a",
    "s.p.a",
    "sa",
    "sas",
    "se",
    "srl",
];

/// Words after a vendor's name that do not make it another company.
const DESCRIPTORS: [&str; 17] = [
    "america",
    "and",
    "communications",
    "computer",
    "deutschland",
    "diagnostics",
    "electronics",
    "europe",
    "group",
    "healthcare",
    "international",
    "medical",
    "networks",
    "systems",
    "technologies",
    "technology",
    "usa",
];

/// Whether a lower-case word may follow a vendor's name. Single letters come from `B.V.` and the like.
pub fn is_filler(word: &str) -> bool {
    word.len() == 1 || LEGAL_FORMS.contains(&word) || DESCRIPTORS.contains(&word)
}

/// `Acme GmbH & Co. KG` becomes `Acme`.
fn without_legal_form(name: &str) -> &str {
    let mut name = name.trim();
    while let Some((rest, last)) = name.trim_end_matches(['.', ',']).rsplit_once([' ', ','])
        && (is_legal_form(last) || last.trim_matches('.').split('.').all(is_legal_form))
    {
        name = rest.trim_end_matches([' ', ',', '&']);
    }
    name
}

fn is_legal_form(word: &str) -> bool {
    LEGAL_FORMS.iter().any(|form| form.eq_ignore_ascii_case(word))
}

/// Companies whose addresses appear in other vendors' devices, by the first words of their names.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Interfaces {
    components: Vec<String>,
    hypervisors: Vec<String>,
    agents: Vec<u32>,
}

/// Whether `name` is `brand` or starts with its words, as `Siemens Healthineers` does with `Siemens`.
pub(super) fn is_brand_of(brand: &str, name: &str) -> bool {
    name.as_bytes().split_at_checked(brand.len()).is_some_and(|(start, rest)| {
        !rest.first().is_some_and(u8::is_ascii_alphabetic)
            && start.eq_ignore_ascii_case(brand.as_bytes())
    })
}

fn is_listed(list: &[String], name: &str) -> bool {
    list.iter().any(|brand| is_brand_of(brand, name))
}

impl Interfaces {
    pub(super) fn is_hypervisor(&self, name: &str) -> bool {
        is_listed(&self.hypervisors, name)
    }

    /// Whether an enterprise's number appears in the SNMP agents of other vendors' devices.
    pub(super) fn supplies_agents(&self, number: u32, name: &str) -> bool {
        self.agents.contains(&number) || is_listed(&self.components, name)
    }

    fn rejects(&self, claim: &Claim<'_>) -> bool {
        let name = &*claim.value;
        let is_component =
            || is_listed(&self.components, name) || Registrant::of(name) != Registrant::Maker;
        self.is_hypervisor(name) || claim.key() == OUI_VENDOR && is_component()
    }
}

impl Knowledge {
    /// The normalised name of a vendor. An unlisted one only loses its legal form.
    #[must_use]
    pub fn vendor<'a>(&'a self, name: &'a str) -> &'a str {
        // Registrants append a division or a remark: `Acme Medical - Monitoring (CM)`.
        let company = name.split(['(', '/']).next().unwrap_or(name);
        let company = company.split_once(" - ").map_or(company, |(company, _)| company);
        let listed = |name| self.layers().find_map(|layer| layer.catalogue.vendor(name));
        let listed = listed(name).or_else(|| (company != name).then(|| listed(company))?);
        listed.unwrap_or_else(|| without_legal_form(name))
    }

    /// Labels stay as they were typed.
    pub(super) fn normalise_vendors<'a>(&'a self, claims: &mut Vec<Claim<'a>>) {
        let is_observed = |claim: &Claim<'_>| claim.field == Field::Vendor && !claim.is_label();
        claims.retain(|claim| !(is_observed(claim) && self.built_in.interfaces.rejects(claim)));
        for claim in claims.iter_mut().filter(|claim| is_observed(claim)) {
            claim.value = match &claim.value {
                Cow::Borrowed(name) => self.vendor(name).into(),
                Cow::Owned(name) => self.vendor(name).to_owned().into(),
            };
        }
    }
}
