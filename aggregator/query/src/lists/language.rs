//! One language that filters, sorts and groups any kind of row.
//!
//! ```text
//! text ─► syntax ─► term ◄── field: one table for each kind of row
//!                    └─► select ─► group ─► order ─► one page
//! ```
//!
//! A kind of row declares its [`fields!`](crate::fields), and implements [`Table`] or [`Row`]. Filter and column read the same cell.

mod cell;
mod condition;
mod field;
mod former;
mod group;
mod order;
mod select;
mod spelling;
mod syntax;
mod term;
#[cfg(test)]
mod tests;

pub use cell::{Cell, Value};
pub use condition::Test;
pub use field::{Context, Field, Path, Schema, Type};
pub use former::former_field;
pub use group::Group;
pub use order::{Page, Sort};
pub use select::{Codes, Row, Source, Table};
pub use syntax::{Mistake, quoted};
pub use term::{Subject, Term};
