//! The HTTP API.

pub mod access;
mod exercises;
pub mod http;
pub mod metrics;
pub mod refusals;
pub mod waiting;
