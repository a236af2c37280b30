//! Turns the change feed into messages, and sends them to sinks.
//!
//! ```text
//! state ─► feed ─► message ─► formats ─► transport      one `worker` a sink, started by the `notify` task
//!            └──► GET /api/v1/stream
//! ```

pub mod account_mail;
mod assignments;
mod deferred;
pub mod exposures;
pub mod feed;
pub mod formats;
pub mod health;
pub mod message;
pub mod outlets;
mod queue;
mod secrets;
pub mod settings;
mod shortfall;
#[cfg(test)]
pub(crate) mod tests;
pub mod transport;
pub mod worker;

pub use shortfall::PARTIAL;

/// A node's own settings for delivery.
#[derive(Clone, Debug, Default)]
pub struct Environment {
    /// The sender's host name in syslog, Splunk and mail.
    pub node: String,
    /// The start of links in messages, without a final slash.
    pub link_url: String,
    /// The only directory from which sinks can read files.
    pub secrets: Option<std::path::PathBuf>,
    /// The node's advertised host name or address, by which it greets a mail server.
    pub host: String,
    /// The networks that sinks and connectors may reach; empty for any.
    pub networks: Vec<ipnet::IpNet>,
    /// A secret's name and a host. A secret that is listed goes to no other host.
    pub secret_hosts: Vec<(String, String)>,
}
