//! Completes the term that a person is typing: with fields, and with values and their counts.

use std::cmp::Reverse;

use wardmesh_model::lists::ListSuggestion;

use super::{ListQuery, Want, common_fields};
use crate::inventory::device_search::DEVICES;
use crate::lists::language::{Path, Source, Type, quoted};

const VALUES_MAX: usize = 10;

/// The rows whose values are proposed, if all of them have too many.
const SAMPLE_ROWS: usize = 1_000;

/// The letters from which a text without a field is completed to values.
const VALUE_LETTERS_MIN: usize = 3;

/// Fields of free text whose values many rows share.
const SHARED_TEXTS: [&str; 3] = ["vendor", "model", "care_area"];

/// Whether a field has few enough values to search them at each keystroke.
fn has_few_values(path: &Path) -> bool {
    match path.kind {
        Type::Keyword
        | Type::Rule
        | Type::Site
        | Type::Level(_)
        | Type::Choice(_)
        | Type::Product => true,
        _ => SHARED_TEXTS.contains(&path.name.as_str()),
    }
}

impl ListQuery {
    /// The field whose values are wanted.
    pub(super) fn suggested_field(&self) -> Option<Path> {
        let Want::Suggestions(typed) = &self.want else { return None };
        self.schema.path(typed.trim_start_matches('-').split_once(':')?.0).ok()
    }

    pub(super) fn suggestions(
        &self,
        source: Source<'_>,
        rows: &[u32],
        typed: &str,
        fold: &dyn Fn(&mut Vec<u32>),
    ) -> Vec<ListSuggestion> {
        let sign = if typed.starts_with('-') { "-" } else { "" };
        let typed = typed.trim_start_matches('-');
        let counted = |text: String| {
            let terms = self.schema.terms(&format!("{sign}{text}"), &self.context).ok()?;
            let term = terms.first()?;
            let mut passing = rows.to_vec();
            source.narrow(&mut passing, &terms);
            fold(&mut passing);
            // Another period reads other rows.
            let count = (term.name() != "time").then_some(passing.len());
            Some(ListSuggestion {
                text: term.text.clone(),
                label: term.path()?.label.clone(),
                words: term.words.clone(),
                count,
            })
        };
        if let Some((path, (_, values))) = self.suggested_field().zip(typed.split_once(':')) {
            let (chosen, part) = values.split_at(values.rfind(',').map_or(0, |comma| comma + 1));
            let terms = self.frequent(source, rows, &path, part.trim_matches('"')).into_iter();
            let terms = terms.filter(|term| chosen.is_empty() || !term.starts_with("no:"));
            return terms
                .map(|term| term.replacen(':', &format!(":{chosen}"), 1))
                .filter_map(counted)
                .collect();
        }
        let lower = typed.to_lowercase();
        let paths = self.schema.names().into_iter().flat_map(|name| self.schema.path(&name));
        let mut paths = Vec::from_iter(paths.filter(|path| {
            path.name.contains(&lower) || path.label.to_lowercase().contains(&lower)
        }));
        paths.retain(|path| !typed.is_empty() || path.related.is_none() && path.own > 0);
        paths.sort_by_cached_key(|path| {
            (!path.name.starts_with(&lower), path.related.is_some(), self.rank(path))
        });
        let fields = paths.into_iter().map(|Path { name, label, .. }| ListSuggestion {
            text: format!("{sign}{name}:"),
            label,
            words: String::new(),
            count: None,
        });
        let searched = if typed.len() < VALUE_LETTERS_MIN { Vec::new() } else { self.searched() };
        let values = searched.iter().flat_map(|path| self.frequent(source, rows, path, typed));
        fields.chain(values.take(VALUES_MAX).filter_map(counted)).collect()
    }

    /// A field's place among the common ones of its row, or of a related device. The others follow.
    fn rank(&self, path: &Path) -> usize {
        let (schema, position) = match path.related {
            Some(position) => (&DEVICES, position),
            None => (self.schema, path.own),
        };
        let name = schema.fields[position].name;
        common_fields(schema).iter().position(|one| *one == name).unwrap_or(usize::MAX)
    }

    /// The fields whose values complete a text without a field: the common ones, and then the other columns.
    fn searched(&self) -> Vec<Path> {
        let common = common_fields(self.schema).into_iter().flat_map(|name| self.schema.path(name));
        let mut paths = Vec::from_iter(common);
        let others =
            Vec::from_iter(self.columns.iter().filter(|one| !paths.contains(one)).cloned());
        paths.extend(others);
        paths.retain(has_few_values);
        paths
    }

    /// The terms for a field's most frequent values that contain a text.
    fn frequent(&self, source: Source<'_>, rows: &[u32], path: &Path, part: &str) -> Vec<String> {
        let name = &path.name;
        let usual: &[&str] = match path.kind {
            Type::Time => &[
                "<1h",
                "<24h",
                "<7d",
                "<30d",
                "<90d",
                "today",
                "yesterday",
                ">24h",
                ">3d",
                ">30d",
                ">90d",
            ],
            Type::Deadline => &["<today", "<7d", "<30d", "<90d", "<365d"],
            Type::Bytes => &[">1MiB", ">100MiB", ">1GiB"],
            _ => &[],
        };
        if !usual.is_empty() {
            return usual
                .iter()
                .filter(|one| one.contains(part))
                .map(|one| format!("{name}:{one}"))
                .collect();
        }
        let group = |rows| source.group(rows, std::slice::from_ref(path), &self.context);
        let sample = |_| {
            let mut some = rows.to_vec();
            let pattern = format!("{name}:{}*", quoted(&format!("*{part}")));
            source
                .narrow(&mut some, &self.schema.terms(&pattern, &self.context).unwrap_or_default());
            some.truncate(SAMPLE_ROWS);
            group(some)
        };
        let mut groups = group(rows.to_vec()).or_else(sample).unwrap_or_default();
        let part = part.to_lowercase();
        groups.retain(|one| {
            let value = one.filter.strip_prefix(name).unwrap_or_default();
            format!("{value} {}", one.words.concat()).to_lowercase().contains(&part)
        });
        groups.sort_by_key(|one| Reverse(one.rows.len()));
        groups.into_iter().take(VALUES_MAX).map(|one| one.filter).collect()
    }
}
