//! The byte encoding of all replicated data, which snapshots store and the digest hashes.
//!
//! Integers are little-endian, lengths are `u32`, option tags and plain enums are one byte, and
//! maps are in key order. Decoding treats its input as untrusted: malformed bytes give `None`, and
//! a length prefix alone cannot cause a large allocation.
//!
//! This encoding exists beside the wire format because entities contain maps, which this project
//! does not allow in rkyv archives.

use std::collections::BTreeMap;
use std::net::IpAddr;

use wardmesh_common::id::{ClusterId, DeviceId, FindingId, MintedId, SensorId, SiteId, TenantId};
use wardmesh_common::net::{MacAddress, Transport};
use wardmesh_common::time::Timestamp;

/// Maximum number of elements preallocated from a length prefix, which may be corrupt.
const RESERVED_MAX: usize = 1_024;

/// A value with a byte encoding. Every encoding is at least one byte long.
pub trait Record: Sized {
    /// The names of the fields that are read only if bytes remain.
    const TRAILING: &[&str] = &[];

    /// Appends the value's encoding to `out`.
    fn write(&self, out: &mut Vec<u8>);

    /// Decodes one value and advances `from` past it. Returns `None` if the bytes are malformed.
    fn read(from: &mut &[u8]) -> Option<Self>;

    /// Visits every timestamp in the value, except in map keys. The default visits nothing, so a
    /// type that contains timestamps must override it.
    fn visit_times(&mut self, _visit: &mut dyn FnMut(&mut Timestamp)) {}
}

/// Implements `Record` for a struct by encoding its fields in the listed order.
///
/// A table's row can gain `trailing` fields, as in `record!(Row { id, name } trailing { note })`. They
/// are written up to the last one that differs from its default, so a row that sets none keeps its
/// released bytes and digest. Set one only from the apply version that introduces it.
macro_rules! record {
    ($type:ty { $($field:ident),* $(,)? } $(trailing { $($later:ident),+ $(,)? })?) => {
        const _: () = {
            use $crate::state::storage::record::{Record, read_part};

            impl Record for $type {
                $(const TRAILING: &[&str] = &[$(stringify!($later)),+];)?

                fn write(&self, out: &mut Vec<u8>) {
                    $(Record::write(&self.$field, out);)*
                    $(
                        let mut end = out.len();
                        $(
                            Record::write(&self.$later, out);
                            if $crate::state::storage::record::is_set(&self.$later) {
                                end = out.len();
                            }
                        )+
                        out.truncate(end);
                    )?
                }

                fn read(from: &mut &[u8]) -> Option<Self> {
                    Some(Self {
                        $($field: read_part(from)?,)*
                        $($($later: if from.is_empty() { Default::default() } else { read_part(from)? },)+)?
                    })
                }

                // `inline` defers code generation, so only the types that use this method pay for it.
                #[inline]
                fn visit_times(&mut self, visit: &mut dyn FnMut(&mut wardmesh_common::time::Timestamp)) {
                    $(Record::visit_times(&mut self.$field, visit);)*
                    $($(if $crate::state::storage::record::is_set(&self.$later) {
                        Record::visit_times(&mut self.$later, visit);
                    })+)?
                }
            }
        };
    };
}

/// Whether a trailing field must be written.
pub(crate) fn is_set<T: Default + PartialEq>(value: &T) -> bool {
    *value != T::default()
}

/// Decodes a value inside another. A type with trailing fields fails to compile here, because it
/// would take the bytes that follow it.
#[inline(always)]
pub(crate) fn read_part<T: Record>(from: &mut &[u8]) -> Option<T> {
    const { assert!(T::TRAILING.is_empty(), "only a table's row may have trailing fields") };
    T::read(from)
}

/// Implements `Record` for a plain enum as one byte: the variant's index in `ALL`.
macro_rules! coded {
    ($type:ident) => {
        impl $crate::state::storage::record::Record for $type {
            fn write(&self, out: &mut Vec<u8>) {
                let at = Self::ALL.iter().position(|word| word == self).unwrap_or_default();
                out.push(at as u8);
            }

            fn read(from: &mut &[u8]) -> Option<Self> {
                let at: u8 = $crate::state::storage::record::Record::read(from)?;
                Self::ALL.get(usize::from(at)).copied()
            }
        }
    };
}

/// Gives a plain enum its API names and a one-byte encoding. The listed order is the encoding, so
/// new variants go last.
macro_rules! words {
    ($type:ident $words:tt) => {
        wardmesh_common::words!($type $words);
        $crate::state::storage::record::coded!($type);
    };
}

/// Implements `Record` for an enum whose variants hold one value each: a tag byte, then the value.
macro_rules! variants {
    ($type:ident { $($number:literal => $variant:ident),* $(,)? }) => {
        impl $crate::state::storage::record::Record for $type {
            fn write(&self, out: &mut Vec<u8>) {
                match self {
                    $(Self::$variant(value) => {
                        out.push($number);
                        $crate::state::storage::record::Record::write(value, out);
                    })*
                }
            }

            fn read(from: &mut &[u8]) -> Option<Self> {
                let number: u8 = $crate::state::storage::record::Record::read(from)?;
                match number {
                    $($number => $crate::state::storage::record::read_part(from).map(Self::$variant),)*
                    _ => None,
                }
            }

            #[inline]
            fn visit_times(&mut self, visit: &mut dyn FnMut(&mut wardmesh_common::time::Timestamp)) {
                match self {
                    $(Self::$variant(value) => $crate::state::storage::record::Record::visit_times(value, visit),)*
                }
            }
        }
    };
}

pub(crate) use {coded, record, variants, words};

macro_rules! integers {
    ($($type:ty),*) => {$(
        impl Record for $type {
            fn write(&self, out: &mut Vec<u8>) {
                out.extend_from_slice(&self.to_le_bytes());
            }

            fn read(from: &mut &[u8]) -> Option<Self> {
                let (head, rest) = from.split_first_chunk()?;
                *from = rest;
                Some(Self::from_le_bytes(*head))
            }
        }
    )*};
}

integers!(u8, u16, u32, u64, u128, i64);

/// Implements `Record` through conversions to and from another `Record` type.
macro_rules! forms {
    ($($type:ty as $form:ty: $out:expr, $back:expr;)*) => {$(
        impl Record for $type {
            fn write(&self, out: &mut Vec<u8>) {
                let taken: fn(&Self) -> $form = $out;
                taken(self).write(out);
            }

            fn read(from: &mut &[u8]) -> Option<Self> {
                let back: fn($form) -> Option<Self> = $back;
                back(<$form>::read(from)?)
            }
        }
    )*};
}

forms! {
    bool as u8: |value| u8::from(*value), |byte| (byte < 2).then_some(byte == 1);
    MacAddress as [u8; 6]: |mac| mac.0, |bytes| Some(Self(bytes));
    SensorId as [u8; 16]: |id| id.0, |bytes| Some(Self(bytes));
    ClusterId as [u8; 16]: |id| id.0, |bytes| Some(Self(bytes));
    DeviceId as u128: |id| id.0.0, |id| Some(Self(MintedId(id)));
    FindingId as u128: |id| id.0.0, |id| Some(Self(MintedId(id)));
}

impl Record for Timestamp {
    fn write(&self, out: &mut Vec<u8>) {
        self.as_nanos().write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        u64::read(from).map(Self::from_nanos)
    }

    fn visit_times(&mut self, visit: &mut dyn FnMut(&mut Timestamp)) {
        visit(self);
    }
}

impl<const N: usize> Record for [u8; N] {
    fn write(&self, out: &mut Vec<u8>) {
        out.extend_from_slice(self);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        let (head, rest) = from.split_first_chunk()?;
        *from = rest;
        Some(*head)
    }
}

/// The length of a value's encoding, in bytes.
pub fn size_of_record(value: &impl Record) -> usize {
    let mut bytes = Vec::new();
    value.write(&mut bytes);
    bytes.len()
}

/// Encodes a string as its `u32` length and UTF-8 bytes.
pub(crate) fn write_text(text: &str, out: &mut Vec<u8>) {
    (text.len() as u32).write(out);
    out.extend_from_slice(text.as_bytes());
}

impl Record for Box<str> {
    fn write(&self, out: &mut Vec<u8>) {
        write_text(self, out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        String::read(from).map(Into::into)
    }
}

impl Record for String {
    fn write(&self, out: &mut Vec<u8>) {
        write_text(self, out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        let length = u32::read(from)? as usize;
        let (head, rest) = from.split_at_checked(length)?;
        *from = rest;
        Some(std::str::from_utf8(head).ok()?.to_owned())
    }
}

macro_rules! names {
    ($($type:ty),*) => {$(
        impl Record for $type {
            fn write(&self, out: &mut Vec<u8>) {
                write_text(self.as_str(), out);
            }

            fn read(from: &mut &[u8]) -> Option<Self> {
                String::read(from)?.parse().ok()
            }
        }
    )*};
}

names!(TenantId, SiteId);

impl Record for IpAddr {
    fn write(&self, out: &mut Vec<u8>) {
        match self {
            Self::V4(ip) => (4_u8, ip.octets()).write(out),
            Self::V6(ip) => (6_u8, ip.octets()).write(out),
        }
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        match u8::read(from)? {
            4 => <[u8; 4]>::read(from).map(Self::from),
            6 => <[u8; 16]>::read(from).map(Self::from),
            _ => None,
        }
    }
}

impl Record for Transport {
    fn write(&self, out: &mut Vec<u8>) {
        let (word, number) = match *self {
            Self::Link => (0_u8, 0_u8),
            Self::Tcp => (1, 0),
            Self::Udp => (2, 0),
            Self::Icmp => (3, 0),
            Self::Other(number) => (4, number),
        };
        (word, number).write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        match <(u8, u8)>::read(from)? {
            (0, 0) => Some(Self::Link),
            (1, 0) => Some(Self::Tcp),
            (2, 0) => Some(Self::Udp),
            (3, 0) => Some(Self::Icmp),
            (4, number) => Some(Self::Other(number)),
            _ => None,
        }
    }
}

impl<T: Record> Record for Option<T> {
    fn write(&self, out: &mut Vec<u8>) {
        self.is_some().write(out);
        if let Some(value) = self {
            value.write(out);
        }
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        if bool::read(from)? { read_part(from).map(Some) } else { Some(None) }
    }

    fn visit_times(&mut self, visit: &mut dyn FnMut(&mut Timestamp)) {
        self.iter_mut().for_each(|value| value.visit_times(visit));
    }
}

impl<T: Record> Record for Box<T> {
    fn write(&self, out: &mut Vec<u8>) {
        (**self).write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        read_part(from).map(Self::new)
    }

    fn visit_times(&mut self, visit: &mut dyn FnMut(&mut Timestamp)) {
        (**self).visit_times(visit);
    }
}

impl<A: Record, B: Record> Record for (A, B) {
    fn write(&self, out: &mut Vec<u8>) {
        self.0.write(out);
        self.1.write(out);
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        Some((read_part(from)?, read_part(from)?))
    }

    fn visit_times(&mut self, visit: &mut dyn FnMut(&mut Timestamp)) {
        self.0.visit_times(visit);
        self.1.visit_times(visit);
    }
}

impl<T: Record> Record for Vec<T> {
    fn write(&self, out: &mut Vec<u8>) {
        (self.len() as u32).write(out);
        self.iter().for_each(|value| value.write(out));
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        let length = u32::read(from)? as usize;
        let mut values = Self::with_capacity(length.min(RESERVED_MAX));
        for _ in 0..length {
            values.push(read_part(from)?);
        }
        Some(values)
    }

    fn visit_times(&mut self, visit: &mut dyn FnMut(&mut Timestamp)) {
        self.iter_mut().for_each(|value| value.visit_times(visit));
    }
}

impl<K: Record + Ord, V: Record> Record for BTreeMap<K, V> {
    fn write(&self, out: &mut Vec<u8>) {
        (self.len() as u32).write(out);
        for (key, value) in self {
            key.write(out);
            value.write(out);
        }
    }

    fn read(from: &mut &[u8]) -> Option<Self> {
        let length = u32::read(from)?;
        // `collect` would compile a sort for each type of map.
        let mut map = Self::new();
        for _ in 0..length {
            let (key, value) = <(K, V)>::read(from)?;
            map.insert(key, value);
        }
        Some(map)
    }

    fn visit_times(&mut self, visit: &mut dyn FnMut(&mut Timestamp)) {
        self.values_mut().for_each(|value| value.visit_times(visit));
    }
}

#[cfg(test)]
mod tests {
    use wardmesh_common::map::HashKey;

    use super::*;
    use crate::state::storage::section::{read_table, write_table};
    use crate::state::storage::table::{Entity, Table};

    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    struct Released {
        id: u8,
    }

    #[derive(Clone, Debug, Default, PartialEq, Eq)]
    struct Grown {
        id: u8,
        note: String,
        at: Timestamp,
    }

    record!(Released { id });
    record!(Grown { id } trailing { note, at });

    macro_rules! entities {
        ($($type:ty),*) => {$(
            impl Entity for $type {
                type Key = u8;
                const KIND: u8 = 1;

                fn key(&self) -> u8 {
                    self.id
                }
            }
        )*};
    }

    entities!(Released, Grown);

    const KEY: HashKey = HashKey([7; 16]);

    fn grown(id: u8, note: &str, at: u64) -> Grown {
        Grown { id, note: note.to_owned(), at: Timestamp::from_nanos(at) }
    }

    /// The snapshot section and the digest of a table with these rows.
    fn stored<E: Entity>(rows: impl IntoIterator<Item = E>) -> (Vec<u8>, u64) {
        let (mut table, mut section) = (Table::new(KEY), Vec::new());
        for row in rows {
            table.insert(row);
        }
        table.settle(usize::MAX, &mut Vec::new());
        write_table(&mut section, &table, &mut Vec::new()).unwrap();
        (section, table.sum())
    }

    #[test]
    fn trailing_fields_are_written_up_to_the_last_that_is_set() {
        let cases: [(Grown, &[u8]); 3] = [
            (grown(1, "", 0), &[1]),
            (grown(1, "a", 0), &[1, 1, 0, 0, 0, b'a']),
            (grown(1, "", 9), &[1, 0, 0, 0, 0, 9, 0, 0, 0, 0, 0, 0, 0]),
        ];
        for (row, expected) in cases {
            let mut bytes = Vec::new();
            row.write(&mut bytes);
            assert_eq!(bytes, expected);
            assert_eq!(Grown::read(&mut &*bytes), Some(row));
        }
        assert_eq!(Grown::read(&mut &[1, 1, 0][..]), None);
    }

    #[test]
    fn rows_without_trailing_fields_keep_their_section_and_digest() {
        let released = stored([Released { id: 1 }, Released { id: 2 }]);
        assert_eq!(stored([grown(1, "", 0), grown(2, "", 0)]), released);
        assert_ne!(stored([grown(1, "a", 0), grown(2, "", 0)]).1, released.1);
    }

    #[test]
    fn a_snapshot_keeps_trailing_fields_and_an_older_row_type_refuses_them() {
        let rows = [grown(1, "", 0), grown(2, "a", 0), grown(3, "", 9)];
        let (section, _) = stored(rows.clone());
        let table = read_table::<Grown>(&mut &*section, KEY, "rows", &mut Vec::new()).unwrap();
        assert!(table.in_row_order().eq(&rows));
        assert!(read_table::<Released>(&mut &*section, KEY, "rows", &mut Vec::new()).is_err());
    }

    #[test]
    fn a_step_of_the_calendar_sets_no_trailing_field() {
        let stepped = |mut row: Grown| {
            row.visit_times(&mut |at| *at = Timestamp::from_nanos(at.as_nanos() + 5));
            row
        };
        assert_eq!(stepped(grown(1, "", 0)), grown(1, "", 0));
        assert_eq!(stepped(grown(1, "", 9)), grown(1, "", 14));
    }
}
