//! Clients of other systems.

pub mod export;
pub mod history;
pub mod outbound;
