//! Parses vendors' version strings: numbers and letters in any order, with or without separators.
//!
//! Two versions are ordered only if the comparison is unambiguous.

use std::cmp::Ordering;

/// A part of a version.
#[derive(Clone, Debug, PartialEq, Eq)]
enum Run {
    Number {
        value: u64,
        digits: usize,
        /// The number is not zero and has a leading zero. Except at the start of a version, it is
        /// then not compared with a number of another width: `1.05` may precede or follow `1.1`.
        is_padded: bool,
    },
    /// Lower-case letters, ordered alphabetically among runs of the same length: `B.02` comes after
    /// `A.09`.
    Letters(String),
    /// Letters directly followed by a number. Different families are unordered: `L81` and `U61`.
    Family(String),
}

/// Maximum length of a version, in bytes.
const BYTES_MAX: usize = 100;

/// A leading number of at least this value is taken for a year, model or part number, and is not
/// compared with one below this value.
const YEAR_MIN: u64 = 1_000;

/// A version: `3.6.7`, `B.06.18`, `012U000061`, `2.4A`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    runs: Vec<Run>,
    /// The version ends in `.x`. In an advisory, it then matches every version with this prefix.
    is_prefix: bool,
}

/// The result of comparing two versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Relation {
    /// The versions are comparable, with this order.
    Ordered(Ordering),
    /// The first version is more specific than the second: `1.5.2` and `1.5`.
    Finer,
    /// The first version is less specific than the second: `1.5` and `1.5.2`.
    Coarser,
    /// The versions cannot be ordered. They use different numbering schemes (`8.0.3` and `R8.0.3`),
    /// or their order is ambiguous (`2.0-rc1` and `2.0`).
    Unlike,
}

impl Version {
    /// Reads a version; `None` for anything else: a sentence, a date with slashes, a list,
    /// `1.0-2.0`.
    ///
    /// Accepts a leading `v` and a trailing `.x`, as in `v9.x`.
    #[must_use]
    pub fn read(text: &str) -> Option<Self> {
        let text = text.trim().to_ascii_lowercase();
        let digits_follow = |rest: &&str| rest.starts_with(|c: char| c.is_ascii_digit());
        let mut rest = text.strip_prefix('v').filter(digits_follow).unwrap_or(&text);
        let mut is_prefix = false;
        while let Some(before) = rest.strip_suffix(".x") {
            (rest, is_prefix) = (before, true);
        }
        if rest.len() > BYTES_MAX || is_span(rest) {
            return None;
        }
        let mut runs = Vec::new();
        for part in rest.split(['.', '-', '_']) {
            if part.is_empty() || !split(part, &mut runs) {
                return None;
            }
        }
        // Reject plain words. A single letter can be a revision.
        let is_word = |run: &Run| matches!(run, Run::Letters(letters) if letters.len() > 1);
        (!runs.iter().all(is_word)).then_some(Self { runs, is_prefix })
    }

    /// Compares this version with another that an advisory names.
    pub(super) fn relation(&self, named: &Self) -> Relation {
        for (at, theirs) in named.runs.iter().enumerate() {
            let Some(ours) = self.runs.get(at) else { return Relation::Coarser };
            match ours.compare(theirs, at == 0) {
                Some(Ordering::Equal) => {}
                Some(ordering) => return Relation::Ordered(ordering),
                None => return Relation::Unlike,
            }
        }
        let more = self.runs.get(named.runs.len()..).unwrap_or_default();
        let is_number = |run: &Run| matches!(run, Run::Number { .. });
        if named.is_prefix || more.iter().all(|run| matches!(run, Run::Number { value: 0, .. })) {
            Relation::Ordered(Ordering::Equal)
        } else if more.iter().all(is_number) {
            Relation::Finer
        } else {
            // Trailing letters may mark an earlier version, such as a beta or a release candidate.
            Relation::Unlike
        }
    }
}

impl Run {
    /// Orders two parts of versions. `is_first` is true for the leading parts. Returns `None` if
    /// their order is ambiguous.
    fn compare(&self, other: &Self, is_first: bool) -> Option<Ordering> {
        match (self, other) {
            (Self::Number { value: a, .. }, Self::Number { value: b, .. }) if is_first => {
                ((*a < YEAR_MIN) == (*b < YEAR_MIN)).then(|| a.cmp(b))
            }
            (
                Self::Number { value: a, digits, is_padded },
                Self::Number { value: b, digits: theirs, is_padded: padded },
            ) => (digits == theirs || !(*is_padded || *padded)).then(|| a.cmp(b)),
            (Self::Letters(a), Self::Letters(b)) => (a.len() == b.len()).then(|| a.cmp(b)),
            (Self::Family(a), Self::Family(b)) => (a == b).then_some(Ordering::Equal),
            _ => None,
        }
    }
}

/// Whether a hyphen denotes a range (`1.0-2.0`, `1-3`) rather than a part of one version (`2018-1`,
/// `5.17.1-754`).
fn is_span(text: &str) -> bool {
    let Some((from, to)) = text.split_once('-') else { return false };
    let is_small = |text: &str| text.parse::<u64>().is_ok_and(|number| number < YEAR_MIN);
    from.contains('.') && to.contains('.') || is_small(from) && is_small(to)
}

/// Splits the text between two separators into runs of digits or letters. Returns `false` for any
/// other character, an `x` wildcard or an oversized number.
fn split(part: &str, runs: &mut Vec<Run>) -> bool {
    let mut rest = part;
    while !rest.is_empty() {
        let is_number = rest.starts_with(|c: char| c.is_ascii_digit());
        let ends = |c: char| c.is_ascii_digit() != is_number || !c.is_ascii_alphanumeric();
        let (run, after) = rest.split_at(rest.find(ends).unwrap_or(rest.len()));
        if run.is_empty() || run == "x" {
            return false;
        }
        runs.push(if is_number {
            let Ok(value) = run.parse() else { return false };
            Run::Number { value, digits: run.len(), is_padded: value > 0 && run.starts_with('0') }
        } else if after.is_empty() {
            Run::Letters(run.to_owned())
        } else {
            Run::Family(run.to_owned())
        });
        rest = after;
    }
    true
}
