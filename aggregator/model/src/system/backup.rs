//! The report of a backup.

use serde::Deserialize;

use crate::ToSchema;

/// The outcome of a scheduled backup.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct BackupReport {
    /// The time within which the next backup must be reported.
    #[schema(example = "26h")]
    pub max_age: String,
    /// Whether the files are encrypted.
    pub encrypted: bool,
    /// The cause, if the backup failed. At most 1,000 bytes.
    pub error: Option<String>,
}
