//! The replicated state machine, the detection rules and the device classifier. Nothing here does I/O.
//!
//! ```text
//! command ─► state ─► Effects ─► profiling ─► classify ─► a further command
//!              └─► correlate ─► findings
//! ```
//!
//! [`packs`] holds the frozen fingerprints of apply version 1. [`state`] never imports the classifier.
//!
//! # Example
//!
//! Every change is an intent, declared in [`state::intents`] and applied from the log:
//!
//! ```
//! use wardmesh_common::{id::ClusterId, id::TenantId, map::HashKey, time::Timestamp};
//! use wardmesh_domain::state::State;
//! use wardmesh_domain::state::alerts::{Alert, AlertKey, Alerts};
//! use wardmesh_domain::state::command::{Action, Command};
//! use wardmesh_domain::state::findings::Severity;
//!
//! let (mut state, now) = (State::new(), Timestamp::from_parts(1_767_600_000, 0));
//! let bootstrap = Action::Found { cluster: ClusterId([1; 16]), key: HashKey([2; 16]), admin_token: [3; 32] };
//! state.apply(1, &Command::new(now, bootstrap));
//!
//! let key = AlertKey::new("sink-failing", None, "siem");
//! let raise = vec![Alert::new(key, Severity::Medium, "Sink 'siem' is failing".into(), now)];
//! let action = Alerts { raise, clear: Vec::new() }.into_action(TenantId::default_tenant());
//! state.apply(2, &Command::new(now, action));
//! assert_eq!(state.pending_finding_count(), 1);
//! ```

pub mod classify;
pub mod command_log;
pub mod correlate;
pub mod documents;
pub mod look_alikes;
pub mod packs;
pub mod profiling;
pub mod state;
pub mod uses;
