//! Who may what: each route with what it needs. What does not stand here is denied.
//!
//! `golden/access.txt` has the same as a table of routes and roles, which a test fills by asking.

use std::fmt::Write;

use wardmesh_domain::state::credentials::Role::{self, *};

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

/// Reads what was seen and found.
const SEE: Need = Need::Role(Role::ALL);
/// Deals with what was found.
const JUDGE: Need = Need::Role(&[Analyst, ClinicalEngineer, NetworkEngineer, Operator]);
/// Says what devices are.
const LABEL: Need = Need::Role(&[Analyst, ClinicalEngineer, Operator]);
/// Says what devices may do.
const ALLOW: Need = Need::Role(&[NetworkEngineer]);
/// Approves rules that block traffic.
const APPROVE: Need = Need::Role(&[ClinicalEngineer, NetworkEngineer]);
/// Runs sensors and nodes, and brings in what others published.
const RUN: Need = Need::Role(&[Operator]);
/// Maintains the address plan.
const PLAN: Need = Need::Role(&[NetworkEngineer, Operator]);
/// Reads who did what.
const AUDIT: Need = Need::Role(&[Auditor]);
/// Says who may do what.
const RULE: Need = Need::Role(&[]);

use Reach::{Cluster, Sites, Tenant};

/// Each route with what it needs and how far it reaches. `HEAD` is as `GET`.
const ROUTES: &[(&str, &str, Need, Reach)] = &[
    ("GET", "/livez", Need::Nothing, Sites),
    ("GET", "/readyz", Need::Nothing, Sites),
    ("GET", "/startupz", Need::Nothing, Sites),
    // Counts all tenants' devices; Prometheus has a port of its own.
    ("GET", "/metrics", SEE, Cluster),
    ("GET", "/version", Need::Name, Sites),
    ("GET", "/openapi.json", Need::Name, Sites),
    ("GET", "/docs", Need::Name, Sites),
    ("GET", "/docs/", Need::Name, Sites),
    ("GET", "/docs/{*rest}", Need::Name, Sites),
    ("GET", "/docs/errors/{code}", Need::Name, Sites),
    ("GET", "/api/v1/whoami", Need::Name, Sites),
    ("GET", "/api/v1/guides/{rule}", Need::Name, Sites),
    ("GET", "/api/v1/guides", SEE, Sites),
    ("GET", "/api/v1/guides/{rule}/cards", SEE, Sites),
    ("GET", "/api/v1/drills", SEE, Sites),
    ("POST", "/api/v1/drills", SEE, Sites),
    ("GET", "/api/v1/drills/exercises", SEE, Sites),
    ("GET", "/api/v1/drills/{id}", SEE, Sites),
    ("POST", "/api/v1/drills/{id}/answers", SEE, Sites),
    ("GET", "/api/v1/sites", SEE, Sites),
    ("POST", "/api/v1/sites", RUN, Tenant),
    ("GET", "/api/v1/sites/{id}/contacts", SEE, Sites),
    ("PUT", "/api/v1/sites/{id}/contacts", JUDGE, Sites),
    ("PUT", "/api/v1/sites/{id}/end-date", RUN, Tenant),
    ("POST", "/api/v1/sites/{id}/retire", RUN, Tenant),
    ("POST", "/api/v1/sites/{id}/reopen", RUN, Tenant),
    ("PUT", "/api/v1/detection/learning-period", JUDGE, Sites),
    ("GET", "/api/v1/exceptions", SEE, Sites),
    ("POST", "/api/v1/exceptions", JUDGE, Sites),
    ("POST", "/api/v1/exceptions/{id}/end", JUDGE, Sites),
    ("GET", "/api/v1/detection/coverage", SEE, Sites),
    ("GET", "/api/v1/detection/expected", SEE, Sites),
    ("POST", "/api/v1/detection/expected/{id}/withdraw", JUDGE, Sites),
    ("PUT", "/api/v1/detection/packet-link", JUDGE, Sites),
    ("GET", "/api/v1/detection/hosts", SEE, Sites),
    ("POST", "/api/v1/detection/hosts", JUDGE, Sites),
    ("POST", "/api/v1/detection/hosts/revoke", JUDGE, Sites),
    ("GET", "/api/v1/networks", SEE, Sites),
    ("POST", "/api/v1/networks", PLAN, Sites),
    ("DELETE", "/api/v1/networks/{site}/{address}/{length}", PLAN, Sites),
    ("POST", "/api/v1/networks/import", PLAN, Sites),
    ("POST", "/api/v1/networks/addresses/import", PLAN, Tenant),
    ("GET", "/api/v1/totals", SEE, Sites),
    ("GET", "/api/v1/sensors", SEE, Sites),
    ("POST", "/api/v1/sensors", RUN, Sites),
    ("GET", "/api/v1/sensors/{id}", SEE, Sites),
    ("GET", "/api/v1/sensors/{id}/watermark", SEE, Sites),
    ("POST", "/api/v1/sensors/{id}/revoke", RUN, Sites),
    ("POST", "/api/v1/sensors/{id}/quarantine", RUN, Sites),
    ("POST", "/api/v1/sensors/{id}/approve", RUN, Sites),
    ("GET", "/api/v1/enrolment-tokens", RUN, Sites),
    ("POST", "/api/v1/enrolment-tokens", RUN, Sites),
    ("POST", "/api/v1/enrolment-tokens/{id}/withdraw", RUN, Sites),
    ("GET", "/api/v1/devices", SEE, Sites),
    ("POST", "/api/v1/devices/import", LABEL, Tenant),
    ("GET", "/api/v1/devices/lists", SEE, Sites),
    ("DELETE", "/api/v1/devices/lists/{name}", LABEL, Tenant),
    ("POST", "/api/v1/devices/merge", LABEL, Sites),
    ("GET", "/api/v1/devices/reconciliation", SEE, Sites),
    ("GET", "/api/v1/devices/classes", SEE, Sites),
    ("GET", "/api/v1/devices/counts", SEE, Sites),
    ("GET", "/api/v1/devices/facets", SEE, Sites),
    ("GET", "/api/v1/devices/resolve", SEE, Sites),
    ("GET", "/api/v1/networks/switches", SEE, Sites),
    ("POST", "/api/v1/networks/switches", LABEL, Sites),
    ("POST", "/api/v1/networks/ports/import", PLAN, Sites),
    ("GET", "/api/v1/devices/{id}/attachments", SEE, Sites),
    ("GET", "/api/v1/devices/{id}/utilisation", SEE, Sites),
    ("GET", "/api/v1/utilisation", SEE, Sites),
    ("GET", "/api/v1/impact", SEE, Sites),
    ("GET", "/api/v1/captures", RUN, Cluster),
    ("POST", "/api/v1/captures", RUN, Cluster),
    ("GET", "/api/v1/work-items", SEE, Sites),
    ("POST", "/api/v1/work-items", JUDGE, Sites),
    ("GET", "/api/v1/work-items/{id}", SEE, Sites),
    ("PATCH", "/api/v1/work-items/{id}", JUDGE, Sites),
    ("GET", "/api/v1/work-items/{id}/units", SEE, Sites),
    ("GET", "/api/v1/acceptances", SEE, Sites),
    ("GET", "/api/v1/views", SEE, Sites),
    ("GET", "/api/v1/views/sinks", SEE, Sites),
    ("GET", "/api/v1/views/{name}", SEE, Sites),
    ("PUT", "/api/v1/views/{name}", JUDGE, Sites),
    ("DELETE", "/api/v1/views/{name}", JUDGE, Sites),
    ("GET", "/api/v1/changes", SEE, Sites),
    ("GET", "/api/v1/changes/{id}", SEE, Sites),
    ("POST", "/api/v1/changes/{id}/undo", JUDGE, Sites),
    ("POST", "/api/v1/devices/labels", LABEL, Sites),
    ("GET", "/api/v1/models/review", SEE, Sites),
    ("GET", "/api/v1/models/traffic", SEE, Sites),
    ("GET", "/api/v1/flows/pairs", SEE, Sites),
    ("POST", "/api/v1/devices/{id}/annotations", LABEL, Sites),
    ("GET", "/api/v1/fields", SEE, Sites),
    ("PUT", "/api/v1/fields/{name}", LABEL, Tenant),
    ("DELETE", "/api/v1/fields/{name}", LABEL, Tenant),
    ("GET", "/api/v1/label-rules", SEE, Tenant),
    ("PUT", "/api/v1/label-rules/{name}", LABEL, Tenant),
    ("DELETE", "/api/v1/label-rules/{name}", LABEL, Tenant),
    ("GET", "/api/v1/devices/{id}", SEE, Sites),
    ("PATCH", "/api/v1/devices/{id}", LABEL, Sites),
    ("GET", "/api/v1/devices/{id}/classification", SEE, Sites),
    ("GET", "/api/v1/devices/{id}/evidence", SEE, Sites),
    ("GET", "/api/v1/devices/{id}/exposures", SEE, Sites),
    ("GET", "/api/v1/devices/{id}/history", SEE, Sites),
    ("GET", "/api/v1/devices/{id}/software", SEE, Sites),
    ("POST", "/api/v1/devices/{id}/split", LABEL, Sites),
    ("GET", "/api/v1/risks", SEE, Sites),
    ("GET", "/api/v1/risks/actions", SEE, Sites),
    ("GET", "/api/v1/figures", SEE, Sites),
    ("GET", "/api/v1/figures/history", SEE, Sites),
    ("POST", "/api/v1/figures/history", RULE, Tenant),
    ("GET", "/api/v1/setup", RULE, Tenant),
    ("PUT", "/api/v1/setup", RULE, Tenant),
    ("POST", "/api/v1/setup/machine", RULE, Cluster),
    ("GET", "/api/v1/risks/trend", SEE, Sites),
    ("GET", "/api/v1/risks/site-changes", SEE, Sites),
    ("GET", "/api/v1/risks/weights", SEE, Sites),
    ("PATCH", "/api/v1/risks/weights", LABEL, Tenant),
    ("POST", "/api/v1/registry/import", RUN, Tenant),
    ("GET", "/api/v1/packs", SEE, Sites),
    ("PUT", "/api/v1/packs/{name}", RUN, Tenant),
    ("DELETE", "/api/v1/packs/{name}", RUN, Tenant),
    ("GET", "/api/v1/events", SEE, Sites),
    ("GET", "/api/v1/events/{id}", SEE, Sites),
    ("GET", "/api/v1/flows", SEE, Sites),
    ("GET", "/api/v1/flows/matrix", SEE, Sites),
    ("GET", "/api/v1/devices/{id}/dependents", SEE, Sites),
    ("GET", "/api/v1/remote-access", SEE, Sites),
    ("GET", "/api/v1/remote-access/vendors", SEE, Sites),
    ("PUT", "/api/v1/remote-access/vendors/{name}", JUDGE, Sites),
    ("DELETE", "/api/v1/remote-access/vendors/{name}", JUDGE, Sites),
    ("GET", "/api/v1/findings", SEE, Sites),
    ("GET", "/api/v1/findings/counts", SEE, Sites),
    ("GET", "/api/v1/findings/{id}", SEE, Sites),
    ("PATCH", "/api/v1/findings/{id}", JUDGE, Sites),
    ("GET", "/api/v1/findings/{id}/devices", SEE, Sites),
    ("POST", "/api/v1/findings/{id}/expect", JUDGE, Sites),
    ("POST", "/api/v1/findings/triage", JUDGE, Sites),
    ("GET", "/api/v1/capacity", SEE, Cluster),
    ("GET", "/api/v1/suppressions", SEE, Sites),
    ("POST", "/api/v1/suppressions", JUDGE, Sites),
    ("POST", "/api/v1/suppressions/{id}/lift", JUDGE, Sites),
    ("GET", "/api/v1/hunts", SEE, Sites),
    ("POST", "/api/v1/hunts", JUDGE, Sites),
    ("POST", "/api/v1/hunts/{id}/stop", JUDGE, Sites),
    ("GET", "/api/v1/hunts/{id}", SEE, Sites),
    ("GET", "/api/v1/policies", SEE, Sites),
    ("GET", "/api/v1/policies/{name}", SEE, Sites),
    ("GET", "/api/v1/policies/{name}/revisions", SEE, Sites),
    ("GET", "/api/v1/policies/{name}/diff", SEE, Sites),
    ("GET", "/api/v1/policies/{name}/export", SEE, Sites),
    ("GET", "/api/v1/policies/{name}/probes", SEE, Sites),
    ("POST", "/api/v1/policies/{name}/learn", ALLOW, Tenant),
    ("POST", "/api/v1/policies/{name}/rollback", ALLOW, Tenant),
    ("POST", "/api/v1/policies/{name}/simulate", JUDGE, Sites),
    ("POST", "/api/v1/policies/{name}/approve", APPROVE, Sites),
    ("POST", "/api/v1/policies/{name}/confirm", ALLOW, Sites),
    ("POST", "/api/v1/policies/{name}/withdraw", APPROVE, Sites),
    ("POST", "/api/v1/patches", JUDGE, Tenant),
    ("POST", "/api/v1/findings/{id}/block", JUDGE, Tenant),
    ("POST", "/api/v1/findings/{id}/allow", ALLOW, Tenant),
    ("GET", "/api/v1/sites/{id}/do-not-block", SEE, Sites),
    ("POST", "/api/v1/sites/{id}/do-not-block", APPROVE, Sites),
    ("PUT", "/api/v1/policies/{name}", ALLOW, Tenant),
    ("DELETE", "/api/v1/policies/{name}", ALLOW, Tenant),
    ("GET", "/api/v1/sites/{id}/rules", SEE, Sites),
    ("GET", "/api/v1/groups", SEE, Sites),
    ("POST", "/api/v1/groups", ALLOW, Sites),
    ("DELETE", "/api/v1/groups/{name}", ALLOW, Sites),
    ("POST", "/api/v1/groups/{name}/renew", ALLOW, Sites),
    // The group's own token is accepted too: see `basic`.
    ("GET", "/api/v1/groups/{name}/feed", SEE, Sites),
    ("GET", "/api/v1/feeds", SEE, Sites),
    ("PUT", "/api/v1/feeds/{name}", RUN, Tenant),
    ("PUT", "/api/v1/feeds/{name}/parts/{part}", RUN, Tenant),
    ("POST", "/api/v1/advisories/watch-list", RUN, Tenant),
    ("GET", "/api/v1/advisories", SEE, Sites),
    ("GET", "/api/v1/advisories/{id}", SEE, Sites),
    ("POST", "/api/v1/advisories/import", RUN, Tenant),
    ("GET", "/api/v1/exposures", SEE, Sites),
    ("GET", "/api/v1/dispositions", SEE, Sites),
    ("POST", "/api/v1/dispositions", JUDGE, Sites),
    ("GET", "/api/v1/sboms", SEE, Sites),
    ("POST", "/api/v1/sboms/import", LABEL, Tenant),
    ("GET", "/api/v1/sboms/{id}", SEE, Sites),
    ("DELETE", "/api/v1/sboms/{id}", LABEL, Tenant),
    ("GET", "/api/v1/scans", SEE, Tenant),
    ("POST", "/api/v1/scans/import", LABEL, Tenant),
    ("DELETE", "/api/v1/scans/{name}", LABEL, Tenant),
    ("POST", "/api/v1/letters", LABEL, Tenant),
    ("PUT", "/api/v1/models/support", LABEL, Tenant),
    ("GET", "/api/v1/recalls", SEE, Sites),
    ("POST", "/api/v1/recalls/import", LABEL, Tenant),
    ("GET", "/api/v1/recalls/{id}", SEE, Sites),
    ("GET", "/api/v1/recalls/{id}/devices", SEE, Sites),
    ("GET", "/api/v1/exposures/matrix", SEE, Sites),
    ("PATCH", "/api/v1/exposures/{id}", JUDGE, Sites),
    ("GET", "/api/v1/cluster", SEE, Sites),
    ("POST", "/api/v1/cluster/init", RULE, Cluster),
    ("GET", "/api/v1/cluster/members", SEE, Sites),
    ("POST", "/api/v1/cluster/members", RUN, Cluster),
    ("DELETE", "/api/v1/cluster/members/{id}", RUN, Cluster),
    ("POST", "/api/v1/cluster/members/{id}/promote", RUN, Cluster),
    ("POST", "/api/v1/cluster/members/{id}/replace", RUN, Cluster),
    // All tenants' state, and the hashes of credentials.
    ("GET", "/api/v1/cluster/snapshot", RUN, Cluster),
    ("GET", "/api/v1/cluster/archive", RUN, Cluster),
    ("GET", "/api/v1/cluster/rollups", RUN, Cluster),
    ("POST", "/api/v1/cluster/snapshot", RUN, Cluster),
    ("POST", "/api/v1/cluster/backups", RUN, Cluster),
    ("POST", "/api/v1/cluster/transfer-leader", RUN, Cluster),
    ("POST", "/api/v1/cluster/upgrade", RUN, Cluster),
    ("GET", "/api/v1/findings/{id}/stix", SEE, Sites),
    ("GET", "/api/v1/stream", SEE, Sites),
    ("GET", "/api/v1/sinks", Need::Role(&[Operator, Auditor]), Tenant),
    (
        "GET",
        "/api/v1/connectors",
        Need::Role(&[Operator, Auditor, ClinicalEngineer, NetworkEngineer]),
        Tenant,
    ),
    ("POST", "/api/v1/connectors", RULE, Tenant),
    ("DELETE", "/api/v1/connectors/{name}", RULE, Tenant),
    ("POST", "/api/v1/connectors/{name}/test", RUN, Tenant),
    ("POST", "/api/v1/connectors/{name}/sync", RUN, Tenant),
    ("POST", "/api/v1/sinks", RULE, Tenant),
    ("PATCH", "/api/v1/sinks/{name}", RULE, Tenant),
    ("DELETE", "/api/v1/sinks/{name}", RULE, Tenant),
    ("POST", "/api/v1/sinks/{name}/test", RULE, Tenant),
    ("GET", "/api/v1/audit", AUDIT, Tenant),
    ("GET", "/api/v1/access", Need::Role(&[Operator, Auditor]), Tenant),
    ("GET", "/api/v1/activity", SEE, Sites),
    ("GET", "/api/v1/owners", SEE, Sites),
    ("GET", "/api/v1/people", AUDIT, Sites),
    ("POST", "/api/v1/people", RULE, Sites),
    ("POST", "/api/v1/people/first-administrator", RULE, Tenant),
    ("PATCH", "/api/v1/people/{id}", RULE, Sites),
    ("POST", "/api/v1/people/{id}/reset", RULE, Sites),
    ("GET", "/api/v1/account", Need::Name, Sites),
    ("POST", "/api/v1/account/password", Need::Name, Sites),
    ("POST", "/api/v1/account/renewal", Need::Name, Sites),
    // The body holds the credentials.
    ("POST", "/api/v1/account/sign-in", Need::Nothing, Sites),
    ("POST", "/api/v1/account/tokens", Need::Name, Sites),
    ("DELETE", "/api/v1/account/tokens/{id}", Need::Name, Sites),
    ("GET", "/api/v1/sessions", RULE, Sites),
    ("DELETE", "/api/v1/sessions/{id}", RULE, Sites),
    ("GET", "/api/v1/credentials", RULE, Sites),
    ("POST", "/api/v1/credentials", RULE, Sites),
    ("DELETE", "/api/v1/credentials/{id}", RULE, Sites),
];

/// What a route asks for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Permit {
    need: Need,
    reach: Reach,
}

/// What has to hold for a method of a route; `None` where nobody may.
pub(crate) fn permit(method: &str, route: &str) -> Option<Permit> {
    let method = if method == "HEAD" { "GET" } else { method };
    let known = ROUTES.iter().find(|(one, path, ..)| (*one, *path) == (method, route));
    known.map(|(_, _, need, reach)| Permit { need: *need, reach: *reach })
}

/// The methods that a route takes; `None` where it is none that is known.
pub(crate) fn methods(route: &str) -> Option<String> {
    let methods = ROUTES.iter().filter(|(_, path, ..)| *path == route).map(|(method, ..)| *method);
    let methods = methods
        .flat_map(|method| if method == "GET" { vec![method, "HEAD"] } else { vec![method] });
    let methods = methods.collect::<Vec<_>>().join(", ");
    (!methods.is_empty()).then_some(methods)
}

/// The API operations that a principal may use, such as `GET /api/v1/sites`.
pub(crate) fn operations(principal: &Principal) -> Vec<String> {
    let allowed = ROUTES.iter().filter(|(_, path, need, reach)| {
        path.starts_with("/api/") && Permit { need: *need, reach: *reach }.check(principal).is_ok()
    });
    allowed.map(|(method, path, ..)| format!("{method} {path}")).collect()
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
            Tenant if principal.sites.is_some() => denied(
                "This operation requires access to all sites, but the token is site-scoped."
                    .to_owned(),
            ),
            Cluster if !principal.runs_the_cluster() => {
                let detail =
                    "Cluster operations require access to all sites of the default tenant.";
                denied(detail.to_owned())
            }
            _ => Ok(()),
        }
    }
}
