//! Clients of other systems.

pub mod clickhouse;
pub mod outbound;
pub mod sinks;
