//! Splits vendor names into normalised words.

/// Maximum number of bytes read from a name. The longest product name in CISA's advisories has 130.
const NAME_BYTES_MAX: usize = 256;

/// Whether `words` contains the words of `phrase` consecutively. An empty phrase never matches.
pub(super) fn contains<'a>(words: &[String], phrase: impl Iterator<Item = &'a str>) -> bool {
    let phrase: Vec<_> = phrase.collect();
    !phrase.is_empty() && words.windows(phrase.len()).any(|some| some == phrase)
}

/// Truncates a name to at most `NAME_BYTES_MAX` bytes.
fn clipped(text: &str) -> &str {
    text.get(..text.floor_char_boundary(NAME_BYTES_MAX)).unwrap_or_default()
}

/// The words of a [`clipped`] name, in lower case. Common Western European accents are removed.
/// Letters and digits form separate words, since `EC 40` is also written `EC40`.
pub(super) fn words(text: &str) -> Vec<String> {
    let mut words: Vec<String> = Vec::new();
    let mut before = None;
    for letter in clipped(text).chars().flat_map(char::to_lowercase) {
        let kind = letter.is_alphanumeric().then_some(letter.is_ascii_digit());
        match words.last_mut() {
            Some(word) if kind.is_some() && kind == before => word.push(plain(letter)),
            _ if kind.is_some() => words.push(plain(letter).to_string()),
            _ => {}
        }
        before = kind;
    }
    words
}

fn plain(letter: char) -> char {
    match letter {
        'à'..='å' => 'a',
        'ç' => 'c',
        'è'..='ë' => 'e',
        'ì'..='ï' => 'i',
        'ñ' => 'n',
        'ò'..='ö' | 'ø' => 'o',
        'ù'..='ü' => 'u',
        other => other,
    }
}
