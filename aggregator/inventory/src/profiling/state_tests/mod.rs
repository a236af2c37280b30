//! The parts of `apply` that act on committed classifications.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod baseline;
mod deviations;
mod devices;
mod routine;
