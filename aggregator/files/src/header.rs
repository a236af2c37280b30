//! Finds the header row of a table and its separator.

use std::cmp::Reverse;
use std::collections::HashSet;

use wardmesh_common::wording::COLUMN_ADVICE;

use crate::rows::rows;
use crate::{Faults, plain};

/// The headings that a refusal offers to choose from, and the longest of them.
const OFFERED_MAX: usize = 500;
const HEADING_BYTES_MAX: usize = 1_000;

/// Rows that are searched for the header.
const TITLE_ROWS_MAX: usize = 50;

/// The name of a field, then its other usual headings in [`plain`] form, the best first.
pub type Headings<'a> = &'a [&'a str];

/// The user's instructions for reading a table.
#[derive(Clone, Debug, Default)]
pub struct Choices {
    /// Fields with their headings. An empty heading leaves the field out.
    pub columns: Vec<(String, String)>,
    pub worksheet: Option<String>,
}

impl Choices {
    /// Checks that every chosen field exists.
    pub(super) fn check(&self, fields: &[Headings<'_>]) -> Result<(), Faults> {
        let names: Vec<_> = fields.iter().filter_map(|field| field.first().copied()).collect();
        match self
            .columns
            .iter()
            .find(|(field, _)| names.iter().all(|name| plain(name) != plain(field)))
        {
            Some((field, _)) => Err(Faults::of_file(format!(
                "unknown field '{field:.60}': expected one of {}",
                names.join(", ")
            ))),
            None => Ok(()),
        }
    }

    fn headings(&self) -> impl Iterator<Item = &(String, String)> {
        self.columns.iter().filter(|(_, heading)| !heading.is_empty())
    }
}

pub(super) struct Heading {
    pub(super) text: String,
    /// The names by which fields find it.
    pub(super) names: Vec<String>,
    pub(super) is_chosen: bool,
}

impl Heading {
    /// `Serial No. (label)` and ServiceNow's `u_serial_number` are also named `serialnumber`.
    fn new(text: &str) -> Self {
        let lower = format!("{text:.200}").to_lowercase().replace('#', " no ");
        let stem = lower.trim_start_matches("u_").split(['(', '[']).next().unwrap_or_default();
        let words = stem.split(|sign: char| !sign.is_alphanumeric());
        let words = words
            .map(|word| if matches!(word, "no" | "nr" | "num" | "nbr") { "number" } else { word });
        Self { text: text.to_owned(), names: vec![plain(text), words.collect()], is_chosen: false }
    }
}

pub(super) struct Header {
    pub(super) line: usize,
    pub(super) delimiter: u8,
    pub(super) headings: Vec<Heading>,
}

impl Header {
    /// The row with the most known headings among those that have one of each `required` list.
    pub(super) fn find(
        text: &str,
        delimiters: &[u8],
        fields: &[Headings<'_>],
        required: &[Headings<'_>],
        choices: &Choices,
        remembered: &[(String, String)],
    ) -> Result<Self, Faults> {
        let set = |names: &[&str]| names.iter().map(|name| plain(name)).collect::<HashSet<_>>();
        let (known, needed) =
            (set(&fields.concat()), required.iter().map(|names| set(names)).collect::<Vec<_>>());
        let candidates = delimiters.iter().flat_map(|&delimiter| {
            rows(text, delimiter).take(TITLE_ROWS_MAX).map_while(Result::ok).map(move |row| {
                let headings = row.cells().map(Heading::new).collect();
                let mut header = Self { line: row.line, delimiter, headings };
                let missing = choices.headings().find(|choice| !header.choose(choice));
                let missing = missing.map(|(_, heading)| heading.as_str());
                remembered.iter().for_each(|choice| _ = header.choose(choice));
                (header, missing)
            })
        });
        let lacking = |header: &Self| needed.iter().position(|names| header.count(names) == 0);
        let best = candidates.max_by_key(|(header, missing)| {
            let is_complete = missing.is_none() && lacking(header).is_none();
            let cells = header.headings.iter().filter(|one| !one.text.is_empty()).count();
            let likeness = match header.count(&known) {
                // A title may have one word that is also a heading.
                0 | 1 if !is_complete => (0, cells),
                count => (count, cells.min(2)),
            };
            (is_complete, likeness, Reverse(header.line), header.headings.len())
        });
        let Some((header, missing)) = best else {
            let fault = rows(text, b',').next().and_then(Result::err);
            return Err(fault
                .unwrap_or_else(|| Faults::at(1, "the file is empty: a header row is required")));
        };
        let wanted = match (missing, lacking(&header).and_then(|at| required.get(at))) {
            (None, None) => return Ok(header),
            (Some(heading), _) => heading.to_owned(),
            (None, Some(names)) => {
                let all = fields.iter().filter_map(|field| field.first().copied());
                all.filter(|field| names.contains(field)).collect::<Vec<_>>().join("' or '")
            }
        };
        Err(header.lacking(&format!(
            "no header row has a column '{wanted:.80}': rename one or {COLUMN_ADVICE}"
        )))
    }

    /// The refusal of a file that lacks a column, with the headings that it has.
    pub(crate) fn lacking(&self, fault: &str) -> Faults {
        let all = Vec::from_iter(self.headings.iter().map(|one| one.text.as_str()));
        let text = format!("{fault} (found: {:.1000})", all.join(", "));
        // A file that is no table may have one long line in place of its header.
        let headings = all
            .into_iter()
            .filter(|one| (1..=HEADING_BYTES_MAX).contains(&one.len()))
            .take(OFFERED_MAX);
        Faults { headings: headings.map(str::to_owned).collect(), ..Faults::at(self.line, text) }
    }

    /// Names a chosen column after its field. Returns whether the header has it.
    fn choose(&mut self, (field, wanted): &(String, String)) -> bool {
        let Some(at) = self.position(wanted) else { return false };
        let heading = &mut self.headings[at];
        if !std::mem::replace(&mut heading.is_chosen, true) {
            heading.names.clear();
        }
        heading.names.push(plain(field));
        true
    }

    /// The column with a heading that a person has typed.
    pub(super) fn position(&self, wanted: &str) -> Option<usize> {
        let mut all = self.headings.iter().filter(|_| !wanted.is_empty());
        let exact = all.clone().position(|one| one.text == wanted);
        exact.or_else(|| all.position(|one| plain(&one.text) == plain(wanted)))
    }

    fn count(&self, known: &HashSet<String>) -> usize {
        self.headings.iter().filter(|one| one.names.iter().any(|name| known.contains(name))).count()
    }
}
