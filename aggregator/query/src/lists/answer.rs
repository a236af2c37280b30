//! Selects a table's rows, and words them once for the console, the command line, exports and mail.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use serde_json::json;
use wardmesh_model::lists::{ListField, ListGroup, ListRow, ListSummary, ListTerm};
use wardmesh_model::system::data_gaps::PeriodWithoutData;

use super::recorded::Recorded;
use super::{ListQuery, Want};
use crate::Error;
use crate::format::time;
use crate::inventory::device_search::Search;
use crate::lists::language::{Group, Path, Row, Source, Term, Type, Value};

/// The largest groups that an answer names, beside those on its page.
const GROUPS_MAX: usize = 100;

#[derive(Debug, Default)]
pub struct Listed {
    pub rows: Vec<ListRow>,
    pub summary: ListSummary,
    /// The cursor's key, if more rows follow.
    pub last: Option<Vec<u8>>,
    /// Sorted. Only [`Want::Keys`] fills it.
    pub keys: Vec<u128>,
    /// For a list that rests on traffic.
    pub without_data: Vec<PeriodWithoutData>,
}

impl Listed {
    pub(super) fn limited_by(mut self, limits: Vec<String>) -> Self {
        self.summary.limits = limits;
        self
    }

    pub(super) fn resting_on(self, recorded: Recorded) -> Self {
        Self { without_data: recorded.without_data, ..self.limited_by(recorded.limits) }
    }
}

pub fn list_field(Path { name, label, kind, is_superseded, .. }: &Path) -> ListField {
    ListField {
        name: name.clone(),
        label: label.clone(),
        kind: kind.as_str().to_owned(),
        choices: kind.choices().iter().map(ToString::to_string).collect(),
        superseded: is_superseded.then_some(true),
    }
}

fn raw(value: &Value<'_>) -> serde_json::Value {
    match value {
        Value::Text(text) | Value::Alias(text) => json!(text),
        Value::Number(number) if number.fract() == 0.0 => json!(*number as u64),
        Value::Number(number) => json!(number),
        Value::Time(at) => json!(time(*at)),
        Value::Device(id) => json!(id.to_string()),
    }
}

impl ListQuery {
    pub(super) fn answer_from<R: Row>(
        &self,
        rows: &Vec<R>,
        devices: Option<&Search<'_>>,
    ) -> Result<Listed, Error> {
        self.answer(Source { table: rows, devices }, Vec::from_iter(0..rows.len() as u32), &|_| {})
    }

    /// `fold` removes the selected rows for which another one stands.
    pub(super) fn answer(
        &self,
        source: Source<'_>,
        all: Vec<u32>,
        fold: &dyn Fn(&mut Vec<u32>),
    ) -> Result<Listed, Error> {
        let mut listed = Listed { summary: self.summary(), ..Listed::default() };
        let terms = self.all_terms();
        let mut rows = all.clone();
        source.narrow(&mut rows, &terms);
        let (after, limit, by) = match &self.want {
            Want::Suggestions(typed) => {
                listed.summary.total = rows.len();
                listed.summary.suggestions = self.suggestions(source, &rows, typed, fold);
                return Ok(listed);
            }
            Want::Keys { known, limit } => {
                listed.keys = rows.iter().map(|row| source.table.key(*row)).collect();
                listed.keys.sort_unstable();
                listed.keys.dedup();
                rows.retain(|row| known.binary_search(&source.table.key(*row)).is_err());
                (&[][..], *limit, &[][..])
            }
            Want::Page { after, limit } => {
                let words = rows.is_empty().then(|| source.corrected(all, &terms)).flatten();
                listed.summary.corrected = words.map(|words| {
                    Vec::from_iter(
                        self.terms
                            .iter()
                            .map(|term| words.get(&term.text).unwrap_or(&term.text).as_str()),
                    )
                    .join(" ")
                });
                fold(&mut rows);
                (&after[..], *limit, &self.group[..])
            }
        };
        listed.summary.total = rows.len();
        let groups = source
            .group(rows, by, &self.context)
            .map_err(|cause| Error::parameter("group", cause))?;
        let page = source.page(&groups, &self.sort, after, limit);
        listed.rows =
            page.rows.iter().map(|(group, row)| self.row(source, *row, &groups[*group])).collect();
        if !by.is_empty() {
            listed.summary.group_count = groups.len();
            listed.summary.groups = self.largest(
                source,
                groups,
                &crate::inserted(listed.rows.iter().map(|row| &*row.group)),
            );
        }
        Ok(Listed { last: page.last, ..listed })
    }

    fn summary(&self) -> ListSummary {
        let term = |term: &Term| ListTerm {
            text: term.text.clone(),
            field: term.name().to_owned(),
            label: term.path().map_or("Text", |path| &path.label).to_owned(),
            words: term.words.clone(),
            negated: term.is_negated,
        };
        let sort = self
            .sort
            .iter()
            .map(|key| format!("{}{}", if key.is_descending { "-" } else { "" }, key.path.name));
        ListSummary {
            terms: self.terms.iter().map(term).collect(),
            columns: self.columns.iter().map(list_field).collect(),
            sort: Vec::from_iter(sort).join(","),
            group: self.group.iter().map(list_field).collect(),
            tz: self.context.zone.iana_name().unwrap_or("UTC").to_owned(),
            ..ListSummary::default()
        }
    }

    fn row(&self, source: Source<'_>, at: u32, group: &Group) -> ListRow {
        let id = source
            .table
            .cell(at, 0)
            .shown()
            .map(|id| Type::Text.words(id, &self.context))
            .collect();
        let mut row = ListRow { id, group: group.filter.clone(), ..ListRow::default() };
        for path in self.columns.iter().chain(&self.group).chain(&self.extra) {
            let cell = source.cell(at, path);
            row.values.insert(path.name.clone(), cell.shown().map(raw).collect());
            row.cells.insert(
                path.name.clone(),
                cell.shown().map(|value| path.kind.words(value, &self.context)).collect(),
            );
            if path.kind == Type::Device {
                let ids = source.cell(at, &path.to_related_ids());
                row.devices.insert(
                    path.name.clone(),
                    ids.shown().map(|id| Type::Text.words(id, &self.context)).collect(),
                );
            }
        }
        row
    }

    fn largest(
        &self,
        source: Source<'_>,
        groups: Vec<Group>,
        shown: &BTreeSet<&str>,
    ) -> Vec<ListGroup> {
        let volume = self.schema.fields.iter().position(|field| field.kind == Type::Bytes);
        let bytes = |row: u32, field| {
            if let [Value::Number(bytes)] = *source.table.cell(row, field) { bytes } else { 0.0 }
        };
        let mut all =
            Vec::from_iter(groups.into_iter().map(|Group { filter, words, rows, .. }| {
                ListGroup {
                    filter,
                    words,
                    count: rows.len(),
                    bytes: volume
                        .map(|field| rows.iter().map(|row| bytes(*row, field)).sum::<f64>() as u64),
                }
            }));
        all.sort_by_key(|group| Reverse((group.bytes, group.count)));
        let kept = all
            .into_iter()
            .enumerate()
            .filter(|(rank, group)| *rank < GROUPS_MAX || shown.contains(&*group.filter));
        kept.map(|(_, group)| group).collect()
    }
}
