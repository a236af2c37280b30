//! Self-test of a fingerprint file: each example must match its own fingerprint and yield the
//! expected values.

use super::file::{Content, File};
use super::{Pack, Recognised};

/// The result of testing a file's examples.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Verdict {
    /// The number of examples that passed.
    pub right: usize,
    /// The failures in file order, each with its fingerprint's line number.
    pub wrong: Vec<(u32, Fault)>,
}

/// The reason why an example failed.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// The example's text could not be loaded.
    #[error("its text cannot be read")]
    Unreadable,
    /// No fingerprint matched.
    #[error("no fingerprint knows it")]
    Unknown,
    /// Another fingerprint, at this line, matched first.
    #[error("the fingerprint of line {0} comes first")]
    Other(u32),
    /// The named parameter is missing or has an unexpected value.
    #[error("{0} is another")]
    Value(String),
}

impl Pack {
    /// Tests every example in `file`, which must be the pack's source. `load` reads an example that
    /// is stored in a separate file.
    pub fn prove(&self, file: &File, load: impl Fn(&str) -> Option<Vec<u8>>) -> Verdict {
        let mut verdict = Verdict::default();
        for written in &file.fingerprints {
            for example in &written.examples {
                let loaded = match &example.content {
                    Content::Inline(text) => Some(text.clone()),
                    Content::File(name) => load(name),
                    Content::Unreadable => None,
                };
                let fault = match loaded {
                    None => Some(Fault::Unreadable),
                    Some(text) => fault(self.recognise(&text), written.line, &example.expected),
                };
                match fault {
                    None => verdict.right += 1,
                    Some(fault) => verdict.wrong.push((written.line, fault)),
                }
            }
        }
        verdict
    }
}

fn fault(known: Option<Recognised<'_>>, line: u32, expected: &[(String, String)]) -> Option<Fault> {
    let Some(Recognised { fingerprint, values }) = known else { return Some(Fault::Unknown) };
    if fingerprint.line != line {
        return Some(Fault::Other(fingerprint.line));
    }
    let says = |(name, value): &&(String, String)| {
        values.iter().any(|(said, text)| said == name && text == value)
    };
    let other = expected.iter().find(|expected| !says(expected));
    other.map(|(name, _)| Fault::Value(name.clone()))
}
