//! The resources of the API, one module each, by subject. Each is registered in `RESOURCES`.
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

pub(crate) mod access;
pub(crate) mod detection;
pub(crate) mod inventory;
mod lists;
mod prelude;
pub(crate) mod segmentation;
pub(crate) mod system;
pub(crate) mod vulnerabilities;
pub(crate) mod work;

pub(crate) static RESOURCES: &[Operations] = &[
    system::sites::OPERATIONS,
    system::contacts::OPERATIONS,
    inventory::networks::OPERATIONS,
    system::sensors::OPERATIONS,
    system::tokens::OPERATIONS,
    inventory::devices::OPERATIONS,
    inventory::totals::OPERATIONS,
    inventory::utilisation::OPERATIONS,
    vulnerabilities::risks::OPERATIONS,
    work::figures::OPERATIONS,
    inventory::registry::OPERATIONS,
    inventory::packs::OPERATIONS,
    detection::events::OPERATIONS,
    inventory::flows::OPERATIONS,
    detection::remote_access::OPERATIONS,
    detection::findings::OPERATIONS,
    system::capacity::OPERATIONS,
    detection::suppressions::OPERATIONS,
    detection::settings::OPERATIONS,
    detection::exceptions::OPERATIONS,
    detection::hunts::OPERATIONS,
    lists::OPERATIONS,
    segmentation::policies::OPERATIONS,
    segmentation::groups::OPERATIONS,
    detection::guides::OPERATIONS,
    detection::drills::OPERATIONS,
    system::faults::OPERATIONS,
    vulnerabilities::feeds::OPERATIONS,
    detection::stix::OPERATIONS,
    system::stream::OPERATIONS,
    system::sinks::OPERATIONS,
    system::connectors::OPERATIONS,
    work::items::OPERATIONS,
    work::views::OPERATIONS,
    work::changes::OPERATIONS,
    work::activity::OPERATIONS,
    system::captures::OPERATIONS,
    system::setup::OPERATIONS,
    vulnerabilities::models::OPERATIONS,
    vulnerabilities::advisories::OPERATIONS,
    vulnerabilities::exposures::OPERATIONS,
    vulnerabilities::sboms::OPERATIONS,
    vulnerabilities::scans::OPERATIONS,
    inventory::questions::OPERATIONS,
    inventory::look_alikes::OPERATIONS,
    vulnerabilities::recalls::OPERATIONS,
    system::cluster::OPERATIONS,
    system::members::OPERATIONS,
    system::backup::OPERATIONS,
    access::audit::OPERATIONS,
    access::credentials::OPERATIONS,
    access::sessions::OPERATIONS,
    access::people::OPERATIONS,
    access::account::OPERATIONS,
    access::settings::OPERATIONS,
    system::probes::OPERATIONS,
    system::version::OPERATIONS,
];
