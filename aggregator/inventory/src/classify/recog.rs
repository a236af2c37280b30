//! Applies an imported file of recog fingerprints to the facts that hold its kind of text.

use std::collections::BTreeMap;

use serde::Deserialize;
use wardmesh_domain::fingerprint::{Fault, File, Pack};

use super::claim::{Claim, Field};
use super::input::Fact;
use super::version1;

/// The confidence of a fingerprint that is certain: below a device's own statement of its model.
const CONFIDENCE: u16 = 580;

/// Translates recog's vocabulary.
#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Vocabulary {
    /// The attribute for a file's `matches`, or for its `protocol` if it has none.
    keys: BTreeMap<String, String>,
    /// The values of `hw.device` and `os.device` for each class.
    pub(super) classes: BTreeMap<String, Vec<String>>,
}

#[derive(Debug)]
pub(super) struct Fingerprints {
    pub(super) key: Option<String>,
    pub(super) usable: usize,
    pub(super) examples: usize,
    pack: Pack,
    vocabulary: &'static Vocabulary,
}

impl Fingerprints {
    /// Compiles a file, and returns warnings about the parts that cannot be used.
    pub(super) fn new(file: &File, vocabulary: &'static Vocabulary) -> (Self, Vec<String>) {
        let (pack, refused) = Pack::new(file);
        let mut warnings: Vec<_> = refused.iter().map(|one| format!("skipped {one}")).collect();
        let subject = file.matches.as_ref().or(file.protocol.as_ref()).cloned().unwrap_or_default();
        let own = Some(&subject).filter(|key| version1::is_frozen_key(key));
        let key = vocabulary.keys.get(&subject).or(own).cloned();
        if key.is_none() {
            warnings.push(format!("no attribute holds the '{subject}' text that this file matches, so it has no effect"));
        }
        // Examples kept in separate files are not part of an import.
        let verdict = pack.prove(file, |_| None);
        let failed = verdict.wrong.iter().filter(|(line, fault)| {
            *fault != Fault::Unreadable && refused.iter().all(|one| one.line != *line)
        });
        warnings
            .extend(failed.map(|(line, fault)| format!("line {line}: an example fails: {fault}")));
        let usable = file.fingerprints.len() - refused.len();
        (Self { key, usable, examples: verdict.right, pack, vocabulary }, warnings)
    }

    pub(super) fn claim<'a>(&self, fact: Fact<'a>, claims: &mut Vec<Claim<'a>>) {
        if self.key.as_deref() != Some(fact.key) {
            return;
        }
        let found = match fact.key {
            // recog matches the whole header, of which a sensor keeps the realm.
            "http.realm" => ["Basic", "Digest"].iter().find_map(|scheme| {
                self.pack.recognise(format!("{scheme} realm=\"{}\"", fact.value).as_bytes())
            }),
            _ => self.pack.recognise(fact.value.as_bytes()),
        };
        let Some(found) = found else { return };
        let value = |name: &str| {
            let named = found.values.iter().find(|(key, value)| *key == name && !value.is_empty());
            named.map(|(_, value)| value.as_str())
        };
        let mut claim = |field, certainty: &str, text: Option<&str>| {
            let stated = value(certainty).and_then(|number| number.parse::<f32>().ok());
            let overall = f32::from(found.fingerprint.certainty.unwrap_or(1_000)) / 1_000.0;
            let confidence = (f32::from(CONFIDENCE) * stated.unwrap_or(overall).min(1.0)) as u16;
            if let Some(text) = text.filter(|_| confidence >= CONFIDENCE / 2) {
                claims.push(Claim::new(field, text.to_owned(), confidence, vec![fact]));
            }
        };
        let device = value("hw.device").or(value("os.device"));
        let mut classes = self.vocabulary.classes.iter();
        let class =
            classes.find(|(_, names)| names.iter().any(|name| Some(name.as_str()) == device));
        claim(Field::Class, "hw.certainty", class.map(|(class, _)| class.as_str()));
        claim(Field::Vendor, "hw.certainty", value("hw.vendor"));
        claim(Field::Model, "hw.certainty", value("hw.product").or(value("hw.model")));
        claim(Field::Serial, "hw.certainty", value("hw.serial_number"));
        claim(Field::Firmware, "os.certainty", device.and(value("os.version")));
        if let Some(product) = value("os.product") {
            let product = if product == "Mac OS X" { "macOS" } else { product };
            let vendor = value("os.vendor").filter(|vendor| {
                !matches!(*vendor, "Microsoft" | "Apple") && !product.contains(vendor)
            });
            let words: Vec<_> =
                [vendor, Some(product), value("os.version")].into_iter().flatten().collect();
            claim(Field::Os, "os.certainty", Some(&words.join(" ")));
        }
    }
}
