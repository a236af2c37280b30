//! Sorts one page of grouped rows, by keys that mean the same on every node.

use std::collections::BinaryHeap;

use wardmesh_inventory::keys::natural_key;

use super::{Group, Path, Schema, Source, Type, Value};

#[derive(Clone, Debug)]
pub struct Sort {
    pub path: Path,
    pub is_descending: bool,
}

impl Schema {
    /// Reads `FIELD`, `-FIELD`, `FIELD:asc` or `FIELD:desc`.
    pub fn sort_key(&self, text: &str) -> Result<Sort, String> {
        let descending = text.strip_prefix('-').or(text.strip_suffix(":desc"));
        let name = descending.or(text.strip_suffix(":asc")).unwrap_or(text);
        Ok(Sort { path: self.path(name)?, is_descending: descending.is_some() })
    }
}

#[derive(Debug, Default)]
pub struct Page {
    /// Each row with the position of its group.
    pub rows: Vec<(usize, u32)>,
    /// The place of the last row, if more follow.
    pub last: Option<Vec<u8>>,
}

/// A missing value comes last in both directions.
pub(super) fn append_key(
    key: &mut Vec<u8>,
    kind: Type,
    value: Option<&Value<'_>>,
    is_descending: bool,
) {
    key.push(value.is_none().into());
    let start = key.len();
    match value {
        Some(Value::Text(text)) => match kind {
            Type::Level(words) | Type::Choice(words) => {
                key.push(words.iter().position(|word| word == text).unwrap_or(words.len()) as u8)
            }
            Type::Mac => key.extend(text.bytes()),
            _ => key.extend(natural_key(text)),
        },
        // The bits of numbers from zero on have their order.
        Some(Value::Number(number)) => key.extend(number.to_be_bytes()),
        Some(Value::Time(at)) => key.extend(at.as_nanos().to_be_bytes()),
        Some(Value::Alias(_) | Value::Device(_)) | None => {}
    }
    if is_descending {
        key[start..].iter_mut().for_each(|byte| *byte = !*byte);
    }
}

impl Source<'_> {
    /// The first `limit` rows after a place, which is empty for the first page. Only the groups on the page are sorted.
    pub fn page(self, groups: &[Group], sort: &[Sort], after: &[u8], limit: usize) -> Page {
        let mut page = Page::default();
        let mut last = Vec::new();
        for (position, group) in groups.iter().enumerate() {
            let Some(after) =
                after.strip_prefix(&group.key[..]).or((*group.key > *after).then_some(&[][..]))
            else {
                continue;
            };
            for (key, row) in self.first(&group.rows, sort, after, limit + 1 - page.rows.len()) {
                if page.rows.len() == limit {
                    return Page { last: Some(last), ..page };
                }
                page.rows.push((position, row));
                last = [&group.key[..], &key].concat();
            }
        }
        page
    }

    /// Appends the start of a row's place. Its key completes that.
    pub fn append_place(self, place: &mut Vec<u8>, row: u32, sort: &[Sort]) {
        for Sort { path, is_descending } in sort {
            append_key(place, path.kind, self.cell(row, path).shown().next(), *is_descending);
        }
    }

    fn first(self, rows: &[u32], sort: &[Sort], after: &[u8], count: usize) -> Vec<(Vec<u8>, u32)> {
        let mut best = BinaryHeap::<(Vec<u8>, u32)>::new();
        let mut key = Vec::new();
        let codes = sort
            .first()
            .filter(|_| sort.len() == 1)
            .and_then(|only| self.codes(&only.path, rows.len()));
        // For each code, a row's key from which on its rows are behind the page.
        let mut late_from = vec![u128::MAX; codes.as_ref().map_or(0, |codes| codes.count)];
        for &row in rows {
            let late =
                codes.as_ref().map(|codes| &mut late_from[codes.by_row[row as usize] as usize]);
            if late.as_ref().is_some_and(|from| **from == 0 || **from < self.table.key(row)) {
                continue;
            }
            key.clear();
            self.append_place(&mut key, row, sort);
            let is_late = |key: &Vec<u8>| {
                best.len() == count && best.peek().is_some_and(|(worst, _)| key > worst)
            };
            // A row's own key may be slow to compute.
            if is_late(&key) {
                late.into_iter().for_each(|from| *from = 0);
                continue;
            }
            let own = self.table.key(row);
            key.extend(own.to_be_bytes());
            if is_late(&key) {
                late.into_iter().for_each(|from| *from = own);
            } else if *key > *after {
                let spare = if best.len() == count { best.pop() } else { None };
                best.push((std::mem::replace(&mut key, spare.unwrap_or_default().0), row));
            }
        }
        best.into_sorted_vec()
    }
}
