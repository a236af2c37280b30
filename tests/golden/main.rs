//! Golden tests of `inspect`: what it reports, held against files that say what is there.
//!
//! `own` compares captures that the project generates with committed summaries and runs everywhere;
//! `network` checks the inventory of routed networks;
//! `orders` applies the same events in many orders;
//! `privacy` looks for a patient in all that a sensor says of what it read;
//! `advisories`, `every_capture`, `inventory`, `peers` and `recog` need the data of others beside the checkout and say so where it
//! is absent.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod advisories;
mod agreed;
mod every_capture;
mod exposure;
mod field_events;
mod hospital;
mod inspected;
mod inventory;
mod lists;
mod manual;
mod matching;
mod network;
mod orders;
mod own;
mod peers;
mod privacy;
mod recog;
mod truth;
