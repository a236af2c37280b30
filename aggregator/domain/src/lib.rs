//! The state machine, rules and classifier.

pub mod classify;
pub mod command_log;
pub mod correlate;
pub mod packs;
pub mod profiling;
pub mod state;
