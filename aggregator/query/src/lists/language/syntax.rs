//! Splits a filter into terms: `class:ventilator,infusion-pump -site:harbour "ward 4"`.

use std::fmt;

/// The limits of a filter that a person or a program writes. They bound the work for each row.
const BYTES_MAX: usize = 2_048;
const TERMS_MAX: usize = 32;
const VALUES_MAX: usize = 128;

/// Those of other languages. As words to search for, they would silently select other rows.
const OPERATORS: [&str; 3] = ["AND", "OR", "NOT"];

/// A filter that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mistake {
    /// In characters, from 1.
    pub position: usize,
    pub message: String,
}

impl Mistake {
    pub fn new(position: usize, message: impl Into<String>) -> Self {
        Self { position, message: message.into() }
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "at position {}, {}", self.position, self.message)
    }
}

pub(super) struct Token<'a> {
    pub(super) position: usize,
    pub(super) text: &'a str,
    pub(super) is_negated: bool,
    /// `None` for a word to search for, which is the only value.
    pub(super) name: Option<&'a str>,
    pub(super) values: Vec<Literal>,
}

pub(super) struct Literal {
    pub(super) position: usize,
    pub(super) text: String,
    /// It is neither a comparison nor a pattern.
    pub(super) is_quoted: bool,
}

/// A value as a filter spells it.
pub fn quoted(value: &str) -> String {
    let is_plain = value.starts_with(char::is_alphanumeric)
        && value.chars().all(|one| one.is_alphanumeric() || "-_./@".contains(one))
        && !value.contains("..")
        && !OPERATORS.contains(&value);
    match is_plain {
        true => value.to_owned(),
        false => format!("\"{}\"", value.replace('\\', "\\\\").replace('"', "\\\"")),
    }
}

pub(super) fn tokens(filter: &str) -> Result<Vec<Token<'_>>, Mistake> {
    let mut reader = Reader { filter, rest: filter.trim_start() };
    let mut tokens = Vec::new();
    while !reader.rest.is_empty() {
        // A lone asterisk is the filter without a term.
        tokens.extend(Some(reader.token()?).filter(|token| token.text != "*"));
        reader.rest = reader.rest.trim_start();
    }
    Ok(tokens)
}

pub(super) fn tokens_within_limits(filter: &str) -> Result<Vec<Token<'_>>, Mistake> {
    if filter.len() > BYTES_MAX {
        return Err(Mistake::new(1, format!("the filter exceeds the limit of {BYTES_MAX} bytes")));
    }
    let tokens = tokens(filter)?;
    if let Some(token) = tokens.get(TERMS_MAX) {
        return Err(Mistake::new(
            token.position,
            format!("the filter exceeds the limit of {TERMS_MAX} terms"),
        ));
    }
    if let Some(value) = tokens.iter().flat_map(|token| &token.values).nth(VALUES_MAX) {
        return Err(Mistake::new(
            value.position,
            format!("the filter exceeds the limit of {VALUES_MAX} values"),
        ));
    }
    Ok(tokens)
}

struct Reader<'a> {
    filter: &'a str,
    rest: &'a str,
}

impl<'a> Reader<'a> {
    fn position(&self) -> usize {
        self.filter[..self.filter.len() - self.rest.len()].chars().count() + 1
    }

    fn skip(&mut self, letter: char) -> bool {
        self.rest.strip_prefix(letter).map(|rest| self.rest = rest).is_some()
    }

    fn token(&mut self) -> Result<Token<'a>, Mistake> {
        let position = self.position();
        let start = self.rest;
        let is_negated = self.skip('-');
        let name = self.name();
        let mut values = vec![self.literal(name.is_some())?];
        while name.is_some() && self.skip(',') {
            values.push(self.literal(true)?);
        }
        if self.rest.starts_with(|one: char| !one.is_whitespace()) {
            return Err(Mistake::new(self.position(), "a space must follow the closing quote"));
        }
        let text = &start[..start.len() - self.rest.len()];
        let joins_terms =
            self.rest.split_whitespace().next().is_some_and(|next| next.contains(':'));
        if OPERATORS
            .iter()
            .any(|word| *word == text || joins_terms && word.eq_ignore_ascii_case(text))
            || text.trim_start_matches('-').starts_with(['(', '!']) && text.contains(':')
        {
            let advice = "operators and parentheses are not supported: a space means AND, a comma OR, and a leading '-' NOT";
            return Err(Mistake::new(position, advice));
        }
        Ok(Token { position, text, is_negated, name, values })
    }

    fn name(&mut self) -> Option<&'a str> {
        let (name, rest) = self.rest.split_once(':')?;
        // A MAC or IPv6 address is a word.
        let is_address = name.len() <= 4 && name.chars().all(|one| one.is_ascii_hexdigit());
        let is_name = name.starts_with(char::is_alphabetic)
            && name.chars().all(|one| one.is_alphanumeric() || "_-.".contains(one));
        (is_name && !is_address).then(|| {
            self.rest = rest;
            name
        })
    }

    fn literal(&mut self, ends_at_comma: bool) -> Result<Literal, Mistake> {
        let position = self.position();
        let literal = if self.skip('"') {
            let text = self
                .until_quote()
                .ok_or_else(|| Mistake::new(position, "the quote is not closed"))?;
            let is_prefix = self.skip('*');
            Literal {
                position,
                text: if is_prefix { text + "*" } else { text },
                is_quoted: !is_prefix,
            }
        } else {
            let end =
                self.rest.find(|one: char| one.is_whitespace() || ends_at_comma && one == ',');
            let (text, rest) = self.rest.split_at(end.unwrap_or(self.rest.len()));
            self.rest = rest;
            Literal { position, text: text.to_owned(), is_quoted: false }
        };
        match literal.text.trim().is_empty() {
            true => Err(Mistake::new(position, "a value is missing")),
            false => Ok(literal),
        }
    }

    fn until_quote(&mut self) -> Option<String> {
        let mut letters = self.rest.chars();
        let mut text = String::new();
        loop {
            match letters.next()? {
                '"' => break,
                '\\' if letters.as_str().starts_with(['"', '\\']) => text.push(letters.next()?),
                letter => text.push(letter),
            }
        }
        self.rest = letters.as_str();
        Some(text)
    }
}
