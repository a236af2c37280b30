//! Case-insensitive regular expressions, and an index that finds where any of them may match.

use std::borrow::Cow;
use std::ops::Range;
use std::sync::OnceLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind};
use regex_automata::meta::Regex;
use regex_automata::util::{interpolate, syntax};
use regex_automata::{Anchored, Input, PatternID};
use regex_syntax::hir::literal::Extractor;
use regex_syntax::hir::{Hir, HirKind};
use serde::Deserialize;

/// The size limit of one compiled expression.
const COMPILED_BYTES_MAX: usize = 256 * 1024;

/// Literals up to this total length get a DFA: faster, but up to 512 bytes for each byte.
const DFA_BYTES_MAX: usize = 1_024;

/// An expression that is compiled on first use: most never meet a text that could match.
#[derive(Debug, Deserialize)]
#[serde(from = "String")]
pub(super) struct Pattern {
    pub(super) text: String,
    regex: OnceLock<Result<Regex, String>>,
}

impl From<String> for Pattern {
    fn from(text: String) -> Self {
        Self { text, regex: OnceLock::new() }
    }
}

fn dialect() -> syntax::Config {
    syntax::Config::new().unicode(false).utf8(false).dot_matches_new_line(true)
}

fn dots(hir: &Hir) -> usize {
    match hir.kind() {
        HirKind::Literal(literal) => literal.0.split(|byte| *byte == b'.').count() - 1,
        HirKind::Capture(group) => dots(&group.sub),
        HirKind::Repetition(part) => dots(&part.sub).saturating_mul(part.min as usize),
        HirKind::Concat(parts) => parts.iter().map(dots).fold(0, usize::saturating_add),
        HirKind::Alternation(choices) => choices.iter().map(dots).min().unwrap_or(0),
        HirKind::Empty | HirKind::Class(_) | HirKind::Look(_) => 0,
    }
}

impl Pattern {
    pub(super) fn regex(&self) -> Result<&Regex, &String> {
        let compile = || {
            let config = Regex::config()
                .utf8_empty(false)
                .nfa_size_limit(Some(COMPILED_BYTES_MAX))
                .auto_prefilter(false)
                .dfa(false);
            let syntax = dialect().case_insensitive(true);
            let built = Regex::builder().configure(config).syntax(syntax).build(&self.text);
            built.map_err(|cause| match cause.syntax_error() {
                Some(cause) => cause.to_string(),
                None => format!("'{}' compiles to more than {COMPILED_BYTES_MAX} bytes", self.text),
            })
        };
        self.regex.get_or_init(compile).as_ref()
    }

    /// The least number of dots in a text that it matches.
    pub(super) fn dots(&self) -> usize {
        syntax::parse_with(&self.text, &dialect()).map_or(0, |hir| dots(&hir))
    }

    /// Whether it matches at `start`, or anywhere if that is `None`.
    pub(super) fn matches(&self, text: &str, start: Option<usize>) -> bool {
        // `is_match` would fall back to a slower engine on long texts.
        self.text.is_empty() || self.regex().is_ok_and(|one| one.find(input(text, start)).is_some())
    }

    /// Replaces `$1` and `${1}` in a template with the groups of the match at `start`.
    pub(super) fn expand<'a>(
        &self,
        template: &'a str,
        text: &'a str,
        start: Option<usize>,
    ) -> Cow<'a, str> {
        if self.text == ".+" && template == "$0" {
            return text.into();
        }
        let (true, Ok(regex)) = (template.contains('$'), self.regex()) else {
            return template.into();
        };
        let mut groups = regex.create_captures();
        regex.captures(input(text, start), &mut groups);
        let bytes = groups.interpolate_bytes(text.as_bytes(), template.as_bytes());
        String::from_utf8_lossy(&bytes).trim().to_owned().into()
    }

    /// Checks that every group that a template refers to exists.
    pub(super) fn check_template(&self, template: &str) -> Result<(), String> {
        let regex = self.regex()?;
        let (groups, mut is_valid) = (regex.captures_len(), true);
        let named =
            |name: &str| regex.group_info().to_index(PatternID::ZERO, name).or(Some(groups));
        interpolate::string(template, |at, _| is_valid &= at < groups, named, &mut String::new());
        match is_valid {
            true => Ok(()),
            false => Err(format!("'{template}' refers to a group that the pattern does not have")),
        }
    }

    /// Literals of which every match starts with one; empty if there is no such set.
    pub(super) fn prefixes(&self) -> Vec<Vec<u8>> {
        let Ok(parsed) = syntax::parse_with(&self.text, &dialect()) else { return Vec::new() };
        let found = Extractor::new().limit_class(4).limit_literal_len(24).extract(&parsed);
        let literals = found.literals().filter(|all| all.iter().all(|one| !one.is_empty()));
        literals.unwrap_or_default().iter().map(|literal| literal.as_bytes().to_vec()).collect()
    }
}

fn input(text: &str, start: Option<usize>) -> Input<'_> {
    let whole = Input::new(text);
    match start {
        Some(start) => whole.range(start..).anchored(Anchored::Yes),
        None => whole,
    }
}

/// Finds every occurrence of many literals in one pass, ignoring ASCII case.
#[derive(Debug)]
pub(super) struct Literals<Id> {
    automaton: AhoCorasick,
    ids: Vec<Id>,
}

impl<Id> Literals<Id> {
    pub(super) fn new(literals: Vec<(Id, Vec<u8>)>) -> Result<Self, String> {
        let (ids, texts): (Vec<_>, Vec<_>) = literals.into_iter().unzip();
        let is_small = texts.iter().map(Vec::len).sum::<usize>() <= DFA_BYTES_MAX;
        let kind = if is_small { AhoCorasickKind::DFA } else { AhoCorasickKind::ContiguousNFA };
        let built =
            AhoCorasick::builder().ascii_case_insensitive(true).kind(Some(kind)).build(texts);
        Ok(Self { automaton: built.map_err(|cause| cause.to_string())?, ids })
    }

    pub(super) fn find<'a>(&'a self, text: &str) -> impl Iterator<Item = (&'a Id, Range<usize>)> {
        let hits = self.automaton.find_overlapping_iter(text);
        hits.filter_map(|hit| Some((self.ids.get(hit.pattern().as_usize())?, hit.range())))
    }
}

/// Finds the patterns worth trying on a text, and where.
#[derive(Debug)]
pub(super) struct Index<Id> {
    prefixes: Literals<Id>,
    always: Vec<Id>,
}

impl<Id: Copy + Ord> Index<Id> {
    /// Takes each pattern's [`Pattern::prefixes`].
    pub(super) fn new(patterns: Vec<(Id, Vec<Vec<u8>>)>) -> Result<Self, String> {
        let (mut all, mut always) = (Vec::new(), Vec::new());
        for (id, prefixes) in patterns {
            always.extend(prefixes.is_empty().then_some(id));
            all.extend(prefixes.into_iter().map(|prefix| (id, prefix)));
        }
        Ok(Self { prefixes: Literals::new(all)?, always })
    }

    /// Patterns with their possible starts, in order.
    pub(super) fn candidates(&self, text: &str) -> Vec<(Id, Option<usize>)> {
        let hits = self.prefixes.find(text).map(|(id, range)| (*id, Some(range.start)));
        let mut found: Vec<_> = hits.chain(self.always.iter().map(|id| (*id, None))).collect();
        found.sort_unstable();
        found.dedup();
        found
    }
}
