//! Escapes untrusted text for terminals, JSON and spreadsheets, and measures edit distances.
//!
//! Escape sequences could rewrite the screen or the clipboard, and bidirectional formatting
//! characters could disguise a name. Escaping JSON does not change the values that a parser reads.

use std::borrow::Cow;

/// Whether a character is invisible or can act on a terminal: C0 and C1 controls, DEL, and
/// Unicode's zero-width, line separator, tag and bidirectional formatting characters.
fn is_hostile(character: char) -> bool {
    character.is_control()
        || matches!(character, '\u{ad}' | '\u{61c}' | '\u{180e}' | '\u{feff}')
        || matches!(character, '\u{200b}'..='\u{200f}' | '\u{2028}'..='\u{202e}')
        || matches!(character, '\u{2060}'..='\u{206f}' | '\u{fff9}'..='\u{fffb}')
        || matches!(character, '\u{e0000}'..='\u{e007f}')
}

/// Escapes control and invisible characters, for example as `\u{1b}`, and a backslash as `\\`.
#[must_use]
pub fn visible(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for character in text.chars() {
        if is_hostile(character) || character == '\\' {
            shown.extend(character.escape_default());
        } else {
            shown.push(character);
        }
    }
    shown
}

/// Prevents formula injection by putting an apostrophe before a cell's leading `=`, `+`, `-` or
/// `@`. Does the same after a semicolon, where German and French spreadsheets start a new cell.
/// Also escapes the text with [`visible`].
#[must_use]
pub fn no_formula(text: &str) -> String {
    let (mut cell, mut begins) = (String::with_capacity(text.len() + 1), true);
    for letter in visible(text).chars() {
        if begins && matches!(letter, '=' | '+' | '-' | '@') {
            cell.push('\'');
        }
        cell.push(letter);
        begins = letter == ';';
    }
    cell
}

/// A character as a JSON escape such as `\u202e`, or as a surrogate pair above U+FFFF.
fn escaped(character: char) -> String {
    character.encode_utf16(&mut [0; 2]).iter().map(|unit| format!("\\u{unit:04x}")).collect()
}

/// Escapes the characters that are legal in JSON but act on a terminal. Uses JSON's own escapes
/// (RFC 8259 section 7), so a parser reads the same values.
///
/// Line feeds are not escaped, because valid JSON has them only between its tokens. `json` must
/// have no tabs or carriage returns between its tokens, because those would be escaped.
#[must_use]
pub fn visible_json(json: &str) -> Cow<'_, str> {
    // Fast path for printable ASCII, which covers nearly every line. The fold has no early exit, so
    // that the compiler can vectorise it.
    let is_plain = |byte: u8| matches!(byte, b' '..=b'~' | b'\n');
    if json.bytes().fold(true, |plain, byte| plain & is_plain(byte)) {
        return Cow::Borrowed(json);
    }
    let hostile = |character: char| is_hostile(character) && character != '\n';
    if !json.contains(hostile) {
        return Cow::Borrowed(json);
    }
    let mut shown = String::with_capacity(json.len() + 16);
    for character in json.chars() {
        if hostile(character) {
            shown.push_str(&escaped(character));
        } else {
            shown.push(character);
        }
    }
    Cow::Owned(shown)
}

/// Appends a text as a JSON string (RFC 8259 section 7), also escaping characters that act on a
/// terminal.
pub(crate) fn write_json_string(text: &str, out: &mut Vec<u8>) {
    out.push(b'"');
    // Fast path for printable ASCII. The fold has no early exit, so that it can be vectorised.
    let is_plain = |byte: u8| matches!(byte, b' '..=b'~') & (byte != b'"') & (byte != b'\\');
    if text.bytes().fold(true, |plain, byte| plain & is_plain(byte)) {
        out.extend_from_slice(text.as_bytes());
    } else {
        text.chars().for_each(|character| write_json_character(character, out));
    }
    out.push(b'"');
}

fn write_json_character(character: char, out: &mut Vec<u8>) {
    let short = match character {
        '"' | '\\' => character as u8,
        '\n' => b'n',
        '\r' => b'r',
        '\t' => b't',
        '\u{8}' => b'b',
        '\u{c}' => b'f',
        _ if is_hostile(character) => {
            return out.extend_from_slice(escaped(character).as_bytes());
        }
        _ => return out.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes()),
    };
    out.extend_from_slice(&[b'\\', short]);
}

/// The Levenshtein distance in bytes: the fewest insertions, deletions and substitutions that turn
/// `a` into `b`.
#[must_use]
pub fn distance(a: &str, b: &str) -> usize {
    strsim::generic_levenshtein(&Vec::from(a), &Vec::from(b))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_acts_on_a_terminal_is_escaped() {
        assert_eq!(visible("CT-01 Zürich 東京"), "CT-01 Zürich 東京");
        assert_eq!(
            visible("a\u{1b}]0;x\u{7}\u{9b}\u{202e}\n\\"),
            "a\\u{1b}]0;x\\u{7}\\u{9b}\\u{202e}\\n\\\\"
        );
    }

    #[test]
    fn the_edit_distance_counts_bytes() {
        assert_eq!((distance("drager", "draeger"), distance("drager", "dräger")), (1, 2));
    }

    #[test]
    fn json_keeps_its_values_and_its_lines() {
        let json = "{\n  \"name\": \"a\u{202e}\u{7f}\u{e0041}\"\n}";
        let shown = "{\n  \"name\": \"a\\u202e\\u007f\\udb40\\udc41\"\n}";
        assert_eq!(visible_json(json), shown);
        assert!(matches!(visible_json("{\n}"), Cow::Borrowed(_)));
    }

    #[test]
    fn a_json_string_keeps_its_value_and_is_harmless() {
        let all: String =
            (0..=0x2_ffff).chain(0xe_0000..0xe_0100).filter_map(char::from_u32).collect();
        for text in ["", "CT-01", "a\"b\\c/\u{8}\u{c}\n\r\t", "Zürich 東京 🏥", &all] {
            let mut out = Vec::new();
            write_json_string(text, &mut out);
            let out = String::from_utf8(out).unwrap_or_default();
            assert!(!out.contains(is_hostile), "{out:?}");
            assert_eq!(serde_json::from_str::<String>(&out).unwrap_or_default(), text);
        }
    }
}
