//! Sorts a selection one page at a time, by keys that mean the same on every node.

use std::cell::Cell;
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::ops::Bound;
use std::str::FromStr;

use wardmesh_common::id::{DeviceId, MintedId};
use wardmesh_domain::state::inventory::evidence::Criticality;
use wardmesh_inventory::keys::{KEY_LENGTH, Key, natural_key};

use super::{Attribute, Filter, Scope, Search, Selection, Slot};

/// A filter that has not filled its page after steps of this many rows is rare, and is faster to answer from the columns.
const STEP_MAX: usize = 2_048;

/// The keys of an attribute's first values are computed once for a page. Most attributes have no more.
const KEYS_CACHED: usize = 1024;

/// The default is the order of discovery.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Order {
    by: By,
    is_descending: bool,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum By {
    #[default]
    Id,
    FirstSeen,
    LastSeen,
    Attribute(Attribute),
}

impl Order {
    pub const RISK: Self = Self { by: By::Attribute(Attribute::Risk), is_descending: true };
}

/// Reads `FIELD`, `-FIELD`, `FIELD:asc` or `FIELD:desc`. Only `risk` descends by default.
impl FromStr for Order {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let descending = text.strip_prefix('-').or_else(|| text.strip_suffix(":desc"));
        let name = descending.or_else(|| text.strip_suffix(":asc")).unwrap_or(text);
        let by = match name.replace('-', "_").as_str() {
            "id" => By::Id,
            "first_seen" => By::FirstSeen,
            "last_seen" => By::LastSeen,
            name => {
                let Some((attribute, _)) = Attribute::parameters().find(|one| one.1 == name) else {
                    let names = Vec::from_iter(Attribute::parameters().map(|one| one.1)).join(", ");
                    return Err(format!(
                        "cannot sort by '{text:.80}'; use {names}, first_seen, last_seen or id"
                    ));
                };
                By::Attribute(attribute)
            }
        };
        Ok(Self { by, is_descending: descending.is_some() || text == "risk" })
    }
}

/// A device's place in an order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Position(Key, pub DeviceId);

impl Position {
    /// The ID, then the key without its padding. In the default order that is the ID alone.
    pub fn to_bytes(self) -> Vec<u8> {
        let length = self.0.iter().rposition(|byte| *byte != 0).map_or(0, |last| last + 1);
        [&self.1.0.0.to_be_bytes(), &self.0[..length]].concat()
    }

    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let (id, key) = bytes.split_first_chunk()?;
        Some(Self(padded(key.iter().copied()), DeviceId(MintedId(u128::from_be_bytes(*id)))))
    }
}

fn padded(bytes: impl IntoIterator<Item = u8>) -> Key {
    let mut key = [0; KEY_LENGTH];
    key.iter_mut().zip(bytes).for_each(|(to, byte)| *to = byte);
    key
}

impl Search<'_> {
    /// A [page](Selection::page) of the devices that pass a filter. In discovery order it stops reading when the page is full.
    pub fn page(
        &self,
        filter: &Filter,
        order: Order,
        after: Option<Position>,
        limit: usize,
    ) -> (Vec<DeviceId>, Option<Position>) {
        // A text search matches single words only if no device at all has the phrase.
        if order != Order::default() || filter.has_phrase() || filter.addresses().is_some() {
            return self.select(filter).page(order, after, limit);
        }
        let from = after.map_or(Bound::Unbounded, |one| Bound::Excluded((one.1, Scope(u32::MAX))));
        let mut rows =
            self.index.slots.range((from, Bound::Unbounded)).map(|(_, slot)| *slot).peekable();
        let (mut slots, mut step) = (Vec::new(), limit + 1);
        while slots.len() <= limit && rows.peek().is_some() {
            if step > STEP_MAX {
                return self.select(filter).page(order, after, limit);
            }
            slots.extend(self.select_among(rows.by_ref().take(step).collect(), filter).slots);
            step *= 2;
        }
        let last = slots.get(limit).and(slots.get(limit.saturating_sub(1)));
        let last = last.map(|slot| Position([0; KEY_LENGTH], self.id(*slot)));
        (slots.iter().take(limit).map(|slot| self.id(*slot)).collect(), last)
    }
}

impl Selection<'_> {
    /// The first `limit` devices after a position, and the position of the last if more follow.
    pub fn page(
        &self,
        order: Order,
        after: Option<Position>,
        limit: usize,
    ) -> (Vec<DeviceId>, Option<Position>) {
        let mut best = BinaryHeap::with_capacity(limit + 1);
        let mut keys: Vec<Option<Key>> = vec![None; KEYS_CACHED];
        let count = self.slots.len();
        let code = match order.by {
            By::Attribute(attribute) => Some(self.index.codes(attribute)),
            _ => None,
        };
        // Of a full page by risk: the last device's score and ID, which rule out most others without a key.
        let bar = Cell::new((Reverse(0), DeviceId(MintedId(u128::MAX))));
        let positions = (0..count).filter_map(|at| {
            // Slots are roughly in discovery order. Starting at the likely winners spares the heap.
            let is_reversed = order.is_descending && order != Order::RISK;
            let slot = self.slots[if is_reversed { count - 1 - at } else { at }];
            let (score, id) = (self.index.scored(slot).score, self.index.id(slot));
            if (Reverse(score), id) > bar.get() {
                return None;
            }
            let cached = match order.by {
                By::Attribute(Attribute::Risk) => keys.get_mut(usize::from(score)),
                _ => code.and_then(|code| keys.get_mut(code(slot) as usize)),
            };
            let key = || self.key(slot, order);
            Some(Position(cached.map_or_else(key, |cached| *cached.get_or_insert_with(key)), id))
        });
        for position in positions.filter(|one| after.as_ref().is_none_or(|after| one > after)) {
            if best.len() <= limit {
                best.push(position);
            } else if let Some(mut worst) = best.peek_mut()
                && position < *worst
            {
                *worst = position;
            }
            if let Some(Position(key, id)) =
                best.peek().filter(|_| order == Order::RISK && best.len() > limit)
            {
                bar.set((Reverse(!key[0]), *id));
            }
        }
        let (has_more, mut page) = (best.len() > limit, best.into_sorted_vec());
        page.truncate(limit);
        (page.iter().map(|position| position.1).collect(), page.pop().filter(|_| has_more))
    }

    fn key(&self, slot: Slot, Order { by, is_descending }: Order) -> Key {
        let mut key = match by {
            By::Id if is_descending => padded(self.index.id(slot).0.0.to_be_bytes()),
            By::Id => [0; KEY_LENGTH],
            By::FirstSeen => {
                padded(self.index.index.first_seen[slot as usize].as_nanos().to_be_bytes())
            }
            By::LastSeen => {
                padded(self.index.index.last_seen[slot as usize].as_nanos().to_be_bytes())
            }
            By::Attribute(Attribute::Risk) => padded([self.index.scored(slot).score]),
            By::Attribute(attribute) => {
                match (attribute, self.index.cell(slot, attribute).lines().next()) {
                    // Missing values come last in both directions.
                    (_, None) => return [u8::MAX; KEY_LENGTH],
                    (Attribute::Mac, Some(mac)) => padded(mac.bytes()),
                    (Attribute::Criticality, Some(word)) => padded(
                        (1..)
                            .zip(Criticality::ALL)
                            .find(|one| one.1.as_str() == word)
                            .map(|one| one.0),
                    ),
                    (_, Some(value)) => natural_key(value),
                }
            }
        };
        if is_descending {
            key.iter_mut().for_each(|byte| *byte = !*byte);
        }
        key
    }
}
