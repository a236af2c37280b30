//! `/access`: this node's settings for access control, and the stricter ones that are recommended.

use super::prelude::*;
use crate::access::AccountKey;
use wardmesh_domain::documents::Account;
use wardmesh_domain::documents::BackupSchedule;
use wardmesh_domain::documents::LatestBackup;
use wardmesh_domain::state::connectors::Connector;
use wardmesh_domain::state::sinks::Sink;

operations! {
    GET "/api/v1/access" => show: OVERSEE, Tenant, Page, Seconds, Never, Bearer;
}

/// Access control at the node serving the request.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = AccessSettings)]
struct AccessView {
    /// Whether the node has the key for local accounts.
    local_accounts: bool,
    /// Number of enabled people.
    people: usize,
    /// Number of local accounts that were enrolled with another key, and so cannot sign in here.
    unreadable_accounts: usize,
    /// The stricter settings that are off.
    recommendations: Vec<Recommendation>,
}

/// A stricter setting that is off.
#[derive(Debug, Serialize, ToSchema)]
struct Recommendation {
    /// The configuration key or flag.
    setting: &'static str,
    /// What is possible without it.
    risk: &'static str,
}

/// Get the node's access settings and recommendations
#[describe(tag = "access", operation_id = "get_access_settings",
    params(ReadParameters), responses((status = 200, body = AccessView)))]
async fn show(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let (settings, delivery, view) = (&api.sign_in, api.backend.delivery(), api.view(&asked));
    let sinks = view.rows::<Sink>().map(|sink| sink.settings.secret_file.is_some());
    let secrets: Vec<_> = sinks
        .chain(view.rows::<Connector>().map(|one| one.settings.secret_file.is_some()))
        .collect();
    let backups = view.access_record::<BackupSchedule>(LatestBackup::KEY);
    let has_other_sessions = !settings.require_mfa || settings.oidc.client.is_some();
    let all = [
        (
            !settings.require_mfa,
            "http.require_mfa",
            "a token opens the console and approves policies with one factor",
        ),
        (
            settings.idle_timeout.is_none() && has_other_sessions,
            "http.idle_timeout",
            "only sessions of local accounts end when they are idle",
        ),
        (
            delivery.networks.is_empty() && !secrets.is_empty(),
            "delivery.allowed_networks",
            "sinks and connectors can reach any address",
        ),
        (
            delivery.secret_hosts.is_empty() && secrets.contains(&true),
            "delivery.secret_hosts",
            "a secret can be sent to any host",
        ),
        (
            backups.is_some_and(|one| !one.value.is_encrypted),
            "a recipient for backups",
            "scheduled backups are not encrypted",
        ),
    ];
    let own_key = settings.account_key.as_ref().map(AccountKey::fingerprint);
    let is_enabled = |id: &str| view.person(id).is_some_and(|person| !person.is_disabled);
    let accounts = view.access_records::<Account>().filter(|one| is_enabled(&one.row.key));
    let body = AccessView {
        local_accounts: own_key.is_some(),
        people: view.colleagues().count(),
        unreadable_accounts: accounts
            .filter(|one| Some(&one.value.key) != own_key.as_ref())
            .count(),
        recommendations: all
            .into_iter()
            .filter(|(is_off, ..)| *is_off)
            .map(|(_, setting, risk)| Recommendation { setting, risk })
            .collect(),
    };
    Ok(fresh.one(view.applied(), body))
}
