//! Translates Ruby (Onigmo) regular expressions for the `regex` crate, which matches in linear
//! time.
//!
//! As in recog, texts are bytes and predefined classes are ASCII. Constructs that need backtracking
//! (look-around, backreferences, atomic groups, possessive quantifiers) are refused with the
//! construct's name.

use super::class::{self, Item};

/// Flags that apply to a whole expression.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Options {
    /// `.` also matches line breaks, which Ruby calls multi-line mode.
    pub(super) dot_takes_all: bool,
    /// Letters match in either case.
    pub(super) any_case: bool,
}

impl Options {
    /// Parses recog's comma-separated flags. The error is the first unknown flag.
    pub(super) fn of(flags: &str) -> Result<Self, &str> {
        let mut options = Self::default();
        for flag in flags.split(',').filter(|flag| !flag.is_empty()) {
            match flag {
                "REG_DOT_NEWLINE" | "REG_LINE_ANY_CRLF" | "REG_MULTILINE" => {
                    options.dot_takes_all = true;
                }
                "REG_ICASE" | "IGNORECASE" => options.any_case = true,
                unknown => return Err(unknown),
            }
        }
        Ok(options)
    }
}

/// The reason why an expression cannot be translated, as a code such as `look_ahead`.
pub(super) type Untranslatable = &'static str;

/// Translates an expression; its groups keep their numbers.
pub(super) fn translate(pattern: &str, options: Options) -> Result<String, Untranslatable> {
    let mut translation = Translation::new(pattern, false);
    let mut text = translation.run()?;
    if translation.names_groups {
        // In Ruby, unnamed groups do not capture if the pattern has named groups.
        text = Translation::new(pattern, true).run()?;
    }
    let dot = if options.dot_takes_all { "s" } else { "" };
    let case = if options.any_case { "i" } else { "" };
    // In Ruby, `^` and `$` always match at line boundaries, hence `m`.
    Ok(format!("(?m{dot}{case}-u){text}"))
}

/// An open group, or the top level of the pattern.
#[derive(Default)]
struct Group {
    captures: bool,
    /// The number of extra groups opened for inline flags, which last to the end of this group:
    /// `a(?i)b|c` becomes `a(?i:b|c)`.
    opened: usize,
}

struct Translation<'a> {
    rest: Cursor<'a>,
    out: String,
    groups: Vec<Group>,
    only_named: bool,
    names_groups: bool,
}

/// The unparsed remainder of a pattern.
#[derive(Clone, Copy)]
pub(super) struct Cursor<'a>(pub(super) &'a str);

impl Cursor<'_> {
    pub(super) fn next(&mut self) -> Option<char> {
        let character = self.0.chars().next()?;
        self.0 = self.0.get(character.len_utf8()..).unwrap_or_default();
        Some(character)
    }

    /// Consumes `text` if it comes next, and returns whether it did.
    pub(super) fn take(&mut self, text: &str) -> bool {
        let rest = self.0.strip_prefix(text);
        self.0 = rest.unwrap_or(self.0);
        rest.is_some()
    }

    /// Consumes up to `most` digits in `radix`, and returns their value, or `None` if there is no
    /// digit.
    pub(super) fn number(&mut self, radix: u32, most: usize) -> Option<u32> {
        let digits = self.0.chars().take(most).take_while(|c| c.is_digit(radix)).count();
        let (number, rest) = self.0.split_at_checked(digits)?;
        self.0 = rest;
        u32::from_str_radix(number, radix).ok()
    }
}

/// Appends a literal character. ASCII other than letters and digits is written as a hex escape.
pub(super) fn push_literal(out: &mut String, character: char) {
    if character.is_ascii() && !character.is_ascii_alphanumeric() {
        out.push_str(&format!("\\x{:02x}", u32::from(character)));
    } else {
        out.push(character);
    }
}

impl<'a> Translation<'a> {
    fn new(pattern: &'a str, only_named: bool) -> Self {
        let groups = vec![Group::default()];
        Self { rest: Cursor(pattern), out: String::new(), groups, only_named, names_groups: false }
    }

    fn run(&mut self) -> Result<String, Untranslatable> {
        while let Some(character) = self.rest.next() {
            match character {
                '\\' => self.escape()?,
                '[' => {
                    let class = class::translate(&mut self.rest)?;
                    self.out.push_str(&class);
                }
                '(' => self.open()?,
                ')' => self.close()?,
                '*' | '+' | '?' => self.repeat(character)?,
                '{' => self.repeat_counted(),
                '.' => self.any(),
                '^' | '$' | '|' => self.out.push(character),
                literal => push_literal(&mut self.out, literal),
            }
        }
        match self.groups.as_slice() {
            [whole] => self.out.push_str(&")".repeat(whole.opened)),
            _ => return Err("group_without_end"),
        }
        Ok(std::mem::take(&mut self.out))
    }

    /// Translates `.` to match one UTF-8 character, or else one byte. Before `*`, `+` or `{`, it
    /// matches a single byte.
    fn any(&mut self) {
        let is_repeated = self.rest.0.starts_with(['*', '+', '{']);
        self.out.push_str(if is_repeated { "." } else { "(?:(?u:.)|.)" });
    }

    fn repeat(&mut self, operator: char) -> Result<(), Untranslatable> {
        self.out.push(operator);
        if self.rest.take("+") {
            return Err("possessive_quantifier");
        }
        if self.rest.take("?") {
            self.out.push('?');
        }
        Ok(())
    }

    /// Translates `{n}`, `{n,}`, `{,m}` or `{n,m}`. Any other brace is a literal.
    fn repeat_counted(&mut self) {
        let mut ahead = self.rest;
        let least = ahead.number(10, 6);
        let several = ahead.take(",");
        let most = if several { ahead.number(10, 6) } else { None };
        if !ahead.take("}") || (least.is_none() && most.is_none()) {
            return push_literal(&mut self.out, '{');
        }
        self.rest = ahead;
        let least = least.unwrap_or(0);
        let interval = match (several, most) {
            // In Ruby, `{n}?` is not lazy: it makes the whole repetition optional.
            (false, _) if self.rest.take("?") => format!("{{{least}}}{{0,1}}"),
            (false, _) => format!("{{{least}}}"),
            (true, None) => format!("{{{least},}}"),
            (true, Some(most)) => format!("{{{least},{most}}}"),
        };
        self.out.push_str(&interval);
        if several && self.rest.take("?") {
            self.out.push('?');
        }
    }

    fn open(&mut self) -> Result<(), Untranslatable> {
        if !self.rest.take("?") {
            self.begin(!self.only_named);
            return Ok(());
        }
        let refused = [
            ("=", "look_ahead"),
            ("!", "look_ahead"),
            ("<=", "look_behind"),
            ("<!", "look_behind"),
            (">", "atomic_group"),
            ("~", "absent_operator"),
            ("(", "conditional"),
        ];
        if let Some((_, reason)) = refused.iter().find(|(sign, _)| self.rest.0.starts_with(sign)) {
            return Err(reason);
        }
        if self.rest.take("#") {
            return self.pass(')', "comment_without_end");
        }
        for (sign, end) in [("<", '>'), ("'", '\'')] {
            if self.rest.take(sign) {
                self.names_groups = true;
                self.pass(end, "name_without_end")?;
                self.begin(true);
                return Ok(());
            }
        }
        self.options()
    }

    /// Consumes the text up to and including `end`. Fails with `missing` if `end` does not occur.
    fn pass(&mut self, end: char, missing: Untranslatable) -> Result<(), Untranslatable> {
        let (_, rest) = self.rest.0.split_once(end).ok_or(missing)?;
        self.rest.0 = rest;
        Ok(())
    }

    fn begin(&mut self, captures: bool) {
        self.out.push_str(if captures { "(" } else { "(?:" });
        self.groups.push(Group { captures, opened: 0 });
    }

    /// Translates inline flags such as `(?i)` or `(?m-i:`, starting after the question mark. Ruby's
    /// `m` becomes `s`, and `x` is refused.
    fn options(&mut self) -> Result<(), Untranslatable> {
        self.out.push_str("(?");
        loop {
            match self.rest.next() {
                Some('i') => self.out.push('i'),
                Some('m') => self.out.push('s'),
                Some('-') => self.out.push('-'),
                // Ruby's `a` (ASCII) and `d` (default) flags select the character set that already
                // applies.
                Some('a' | 'd') => {}
                Some('x') => return Err("extended_form"),
                Some(':') => {
                    self.groups.push(Group::default());
                    break;
                }
                Some(')') => {
                    if let Some(group) = self.groups.last_mut() {
                        group.opened += 1;
                    }
                    break;
                }
                _ => return Err("unknown_group"),
            }
        }
        self.out.push(':');
        Ok(())
    }

    fn close(&mut self) -> Result<(), Untranslatable> {
        match self.groups.pop() {
            Some(group) if !self.groups.is_empty() => {
                self.out.push_str(&")".repeat(group.opened + 1));
                Ok(())
            }
            _ => Err("end_without_group"),
        }
    }

    fn escape(&mut self) -> Result<(), Untranslatable> {
        let at = self.rest;
        let word = match self.rest.next() {
            Some('A') => "\\A",
            Some('z') => "\\z",
            Some('b') => "\\b",
            Some('B') => "\\B",
            Some('R') => "(?:\\r\\n|[\\n-\\r])",
            Some('Z') => return self.end_of_text(),
            Some('1'..='9' | 'k') => return Err("back_reference"),
            Some('g') => return Err("subexpression_call"),
            Some('G' | 'K') => return Err("moved_match"),
            Some('X') => return Err("grapheme_cluster"),
            _ => {
                self.rest = at;
                match class::escape(&mut self.rest)? {
                    Item::One(character) => push_literal(&mut self.out, character),
                    Item::Byte(byte) => self.out.push_str(&format!("\\x{byte:02x}")),
                    Item::Some(members) => self.out.push_str(&format!("[{members}]")),
                }
                return Ok(());
            }
        };
        self.out.push_str(word);
        Ok(())
    }

    /// Translates `\Z`, which also matches before a final newline. The translation consumes that
    /// newline, so `\Z` is refused inside a capture group, or unless it ends an alternative.
    fn end_of_text(&mut self) -> Result<(), Untranslatable> {
        let after = self.rest.0.trim_start_matches(')');
        let is_last = after.is_empty() || after.starts_with('|');
        if !is_last || self.groups.iter().any(|group| group.captures) {
            return Err("end_of_text_within");
        }
        self.out.push_str("\\n?\\z");
        Ok(())
    }
}
