//! The destinations of sinks and connectors, held against a node's limits on them. Nothing is sent.

use std::collections::BTreeSet;
use std::io::ErrorKind;

use url::Url;
use wardmesh_common::id::TenantId;
use wardmesh_domain::state::detection::sinks::Sink;
use wardmesh_domain::state::resources::connectors::Connector;
use wardmesh_domain::state::{State, Stored};

use super::Environment;
use super::transport::oauth::token_url;
use crate::outbound::host_of;

/// A sink or a connector.
#[derive(Debug)]
pub struct Outlet {
    /// Its owner.
    pub tenant: TenantId,
    /// Its name.
    pub name: String,
    /// The name of the secret that it sends.
    pub secret: Option<String>,
    url: Option<String>,
    url_file: Option<String>,
}

impl Outlet {
    /// Those of all tenants.
    pub fn all(state: &State) -> Vec<Self> {
        macro_rules! outlets {
            ($kind:ty) => {
                <$kind>::all(state).map(|row| Self {
                    tenant: row.tenant.clone(),
                    name: row.settings.name.clone(),
                    secret: row.settings.secret_file.clone(),
                    url: row.settings.url.clone(),
                    url_file: row.settings.url_file.clone(),
                })
            };
        }
        outlets!(Sink).chain(outlets!(Connector)).collect()
    }

    /// Its destination, and that of its OAuth client secret.
    fn urls(&self, environment: &Environment) -> Vec<Url> {
        let in_file = || environment.secret(&self.tenant, self.url_file.as_ref()?).ok();
        let url = self.url.clone().or_else(in_file).and_then(|text| Url::parse(&text).ok());
        url.as_ref().and_then(token_url).into_iter().chain(url).collect()
    }

    /// The `NAME=HOST` pairs that its secret needs. Blocks.
    pub fn bindings(&self, environment: &Environment) -> Vec<String> {
        let Some(secret) = &self.secret else { return Vec::new() };
        self.urls(environment).iter().map(|url| format!("{secret}={}", host_of(url))).collect()
    }

    /// The limit that would stop it, if any. Blocks.
    pub fn obstacle(&self, environment: &Environment) -> Option<String> {
        let destinations = environment.trust(None).ok()?.destinations;
        self.urls(environment).iter().find_map(|url| {
            let outside = || {
                destinations
                    .resolve(&host_of(url), 0)
                    .err()
                    .filter(|cause| cause.kind() == ErrorKind::PermissionDenied)
            };
            environment
                .check_host(&self.tenant, self.secret.as_deref(), url)
                .err()
                .or_else(|| Some(outside()?.to_string()))
        })
    }
}

impl Environment {
    /// The secrets of these outlets that can be sent to any host.
    pub fn unbound_secrets<'a>(&self, outlets: &'a [Outlet]) -> BTreeSet<&'a str> {
        let used = outlets.iter().filter_map(|one| one.secret.as_deref());
        used.filter(|name| self.secret_hosts.iter().all(|(bound, _)| bound != name)).collect()
    }

    /// The bound names for which none of these tenants has a file. Blocks.
    pub fn bindings_without_file(&self, tenants: &[TenantId]) -> BTreeSet<&str> {
        let bound = self.secret_hosts.iter().map(|(name, _)| name.as_str());
        bound
            .filter(|name| {
                tenants.iter().all(|tenant| self.secret_changed_at(tenant, name).is_none())
            })
            .collect()
    }
}
