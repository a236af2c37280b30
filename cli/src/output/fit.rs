//! Fits a table to the terminal: shortens text, keeps identifiers whole, and leaves out the last columns if it must.

use std::io::{self, Write};

use textwrap::{Options, WordSplitter};
use unicode_width::UnicodeWidthStr;
use wardmesh_common::text::visible;

use super::Table;
use crate::access::note;

/// Text is not shortened below this width.
const TEXT_WIDTH_MIN: usize = 16;

/// The longest identifier that is kept whole: an IPv6 address.
const IDENTIFIER_WIDTH_MAX: usize = 39;

/// `COLUMNS` if it is exported, or else the width of the terminal; `None` for a pipe or a file.
pub(crate) fn terminal_width() -> Option<usize> {
    let exported = std::env::var_os("COLUMNS").and_then(|text| text.to_str()?.parse().ok());
    let measured = || Some(rustix::termios::tcgetwinsize(io::stdout()).ok()?.ws_col.into());
    // Unit tests write to buffers, whichever terminal runs them.
    exported.or_else(measured).filter(|width| *width > 0 && !cfg!(test))
}

/// Writes a text after a label, wrapped at the terminal's width. An empty text writes nothing.
pub(crate) fn wrapped(label: &str, text: &str, out: &mut dyn Write) -> io::Result<()> {
    let room = terminal_width().unwrap_or(usize::MAX).saturating_sub(label.len());
    let text = Vec::from_iter(visible(text).split_whitespace()).join(" ");
    // Identifiers stay whole.
    let options = Options::new(room).break_words(false).word_splitter(WordSplitter::NoHyphenation);
    let lines = textwrap::wrap(&text, options).into_iter().filter(|line| !line.is_empty());
    let labels = std::iter::once(label).chain(std::iter::repeat(""));
    labels.zip(lines).try_for_each(|(start, line)| writeln!(out, "{start:0$}{line}", label.len()))
}

impl Table {
    /// Writes a table with headings, fitted to the terminal. Omitted columns are named on standard error.
    pub(crate) fn print(mut self, out: &mut dyn Write) -> io::Result<()> {
        let omitted = terminal_width().map(|width| self.fit(width)).unwrap_or_default();
        self.write(out)?;
        if !omitted.is_empty() {
            out.flush()?;
            note(&format!("note: no room for {}; see -o csv", omitted.join(", ")));
        }
        Ok(())
    }

    /// Returns the headings of the omitted columns that had values.
    pub(super) fn fit(&mut self, width: usize) -> Vec<String> {
        let mut widths = self.widths(&[]);
        for column in (1..widths.len()).rev() {
            if total(&widths) > width && self.cells(column).skip(1).all(|cell| cell == "-") {
                self.remove(column);
                widths.remove(column);
            }
        }
        let minimum = |column| self.cells(column).map(minimum_width).max().unwrap_or_default();
        let mut minimums: Vec<_> = (0..widths.len()).map(|at| minimum(at).min(width)).collect();
        let mut omitted = Vec::new();
        while total(&minimums) > width {
            minimums.pop();
            widths.pop();
            omitted.extend(self.cells(widths.len()).next().map(str::to_owned));
            self.remove(widths.len());
        }
        for _ in width..total(&widths) {
            let spare = widths.iter_mut().zip(&minimums).filter(|(width, least)| **width > **least);
            let Some(widest) = spare.map(|(width, _)| width).max() else { break };
            *widest -= 1;
        }
        for (cell, width) in self.rows.iter_mut().flat_map(|row| row.iter_mut().zip(&widths)) {
            if cell.width() > *width {
                while cell.width() >= *width && cell.pop().is_some() {}
                cell.push('…');
            }
        }
        omitted.reverse();
        omitted
    }

    fn cells(&self, column: usize) -> impl Iterator<Item = &str> {
        self.rows.iter().filter_map(move |row| row.get(column)).map(String::as_str)
    }

    fn remove(&mut self, column: usize) {
        for row in self.rows.iter_mut().filter(|row| column < row.len()) {
            row.remove(column);
        }
    }
}

fn total(widths: &[usize]) -> usize {
    widths.iter().map(|width| width + 2).sum::<usize>().saturating_sub(2)
}

/// A first word with a digit is taken for an ID, an address or a time, which is useless in part.
fn minimum_width(cell: &str) -> usize {
    let word = cell.split(' ').next().unwrap_or_default();
    let is_identifier =
        word.width() <= IDENTIFIER_WIDTH_MAX && word.contains(|c: char| c.is_ascii_digit());
    let whole = if is_identifier { word.width() + 1 } else { 0 };
    cell.width().min(whole.max(TEXT_WIDTH_MIN))
}
