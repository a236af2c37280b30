//! Reads cells, and narrows rows by one term at a time. A row is its position in a table.

use std::borrow::Cow;
use std::collections::HashSet;
use std::net::IpAddr;

use memchr::memmem::Finder;
use wardmesh_common::id::DeviceId;
use wardmesh_common::map::Prehashed;
use wardmesh_inventory::keys::key_of;

use super::{Cell, Path, Subject, Term, Value};
use crate::inventory::device_search::{Search, keep, narrow_by_code, notations};

/// Numbers the cells of a column. Rows with one number have equal cells, which are then read once.
pub struct Codes<'a> {
    pub count: usize,
    pub by_row: &'a [u32],
}

/// Rows of one kind, within the reader's scope.
pub trait Table {
    fn cell(&self, row: u32, field: usize) -> Cell<'_>;

    fn codes(&self, _field: usize) -> Option<Codes<'_>> {
        None
    }

    /// Narrows rows by a term without reading cells. Returns `false` if it has no such shortcut.
    fn narrow(&self, _rows: &mut Vec<u32>, _term: &Term) -> bool {
        false
    }

    /// Tells a row from the others, on every node and over time.
    fn key(&self, row: u32) -> u128;

    /// The text in which words are searched, in lower case.
    fn text(&self, row: u32) -> Cow<'_, str>;

    /// The devices whose texts are searched too.
    fn devices(&self, _row: u32) -> Vec<DeviceId> {
        Vec::new()
    }
}

/// An item of a vector that is a [`Table`].
pub trait Row {
    fn cell(&self, field: usize) -> Cell<'_>;

    /// A test for a term, before its negation, that is faster than reading the cell.
    fn shortcut(_term: &Term) -> Option<impl Fn(&Self) -> bool> {
        None::<fn(&Self) -> bool>
    }

    fn key(&self) -> u128 {
        match self.cell(0).first() {
            Some(Value::Text(id)) => key_of(id),
            _ => 0,
        }
    }

    fn text(&self) -> String;

    fn lower_text(&self) -> Cow<'_, str> {
        self.text().to_lowercase().into()
    }

    fn devices(&self) -> Vec<DeviceId> {
        Vec::new()
    }
}

impl<R: Row> Table for Vec<R> {
    fn cell(&self, row: u32, field: usize) -> Cell<'_> {
        self[row as usize].cell(field)
    }

    fn narrow(&self, rows: &mut Vec<u32>, term: &Term) -> bool {
        let Some(matches) = R::shortcut(term) else { return false };
        keep(rows, |row| matches(&self[row as usize]) != term.is_negated);
        true
    }

    fn key(&self, row: u32) -> u128 {
        self[row as usize].key()
    }

    fn text(&self, row: u32) -> Cow<'_, str> {
        self[row as usize].lower_text()
    }

    fn devices(&self, row: u32) -> Vec<DeviceId> {
        self[row as usize].devices()
    }
}

/// A table with the devices that its rows refer to.
#[derive(Clone, Copy)]
pub struct Source<'a> {
    pub table: &'a dyn Table,
    pub devices: Option<&'a Search<'a>>,
}

/// The value of the custom field that a path names, or else the whole cell.
#[inline]
fn picked<'a>(cell: Cell<'a>, path: &Path) -> Cell<'a> {
    let Some(start) = &path.custom else { return cell };
    let texts = cell.iter().filter_map(|value| {
        if let Value::Text(text) = value { text.strip_prefix(start) } else { None }
    });
    texts.map(str::to_owned).collect()
}

impl<'a> Source<'a> {
    pub fn cell(self, row: u32, path: &Path) -> Cell<'a> {
        let own = self.table.cell(row, path.own);
        let Some(index) = self.devices.filter(|_| path.needs_devices()) else {
            return picked(own, path);
        };
        let slots = own.devices().filter_map(|id| index.slot_of(id));
        if let Some(field) = path.related {
            return slots.fold(Cell::Empty, |all, slot| {
                all.and(picked(Table::cell(index, slot, field), path).iter().cloned())
            });
        }
        // A row with its own address is not about the device's other ones.
        let has_address = own.iter().any(|value| matches!(value, Value::Text(text) | Value::Alias(text) if text.parse::<IpAddr>().is_ok()));
        let named =
            slots.fold(Cell::Empty, |all, slot| all.and(index.reference(slot, !has_address)));
        let has_name = !named.is_empty();
        named.and(own.iter().filter_map(|value| match value {
            Value::Text(text) if has_name => Some(Value::Alias(text.clone())),
            Value::Device(_) => None,
            other => Some(other.clone()),
        }))
    }

    pub(super) fn codes(self, path: &Path, rows: usize) -> Option<Codes<'a>> {
        self.table.codes(path.own).filter(|codes| codes.count <= rows)
    }

    /// Keeps the rows that pass all terms. The cheap terms run first.
    pub fn narrow(self, rows: &mut Vec<u32>, terms: &[Term]) {
        let mut terms = Vec::from_iter(terms);
        terms.sort_by_cached_key(|term| match &term.subject {
            Subject::Field(path) if self.codes(path, rows.len() / 2).is_some() => 0,
            Subject::Field(path) => 1 + u8::from(path.needs_devices()),
            Subject::Word(_) => 3,
            Subject::Phrase(_) => 4,
        });
        for term in terms {
            match &term.subject {
                _ if self.table.narrow(rows, term) => {}
                Subject::Field(path) => {
                    let is_own = path.custom.is_none() && !path.needs_devices();
                    let accepts = |row| match is_own {
                        true => term.accepts(&self.table.cell(row, path.own)),
                        false => term.accepts(&self.cell(row, path)),
                    };
                    match self.codes(path, rows.len()) {
                        Some(codes) => narrow_by_code(
                            rows,
                            codes.count,
                            move |row| codes.by_row[row as usize],
                            accepts,
                        ),
                        None => keep(rows, accepts),
                    }
                }
                Subject::Word(word) => {
                    let has = self.finder(word);
                    keep(rows, |row| has(row) != term.is_negated);
                }
                Subject::Phrase(phrase) if term.is_negated => {
                    let found: HashSet<_> =
                        self.with_phrase(rows.clone(), phrase).into_iter().collect();
                    keep(rows, |row| !found.contains(&row));
                }
                Subject::Phrase(phrase) => *rows = self.with_phrase(std::mem::take(rows), phrase),
            }
        }
    }

    /// The rows that have a phrase or, if there is none, those that have each of its words.
    pub(crate) fn with_phrase(self, mut rows: Vec<u32>, phrase: &str) -> Vec<u32> {
        let mut words = Vec::from_iter(phrase.split_whitespace());
        let has_whole = self.finder(&words.join(" "));
        // The longest word is probably the rarest.
        words.sort_by_key(|word| std::cmp::Reverse(word.len()));
        for word in &words {
            keep(&mut rows, self.finder(word));
        }
        if words.len() > 1 && rows.iter().copied().any(&has_whole) {
            keep(&mut rows, has_whole);
        }
        rows
    }

    pub(super) fn finder(self, word: &str) -> impl Fn(u32) -> bool + use<'a> {
        let finders =
            Vec::from_iter(notations(word).iter().map(|one| Finder::new(one).into_owned()));
        move |row| {
            let text = self.text(row);
            finders.iter().any(|finder| finder.find(text.as_bytes()).is_some())
        }
    }

    #[inline]
    pub(super) fn text(self, row: u32) -> Cow<'a, str> {
        let mut text = self.table.text(row);
        if let Some(index) = self.devices {
            for slot in self.table.devices(row).into_iter().filter_map(|id| index.slot_of(id)) {
                text.to_mut().extend(["\n", &index.text(slot)]);
            }
        }
        text
    }
}

impl Search<'_> {
    /// The devices that a term such as `client:NAME` names.
    pub fn named_by(&self, term: &Term) -> HashSet<DeviceId, Prehashed> {
        let is_named =
            |slot: &u32| self.reference(*slot, false).any(|value| term.matches(&Cell::One(value)));
        self.all_slots().into_iter().filter(is_named).map(|slot| self.lasting_id(slot)).collect()
    }

    /// The devices that match a term about a related device's field, before its negation.
    /// `None` for any other term, and for one that a row without a device would match.
    pub fn related(&self, term: &Term) -> Option<HashSet<DeviceId, Prehashed>> {
        let path = term.path().filter(|_| !term.matches(&Cell::Empty))?;
        let subject = Subject::Field(Path { own: path.related?, related: None, ..path.clone() });
        let mut slots = self.all_slots();
        self.source().narrow(&mut slots, &[Term { subject, is_negated: false, ..term.clone() }]);
        Some(slots.into_iter().map(|slot| self.lasting_id(slot)).collect())
    }
}
