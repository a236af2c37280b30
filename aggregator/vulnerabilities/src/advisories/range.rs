//! Version ranges in `vers` notation (CSAF section 3.1.2.3), with comparators, or in English.
//!
//! A range that is only partly understood can confirm a version and never excludes one.

use std::cmp::Ordering::{self, Equal, Greater, Less};

use wardmesh_inventory::version::{LABELS, Relation, Version, is_date, span};
use wardmesh_inventory::words::is_among;

/// Enough for a list of several hundred versions.
pub(super) const BYTES_MAX: usize = 4_096;

pub(crate) const NOT_UNDERSTOOD: &str = "the advisory's versions are not understood";

pub(super) const CHANGED_BY_SPREADSHEET: Membership = Membership::Undecided(
    "a spreadsheet may have changed an affected version into the installed one",
);

/// Phrases and their comparators, longest first. `to` joins the two ends of a span.
const PHRASES: &[(&str, &str)] = &[
    ("up to but not including", "<"),
    ("up to and including", "to"),
    ("prior to and including", "<="),
    ("up to", "to"),
    ("through", "to"),
    ("thru", "to"),
    ("-", "to"),
    ("–", "to"),
    ("prior to", "<"),
    ("earlier than", "<"),
    ("older than", "<"),
    ("lower than", "<"),
    ("less than", "<"),
    ("later than", ">"),
    ("newer than", ">"),
    ("greater than", ">"),
    ("after", ">"),
    ("from", ">="),
    ("since", ">="),
];

const DOWNWARDS: &str = "before below earlier lower older previous prior";
const UPWARDS: &str = "above greater higher later newer";
const COMPARATORS: &str = "< <= > >= = == != to before below";

#[derive(Clone, Debug, PartialEq, Eq)]
struct Bound {
    version: Version,
    included: bool,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Interval {
    from: Option<Bound>,
    to: Option<Bound>,
}

/// The default is a range of which nothing is understood.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Range {
    intervals: Vec<Interval>,
    listed: Vec<Version>,
    excluded: Vec<Version>,
    /// In `vers`, `1.5` does not stand for `1.5.1`.
    is_exact: bool,
    pub is_complete: bool,
}

/// Ordered so that the minimum is a union and the maximum an intersection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Membership {
    Inside,
    Undecided(&'static str),
    Outside,
}

impl Range {
    pub fn all() -> Self {
        Self { intervals: vec![Interval::default()], is_complete: true, ..Self::default() }
    }

    pub fn read(text: &str) -> Self {
        if text.len() > BYTES_MAX {
            return Self::default();
        }
        let vers = text.trim().strip_prefix("vers:").and_then(|vers| vers.split_once('/'));
        let words = tokens(vers.map_or(text, |(_, range)| range));
        let words: Vec<&str> = words.iter().map(String::as_str).collect();
        let words = match &words[..] {
            [all] if is_among(all, "* all any") => return Self::all(),
            [all, rest @ ..] if is_among(all, "all any") => rest,
            words => words,
        };
        let mut range = Self { is_exact: vers.is_some(), is_complete: true, ..Self::default() };
        for item in items(words) {
            let added = constraints(&item).and_then(|constraints| {
                constraints.into_iter().try_for_each(|(sign, version)| range.add(sign, version))
            });
            range.is_complete &= added.is_some();
        }
        if !range.is_complete {
            // The unread text may have been the other bound.
            range.intervals.retain(|one| one.from.is_some() && one.to.is_some());
        } else if range.intervals.is_empty() && range.listed.is_empty() {
            range.intervals.push(Interval::default());
        }
        range
    }

    /// `None` if the bounds are out of order.
    fn add(&mut self, sign: &str, version: Version) -> Option<()> {
        let bound = Bound { version, included: is_among(sign, "<= >= to") };
        let follows = |other: &Option<Bound>| {
            let relation = other.as_ref().map(|other| bound.version.relation(&other.version));
            !matches!(relation, Some(Relation::Ordered(Less) | Relation::Unlike))
        };
        match (sign, self.intervals.last_mut()) {
            ("=" | "==", _) => self.listed.push(bound.version),
            ("!=", _) => self.excluded.push(bound.version),
            (">" | ">=", Some(last)) if !follows(&last.to) => return None,
            (">" | ">=", _) => self.intervals.push(Interval { from: Some(bound), to: None }),
            (_, Some(last)) if last.to.is_none() => {
                last.to = Some(follows(&last.from).then_some(bound)?)
            }
            _ => self.intervals.push(Interval { from: None, to: Some(bound) }),
        }
        Some(())
    }

    /// The same range, where a listed version does not stand for its updates.
    pub(crate) fn exact(self) -> Self {
        Self { is_exact: true, ..self }
    }

    pub fn is_all(&self) -> bool {
        self.excluded.is_empty() && self.intervals == [Interval::default()]
    }

    pub(super) fn is_list(&self) -> bool {
        self.intervals.is_empty()
    }

    pub fn contains(&self, version: &str) -> Membership {
        if self.is_all() {
            return Membership::Inside;
        }
        if is_date(version) {
            return Membership::Undecided("the installed version looks like a date");
        }
        let Some(version) = Version::read(version) else {
            return Membership::Undecided("the installed version is not understood");
        };
        match self.place(&version) {
            Membership::Outside if self.has_original_of(&version) => CHANGED_BY_SPREADSHEET,
            membership => membership,
        }
    }

    fn has_original_of(&self, version: &Version) -> bool {
        let bounds = self.intervals.iter().flat_map(|one| one.from.iter().chain(&one.to));
        let original =
            version.before_spreadsheet(bounds.map(|bound| &bound.version).chain(&self.listed));
        original.is_some_and(|original| self.place(&original) == Membership::Inside)
    }

    fn place(&self, version: &Version) -> Membership {
        let listed = self.listed.iter().map(|named| match version.relation(named) {
            Relation::Ordered(Equal) => Membership::Inside,
            Relation::Finer if !self.is_exact => Membership::Inside,
            Relation::Ordered(_) if named.is_bare() && !self.is_exact => {
                Membership::Undecided("the advisory's number may be a model")
            }
            Relation::Ordered(_) => Membership::Outside,
            other => undecided(other),
        });
        let within = self.intervals.iter().map(|one| one.contains(version));
        let is_excluded =
            self.excluded.iter().any(|named| version.relation(named) == Relation::Ordered(Equal));
        match listed.chain(within).min().filter(|_| !is_excluded) {
            Some(Membership::Inside) => Membership::Inside,
            _ if !self.is_complete => Membership::Undecided(NOT_UNDERSTOOD),
            other => other.unwrap_or(Membership::Outside),
        }
    }

    /// The exclusive upper bound that an affected version has to reach.
    pub fn first_unaffected(&self, version: Option<&str>) -> Option<&str> {
        let version = version.and_then(Version::read);
        let interval = self.intervals.iter().rfind(|one| {
            version.as_ref().is_none_or(|version| one.contains(version) == Membership::Inside)
        })?;
        let bound = &interval.to.as_ref()?.version.written;
        (self.contains(bound) == Membership::Outside).then_some(bound.as_str())
    }
}

impl Interval {
    fn contains(&self, version: &Version) -> Membership {
        let sides = [(&self.from, Greater), (&self.to, Less)].into_iter();
        let sides = sides.filter_map(|(bound, side)| {
            let Bound { version: named, included } = bound.as_ref()?;
            // `1.5.8` is within `<= VM5.0`. Without the series, the numbers can confirm and never exclude.
            let bare =
                named.without_series().map(|bare| admits(version.relation(&bare), *included, side));
            let own = admits(version.relation(named), *included, side);
            Some(bare.filter(|bare| *bare == Membership::Inside).unwrap_or(own))
        });
        sides.max().unwrap_or(Membership::Inside)
    }
}

/// Tests a version against a bound, given their relation. The range lies on `side` of the bound.
pub(super) fn admits(relation: Relation, included: bool, side: Ordering) -> Membership {
    let is_inside = match relation {
        Relation::Ordered(Equal) => included,
        Relation::Ordered(ordering) => ordering == side,
        // `<=2.3` may or may not cover 2.3.1, but `>=2.3` does and `<2.3` does not.
        Relation::Finer if included == (side == Greater) => included,
        other => return undecided(other),
    };
    if is_inside { Membership::Inside } else { Membership::Outside }
}

pub(super) const fn undecided(relation: Relation) -> Membership {
    Membership::Undecided(match relation {
        Relation::Finer => "the installed version is more specific than the advisory's",
        Relation::Coarser => "the installed version is less specific than the advisory's",
        _ => "the installed version and the advisory's use different numbering schemes",
    })
}

/// Splits a range into words, comparators and separators, and translates [`PHRASES`].
fn tokens(text: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut was_sign = false;
    for letter in text.replace('≤', "<=").replace('≥', ">=").trim().trim_end_matches('.').chars()
    {
        let is_sign = "<>=!".contains(letter);
        if is_sign != std::mem::replace(&mut was_sign, is_sign) {
            spaced.push(' ');
        }
        match letter {
            // Possibly a decimal comma.
            ',' if !text.contains('.') && !text.contains(", ") => spaced.push(letter),
            '|' | ',' | ';' | '&' => spaced.push_str(" | "),
            _ => spaced.push(letter),
        }
    }
    let words = spaced
        .split_whitespace()
        .filter(|word| !is_among(word.trim_end_matches(['.', ':']), LABELS));
    let mut words: Vec<String> = words.map(str::to_owned).collect();
    for (phrase, sign) in PHRASES {
        let length = phrase.split(' ').count();
        let is_phrase = |some: &[String]| {
            some.iter().zip(phrase.split(' ')).all(|(a, b)| a.eq_ignore_ascii_case(b))
        };
        while let Some(at) = words.windows(length).position(is_phrase) {
            words.splice(at..at + length, [(*sign).to_owned()]);
        }
    }
    words
}

/// Splits at separators, and turns `2.3 and below` into `<= 2.3`.
fn items<'a>(words: &[&'a str]) -> Vec<Vec<&'a str>> {
    let mut items: Vec<Vec<&str>> = Vec::new();
    for item in words.split(|word| is_among(word, "| / and or")) {
        match (item, items.last_mut()) {
            ([], Some(_)) => {}
            ([word] | ["all", word], Some(last)) if is_among(word, DOWNWARDS) => {
                last.insert(0, "<=")
            }
            ([word] | ["all", word], Some(last)) if is_among(word, UPWARDS) => last.insert(0, ">="),
            _ => items.push(item.to_vec()),
        }
    }
    items
}

fn constraints<'a>(item: &[&'a str]) -> Option<Vec<(&'a str, Version)>> {
    let read = |sign: &'a str, words: &[&str]| Some((sign, Version::read(&words.join(" "))?));
    let is_sign = |word: &str| is_among(word, COMPARATORS);
    let parts: Vec<&[&str]> = item.chunk_by(|_, next| !is_sign(next)).collect();
    match parts[..] {
        [[sign, ..], ..] if is_sign(sign) => {
            parts.iter().map(|part| read(part[0], &part[1..])).collect()
        }
        [from, [sign, to @ ..]] if is_among(sign, "to before") => {
            Some(vec![read(">=", from)?, read(sign, to)?])
        }
        [[word]] => match span(word) {
            Some((from, to)) => Some(vec![read(">=", &[from])?, read("<=", &[to])?]),
            None => Some(vec![read("=", &[*word])?]),
        },
        [words] if words.iter().all(|word| word.contains('.')) => {
            words.chunks(1).map(|word| read("=", word)).collect()
        }
        [words] => Some(vec![read("=", words)?]),
        _ => None,
    }
}
