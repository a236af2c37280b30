//! Reads CSV of any length in pieces that end between rows.

use super::{DELIMITERS, FAULTS_SHOWN, Faults, Sheet};
use crate::header::Header;
use crate::rows::{rows, terminate, unified};
use crate::{Choices, FILE_BYTES_MAX, FileError, Headings, Stream};

/// Several rows of the greatest length. The first piece is longer, so that all rows of a usual file decide its notation.
const PIECE_BYTES: usize = 8 << 20;

/// Adds text until it is longer than `bytes`. Returns whether more may follow.
fn fill(text: &mut String, stream: &mut Stream<'_>, bytes: usize) -> Result<bool, FileError> {
    while text.len() <= bytes {
        let Some(block) = stream.next_block()? else {
            terminate(text);
            return Ok(false);
        };
        text.push_str(&unified(block));
    }
    Ok(true)
}

impl Sheet {
    /// Finds the header, and holds the first piece.
    pub fn open_stream(stream: &mut Stream<'_>, fields: &[Headings<'_>]) -> Result<Self, Faults> {
        let mut text = String::new();
        let has_more = fill(&mut text, stream, FILE_BYTES_MAX)?;
        let header = Header::find(&text, DELIMITERS, fields, &[], &Choices::default(), &[])?;
        let mut sheet = Self::new(text, header);
        sheet.finish_piece(stream, has_more).map(|()| sheet)
    }

    /// Replaces the rows with those of the next piece. Returns false if there is none.
    pub fn advance(&mut self, stream: &mut Stream<'_>) -> Result<bool, Faults> {
        let Some(rest) = self.rest.take() else { return Ok(false) };
        self.earlier_lines += memchr::memchr_iter(b'\n', self.text.as_bytes()).count();
        self.text = rest;
        let has_more = fill(&mut self.text, stream, PIECE_BYTES)?;
        self.finish_piece(stream, has_more).map(|()| true)
    }

    /// Leaves the last row, which may be incomplete, to the next piece.
    fn finish_piece(&mut self, stream: &Stream<'_>, has_more: bool) -> Result<(), Faults> {
        if has_more {
            let last = rows(&self.text, self.header.delimiter).map_while(Result::ok).last();
            let last_line = || self.text.rfind('\n').map_or(self.text.len(), |at| at + 1);
            let end =
                last.map(|row| row.start).filter(|start| *start > 0).unwrap_or_else(last_line);
            self.rest = Some(self.text.split_off(end));
        } else {
            self.remarks.splice(..0, stream.remark.clone());
        }
        self.scan(self.remarks.len() < FAULTS_SHOWN || self.earlier_lines == 0)
    }
}
