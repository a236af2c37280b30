//! Decompression and character encodings.

use std::borrow::Cow;
use std::io::Read;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8, WINDOWS_1252};
use flate2::read::MultiGzDecoder;

use crate::{FILE_BYTES_MAX, FileError, Packing, line_at};

/// The bytes that name the encoding, from the first that is not ASCII: the longest UTF-8 character.
pub(super) const SAMPLE_BYTES: usize = 4;

/// Decodes UTF-8, Windows-1252, or UTF-16 with a byte order mark, which may be compressed with gzip.
///
/// # Errors
/// The file is too large, damaged or binary.
pub fn text(bytes: &[u8]) -> Result<Cow<'_, str>, FileError> {
    Ok(decode(bytes)?.0)
}

/// The text, and a remark if its encoding is a guess.
pub(super) fn decode(bytes: &[u8]) -> Result<(Cow<'_, str>, Option<String>), FileError> {
    if Packing::of(bytes) != Some(Packing::Gzip) {
        return decode_plain(bytes);
    }
    let mut expanded = Vec::new();
    let read =
        MultiGzDecoder::new(bytes).take(FILE_BYTES_MAX as u64 + 1).read_to_end(&mut expanded);
    read.map_err(|cause| FileError::invalid(format!("the gzip data is damaged: {cause}")))?;
    decode_plain(&expanded).map(|(text, remark)| (Cow::Owned(text.into_owned()), remark))
}

fn decode_plain(bytes: &[u8]) -> Result<(Cow<'_, str>, Option<String>), FileError> {
    if bytes.len() > FILE_BYTES_MAX {
        return Err(FileError::TooLarge);
    }
    refuse_workbook(bytes)?;
    let (text, encoding, is_damaged) = detect(bytes).decode(bytes);
    refuse_second_mark(&text)?;
    let decoded = Decoded { text: &text, earlier_lines: 0, encoding, is_damaged };
    decoded.check()?;
    let remark = decoded.remark();
    Ok((text, remark))
}

/// The encoding of a file, unless its decoder finds a byte order mark. `bytes` hold the whole sample, or end the file.
pub(super) fn detect(bytes: &[u8]) -> &'static Encoding {
    let start = Encoding::ascii_valid_up_to(bytes);
    let end = start + SAMPLE_BYTES;
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&bytes[start..end.min(bytes.len())], end > bytes.len());
    // Windows-1252 is the only legacy encoding of the manual. Among all, the detector takes a list
    // that repeats `5 µg` for Big5, and `©®` for Cyrillic.
    if detector.guess(None, Utf8Detection::Allow) == UTF_8 { UTF_8 } else { WINDOWS_1252 }
}

pub(super) fn refuse_workbook(head: &[u8]) -> Result<(), FileError> {
    match head {
        [0xd0, 0xcf, 0x11, 0xe0, ..] => Err(FileError::invalid(
            "this is an .xls or password-protected workbook: save it as .xlsx or CSV",
        )),
        [b'P', b'K', 3, 4, ..] => {
            Err(FileError::invalid("this is a workbook or ZIP archive, not text"))
        }
        _ => Ok(()),
    }
}

/// The decoder removes one mark. Another would become part of the first value.
pub(super) fn refuse_second_mark(head: &str) -> Result<(), FileError> {
    if head.starts_with('\u{feff}') {
        return Err(FileError::invalid(format!("the byte order mark is repeated: {ADVICE}")));
    }
    Ok(())
}

const ADVICE: &str = "save the file as UTF-8 text";

/// A decoder's output for a file, or for a block of one.
pub(super) struct Decoded<'a> {
    pub(super) text: &'a str,
    pub(super) earlier_lines: usize,
    pub(super) encoding: &'static Encoding,
    /// The decoder replaced invalid bytes.
    pub(super) is_damaged: bool,
}

impl Decoded<'_> {
    /// Refuses NUL characters and invalid bytes.
    pub(super) fn check(&self) -> Result<(), FileError> {
        if let Some(at) = memchr::memchr(0, self.text.as_bytes()) {
            return Err(FileError::invalid(format!(
                "binary data at line {}, or UTF-16 without a byte order mark: {ADVICE}",
                self.line(at)
            )));
        }
        if self.is_damaged {
            let line = self.line(self.text.find(char::REPLACEMENT_CHARACTER).unwrap_or(0));
            return Err(FileError::invalid(format!(
                "invalid {} at line {line}, so the file is damaged or mixes encodings: {ADVICE}",
                self.encoding.name()
            )));
        }
        Ok(())
    }

    /// Names the first line that was read as Windows-1252.
    pub(super) fn remark(&self) -> Option<String> {
        (self.encoding == WINDOWS_1252).then(|| {
            let line = self.first_non_ascii_line();
            format!("line {line}: not UTF-8, so the file was read as Windows-1252")
        })
    }

    fn first_non_ascii_line(&self) -> usize {
        self.line(Encoding::ascii_valid_up_to(self.text.as_bytes()))
    }

    fn line(&self, offset: usize) -> usize {
        self.earlier_lines + line_at(self.text.as_bytes(), offset)
    }
}
