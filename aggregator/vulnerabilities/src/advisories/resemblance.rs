//! Scores how much a source's product name resembles a model's, from 0 to 1. A score proposes, and never matches.
//!
//! Each word counts by how much it tells. The score needs no other product, so an import's filter and the server agree on it.

use wardmesh_common::text::distance;
use wardmesh_inventory::words::{Word, is_among, split, texts};

use super::vocabulary::{GENERIC, WEAK};

/// From this score on, a product of the model's maker is probably that model.
pub(crate) const STRONG: f32 = 0.55;

/// Words of a name that are compared.
const TERMS_MAX: usize = 48;

/// The share of the model's words in the score. The rest is that of the product's words.
const MODEL_SHARE: f32 = 0.6;

/// A word from this weight on tells one product from another.
const DISTINCTIVE: f32 = 0.6;

/// A name with this many words is a sentence or a list, whose other words say nothing against a model.
const LIST_TERMS_MIN: usize = 10;

/// A number within this many words after a family's name is that of a model.
const MODEL_NUMBER_WITHIN: usize = 3;

const MISSPELT_LETTERS_MIN: usize = 6;

/// Shorter words, such as `system` and `monitor`, fit too many kinds of equipment.
const KIND_LETTERS_MIN: usize = 8;

/// The weight of a word of two letters.
const SHORT_WORD: f32 = 0.35;

#[derive(Debug)]
struct Term {
    text: String,
    /// A number with the wildcards that follow it: `81x`. Empty for a word.
    pattern: String,
    weight: f32,
}

/// The first three letters of a word, three initials, or `#` with the first two digits of a number.
pub(crate) type Stem = [u8; 3];

/// A name, prepared for comparison.
#[derive(Debug, Default)]
pub struct Terms {
    terms: Vec<Term>,
    folded: String,
    /// One letter for each term.
    initials: String,
    /// Two names that share none of these are not compared.
    pub(crate) stems: Vec<Stem>,
}

impl Term {
    fn is_number(&self) -> bool {
        !self.pattern.is_empty()
    }

    /// Two letters are rather the prefix of a part number, as in `CP-7841`.
    fn is_word(&self) -> bool {
        !self.is_number() && self.weight > 0.0 && self.text.len() > 2
    }

    /// Whether it is a word that tells one product from another.
    fn is_name(&self) -> bool {
        !self.is_number() && self.weight >= DISTINCTIVE
    }

    /// `Affinity` for `Affiniti`. Shorter words differ by one letter too often.
    fn is_misspelling_of(&self, other: &Self) -> bool {
        let lengths = [self.text.len(), other.text.len()];
        !self.is_number()
            && lengths[0].min(lengths[1]) >= MISSPELT_LETTERS_MIN
            && lengths[0].abs_diff(lengths[1]) <= 1
            && distance(&self.text, &other.text) == 1
    }

    fn likeness(&self, other: &Self) -> f32 {
        if self.text.as_bytes().first() != other.text.as_bytes().first() {
            return 0.0;
        } else if self.text == other.text {
            return 1.0;
        }
        let shortens = |short: &Self, long: &Self| {
            !short.is_number() && short.text.len() > 2 && long.text.starts_with(&short.text)
        };
        if shortens(self, other) || shortens(other, self) || self.is_misspelling_of(other) {
            return 0.8;
        }
        if !self.is_number() || self.text.len() != other.pattern.len() {
            return 0.0;
        }
        let mut digits = self.text.bytes().zip(other.pattern.bytes());
        let series = other.text.trim_end_matches('0');
        if digits.all(|(own, named)| own == named || named == b'x') {
            0.9
        } else if self.text.len() > 2 && series.len() > 1 && self.text.starts_with(series) {
            0.6
        } else {
            0.0
        }
    }
}

fn weight(word: &Word, of_vendor: &[String]) -> f32 {
    match word.text.len() {
        1 if word.is_number() => 0.4,
        2 if word.is_number() => 0.7,
        _ if word.is_number() => 1.0,
        _ if of_vendor.contains(&word.text) => 0.0,
        _ if is_among(&word.text, GENERIC) || is_among(&word.text, WEAK) => 0.15,
        1 => 0.2,
        2 => SHORT_WORD,
        3 => DISTINCTIVE,
        _ => 0.8,
    }
}

impl Terms {
    pub fn read(vendor: &str, name: &str) -> Self {
        let of_vendor = texts(vendor);
        let mut terms = Vec::<Term>::new();
        let mut words = split(name).into_iter().take(TERMS_MAX).peekable();
        while let Some(word) = words.next() {
            // Cisco's part numbers end in `K9` if the product has encryption.
            if word.text == "k" && words.next_if(|next| next.text == "9").is_some() {
                continue;
            }
            let mut pattern = if word.is_number() { word.text.clone() } else { String::new() };
            while let Some(next) = words.next_if(|next| continues(&pattern, next)) {
                pattern += &next.text;
            }
            terms.push(Term { weight: weight(&word, &of_vendor), pattern, text: word.text });
        }
        let initial = |term: &Term| term.text.chars().next().filter(char::is_ascii_alphabetic);
        let mut read = Self {
            folded: terms.iter().map(|term| term.text.as_str()).collect(),
            initials: terms.iter().map(|term| initial(term).unwrap_or('#')).collect(),
            stems: Vec::new(),
            terms,
        };
        read.stems = read.find_stems();
        read
    }

    fn find_stems(&self) -> Vec<Stem> {
        let initials = self.initials.as_bytes().array_windows().copied();
        let mut stems = Vec::from_iter(initials.filter(|letters| !letters.contains(&b'#')));
        for (at, term) in self.terms.iter().enumerate() {
            match *term.text.as_bytes() {
                [first, ..] if term.is_number() => {
                    let before = self.terms[..at].last().and_then(|one| one.text.bytes().last());
                    stems.extend((term.text.len() == 1).then_some([
                        before.unwrap_or(b'#'),
                        first,
                        b'#',
                    ]));
                    stems.extend(
                        term.pattern.as_bytes().get(1).map(|&second| [b'#', first, second]),
                    );
                }
                [a, b, c, ..] if term.weight > 0.0 => stems.push([a, b, c]),
                _ => {}
            }
        }
        stems.dedup();
        stems
    }

    /// The stems of which a product needs one to resemble this model: its own, and `8x` for its `81`.
    pub(crate) fn wanted_stems(&self) -> impl Iterator<Item = Stem> {
        let numbers = self.stems.iter().filter(|stem| stem[0] == b'#');
        self.stems.iter().copied().chain(numbers.map(|stem| [b'#', stem[1], b'x']))
    }

    /// The words before a model's first number, if they are distinctive: `smart ups`.
    pub fn family(&self) -> Option<String> {
        let words =
            self.terms.iter().take_while(|term| !term.is_number()).filter(|term| term.weight > 0.0);
        let is_distinctive = words.clone().any(|term| term.weight >= DISTINCTIVE);
        is_distinctive.then(|| Vec::from_iter(words.map(|term| term.text.as_str())).join(" "))
    }

    /// Whether this name is a list that includes a whole family: `including Smart-UPS, Symmetra and Galaxy 3500`.
    pub fn lists(&self, family: &str) -> bool {
        let begins_at = |start: usize| {
            let mut rest = self.terms[start..].iter();
            family.split(' ').all(|word| rest.next().is_some_and(|term| term.text == word))
                && !rest.take(MODEL_NUMBER_WITHIN).any(Term::is_number)
        };
        self.terms.len() >= LIST_TERMS_MIN && (1..self.terms.len()).any(begins_at)
    }

    /// Whether this name only says what a product is, as `monitor/defibrillator` does, and a description has one of its words.
    pub(crate) fn is_kind_in(&self, description: &Self) -> bool {
        let is_shared = |term: &Term| {
            term.text.len() >= KIND_LETTERS_MIN
                && description.terms.iter().any(|one| one.text == term.text)
        };
        self.terms.iter().all(|term| !term.is_number() && term.weight < 0.2)
            && self.terms.iter().any(is_shared)
    }

    /// The score of a source's product for this model.
    pub fn resemblance(&self, product: &Self) -> f32 {
        if !self.wanted_stems().any(|stem| product.stems.contains(&stem)) {
            return 0.0;
        }
        let mut own = Found::new(self);
        let mut named = Found::new(product);
        own.find_words(&mut named);
        named.find_words(&mut own);
        own.find_numbers(&mut named);
        let share = MODEL_SHARE * own.share() + (1.0 - MODEL_SHARE) * named.share();
        // Two names that share only words such as `monitor` say little.
        let score = share * (own.weight_found() / DISTINCTIVE).min(1.0);
        let both_lack =
            |is_wanted: fn(&Term) -> bool| own.lacks(is_wanted) && named.lacks(is_wanted);
        match () {
            // A register may add a part to its model: `DL380 Gen9 iLO4`.
            () if named.has_number()
                && named.weight_found() > 1.0
                && !named.lacks(|term| term.weight > 0.0) =>
            {
                score.max(STRONG)
            }
            // A number is all that `Pro Care 200` and `Seno 200D` share.
            () if !own.has_word() && own.lacks(Term::is_word) && named.lacks(Term::is_name) => {
                score * 0.4
            }
            // Another model of the series.
            () if both_lack(Term::is_number) => score * 0.5,
            () if !own.has_number() && both_lack(|term| term.weight >= SHORT_WORD) => score * 0.7,
            () if both_lack(|term| term.weight >= DISTINCTIVE) => score * 0.8,
            () => score,
        }
    }
}

/// For texts this short, `str::find` takes longer to prepare than to search.
fn position(text: &str, word: &str) -> Option<usize> {
    text.as_bytes().windows(word.len()).position(|part| part.iter().eq(word.as_bytes()))
}

/// Whether a word belongs to the number before it, as in `81x` and `7x00`.
fn continues(pattern: &str, next: &Word) -> bool {
    let is_wildcard = next.text.bytes().all(|letter| letter == b'x');
    !pattern.is_empty()
        && next.gap.is_none()
        && (is_wildcard || next.is_number() && pattern.ends_with('x'))
}

/// How well the other name has each term of a name.
struct Found<'a> {
    name: &'a Terms,
    scores: [f32; TERMS_MAX],
}

impl<'a> Found<'a> {
    const fn new(name: &'a Terms) -> Self {
        Self { name, scores: [0.0; TERMS_MAX] }
    }

    fn raise(&mut self, at: usize, score: f32) {
        self.scores[at] = self.scores[at].max(score);
    }

    fn find_words(&mut self, other: &mut Self) {
        for (at, term) in self.name.terms.iter().enumerate().filter(|(_, one)| !one.is_number()) {
            let each = other.name.terms.iter().map(|named| term.likeness(named));
            self.raise(at, each.fold(0.0, f32::max));
            if self.scores[at] > 0.0 || term.text.len() < 3 {
                continue;
            }
            // `LaserJet` is `Laser Jet`, and `iLO` is `Integrated Lights-Out`.
            if term.text.len() > 3 && position(&other.name.folded, &term.text).is_some() {
                self.raise(at, 0.9);
            } else if let Some(start) = position(&other.name.initials, &term.text) {
                self.raise(at, 0.85);
                (start..start + term.text.len()).for_each(|spelt| other.raise(spelt, 0.85));
            }
        }
    }

    fn find_numbers(&mut self, other: &mut Self) {
        for (at, term) in self.name.terms.iter().enumerate().filter(|(_, one)| one.is_number()) {
            for (there, named) in other.name.terms.iter().enumerate() {
                // An order number may begin with its model: `ZT41042` is a `ZT410`.
                let is_extended =
                    term.text.strip_prefix(&named.text).is_some_and(|rest| rest.len() > 1)
                        && named.is_number()
                        && named.text.len() > 1
                        && self
                            .word_before(at)
                            .is_some_and(|word| other.word_before(there) == Some(word));
                let score = if is_extended { 0.8 } else { term.likeness(named) };
                // `MX810` is not `MS810`, but `C2960` is `Cat 2960`.
                let differ = |(a, b): (&str, &str)| !a.contains(b) && !b.contains(a);
                if score > 0.0
                    && !self.own_prefix(at).zip(other.own_prefix(there)).is_some_and(differ)
                {
                    self.raise(at, score);
                    other.raise(there, score);
                }
            }
        }
    }

    fn word_before(&self, at: usize) -> Option<&'a str> {
        self.name.terms[..at].last().filter(|term| !term.is_number()).map(|term| term.text.as_str())
    }

    /// The letters before a number, if the other name lacks them.
    fn own_prefix(&self, number: usize) -> Option<&'a str> {
        let at = number.checked_sub(1).filter(|at| self.scores[*at] == 0.0)?;
        let term = &self.name.terms[at];
        (!term.is_number() && term.text.len() <= 3 && term.weight > 0.0).then_some(&term.text)
    }

    fn weight_found(&self) -> f32 {
        self.name.terms.iter().zip(self.scores).map(|(term, score)| term.weight * score).sum()
    }

    fn share(&self) -> f32 {
        let whole: f32 = self.name.terms.iter().map(|term| term.weight).sum();
        self.weight_found() / whole.max(f32::EPSILON)
    }

    /// Whether the other name has any letters of this one, beside the maker's and common words.
    fn has_word(&self) -> bool {
        let mut terms = self.name.terms.iter().zip(self.scores);
        terms.any(|(term, score)| score > 0.0 && !term.is_number() && term.weight >= 0.2)
    }

    fn has_number(&self) -> bool {
        self.name.terms.iter().zip(self.scores).any(|(term, score)| score > 0.0 && term.is_number())
    }

    fn lacks(&self, is_wanted: fn(&Term) -> bool) -> bool {
        self.name.terms.iter().zip(self.scores).any(|(term, score)| score == 0.0 && is_wanted(term))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn another_spelling_is_strong_and_another_model_is_not() {
        let cases = [
            ("iLO 5", "integrated lights-out 5", true),
            ("iLO 5", "integrated lights-out 4", false),
            ("ProLiant DL380 Gen9 iLO4", "integrated lights-out 4", true),
            ("Smart-UPS 3000 w/ AP9631", "ap9631", true),
            ("CP-7841-K9", "ip phone 7841", true),
            ("CP-7841-K9", "ip phone 7821", false),
            ("ZZ-1234-K9", "isr4431-k9", false),
            ("MX810", "mx81x", true),
            ("MX810", "ms810", false),
            ("MX810", "mx71x", false),
            ("WS-C2960X-48FPD-L", "catalyst 2960x-48fpd-l", true),
            ("Laser Jet M607", "laserjet enterprise m607", true),
            ("ZT41042", "zt410", true),
            ("MX400", "mx40", false),
            ("Alaris GH Plus", "alaris gh", true),
            ("Alaris GH Plus", "alaris cc", false),
            ("Perfusor Space", "infusomat space", false),
            ("Pro Care 200", "seno 200d", false),
            ("Affinity", "affiniti", true),
            ("Patient Monitor", "patient monitor", false),
        ];
        let is_strong = |model, product| {
            Terms::read("Example", model).resemblance(&Terms::read("example", product)) >= STRONG
        };
        let wrong =
            cases.iter().filter(|(model, product, strong)| is_strong(model, product) != *strong);
        assert_eq!(wrong.collect::<Vec<_>>(), [] as [&(&str, &str, bool); 0]);
    }
}
