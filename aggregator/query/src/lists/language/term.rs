//! A term of a filter, bound to the fields of one kind of row.

use super::condition::Condition;
use super::syntax::{Token, tokens, tokens_within_limits};
use super::{Cell, Context, Mistake, Path, Schema, Test, Type};

#[derive(Clone, Debug)]
pub enum Subject {
    Field(Path),
    /// A part of the row's searchable text.
    Word(String),
    /// `q:`, the released search: a phrase or, if no selected row has it, each of its words.
    Phrase(String),
}

#[derive(Clone, Debug)]
pub struct Term {
    /// As it was written.
    pub text: String,
    pub position: usize,
    pub is_negated: bool,
    pub subject: Subject,
    /// A cell must pass one of them.
    pub tests: Vec<Test>,
    /// The condition as people read it: `is not Retired`.
    pub words: String,
    /// It stands for a released parameter, which compares stored values: no name, notation or `unknown` widens it.
    pub is_literal: bool,
}

impl Schema {
    /// Reads a filter. A row must pass all of its terms.
    pub fn terms(&self, filter: &str, context: &Context) -> Result<Vec<Term>, Mistake> {
        tokens_within_limits(filter)?.iter().map(|token| self.term(token, context)).collect()
    }

    /// The same for a translation of released parameters, which have limits of their own.
    pub fn translated_terms(&self, filter: &str, context: &Context) -> Result<Vec<Term>, Mistake> {
        tokens(filter)?.iter().map(|token| self.term(token, context)).collect()
    }

    fn term(&self, token: &Token<'_>, context: &Context) -> Result<Term, Mistake> {
        let Token { position, is_negated, .. } = *token;
        let name = token.name.map(str::to_lowercase);
        let first = &token.values[0];
        let mut term = Term {
            text: token.text.to_owned(),
            position,
            is_negated,
            subject: Subject::Word(
                if first.is_quoted { &first.text } else { first.text.trim_matches('*') }.to_owned(),
            ),
            tests: Vec::new(),
            words: format!("{} {}", if is_negated { "lacks" } else { "has" }, first.text),
            is_literal: false,
        };
        match (name.as_deref(), token.values.get(1)) {
            (None, _) => {
                let compared = first.text.split_once(['=', '<', '>']).map(|(name, _)| name);
                if let Some(name) =
                    compared.filter(|name| !first.is_quoted && self.path(name).is_ok())
                {
                    return Err(Mistake::new(
                        position,
                        format!("a colon must follow '{name}'; quote a text to search for it"),
                    ));
                }
            }
            (Some(word @ ("q" | "has" | "no")), Some(second)) => {
                return Err(Mistake::new(second.position, format!("'{word}' takes one value")));
            }
            (Some("q"), None) => term.subject = Subject::Phrase(first.text.clone()),
            (Some(word @ ("has" | "no")), None) => {
                let path =
                    self.path(&first.text).map_err(|cause| Mistake::new(first.position, cause))?;
                term.is_negated ^= word == "no";
                term.words = if term.is_negated { "is empty" } else { "is known" }.to_owned();
                term.subject = Subject::Field(path);
                term.tests = vec![Test::Known];
            }
            (Some(name), _) => {
                let path = self
                    .path(name)
                    .map_err(|cause| Mistake::new(position + usize::from(is_negated), cause))?;
                let mut words = Vec::new();
                for value in &token.values {
                    let condition = Condition::read(path.kind, value, context)
                        .map_err(|cause| Mistake::new(value.position, cause))?;
                    term.tests.extend(condition.tests);
                    words.push(condition.words);
                }
                term.words =
                    format!("{} {}", if is_negated { "is not" } else { "is" }, words.join(" or "));
                term.subject = Subject::Field(path);
            }
        }
        Ok(term)
    }
}

impl Term {
    /// The term of a released parameter. It is never shown.
    pub const fn literal(subject: Subject, tests: Vec<Test>) -> Self {
        Self {
            text: String::new(),
            position: 0,
            is_negated: false,
            subject,
            tests,
            words: String::new(),
            is_literal: true,
        }
    }

    pub const fn path(&self) -> Option<&Path> {
        if let Subject::Field(path) = &self.subject { Some(path) } else { None }
    }

    /// The name of its field; `q` for a search.
    pub fn name(&self) -> &str {
        self.path().map_or("q", |path| &path.name)
    }

    /// Whether it asks for some values of a field.
    pub fn asks_for(&self, name: &str) -> bool {
        self.name() == name && !self.is_negated && !matches!(self.tests[..], [Test::Known])
    }

    /// The values that it names in a field of a type.
    pub fn named(&self, kind: Type) -> impl Iterator<Item = &str> {
        let tests =
            self.tests.iter().filter(move |_| self.path().is_some_and(|path| path.kind == kind));
        tests.filter_map(|test| {
            if let Test::Is(value) | Test::IsHost(value) = test { Some(&**value) } else { None }
        })
    }

    pub fn accepts(&self, cell: &Cell<'_>) -> bool {
        self.matches(cell) != self.is_negated
    }

    /// Whether a cell passes before the negation.
    pub fn matches(&self, cell: &Cell<'_>) -> bool {
        match cell {
            Cell::Empty => !self.is_literal && self.tests.iter().any(|test| test.accepts("")),
            _ => cell.iter().any(|value| self.tests.iter().any(|test| test.accepts_value(value))),
        }
    }
}
