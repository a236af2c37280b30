//! Permissions: the roles and the site scope that an operation requires.
//!
//! `golden/access.txt` has them as a table of operations and roles, which a test fills by asking.

use std::fmt::Write;

use wardmesh_domain::state::resources::credentials::Role::{self, *};

use super::problem::{Problem, kinds};
use crate::access::principal::Principal;

/// What a route needs of whoever asks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Need {
    /// Nothing: for machines that keep the node running.
    Nothing,
    /// To be known.
    Name,
    /// One of these roles; an administrator has all.
    Role(&'static [Role]),
}

/// How far what a route does reaches.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    /// To the sites of whoever asks.
    Sites,
    /// To all sites of the tenant.
    Tenant,
    /// To the nodes, which all tenants share.
    Cluster,
}

/// Needs no credentials.
pub(crate) const ANYONE: Need = Need::Nothing;
/// Any authenticated caller.
pub(crate) const KNOWN: Need = Need::Name;
/// Reads what was seen and found.
pub(crate) const SEE: Need = Need::Role(Role::ALL);
/// Deals with what was found.
pub(crate) const JUDGE: Need = Need::Role(&[Analyst, ClinicalEngineer, NetworkEngineer, Operator]);
/// Says what devices are.
pub(crate) const LABEL: Need = Need::Role(&[Analyst, ClinicalEngineer, Operator]);
/// Says what devices may do.
pub(crate) const ALLOW: Need = Need::Role(&[NetworkEngineer]);
/// Approves rules that block traffic.
pub(crate) const APPROVE: Need = Need::Role(&[ClinicalEngineer, NetworkEngineer]);
/// Runs sensors and nodes, and brings in what others published.
pub(crate) const RUN: Need = Need::Role(&[Operator]);
/// Maintains the address plan.
pub(crate) const PLAN: Need = Need::Role(&[NetworkEngineer, Operator]);
/// Reads who did what.
pub(crate) const AUDIT: Need = Need::Role(&[Auditor]);
/// Reads the settings of access and notifications.
pub(crate) const OVERSEE: Need = Need::Role(&[Operator, Auditor]);
/// Reads the state of connectors.
pub(crate) const INTEGRATE: Need =
    Need::Role(&[Operator, Auditor, ClinicalEngineer, NetworkEngineer]);
/// Says who may do what.
pub(crate) const RULE: Need = Need::Role(&[]);

/// What a route asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Permit {
    pub(crate) need: Need,
    pub(crate) reach: Reach,
}

impl Permit {
    /// Whether nobody is asked who it is.
    pub(crate) fn is_open(self) -> bool {
        self.need == Need::Nothing
    }

    /// Whether a principal may.
    ///
    /// # Errors
    /// `forbidden`, with what would be needed. It depends on the route alone, so that nobody learns what exists.
    pub(crate) fn check(self, principal: &Principal) -> Result<(), Problem> {
        let denied = |detail: String| Err(Problem::new(&kinds::FORBIDDEN, detail));
        if let Need::Role(roles) = self.need
            && !principal.roles.iter().any(|own| *own == Admin || roles.contains(own))
        {
            let mut needed = String::new();
            roles.iter().filter(|role| **role != Admin).for_each(|role| {
                // Writing to a string does not fail.
                let _ = write!(needed, "{role}, ");
            });
            let own: Vec<_> = principal.roles.iter().map(|role| role.as_str()).collect();
            let own = if own.is_empty() { "none".to_owned() } else { own.join(", ") };
            return denied(format!(
                "This operation requires one of the roles {needed}admin; your roles: {own}."
            ));
        }
        match self.reach {
            Reach::Tenant if principal.sites.is_some() => denied(
                "This operation requires access to all sites, but the token is site-scoped."
                    .to_owned(),
            ),
            Reach::Cluster if !principal.runs_the_cluster() => {
                let detail =
                    "Cluster operations require access to all sites of the default tenant.";
                denied(detail.to_owned())
            }
            _ => Ok(()),
        }
    }
}
