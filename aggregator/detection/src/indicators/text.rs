//! Text lists: indicators one a line or separated by commas, hosts files, and tables with a heading.

use std::collections::BTreeSet;

use wardmesh_files::lines;

use super::{IndicatorList, entry};

/// Headings of the columns that hold indicators, without case, spaces and punctuation.
const HEADINGS: [&str; 20] = [
    "address",
    "cidr",
    "domain",
    "domainname",
    "dstip",
    "fqdn",
    "host",
    "hostname",
    "indicator",
    "indicators",
    "indicatorvalue",
    "ioc",
    "iocs",
    "iocvalue",
    "ip",
    "ipaddress",
    "ja4",
    "observable",
    "url",
    "value",
];

/// The addresses that hosts files send blocked names to.
const SINKHOLES: [&str; 4] = ["0.0.0.0", "127.0.0.1", "::", "::1"];

/// Cells and words of a line that are read: enough for a full list on one line.
const PIECES_MAX: usize = 4 * super::LIST_ENTRIES_MAX;

pub(super) fn read(content: &str, list: &mut IndicatorList) {
    let (mut columns, before) = (Vec::<usize>::new(), list.read);
    let mut type_column: Option<usize> = None;
    let mut reported = BTreeSet::<usize>::new();
    for (number, line) in (1_usize..).zip(lines(content)) {
        let mut cells = cells(line);
        if cells.len() > PIECES_MAX {
            list.skip(line, &format!("line {number}: only its first {PIECES_MAX} cells are read"));
        }
        let is_comment = ["#", "//", "; ", "!"]
            .iter()
            .any(|mark| line.trim_start_matches([' ', '"']).starts_with(mark));
        if list.read == before
            && let Some(named) = heading(&cells, is_comment)
        {
            columns = named;
            type_column = cells.iter().position(|cell| {
                matches!(normalise(cell).as_str(), "type" | "indicatortype" | "ioctype")
            });
            continue;
        }
        if is_comment || cells.iter().all(|cell| cell.is_empty()) {
            continue;
        }
        if type_column.and_then(|column| cells.get(column)).is_some_and(|kind| is_file_type(kind)) {
            list.skip(line.trim(), &format!("line {number}: sensors do not record files"));
            continue;
        }
        if !columns.is_empty() {
            for (column, cell) in cells.iter().enumerate() {
                if columns.binary_search(&column).is_err()
                    && !reported.contains(&column)
                    && entry::parse(cell).is_some()
                {
                    reported.insert(column);
                    let place = column + 1;
                    list.skip(cell, &format!("all of column {place}: name it 'ioc' to search it"));
                }
            }
            cells = columns.iter().filter_map(|column| cells.get(*column).copied()).collect();
        }
        let found = list.read;
        let rest: Vec<_> = cells.iter().flat_map(|cell| read_cell(cell, list)).collect();
        if list.is_too_long() {
            return;
        } else if list.read == found {
            list.skip(line.trim(), &format!("line {number}: not a network indicator"));
        } else {
            rest.iter().for_each(|word| {
                list.skip(word, &format!("line {number}: invalid, or part of a remark"))
            });
        }
    }
}

/// Splits a line at separators outside quotes, up to a trailing comment.
fn cells(line: &str) -> Vec<&str> {
    let (mut is_quoted, mut previous, mut has_ended) = (false, 'x', false);
    let cells = line.split(move |letter: char| {
        is_quoted ^= letter == '"';
        has_ended |= !is_quoted && letter == '#' && previous.is_whitespace();
        previous = letter;
        !is_quoted && !has_ended && matches!(letter, ',' | ';' | '\t' | '|')
    });
    cells.take(PIECES_MAX + 1).map(|cell| cell.trim().trim_matches('"')).collect()
}

/// A heading or type without case, spaces and punctuation.
fn normalise(cell: &str) -> String {
    cell.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase()
}

/// Whether a row's type is a file's name or hash, which could pass for a domain or certificate hash.
fn is_file_type(kind: &str) -> bool {
    let kind = normalise(kind);
    matches!(kind.as_str(), "file" | "sha256" | "sha256hash")
        || ["filehash", "filename", "filepath", "filesha"].iter().any(|one| kind.starts_with(*one))
}

/// The indicator columns, if the cells are a heading. An empty list selects every column.
fn heading(cells: &[&str], is_comment: bool) -> Option<Vec<usize>> {
    let is_named = |cell: &str| HEADINGS.contains(&normalise(cell).as_str());
    let named: Vec<_> =
        (0..).zip(cells).filter(|(_, cell)| is_named(cell)).map(|(column, _)| column).collect();
    let is_prose =
        is_comment && cells.iter().any(|cell| cell.trim_start_matches(['#', ' ']).contains(' '));
    let is_heading =
        !named.is_empty() && !is_prose && cells.iter().all(|cell| entry::parse(cell).is_none());
    is_heading.then(|| if cells.len() == 1 { Vec::new() } else { named })
}

/// Adds the indicators that open a cell. Returns the later words that look like indicators too.
fn read_cell<'a>(cell: &'a str, list: &mut IndicatorList) -> Vec<&'a str> {
    // An address range with spaces.
    if cell.contains(" - ") && !cell.contains('/') && list.try_add(cell) {
        return Vec::new();
    }
    let is_label = |word: &str| {
        let is_bullet = word
            .trim_end_matches(['.', ')'])
            .chars()
            .all(|one| one.is_ascii_digit() || "-*•–".contains(one));
        is_bullet || SINKHOLES.contains(&word) || (word.ends_with(':') && !word.ends_with("::"))
    };
    let words = cell.split_whitespace().take_while(|word| !word.starts_with('#'));
    let words = words
        .map(|word| word.trim_matches(['"', '\'', '`', '“', '”', '‘', '’', '<', '>', ',', '=']));
    let rest = words
        .skip_while(|word| is_label(word))
        .skip_while(|word| !list.is_too_long() && list.try_add(word));
    rest.filter(|word| word.trim_end_matches('.').contains('.')).take(PIECES_MAX).collect()
}
