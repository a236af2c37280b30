//! Translates Ruby's character classes and escapes to `regex` syntax. Literal members are escaped,
//! so that none is mistaken for an operator that only one of the two dialects has.

use super::pattern::{Cursor, Untranslatable, push_literal};

/// The meaning of an escape or of a class member.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Item {
    /// A character.
    One(char),
    /// A non-ASCII byte, which may be part of a UTF-8 sequence or invalid.
    Byte(u8),
    /// A predefined set such as `\d`, written as the contents of a class.
    Some(&'static str),
}

const DIGITS: &str = "0-9";
const NO_DIGITS: &str = "[^0-9]";
const HEX: &str = "0-9A-Fa-f";
const NO_HEX: &str = "[^0-9A-Fa-f]";
const WORD: &str = "0-9A-Za-z_";
const NO_WORD: &str = "[^0-9A-Za-z_]";
const SPACE: &str = "\\t-\\r\\x20";
const NO_SPACE: &str = "[^\\t-\\r\\x20]";

/// Parses the text after a backslash, for escapes that mean the same inside and outside a class.
pub(super) fn escape(rest: &mut Cursor<'_>) -> Result<Item, Untranslatable> {
    Ok(match rest.next().ok_or("escape_without_character")? {
        'd' => Item::Some(DIGITS),
        'D' => Item::Some(NO_DIGITS),
        'h' => Item::Some(HEX),
        'H' => Item::Some(NO_HEX),
        'w' => Item::Some(WORD),
        'W' => Item::Some(NO_WORD),
        's' => Item::Some(SPACE),
        'S' => Item::Some(NO_SPACE),
        't' => Item::One('\t'),
        'n' => Item::One('\n'),
        'v' => Item::One('\u{b}'),
        'f' => Item::One('\u{c}'),
        'r' => Item::One('\r'),
        'a' => Item::One('\u{7}'),
        'e' => Item::One('\u{1b}'),
        'x' => byte(rest.number(16, 2))?,
        '0' => byte(rest.number(8, 2).or(Some(0)))?,
        'u' => Item::One(code_point(rest)?),
        'p' | 'P' => return Err("character_property"),
        'c' | 'C' | 'M' => return Err("control_character"),
        literal => Item::One(literal),
    })
}

fn byte(number: Option<u32>) -> Result<Item, Untranslatable> {
    let byte = number.and_then(|number| u8::try_from(number).ok()).ok_or("no_number")?;
    Ok(if byte.is_ascii() { Item::One(byte.into()) } else { Item::Byte(byte) })
}

/// Parses the code point that follows `\u`, as in `\u00ae` or `\u{ae}`.
fn code_point(rest: &mut Cursor<'_>) -> Result<char, Untranslatable> {
    let number = if rest.take("{") {
        let number = rest.number(16, 6);
        number.filter(|_| rest.take("}"))
    } else {
        rest.number(16, 4)
    };
    number.and_then(char::from_u32).ok_or("no_code_point")
}

/// Translates a character class whose opening bracket is already consumed. Refuses a class that
/// mixes non-ASCII characters with non-ASCII bytes.
pub(super) fn translate(rest: &mut Cursor<'_>) -> Result<String, Untranslatable> {
    let mut class = Class::default();
    let text = class.read(rest, 0)?;
    match (class.has_characters, class.has_bytes) {
        (true, true) => Err("bytes_beside_characters"),
        // Enable Unicode mode so that a non-ASCII member matches a whole character, not its bytes.
        (true, false) => Ok(format!("(?u:{text})")),
        (false, _) => Ok(text),
    }
}

/// Maximum nesting depth of classes, which bounds the recursion. Real patterns stay below it.
const DEPTH_MAX: usize = 16;

#[derive(Default)]
struct Class {
    has_characters: bool,
    has_bytes: bool,
}

impl Class {
    fn read(&mut self, rest: &mut Cursor<'_>, depth: usize) -> Result<String, Untranslatable> {
        if depth > DEPTH_MAX {
            return Err("class_too_deep");
        }
        let mut out = String::from(if rest.take("^") { "[^" } else { "[" });
        // A `]` at the start of a class is a literal.
        if rest.take("]") {
            self.member(rest, Item::One(']'), &mut out)?;
        }
        loop {
            match rest.next().ok_or("class_without_end")? {
                ']' => break,
                '[' if rest.0.starts_with(':') => {
                    let (name, after) = rest.0.split_once(":]").ok_or("class_without_end")?;
                    if !name.chars().skip(1).all(|c| c.is_ascii_lowercase() || c == '^') {
                        return Err("unknown_class");
                    }
                    out.push_str(&format!("[{name}:]"));
                    rest.0 = after;
                }
                '[' => out.push_str(&self.read(rest, depth + 1)?),
                '&' if rest.take("&") => out.push_str("&&"),
                '\\' => {
                    let item = self.escape(rest)?;
                    self.member(rest, item, &mut out)?;
                }
                literal => self.member(rest, Item::One(literal), &mut out)?,
            }
        }
        out.push(']');
        Ok(out)
    }

    /// Parses an escape inside a class, where `\b` is a backspace.
    fn escape(&mut self, rest: &mut Cursor<'_>) -> Result<Item, Untranslatable> {
        if rest.take("b") { Ok(Item::One('\u{8}')) } else { escape(rest) }
    }

    /// Adds a member, or a range if a hyphen and another member follow.
    fn member(
        &mut self,
        rest: &mut Cursor<'_>,
        first: Item,
        out: &mut String,
    ) -> Result<(), Untranslatable> {
        self.push(&first, out);
        let mut ahead = *rest;
        if matches!(first, Item::Some(_)) || !ahead.take("-") {
            return Ok(());
        }
        let last = match ahead.next() {
            None | Some(']' | '[') => return Ok(()),
            Some('\\') => self.escape(&mut ahead)?,
            Some(literal) => Item::One(literal),
        };
        if !matches!(last, Item::Some(_)) {
            *rest = ahead;
            out.push('-');
            self.push(&last, out);
        }
        Ok(())
    }

    fn push(&mut self, item: &Item, out: &mut String) {
        match item {
            Item::One(character) => {
                self.has_characters |= !character.is_ascii();
                push_literal(out, *character);
            }
            Item::Byte(byte) => {
                self.has_bytes = true;
                out.push_str(&format!("\\x{byte:02x}"));
            }
            Item::Some(members) => out.push_str(members),
        }
    }
}
