//! The destinations of sinks and connectors, held against a node's limits on them. Nothing is sent.

use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::time::Duration;

use url::Url;
use wardmesh_common::id::TenantId;
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::SecretHosts;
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

/// A secret's file counts as entered again for this long after it was written.
const ENTERED_WITHIN: Duration = Duration::from_hours(1);

impl Outlet {
    /// One with the settings' `name`, `secret_file`, `url` and `url_file`.
    pub fn new(
        tenant: &TenantId,
        name: &str,
        [secret, url, url_file]: [&Option<String>; 3],
    ) -> Self {
        let [secret, url, url_file] = [secret, url, url_file].map(Clone::clone);
        Self { tenant: tenant.clone(), name: name.to_owned(), secret, url, url_file }
    }

    /// Those of all tenants.
    pub fn all(state: &State) -> Vec<Self> {
        macro_rules! outlets {
            ($kind:ty) => {
                <$kind>::all(state).map(|row| {
                    let own = &row.settings;
                    Self::new(&row.tenant, &own.name, [&own.secret_file, &own.url, &own.url_file])
                })
            };
        }
        outlets!(Sink).chain(outlets!(Connector)).collect()
    }

    /// The hosts that get its secret. Blocks.
    pub fn hosts(&self, environment: &Environment) -> Vec<String> {
        self.urls(environment).iter().map(|url| host_of(url).to_lowercase()).collect()
    }

    /// Fails if its secret is bound to other hosts, and was not entered again since. Blocks.
    ///
    /// A secret that `delivery.secret_hosts` lists follows that list instead.
    pub fn check_binding(
        &self,
        environment: &Environment,
        bound: &SecretHosts,
        now: Timestamp,
    ) -> Result<(), String> {
        let Some(name) = &self.secret else { return Ok(()) };
        let is_listed = environment.secret_hosts.iter().any(|(own, _)| own == name);
        let is_new =
            |written: Timestamp| written > bound.bound_at && now.since(written) < ENTERED_WITHIN;
        let is_entered = environment.secret_changed_at(&self.tenant, name).is_some_and(is_new);
        let other = self.hosts(environment).into_iter().find(|host| !bound.hosts.contains(host));
        match other.filter(|_| !is_listed && !is_entered) {
            Some(host) => Err(format!(
                "the secret {name} is bound to {}: to use it with {host}, enter it again, or write its file again",
                bound.hosts.join(", ")
            )),
            None => Ok(()),
        }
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
