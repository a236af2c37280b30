//! `/detection`: learning periods, authorised hosts, coverage and expected behaviours.

use std::net::IpAddr;
use std::time::Duration;

use ipnet::IpNet;
use wardmesh_common::net::is_public;
use wardmesh_common::time::span;
use wardmesh_domain::correlate::host_role::HostRole;
use wardmesh_domain::state::Feature;
use wardmesh_domain::state::detection::settings::{
    Authorisation, DetectionSettings, LearningPeriod,
};
use wardmesh_model::detection::settings::{HostAuthorisation, HostView, NewLearningPeriod};

use crate::routes::prelude::*;

mod coverage;
mod expected;
pub(super) mod packet_link;

const LEARNING_MAX: Duration = Duration::from_hours(365 * 24);

/// The shortest IPv4 and IPv6 prefixes. A wider one would switch detection off for whole departments.
const LENGTH_MIN: (u8, u8) = (24, 64);

operations! {
    PUT "/api/v1/detection/learning-period" => set_learning_period: JUDGE, Sites, Page, Seconds, Never, Bearer;
    GET "/api/v1/detection/hosts" => list_authorised_hosts: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/detection/hosts" => authorise_host: JUDGE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/detection/hosts/revoke" => revoke_host: JUDGE, Sites, Page, Seconds, Never, Bearer;
    + coverage, expected, packet_link
}

/// The site that a setting is for; `None` for all.
fn scope(asked: &Asked, site: Option<&str>) -> Result<Option<SiteId>, Problem> {
    if site.is_none() && asked.principal.sites.is_some() {
        return Err(Problem::new(
            &kinds::FORBIDDEN,
            "The token is site-scoped, so 'site' is required.",
        ));
    }
    site.map(|site| site.parse::<SiteId>().map_err(|cause| Problem::field("/site", cause)))
        .transpose()
}

/// Set the learning period
///
/// The site list shows the period in effect at each site.
#[describe(tag = "findings",
    request_body = NewLearningPeriod,
    responses((status = 204, description = "The period is set.")))]
async fn set_learning_period(api: Api, asked: Asked, Body(new): Body<NewLearningPeriod>) -> Reply {
    let read = |text: &str| {
        let period = span(text).or((text == "0").then_some(Duration::ZERO));
        let fault = || {
            Problem::field(
                "/period",
                format!("'{text:.80}' is not a duration from 0s to 365d, such as 36h"),
            )
        };
        period
            .filter(|period| *period <= LEARNING_MAX)
            .map(|period| period.as_secs())
            .ok_or_else(fault)
    };
    let period = LearningPeriod {
        site: scope(&asked, new.site.as_deref())?,
        seconds: new.period.as_deref().map(read).transpose()?,
    };
    commit(
        &api,
        &asked,
        &new.reason,
        Intent::SetLearningPeriod(period),
        ("site", new.site.unwrap_or_default()),
    )
    .await
}

fn read_host_authorisation(
    authorisation: &HostAuthorisation,
    asked: &Asked,
) -> Result<Authorisation, Problem> {
    let role =
        HostRole::ALL.iter().find(|role| role.as_str() == authorisation.role).ok_or_else(|| {
            let all: Vec<_> = HostRole::ALL.iter().map(|role| role.as_str()).collect();
            Problem::field(
                "/role",
                format!("'{:.80}' is not one of {}", authorisation.role, all.join(", ")),
            )
        })?;
    let fault = |fault: &str| {
        Problem::field("/address", format!("'{:.80}' {fault}", authorisation.address))
    };
    let prefix = authorisation
        .address
        .parse::<IpAddr>()
        .map(IpNet::from)
        .or_else(|_| authorisation.address.parse());
    let prefix = prefix.map_err(|_| fault("is not an IP address or prefix"))?;
    let least = if prefix.addr().is_ipv4() { LENGTH_MIN.0 } else { LENGTH_MIN.1 };
    if prefix.prefix_len() < least {
        return Err(fault(&format!("is wider than /{least}")));
    }
    if prefix != prefix.trunc() {
        return Err(fault(&format!(
            "has host bits set: give {} or {}",
            prefix.addr(),
            prefix.trunc()
        )));
    }
    Ok(Authorisation { site: scope(asked, authorisation.site.as_deref())?, role: *role, prefix })
}

/// Moves the role of a private address to its network's home. Sites that reuse the range have other hosts there.
fn at_home(api: &Api, asked: &Asked, host: Authorisation) -> Result<Authorisation, Problem> {
    let Authorisation { site, prefix, .. } = &host;
    if is_public(&prefix.addr()) {
        return Ok(host);
    }
    let homes = api.view(asked).prefix_homes(site.as_ref(), *prefix);
    let cause = match &Vec::from_iter(homes)[..] {
        [home] => return Ok(Authorisation { site: Some(home.clone()), ..host }),
        [] => format!("no site is known to have {prefix}"),
        several => {
            let names = Vec::from_iter(several.iter().map(SiteId::as_str));
            format!("{prefix} is used at several sites ({})", names.join(", "))
        }
    };
    Err(Problem::field("/site", format!("{cause}: name the site of this host")))
}

/// Authorise a scanner or server
///
/// The acts that belong to its role raise no finding above low from now on.
#[describe(tag = "findings",
    request_body = HostAuthorisation,
    responses((status = 204, description = "The host is authorised.")))]
async fn authorise_host(api: Api, asked: Asked, Body(host): Body<HostAuthorisation>) -> Reply {
    let new = at_home(&api, &asked, read_host_authorisation(&host, &asked)?)?;
    if new.role == HostRole::Administration
        && let Some(refusal) = api.view(&asked).needs_feature(Feature::Paging)
    {
        return Err(refusal.into());
    }
    let intent = Intent::AuthoriseHost(new);
    commit(&api, &asked, &host.reason, intent, ("site", host.site.unwrap_or_default())).await
}

/// Revoke the authorisation of a host
#[describe(tag = "findings",
    request_body = HostAuthorisation,
    responses((status = 204, description = "The authorisation is revoked.")))]
async fn revoke_host(api: Api, asked: Asked, Body(host): Body<HostAuthorisation>) -> Reply {
    let named = read_host_authorisation(&host, &asked)?;
    let is_stored = api.view(&asked).rows::<DetectionSettings>().any(|settings| {
        settings.site == named.site
            && settings.hosts.iter().any(|one| (one.role, one.prefix) == (named.role, named.prefix))
    });
    let intent = Intent::RevokeHost(if is_stored { named } else { at_home(&api, &asked, named)? });
    let name = format!(
        "{} as {} at {}",
        host.address,
        host.role,
        host.site.as_deref().unwrap_or("all sites")
    );
    commit(&api, &asked, &host.reason, intent, ("authorisation", name)).await
}

fn host_key(host: &HostView) -> Vec<u8> {
    format!("{} {} {}", host.site.as_ref().map_or("", SiteId::as_str), host.role, host.address)
        .into_bytes()
}

/// List authorised hosts
///
/// Sorted by site, role and address. A site-scoped caller sees only the entries of its sites.
#[describe(tag = "findings",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<HostView>)))]
async fn list_authorised_hosts(api: Api, request: ListRequest) -> Reply {
    let state = api.view(&request.asked);
    let hosts = state.rows::<DetectionSettings>().flat_map(|settings| {
        settings.hosts.iter().map(|host| HostView {
            site: settings.site.clone(),
            address: host.prefix.to_string(),
            role: host.role,
            by: host.by.clone(),
            reason: host.reason.clone(),
        })
    });
    let mut hosts: Vec<_> = hosts.collect();
    hosts.sort_by_cached_key(host_key);
    request.answer(&state, hosts.into_iter(), host_key, HostView::clone)
}
