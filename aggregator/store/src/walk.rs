//! Goes through applied entries in log order, the archived ones and those that still wait for the
//! archive, and passes over what a query cannot want.

use super::archive::Archive;
use super::pending::{Held, Pending};
use super::{EventQuery, Rows, StoreError};

/// Archive files opened for one page: some 20 ms where none of them has what is asked for.
const FILES_MAX: usize = if cfg!(test) { 8 } else { 1_024 };

/// Entries that follow each other, with their rows: some of a range that ends before `next`.
pub(crate) struct Stretch {
    /// Whether a file was opened for it.
    pub(crate) opened: bool,
    /// The first entry behind it.
    pub(crate) next: u64,
    /// What of it may be wanted, read when it is its turn.
    pub(crate) entries: Box<dyn Iterator<Item = Result<(u64, Rows), StoreError>>>,
}

impl Stretch {
    /// One in which there is nothing.
    pub(crate) fn none(next: u64) -> Self {
        Self { opened: false, next, entries: Box::new(std::iter::empty()) }
    }
}

/// A reader's way through the log.
pub(crate) struct Walk<'a> {
    archive: &'a Archive,
    pending: &'a Pending,
    query: &'a EventQuery,
    stretch: Stretch,
    files: usize,
}

impl<'a> Walk<'a> {
    /// Begins at an entry.
    pub(crate) fn new(
        archive: &'a Archive,
        pending: &'a Pending,
        query: &'a EventQuery,
        from: u64,
    ) -> Self {
        Self { archive, pending, query, stretch: Stretch::none(from), files: 0 }
    }

    /// The next entry that may have what is asked for; `None` at the end of what is applied, and where
    /// it has [got tired](Self::stopped_before).
    pub(crate) fn next(&mut self) -> Result<Option<(u64, Rows)>, StoreError> {
        loop {
            if let Some(entry) = self.stretch.entries.next() {
                return entry.map(Some).inspect_err(|cause| self.archive.suspect(cause));
            }
            if self.stopped_before().is_some() {
                return Ok(None);
            }
            let from = self.stretch.next;
            // In this order: what memory has let go of is archived by then.
            self.stretch = match self.pending.from(from)? {
                Held::Here(stretch) => stretch,
                Held::NotYet => return Ok(None),
                Held::Before(first) => {
                    let found = self.archive.search(from, self.query);
                    let found = found.inspect_err(|cause| self.archive.suspect(cause))?;
                    // Where no file has it, it is history no more, or never was here.
                    found.unwrap_or_else(|| Stretch::none(first))
                }
            };
            self.files += usize::from(self.stretch.opened);
        }
    }

    /// The entry before which it stopped looking, although there are more files.
    pub(crate) fn stopped_before(&self) -> Option<u64> {
        (self.files >= FILES_MAX).then_some(self.stretch.next)
    }
}
