//! Converts the worksheets of an Excel workbook to CSV, one line for each row.
//!
//! Cells are streamed: `calamine`'s ranges allocate the whole rectangle around a sparse sheet.

use std::fmt::Display;
use std::io::{self, Cursor, Read};
use std::iter::repeat_n;

use calamine::{Data, DataRef, Reader, SheetType, SheetVisible, Xlsx};
use zip::ZipArchive;

use crate::{FILE_BYTES_MAX, FileError, Packing};

/// Bytes of all parts after decompression: about three million cells.
const EXPANDED_BYTES_MAX: usize = 128 << 20;

const PARTS_MAX: usize = 4_096;
const WORKSHEETS_MAX: usize = 256;

/// Memory that `calamine` may take for styles and relationships, and its least cost for one of their tags.
const METADATA_BYTES_MAX: usize = 256 << 20;
const TAG_BYTES: usize = 512;

const FORMAT_LENGTH_MAX: usize = 32;

/// Excel keeps 15 digits of a number.
const EXACT_BELOW: f64 = 1e15;

pub(super) fn is_workbook(bytes: &[u8]) -> bool {
    Packing::of(bytes) == Some(Packing::Zip)
}

/// The name and text of each visible worksheet, or of the `wanted` one.
pub(super) fn worksheets(
    bytes: &[u8],
    wanted: Option<&str>,
) -> Result<Vec<(String, String)>, FileError> {
    check_expansion(bytes)?;
    let mut book = Xlsx::new(Cursor::new(bytes)).map_err(unreadable)?;
    if book.sheets_metadata().len() > WORKSHEETS_MAX {
        return Err(over_limit(WORKSHEETS_MAX, "worksheets"));
    }
    let sheets = book.sheets_metadata().iter().filter(|sheet| match wanted {
        Some(name) => sheet.name.to_lowercase() == name.to_lowercase(),
        None => sheet.typ == SheetType::WorkSheet && sheet.visible == SheetVisible::Visible,
    });
    let names: Vec<_> = sheets.map(|sheet| sheet.name.clone()).collect();
    if let (Some(name), []) = (wanted, names.as_slice()) {
        let known = book.sheet_names().join(", ");
        return Err(FileError::invalid(format!(
            "worksheet '{name:.60}' not found among: {known:.400}"
        )));
    }
    let mut room = FILE_BYTES_MAX;
    let convert = |name: String| {
        let text = to_csv(&mut book, &name, room)?;
        room = room.saturating_sub(text.len());
        Ok((name, text))
    };
    names.into_iter().map(convert).collect()
}

fn to_csv(book: &mut Xlsx<Cursor<&[u8]>>, name: &str, room: usize) -> Result<String, FileError> {
    let mut cells = book.worksheet_cells_reader(name).map_err(unreadable)?;
    let (mut text, mut previous) = (String::new(), None);
    while let Some((cell, style)) = cells.next_cell_with_style_id().map_err(unreadable)? {
        let format = cells.styles().get(style).and_then(|style| style.number_format.as_ref());
        let value =
            display(cell.get_value(), format.map_or("", |format| &format.format_code), room)?;
        let (row, column) = cell.get_position();
        if value.is_empty() {
            continue;
        }
        if previous >= Some((row, column)) {
            return Err(unreadable(format!("the cells of row {} are out of order", row + 1)));
        }
        let (last_row, last_column) = previous.replace((row, column)).unwrap_or_default();
        text.extend(repeat_n('\n', (row - last_row) as usize));
        text.extend(repeat_n(
            ',',
            (column - if row == last_row { last_column } else { 0 }) as usize,
        ));
        if text.len() + value.len() > room {
            return Err(FileError::TooLarge);
        }
        text.extend(["\"", &value.replace('"', "\"\"").replace(['\r', '\n'], " "), "\""]);
    }
    Ok(text)
}

fn display(value: &DataRef<'_>, format: &str, room: usize) -> Result<String, FileError> {
    Ok(match value {
        DataRef::String(text) if text.len() > room => return Err(FileError::TooLarge),
        DataRef::DateTime(time) if (0.0..3e6).contains(&time.as_f64()) => {
            let (year, month, day, hour, minute, second, _) = time.to_ymd_hms_milli();
            let text = format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}");
            text.trim_end_matches(" 00:00:00").to_owned()
        }
        DataRef::Float(number) if *number >= EXACT_BELOW => {
            format!("{number:E}").replace('E', "E+")
        }
        DataRef::Float(number) => padded(*number, format).unwrap_or_else(|| number.to_string()),
        other => Data::from(other.clone()).to_string(),
    })
}

/// Restores the zeros that a format such as `000000` or `0.00` shows: version 2.10 is not 2.1. Never rounds.
pub(super) fn padded(number: f64, format: &str) -> Option<String> {
    if format.len() > FORMAT_LENGTH_MAX || !format.bytes().all(|byte| b"0.".contains(&byte)) {
        return None;
    }
    let (width, decimals) =
        (format.len(), format.split_once('.').map_or(0, |(_, zeros)| zeros.len()));
    Some(format!("{number:0width$.decimals$}")).filter(|text| text.parse() == Ok(number))
}

/// Decompresses every part once, because an archive may understate its sizes.
fn check_expansion(bytes: &[u8]) -> Result<(), FileError> {
    if memchr::memmem::find_iter(bytes, b"PK\x01\x02").count() > PARTS_MAX {
        return Err(over_limit(PARTS_MAX, "parts"));
    }
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(unreadable)?;
    let (mut room, mut metadata) = (EXPANDED_BYTES_MAX, Vec::new());
    for index in 0..archive.len() {
        let part = archive.by_index(index).map_err(unreadable)?;
        let name = String::from_utf8_lossy(part.name_raw()).to_lowercase();
        let is_metadata = name.ends_with("styles.xml") || name.contains("workbook");
        let mut part = part.take(room as u64 + 1);
        let size = match is_metadata {
            true => io::copy(&mut part, &mut metadata),
            false => io::copy(&mut part, &mut io::sink()),
        };
        let size = size.map_err(unreadable)? as usize;
        room = room
            .checked_sub(size)
            .ok_or_else(|| over_limit(EXPANDED_BYTES_MAX >> 20, "MiB after decompression"))?;
        if name.ends_with("sharedstrings.xml") && size > FILE_BYTES_MAX {
            return Err(FileError::TooLarge);
        }
    }
    // Each style holds a copy of its font and number format, so any tag may cost as much as the longest.
    let tags = metadata.split(|byte| *byte == b'<');
    let longest = tags.clone().map(<[u8]>::len).max().unwrap_or_default();
    if tags.count().saturating_mul(longest + TAG_BYTES) > METADATA_BYTES_MAX {
        return Err(over_limit(METADATA_BYTES_MAX >> 20, "MiB of memory for styles"));
    }
    Ok(())
}

fn over_limit(limit: usize, unit: &str) -> FileError {
    FileError::invalid(format!(
        "the workbook exceeds the limit of {limit} {unit}: save the sheet as CSV"
    ))
}

fn unreadable(cause: impl Display) -> FileError {
    let cause = cause.to_string();
    FileError::invalid(format!(
        "this is not a readable .xlsx workbook ({cause:.200}): save the sheet as .xlsx or CSV"
    ))
}
