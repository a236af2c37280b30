//! What `apply` promises, by scenes: one file a promise.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod access;
mod alerts;
mod baseline;
mod campaigns;
mod classes;
mod clocks;
mod clones;
mod cross_site;
mod decisions;
mod dedup;
mod devices;
mod enrolment;
mod limits;
mod merging;
mod news;
mod outages;
mod past;
mod registry;
mod replicas;
mod room;
mod routed;
mod routine;
mod updates;
mod versions;
