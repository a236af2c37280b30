//! The setup checklist and the machine's settings.

use serde::{Deserialize, Serialize};

use crate::ToSchema;

/// What the set-up checklist cannot read elsewhere.
#[derive(Debug, Deserialize, Serialize, ToSchema)]
pub struct Setup {
    /// The steps that do not apply to this hospital.
    pub skipped: Vec<String>,
    /// Null unless `serve` runs this node and the caller manages the cluster.
    pub machine: Option<MachineStatus>,
}

/// The steps to skip.
#[derive(Debug, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct SetupSkips {
    /// Any of `site`, `traffic`, `networks`, `feeds`, `equipment`, `look-alikes`, `scanners`, `mail`, `network`, `certificate`,
    /// `people`, `backups`, `recovery` and `access`.
    pub skipped: Vec<String>,
}

/// The settings and jobs of `serve`.
#[derive(Debug, Default, Deserialize, Serialize, ToSchema)]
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
    /// Whether the server has made their private key, and nobody has saved it yet.
    pub backup_key_unsaved: bool,
    /// Whether a backup is running.
    pub backup_running: bool,
    /// Why the latest backup failed.
    pub backup_error: Option<String>,
    /// The age public keys to which the recovery file is encrypted. Without one, none is kept.
    pub recovery_recipients: Vec<String>,
    /// Why the recovery file is not current.
    pub recovery_error: Option<String>,
    /// The site of the built-in sensor.
    pub site: String,
    /// The machine's host name.
    pub host_name: String,
    /// Whether other machines can reach the console and enrol sensors.
    pub open_to_network: bool,
    /// Whether HTTPS uses the hospital's certificate.
    pub own_certificate: bool,
    /// The address of the console with these settings.
    pub url: String,
    /// Whether the server is about to restart for a change.
    pub restarting: bool,
    /// The flags and variables of `serve` that settle a choice, so that it cannot be changed here.
    pub flags: Vec<String>,
}

/// One change of the machine.
#[derive(Deserialize, ToSchema)]
#[serde(tag = "change", rename_all = "snake_case", deny_unknown_fields)]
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
    /// Back up now, and then daily. Another folder or key than the first needs a second factor, and raises a finding.
    Backups {
        /// An absolute path.
        dir: String,
        /// An age public key. Without one, the present key stays, or the server makes one.
        recipient: Option<String>,
    },
    /// Delete the backups' private key from the machine. Needs a second factor, and an earlier download of the key.
    BackupKeySaved,
    /// Write a secret of a notification or a connector to this node's secrets directory.
    Secret {
        /// The file's name.
        name: String,
        /// Its content.
        value: String,
    },
    /// Encrypt the recovery file to a key. Needs a second factor, and raises a finding.
    Recovery {
        /// An age public key.
        recipient: String,
    },
    /// Listen on all interfaces with HTTPS, or only on loopback. Restarts the server.
    Network {
        /// The DNS name or IP address by which others reach it; null for loopback.
        host: Option<String>,
    },
    /// Use the hospital's HTTPS certificate. The first one restarts the server.
    Certificate {
        /// The certificate chain and its private key; empty for the certificate that `serve` issues.
        pem: String,
    },
    /// Change the access settings. An omitted member keeps its value. Needs a second factor, and restarts the server.
    Access {
        /// `http.require_mfa`.
        require_mfa: Option<bool>,
        /// `http.idle_timeout`; empty for the default.
        idle_timeout: Option<String>,
        /// `delivery.allowed_networks`.
        allowed_networks: Option<Vec<String>>,
        /// `delivery.secret_hosts`.
        secret_hosts: Option<Vec<String>>,
    },
}

impl MachineChange {
    /// The setting, without any of the caller's text.
    pub const fn setting(&self) -> &'static str {
        match self {
            Self::Capture { .. } => "the capture",
            Self::UpdateFeeds | Self::DailyFeeds { .. } => "the feeds",
            Self::Backups { .. } | Self::BackupKeySaved => "the backups",
            Self::Secret { .. } => "a secret",
            Self::Recovery { .. } => "the recovery file's recipient",
            Self::Network { .. } => "the server's address",
            Self::Certificate { .. } => "the HTTPS certificate",
            Self::Access { .. } => "the access settings",
        }
    }

    /// The change as the audit log names it once it is accepted.
    pub fn about(&self) -> String {
        match self {
            Self::Capture { interfaces } => format!("capture on {:.200}", interfaces.join(", ")),
            Self::UpdateFeeds => "update the feeds".to_owned(),
            Self::DailyFeeds { enabled } => format!("daily feeds: {enabled}"),
            Self::Backups { dir, recipient } => {
                format!(
                    "back up to {dir:.200} for {:.100}",
                    recipient.as_deref().unwrap_or("the server's key")
                )
            }
            Self::BackupKeySaved => "delete the saved key of the backups".to_owned(),
            Self::Secret { name, .. } => format!("write the secret {name}"),
            Self::Recovery { recipient } => {
                format!("encrypt the recovery file for {recipient:.100}")
            }
            Self::Network { host: Some(host) } => format!("listen on all interfaces as {host}"),
            Self::Network { host: None } => "listen on loopback".to_owned(),
            Self::Certificate { pem } if pem.trim().is_empty() => {
                "remove the HTTPS certificate".to_owned()
            }
            Self::Certificate { .. } => "set the HTTPS certificate".to_owned(),
            Self::Access { require_mfa, idle_timeout, allowed_networks, secret_hosts } => {
                let parts = [
                    require_mfa.map(|value| format!("require_mfa={value}")),
                    idle_timeout.as_ref().map(|value| format!("idle_timeout={value}")),
                    allowed_networks
                        .as_ref()
                        .map(|all| format!("allowed_networks={}", all.join(","))),
                    secret_hosts.as_ref().map(|all| format!("secret_hosts={}", all.join(","))),
                ];
                format!("access: {}", Vec::from_iter(parts.into_iter().flatten()).join(" "))
            }
        }
    }
}
