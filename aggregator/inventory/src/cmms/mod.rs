//! CMMS inventories: parsing an export, matching its rows to devices and comparing the two.
//!
//! ```text
//! file + mapping ─► columns ─► list ─► keys ─► matching ─► import ─► intents
//! stored entries + new devices ─► join ─► intents
//! stored entries + supplement ─► units ─► service states, firmware
//! ```

mod columns;
mod device_types;
pub mod differences;
pub mod import;
pub mod join;
pub mod keys;
pub mod likeness;
pub mod list;
pub mod mapping;
pub mod matching;
mod precedence;
pub mod service;
mod status;
pub mod supplement;
mod system;
pub mod units;
pub mod unseen;
mod values;

pub use columns::is_built_in;
