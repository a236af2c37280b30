//! What `apply` promises, by scenes: one file a promise.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)]

mod access;
mod alerts;
mod announced;
mod calendar;
mod campaigns;
mod classes;
mod clocks;
mod clones;
mod closed_epochs;
mod cross_site;
mod dedup;
mod devices;
mod disk_space;
mod enrolment;
mod intents;
mod limits;
mod merging;
mod outages;
mod registry;
mod replicas;
mod routed;
mod updates;
mod versions;
