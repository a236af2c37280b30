//! Reads a STIX pattern (STIX 2.1, section 9) as alternatives: the values to search for, and what else each demands.

/// `hostname` is OpenCTI's.
const HOSTS: [&str; 5] = ["domain-name", "hostname", "ipv4-addr", "ipv6-addr", "url"];

/// The keywords that limit the times of observations.
const QUALIFIERS: [&str; 3] = ["REPEATS", "START", "WITHIN"];

/// Deeper alternatives are read as one, which only lowers their severity.
const DEPTH_MAX: usize = 8;

/// More ports are not compared.
const PORTS_MAX: usize = 16;

/// The further conditions that are named, and the length of each name.
const UNSEEN_MAX: usize = 3;
const NAME_LENGTH_MAX: usize = 40;

/// One alternative of a pattern.
#[derive(Debug, Default)]
pub(super) struct Branch {
    pub(super) values: Vec<String>,
    /// Empty for any.
    pub(super) ports: Vec<u16>,
    /// Its further conditions, which a value alone does not meet.
    pub(super) unseen: Vec<String>,
}

#[derive(Debug)]
enum Token {
    /// An object path, operator, keyword or number.
    Word(String),
    Text(String),
    Open,
    Close,
}

impl Token {
    fn is_one_of(&self, words: &[&str]) -> bool {
        matches!(self, Self::Word(word) if words.iter().any(|one| word.eq_ignore_ascii_case(one)))
    }

    const fn nesting(&self) -> i64 {
        match self {
            Self::Open => 1,
            Self::Close => -1,
            Self::Word(_) | Self::Text(_) => 0,
        }
    }

    fn text(&self) -> Option<&str> {
        if let Self::Text(text) = self { Some(text) } else { None }
    }

    /// Some feeds quote the number.
    fn port(&self) -> Option<u16> {
        let (Self::Word(text) | Self::Text(text)) = self else { return None };
        text.parse().ok()
    }

    fn path(&self) -> Option<&str> {
        match self {
            Self::Word(word) if word.contains(':') && !word.starts_with("t'") => Some(word),
            _ => None,
        }
    }
}

/// `None` if the text is no pattern.
pub(super) fn branches(pattern: &str) -> Option<Vec<Branch>> {
    let mut branches = Vec::new();
    split(&tokens(pattern)?, 0, &mut branches);
    Some(branches)
}

/// The parts of some tokens between the operators `OR` that are outside all brackets.
fn alternatives(tokens: &[Token]) -> Vec<&[Token]> {
    let mut depth = 0_i64;
    let parts = tokens.split(|token| {
        depth += token.nesting();
        depth == 0 && token.is_one_of(&["OR"])
    });
    parts.collect()
}

/// The tokens within a pair of brackets that encloses all of them.
fn enclosed(tokens: &[Token]) -> Option<&[Token]> {
    let [Token::Open, inner @ .., Token::Close] = tokens else { return None };
    let mut depth = 0;
    let stays_open = |token: &Token| {
        depth += token.nesting();
        depth >= 0
    };
    inner.iter().all(stays_open).then_some(inner)
}

fn split(tokens: &[Token], depth: usize, branches: &mut Vec<Branch>) {
    for part in alternatives(tokens) {
        match enclosed(part).filter(|_| depth < DEPTH_MAX) {
            Some(inner) => split(inner, depth + 1, branches),
            None => branches.push(Branch::of(part)),
        }
    }
}

impl Branch {
    fn of(tokens: &[Token]) -> Self {
        let mut branch = Self::default();
        let mut searched = 0;
        let tokens = Vec::from_iter(tokens.iter().filter(|token| token.nesting() == 0));
        for comparison in tokens.chunk_by(|_, next| next.path().is_none()) {
            let [path, operator, rest @ ..] = comparison else { continue };
            let Some(path) = path.path() else { continue };
            let is_equal = operator.is_one_of(&["=", "==", "IN", "ISSUBSET"]);
            if is_equal && is_searchable(path) {
                searched += 1;
                branch
                    .values
                    .extend(rest.iter().map_while(|token| token.text().map(str::to_owned)));
            } else if is_equal && path.ends_with(":dst_port") {
                branch.ports.extend(rest.iter().map_while(|token| token.port()));
            } else if !path.ends_with("_ref.type") && !path.contains(":protocols") {
                branch.add_unseen(path);
            }
        }
        let count = |words| tokens.iter().filter(|token| token.is_one_of(words)).count();
        let choices = count(&["OR"]);
        // The port may be one choice among other conditions.
        if branch.ports.len() > PORTS_MAX
            || choices > 0 && !branch.unseen.is_empty() && !branch.ports.is_empty()
        {
            branch.ports.clear();
            branch.add_unseen("port");
        }
        if searched > 1 && count(&["AND", "FOLLOWEDBY"]) > usize::from(!branch.ports.is_empty()) {
            branch.add_unseen("other-values");
        }
        if count(&QUALIFIERS) > 0 {
            branch.add_unseen("times");
        }
        branch
    }

    fn add_unseen(&mut self, name: &str) {
        let letters =
            name.chars().filter(|one| one.is_ascii_alphanumeric() || "-_:.".contains(*one));
        let name = String::from_iter(letters.take(NAME_LENGTH_MAX));
        if self.unseen.len() < UNSEEN_MAX && !self.unseen.contains(&name) {
            self.unseen.push(name);
        }
    }
}

fn is_searchable(path: &str) -> bool {
    let path = path.to_ascii_lowercase().replace('\'', "");
    match path.split_once(':') {
        _ if path.ends_with("ja4") => true,
        Some(("x509-certificate", property)) => {
            matches!(property, "hashes.sha-256" | "hashes.sha256")
        }
        Some(("network-traffic", property)) => {
            property.ends_with("_ref.value") || property.ends_with("request_header.host")
        }
        Some((object, property)) => HOSTS.contains(&object) && property.ends_with("value"),
        None => false,
    }
}

/// Splits a pattern and drops its commas. `None` if a string does not end.
fn tokens(pattern: &str) -> Option<Vec<Token>> {
    let is_operator = |letter| matches!(letter, '=' | '!' | '<' | '>');
    let mut tokens = Vec::new();
    let mut word = String::new();
    let mut letters = pattern.chars();
    while let Some(letter) = letters.next() {
        // An index such as `[*]` belongs to its path.
        let is_gap = letter.is_whitespace()
            || "(),".contains(letter)
            || ("[]".contains(letter) && !word.contains(':'));
        if !word.is_empty() && (is_gap || word.ends_with(is_operator) != is_operator(letter)) {
            tokens.push(Token::Word(std::mem::take(&mut word)));
        }
        match letter {
            '\'' if word.is_empty() => tokens.push(Token::Text(quoted(&mut letters)?)),
            '\'' => word.extend(["'", &quoted(&mut letters)?, "'"]),
            '(' | '[' if is_gap => tokens.push(Token::Open),
            ')' | ']' if is_gap => tokens.push(Token::Close),
            _ if is_gap => {}
            _ => word.push(letter),
        }
    }
    Some(tokens)
}

fn quoted(letters: &mut std::str::Chars<'_>) -> Option<String> {
    let mut text = String::new();
    loop {
        match letters.next()? {
            '\'' => return Some(text),
            '\\' => text.push(letters.next()?),
            letter => text.push(letter),
        }
    }
}
