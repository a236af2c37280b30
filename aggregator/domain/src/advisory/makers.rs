//! Matches vendor names across spellings, legal forms and acquisitions.

use super::words::{contains, words};

/// Groups of lower-case names for one vendor: spellings found in advisories and registries, and
/// acquired brands. An advisory may name the parent company where a device reports its brand.
const MAKERS: &[&[&str]] = &[
    &["abbott", "st jude medical"],
    &["b braun", "braun melsungen"],
    // According to their annual reports, Hillrom bought Welch Allyn (2015) and Mortara (2017), and
    // Baxter bought Hillrom (2021).
    &["baxter", "hillrom", "hill rom", "welch allyn", "mortara"],
    // BD has owned CareFusion, and with it Alaris, since 2015.
    &["becton dickinson", "bd", "carefusion", "alaris medical"],
    &["contec"],
    &["drager", "draeger", "dragerwerk", "draegerwerk"],
    &["fresenius"],
    &["fujifilm", "fuji film"],
    &["ge", "general electric"],
    // Getinge owns Maquet.
    &["getinge", "maquet"],
    &["mindray"],
    &["philips", "phillips"],
    &["roche"],
    &["siemens"],
    // ICU Medical bought Hospira's pumps (2017) and Smiths Medical (2022).
    &["icu medical", "hospira", "smiths medical"],
    &["spacelabs"],
];

/// Words of legal forms, which are ignored anywhere in a company's name. `e` and `v` are the words
/// of `e.V.`
const LEGAL_FORMS: [&str; 16] = [
    "inc",
    "ltd",
    "llc",
    "gmbh",
    "ag",
    "co",
    "corp",
    "corporation",
    "company",
    "sa",
    "kg",
    "oy",
    "ev",
    "e",
    "v",
    "limited",
];

/// A vendor name, normalised for comparison.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Maker {
    /// Indices into [`MAKERS`]. One name in an advisory may cover several vendors.
    known: Vec<usize>,
    /// The name's words without legal forms; empty if the name matched a known vendor.
    words: Vec<String>,
}

impl Maker {
    /// Normalises a vendor's name from an advisory or a device.
    #[must_use]
    pub fn read(name: &str) -> Self {
        let words = words(name);
        // The prefix test is only a cheap filter, which spares most phrases the call to `contains`.
        let has = |phrase: &&str| {
            words.iter().any(|word| phrase.starts_with(word)) && contains(&words, phrase.split(' '))
        };
        let names = |phrases: &[&str]| phrases.iter().any(has);
        let known = MAKERS.iter().enumerate().filter(|(_, phrases)| names(phrases));
        let known: Vec<_> = known.map(|(at, _)| at).collect();
        let left = words.iter().filter(|word| !LEGAL_FORMS.contains(&word.as_str())).cloned();
        Self { words: if known.is_empty() { left.collect() } else { Vec::new() }, known }
    }

    /// Whether the two names may refer to the same vendor.
    #[must_use]
    pub fn is(&self, other: &Self) -> bool {
        let shares = self.known.iter().any(|known| other.known.contains(known));
        shares || (!self.words.is_empty() && self.words == other.words)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_maker_is_known_by_all_of_its_names() {
        let same = [
            ("General Electric (GE)", "GE HealthCare"),
            ("Phillips", "Philips Patient Monitoring"),
            ("Silex Technology and GE Healthcare", "General Electric"),
            ("B. Braun Medical", "B. Braun Melsungen AG"),
            ("Becton, Dickinson and Company (BD)", "CareFusion"),
            ("Dräger", "Drägerwerk AG"),
            ("Hillrom", "Welch Allyn"),
            ("Medtronic ", "Medtronic"),
            ("OFFIS", "OFFIS e.V."),
            ("Softneta", "Softneta Ltd."),
        ];
        for (one, other) in same {
            assert!(Maker::read(one).is(&Maker::read(other)), "{one}, {other}");
        }
        let others = [
            ("GE", "Gerber"),
            ("Philips", "Siemens"),
            ("", ""),
            ("Inc.", "Ltd."),
            ("ZOLL", "Zeiss"),
        ];
        for (one, other) in others {
            assert!(!Maker::read(one).is(&Maker::read(other)), "{one}, {other}");
        }
    }
}
