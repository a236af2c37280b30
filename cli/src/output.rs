//! What goes to standard output: aligned columns for people, JSON for programs.
//!
//! Names come from devices and are hostile to terminals: in each form they are escaped.

use std::io::{self, Write};

use clap::ValueEnum;
use serde_json::Value;
use unicode_width::UnicodeWidthStr;
use wardmesh_common::text::{no_formula, visible, visible_json};

mod fit;
pub(crate) mod summary;
#[cfg(test)]
mod tests;

pub(crate) use fit::{terminal_width, wrapped};
pub(crate) use summary::changed;

/// The form of the output.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, ValueEnum)]
pub enum Format {
    /// Print aligned columns
    #[default]
    Table,
    /// Print one JSON array or object, as returned by the API
    Json,
    /// Print one JSON object per line
    Ndjson,
    /// Print the table's columns as CSV
    Csv,
    /// FHIR R4 Device resources. Only the commands about devices offer it.
    #[value(skip)]
    Fhir,
}

/// One column of a list, one line of a single thing.
#[derive(Clone, Copy)]
pub struct Column {
    /// Its heading.
    pub heading: &'static str,
    /// Its text, unescaped, from an item.
    pub cell: fn(&Value) -> String,
}

/// Rows that are aligned as one; cells are made harmless as they come.
#[derive(Clone, Debug, Default)]
pub struct Table {
    rows: Vec<Vec<String>>,
}

impl Table {
    /// A table with a line of headings.
    #[must_use]
    pub fn new(headings: &[&str]) -> Self {
        let mut table = Self::default();
        table.row(headings.iter().copied());
        table
    }

    /// Items as rows below the columns' headings.
    pub fn of<'a>(columns: impl IntoIterator<Item = &'a Column> + Clone, items: &[Value]) -> Self {
        let mut table = Self::default();
        table.row(columns.clone().into_iter().map(|column| column.heading));
        for item in items {
            table.row(columns.clone().into_iter().map(|column| (column.cell)(item)));
        }
        table
    }

    /// Adds a row; an empty cell is shown as `-`.
    pub fn row(&mut self, cells: impl IntoIterator<Item = impl AsRef<str>>) {
        let cell = |cell: &str| if cell.is_empty() { "-".to_owned() } else { visible(cell) };
        self.rows.push(cells.into_iter().map(|text| cell(text.as_ref())).collect());
    }

    /// Writes all rows with two spaces between the columns and none at the ends of lines.
    ///
    /// # Errors
    /// Where `out` cannot be written.
    pub fn write(&self, out: &mut dyn Write) -> io::Result<()> {
        self.write_as(&self.widths(&[]), out)
    }

    /// How wide each column is, or was before.
    fn widths(&self, before: &[usize]) -> Vec<usize> {
        let columns = self.rows.iter().map(Vec::len).max().unwrap_or_default();
        let width = |at: usize| {
            let cells = self.rows.iter().filter_map(|row| row.get(at));
            let widest = cells.map(|cell| cell.width()).max().unwrap_or_default();
            widest.max(before.get(at).copied().unwrap_or_default())
        };
        (0..columns).map(width).collect()
    }

    fn write_as(&self, widths: &[usize], out: &mut dyn Write) -> io::Result<()> {
        for row in &self.rows {
            let mut line = String::new();
            for (cell, width) in row.iter().zip(widths) {
                line.push_str(cell);
                line.extend(std::iter::repeat_n(' ', width + 2 - cell.width()));
            }
            writeln!(out, "{}", line.trim_end())?;
        }
        Ok(())
    }
}

/// A longer table in a pipe or a file is aligned in parts of this many rows, so that it needs no more memory.
const ALIGNED_ROWS: usize = 10_000;

/// Writes the items of a list, which come page by page.
pub struct Lister<'a> {
    format: Format,
    cells: Cells<'a>,
    /// The headings and the rows that are not written yet.
    rows: Vec<Vec<String>>,
    /// The widths of the table's columns so far; empty until a part of it is written.
    widths: Vec<usize>,
    /// Whether the JSON array has begun.
    is_open: bool,
    out: &'a mut dyn Write,
}

enum Cells<'a> {
    Columns(&'a [Column]),
    Pointers(Vec<String>),
}

impl<'a> Lister<'a> {
    /// Writes to `out`, in a table the `columns`.
    pub fn new(format: Format, columns: &'a [Column], out: &'a mut dyn Write) -> Self {
        Self {
            format,
            cells: Cells::Columns(columns),
            rows: vec![headings(columns)],
            widths: Vec::new(),
            is_open: false,
            out,
        }
    }

    /// For columns that are chosen at run time, by JSON pointer. The last member's name is the heading.
    pub(crate) fn of_pointers(
        format: Format,
        pointers: Vec<String>,
        out: &'a mut dyn Write,
    ) -> Self {
        let names = pointers.iter().filter_map(|pointer| pointer.rsplit('/').next());
        let rows = vec![names.map(|name| name.to_uppercase().replace('_', " ")).collect()];
        Self {
            format,
            cells: Cells::Pointers(pointers),
            rows,
            widths: Vec::new(),
            is_open: false,
            out,
        }
    }

    /// Takes a page. JSON and CSV are written at once; a table waits for its widths.
    ///
    /// # Errors
    /// Where the output cannot be written.
    pub fn page(&mut self, items: Vec<Value>) -> io::Result<()> {
        let rows = items.iter().map(|item| match &self.cells {
            Cells::Columns(columns) => cells(columns, item),
            Cells::Pointers(pointers) => pointers.iter().map(|one| at(item, one)).collect(),
        });
        match self.format {
            Format::Ndjson => {
                items.iter().try_for_each(|item| json(item, Format::Ndjson, self.out))?
            }
            Format::Json | Format::Fhir if items.is_empty() => {}
            Format::Json | Format::Fhir => {
                let array = serde_json::to_string_pretty(&items)?;
                let elements = array.strip_circumfix("[", "\n]").unwrap_or_default();
                let start = if std::mem::replace(&mut self.is_open, true) { ',' } else { '[' };
                write!(self.out, "{start}{}", visible_json(elements))?;
            }
            Format::Csv if !items.is_empty() => records(self.rows.drain(..).chain(rows), self.out)?,
            Format::Csv | Format::Table => self.rows.extend(rows),
        }
        if self.rows.len() > ALIGNED_ROWS && terminal_width().is_none() {
            self.write_part()?;
        }
        Ok(())
    }

    fn take_table(&mut self) -> Table {
        let mut table = Table::default();
        self.rows.drain(..).for_each(|row| table.row(row));
        table
    }

    fn write_part(&mut self) -> io::Result<()> {
        let table = self.take_table();
        self.widths = table.widths(&self.widths);
        table.write_as(&self.widths, self.out)
    }

    /// Writes what was held until all pages are there.
    ///
    /// # Errors
    /// Where the output cannot be written.
    pub fn finish(mut self) -> io::Result<()> {
        match self.format {
            Format::Ndjson => Ok(()),
            Format::Json | Format::Fhir => {
                writeln!(self.out, "{}]", if self.is_open { '\n' } else { '[' })
            }
            Format::Csv => records(self.rows, self.out),
            Format::Table if self.widths.is_empty() => self.take_table().print(self.out),
            Format::Table => self.write_part(),
        }
    }
}

fn headings(columns: &[Column]) -> Vec<String> {
    columns.iter().map(|column| column.heading.to_owned()).collect()
}

fn cells(columns: &[Column], item: &Value) -> Vec<String> {
    columns.iter().map(|column| (column.cell)(item)).collect()
}

/// Writes items as they come, for as long as they come: each column as wide as its widest cell so far.
pub struct Stream<'a> {
    format: Format,
    columns: &'a [Column],
    widths: Vec<usize>,
    out: &'a mut dyn Write,
}

impl<'a> Stream<'a> {
    /// Writes to `out`.
    pub fn new(format: Format, columns: &'a [Column], out: &'a mut dyn Write) -> Self {
        Self { format, columns, widths: Vec::new(), out }
    }

    /// Writes some items, for people below the columns' headings, and sees to it that they are read now.
    ///
    /// # Errors
    /// Where the output cannot be written.
    pub fn items(&mut self, items: &[Value]) -> io::Result<()> {
        if items.is_empty() {
            return Ok(());
        }
        if matches!(self.format, Format::Json | Format::Ndjson) {
            items.iter().try_for_each(|item| json(item, Format::Ndjson, self.out))?;
            return self.out.flush();
        }
        if self.format == Format::Csv {
            let is_first = std::mem::replace(&mut self.widths, vec![0]).is_empty();
            return csv(self.columns, items, is_first, self.out);
        }
        let mut table = Table::of(self.columns, items);
        if !self.widths.is_empty() {
            table.rows.remove(0);
        }
        self.widths = table.widths(&self.widths);
        table.write_as(&self.widths, self.out)?;
        self.out.flush()
    }
}

/// Writes a table as RFC 4180 has it, with or without its headings.
pub(crate) fn csv(
    columns: &[Column],
    items: &[Value],
    is_headed: bool,
    out: &mut dyn Write,
) -> io::Result<()> {
    let rows = items.iter().map(|item| cells(columns, item));
    records(is_headed.then(|| headings(columns)).into_iter().chain(rows), out)
}

fn records(rows: impl IntoIterator<Item = Vec<String>>, out: &mut dyn Write) -> io::Result<()> {
    // Encoded in memory: the csv crate hides the kind of an I/O error, such as a closed pipe.
    let mut writer =
        csv::WriterBuilder::new().terminator(csv::Terminator::CRLF).from_writer(Vec::new());
    for row in rows {
        writer.write_record(row.iter().map(|cell| no_formula(cell)))?;
    }
    writer.flush()?;
    out.write_all(writer.get_ref())?;
    out.flush()
}

/// Writes one object. A table has a line for each member, and for each object in a list.
///
/// # Errors
/// Where `out` cannot be written.
pub fn thing(thing: &Value, format: Format, out: &mut dyn Write) -> io::Result<()> {
    match (thing, format) {
        (Value::Object(members), Format::Csv) => {
            records([members.keys().cloned().collect(), members.values().map(text).collect()], out)
        }
        (Value::Object(members), Format::Table) => summary::lines(&summary::members(members), out),
        _ => json(thing, format, out),
    }
}

/// Writes a value as JSON: indented, or as one line.
///
/// # Errors
/// Where `out` cannot be written.
pub fn json(value: &Value, format: Format, out: &mut dyn Write) -> io::Result<()> {
    let text = match format {
        Format::Ndjson => serde_json::to_string(value)?,
        Format::Json | Format::Fhir | Format::Table | Format::Csv => {
            serde_json::to_string_pretty(value)?
        }
    };
    writeln!(out, "{}", visible_json(&text))
}

/// A value as text for people: nothing for null, a list with commas, an object as `name=value`.
#[must_use]
pub fn text(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Bool(yes) => if *yes { "yes" } else { "no" }.to_owned(),
        Value::Number(number) => number.to_string(),
        Value::Array(values) => values.iter().map(text).collect::<Vec<_>>().join(", "),
        Value::Object(members) => {
            let members = members.iter().filter(|(_, value)| !value.is_null());
            let members = members.map(|(name, value)| format!("{name}={}", text(value)));
            members.collect::<Vec<_>>().join(" ")
        }
    }
}

/// The text at a JSON pointer (RFC 6901); empty where there is none.
#[must_use]
pub fn at(value: &Value, pointer: &str) -> String {
    value.pointer(pointer).map(text).unwrap_or_default()
}
