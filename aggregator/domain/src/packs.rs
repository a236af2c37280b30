//! The open fingerprints: what attributes say of a device, and what a class means, as files that anybody can read and
//! correct (`packs/`, explained in `docs/reference/knowledge-packs.md`).
//!
//! Part of each build, and so the same on every node of it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use serde::Deserialize;
use serde::de::DeserializeOwned;

use crate::fingerprint::{self, File};

/// What attributes say of a device.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pack {
    /// The version of the format.
    pub version: u32,
    /// Each attribute once.
    #[serde(default)]
    pub attribute: Vec<Attribute>,
}

/// The version of the format that this build reads.
pub const VERSION: u32 = 1;

/// An attribute that says something of the device that an event is about.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Attribute {
    /// Its key: `dhcp.hostname`.
    pub key: String,
    /// The fields that its values are themselves evidence for, each with a weight per mille.
    #[serde(default)]
    pub says: BTreeMap<String, u16>,
    /// What its values mean.
    #[serde(default)]
    pub means: Vec<Meaning>,
}

/// What values mean for one field: of the conditions that hold the longest counts.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Meaning {
    /// The field: `class`, `vendor`, `platform`.
    pub field: String,
    /// How much it weighs, per mille.
    pub weight: u16,
    /// The value is this.
    #[serde(default)]
    is: BTreeMap<String, String>,
    /// The value is this, or begins with it and goes on with a sign: `6.1` is a part of `6.1.7601` and not of `6.10`.
    #[serde(default)]
    part: BTreeMap<String, String>,
    /// The value begins with this.
    #[serde(default)]
    begins: BTreeMap<String, String>,
    /// The value has this in it, in any case.
    #[serde(default)]
    holds: BTreeMap<String, String>,
    /// What follows one of these, in any case, is itself what the value says: `model=`.
    #[serde(default)]
    after: Vec<String>,
    /// Any other value.
    #[serde(default)]
    other: Option<String>,
    /// Where the fact comes from.
    pub source: String,
    /// Values, and what each means; nothing where that is empty.
    pub examples: BTreeMap<String, String>,
}

impl Meaning {
    /// What a value means; `None` where it means nothing.
    #[must_use]
    pub fn of<'a>(&'a self, value: &'a str) -> Option<&'a str> {
        let is_part = |known: &str| {
            let rest = value.strip_prefix(known).map(|rest| rest.chars().next());
            rest.is_some_and(|next| next.is_none_or(|next| !next.is_alphanumeric()))
        };
        let holds = |known: &str| {
            let mut parts = value.as_bytes().windows(known.len().max(1));
            parts.any(|part| part.eq_ignore_ascii_case(known.as_bytes()))
        };
        let rest = |known: &String| {
            let (begin, rest) = value.split_at_checked(known.len())?;
            begin.eq_ignore_ascii_case(known).then_some(rest)
        };
        self.is
            .get(value)
            .or_else(|| longest_of(&self.part, is_part))
            .or_else(|| longest_of(&self.begins, |known| value.starts_with(known)))
            .or_else(|| longest_of(&self.holds, holds))
            .map(String::as_str)
            .or_else(|| self.after.iter().find_map(rest))
            .or(self.other.as_deref())
            .filter(|meaning| !meaning.is_empty())
    }
}

/// What the longest of the conditions that hold stands for.
fn longest_of(known: &BTreeMap<String, String>, holds: impl Fn(&str) -> bool) -> Option<&String> {
    let held = known.iter().filter(|(condition, _)| holds(condition));
    held.max_by_key(|(condition, _)| condition.len()).map(|(_, meaning)| meaning)
}

impl Pack {
    /// Reads a pack.
    ///
    /// # Errors
    /// What is wrong with it, and where.
    pub fn read(text: &str) -> Result<Self, String> {
        let pack: Self = toml::from_str(text).map_err(|cause| cause.to_string())?;
        match pack.version {
            VERSION => Ok(pack),
            other => Err(format!("it has version {other} of the format, and {VERSION} is read")),
        }
    }

    /// Tries all examples.
    fn prove(&self) -> Proof {
        let mut proof = Proof::default();
        for attribute in &self.attribute {
            for meaning in &attribute.means {
                if meaning.examples.is_empty() {
                    proof
                        .wrong
                        .push(format!("{}: {} has no example", attribute.key, meaning.field));
                }
                for (value, expected) in &meaning.examples {
                    let found = meaning.of(value).unwrap_or_default();
                    if found == expected {
                        proof.right += 1;
                        continue;
                    }
                    let what = format!("'{value}' means '{found}' and not '{expected}'");
                    proof.wrong.push(format!("{}: {what}", attribute.key));
                }
            }
        }
        proof
    }
}

/// How the examples of a pack did.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proof {
    /// How many mean what they should.
    pub right: usize,
    /// What is wrong with the others, and with fingerprints that cannot be used.
    pub wrong: Vec<String>,
}

/// Reads a pack of either kind, TOML or recog's XML, and tries its examples; `load` gives those that lie in files of their
/// own.
///
/// # Errors
/// Why it is no pack.
pub fn prove(bytes: &[u8], load: impl Fn(&str) -> Option<Vec<u8>>) -> Result<Proof, String> {
    if bytes.trim_ascii_start().first() != Some(&b'<') {
        let text = str::from_utf8(bytes).map_err(|_| "it is not UTF-8".to_owned())?;
        return Pack::read(text).map(|pack| pack.prove());
    }
    let file = File::read(bytes).map_err(|cause| cause.to_string())?;
    let (pack, refused) = fingerprint::Pack::new(&file);
    let verdict = pack.prove(&file, load);
    let refused = refused.iter().map(|refused| format!("cannot be used: {refused}"));
    let wrong = verdict.wrong.iter().map(|(line, fault)| format!("line {line}: {fault}"));
    Ok(Proof { right: verdict.right, wrong: refused.chain(wrong).collect() })
}

/// What attributes say of a device, as text.
const DEVICES: &str = include_str!("../../packs/devices.toml");

/// Which products software is by what it calls itself: fingerprints in recog's format, each file under the key of the
/// attribute that it reads.
pub const PRODUCTS: &[(&str, &str)] = &[(
    "dicom.implementation_version_name",
    include_str!("../../packs/dicom.implementation_version_name.xml"),
)];

/// The packs of this build that have examples, by name.
pub fn all() -> impl Iterator<Item = (&'static str, &'static str)> {
    std::iter::once(("devices", DEVICES)).chain(PRODUCTS.iter().copied())
}

/// What classes mean, as text.
const CLASSES: &str = include_str!("../../packs/classes.toml");

/// Who is no maker, as text.
const MAKERS: &str = include_str!("../../packs/makers.toml");

/// A file of this build, which a test reads.
fn built_in<T: DeserializeOwned + Default>(text: &str, version: impl Fn(&T) -> u32) -> T {
    toml::from_str(text).ok().filter(|read| version(read) == VERSION).unwrap_or_default()
}

/// The pack of this build; a test reads it.
pub static PACK: LazyLock<Pack> = LazyLock::new(|| Pack::read(DEVICES).unwrap_or_default());

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Classes {
    version: u32,
    class: BTreeMap<String, Class>,
}

/// What a class means.
#[derive(Clone, Copy, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Class {
    /// How much depends on one, per mille, where people have not said otherwise.
    #[serde(default = "usual")]
    pub criticality: u16,
    /// It does new things every day; others have one purpose.
    #[serde(default)]
    pub changes: bool,
}

const fn usual() -> u16 {
    600
}

/// Who registered a block of addresses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Registrant {
    /// Who made the devices in it.
    Maker,
    /// Who made parts of them.
    OfParts,
    /// Nobody who could be named.
    Nobody,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Registrants {
    version: u32,
    parts: Vec<String>,
    nobody: Vec<String>,
}

static REGISTRANTS: LazyLock<Registrants> =
    LazyLock::new(|| built_in(MAKERS, |known: &Registrants| known.version));

impl Registrant {
    /// What an organisation is to the devices in its blocks, by its name in the IEEE's registry.
    #[must_use]
    pub fn of(organisation: &str) -> Self {
        let begins = |known: &String| {
            let begin = organisation.as_bytes().get(..known.len());
            begin.is_some_and(|begin| begin.eq_ignore_ascii_case(known.as_bytes()))
        };
        match &*REGISTRANTS {
            known if known.parts.iter().any(begins) => Self::OfParts,
            known if known.nobody.iter().any(|known| known.eq_ignore_ascii_case(organisation)) => {
                Self::Nobody
            }
            _ => Self::Maker,
        }
    }
}

static KNOWN: LazyLock<Classes> =
    LazyLock::new(|| built_in(CLASSES, |known: &Classes| known.version));

impl Class {
    /// What a class means; one that is not listed is the usual.
    #[must_use]
    pub fn of(name: &str) -> Self {
        let known = KNOWN.class.get(name).copied();
        known.unwrap_or(Self { criticality: usual(), changes: false })
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::collections::BTreeSet;

    use super::*;

    #[test]
    fn the_packs_are_sound_and_their_examples_are_right() {
        let pack = Pack::read(DEVICES).unwrap();
        for (name, text) in all() {
            let Proof { right, wrong } = prove(text.as_bytes(), |_| None).unwrap();
            assert!(right > 3 && wrong.is_empty(), "{name}: {wrong:#?}");
        }
        let keys: BTreeSet<_> = pack.attribute.iter().map(|attribute| &attribute.key).collect();
        assert_eq!(keys.len(), pack.attribute.len(), "each attribute stands once");
        let classes: Classes = toml::from_str(CLASSES).unwrap();
        assert_eq!(classes.version, VERSION);
        let makers: Registrants = toml::from_str(MAKERS).unwrap();
        assert_eq!(makers.version, VERSION);
        assert_eq!(Registrant::of("Digi International Inc."), Registrant::OfParts);
        assert_eq!(Registrant::of("IEEE Registration Authority"), Registrant::Nobody);
        assert_eq!(Registrant::of("B.Braun Melsungen AG"), Registrant::Maker);
        assert!(Class::of("infusion-pump").criticality > Class::of("ct-scanner").criticality);
        assert!(Class::of("pacs").changes && !Class::of("ct-scanner").changes);
    }

    #[test]
    fn the_longest_condition_counts_and_faults_are_named() {
        let text = r#"
            version = 1
            [[attribute]]
            key = "x.y"
            [[attribute.means]]
            field = "class"
            weight = 500
            begins = { "A" = "a", "AB" = "ab" }
            holds = { "printer" = "printer" }
            after = ["kind="]
            source = "made up"
            examples = { "ABC" = "ab", "AX" = "wrong", "a PRINTER" = "printer", "Kind=x" = "x", "x" = "" }"#;
        let Proof { right, wrong } = prove(text.as_bytes(), |_| None).unwrap();
        assert_eq!((right, wrong), (4, vec!["x.y: 'AX' means 'a' and not 'wrong'".to_owned()]));
        assert!(Pack::read(&text.replace("weight", "wait")).unwrap_err().contains("wait"));
        assert!(Pack::read("version = 2").unwrap_err().contains("version 2"));
    }
}
