//! The resources of the API, one module each, registered in `RESOURCES`.
//!
//! ```text
//! request ─► parse ─► query (reads) or propose (writes) ─► serialise
//! ```

use utoipa_axum::router::OpenApiRouter;

use super::Api;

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
mod feeds;
mod figures;
mod findings;
mod flows;
mod groups;
mod guides;
mod hunts;
mod members;
mod models;
mod networks;
mod packs;
mod people;
mod policies;
mod prelude;
pub(crate) mod probes;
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
pub(crate) mod views;
mod work;

/// Below `/api/v1`, in the order of the documentation.
pub(crate) static RESOURCES: &[fn() -> OpenApiRouter<Api>] = &[
    sites::routes,
    contacts::routes,
    networks::routes,
    sensors::routes,
    tokens::routes,
    devices::routes,
    totals::routes,
    utilisation::routes,
    risks::routes,
    figures::routes,
    registry::routes,
    packs::routes,
    events::routes,
    flows::routes,
    remote_access::routes,
    findings::routes,
    capacity::routes,
    suppressions::routes,
    detection::routes,
    exceptions::routes,
    hunts::routes,
    policies::routes,
    groups::routes,
    guides::routes,
    drills::routes,
    feeds::routes,
    stix::routes,
    stream::routes,
    sinks::routes,
    connectors::routes,
    work::routes,
    views::routes,
    changes::routes,
    activity::routes,
    captures::routes,
    setup::routes,
    models::routes,
    advisories::routes,
    exposures::routes,
    sboms::routes,
    scans::routes,
    recalls::routes,
    cluster::routes,
    members::routes,
    backup::routes,
    audit::routes,
    credentials::routes,
    sessions::routes,
    people::routes,
    account::routes,
    access::routes,
];
