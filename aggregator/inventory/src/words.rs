//! Splits names into words, ignoring case, accents and punctuation.

use crate::classify::catalogue::without_accent;

/// A run of letters or a number: `EC40` and `EC 40` have the same two words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Word {
    pub text: String,
    /// The separator before it; `None` if it touches the previous word.
    pub gap: Option<char>,
}

impl Word {
    pub fn is_number(&self) -> bool {
        self.text.starts_with(|c: char| c.is_ascii_digit())
    }
}

pub fn split(text: &str) -> Vec<Word> {
    let (mut words, mut gap) = (Vec::<Word>::new(), Some(' '));
    for letter in text.chars().flat_map(char::to_lowercase) {
        let letter = if letter.is_ascii() { letter } else { without_accent(letter) };
        if !letter.is_alphanumeric() {
            gap = gap.filter(|gap| "/-".contains(*gap)).or(Some(letter));
            continue;
        }
        let is_digit = letter.is_ascii_digit();
        match (words.last_mut(), gap.take()) {
            (Some(last), None) if last.is_number() == is_digit => last.text.push(letter),
            (Some(last), Some('.')) if last.is_number() && is_digit => {
                last.text.extend(['.', letter])
            }
            (_, gap) => words.push(Word { text: letter.to_string(), gap }),
        }
    }
    words
}

/// The inverse of [`split`], in lower case.
pub fn spell(words: &[Word]) -> String {
    words.iter().flat_map(|word| word.gap.into_iter().chain(word.text.chars())).collect()
}

/// The words of a text without the gaps between them.
pub fn fold(text: &str) -> String {
    // Only a dot within a number needs the words.
    if text.is_ascii() && !text.contains('.') {
        let mut folded = text.to_ascii_lowercase();
        folded.retain(|letter| letter.is_ascii_alphanumeric());
        return folded;
    }
    split(text).into_iter().map(|word| word.text).collect()
}

/// The words of a text, in lower case.
pub fn texts(text: &str) -> Vec<String> {
    split(text).into_iter().map(|word| word.text).collect()
}

/// The first run of whole words that spells a folded text.
pub fn find(words: &[Word], folded: &str) -> Option<std::ops::Range<usize>> {
    (0..words.len()).find_map(|start| {
        let mut rest = folded;
        for (at, word) in words.iter().enumerate().skip(start) {
            rest = rest.strip_prefix(&word.text)?;
            if rest.is_empty() {
                return Some(start..at + 1);
            }
        }
        None
    })
}

/// Whether some whole words of a text spell a folded text.
pub fn is_spelt_in(folded: &str, text: &str) -> bool {
    find(&split(text), folded).is_some()
}

/// Whether a word is in a space-separated list, ignoring case.
pub fn is_among(word: &str, list: &str) -> bool {
    let Some(first) = word.bytes().next() else { return list.split(' ').any(str::is_empty) };
    let list = list.as_bytes();
    let is_gap = |at: usize| list.get(at).is_none_or(|byte| *byte == b' ');
    !word.contains(' ')
        && memchr::memchr2_iter(first.to_ascii_lowercase(), first.to_ascii_uppercase(), list).any(
            |start| {
                let end = start + word.len();
                is_gap(start.wrapping_sub(1))
                    && is_gap(end)
                    && list
                        .get(start..end)
                        .is_some_and(|listed| listed.eq_ignore_ascii_case(word.as_bytes()))
            },
        )
}

/// Whether a text has a word of a space-separated list.
pub fn mentions(text: &str, list: &str) -> bool {
    text.split(|c: char| !c.is_alphabetic()).any(|word| is_among(word, list))
}

pub fn has_digit(text: &str) -> bool {
    text.contains(|c: char| c.is_ascii_digit())
}

/// The text before and after the first of some lower-case phrases, ignoring case.
pub fn cut<'a>(text: &'a str, phrases: &[&str]) -> Option<(&'a str, &'a str)> {
    let lower = text.to_ascii_lowercase();
    let (at, length) =
        phrases.iter().filter_map(|phrase| Some((lower.find(phrase)?, phrase.len()))).min()?;
    Some((text.get(..at)?, text.get(at + length..)?))
}

/// The text outside brackets, and the content of each outermost pair.
pub fn brackets(text: &str) -> (String, Vec<String>) {
    let (mut outside, mut inside, mut depth) = (String::new(), Vec::<String>::new(), 0_u32);
    for letter in text.replace("((", "(").chars() {
        match (letter, inside.last_mut()) {
            ('(', _) => {
                inside.extend((depth == 0).then(String::new));
                depth += 1;
            }
            (')', _) => depth = depth.saturating_sub(1),
            (_, Some(last)) if depth > 0 => last.push(letter),
            _ => outside.push(letter),
        }
    }
    (outside.trim().to_owned(), inside)
}
