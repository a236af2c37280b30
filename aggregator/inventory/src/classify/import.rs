//! Validates and compiles a pack that an operator imports: TOML of either version, or recog's XML.

use std::collections::BTreeSet;

use serde::Deserialize;
use wardmesh_domain::fingerprint::File;
use wardmesh_domain::packs;

use super::claim::Field;
use super::knowledge::{BUILT_IN, Document, Layer};
use super::pattern::Pattern;
use super::recog::Fingerprints;
use super::rules::{Rule, check_confidence};
pub use wardmesh_domain::state::resources::packs::{PACK_BYTES_MAX, PACKS_MAX};

/// The number of regular expressions in one pack. A case counts once for each key of its rule.
const PATTERNS_MAX: usize = 4_096;

/// The memory that the compiled patterns of one TOML pack may take.
const COMPILED_BYTES_MAX: usize = 16 * 1024 * 1024;

/// Keys that the classifier supplies itself.
const SYNTHETIC: [&str; 13] = [
    "any.banner",
    "any.hostname",
    "device.model",
    "device.os",
    "device.vendor",
    "dns.only_domain",
    "link.forwards",
    "link.local_mac",
    "link.many_subnets",
    "link.oui_vendor",
    "link.virtual_router",
    "service.serves",
    "service.uses",
];

/// Keys whose values are cut to the last two labels of a name.
const DOMAIN_KEYS: [&str; 4] = ["dns.only_domain", "dns.query", "http.host", "tls.sni"];

/// The attributes that sensors report or the state assembles, one on each line.
pub(super) const ATTRIBUTES: &str = include_str!("../../../knowledge/attributes.txt");

/// Why a pack cannot be imported.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PackError {
    /// It exceeds [`PACK_BYTES_MAX`].
    #[error("the pack has {0} bytes and the limit is {PACK_BYTES_MAX}: split it")]
    TooLarge(usize),
    /// [`PACKS_MAX`] packs are imported already.
    #[error("at most {PACKS_MAX} packs can be imported: remove one first")]
    TooMany,
    /// Its content is wrong; the text says where.
    #[error("invalid pack: {0}")]
    Invalid(String),
}

/// A validated and compiled pack.
#[derive(Debug)]
pub struct ImportedPack {
    pub(super) layer: Layer,
    warnings: Vec<String>,
}

impl ImportedPack {
    /// Compiles a pack and runs its examples.
    ///
    /// # Errors
    /// The pack is malformed or exceeds a limit, or an example of a TOML pack fails.
    pub fn compile(name: &str, text: &str) -> Result<Self, PackError> {
        if text.len() > PACK_BYTES_MAX {
            return Err(PackError::TooLarge(text.len()));
        }
        let text = text.trim_start_matches('\u{feff}');
        let read = if text.trim_start().starts_with('<') { read_recog } else { read_toml };
        let mut pack = read(text).map_err(PackError::Invalid)?;
        pack.layer.name = Some(name.to_owned());
        let unknown =
            pack.keys().into_iter().filter(|key| ATTRIBUTES.lines().all(|one| one != *key));
        let unknown: Vec<_> = unknown
            .map(|key| format!("no sensor reports '{key}': see docs/reference/protocols.md"))
            .collect();
        pack.warnings.extend(unknown);
        pack.warnings.extend(whole_names(&pack.layer));
        Ok(pack)
    }

    /// The name it was imported under.
    #[must_use]
    pub fn name(&self) -> &str {
        self.layer.name.as_deref().unwrap_or_default()
    }

    /// `toml` or `recog`.
    #[must_use]
    pub const fn format(&self) -> &'static str {
        if self.layer.fingerprints.is_some() { "recog" } else { "toml" }
    }

    /// The number of its cases, products, meanings and usable fingerprints.
    #[must_use]
    pub fn rules(&self) -> usize {
        let Layer { catalogue, rules, attributes, fingerprints, .. } = &self.layer;
        let cases = rules.all.iter().map(|rule| rule.cases.len());
        let meanings = attributes.iter().map(|one| one.says.len() + one.means.len());
        let usable = fingerprints.iter().map(|recog| recog.usable);
        cases.chain(meanings).chain(usable).sum::<usize>() + catalogue.products().len()
    }

    /// The number of examples that passed.
    #[must_use]
    pub fn examples(&self) -> usize {
        let Layer { rules, attributes, fingerprints, .. } = &self.layer;
        let cases = rules.all.iter().flat_map(|rule| &rule.cases).flat_map(|case| &case.example);
        let meanings = attributes.iter().flat_map(|one| &one.means).flat_map(|one| &one.examples);
        cases.count() + meanings.count() + fingerprints.as_ref().map_or(0, |recog| recog.examples)
    }

    /// The parts of the pack that have no effect, and why.
    #[must_use]
    pub fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// The recorded attributes that it names, sorted.
    #[must_use]
    pub fn keys(&self) -> Vec<&str> {
        let Layer { rules, attributes, fingerprints, .. } = &self.layer;
        let mut keys: BTreeSet<_> = rules.all.iter().flat_map(Rule::keys).collect();
        keys.extend(attributes.iter().map(|attribute| attribute.key.as_str()));
        keys.extend(fingerprints.iter().filter_map(|recog| recog.key.as_deref()));
        keys.into_iter().filter(|key| !SYNTHETIC.contains(key)).collect()
    }
}

/// Warnings for the examples and patterns that expect a whole name in one of [`DOMAIN_KEYS`].
fn whole_names(layer: &Layer) -> Vec<String> {
    let is_whole = |name: &&str| name.trim_end_matches('.').split('.').count() > 2;
    let mut warnings = Vec::new();
    for key in DOMAIN_KEYS {
        let rules = &layer.rules.all;
        let attributes = layer.attributes.iter().filter(|attribute| attribute.key == key);
        let meanings = attributes.flat_map(|attribute| &attribute.means);
        let examples = meanings.flat_map(|means| &means.examples).map(|(name, _)| name.as_str());
        let cases = rules.iter().flat_map(|rule| rule.cases_of(key));
        let examples = examples.chain(cases.filter_map(|case| case.example.as_deref()));
        let patterns = rules.iter().flat_map(|rule| rule.patterns_of(key));
        let patterns = patterns.filter(|pattern| pattern.dots() > 1).map(|one| one.text.as_str());
        warnings.extend(examples.filter(is_whole).chain(patterns).map(|text| {
            format!(
                "'{text}' has more than two labels, but {key} holds only a name's last two: \
                 use calls.web to match a server's whole name"
            )
        }));
    }
    warnings
}

fn check_patterns(count: usize) -> Result<(), String> {
    match count {
        ..=PATTERNS_MAX => Ok(()),
        _ => Err(format!("it has {count} patterns and the limit is {PATTERNS_MAX}: split it")),
    }
}

fn read_recog(text: &str) -> Result<ImportedPack, String> {
    let file = File::read(text.as_bytes()).map_err(|cause| cause.to_string())?;
    check_patterns(file.fingerprints.len())?;
    let (fingerprints, warnings) = Fingerprints::new(&file, &BUILT_IN.recog);
    Ok(ImportedPack {
        layer: Layer { fingerprints: Some(fingerprints), ..Layer::default() },
        warnings,
    })
}

fn read_toml(text: &str) -> Result<ImportedPack, String> {
    #[derive(Deserialize)]
    struct Header {
        version: Option<u32>,
    }
    match toml::from_str::<Header>(text).map_err(|cause| cause.to_string())?.version {
        Some(1) => read_version_1(text),
        Some(2) => read_version_2(text),
        Some(other) => Err(format!("format version {other} is not supported: use 1 or 2")),
        None => Err("the format version is missing: start the file with `version = 2`".to_owned()),
    }
}

fn read_version_1(text: &str) -> Result<ImportedPack, String> {
    let failed = packs::prove(text.as_bytes(), |_| None)?.wrong;
    if !failed.is_empty() {
        return Err(failed.join("; "));
    }
    let attributes = packs::Pack::read(text)?.attribute;
    let mut warnings = Vec::new();
    for packs::Attribute { key, says, means } in &attributes {
        for (field, weight) in says.iter().chain(means.iter().map(|one| (&one.field, &one.weight)))
        {
            check_confidence(*weight).map_err(|cause| format!("{key}: weight {cause}"))?;
            if field == "category" {
                return Err(format!(
                    "{key}: the category follows from the class and cannot be set"
                ));
            }
            if Field::named(field).is_none() {
                warnings.push(format!("{key}: an imported pack cannot set the field '{field}'"));
            }
        }
    }
    Ok(ImportedPack { layer: Layer { attributes, ..Layer::default() }, warnings })
}

fn read_version_2(text: &str) -> Result<ImportedPack, String> {
    let document: Document = toml::from_str(text).map_err(|cause| cause.to_string())?;
    check_patterns(document.rule.iter().map(Rule::size).sum())?;
    let mut compiled = 0;
    for regex in document.rule.iter().flat_map(Rule::patterns).flat_map(Pattern::regex) {
        compiled += regex.memory_usage();
        if compiled > COMPILED_BYTES_MAX {
            return Err(format!("its patterns compile to more than {COMPILED_BYTES_MAX} bytes"));
        }
    }
    for (number, rule) in (1..).zip(&document.rule) {
        let checked = rule.keys().try_for_each(check_key).and_then(|()| rule.check());
        checked.map_err(|cause| format!("rule {number}: {cause}"))?;
    }
    let layer = document.compile()?;
    check_classes(&layer)?;
    Ok(ImportedPack { layer, warnings: Vec::new() })
}

fn check_key(key: &str) -> Result<(), String> {
    match key.split_once('.') {
        None => Err(format!("'{key}' is not an attribute key such as dhcp.hostname")),
        Some(("any" | "device" | "link" | "service", _)) if !SYNTHETIC.contains(&key) => {
            Err(format!("unknown key '{key}': expected one of {}", SYNTHETIC.join(", ")))
        }
        Some(_) => Ok(()),
    }
}

/// A pack may use its own classes and the built-in ones, so removing a pack never breaks another.
fn check_classes(layer: &Layer) -> Result<(), String> {
    let ratings = layer.classes.iter().filter_map(|(name, class)| Some((name, class.criticality?)));
    for (name, criticality) in ratings.collect::<BTreeSet<_>>() {
        check_confidence(criticality)
            .map_err(|cause| format!("class {name}: criticality {cause}"))?;
    }
    let cases = layer.rules.all.iter().flat_map(|rule| &rule.cases).flat_map(|case| &case.class);
    let products = layer.catalogue.products().iter().map(|product| &product.class);
    let parents = layer.classes.values().flat_map(|class| &class.parent);
    let is_defined =
        |name: &String| [layer, &BUILT_IN.layer].iter().any(|one| one.classes.contains_key(name));
    match cases.chain(products).chain(parents).filter(|name| !is_defined(name)).min() {
        Some(name) => Err(format!("unknown class '{name}': correct it, or define [class.{name}]")),
        None => Ok(()),
    }
}
