//! Divides rows by the values of some fields. A row with several values is in each of their groups.

use std::collections::HashMap;
use std::ops::Range;

use wardmesh_common::wording;
use wardmesh_inventory::keys::key_of;
use wardmesh_vulnerabilities::risk::RiskLevel;

use super::order::append_key;
use super::{Context, Path, Source, Type, Value, quoted};

/// A field with more values is nearly an ID, and each group takes some 500 bytes.
const GROUPS_MAX: usize = 50_000;

#[derive(Clone, Debug, Default)]
pub struct Group {
    /// The terms that select its values.
    pub filter: String,
    /// Its value in each field as people read it; empty for none.
    pub words: Vec<String>,
    pub rows: Vec<u32>,
    /// Its place among the groups.
    pub(super) key: Vec<u8>,
}

/// The distinct values of one field, each as a group without rows.
struct Values<'a> {
    path: &'a Path,
    context: &'a Context,
    all: Vec<Group>,
    /// By a value in lower case, because filters ignore case.
    positions: HashMap<String, usize>,
}

impl Values<'_> {
    /// Times are grouped by day, and scores by level.
    fn position(&mut self, value: Option<&Value<'_>>) -> usize {
        let Path { name, kind, .. } = self.path;
        let text = match value {
            Some(Value::Text(text)) => text.to_string(),
            Some(Value::Number(score)) if *kind == Type::Score => {
                RiskLevel::of(*score as u8).to_string()
            }
            Some(Value::Number(number)) => number.to_string(),
            Some(time) => format!("{:.10}", kind.words(time, self.context)),
            None => String::new(),
        };
        *self.positions.entry(text.to_lowercase()).or_insert_with_key(|lower| {
            let mut key = Vec::new();
            let whole = Value::from(&text);
            let ordered =
                value.map(
                    |value| if matches!(kind, Type::Number | Type::Bytes) { value } else { &whole },
                );
            let order = if *kind == Type::Score {
                Type::Level(&["none", "low", "medium", "high", "critical"])
            } else {
                *kind
            };
            append_key(&mut key, order, ordered, matches!(order, Type::Level(_) | Type::Time));
            key.extend(&key_of(lower).to_be_bytes()[..8]);
            let (filter, words) = match value {
                None => (format!("no:{name}"), String::new()),
                Some(Value::Time(_)) => {
                    (format!("{name}:{text}"), wording::date(&text).unwrap_or_default())
                }
                Some(_) => (format!("{name}:{}", quoted(&text)), kind.words(&whole, self.context)),
            };
            self.all.push(Group { filter, words: vec![words], rows: Vec::new(), key });
            self.all.len() - 1
        })
    }
}

impl Source<'_> {
    /// Groups in the order of their values. Without a field, all rows are one group.
    pub fn group(
        self,
        rows: Vec<u32>,
        by: &[Path],
        context: &Context,
    ) -> Result<Vec<Group>, String> {
        let whole = vec![Group { rows, ..Group::default() }];
        let mut groups =
            by.iter().try_fold(whole, |groups, path| self.divide(&groups, path, context))?;
        groups.sort_unstable_by(|a, b| a.key.cmp(&b.key));
        Ok(groups)
    }

    fn divide(
        self,
        groups: &[Group],
        path: &Path,
        context: &Context,
    ) -> Result<Vec<Group>, String> {
        let mut values = Values { path, context, all: Vec::new(), positions: HashMap::new() };
        let codes = self.codes(path, groups.iter().map(|group| group.rows.len()).sum());
        // The values of the cells that were read, end to end, and each code's part of them.
        let mut positions = Vec::new();
        let mut by_code: Vec<Option<Range<usize>>> =
            vec![None; codes.as_ref().map_or(0, |codes| codes.count)];
        let mut divided = Vec::new();
        // The rows of each value in the current group.
        let mut members = Vec::<Vec<u32>>::new();
        for group in groups {
            let mut parts = Vec::new();
            for &row in &group.rows {
                let mut read = || {
                    let start = positions.len();
                    positions.extend(
                        self.cell(row, path).shown().map(|value| values.position(Some(value))),
                    );
                    positions.extend((positions.len() == start).then(|| values.position(None)));
                    start..positions.len()
                };
                let own = match &codes {
                    Some(codes) => by_code[codes.by_row[row as usize] as usize]
                        .get_or_insert_with(read)
                        .clone(),
                    None => read(),
                };
                if members.len() < values.all.len() {
                    members.resize_with(values.all.len(), Vec::new);
                }
                for &position in &positions[own] {
                    let rows = &mut members[position];
                    if rows.is_empty() {
                        parts.push(position);
                    }
                    if rows.last() != Some(&row) {
                        rows.push(row);
                    }
                }
                if divided.len() + parts.len() > GROUPS_MAX {
                    return Err(format!(
                        "the rows fall into more than {GROUPS_MAX} groups: narrow the filter, or sort by '{}' instead",
                        path.name
                    ));
                }
            }
            divided.extend(parts.into_iter().map(|position| {
                let rows = std::mem::take(&mut members[position]);
                let value = &values.all[position];
                Group {
                    filter: format!("{} {}", group.filter, value.filter).trim_start().to_owned(),
                    words: [&group.words[..], &value.words].concat(),
                    key: [&group.key[..], &value.key].concat(),
                    rows,
                }
            }));
        }
        Ok(divided)
    }
}
