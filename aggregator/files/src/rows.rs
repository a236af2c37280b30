//! The rows of CSV text, streamed with their line numbers.

use std::io::Read;

use csv::StringRecord;

use crate::Faults;

/// Bytes of a row and the empty lines before it. The parser keeps eight bytes for each separator.
const ROW_BYTES_MAX: u64 = 2 << 20;

/// The width of an Excel worksheet.
const COLUMNS_MAX: usize = 16_384;

pub struct Row {
    pub line: usize,
    /// Its position in the text, in bytes.
    pub(super) start: usize,
    record: StringRecord,
}

impl Row {
    /// The cell of a column; `None` if the table has no such column.
    pub fn cell(&self, column: Option<usize>) -> Option<&str> {
        Some(self.record.get(column?).map_or("", unwrapped))
    }

    pub(super) fn cells(&self) -> impl ExactSizeIterator<Item = &str> {
        (0..self.record.len()).map(|column| unwrapped(&self.record[column]))
    }

    /// Whether it is a report's total or closing line.
    pub(super) fn is_footer(&self) -> bool {
        const TOTALS: [&str; 4] = ["total", "totals", "subtotal", "grand total"];
        const WORDS: [&str; 9] = [
            "total",
            "page",
            "printed",
            "generated",
            "exported",
            "report",
            "source",
            "rows",
            "records",
        ];
        let is_among =
            |words: &[&str], text: &str| words.iter().any(|word| word.eq_ignore_ascii_case(text));
        let mut cells = self.cells().filter(|cell| !cell.is_empty());
        let first = cells.next().unwrap_or_default();
        let is_sentence = cells.next().is_none() && first.contains(' ');
        is_among(&TOTALS, first.trim_end_matches(':'))
            || (is_sentence && first.split([' ', ':', ')']).any(|word| is_among(&WORDS, word)))
    }

    pub(super) fn spans_lines(&self) -> bool {
        self.record.as_slice().contains('\n')
    }

    /// Whether a cell runs over a line end without being properly quoted in the row's `source`.
    fn has_open_quote(&self, mut source: &str) -> bool {
        self.spans_lines()
            && self.record.iter().filter(|cell| cell.contains('\n')).any(|cell| {
                let quoted = format!("\"{}\"", cell.replace('"', "\"\""));
                source.split_once(&quoted).map(|(_, rest)| source = rest).is_none()
            })
    }
}

/// Unifies line ends and invisible characters.
pub(super) fn unified(text: &str) -> String {
    let mut text = text.to_owned();
    for (from, to) in
        [("\r\n", "\n"), ("\r", "\n"), ("\u{a0}", " "), ("\u{feff}", ""), ("\u{200b}", "")]
    {
        if text.contains(from) {
            text = text.replace(from, to);
        }
    }
    text
}

/// Removes the marks of a file's end, and ends the last line.
pub(super) fn terminate(text: &mut String) {
    text.truncate(text.trim_end_matches(['\0', '\u{1a}']).len());
    text.reserve_exact(1);
    text.push('\n');
}

/// The rows of [`unified`] text that are not blank.
pub(super) fn rows(text: &str, delimiter: u8) -> impl Iterator<Item = Result<Row, Faults>> {
    rows_after(0, text, delimiter)
}

/// The same for a text that follows some lines of its file.
pub(super) fn rows_after(
    earlier_lines: usize,
    text: &str,
    delimiter: u8,
) -> impl Iterator<Item = Result<Row, Faults>> {
    let mut builder = csv::ReaderBuilder::new();
    builder.delimiter(delimiter).flexible(true).has_headers(false);
    let (mut reader, mut record) =
        (builder.from_reader(text.as_bytes().take(0)), StringRecord::new());
    let rows = std::iter::from_fn(move || {
        let start = reader.position().clone();
        reader.get_mut().set_limit(ROW_BYTES_MAX);
        let read = reader.read_record(&mut record);
        let source =
            text.get(start.byte() as usize..reader.position().byte() as usize).unwrap_or_default();
        let line = earlier_lines
            + start.line() as usize
            + source.bytes().take_while(|byte| *byte == b'\n').count();
        if read.is_err() || reader.get_ref().limit() == 0 || record.len() > COLUMNS_MAX {
            let limits = format!("{} MiB or {COLUMNS_MAX} columns", ROW_BYTES_MAX >> 20);
            let fault = format!("a quote is not closed, or the row exceeds the limit of {limits}");
            return Some(Err(Faults::at(line, fault)));
        }
        // A clone would copy the buffers of the longest row so far.
        let next = StringRecord::with_capacity(source.len() * 2, record.len() + 1);
        let row = read.ok()?.then(|| Row {
            line,
            start: start.byte() as usize,
            record: std::mem::replace(&mut record, next),
        })?;
        Some(match row.has_open_quote(source) {
            true => Err(Faults::at(line, "a quote is not closed: add or remove a quotation mark")),
            false => Ok(row),
        })
    });
    rows.filter(|row| !row.as_ref().is_ok_and(|row| row.cells().all(str::is_empty)))
}

/// A cell without padding and the marks that make a spreadsheet keep it as text.
fn unwrapped(padded: &str) -> &str {
    let cell = padded.trim();
    // The parser takes a quote after a space for text.
    let quoted = cell.strip_prefix('"').filter(|_| padded.starts_with(' '));
    let quoted =
        quoted.or_else(|| cell.strip_prefix("=\"")).and_then(|rest| rest.strip_suffix('"'));
    let guarded = cell.strip_prefix('\'').filter(|rest| {
        rest.starts_with(['=', '+', '-', '@'])
            || rest.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
    });
    quoted.or(guarded).unwrap_or(cell)
}
