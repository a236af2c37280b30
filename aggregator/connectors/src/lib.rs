//! Blocking clients of other systems. The node's leader tasks drive them.
//!
//! ```text
//! change feed ─► sinks ─► webhook, syslog, e-mail, Splunk, Alertmanager
//! NetBox, a list at a URL ◄─► inventories
//! ServiceNow, Jira, Redmine ◄─► tickets
//! a TAXII collection ─► taxii
//! events ◄─► clickhouse ◄─► ClickHouse
//! ```
//!
//! [`outbound`] has the TLS trust and the HTTP agent that all clients share.
//!
//! # Example
//!
//! A sink format is a pure function from messages to text:
//!
//! ```
//! use wardmesh_common::{id::TenantId, time::Timestamp};
//! use wardmesh_connectors::sinks::{formats::render, message::Message};
//! use wardmesh_domain::state::detection::sinks::Format;
//!
//! let message = Message::test(&TenantId::default_tenant(), "siem", "", Timestamp::EPOCH);
//! assert!(render(Format::Cef, &[message]).starts_with("CEF:0|Wardmesh|"));
//! ```

pub mod clickhouse;
pub mod client;
pub mod inventories;
pub mod outbound;
pub mod sinks;
pub mod taxii;
pub mod tickets;
