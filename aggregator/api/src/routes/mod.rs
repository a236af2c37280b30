//! The resources of the API, one module each, registered in `RESOURCES`.
//!
//! ```text
//! request ─► parse ─► query (reads) or propose (writes) ─► serialise
//! ```

#![cfg_attr(
    not(test),
    allow(
        unused_imports,
        dead_code,
        reason = "only the test build reads the descriptions, and it checks both"
    )
)]

use crate::http::operation::Operations;

mod access;
mod account;
mod activity;
mod advisories;
mod audit;
mod backup;
mod capacity;
mod captures;
mod changes;
mod cluster;
pub(crate) mod connectors;
mod contacts;
mod credentials;
mod detection;
pub(crate) mod devices;
mod drills;
mod events;
mod exceptions;
mod exposures;
mod faults;
mod feeds;
mod figures;
mod findings;
mod flows;
mod groups;
mod guides;
mod hunts;
mod lists;
mod look_alikes;
mod members;
mod models;
mod networks;
mod packs;
mod people;
mod policies;
mod prelude;
pub(crate) mod probes;
mod questions;
mod recalls;
mod registry;
mod remote_access;
mod risks;
mod sboms;
mod scans;
mod sensors;
mod sessions;
mod setup;
mod sinks;
mod sites;
mod stix;
mod stream;
mod suppressions;
mod tokens;
mod totals;
mod utilisation;
mod version;
pub(crate) mod views;
mod work;

pub(crate) static RESOURCES: &[Operations] = &[
    sites::OPERATIONS,
    contacts::OPERATIONS,
    networks::OPERATIONS,
    sensors::OPERATIONS,
    tokens::OPERATIONS,
    devices::OPERATIONS,
    totals::OPERATIONS,
    utilisation::OPERATIONS,
    risks::OPERATIONS,
    figures::OPERATIONS,
    registry::OPERATIONS,
    packs::OPERATIONS,
    events::OPERATIONS,
    flows::OPERATIONS,
    remote_access::OPERATIONS,
    findings::OPERATIONS,
    capacity::OPERATIONS,
    suppressions::OPERATIONS,
    detection::OPERATIONS,
    exceptions::OPERATIONS,
    hunts::OPERATIONS,
    lists::OPERATIONS,
    policies::OPERATIONS,
    groups::OPERATIONS,
    guides::OPERATIONS,
    drills::OPERATIONS,
    faults::OPERATIONS,
    feeds::OPERATIONS,
    stix::OPERATIONS,
    stream::OPERATIONS,
    sinks::OPERATIONS,
    connectors::OPERATIONS,
    work::OPERATIONS,
    views::OPERATIONS,
    changes::OPERATIONS,
    activity::OPERATIONS,
    captures::OPERATIONS,
    setup::OPERATIONS,
    models::OPERATIONS,
    advisories::OPERATIONS,
    exposures::OPERATIONS,
    sboms::OPERATIONS,
    scans::OPERATIONS,
    questions::OPERATIONS,
    look_alikes::OPERATIONS,
    recalls::OPERATIONS,
    cluster::OPERATIONS,
    members::OPERATIONS,
    backup::OPERATIONS,
    audit::OPERATIONS,
    credentials::OPERATIONS,
    sessions::OPERATIONS,
    people::OPERATIONS,
    account::OPERATIONS,
    access::OPERATIONS,
    probes::OPERATIONS,
    version::OPERATIONS,
];
