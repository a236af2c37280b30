//! `wardmesh credentials` and `wardmesh whoami`: API tokens, and the caller's identity.

use std::io::{self, IsTerminal};

use wardmesh_common::id::{SiteId, TenantId};
use wardmesh_domain::state::resources::credentials::Role;

use crate::access::confirm;
use crate::commands::prelude::*;
use crate::list;

const LIST: &[Column] = &[
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "ROLE", cell: |one| at(one, "/role") },
    Column { heading: "TENANT", cell: |one| at(one, "/tenant") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "STATE", cell: |one| at(one, "/state") },
    Column { heading: "UNTIL", cell: |one| at(one, "/until") },
    Column { heading: "LAST USED", cell: |one| at(one, "/used_at") },
    Column { heading: "BY", cell: |one| at(one, "/by") },
];

const SESSIONS: &[Column] = &[
    Column { heading: "ID", cell: |one| at(one, "/id") },
    Column { heading: "NAME", cell: |one| at(one, "/name") },
    Column { heading: "METHOD", cell: |one| at(one, "/method") },
    Column { heading: "ROLES", cell: |one| at(one, "/roles") },
    Column { heading: "SITES", cell: |one| at(one, "/sites") },
    Column { heading: "SINCE", cell: |one| at(one, "/at") },
    Column { heading: "UNTIL", cell: |one| at(one, "/until") },
];

/// Manage API authentication tokens, their roles (RBAC) and site scopes
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  \
    wardmesh credentials create --role viewer --for grafana\n  \
    wardmesh credentials list")]
pub struct Args {
    #[command(subcommand)]
    verb: Verb,
    #[command(flatten)]
    access: Access,
}

#[derive(Debug, Subcommand)]
enum Verb {
    /// List API tokens, including expired and revoked ones
    #[command(after_help = "Examples:\n  wardmesh credentials list\n  \
        wardmesh credentials list -o json | jq '.[] | select(.used_at == null)'")]
    List {
        #[command(flatten)]
        limit: Limit,
    },
    /// Create an API token and print it (shown only once)
    #[command(
        after_help = "Examples:\n  wardmesh credentials create --role viewer --for grafana\n  \
        wardmesh credentials create --role clinical-engineer --site stj --for 'biomed St John' --ttl 365d\n\n\
        Roles: viewer, analyst, clinical-engineer, network-engineer, operator, auditor,\n\
        admin\n\
        A site-scoped token hunts within its sites and sees only their part of a finding."
    )]
    Create {
        /// Grant this RBAC role (see the list below)
        #[arg(long, value_parser = role)]
        role: Role,
        /// Name the token's holder, as recorded in the audit log
        #[arg(long = "for", value_name = "NAME")]
        name: String,
        /// Restrict the token to this site (repeatable; default: all sites)
        #[arg(long)]
        site: Vec<SiteId>,
        /// Create the token in this tenant (default: your own)
        #[arg(long)]
        tenant: Option<TenantId>,
        /// Expire the token after this duration, at most ten years
        #[arg(long, value_name = "SPAN", default_value = "90d")]
        ttl: String,
    },
    /// List the users who are signed in to the console
    #[command(after_help = "Examples:\n  wardmesh credentials sessions\n  \
        wardmesh credentials sessions -o json | jq -r '.[].name'")]
    Sessions {
        #[command(flatten)]
        limit: Limit,
    },
    /// Revoke an API token or a console session with immediate effect
    #[command(after_help = "Examples:\n  wardmesh credentials revoke crd_5feceb66ffc86f38\n  \
        wardmesh credentials revoke crd_5feceb66ffc86f38 --yes")]
    Revoke {
        /// Select the token (`crd_…`) or session (`ses_…`) by ID
        id: String,
        /// Skip the confirmation prompt
        #[arg(short, long)]
        yes: bool,
    },
}

fn role(word: &str) -> Result<Role, String> {
    let known = Role::ALL.iter().find(|role| role.as_str() == word);
    known.copied().ok_or_else(|| "there is no such role".to_owned())
}

/// Carries the command out.
///
/// # Errors
/// [`Failure`]: of the cluster, of the way to it, or of the output.
pub fn run(args: &Args, out: &mut dyn Write) -> Result<(), Failure> {
    let access = &args.access;
    match &args.verb {
        Verb::List { limit } => {
            list::print(access, ("/api/v1/credentials", Vec::new()), *limit, LIST, out)
        }
        Verb::Create { role, name, site, tenant, ttl } => {
            let sites: Vec<_> = site.iter().map(SiteId::as_str).collect();
            let mut body = json!({"name": name, "role": role.as_str(), "sites": sites, "ttl": ttl});
            if let Some(tenant) = tenant {
                body["tenant"] = Value::from(tenant.as_str());
            }
            let created = access.client().post("/api/v1/credentials", &body)?;
            if access.output == Format::Table {
                note("the token is shown this once: keep it, and set WARDMESH_TOKEN to it");
            }
            Ok(output::thing(&created, access.output, out)?)
        }
        Verb::Sessions { limit } => {
            list::print(access, ("/api/v1/sessions", Vec::new()), *limit, SESSIONS, out)
        }
        Verb::Revoke { id, yes } => {
            if !yes {
                let what = format!("the token of {id} will open nothing any more");
                let terminal = io::stdin().is_terminal();
                confirm((&what, id), &mut io::stdin().lock(), terminal)?;
            }
            let kind = if id.starts_with("ses_") { "sessions" } else { "credentials" };
            let path = format!("/api/v1/{kind}/{}", segment(id));
            access.client().delete(&path, &[]).map(drop)
        }
    }
}

/// Show your authenticated identity, role and site scope
#[derive(clap::Args, Debug)]
#[command(after_help = "Examples:\n  wardmesh whoami\n  wardmesh whoami -o json | jq -r .name")]
pub struct WhoAmI {
    #[command(flatten)]
    access: Access,
}

/// Says as whom requests are taken.
///
/// # Errors
/// As [`run`].
pub fn who_am_i(args: &WhoAmI, out: &mut dyn Write) -> Result<(), Failure> {
    let mut who = args.access.client().get("/api/v1/whoami", &[])?;
    // Over a hundred operations would bury the identity.
    if let Some(members) = who.as_object_mut() {
        members.shift_remove("operations");
    }
    Ok(output::thing(&who, args.access.output, out)?)
}
