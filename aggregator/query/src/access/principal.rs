//! The caller of a request: its tenant, roles and sites.

use std::net::IpAddr;
use std::time::Duration;

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_common::time::Timestamp;
use wardmesh_domain::documents::Person;
use wardmesh_domain::documents::PersonalCredential;
use wardmesh_domain::state::resources::credentials::Grant;
use wardmesh_domain::state::resources::credentials::{Credential, Role};
use wardmesh_domain::state::resources::segmentation::DeviceGroup;

use crate::access::oidc::Bearer;

/// Who asks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Principal {
    /// Whose data it may see.
    pub tenant: TenantId,
    /// What it is trusted with; nothing before it is known.
    pub roles: Vec<Role>,
    /// The sites that it may look at; `None` for all.
    pub sites: Option<Vec<SiteId>>,
    /// By what name its changes are remembered.
    pub name: String,
    /// Until when it is known by what it showed; `None` for ever.
    pub until: Option<Timestamp>,
    /// Where it asks from.
    pub from: Option<IpAddr>,
    /// The credential that it showed.
    pub proof: Proof,
}

/// A caller's credential.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Proof {
    /// The ID of a token or of a person's session, or a word such as `admin-token`. Empty for the cluster itself.
    pub credential: String,
    /// Whoever created the token or the account, or the identity provider.
    pub issuer: String,
    /// Set in a person's own console session, and for no token.
    pub person: Option<PersonalCredential>,
    /// The idle limit of a session.
    pub idle_limit: Option<Duration>,
}

impl Proof {
    pub const ADMIN_TOKEN: &str = "admin-token";
    pub const PASSWORD: &str = "password";
    pub const SINGLE_SIGN_ON: &str = "single-sign-on";

    pub fn new(credential: &str, issuer: &str) -> Self {
        Self { credential: credential.to_owned(), issuer: issuer.to_owned(), ..Self::default() }
    }

    pub fn has_second_factor(&self) -> bool {
        self.person.as_ref().is_some_and(|sign_in| sign_in.has_second_factor)
    }
}

/// The ID of an API token.
pub fn token_id(grant: &Grant) -> String {
    format!("crd_{:016x}", grant.id())
}

impl Principal {
    /// Who need not say who it is.
    pub fn anyone() -> Self {
        let (tenant, name) = (TenantId::default_tenant(), String::new());
        Self {
            tenant,
            roles: Vec::new(),
            sites: None,
            name,
            until: None,
            from: None,
            proof: Proof::default(),
        }
    }

    /// An administrator of the cluster.
    pub fn admin(name: &str) -> Self {
        Self { roles: vec![Role::Admin], name: name.to_owned(), ..Self::anyone() }
    }

    /// The cluster itself, acting within a tenant.
    pub fn system(tenant: TenantId) -> Self {
        Self { tenant, ..Self::admin("wardmesh") }
    }

    /// Who has a token.
    pub fn of(credential: &Credential) -> Self {
        let Credential { tenant, grant, by, .. } = credential;
        Self {
            tenant: tenant.clone(),
            roles: vec![grant.role],
            sites: Some(grant.sites.clone()).filter(|sites| !sites.is_empty()),
            name: grant.name.clone(),
            until: Some(grant.until),
            from: None,
            proof: Proof::new(&token_id(grant), by),
        }
    }

    /// A person with a local account.
    pub(crate) fn of_person(tenant: TenantId, id: &str, person: &Person, issuer: &str) -> Self {
        let (roles, sites) = (person.roles.clone(), person.sites.clone());
        Self { tenant, roles, sites, name: id.to_owned(), ..Self::anyone() }
            .showing(Proof::PASSWORD, issuer)
    }

    /// The same caller with a credential.
    pub fn showing(self, credential: &str, issuer: &str) -> Self {
        Self { proof: Proof::new(credential, issuer), ..self }
    }

    /// The holder of a device group's token. It has no role, so no other route admits it.
    pub fn of_group(group: &DeviceGroup) -> Self {
        let (sites, name) = (
            group.settings.site.clone().map(|site| vec![site]),
            format!("group:{}", group.settings.name),
        );
        Self { tenant: group.tenant.clone(), sites, name, ..Self::anyone() }
            .showing("group-token", "")
    }

    pub fn is_group(&self) -> bool {
        self.roles.is_empty() && self.name.starts_with("group:")
    }

    /// Whom an identity provider knows: of the default tenant.
    pub fn known_elsewhere(Bearer { name, roles, sites, until }: Bearer) -> Self {
        Self { roles, sites, name, until: Some(until), ..Self::anyone() }
    }

    /// Whether it may see what is about a site.
    pub fn sees(&self, site: &SiteId) -> bool {
        self.sites.as_ref().is_none_or(|sites| sites.contains(site))
    }

    /// Whether it may see what is about some sites together; what is about none is for who may see all.
    pub(crate) fn sees_all_of(&self, sites: &[SiteId]) -> bool {
        self.sites.is_none() || (!sites.is_empty() && sites.iter().all(|site| self.sees(site)))
    }

    /// Whether it has to do with the nodes, which all tenants share.
    pub fn runs_the_cluster(&self) -> bool {
        self.sites.is_none() && self.tenant == TenantId::default_tenant()
    }

    /// The address that it asks from, as the audit has it.
    pub fn address(&self) -> String {
        self.from.map(|ip| ip.to_canonical().to_string()).unwrap_or_default()
    }
}
