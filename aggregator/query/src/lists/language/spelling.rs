//! Proposes other words for a search that finds nothing. A filter itself never guesses.

use std::collections::BTreeMap;

use super::{Source, Subject, Term};

/// A shorter word is one error away from too many others.
const LETTERS_MIN: usize = 4;

/// The similar words that vote on a correction.
const VOTES_MAX: usize = 200;

/// Each word may read every row.
const WORDS_MAX: usize = 6;

impl Source<'_> {
    /// The spelling of each word with one typing error corrected, if the filter then selects any of the rows.
    pub fn corrected(self, mut rows: Vec<u32>, terms: &[Term]) -> Option<BTreeMap<String, String>> {
        let is_word =
            |term: &Term| matches!(&term.subject, Subject::Word(word) if *word == term.text);
        let (mut words, others): (Vec<_>, Vec<_>) = terms.iter().cloned().partition(is_word);
        if !(1..=WORDS_MAX).contains(&words.len()) {
            return None;
        }
        self.narrow(&mut rows, &others);
        // An earlier word may match other rows by chance.
        self.respelt(rows.clone(), &words).or_else(|| {
            words.reverse();
            self.respelt(rows, &words)
        })
    }

    fn respelt(self, mut rows: Vec<u32>, words: &[Term]) -> Option<BTreeMap<String, String>> {
        let mut found = BTreeMap::new();
        for Term { text, .. } in words {
            let is_right = rows.iter().copied().any(self.finder(text));
            let word =
                if is_right { text.clone() } else { self.nearest(&rows, &text.to_lowercase())? };
            crate::inventory::device_search::keep(&mut rows, self.finder(&word));
            found.insert(text.clone(), word);
        }
        Some(found)
    }

    /// A number or an address with one other digit is another one, so only words of letters are corrected.
    fn nearest(self, rows: &[u32], word: &str) -> Option<String> {
        let letters = Vec::from_iter(word.chars());
        if letters.len() < LETTERS_MIN || !letters.iter().all(|one| one.is_alphabetic()) {
            return None;
        }
        // One error leaves one side of the middle letter whole.
        let middle = letters.len() / 2;
        let sides = [&letters[..middle], &letters[middle + 1..]]
            .map(|side| self.finder(&String::from_iter(side)));
        let mut votes = BTreeMap::<String, usize>::new();
        for row in rows.iter().filter(|row| sides.iter().any(|has| has(**row))) {
            for other in self.text(*row).split(|one: char| !one.is_alphabetic()) {
                if other.len().abs_diff(word.len()) <= 2
                    && is_one_error_apart(&letters, &Vec::from_iter(other.chars()))
                {
                    *votes.entry(other.to_owned()).or_default() += 1;
                }
            }
            if votes.values().sum::<usize>() >= VOTES_MAX {
                break;
            }
        }
        votes.into_iter().max_by_key(|(_, count)| *count).map(|(word, _)| word)
    }
}

/// A letter is missing, added, wrong, or swapped with the next.
fn is_one_error_apart(one: &[char], other: &[char]) -> bool {
    let same = one.iter().zip(other).take_while(|(a, b)| a == b).count();
    match (&one[same..], &other[same..]) {
        ([a, b, left @ ..], [c, d, right @ ..]) if a == d && b == c && left == right => true,
        ([_, left @ ..], [_, right @ ..]) if left == right => true,
        ([_, rest @ ..], whole) | (whole, [_, rest @ ..]) if rest == whole => true,
        _ => false,
    }
}
