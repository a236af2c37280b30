//! The released paths of the aggregator.

pub use wardmesh_analysis::{exposures, facets, guides};
pub use wardmesh_api::{metrics, refusals};
pub use wardmesh_common::quota as shares;
pub use wardmesh_connectors::outbound;
pub use wardmesh_domain::{correlate, packs};
#[doc(hidden)]
pub use wardmesh_node::fuzzing;
pub use wardmesh_node::{
    aggregator, backend, backfill, backup, cli, config, housekeeping, identities, ingest, listener,
    offline, replica,
};

/// TLS, tokens and single sign-on of the HTTP API.
pub mod access {
    pub use wardmesh_api::access::{AdminToken, Reread, SignInSettings, draw, oidc, tls};
}

/// Imports, exposures and classification.
pub mod analysis {
    pub use wardmesh_analysis::{advisories, exposures, feeds, files, indicators};
    pub use wardmesh_domain::{classify, profiling};
}

/// Notification sinks.
pub mod export {
    pub use wardmesh_connectors::export::Environment;
}

/// Event history in ClickHouse.
pub mod history {
    pub use wardmesh_connectors::history::History;
}

/// The HTTP API.
pub mod http {
    pub use wardmesh_api::http::{
        Backend, CONNECTIONS_MAX, DRAIN_WITHIN, HEAD_WITHIN, LocalApi, backend, metrics_router,
        openapi_json, router, serve, waiting_router,
    };
}

/// Consensus, the Raft log and snapshots.
pub mod raft {
    pub use wardmesh_raft::{
        clock, codec, consensus, log_store, network, proposer, refound, rpc, runtime, salvage,
        server, snapshot, state_machine, types,
    };
}

/// The replicated state machine.
pub mod state {
    pub use wardmesh_domain::state::{
        DEVICES_MAX, State, advisories, alerts, announced, assets, audit, bindings, changes,
        command, contacts, credentials, decisions, dedup, devices, digest, dispositions, effects,
        enrolment, evidence, exploited, feeds, findings, firsts, history, hunts, identity,
        incidents, kinds, labels, lists, makers, members, networks, news, outages, packs, parts,
        policies, presence, profile, protocol, publications, recalls, receipt, remote_access,
        retired, sboms, scores, searches, segmentation, sensors, sessions, settings, sinks, sites,
        snapshot, source, specimens, suppressions, treatments, verdicts,
    };
}

/// The event archive and traffic rollups.
pub mod store {
    pub use wardmesh_store::{
        CommandLog, DeviceResolver, EVENTS_PER_PAGE_MAX, EventPage, EventQuery, EventRef,
        NotAnEventRef, Store, StoreError, StoredEvent, archive, rollups,
    };
}
