//! A table with named columns, from CSV or a workbook.

use std::fmt;

use wardmesh_common::wording::{COLUMN_ADVICE, SHEET_ADVICE, SKIP_ADVICE};

use crate::encoding::decode;
use crate::header::Header;
use crate::packing::sole_member;
use crate::rows::{rows_after, terminate, unified};
use crate::workbook::{is_workbook, worksheets};
use crate::{Choices, FileError, Headings, Notation, Row, plain};

mod pieces;

/// The separators of CSV.
const DELIMITERS: &[u8] = b"|\t;,";

/// The height of an Excel worksheet.
const ROWS_MAX: usize = 1_048_576;

/// Faults that an error message spells out, and skipped lines that are named.
const FAULTS_SHOWN: usize = 1_000;

/// Rows that decide between several columns for one field.
const SAMPLE_ROWS: usize = 1_000;

/// Messages about lines of a file, counted from 1. Line 0 is the whole file.
#[derive(Debug, Default, thiserror::Error)]
pub struct Faults {
    pub lines: Vec<(usize, String)>,
    /// If a column is lacking, the headings that the file has.
    pub headings: Vec<String>,
    /// The field whose remembered column is lacking.
    pub missing_field: Option<String>,
}

impl Faults {
    pub fn at(line: usize, text: impl Into<String>) -> Self {
        Self::of_lines(vec![(line, text.into())])
    }

    pub fn of_lines(lines: Vec<(usize, String)>) -> Self {
        Self { lines, ..Self::default() }
    }

    pub fn of_file(text: impl Into<String>) -> Self {
        Self::at(0, text)
    }
}

impl From<FileError> for Faults {
    fn from(cause: FileError) -> Self {
        Self::of_file(cause.to_string())
    }
}

impl fmt::Display for Faults {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (line, fault) in self.lines.iter().take(FAULTS_SHOWN) {
            if *line > 0 {
                write!(f, "line {line}: ")?;
            }
            writeln!(f, "{}", fault.replace('\n', " "))?;
        }
        if self.lines.len() > FAULTS_SHOWN {
            writeln!(f, "{} more lines are invalid", self.lines.len() - FAULTS_SHOWN)?;
        }
        f.write_str("nothing was imported")
    }
}

/// A record of how a table was read.
#[derive(Debug, Default)]
pub struct Layout {
    /// The field and heading of each column that was used.
    pub columns: Vec<(String, String)>,
    pub ignored_columns: Vec<String>,
    /// Skipped lines and assumptions.
    pub remarks: Vec<String>,
}

/// Holds only the text. Rows are parsed on each pass.
pub struct Sheet {
    /// The whole table, or the present piece of a stream.
    text: String,
    /// The lines of the earlier pieces.
    earlier_lines: usize,
    /// The start of the next piece; `None` if there is none.
    rest: Option<String>,
    header: Header,
    /// Fields whose columns the user chose, in [`plain`] form.
    chosen: Vec<String>,
    /// Columns with their fields.
    taken: Vec<(usize, String)>,
    remarks: Vec<String>,
    length: usize,
}

impl Sheet {
    /// Reads a table whose header has a column for each field.
    pub fn read(bytes: &[u8], fields: &[Headings<'_>]) -> Result<Self, Faults> {
        Self::open(bytes, fields, fields, &Choices::default())
    }

    /// Reads a table of `fields` whose header has one name of each `required` list.
    pub fn open(
        bytes: &[u8],
        fields: &[Headings<'_>],
        required: &[Headings<'_>],
        choices: &Choices,
    ) -> Result<Self, Faults> {
        Self::open_remembering(bytes, fields, required, choices, &[])
    }

    /// Like [`Self::open`], with the columns that were chosen for other fields of an earlier file. This one must have them too.
    pub fn open_remembering(
        bytes: &[u8],
        fields: &[Headings<'_>],
        required: &[Headings<'_>],
        choices: &Choices,
        remembered: &[(String, String)],
    ) -> Result<Self, Faults> {
        choices.check(fields)?;
        let locate = |text: &str, delimiters: &[u8]| {
            let mut text = unified(text);
            terminate(&mut text);
            let header = Header::find(&text, delimiters, fields, required, choices, remembered)?;
            let mut sheet = Self::new(text, header);
            sheet.chosen.extend(choices.columns.iter().map(|(field, _)| plain(field)));
            sheet.recall(remembered).map(|()| sheet)
        };
        let unpacked = sole_member(bytes)?;
        let bytes = unpacked.as_deref().unwrap_or(bytes);
        if is_workbook(bytes) {
            let sheets = worksheets(bytes, choices.worksheet.as_deref())?;
            let mut sheet = Self::sole_table(sheets, |text| locate(text, b","))?;
            return sheet.scan(false).map(|()| sheet);
        }
        let (text, remark) = decode(bytes)?;
        let mut sheet = locate(&text, DELIMITERS)?;
        sheet.remarks.extend(remark);
        sheet.scan(true).map(|()| sheet)
    }

    const fn new(text: String, header: Header) -> Self {
        Self {
            text,
            earlier_lines: 0,
            rest: None,
            header,
            chosen: Vec::new(),
            taken: Vec::new(),
            remarks: Vec::new(),
            length: 0,
        }
    }

    /// The refusal of a file that lacks a column which earlier ones had. Reading on would remove its values.
    pub fn lacks(&self, column: &str, field: &str) -> Faults {
        let fault = format!(
            "the column {column} for {field} is missing: {COLUMN_ADVICE}, or leave the field out {SKIP_ADVICE}"
        );
        Faults { missing_field: Some(field.to_owned()), ..self.header.lacking(&fault) }
    }

    /// Applies the remembered columns, and remarks on them.
    fn recall(&mut self, remembered: &[(String, String)]) -> Result<(), Faults> {
        let mut applied = Vec::new();
        for (field, heading) in remembered {
            if heading.is_empty() || self.header.position(heading).is_some() {
                self.chosen.push(plain(field));
                applied.push(format!("{field}={heading}"));
            } else {
                return Err(self.lacks(&format!("'{heading:.80}'"), field));
            }
        }
        if !applied.is_empty() {
            self.remarks.push(format!("columns as chosen earlier: {}", applied.join(", ")));
        }
        Ok(())
    }

    /// The one worksheet that has the required columns.
    fn sole_table(
        sheets: Vec<(String, String)>,
        locate: impl Fn(&str) -> Result<Self, Faults>,
    ) -> Result<Self, Faults> {
        let (mut found, mut first_fault, mut remarks) = (None, None, Vec::new());
        for (name, text) in sheets.into_iter().filter(|(_, text)| !text.is_empty()) {
            match (locate(&text), &found) {
                (Ok(sheet), None) => found = Some((name, sheet)),
                (Ok(_), Some((first, _))) => {
                    return Err(Faults::of_file(format!(
                        "the worksheets '{first:.60}' and '{name:.60}' both hold such a table: choose one {SHEET_ADVICE}"
                    )));
                }
                (Err(fault), _) => {
                    first_fault.get_or_insert(fault);
                    remarks.push(format!(
                        "worksheet '{name:.60}' skipped: it lacks the required columns"
                    ));
                }
            }
        }
        let fault = || first_fault.unwrap_or_else(|| Faults::of_file("the workbook is empty"));
        let (_, mut sheet) = found.ok_or_else(fault)?;
        sheet.remarks.append(&mut remarks);
        Ok(sheet)
    }

    /// Checks the syntax of every row and records the lines that hold no data. Cells of a workbook cannot shift.
    fn scan(&mut self, may_shift: bool) -> Result<(), Faults> {
        let mut unnamed = 0;
        let mut short = Vec::new();
        self.length = 0;
        let width = self
            .header
            .headings
            .iter()
            .rposition(|one| !one.text.is_empty())
            .map_or(0, |at| at + 1);
        for (count, row) in
            rows_after(self.earlier_lines, &self.text, self.header.delimiter).enumerate()
        {
            let row = row?;
            if count > ROWS_MAX {
                return Err(Faults::at(
                    row.line,
                    format!("the file exceeds the limit of {ROWS_MAX} rows"),
                ));
            }
            let skipped = self.skip_reason(&row);
            self.length += usize::from(skipped.is_none());
            short.extend((skipped.is_none() && row.cells().len() < width).then_some(row.line));
            match skipped
                .or_else(|| self.swallowed_rows(&row))
                .filter(|_| row.line != self.header.line)
            {
                Some(_) if self.remarks.len() >= FAULTS_SHOWN => unnamed += 1,
                Some(remark) => self.remarks.push(format!("line {}: {remark}", row.line)),
                None => {}
            }
        }
        self.remarks
            .extend((unnamed > 0).then(|| format!("{unnamed} more lines have such remarks")));
        // Some programs omit empty cells at the end of every row, so only an exception is suspect.
        if may_shift && 2 * short.len() < self.length {
            self.remarks.extend(short.iter().take(FAULTS_SHOWN).map(|line| {
                format!(
                    "line {line}: fewer cells than the header has: check that no value has shifted"
                )
            }));
            let rest = short.len().saturating_sub(FAULTS_SHOWN);
            self.remarks.extend((rest > 0).then(|| format!("{rest} more lines have fewer cells")));
        }
        Ok(())
    }

    fn skip_reason(&self, row: &Row) -> Option<&'static str> {
        let headings = &self.header.headings;
        let mark = if headings.len() > 1 { "#" } else { "# " };
        if row.line < self.header.line {
            Some("skipped, above the header")
        } else if row.cells().eq(headings.iter().map(|one| one.text.as_str())) {
            Some("skipped, repeats the header")
        } else if row.cells().len() == 1 && row.cells().all(|cell| cell.starts_with(mark)) {
            Some("skipped, a comment")
        } else if row.cells().all(|cell| cell.bytes().all(|byte| b"-=+".contains(&byte))) {
            Some("skipped, a ruler")
        } else if row.is_footer() {
            Some("skipped, a footer")
        } else {
            None
        }
    }

    /// Two stray quotes make valid CSV of the rows between them.
    fn swallowed_rows(&self, row: &Row) -> Option<&'static str> {
        let is_row = |line: &str| {
            line.split(char::from(self.header.delimiter)).count() == self.header.headings.len()
        };
        (row.spans_lines() && row.cells().any(|cell| cell.lines().skip(1).any(is_row)))
            .then_some("a quoted cell contains lines that look like rows: check its quotes")
    }

    /// Fails if there are more than `most` data rows.
    pub fn at_most(self, most: usize) -> Result<Self, Faults> {
        match self.length {
            length if length > most => Err(Faults::of_file(format!(
                "the file has {length} rows and exceeds the limit of {most}"
            ))),
            _ => Ok(self),
        }
    }

    /// The lines above the header.
    pub fn title(&self) -> impl Iterator<Item = &str> {
        crate::lines(&self.text).take(self.header.line - 1)
    }

    /// Whether the header has one of `names`.
    pub fn has(&self, names: &[&str]) -> bool {
        self.header
            .headings
            .iter()
            .flat_map(|one| &one.names)
            .any(|name| names.contains(&name.as_str()))
    }

    /// Takes the column that the user chose for a field, or else the one with the earliest of its headings.
    pub fn column(&mut self, names: Headings<'_>) -> Option<usize> {
        self.column_with(names, |cell| !cell.is_empty())
    }

    /// Like [`Self::column`], but prefers a column in which some cell `fits`.
    pub fn column_with(&mut self, names: Headings<'_>, fits: fn(&str) -> bool) -> Option<usize> {
        let (field, headings) = (*names.first()?, &self.header.headings);
        let is_chosen = self.chosen.contains(&plain(field));
        let is_free =
            |at| self.taken.iter().all(|(taken, by)| *taken != at || (is_chosen && by != field));
        let mut named =
            names.iter().take(if is_chosen { 1 } else { names.len() }).filter_map(|name| {
                let name = plain(name);
                let mut all = headings.iter().enumerate();
                all.position(|(at, one)| {
                    one.is_chosen == is_chosen && one.names.contains(&name) && is_free(at)
                })
            });
        let has_fit = |at: &usize| {
            self.rows().take(SAMPLE_ROWS).any(|row| row.cell(Some(*at)).is_some_and(fits))
        };
        let at = named.clone().find(has_fit).or_else(|| named.next())?;
        self.taken.push((at, field.to_owned()));
        Some(at)
    }

    /// Leaves out, with a remark, each column of a field whose note in brackets may change its meaning.
    pub fn skip_qualified(&mut self, names: Headings<'_>, is_harmless: fn(&str) -> bool) {
        let Some(field) = names.first().filter(|field| !self.chosen.contains(&plain(field))) else {
            return;
        };
        for heading in self.header.headings.iter_mut().filter(|one| !one.is_chosen) {
            let Some((_, note)) = heading.text.split_once(['(', '[']) else { continue };
            if heading.names.iter().any(|name| names.contains(&name.as_str())) && !is_harmless(note)
            {
                heading.names.clear();
                self.remarks.push(format!(
                    "line {}: column '{:.80}' ignored because of its note; to import it, use --column {field}=HEADING",
                    self.header.line, heading.text
                ));
            }
        }
    }

    pub fn layout(self) -> Layout {
        let mut layout = Layout { remarks: self.remarks, ..Layout::default() };
        for (at, heading) in self.header.headings.into_iter().enumerate() {
            let mut fields = self.taken.iter().filter(|(taken, _)| *taken == at).peekable();
            if fields.peek().is_some() {
                layout
                    .columns
                    .extend(fields.map(|(_, field)| (field.clone(), heading.text.clone())));
            } else if !heading.text.is_empty() {
                layout.ignored_columns.push(heading.text);
            }
        }
        layout
    }

    /// The data rows.
    pub fn rows(&self) -> impl Iterator<Item = Row> {
        rows_after(self.earlier_lines, &self.text, self.header.delimiter)
            .flatten()
            .filter(|row| self.skip_reason(row).is_none())
    }

    /// The locale that the cells of a column show.
    pub fn notation(&self, column: usize) -> Notation {
        Notation::of(self.rows().filter_map(|row| row.cell(Some(column)).map(str::to_owned)))
    }

    /// Fails for a row whose cells may have shifted.
    pub fn check_width(&self, row: &Row) -> Result<(), String> {
        match row.cells().skip(self.header.headings.len()).all(str::is_empty) {
            true => Ok(()),
            false => Err("more cells than the header has: quote values that contain the separator"
                .to_owned()),
        }
    }

    /// Passes every row to `read` and collects the faults.
    pub fn each(&self, mut read: impl FnMut(&Row) -> Result<(), String>) -> Result<(), Faults> {
        let fault =
            |row: Row| Some((row.line, self.check_width(&row).and_then(|()| read(&row)).err()?));
        let faults = Faults::of_lines(self.rows().filter_map(fault).collect());
        if faults.lines.is_empty() { Ok(()) } else { Err(faults) }
    }
}
