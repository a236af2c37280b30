//! The `[delivery]` section.

use std::net::IpAddr;
use std::path::PathBuf;

use ipnet::IpNet;
use serde::de::Error;
use serde::{Deserialize, Deserializer};
use wardmesh_common::config::list;

/// A node's local settings for sinks and connectors. Their definitions are in the replicated state.
#[derive(Clone, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct DeliveryConfig {
    /// The directory of the secret files that sinks and connectors may name. Default: `sink-secrets` in `node.data`.
    pub secrets: Option<PathBuf>,
    /// Base URL of console links in notifications. Default: `http.public_url`, or from `http.advertise`.
    pub link_url: Option<String>,
    /// The networks that sinks and connectors may reach. Default: any.
    #[serde(deserialize_with = "networks")]
    pub(crate) allowed_networks: Vec<IpNet>,
    /// `NAME=HOST` pairs. A listed secret is sent to no other host.
    #[serde(deserialize_with = "secret_hosts")]
    pub(crate) secret_hosts: Vec<(String, String)>,
}

pub(super) fn networks<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<IpNet>, D::Error> {
    let read = |text: &String| {
        let network = text.parse().or_else(|_| text.parse::<IpAddr>().map(IpNet::from));
        network.map_err(|_| {
            D::Error::custom(format!("'{text}' is not a network such as 10.20.0.0/16"))
        })
    };
    list(from)?.iter().map(read).collect()
}

fn secret_hosts<'de, D: Deserializer<'de>>(from: D) -> Result<Vec<(String, String)>, D::Error> {
    let read = |text: &String| {
        let (name, host) =
            text.split_once('=').map_or(("", ""), |(name, host)| (name.trim(), host.trim()));
        let is_host =
            host.parse::<IpAddr>().is_ok() || url::Host::parse(host).is_ok() && !host.contains('*');
        if name.is_empty() || name.contains('/') || !is_host {
            return Err(D::Error::custom(format!(
                "'{text}' is not NAME=HOST, such as mail-password=smtp.example.org"
            )));
        }
        Ok((name.to_owned(), host.to_owned()))
    };
    list(from)?.iter().map(read).collect()
}

impl DeliveryConfig {
    /// The name of the default secrets directory.
    pub const SECRETS: &str = "sink-secrets";

    pub(super) fn has_valid_link(&self) -> bool {
        let is_base = |url: url::Url| {
            matches!(url.scheme(), "http" | "https") && !url.as_str().contains(['@', '?', '#'])
        };
        self.link_url.as_ref().is_none_or(|text| text.parse().is_ok_and(is_base))
    }
}
