//! The spool's storage interface: ordered key-value tables.
//!
//! A [`Disk`] opens tables and syncs them, and a [`Rack`] stores one table. A write is only
//! guaranteed to survive a crash after [`Disk::sync`]. Production uses sled. The simulation uses
//! memory that loses unsynced writes.

use std::fmt::Debug;
use std::io;
use std::ops::{Bound, RangeBounds};
use std::sync::Arc;

use bytes::Bytes;

pub(super) mod sled;

pub use self::sled::frame_bytes_within;

/// A key and its value.
pub type Row = (Bytes, Bytes);

/// Rows in key order.
pub type Rows<'a> = Box<dyn DoubleEndedIterator<Item = io::Result<Row>> + 'a>;

/// The storage backend that holds all tables of one spool.
///
/// # Example
///
/// A backend without durability:
///
/// ```
/// use std::collections::BTreeMap;
/// use std::io;
/// use std::ops::Bound;
/// use std::sync::{Arc, Mutex};
///
/// use bytes::Bytes;
/// use wardmesh_sensor::spool::table::{Disk, Rack, Row, Rows, Table};
///
/// #[derive(Debug, Default)]
/// struct MemoryTable(Mutex<BTreeMap<Vec<u8>, Bytes>>);
///
/// impl Rack for MemoryTable {
///     fn get(&self, key: &[u8]) -> io::Result<Option<Bytes>> {
///         Ok(self.0.lock().unwrap().get(key).cloned())
///     }
///
///     fn apply(&self, changes: Vec<(Vec<u8>, Option<Bytes>)>) -> io::Result<()> {
///         let mut rows = self.0.lock().unwrap();
///         for (key, value) in changes {
///             match value {
///                 Some(value) => rows.insert(key, value),
///                 None => rows.remove(&key),
///             };
///         }
///         Ok(())
///     }
///
///     fn range(&self, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Rows<'_> {
///         let rows = self.0.lock().unwrap();
///         let found: Vec<io::Result<Row>> = rows
///             .range::<[u8], _>((from, to))
///             .map(|(key, value)| Ok((Bytes::copy_from_slice(key), value.clone())))
///             .collect();
///         Box::new(found.into_iter())
///     }
///
///     fn count(&self) -> usize {
///         self.0.lock().unwrap().len()
///     }
/// }
///
/// #[derive(Debug, Default)]
/// struct MemoryDisk(Mutex<BTreeMap<String, Arc<MemoryTable>>>);
///
/// impl Disk for MemoryDisk {
///     fn table(&self, name: &str) -> io::Result<Table> {
///         let mut tables = self.0.lock().unwrap();
///         let table: Arc<MemoryTable> = tables.entry(name.to_owned()).or_default().clone();
///         Ok(Table(table))
///     }
///
///     fn sync(&self) -> io::Result<()> {
///         Ok(())
///     }
///
///     fn sync_folder(&self) -> io::Result<()> {
///         Ok(())
///     }
/// }
///
/// assert_eq!(MemoryDisk::default().table("batches").unwrap().0.count(), 0);
/// ```
pub trait Disk: Debug + Send + Sync {
    /// Opens the named table, creating it if necessary.
    ///
    /// # Errors
    /// Any I/O error of the backend.
    fn table(&self, name: &str) -> io::Result<Table>;

    /// Makes all earlier writes durable.
    ///
    /// # Errors
    /// Any I/O error of the backend. Earlier writes may then be lost.
    fn sync(&self) -> io::Result<()>;

    /// Makes the directory entries of the spool's files and of its folder durable.
    ///
    /// # Errors
    /// Any I/O error of the backend.
    fn sync_folder(&self) -> io::Result<()>;
}

/// The storage behind one table. [`Disk`] has an example.
pub trait Rack: Debug + Send + Sync {
    /// Returns the value stored under `key`.
    ///
    /// # Errors
    /// Any I/O error of the backend.
    fn get(&self, key: &[u8]) -> io::Result<Option<Bytes>>;

    /// Applies inserts (`Some`) and removals (`None`) atomically, even across a crash.
    ///
    /// # Errors
    /// Any I/O error of the backend.
    fn apply(&self, changes: Vec<(Vec<u8>, Option<Bytes>)>) -> io::Result<()>;

    /// The rows between two keys.
    fn range(&self, from: Bound<&[u8]>, to: Bound<&[u8]>) -> Rows<'_>;

    /// The number of rows.
    fn count(&self) -> usize;
}

/// One table; clones share it.
#[derive(Clone, Debug)]
pub struct Table(pub Arc<dyn Rack>);

/// Inserts and removals that are applied atomically.
#[derive(Debug, Default)]
pub(super) struct Changes(Vec<(Vec<u8>, Option<Bytes>)>);

impl Changes {
    pub(super) fn insert(&mut self, key: &[u8], value: Bytes) {
        self.0.push((key.to_vec(), Some(value)));
    }

    pub(super) fn remove(&mut self, key: &[u8]) {
        self.0.push((key.to_vec(), None));
    }
}

impl Table {
    pub(super) fn get(&self, key: impl AsRef<[u8]>) -> io::Result<Option<Bytes>> {
        self.0.get(key.as_ref())
    }

    pub(super) fn contains_key(&self, key: impl AsRef<[u8]>) -> io::Result<bool> {
        Ok(self.get(key)?.is_some())
    }

    pub(super) fn insert(&self, key: impl AsRef<[u8]>, value: impl Into<Bytes>) -> io::Result<()> {
        self.0.apply(vec![(key.as_ref().to_vec(), Some(value.into()))])
    }

    pub(super) fn remove(&self, key: impl AsRef<[u8]>) -> io::Result<()> {
        self.0.apply(vec![(key.as_ref().to_vec(), None)])
    }

    pub(super) fn apply_batch(&self, changes: Changes) -> io::Result<()> {
        self.0.apply(changes.0)
    }

    pub(super) fn range<K: AsRef<[u8]>>(&self, range: impl RangeBounds<K>) -> Rows<'_> {
        let from = range.start_bound().map(AsRef::as_ref);
        self.0.range(from, range.end_bound().map(AsRef::as_ref))
    }

    pub(super) fn iter(&self) -> Rows<'_> {
        self.0.range(Bound::Unbounded, Bound::Unbounded)
    }

    pub(super) fn len(&self) -> usize {
        self.0.count()
    }
}
