//! Decodes a file that may be too long to hold, block by block. It accepts what [`text`](crate::text) accepts.

use std::io::{self, BufRead, Cursor, Read};

use encoding_rs::{Decoder, Encoding, UTF_8};
use flate2::read::MultiGzDecoder;

use crate::encoding::{Decoded, SAMPLE_BYTES, detect, refuse_second_mark, refuse_workbook};
use crate::packing::archive_of_one;
use crate::{FILE_BYTES_MAX, FileError, HEAD_BYTES, Packing, STREAM_BYTES_MAX, line_at};

const BLOCK_BYTES: usize = 256 << 10;

pub enum Content<'a> {
    Text(Stream<'a>),
    /// A zip archive of several files, or of a workbook.
    Workbook(&'a [u8]),
}

/// Unpacks a file, and passes its content to `read`.
pub fn with_content<T>(
    file: impl Read,
    read: impl FnOnce(Content<'_>) -> T,
) -> Result<T, FileError> {
    let (packing, file) = peeked(file)?;
    match packing {
        Some(Packing::Zip) => {}
        Some(Packing::Gzip) => {
            let source = Box::new(MultiGzDecoder::new(file));
            return Ok(read(Content::Text(Stream::open(source, "the gzip data is damaged")?)));
        }
        _ => return Ok(read(Content::Text(Stream::open(Box::new(file), UNREADABLE)?))),
    }
    // The directory of a zip archive is at its end.
    let mut bytes = Vec::new();
    file.take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut bytes).map_err(unreadable)?;
    if bytes.len() > FILE_BYTES_MAX {
        return Err(FileError::invalid(format!(
            "the zip archive exceeds the limit of {} MiB: unpack it",
            FILE_BYTES_MAX >> 20
        )));
    }
    let mut archive = archive_of_one(&bytes);
    let member = archive.as_mut().and_then(|(archive, only)| archive.by_index(*only).ok());
    let content = match member.and_then(|member| peeked(member).ok()) {
        Some((Some(Packing::Zip), _)) | None => Content::Workbook(&bytes),
        Some((_, member)) => {
            Content::Text(Stream::open(Box::new(member), "the zip archive cannot be unpacked")?)
        }
    };
    Ok(read(content))
}

const UNREADABLE: &str = "the file cannot be read";

fn unreadable(cause: io::Error) -> FileError {
    FileError::invalid(format!("{UNREADABLE}: {cause}"))
}

/// A file's packing, and the whole file.
fn peeked(mut file: impl Read) -> Result<(Option<Packing>, impl Read), FileError> {
    let mut head = Vec::new();
    file.by_ref().take(HEAD_BYTES).read_to_end(&mut head).map_err(unreadable)?;
    Ok((Packing::of(&head), Cursor::new(head).chain(file)))
}

/// The text of a file. No block ends within a CR LF.
pub struct Stream<'a> {
    source: Box<dyn Read + 'a>,
    /// The failure to report when the source cannot be read.
    failure: &'static str,
    /// `None` while the file is ASCII.
    decoder: Option<Decoder>,
    undecoded: Vec<u8>,
    bytes_read: u64,
    is_exhausted: bool,
    block: String,
    /// The bytes of the block that were consumed.
    consumed: usize,
    holds_return: bool,
    /// Line ends before the block.
    earlier_lines: usize,
    /// The remark on a guessed encoding.
    pub(super) remark: Option<String>,
}

impl<'a> Stream<'a> {
    fn open(source: Box<dyn Read + 'a>, failure: &'static str) -> Result<Self, FileError> {
        let mut stream = Self {
            source,
            failure,
            decoder: None,
            undecoded: Vec::new(),
            bytes_read: 0,
            is_exhausted: false,
            block: String::new(),
            consumed: 0,
            holds_return: false,
            earlier_lines: 0,
            remark: None,
        };
        stream.read_more()?;
        refuse_workbook(&stream.undecoded)?;
        stream.decode()?;
        refuse_second_mark(&stream.block)?;
        Ok(stream)
    }

    /// The start of the text, until anything is consumed.
    pub fn head(&self) -> &str {
        &self.block
    }

    /// The line of the next byte, counted from 1.
    pub(super) fn line(&self) -> usize {
        self.earlier_lines + line_at(self.block.as_bytes(), self.consumed)
    }

    /// Consumes the next block. `None` at the end.
    pub(super) fn next_block(&mut self) -> Result<Option<&str>, FileError> {
        self.fill()?;
        let start = std::mem::replace(&mut self.consumed, self.block.len());
        Ok(self.block.get(start..).filter(|rest| !rest.is_empty()))
    }

    fn fill(&mut self) -> Result<(), FileError> {
        while self.consumed == self.block.len() && !self.is_exhausted {
            self.earlier_lines = self.line() - 1;
            self.block.clear();
            self.consumed = 0;
            self.read_more()?;
            self.decode()?;
        }
        Ok(())
    }

    fn read_more(&mut self) -> Result<(), FileError> {
        self.undecoded.reserve(BLOCK_BYTES);
        let read = self.source.by_ref().take(BLOCK_BYTES as u64).read_to_end(&mut self.undecoded);
        let length =
            read.map_err(|cause| FileError::invalid(format!("{}: {cause}", self.failure)))?;
        self.is_exhausted = length < BLOCK_BYTES;
        self.bytes_read += length as u64;
        if self.bytes_read > STREAM_BYTES_MAX {
            let limit = STREAM_BYTES_MAX >> 30;
            return Err(FileError::invalid(format!(
                "the content exceeds the limit of {limit} GiB"
            )));
        }
        Ok(())
    }

    /// Fills the empty block.
    fn decode(&mut self) -> Result<(), FileError> {
        self.block.extend(self.holds_return.then_some('\r'));
        let (encoding, is_damaged) = self.transcode();
        let earlier_lines = self.earlier_lines;
        let decoded = Decoded { text: &self.block, earlier_lines, encoding, is_damaged };
        decoded.check()?;
        self.remark = self.remark.take().or_else(|| decoded.remark());
        self.holds_return = !self.is_exhausted && self.block.ends_with('\r');
        self.block.truncate(self.block.len() - usize::from(self.holds_return));
        Ok(())
    }

    /// Moves the undecoded bytes to the block. Returns their encoding, and whether any were invalid.
    fn transcode(&mut self) -> (&'static Encoding, bool) {
        if self.decoder.is_none() && !self.is_exhausted {
            let ascii = Encoding::ascii_valid_up_to(&self.undecoded);
            if ascii + SAMPLE_BYTES > self.undecoded.len() {
                // The sample is yet to come. One byte waits for it, or it could pass for a byte order mark.
                let ready = ascii.saturating_sub(1);
                self.block.push_str(&String::from_utf8_lossy(&self.undecoded[..ready]));
                self.undecoded.drain(..ready);
                return (UTF_8, false);
            }
        }
        let decoder = self.decoder.get_or_insert_with(|| detect(&self.undecoded).new_decoder());
        self.block.reserve(decoder.max_utf8_buffer_length(self.undecoded.len()).unwrap_or(0));
        let (_, _, is_damaged) =
            decoder.decode_to_string(&self.undecoded, &mut self.block, self.is_exhausted);
        self.undecoded.clear();
        (decoder.encoding(), is_damaged)
    }
}

impl Read for Stream<'_> {
    fn read(&mut self, out: &mut [u8]) -> io::Result<usize> {
        let length = self.fill_buf()?.read(out)?;
        self.consume(length);
        Ok(length)
    }
}

impl BufRead for Stream<'_> {
    fn fill_buf(&mut self) -> io::Result<&[u8]> {
        self.fill().map_err(io::Error::other)?;
        Ok(&self.block.as_bytes()[self.consumed..])
    }

    fn consume(&mut self, length: usize) {
        self.consumed += length;
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use super::*;

    fn streamed(bytes: &[u8]) -> Result<(String, Option<String>), FileError> {
        with_content(bytes, |content| {
            let Content::Text(mut stream) = content else { panic!("not text") };
            let mut text = String::new();
            while let Some(block) = stream.next_block()? {
                assert!(!(text.ends_with('\r') && block.starts_with('\n')));
                text.push_str(block);
            }
            Ok((text, stream.remark))
        })?
    }

    #[test]
    fn the_end_of_a_block_changes_nothing() {
        let endings: [&[u8]; 9] = [
            "é€😀\r\n,x".as_bytes(),
            b"\r\n\r\n\r\nx",
            b",caf\xe9,x\n",
            b"caf\xe9",
            b"\xff\xfea,b",
            b"\xc3\xa9,,,,\n\xe9,x",
            b"a\0\0\0\0\0\0",
            b"\n\0\0\0\0b",
            b"",
        ];
        for (ending, shift) in
            endings.into_iter().flat_map(|one| (0..10).map(move |shift| (one, shift)))
        {
            let narrow = [&b"abcdefg\n".repeat(BLOCK_BYTES / 8)[shift..], ending].concat();
            let units = format!("\u{feff}{}", String::from_utf8_lossy(&narrow[BLOCK_BYTES / 2..]));
            let wide = Vec::from_iter(units.encode_utf16().flat_map(u16::to_le_bytes));
            for bytes in [narrow, wide] {
                let whole = crate::encoding::decode(&bytes);
                let whole = whole.map(|(text, remark)| (text.into_owned(), remark));
                assert!(streamed(&bytes) == whole, "{ending:?} {shift}");
            }
        }
    }
}
