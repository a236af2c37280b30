//! The choices that `serve` remembers between starts.

use std::collections::BTreeMap;
use std::net::IpAddr;
use std::num::NonZeroU16;

use serde::{Deserialize, Serialize};

use super::Args;
use super::addresses::{self, API_PORT};
use super::choices::Choices;
use super::directory::{AUTHORITY, Directory, NODE_DATA, SETTINGS, TOKEN};
use crate::commands::prelude::*;
use crate::local::analyze::DEFAULT_SITE;
use crate::local::ports;

const INGEST_PORT: u16 = 4433;
const RAFT_PORT: u16 = 4434;

#[derive(Clone, Deserialize, Serialize)]
pub(super) struct Settings {
    pub(super) site: String,
    pub(super) ingest_port: u16,
    pub(super) raft_port: u16,
    /// The node never creates a cluster, even if it is restarted without `--join`.
    pub(super) join: bool,
    /// The ID of the built-in sensor.
    pub(super) sensor: Option<String>,
    /// The interface on which each configured address was last found.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub(super) interfaces: BTreeMap<IpAddr, String>,
}

impl Settings {
    /// Merges the flags into the stored settings and stores the result.
    pub(super) fn resolve(
        args: &Args,
        choices: &Choices,
        directory: &Directory,
    ) -> Result<Self, Failure> {
        let usage = |why: &str| Err(Failure::Usage(format!("{}: {why}", args.data.display())));
        let mut settings: Self = match directory.read_settings(SETTINGS)? {
            Some(stored) => stored,
            None => Self::initial(choices)?,
        };
        if args.join && !settings.join && directory.path(NODE_DATA).exists() {
            return usage("the directory has its own cluster; --join needs a new directory");
        }
        settings.join |= args.join;
        if settings.join && ![AUTHORITY, TOKEN].iter().all(|name| directory.path(name).exists()) {
            return usage("to join, copy authority/ and admin-token here from the first node");
        }
        if let Some(site) = args.site.as_ref().map(ToString::to_string) {
            if site != settings.site && directory.is_enrolled() {
                return usage(&format!(
                    "the sensor is enrolled at site '{}'; --site cannot move it to '{site}'",
                    settings.site
                ));
            }
            settings.site = site;
        }
        settings.ingest_port = args.ingest_port.map_or(settings.ingest_port, NonZeroU16::get);
        settings.raft_port = args.raft_port.map_or(settings.raft_port, NonZeroU16::get);
        settings.interfaces.extend(addresses::own());
        settings.interfaces.retain(|ip, _| choices.ips().any(|own| own == *ip));
        settings.store(directory)?;
        Ok(settings)
    }

    pub(super) fn store(&self, directory: &Directory) -> anyhow::Result<()> {
        directory.write_settings(SETTINGS, "Remembered flags of 'wardmesh serve'.", self)
    }

    /// An instance on another API port leaves the standard ports alone, so several can share a machine.
    fn initial(choices: &Choices) -> anyhow::Result<Self> {
        let (ingest_port, raft_port) = if choices.api_address().port() == API_PORT {
            (INGEST_PORT, RAFT_PORT)
        } else {
            let free = ports::draw(2)?;
            (free[0].port(), free[1].port())
        };
        Ok(Self {
            site: DEFAULT_SITE.to_owned(),
            ingest_port,
            raft_port,
            join: false,
            sensor: None,
            interfaces: BTreeMap::new(),
        })
    }
}
