//! The aggregator's released API. This crate only re-exports, under the names that the modules were released with.
//!
//! ```text
//! common ─► domain ─┬─► raft ────────────────────────────────────────────┬─► node ─► this crate
//!                   └─► store ─► analysis ─► connectors ─► query ─► api ─┘
//! ```
//!
//! | Modules | Crate |
//! |---|---|
//! | [`state`], [`correlate`], [`packs`] | `wardmesh-domain` |
//! | [`raft`], [`store`] | `wardmesh-raft`, `wardmesh-store` |
//! | [`analysis`], [`facets`], [`guides`] | `wardmesh-analysis` |
//! | [`export`], [`history`], [`outbound`] | `wardmesh-connectors` |
//! | [`access`], [`metrics`], [`refusals`] | `wardmesh-query` |
//! | [`http`] | `wardmesh-api` |
//! | [`aggregator`], [`offline`], [`config`] and the others | `wardmesh-node` |
//!
//! Only these paths stay compatible between releases. The paths within those crates can change.
//!
//! # Example
//!
//! Run the state machine in memory, without a cluster:
//!
//! ```
//! use wardmesh_aggregator::offline::Offline;
//! use wardmesh_common::{map::HashKey, time::Timestamp};
//!
//! let mut node = Offline::new(HashKey([7; 16]), Timestamp::from_parts(1_767_600_000, 0));
//! let sensor = node.sensor(&"north".parse()?)?;
//! assert_eq!(node.state().sensor(sensor).unwrap().site.as_str(), "north");
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

pub use wardmesh_analysis::{device_index as facets, exposures, guides};
pub use wardmesh_common::quota as shares;
pub use wardmesh_connectors::outbound;
pub use wardmesh_domain::{correlate, packs};
#[doc(hidden)]
#[cfg(feature = "testkit")]
pub use wardmesh_node::fuzzing;
pub use wardmesh_node::tasks::{
    archive as housekeeping, backfill, renew_certificates as identities,
};
pub use wardmesh_node::{
    aggregator, backend, backup, cli, config, ingest, listener, offline, replica,
};
#[doc(hidden)]
pub use wardmesh_query::backend::machine;
pub use wardmesh_query::{denials as refusals, metrics};

/// TLS, tokens and single sign-on of the HTTP API.
pub mod access {
    pub use wardmesh_api::tls;
    pub use wardmesh_query::access::{AdminToken, Reread, SignInSettings, draw, oidc};
}

/// Imports, exposures and classification.
pub mod analysis {
    #[doc(hidden)]
    pub use wardmesh_analysis::recalls;
    pub use wardmesh_analysis::{advisories, exposures, feeds, files, indicators};
    pub use wardmesh_domain::{classify, profiling};
}

/// Notification sinks.
pub mod export {
    pub use wardmesh_connectors::sinks::Environment;
}

/// Event history in ClickHouse.
pub mod history {
    pub use wardmesh_connectors::clickhouse::History;
}

/// The HTTP API.
pub mod http {
    pub use wardmesh_api::http::{
        CONNECTIONS_MAX, DRAIN_WITHIN, HEAD_WITHIN, LocalApi, metrics_router, openapi_json, router,
        serve, waiting_router,
    };
    pub use wardmesh_query::backend::{self, Backend};
}

/// Consensus, the Raft log and snapshots.
pub mod raft {
    pub use wardmesh_raft::{
        clock, codec, consensus, log_store, network, proposer, recover as salvage,
        restore as refound, rpc, runtime, server, snapshot, state_machine, types,
    };
}

/// The replicated state machine.
pub mod state {
    pub use wardmesh_domain::state::v1::{hunts, incidents, policies};
    pub use wardmesh_domain::state::{
        DEVICES_MAX, State, advisories, alerts, announced, audit, bindings, changes, cmms as lists,
        command, contacts, credentials, dedup, deviations as news,
        device_dispositions as treatments, devices, digest, dispositions, effects, enrolment,
        epss as scores, evidence, feeds, finding_devices as members, findings, history,
        hunts as searches, identity, intents as decisions, kev as exploited, labels,
        merging as parts, networks, oui as makers, outages, packs, peer_groups as kinds, presence,
        profile, protocol, publications, recalls, receipt, remote_access, retired_nodes as retired,
        sboms, segmentation, sensors, serial_matches as specimens, sessions, settings, sinks,
        sites, snapshot, source, suppressions, verdicts,
    };
    #[doc(hidden)]
    pub use wardmesh_domain::state::{calendar, documents, notices};

    /// The CMMS inventory.
    pub mod assets {
        pub use wardmesh_domain::state::assets::{ASSETS_MAX, Asset, Listed};
        pub use wardmesh_domain::state::v1::assets::{ASSETS_PER_COMMAND_MAX, Listing};
    }

    /// First-seen destinations and TLS clients.
    pub mod firsts {
        pub use wardmesh_domain::state::first_seen::{FIRSTS_MAX, Met};
        pub use wardmesh_domain::state::v1::firsts::First;
    }
}

/// The event archive and traffic rollups.
pub mod store {
    pub use wardmesh_store::{
        CommandLog, DeviceResolver, EVENTS_PER_PAGE_MAX, EventPage, EventQuery, EventRef,
        NotAnEventRef, Store, StoreError, StoredEvent, archive, rollups,
    };
}
