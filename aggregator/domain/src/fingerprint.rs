//! Identifies products and versions in banners, with fingerprints in recog's XML format. No I/O.
//!
//! [`File`] parses a fingerprint file, [`Pack::new`] compiles it, and [`Pack::recognise`] matches a
//! text against it.
//!
//! The text is untrusted, so matching takes time linear in its length. A pattern that cannot be
//! matched in linear time is returned as [`Refused`] with a reason, never dropped silently.

use regex_automata::meta::Regex;
use regex_automata::{Input, util::syntax};
use regex_syntax::hir::Hir;

mod class;
mod examples;
mod file;
mod filter;
mod pattern;
#[cfg(test)]
mod tests;
mod value;

pub use examples::{Fault, Verdict};
pub use file::{Content, Example, File, FileError, Written, WrittenParam};
use filter::Filter;
use value::Param;

/// Maximum number of bytes of a text that are matched. Recog's longest example has 838.
pub const TEXT_BYTES_MAX: usize = 4 * 1024;

/// Maximum size of a compiled expression, in bytes. Recog's expressions average 8 KiB.
const EXPRESSION_BYTES_MAX: usize = 1024 * 1024;

/// The fingerprints of a file, ready to recognise texts.
#[derive(Debug)]
pub struct Pack {
    filter: Option<Filter>,
    fingerprints: Vec<Fingerprint>,
}

/// A compiled fingerprint.
#[derive(Debug)]
pub struct Fingerprint {
    /// The fingerprint's line number in its file.
    pub line: u32,
    /// The description given in the file.
    pub description: String,
    /// The stated certainty, per mille, if any.
    pub certainty: Option<u16>,
    expression: Regex,
    params: Vec<Param>,
}

/// A fingerprint that cannot be used, and why.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("line {line}, {description}: {reason}")]
pub struct Refused {
    /// The fingerprint's line number in its file.
    pub line: u32,
    /// The description given in the file.
    pub description: String,
    /// A code such as `look_ahead`, or a message about an unknown flag or an invalid expression.
    pub reason: String,
}

/// The result of a successful match.
#[derive(Clone, Debug)]
pub struct Recognised<'a> {
    /// The fingerprint that matched.
    pub fingerprint: &'a Fingerprint,
    /// Parameters such as `service.version` with their values, in the file's order.
    pub values: Vec<(&'a str, String)>,
}

impl Pack {
    /// Compiles the fingerprints of a file; those that cannot be used come back with the reason.
    #[must_use]
    pub fn new(file: &File) -> (Self, Vec<Refused>) {
        let (mut fingerprints, mut expressions, mut refused) = (Vec::new(), Vec::new(), Vec::new());
        for written in &file.fingerprints {
            match compile(written) {
                Ok((fingerprint, expression)) => {
                    fingerprints.push(fingerprint);
                    expressions.push(expression);
                }
                Err(reason) => {
                    let (line, description) = (written.line, written.description.clone());
                    refused.push(Refused { line, description, reason });
                }
            }
        }
        (Self { filter: Filter::new(&expressions), fingerprints }, refused)
    }

    /// Returns the result of the first fingerprint, in file order, that matches `text`. Only the
    /// first [`TEXT_BYTES_MAX`] bytes are examined.
    #[must_use]
    pub fn recognise(&self, text: &[u8]) -> Option<Recognised<'_>> {
        let text = text.get(..TEXT_BYTES_MAX).unwrap_or(text);
        let candidates = match &self.filter {
            Some(filter) => filter.candidates(text),
            None => (0..self.fingerprints.len()).collect(),
        };
        let mut candidates = candidates.into_iter().filter_map(|at| self.fingerprints.get(at));
        candidates.find_map(|fingerprint| {
            let values = fingerprint.match_text(text)?;
            Some(Recognised { fingerprint, values })
        })
    }
}

impl Fingerprint {
    fn match_text(&self, text: &[u8]) -> Option<Vec<(&str, String)>> {
        let mut groups = self.expression.create_captures();
        // Use a temporary cache: keeping one for each of thousands of expressions would take more
        // memory than the expressions themselves.
        let mut cache = self.expression.create_cache();
        self.expression.search_captures_with(&mut cache, &Input::new(text), &mut groups);
        let group = |index| text.get(groups.get_group(index)?.range());
        groups.is_match().then(|| value::fill(&self.params, group))
    }
}

fn compile(written: &Written) -> Result<(Fingerprint, Hir), String> {
    let options = pattern::Options::of(&written.flags);
    let options = options.map_err(|flag| format!("unknown flag {flag}"))?;
    let expression = pattern::translate(&written.pattern, options)?;
    let bytes = syntax::Config::new().utf8(false);
    let parsed = syntax::parse_with(&expression, &bytes).map_err(|cause| cause.to_string())?;
    let compiled = automaton(&parsed)?;
    let params = value::params(&written.params);
    if value::last_group(&params) >= compiled.captures_len() {
        return Err("group_missing".to_owned());
    }
    let Written { line, description, certainty, .. } = written;
    let (line, description, certainty) = (*line, description.clone(), *certainty);
    Ok((Fingerprint { line, description, certainty, expression: compiled, params }, parsed))
}

/// Compiles an expression without the DFA engines, which are faster on long texts but take five
/// times the memory.
fn automaton(expression: &Hir) -> Result<Regex, String> {
    let config = Regex::config()
        .utf8_empty(false)
        .nfa_size_limit(Some(EXPRESSION_BYTES_MAX))
        .onepass(false)
        .hybrid(false)
        .dfa(false);
    let built = Regex::builder().configure(config).build_from_hir(expression);
    built.map_err(|cause| match cause.size_limit() {
        Some(_) => "larger_than_allowed".to_owned(),
        None => cause.to_string(),
    })
}
