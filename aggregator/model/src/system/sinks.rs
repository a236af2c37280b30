//! The destinations of notifications.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
#[cfg(feature = "testkit")]
use crate::choices::{Severities, SinkFormats, SinkTypes, Topics};
use crate::members::Time;
use crate::sets::{Severity, SinkFormat, SinkType, Topic};

/// A destination for notifications.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewSink {
    /// Unique name.
    #[schema(example = "siem")]
    pub name: String,
    /// Protocol.
    #[serde(rename = "type")]
    #[schema(value_type = SinkTypes, inline)]
    pub kind: String,
    /// Destination, without credentials. Either this or `url_file` is required.
    pub url: Option<String>,
    /// File in the nodes' secrets directory that holds the destination.
    pub url_file: Option<String>,
    /// Encoding. The default is `cef` for syslog, `text` for email and `json` otherwise.
    #[schema(value_type = Option<SinkFormats>, inline)]
    pub format: Option<String>,
    /// Topics. The default is `findings` and `exposures`.
    #[serde(default)]
    #[schema(value_type = Vec<Topics>, inline)]
    pub topics: Vec<String>,
    /// Omit less severe findings and exposures.
    #[schema(value_type = Option<Severities>, inline)]
    pub min_severity: Option<String>,
    /// Send only these sites' part of findings and exposures.
    #[serde(default)]
    pub sites: Vec<String>,
    /// File in the nodes' secrets directory that holds the signing key, token or password.
    pub secret_file: Option<String>,
    /// PEM certificates to trust in addition to the system's.
    pub ca: Option<String>,
    /// SMTP user.
    pub username: Option<String>,
    /// Mail sender.
    pub from: Option<String>,
    /// Mail recipients.
    #[serde(default)]
    pub to: Vec<String>,
    /// Start at the oldest retained change.
    #[serde(default)]
    pub backfill: bool,
    /// Replace a sink of the same name and keep its backlog.
    #[serde(default)]
    pub replace: bool,
    /// Send a test message first, and store nothing if that fails.
    #[serde(default)]
    pub test: bool,
    /// Under `serve`, the new content of `secret_file`. It implies `test`, and goes into no log.
    pub secret: Option<String>,
}

/// A destination and the state of its delivery.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Sink)]
pub struct SinkView {
    /// Unique name.
    pub name: String,
    /// Protocol.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "webhook")]
    pub kind: SinkType,
    /// Destination with possibly secret parts replaced by `...`, or `file:NAME`.
    pub url: String,
    /// Encoding.
    #[schema(value_type = String, example = "json")]
    pub format: SinkFormat,
    /// Topics.
    #[schema(value_type = Vec<String>)]
    pub topics: Vec<Topic>,
    /// Lowest severity that is sent.
    #[schema(value_type = String, example = "low")]
    pub min_severity: Severity,
    /// Sites; empty for all.
    #[schema(value_type = Vec<String>)]
    pub sites: Vec<SiteId>,
    /// Name of the secret file.
    pub secret_file: Option<String>,
    /// Mail recipients.
    pub to: Vec<String>,
    /// `new` before the first delivery, then `ok`, `degraded` if a recipient or a message is refused or the backlog is too long, or `failing`.
    #[schema(value_type = String, example = "new")]
    pub status: SinkStatus,
    /// Changes not yet handled, including those that the filters will skip.
    pub backlog: u64,
    /// Number of delivered messages.
    pub delivered: u64,
    /// Time of the latest delivery, which may be a heartbeat.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub delivered_at: Option<Time>,
    /// Changes that left the feed before they were handled, or that the receiver rejected.
    pub missed: u64,
    /// Start of the current outage.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub failing_since: Option<Time>,
    /// Why the sink is `failing` or `degraded`.
    pub error: Option<String>,
}

/// A delivered test message.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct SinkTest {
    /// Name of the sink.
    pub name: String,
    /// Key of the message.
    pub key: String,
    /// Node that sent it.
    pub node: String,
    /// The remaining check, if the receiver accepts a message before it posts it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// Changes to what a sink sends, and to whom. An omitted member keeps its value.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SinkChange {
    /// Topics.
    #[schema(value_type = Option<Vec<Topics>>, inline)]
    pub topics: Option<Vec<String>>,
    /// Omit less severe findings and exposures.
    #[schema(value_type = Option<Severities>, inline)]
    pub min_severity: Option<String>,
    /// Sites; empty for all.
    pub sites: Option<Vec<String>>,
    /// Mail recipients.
    pub to: Option<Vec<String>>,
    /// Leave the sink as it is, and save the result as the sink of this name, replacing one that exists.
    pub save_as: Option<String>,
}

wardmesh_common::closed_set! {
    pub enum SinkStatus { New = "new", Ok = "ok", Degraded = "degraded", Failing = "failing" }
}
