//! A prefilter that selects the expressions whose required literals occur in a text.
//!
//! One Aho-Corasick pass finds the literals of all expressions, so hundreds of expressions cost
//! little more than one. Literals are compared without regard to ASCII case, so the filter also
//! serves case-insensitive expressions. It never excludes an expression that matches.

use aho_corasick::{AhoCorasick, MatchKind};
use regex_syntax::hir::{Class, ClassBytesRange, Hir, HirKind};

/// Maximum number of alternative literals per expression. More would filter poorly.
const PARTS_MAX: usize = 32;

/// Minimum length of a literal, in bytes. Shorter ones occur in nearly every text.
const PART_BYTES_MIN: usize = 2;

/// Finds the expressions that may match a text.
#[derive(Debug)]
pub(super) struct Filter {
    parts: AhoCorasick,
    /// For each literal, the index of the expression that requires it.
    needed_by: Vec<usize>,
    /// The expressions without a usable literal, which are always candidates.
    always: Vec<usize>,
}

impl Filter {
    /// Builds a filter. Returns `None` if the literals exceed the automaton's limits.
    pub(super) fn new(expressions: &[Hir]) -> Option<Self> {
        let (mut parts, mut needed_by, mut always) = (Vec::new(), Vec::new(), Vec::new());
        for (index, expression) in expressions.iter().enumerate() {
            match needs(expression).parts() {
                Some(needed) => {
                    needed_by.extend(needed.iter().map(|_| index));
                    parts.extend(needed);
                }
                None => always.push(index),
            }
        }
        let mut builder = AhoCorasick::builder();
        builder.match_kind(MatchKind::Standard).ascii_case_insensitive(true);
        Some(Self { parts: builder.build(&parts).ok()?, needed_by, always })
    }

    /// The indices of the expressions that may match, in ascending order.
    pub(super) fn candidates(&self, text: &[u8]) -> Vec<usize> {
        let met = self.parts.find_overlapping_iter(text).map(|part| part.pattern().as_usize());
        let met = met.filter_map(|part| self.needed_by.get(part));
        let mut candidates: Vec<usize> = met.chain(&self.always).copied().collect();
        candidates.sort_unstable();
        candidates.dedup();
        candidates
    }
}

/// The literals that an expression's matches require, in lower case. Comparisons ignore ASCII case.
enum Needs {
    /// Every match equals this literal.
    Exactly(Vec<u8>),
    /// Every match contains one of these literals.
    OneOf(Vec<Vec<u8>>),
    /// No required literal is known.
    Unknown,
}

impl Needs {
    /// The literals to search for, if they are selective enough.
    fn parts(self) -> Option<Vec<Vec<u8>>> {
        let parts = match self {
            Self::Exactly(text) => vec![text],
            Self::OneOf(parts) => parts,
            Self::Unknown => return None,
        };
        let says_enough = parts.len() <= PARTS_MAX && shortest(&parts) >= PART_BYTES_MIN;
        says_enough.then_some(parts)
    }

    fn one_of(parts: Option<Vec<Vec<u8>>>) -> Self {
        parts.map_or(Self::Unknown, Self::OneOf)
    }
}

fn shortest(parts: &[Vec<u8>]) -> usize {
    parts.iter().map(Vec::len).min().unwrap_or(0)
}

fn needs(expression: &Hir) -> Needs {
    match expression.kind() {
        HirKind::Empty | HirKind::Look(_) => Needs::Exactly(Vec::new()),
        HirKind::Literal(literal) => Needs::Exactly(literal.0.to_ascii_lowercase()),
        HirKind::Class(class) => {
            letter(class).map_or(Needs::Unknown, |letter| Needs::Exactly(vec![letter]))
        }
        HirKind::Capture(group) => needs(&group.sub),
        HirKind::Repetition(repeated) if repeated.min > 0 => {
            Needs::one_of(needs(&repeated.sub).parts())
        }
        HirKind::Repetition(_) => Needs::Unknown,
        HirKind::Concat(sequence) => needs_of_all(sequence),
        HirKind::Alternation(branches) => {
            let branches: Option<Vec<_>> = branches.iter().map(|one| needs(one).parts()).collect();
            Needs::one_of(branches.map(|branches| branches.concat()))
        }
    }
}

/// The byte that a class matches, in lower case, such as `a` for `[Aa]`. Returns `None` for a
/// Unicode class, or if the members differ in more than case.
fn letter(class: &Class) -> Option<u8> {
    let Class::Bytes(class) = class else { return None };
    let first = class.iter().next()?.start().to_ascii_lowercase();
    let is_it = |range: &ClassBytesRange| {
        range.start() == range.end() && range.start().to_ascii_lowercase() == first
    };
    class.iter().all(is_it).then_some(first)
}

/// The most selective requirement among a concatenation's members. Adjacent exact literals are
/// joined first.
fn needs_of_all(sequence: &[Hir]) -> Needs {
    let (mut exact, mut found) = (Vec::new(), Vec::new());
    for member in sequence {
        match needs(member) {
            Needs::Exactly(text) => exact.extend(text),
            other => {
                found.push(Needs::Exactly(std::mem::take(&mut exact)).parts());
                found.push(other.parts());
            }
        }
    }
    if found.is_empty() {
        return Needs::Exactly(exact);
    }
    found.push(Needs::Exactly(exact).parts());
    Needs::one_of(found.into_iter().flatten().max_by_key(|parts| shortest(parts)))
}
