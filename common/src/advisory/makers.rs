//! Whether two names mean one maker: everybody writes them in another way.

use std::ops::Range;

use super::words::{contains, words};

/// Makers with several names: spellings that are in advisories and registries, and brands that were bought, since an
/// advisory names the owner and a device its brand. As words in lower case.
const MAKERS: &[&[&str]] = &[
    &["abbott", "st jude medical"],
    &["b braun", "braun melsungen"],
    // Hillrom bought Welch Allyn (2015) and Mortara (2017), and Baxter Hillrom (2021), by their annual reports.
    &["baxter", "hillrom", "hill rom", "welch allyn", "mortara"],
    // CareFusion, to which Alaris belonged, is BD's since 2015.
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

/// What a company may have behind its name.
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

/// A maker, whatever it is called.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Maker {
    /// Places in [`MAKERS`]: an advisory may name several at once.
    known: Vec<usize>,
    /// Words of a name that is none of them.
    words: Vec<String>,
}

impl Maker {
    /// Reads a name as written.
    #[must_use]
    pub fn read(name: &str) -> Self {
        let words = words(name);
        // Nearly every phrase fails the first, cheap test.
        let has = |phrase: &&str| {
            words.iter().any(|word| phrase.starts_with(word)) && contains(&words, phrase.split(' '))
        };
        let names = |phrases: &[&str]| phrases.iter().any(has);
        let known = MAKERS.iter().enumerate().filter(|(_, phrases)| names(phrases));
        let known: Vec<_> = known.map(|(at, _)| at).collect();
        let left = words.iter().filter(|word| !LEGAL_FORMS.contains(&word.as_str())).cloned();
        Self { words: if known.is_empty() { left.collect() } else { Vec::new() }, known }
    }

    /// Whether one may be the other.
    #[must_use]
    pub fn is(&self, other: &Self) -> bool {
        let shares = self.known.iter().any(|known| other.known.contains(known));
        shares || (!self.words.is_empty() && self.words == other.words)
    }

    /// Where the maker stands in the words of a product's name; a product may be called like its maker.
    pub(super) fn place(&self, words: &[String]) -> Option<Range<usize>> {
        let known = self.known.iter().filter_map(|at| MAKERS.get(*at)).flat_map(|all| all.iter());
        let names = known.map(|name| name.split(' ').map(str::to_owned).collect::<Vec<_>>());
        names.chain([self.words.clone()]).find_map(|name| {
            let is_part = !name.is_empty() && name.len() < words.len();
            let at = is_part.then(|| words.windows(name.len()).position(|some| some == name))??;
            Some(at..at + name.len())
        })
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
