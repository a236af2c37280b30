//! What `serve` lets the console change on its machine.

use serde::{Deserialize, Serialize};
use wardmesh_common::id::SensorId;

use crate::ToSchema;
pub use crate::faults::Fault;

/// The machine of a `serve` process. Its functions may block.
pub trait Machine: Send + Sync + std::fmt::Debug {
    /// What it does now.
    fn status(&self) -> MachineStatus;

    /// The result of its latest self-check. It never blocks.
    fn health(&self) -> MachineHealth {
        MachineHealth::default()
    }

    /// Checks and applies a change.
    ///
    /// # Errors
    /// The reason, for the person who asked. It never quotes a secret.
    fn change(&self, change: MachineChange) -> Result<(), String>;
}

/// The faults that `serve` could not mend.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct MachineHealth {
    /// Each with its remedy.
    pub faults: Vec<Fault>,
    /// The built-in sensor, while it captures on no interface.
    pub idle_sensor: Option<SensorId>,
}

/// The capture, feed updates and backups of `serve`.
#[derive(Debug, Default, Serialize, ToSchema)]
#[non_exhaustive]
pub struct MachineStatus {
    /// The machine's network interfaces.
    pub interfaces: Vec<String>,
    /// Those on which the built-in sensor captures.
    pub capturing: Vec<String>,
    /// Why it cannot capture, such as a missing capability.
    pub capture_error: Option<String>,
    /// Whether the feeds are updated daily.
    pub daily_feeds: bool,
    /// Whether an update of the feeds is running.
    pub feeds_running: bool,
    /// Why the latest update failed.
    pub feeds_error: Option<String>,
    /// The folder of scheduled backups; null if none are made.
    pub backup_dir: Option<String>,
    /// The age public keys to which they are encrypted.
    pub backup_recipients: Vec<String>,
    /// Whether a backup is running.
    pub backup_running: bool,
    /// Why the latest backup failed.
    pub backup_error: Option<String>,
    /// The flags of `serve` that settle a choice, so that it cannot be changed here.
    pub flags: Vec<&'static str>,
}

/// One change of the machine.
#[derive(Deserialize, ToSchema)]
#[serde(tag = "change", rename_all = "snake_case", deny_unknown_fields)]
#[non_exhaustive]
pub enum MachineChange {
    /// Capture on these interfaces, or on none.
    Capture {
        /// Their names.
        interfaces: Vec<String>,
    },
    /// Update the feeds now.
    UpdateFeeds,
    /// Turn daily updates of the feeds on or off.
    DailyFeeds {
        /// Whether they are on.
        enabled: bool,
    },
    /// Back up now, and then daily.
    Backups {
        /// An absolute path.
        dir: String,
        /// An age public key.
        recipient: Option<String>,
    },
    /// Write a secret of a notification or a connector to this node's secrets directory.
    Secret {
        /// The file's name.
        name: String,
        /// Its content.
        value: String,
    },
}

impl MachineChange {
    /// The change as the audit log names it.
    pub fn about(&self) -> String {
        match self {
            Self::Capture { interfaces } => format!("capture on {:.200}", interfaces.join(", ")),
            Self::UpdateFeeds => "update the feeds".to_owned(),
            Self::DailyFeeds { enabled } => format!("daily feeds: {enabled}"),
            Self::Backups { dir, recipient } => {
                format!(
                    "back up to {dir:.200} for {:.100}",
                    recipient.as_deref().unwrap_or("no key")
                )
            }
            Self::Secret { name, .. } => format!("write the secret {name}"),
        }
    }
}
