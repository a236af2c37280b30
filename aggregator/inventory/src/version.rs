//! Versions as manufacturers write them. Two are ordered only if every usual scheme agrees on the order.

use std::cmp::Ordering;

use crate::words::{has_digit, is_among};

const BYTES_MAX: usize = 100;

/// Words that introduce a version: `Rev 2.6.1`.
pub const LABELS: &str =
    "firmware fw rel release releases rev revision revisions software sw ver version versions";

/// Words that number an update of a release: `4.20 SR1`.
const UPDATES: &str = "build hf hotfix mr p patch sp sr upd update";

/// Short words that are not the name of a release series, as `HD` is in `HD 16`.
const PROSE: &str = "all but ca no not pre to jan feb mar apr may jun jul aug sep oct nov dec";

#[derive(Clone, Debug, PartialEq, Eq)]
enum Run {
    Number {
        value: u64,
        digits: String,
    },
    /// Ordered letters: `B.02` follows `A.09`.
    Letters(String),
    /// Letters directly before a number. They have no order: `L81` and `U61` are regional builds.
    Series(String),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Version {
    pub written: String,
    runs: Vec<Run>,
    /// Stands for every version that starts with it: `12.x`, or the revision `M`.
    is_prefix: bool,
}

/// The position of an installed version relative to one in an advisory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Relation {
    Ordered(Ordering),
    /// `1.5.2` against `1.5`.
    Finer,
    /// `1.5` against `1.5.2`.
    Coarser,
    /// The numbering schemes differ.
    Unlike,
}

impl Version {
    /// `None` for prose, lists and spans.
    pub fn read(text: &str) -> Option<Self> {
        if text.len() > BYTES_MAX {
            return None;
        }
        let mut lower = text.to_ascii_lowercase().replace("service pack", "sp");
        // Cisco's `12.2(55)SE5`
        if !lower.trim().contains(' ') && !lower.starts_with('(') {
            lower = lower.trim_end_matches(')').replace(").", ".").replace(['(', ')'], ".");
        }
        let lower = lower.replace(['(', ')'], " ");
        let joined = join(without_labels(lower.trim()))?;
        let mut rest = joined.as_str();
        while let Some(before) = [".x", ".xx", ".*"].iter().find_map(|end| rest.strip_suffix(end)) {
            rest = before;
        }
        if span(rest).is_some() {
            return None;
        }
        let mut runs = Vec::new();
        rest.split(['.', '-', '_', '+']).try_for_each(|part| split(part, &mut runs))?;
        let is_revision = matches!(&runs[..], [Run::Letters(letter)] if letter.len() == 1);
        // `F.0.G.0` is a list with the wrong separator.
        let is_list = matches!(
            runs[..],
            [Run::Letters(_), Run::Number { .. }, Run::Letters(_), Run::Number { .. }]
        );
        let is_version = is_revision || !is_list && runs.iter().any(|run| run.number().is_some());
        let is_prefix = is_revision || rest.len() < joined.len();
        is_version.then(|| Self { written: text.trim().to_owned(), runs, is_prefix })
    }

    /// Whether this is one large number, which may be a model or a version without its dots.
    pub fn is_bare(&self) -> bool {
        matches!(self.runs[..], [Run::Number { value: 100.., .. }]) && !self.is_prefix
    }

    /// The numbers of `VM5.0`; `None` unless two or more follow the name of a series.
    pub fn without_series(&self) -> Option<Self> {
        let [Run::Series(_), rest @ ..] = &self.runs[..] else { return None };
        (rest.len() > 1).then(|| Self { runs: rest.to_vec(), ..self.clone() })
    }

    pub fn relation(&self, named: &Self) -> Relation {
        let are_zeros = |runs: &[Run]| runs.iter().all(|run| run.number() == Some(0));
        if let (Some(ours), Some(theirs)) = (self.major(), named.major()) {
            // A year or a part number is not comparable with a count from 1.
            let large = if self.is_bare() && named.runs.len() > 1 { 100 } else { 1_000 };
            if (ours < large) != (theirs < large) {
                return Relation::Unlike;
            }
        }
        for (at, (ours, theirs)) in self.runs.iter().zip(&named.runs).enumerate() {
            match ours.compare(theirs, at == 0) {
                Some(Ordering::Equal) => {}
                Some(ordering) => return Relation::Ordered(ordering),
                None => return Relation::Unlike,
            }
        }
        let shared = self.runs.len().min(named.runs.len());
        match (&self.runs[shared..], &named.runs[shared..]) {
            (_, []) if named.is_prefix => Relation::Ordered(Ordering::Equal),
            ([], _) if self.is_prefix => Relation::Coarser,
            (more, []) if are_zeros(more) => Relation::Ordered(Ordering::Equal),
            ([], less) if shared > 1 && are_zeros(less) => Relation::Ordered(Ordering::Equal),
            ([], _) => Relation::Coarser,
            (more, _) => match more.iter().find(|run| run.number() != Some(0)) {
                Some(Run::Letters(letter)) if letter.len() == 1 => Relation::Finer,
                // `HD16.0_V02` is a build of the series `HD 16`.
                Some(Run::Series(word)) if word == "v" => Relation::Finer,
                // Other letters may mark a pre-release.
                Some(Run::Letters(word) | Run::Series(word)) if !is_among(word, UPDATES) => {
                    Relation::Unlike
                }
                _ => Relation::Finer,
            },
        }
    }

    /// The version that a spreadsheet may have turned into this one: the named `3.40` for `3.4`, or `2.2.3` for `2.2.2003`.
    pub fn before_spreadsheet<'a>(
        &self,
        mut named: impl Iterator<Item = &'a Self>,
    ) -> Option<Self> {
        match self.before_date() {
            Some(original) => named.all(|one| !one.has_large_number()).then_some(original),
            None => named.find(|one| self.is_trimmed(one)).cloned(),
        }
    }

    /// Whether this is a decimal number without the trailing zeros that `other` has.
    fn is_trimmed(&self, other: &Self) -> bool {
        match (&self.runs[..], &other.runs[..]) {
            ([major, Run::Number { digits, .. }], [theirs, Run::Number { digits: padded, .. }]) => {
                major == theirs && digits != padded && digits == padded.trim_end_matches('0')
            }
            _ => false,
        }
    }

    /// The version that a spreadsheet shows as this one after reading it as a date.
    fn before_date(&self) -> Option<Self> {
        match self.runs.iter().map(Run::number).collect::<Vec<_>>()[..] {
            [Some(first @ 1..=31), Some(second @ 1..=31), Some(year @ 1930..=2049)]
                if first.min(second) <= 12 =>
            {
                Self::read(&format!("{first}.{second}.{}", year % 100))
            }
            _ => None,
        }
    }

    /// Whether any part is as large as a build number or a year.
    pub(super) fn has_large_number(&self) -> bool {
        self.runs.iter().any(|run| run.number() >= Some(1_000))
    }

    fn major(&self) -> Option<u64> {
        self.runs.first()?.number()
    }
}

impl Run {
    const fn number(&self) -> Option<u64> {
        if let Self::Number { value, .. } = self { Some(*value) } else { None }
    }

    fn compare(&self, other: &Self, is_first: bool) -> Option<Ordering> {
        match (self, other) {
            (Self::Number { value: a, digits }, Self::Number { value: b, digits: theirs }) => {
                // `1.05` precedes `1.1` as a decimal and follows it as a count.
                let is_padded =
                    *a > 0 && digits.starts_with('0') || *b > 0 && theirs.starts_with('0');
                (is_first || !is_padded || digits.cmp(theirs) == a.cmp(b)).then(|| a.cmp(b))
            }
            (Self::Letters(a), Self::Letters(b)) => (a.len() == b.len()).then(|| a.cmp(b)),
            (Self::Letters(a) | Self::Series(a), Self::Letters(b) | Self::Series(b)) => {
                (a == b).then_some(Ordering::Equal)
            }
            _ => None,
        }
    }
}

/// Whether a text is a date such as `04-Feb` or `04.02.2021`, which spreadsheets make of versions.
pub fn is_date(text: &str) -> bool {
    const MONTHS: &str = "jan feb mar mrz apr may mai jun jul aug sep sept oct okt nov dec dez";
    let is_day = |part: &str| matches!(part.parse::<u8>(), Ok(1..=31));
    let parts: Vec<&str> = text.trim().split(['.', '-', '/']).map(str::trim).collect();
    match parts[..] {
        [day, month] | [day, month, _] if is_among(month, MONTHS) => is_day(day),
        // Without the padding, `1.2.2005` is more likely a build number.
        [first, second, year] => {
            [first, second].into_iter().all(|part| part.len() == 2 && is_day(part))
                && matches!(year.parse::<u16>(), Ok(1930..=2099))
        }
        _ => false,
    }
}

fn without_labels(mut text: &str) -> &str {
    loop {
        let (word, after) =
            text.split_at(text.find(|c: char| !c.is_ascii_alphabetic()).unwrap_or(0));
        let rest = after.trim_start_matches([' ', '.', ':', '-', '_']);
        let is_label = match word {
            "v" => rest.starts_with(|c: char| c.is_ascii_digit()),
            "r" => after.starts_with(|c: char| c.is_ascii_digit()) && after.contains('.'),
            _ => is_among(word, LABELS),
        };
        if !is_label {
            return text;
        }
        text = rest;
    }
}

/// Removes the spaces from `hd 16` and `1.3.1 build 13`; `None` for prose.
fn join(text: &str) -> Option<String> {
    let mut words = text.split_whitespace();
    let mut joined = words.next()?.to_owned();
    let mut takes_number = (2..=3).contains(&joined.len())
        && joined.bytes().all(|byte| byte.is_ascii_alphabetic())
        && !is_among(&joined, PROSE);
    for word in words {
        let letters = word.trim_end_matches(|c: char| c.is_ascii_digit());
        if is_among(letters, UPDATES) || letters.len() == 1 && word.len() > 1 {
            joined.push('.');
        } else if !(takes_number && word.starts_with(|c: char| c.is_ascii_digit())) {
            return None;
        }
        joined.push_str(word);
        takes_number = is_among(word, UPDATES);
    }
    Some(joined)
}

/// The ends of `1.0-2.0`, `1-3` or `J-M`. `2018-1`, `01-05` and `5.17.1-754` are single versions.
pub fn span(text: &str) -> Option<(&str, &str)> {
    let (from, to) = text.split_once(['-', '–'])?;
    let shapes: [fn(&str) -> bool; 3] = [
        |end| {
            end.contains('.') && end.chars().filter(|c| c.is_alphabetic() && *c != 'x').count() < 2
        },
        |end| end.parse::<u16>().is_ok_and(|number| number < 1_000) && !end.starts_with('0'),
        |end| matches!(end.as_bytes(), [letter] if letter.is_ascii_alphabetic()),
    ];
    shapes.iter().any(|has| has(from) && has(to)).then_some((from, to))
}

/// Appends the runs between two separators; `None` for other characters or an inner wildcard.
fn split(part: &str, runs: &mut Vec<Run>) -> Option<()> {
    let mut rest = part;
    loop {
        let is_number = rest.starts_with(|c: char| c.is_ascii_digit());
        let ends = |c: char| c.is_ascii_digit() != is_number || !c.is_ascii_alphanumeric();
        let (run, after) = rest.split_at(rest.find(ends).unwrap_or(rest.len()));
        runs.push(match run {
            "" | "x" | "xx" => return None,
            _ if is_number => Run::Number { value: run.parse().ok()?, digits: run.to_owned() },
            _ if after.is_empty() => Run::Letters(run.to_owned()),
            _ => Run::Series(run.to_owned()),
        });
        if after.is_empty() {
            return Some(());
        }
        rest = after;
    }
}

/// False for placeholders such as `N/A` and `0`.
pub fn is_version(text: &str) -> bool {
    (has_digit(text) || Version::read(text).is_some()) && !text.chars().all(|c| "0.".contains(c))
}
