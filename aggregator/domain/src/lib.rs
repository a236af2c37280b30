//! The stored formats and the replicated state machine. Nothing here does I/O.
//!
//! ```text
//! command ─► state ─► Effects
//!              └─► correlate ─► findings
//! ```
//!
//! [`packs`] holds the frozen fingerprints of apply version 1. Logic that can run outside `apply` belongs in a crate above.
//!
//! `ARCHITECTURE.md` defines command, intent, tick, document and apply version under "Terms".
//!
//! # Modules
//!
//! [`documents`] declares the kinds of document, and [`correlate`] has the stateless rules. In each
//! line below, a module imports only those to its right. A few root modules of `state`, such as
//! `effects` and `receipt`, are shared with its folders.
//!
//! ```text
//! crate   documents → state → {correlate, packs} → {advisory, fingerprint, mud}
//! state   root → pipeline → detection → vulnerabilities → resources → {inventory, sensing} → storage
//! ```
//!
//! | Folder in `state/` | Responsibility |
//! |---|---|
//! | `pipeline` | Applying a batch of events |
//! | `detection` | Findings, baselines, hunts, health checks, the change feed and sinks |
//! | `resources` | Operators' configuration: policies, credentials, sessions, packs, contacts, drills, risk weights and history, vendor approvals, shipped ranges, documents |
//! | `vulnerabilities` | Advisories, CVE records, the watch list, feed progress, KEV, EPSS, SBOMs, recalls and dispositions |
//! | `inventory` | Devices, identity, evidence, networks and equipment list entries |
//! | `sensing` | Sites, sensors, enrolment and batch deduplication |
//! | `storage` | Row encoding, copy-on-write tables and the digest |
//!
//! Rules and leader tasks raise findings through [`state::detection::alerts`], and `store_finding` writes each
//! new or updated finding. Baseline rules run on ticks, by event time, and sweep all devices in
//! about ten minutes at most. Signals are stored as active intervals per source. Both choices keep
//! detection from depending on the order in which batches arrive, or on which node leads.
//!
//! Labels are evidence with the highest weight, and a device's history is read from the times of
//! its evidence. The combined view of a merged device, the device names in a finding and a site's
//! part of a finding are computed on read. A drill's row stores the participant's choices and their
//! times, but not the drill's script.
//!
//! # Example
//!
//! Every change is an intent, declared in [`state::intents`] and applied from the log:
//!
//! ```
//! use wardmesh_common::{id::ClusterId, id::TenantId, map::HashKey, rule::RuleName, time::Timestamp};
//! use wardmesh_domain::state::State;
//! use wardmesh_domain::state::detection::alerts::{Alert, AlertKey, Alerts};
//! use wardmesh_domain::state::command::{Action, Command};
//! use wardmesh_domain::state::detection::findings::Severity;
//!
//! let (mut state, now) = (State::new(), Timestamp::from_parts(1_767_600_000, 0));
//! let bootstrap = Action::Found { cluster: ClusterId([1; 16]), key: HashKey([2; 16]), admin_token: [3; 32] };
//! state.apply(1, &Command::new(now, bootstrap));
//!
//! let key = AlertKey::new(RuleName::SinkFailing, None, "siem");
//! let raise = vec![Alert::new(key, Severity::Medium, "Sink 'siem' is failing".into(), now)];
//! let action = Alerts { raise, clear: Vec::new() }.into_action(TenantId::default_tenant());
//! state.apply(2, &Command::new(now, action));
//! assert_eq!(state.pending_finding_count(), 1);
//! ```

pub mod advisory;
pub mod command_log;
pub mod correlate;
pub mod documents;
pub mod fingerprint;
pub mod mud;
pub mod packs;
pub mod revocations;
pub mod state;
