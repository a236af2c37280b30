//! Row encoding, copy-on-write tables and the digest.
//!
//! ```text
//! row ─► Record bytes ─► snapshot section
//!             └─► keyed hash ─► digest
//! ```
//!
//! | Module | Contents |
//! |---|---|
//! | `record` | `Record`, the byte encoding, and the macros that implement it |
//! | `table` | `Table`, the rows of one `Entity` type, with change tracking and row hashes |
//! | `pages`, `order` | A table's rows by `Slot`, and its sorted key index |
//! | `digest` | The row hash and the recent digests |
//! | `section` | A table's layout in a snapshot |
//! | `text` | Length limits of stored text |
//!
//! A clone shares its rows with the original and is unaffected by later writes, so snapshots and
//! long reads do not block `apply`. Replicas that applied the same commands have the same slots and
//! digest, also after loading a snapshot. A released encoding must never change, because snapshots
//! store it and the digest hashes it. A row grows only by the `trailing` fields of `record!`.
//!
//! To add a table, implement `Record` (usually with `record!`) and `Entity` with an unused `KIND`,
//! then append the table to the list in `state/tables.rs` with its apply version
//! (`ARCHITECTURE.md`, "Terms"). `sensing/mirrors.rs` is a small example.

pub mod digest;
pub(super) mod order;
pub(super) mod pages;
pub(crate) mod record;
pub(super) mod section;
pub(super) mod table;
pub(super) mod text;
