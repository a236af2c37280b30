//! Connectors to other systems.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SiteId;

use crate::ToSchema;
use crate::members::Time;
use crate::sets::ConnectorType;

/// A source to sync with.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct NewConnector {
    /// Unique name. Its equipment list is named `connector-NAME`.
    pub name: String,
    /// `netbox`, `list` for CSV or xlsx at a URL, `taxii`, `servicenow`, `jira` (Cloud), `jira-data-center` or `redmine`.
    #[serde(rename = "type")]
    pub kind: String,
    /// The source, without credentials. Either this or `url_file` is required.
    pub url: Option<String>,
    /// File in the nodes' secrets directory that holds the URL.
    pub url_file: Option<String>,
    /// File in the nodes' secrets directory that holds the token or password.
    pub secret_file: Option<String>,
    /// Under `serve`, the new content of `secret_file`, which is `connector-NAME` by default. It goes into no log.
    pub secret: Option<String>,
    /// User for HTTP basic authentication.
    pub username: Option<String>,
    /// PEM certificates to trust in addition to the system's.
    pub ca: Option<String>,
    /// Time between syncs, from `1m` to `31d`. Defaults to `1h`, and to `5m` for a ticket system.
    pub every: Option<String>,
    /// Site of a list, or of NetBox's objects that match no site. A ticket system or a feed is limited to it.
    pub site: Option<String>,
    /// Site IDs by NetBox's slug, for sites that it names differently.
    #[serde(default)]
    pub site_map: BTreeMap<String, String>,
    /// Column mapping of a list, each as `FIELD=HEADING`.
    #[serde(default)]
    pub columns: Vec<String>,
    /// Worksheet of a list.
    pub sheet: Option<String>,
    /// Write the `wardmesh_` custom fields of NetBox's devices.
    #[serde(default)]
    pub write_back: bool,
    /// Create the medical devices that NetBox lacks, with status `staged`.
    #[serde(default)]
    pub stage: bool,
    /// Key of a Jira project, or identifier of a Redmine project.
    pub project: Option<String>,
    /// Jira's issue type, by default `Task`, or the number of a Redmine tracker.
    pub issue_type: Option<String>,
    /// A filter of `/lists/work-units`. Each item with such an open unit gets a ticket.
    pub work: Option<String>,
    /// A filter of `/lists/findings`, such as `severity:>=high`. Each such pending finding gets a ticket.
    pub findings: Option<String>,
    /// Further fields of each ticket. A value that starts with `{` or `[` is JSON. A name such as `high:urgency` is for one severity.
    #[serde(default)]
    pub fields: BTreeMap<String, String>,
    /// Replace a connector of the same name.
    #[serde(default)]
    pub replace: bool,
}

/// A connector and its latest sync.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = Connector)]
pub struct ConnectorView {
    /// Unique name.
    pub name: String,
    /// Its type, as it was added.
    #[serde(rename = "type")]
    #[schema(value_type = String, example = "netbox")]
    pub kind: ConnectorType,
    /// The source without its query, or `file:NAME`.
    pub url: String,
    /// Seconds between syncs.
    pub every_seconds: u32,
    /// Default site.
    #[schema(value_type = Option<String>)]
    pub site: Option<SiteId>,
    /// Column mapping.
    pub columns: Vec<String>,
    /// Whether it writes NetBox's custom fields.
    pub write_back: bool,
    /// Whether it stages devices in NetBox.
    pub stage: bool,
    /// Project of its tickets.
    pub project: Option<String>,
    /// Filter of the work that gets a ticket.
    pub work: Option<String>,
    /// Filter of the findings that get a ticket.
    pub findings: Option<String>,
    /// `new`, `running` from a request until its end, `ok` or `failing`.
    #[schema(value_type = String, example = "new")]
    pub status: ConnectorStatus,
    /// End of the latest sync that read the whole source.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub synced_at: Option<Time>,
    /// Time of the next sync.
    #[schema(value_type = String, format = DateTime)]
    pub due_at: Time,
    /// Start of the current outage.
    #[schema(value_type = Option<String>, format = DateTime)]
    pub failing_since: Option<Time>,
    /// Latest error of the current outage.
    pub error: Option<String>,
    /// What the sync at `synced_at` changed.
    pub result: Option<SyncResult>,
}

/// What a sync changed, or would change.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
#[serde(default)]
pub struct SyncResult {
    /// The counts in words.
    pub summary: String,
    /// New entries of the equipment list, or new indicators.
    pub added: usize,
    /// Entries with changed values.
    pub updated: usize,
    /// Entries that already had these values.
    pub unchanged: usize,
    /// Entries that the source no longer has.
    pub removed: usize,
    /// Missing entries that were kept, because the source looks incomplete.
    pub kept: usize,
    /// Rows that match an observed device.
    pub matched: usize,
    /// Rows that could not be imported.
    pub refused: usize,
    /// Rows with an ignored cell or a doubt, such as a repeated serial number.
    pub remarked: usize,
    /// New networks.
    pub networks_added: usize,
    /// Networks with changed values.
    pub networks_updated: usize,
    /// NetBox's devices with changed custom fields.
    pub written_back: usize,
    /// Devices that were created in NetBox.
    pub staged: usize,
    /// Changes that NetBox or a ticket system rejected.
    pub rejected: usize,
    /// New tickets.
    pub tickets_made: usize,
    /// Existing tickets whose state was read.
    pub tickets_read: usize,
    /// Tickets that their system no longer shows.
    pub tickets_missing: usize,
    /// Tickets that wait for a later sync.
    pub tickets_waiting: usize,
    /// Comments that were added to tickets.
    pub comments: usize,
    /// ID of a threat feed's hunt.
    pub hunt: Option<u64>,
    /// Up to 20 examples of each kind of change.
    pub changes: Vec<String>,
    /// What was skipped, and up to 20 reasons for refused rows and rejected changes.
    pub remarks: Vec<String>,
    /// In the preview of a TAXII discovery URL or API root, its readable collections.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[schema(required = false)]
    pub collections: Vec<Offer>,
}

/// A readable TAXII collection.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
#[schema(as = FeedCollection)]
pub struct Offer {
    /// Its title.
    pub title: String,
    /// The URL to give a connector.
    pub url: String,
}

wardmesh_common::closed_set! {
    pub enum ConnectorStatus { New = "new", Running = "running", Ok = "ok", Failing = "failing" }
}
