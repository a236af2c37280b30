//! The `wardmesh` command.
//!
//! ```text
//! arguments ─► cli ─► commands ─► api: one client for all of them ─► output
//!                └─► local: serve, demo and analyze, which run the product
//! ```
//!
//! Data goes to standard output and everything else to standard error. The exit code gives the kind of failure
//! ([`failure::Exit`]).

pub mod access;
pub mod api;
pub mod cli;
pub mod commands;
pub mod failure;
mod feeds;
mod help;
mod input;
pub mod list;
pub mod local;
pub mod output;
mod progress;
mod resolve;
mod retry;
mod table_import;
#[cfg(test)]
mod testing;

pub use cli::run;
