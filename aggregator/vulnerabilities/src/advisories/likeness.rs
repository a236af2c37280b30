//! Decides whether an installed product is the one that a document names.

use wardmesh_inventory::words::{find, is_among};

use super::name::{Code, Line, Name};
use super::vocabulary::{COMPANIONS, GENERATIONS, GENERIC, MODALITIES, PARTS, WEAK};

/// The closest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Likeness {
    Same,
    /// The document names every product of this kind by the vendor, as in `PET/CT Systems`.
    Kind,
    /// The document names a part or accessory of the product.
    Part,
    /// The product is of the named series, and its name does not settle the model.
    Series,
}

impl Name {
    /// Compares an advisory's product with an installed one. `title` is the advisory's.
    pub fn likeness(&self, own: &Self, title: &Self) -> Option<Likeness> {
        if let Some((class, line)) = self.modality().zip(own.line.as_ref()) {
            let strengths = self.field_strength().zip(own.field_strength());
            let is_same = class == line.class && strengths.is_none_or(|(named, own)| named == own);
            return is_same.then_some(Likeness::Kind);
        }
        if self.is_generic() || own.is_generic() {
            return (!own.words.is_empty() && self.folded() == own.folded())
                .then_some(Likeness::Same);
        }
        let likeness = match self.codes.is_empty() || own.codes.is_empty() {
            true => self.by_terms(own, title)?,
            false => self.by_codes(own).or_else(|| self.by_base_model(own))?,
        };
        let adds = |list: &str| own.absent_from(self).any(|term| is_among(term, list));
        if adds(COMPANIONS) && !self.shares_line(own) {
            return None;
        }
        Some(match (self.is_part, own.is_part) {
            (true, false) => Likeness::Part,
            // The version of an accessory says nothing about its device. `WLAN` marks a variant of the device.
            (false, true) if !own.has("wlan") => Likeness::Series,
            _ if adds(GENERATIONS) => Likeness::Series,
            _ => likeness,
        })
    }

    /// The class of a name that only states a modality.
    fn modality(&self) -> Option<&'static str> {
        let terms = self.terms.concat();
        let has_model = self.line.is_some() || self.codes.iter().any(|code| code.suffix != "t");
        MODALITIES.iter().find(|(word, _)| *word == terms && !has_model).map(|(_, class)| *class)
    }

    /// The tesla of a magnet: `3` for `3.0T`.
    fn field_strength(&self) -> Option<&str> {
        let mut pairs = self.words.array_windows();
        let [number, _] = pairs.find(|[number, unit]| number.is_number() && unit.text == "t")?;
        Some(number.text.trim_end_matches(".0"))
    }

    fn by_codes(&self, own: &Self) -> Option<Likeness> {
        // Most pairs end here.
        self.codes.iter().find(|named| {
            named.series.is_some() || own.codes.iter().any(|code| code.number == named.number)
        })?;
        let shares_term = self.shares_term(own);
        let covers = |named: &Code, code: &Code| self.covers(named, (own, code), shares_term);
        let (found, missing): (Vec<_>, Vec<_>) =
            self.codes.iter().partition(|named| own.codes.iter().any(|code| covers(named, code)));
        let mut extra =
            own.codes.iter().filter(|code| !found.iter().any(|named| covers(named, code)));
        // `S7-1200` and `S7-1500`
        if found.is_empty() || extra.any(|code| missing.iter().any(|named| named.is_sibling(code)))
        {
            return None;
        }
        let has_prefix = found.iter().any(|code| !code.prefix.is_empty());
        let diverge =
            self.absent_from(own).next().is_some() && own.absent_from(self).next().is_some();
        let is_same = match (&self.line, &own.line) {
            (Some(a), Some(b)) => {
                a.is_related(b) || has_prefix && a.class == b.class && shares_term
            }
            // `Pump 100` is not `Monitor 100`.
            _ if self.terms.is_empty() && own.terms.is_empty() && !has_prefix => {
                let is_within = |a: &Self, b: &Self| {
                    a.words.iter().all(|word| word.text == "model" || b.has(&word.text))
                };
                is_within(self, own) || is_within(own, self)
            }
            _ if shares_term => !diverge || found.iter().any(|code| code.is_distinctive()),
            _ => {
                !diverge
                    && (found.iter().any(|code| code.is_distinctive()) || self.terms == own.terms)
            }
        };
        is_same.then_some(Likeness::Same)
    }

    /// `8015LS` may be a variant of the named `8015`. Shorter numbers recur in unrelated models, so `EPIQ 7G` needs its brand.
    fn by_base_model(&self, own: &Self) -> Option<Likeness> {
        let is_variant = |code: &Code| {
            (code.number.len() >= 4 || code.suffix.len() == 1 && self.shares_term(own))
                && !code.suffix.is_empty()
                && self
                    .codes
                    .iter()
                    .any(|named| named.number == code.number && named.suffix.is_empty())
        };
        let at = own.codes.iter().position(is_variant)?;
        let mut base = own.clone();
        base.codes[at].suffix.clear();
        self.by_codes(&base).map(|_| Likeness::Series)
    }

    fn by_terms(&self, own: &Self, title: &Self) -> Option<Likeness> {
        if self.line.iter().zip(&own.line).any(|(a, b)| !a.is_related(b)) {
            return None;
        }
        self.terms.iter().find(|term| self.is_found_in(term, own))?;
        // The CAD program `NX` is not the ultrasound `ACUSON NX2`.
        let is_prefix = |term: &String| own.codes.iter().any(|code| code.prefix == *term);
        let is_elsewhere =
            |line: &Line| line.words.iter().all(|word| !self.has(word) && !title.has(word));
        if self.terms.iter().all(is_prefix) && own.line.as_ref().is_some_and(is_elsewhere) {
            return None;
        }
        // `Guardrails Editor` is `Alaris Guardrails Editor` without its brand.
        let brand = self
            .terms
            .split_first()
            .filter(|(_, rest)| rest.len() > 1 && *rest == own.terms && own.head().is_some());
        // A part of `Agilia Connect`, which is another name of the line, may be in any `Agilia`.
        let is_of_line = self.is_part && self.shares_line(own);
        let is_needed = |term: &&str| {
            brand.is_none()
                && (own.is_part || !is_among(term, PARTS))
                && !(is_of_line && is_among(term, WEAK))
        };
        let lacks = !self.codes.is_empty() || self.absent_from(own).any(|term| is_needed(&term));
        let extra: Vec<_> = own.absent_from(self).collect();
        let adds = !own.codes.is_empty() || !extra.is_empty();
        let is_anchored = self.shares_line(own) || self.shares_term(own);
        match (lacks, adds) {
            (true, true) => None,
            (true, false) => is_anchored.then_some(Likeness::Series),
            // `Service Monitor` and `Service Pump` share only a weak word.
            (false, false) => (is_anchored || self.terms.len() > 1 || self.ends_like(own))
                .then_some(Likeness::Same),
            (false, true) => {
                // `Essential` is not `Versana Essential`.
                let has_head =
                    own.head().is_none_or(|head| !extra.contains(&head) || title.has(head));
                let is_long = self.terms.len() > 1 && own.line.is_none();
                (self.shares_line(own) || is_anchored && (has_head || is_long))
                    .then_some(Likeness::Same)
            }
        }
    }

    fn covers(&self, named: &Code, (own, code): (&Self, &Code), shares_term: bool) -> bool {
        // An affix may be a separate word on the other side: `CT750HD` and `CT750 HD`.
        let agree = |ours: &str, theirs: &str| {
            ours == theirs
                || ours.is_empty() && self.has(theirs)
                || theirs.is_empty() && own.has(ours)
        };
        if let Some((from, to)) = named.series {
            return agree(&named.prefix, &code.prefix)
                && code.number.parse().is_ok_and(|number: u64| (from..=to).contains(&number));
        }
        // `ExactaMix 2400` is `ExactaMix EM2400`, but `LOGIQ 9` is not `LOGIQ E9`.
        let is_abridged = shares_term
            && code.number.len() >= 3
            && (named.prefix.is_empty() || code.prefix.is_empty());
        named.number == code.number
            && agree(&named.suffix, &code.suffix)
            && (is_abridged || agree(&named.prefix, &code.prefix))
    }

    /// Whether running text, such as a title or a recall's description, names this product.
    pub(crate) fn is_named_in(&self, text: &Self) -> bool {
        let has_head = self.head().is_some_and(|head| text.has(head));
        let is_listed = |code: &&Code| {
            text.codes.iter().any(|named| text.covers(named, (self, code), has_head))
        };
        let (listed, unlisted): (Vec<_>, Vec<_>) = self.codes.iter().partition(is_listed);
        if !listed.is_empty() && unlisted.is_empty() {
            let stands_alone = |code: &&Code| {
                code.is_distinctive()
                    && (self.terms.is_empty() || !code.prefix.is_empty() && code.number.len() > 1)
            };
            let has_terms = self.line.is_some() && listed.iter().any(|code| code.is_distinctive())
                || self.absent_from(text).next().is_none();
            return has_head && has_terms || listed.iter().any(stands_alone);
        }
        if unlisted.iter().any(|code| text.codes.iter().any(|named| named.is_sibling(code))) {
            return false;
        }
        let line = self.line.as_ref().filter(|line| line.words.len() > 1);
        let has_line = line.is_some_and(|line| {
            find(&text.words, &line.words.concat())
                .is_some_and(|run| text.words.get(run.end).is_none_or(|next| !next.is_number()))
        });
        let has_terms = has_head && self.absent_from(text).next().is_none();
        has_line
            || self.codes.is_empty()
                && (has_terms || self.terms.len() > 1 && text.has(&self.terms.concat()))
    }

    /// Whether two spellings name one model, and neither names a wider series.
    pub(crate) fn is_model(&self, other: &Self) -> bool {
        let is_same = |a: &Self, b: &Self| {
            a.likeness(b, &Self::default()) == Some(Likeness::Same)
                && a.absent_from(b).all(|term| a.abbreviates_line(term))
        };
        is_same(self, other) && is_same(other, self)
    }

    /// Whether a term abbreviates the end of the line's name, as `PCU` does `PC Unit`.
    pub(super) fn abbreviates_line(&self, term: &str) -> bool {
        let Some(Line { words, .. }) = &self.line else { return false };
        let initials =
            words.iter().flat_map(|word| word.chars().take(if word.len() > 2 { 1 } else { 2 }));
        term.len() > 2 && initials.collect::<String>().ends_with(term)
    }

    /// Whether the catalogue cites a document for this product.
    pub(crate) fn is_cited_from(&self, document: &str) -> bool {
        self.line.as_ref().is_some_and(|line| line.source == document)
    }

    /// The first term that identifies something.
    pub fn head(&self) -> Option<&str> {
        self.terms.iter().map(String::as_str).find(|term| !is_among(term, WEAK))
    }

    /// Whether the name or its product line has a word, in any spacing.
    pub fn has(&self, word: &str) -> bool {
        find(&self.words, word).is_some()
            || self.line.iter().flat_map(|line| &line.words).any(|own| own == word)
    }

    pub(super) fn is_generic(&self) -> bool {
        self.terms.is_empty() && self.codes.is_empty()
    }

    pub(super) fn folded(&self) -> String {
        self.words.iter().map(|word| word.text.as_str()).collect()
    }

    fn ends_like(&self, other: &Self) -> bool {
        let (a, b) = (self.folded(), other.folded());
        a.ends_with(&b) || b.ends_with(&a)
    }

    fn is_found_in(&self, term: &str, other: &Self) -> bool {
        let mut pairs =
            self.words.array_windows().filter(|[a, b]| a.text == term || b.text == term);
        other.has(term)
            || is_among(term, GENERATIONS) && other.has(&term.len().to_string())
            || pairs.any(|[a, b]| {
                other
                    .words
                    .iter()
                    .any(|word| word.text.strip_prefix(&a.text) == Some(b.text.as_str()))
            })
    }

    fn absent_from<'a>(&'a self, other: &'a Self) -> impl Iterator<Item = &'a str> {
        self.terms.iter().map(String::as_str).filter(|term| !self.is_found_in(term, other))
    }

    fn shares_term(&self, other: &Self) -> bool {
        let shares = |a: &Self, b: &Self| {
            a.terms
                .iter()
                .any(|term| term.len() > 1 && a.is_found_in(term, b) && !is_among(term, WEAK))
        };
        shares(self, other) || shares(other, self)
    }

    fn shares_line(&self, other: &Self) -> bool {
        self.line.is_some() && self.line == other.line
    }
}

impl Code {
    /// Whether two codes have the same shape, and so name different models if they differ.
    fn is_sibling(&self, other: &Self) -> bool {
        self.prefix == other.prefix
            && (!self.prefix.is_empty() || self.number.len() == other.number.len())
    }
}

impl Line {
    /// Whether the lines are equal or one is a branch of the other, as `Pyxis MedStation` is of `Pyxis`.
    fn is_related(&self, other: &Self) -> bool {
        let mut pairs = self.words.iter().zip(&other.words);
        self.class == other.class
            && pairs.all(|(a, b)| a == b || is_among(a, GENERIC) && is_among(b, GENERIC))
    }
}
