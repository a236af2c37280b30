//! `/access`: this node's settings for access control, and the stricter ones that are recommended.

use wardmesh_domain::documents::{Account, BackupSchedule, LatestBackup};
use wardmesh_model::access::settings::{AccessView, Recommendation};

use crate::access::AccountKey;
use crate::query::system::secret_review::review_secrets;
use crate::routes::prelude::*;

operations! {
    GET "/api/v1/access" => get_access_settings: OVERSEE, Tenant, Page, Seconds, Never, Bearer;
}

/// Get the node's access settings and recommendations
#[describe(tag = "access",
    params(ReadParameters), responses((status = 200, body = AccessView)))]
async fn get_access_settings(api: Api, asked: Asked) -> Reply {
    let fresh = api.freshen(&asked, Consistency::Local).await?;
    let node = api.clone();
    let caller = asked.principal.clone();
    let secrets = aside(move || review_secrets(&node, &caller)).await?;
    let settings = &api.sign_in;
    let delivery = api.backend.delivery();
    let view = api.view(&asked);
    let backups = view.access_record::<BackupSchedule>(LatestBackup::KEY);
    let has_other_sessions = !settings.require_mfa || settings.has_single_sign_on;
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
            delivery.networks.is_empty() && secrets.has_outlets,
            "delivery.allowed_networks",
            "sinks and connectors can reach any address",
        ),
        (!secrets.risks.is_empty(), "delivery.secret_hosts", &secrets.risks.join(", and ")),
        (
            backups.is_some_and(|one| !one.value.is_encrypted),
            "a recipient for backups",
            "scheduled backups are not encrypted",
        ),
    ];
    let own_key = settings.account_key.as_ref().map(AccountKey::fingerprint);
    let is_enabled = |id: &str| view.person(id).is_some_and(|person| !person.is_disabled);
    let accounts = view.access_records::<Account>().filter(|one| is_enabled(&one.row.key));
    let bindings = delivery.secret_hosts.iter().filter(|_| asked.principal.runs_the_cluster());
    let body = AccessView {
        local_accounts: own_key.is_some(),
        people: view.colleagues().count(),
        unreadable_accounts: accounts
            .filter(|one| Some(&one.value.key) != own_key.as_ref())
            .count(),
        recommendations: all
            .into_iter()
            .filter(|(is_off, ..)| *is_off)
            .map(|(_, setting, risk)| Recommendation {
                setting: setting.to_owned(),
                risk: risk.to_owned(),
            })
            .collect(),
        require_mfa: settings.require_mfa,
        idle_timeout_seconds: settings.idle_timeout.map(|span| span.as_secs()),
        allowed_networks: delivery.networks.iter().map(ToString::to_string).collect(),
        secret_hosts: bindings.map(|(name, host)| format!("{name}={host}")).collect(),
        secret_hosts_in_use: secrets.in_use,
    };
    Ok(fresh.one(view.applied(), body))
}
