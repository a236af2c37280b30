//! Keeps a name from reordering the text around it, in one pass over a finished document.
//!
//! Names reach pages inside sentences that the API has composed, so no element can isolate them.

/// Ends a right-to-left run, so that it takes no digits or punctuation along.
const LEFT_TO_RIGHT_MARK: char = '\u{200e}';

/// A mark, embedding, override or isolate.
const fn is_control(character: char) -> bool {
    matches!(character, '\u{61c}' | '\u{200e}' | '\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}')
}

/// A character of the blocks that Unicode reserves for right-to-left scripts.
const fn is_right_to_left(character: char) -> bool {
    matches!(character, '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefe}'
        | '\u{10800}'..='\u{10fff}' | '\u{1e800}'..='\u{1efff}')
}

/// Removes the direction controls from a document's text, and ends each right-to-left run. Forms keep their values.
pub(crate) fn isolated(document: String) -> String {
    if !document.contains(|character| is_control(character) || is_right_to_left(character)) {
        return document;
    }
    let mut out = String::with_capacity(document.len());
    // Text and attributes have `<` and `>` escaped.
    for part in document.split_inclusive('<') {
        let (tag, text) = part.split_at(part.find('>').map_or(0, |end| end + 1));
        out += tag;
        if tag.starts_with("textarea") {
            out += text;
            continue;
        }
        let mut run_end = None;
        for character in text.chars().filter(|character| !is_control(*character)) {
            if !is_right_to_left(character)
                && character != ' '
                && let Some(end) = run_end.take()
            {
                out.insert(end, LEFT_TO_RIGHT_MARK);
            }
            out.push(character);
            if is_right_to_left(character) {
                run_end = Some(out.len());
            }
        }
    }
    out
}

#[test]
fn a_name_cannot_reorder_its_sentence() {
    for (document, expected) in [
        ("<p>ward-pc\u{202e} scanned 10.1.250.2</p>", "<p>ward-pc scanned 10.1.250.2</p>"),
        ("<b>חדר ניתוח · 10.1.2.3</b>", "<b>חדר ניתוח\u{200e} · 10.1.2.3</b>"),
        ("<b>חדר</b> 12", "<b>חדר\u{200e}</b> 12"),
        (
            "<input value=\"a\u{202e}\"><textarea>חדר 1</textarea>",
            "<input value=\"a\u{202e}\"><textarea>חדר 1</textarea>",
        ),
    ] {
        assert_eq!(isolated(document.to_owned()), expected);
    }
}
