//! `/groups`: device groups, which firewalls and NAC servers fetch as feeds.

use axum::http::HeaderMap;
use sha2::{Digest, Sha256};
use wardmesh_domain::state::detection::views::Listing;
use wardmesh_domain::state::resources::segmentation::{DeviceGroup, GroupChange, GroupSettings};
use wardmesh_model::segmentation::groups::{GroupView, NewGroup, RenewGroup};

use crate::access::draw;
use crate::query::access::origins::group_token_id;
use crate::query::lists::{from_stored, stored_terms};
use crate::routes::access::credentials::expiry;
use crate::routes::prelude::*;
mod feed;
mod members;

pub(super) use members::matching;

const TTL_DEFAULT: &str = "365d";
const NAME_LENGTH_MAX: usize = 63;
const FILTER_BYTES_MAX: usize = 4_096;

operations! {
    GET "/api/v1/groups" => list_groups: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/groups" => create_group: ALLOW, Sites, Page, Seconds, Never, Bearer;
    DELETE "/api/v1/groups/{name}" => delete_group: ALLOW, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/groups/{name}/renew" => renew_group: ALLOW, Sites, Page, Seconds, Never, Bearer;
    + feed
}

const fn notice(settings: &GroupSettings) -> &'static str {
    match settings.policy {
        Some(_) => "Lists only the devices and addresses that were approved for the policy.",
        None => {
            "Follows unauthenticated traffic. A device joins once it has matched for a day or is labelled, and a medical device stays for seven days."
        }
    }
}

fn problem(settings: &GroupSettings, view: &View<'_>) -> Option<String> {
    let (name, site) = settings.policy.as_ref().zip(settings.site.as_ref())?;
    let rollout = view.rollout(name, site);
    let is_approved = rollout.is_some_and(|one| view.standing_approval(name, &one).is_some());
    (!is_approved).then(|| {
        format!("'{name}' is not approved at {site}, so the feed fails and the firewall keeps its last list")
    })
}

/// A filter as a query string. Text in the filter language has a colon or a space before any equals sign.
fn as_query(filter: &str) -> String {
    let name = filter.split(['=', ':', ' ']).next().unwrap_or_default();
    match filter.is_empty() || filter[name.len()..].starts_with('=') {
        true => filter.to_owned(),
        false => url::form_urlencoded::Serializer::new(String::new())
            .append_pair("filter", filter)
            .finish(),
    }
}

/// Refuses a misspelt class or rule, which would leave a group empty.
async fn check_keywords(api: &Api, asked: &Asked, query: &str) -> Result<(), Problem> {
    let mut terms = stored_terms(Listing::Devices, query);
    for (_, class) in
        url::form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name == "class")
    {
        terms.extend(stored_terms(Listing::Devices, &as_query(&format!("class:{class}"))));
    }
    Ok(api.check_keywords(asked, &terms, "/filter").await?)
}

fn group_view(group: &DeviceGroup, view: &View<'_>, origin: &str) -> GroupView {
    let now = view.at();
    let feed = format!("/api/v1/groups/{}/feed", group.settings.name);
    let (settings, members) = (&group.settings, || group.members.values());
    let of_filter = |count: usize| settings.policy.is_none().then_some(count);
    GroupView {
        name: settings.name.clone(),
        site: settings.site.clone(),
        policy: settings.policy.clone(),
        filter: settings.policy.is_none().then(|| from_stored(Listing::Devices, &settings.filter)),
        notice: notice(settings).to_owned(),
        devices: of_filter(members().filter(|one| one.is_listed(now)).count()),
        joining: of_filter(members().filter(|one| !one.has_joined).count()),
        leaving: of_filter(
            members().filter(|one| one.is_listed(now) && one.leaves_at.is_some()).count(),
        ),
        problem: problem(settings, view),
        feed_url: format!("{origin}{feed}"),
        feed,
        until: time(settings.until),
        fetched_at: group.fetched.as_ref().map(|(at, _)| time(*at)),
        fetched_by: group.fetched.as_ref().map(|(_, address)| address.clone()),
        by: group.by.clone(),
        at: time(group.at),
        token: None,
    }
}

fn find(api: &Api, asked: &Asked, name: &str) -> Result<DeviceGroup, Problem> {
    let view = api.view(asked);
    let found = view.device_groups().find(|one| one.settings.name == name).cloned();
    found.ok_or_else(|| Problem::no_such("device group", format!("{name:.80}")))
}

/// List device groups
#[describe(tag = "policies",
    params(PageParameters, ReadParameters),
    responses((status = 200, body = List<GroupView>)))]
async fn list_groups(api: Api, headers: HeaderMap, request: ListRequest) -> Reply {
    let origin = api.console_origin(&headers);
    let view = api.view(&request.asked);
    request.answer(
        &view,
        view.device_groups(),
        |one| one.settings.name.as_bytes().to_vec(),
        |one| group_view(one, &view, &origin),
    )
}

fn new_token() -> Result<(String, [u8; 32]), Problem> {
    let token = draw("wmg_").map_err(|cause| Problem::new(&kinds::INTERNAL, cause))?;
    let hash = Sha256::digest(&token).into();
    Ok((token, hash))
}

async fn commit(api: &Api, asked: &Asked, change: GroupChange, why: &str) -> Result<u64, Problem> {
    let token = match &change {
        GroupChange::Create(settings) | GroupChange::Renew(settings) => Some(settings.clone()),
        GroupChange::Remove(_) => None,
    };
    let (receipt, index) =
        api.decide(asked, reason(why, false)?, Intent::ChangeGroup(change)).await?;
    decided(receipt, "site or device group", "named in the request")?;
    if let Some(settings) = token {
        api.record_origin(
            &asked.principal,
            &asked.principal.tenant,
            &group_token_id(&settings),
            settings.until,
        )
        .await?;
    }
    Ok(api.applied_here(index, WAIT_DEFAULT).await.map(|_| index)?)
}

fn answer(
    api: &Api,
    asked: &Asked,
    headers: &HeaderMap,
    name: &str,
    token: Option<String>,
) -> Result<Json<GroupView>, Problem> {
    let group = find(api, asked, name)?;
    Ok(Json(GroupView {
        token,
        ..group_view(&group, &api.view(asked), &api.console_origin(headers))
    }))
}

/// Create a device group and its token
///
/// The token can read this group's feed and nothing else. Returns 409 below apply version 3.
#[describe(tag = "policies",
    request_body = NewGroup,
    responses((status = 201, body = GroupView)))]
async fn create_group(
    api: Api,
    headers: HeaderMap,
    asked: Asked,
    Body(new): Body<NewGroup>,
) -> Reply {
    let is_plain =
        new.name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte));
    if !is_plain || !(1..=NAME_LENGTH_MAX).contains(&new.name.len()) {
        return Err(Problem::field(
            "/name",
            format!("'name' must have 1 to {NAME_LENGTH_MAX} letters, digits, '-' or '_'"),
        ));
    }
    let filter = as_query(new.filter.unwrap_or_default().trim());
    api.view(&asked).check_storable(Listing::Devices, &filter)?;
    check_keywords(&api, &asked, &filter).await?;
    match (&new.policy, filter.len(), &new.site) {
        (Some(_), 1.., _) | (None, 0, _) => {
            return Err(Problem::field("", "exactly one of 'policy' and 'filter' is required"));
        }
        (Some(_), _, None) => {
            return Err(Problem::field(
                "/site",
                "a policy is approved by site, so 'site' is required",
            ));
        }
        (_, length, _) if length > FILTER_BYTES_MAX => {
            return Err(Problem::field(
                "/filter",
                format!("'filter' exceeds the limit of {FILTER_BYTES_MAX} bytes"),
            ));
        }
        _ => {}
    }
    api.catch_up().await?;
    let site = new.site.map(|site| api.site_named(&asked, &site)).transpose()?;
    let (until, (token, hash)) =
        (expiry(new.ttl.as_deref().unwrap_or(TTL_DEFAULT), api.view(&asked).at())?, new_token()?);
    let filter = api.view(&asked).to_stored(Listing::Devices, &filter)?;
    let settings =
        GroupSettings { name: new.name.clone(), site, policy: new.policy, filter, hash, until };
    api.check_version(&asked, Intent::ChangeGroup(GroupChange::Create(settings.clone())))?;
    let evaluated = members::evaluate(&api, &asked, &settings, None).await?;
    let index = commit(&api, &asked, GroupChange::Create(settings), &new.reason).await?;
    let index =
        members::store(&api, &asked, &new.name, evaluated.changes, None).await?.unwrap_or(index);
    Ok(applied_at(
        index,
        (StatusCode::CREATED, answer(&api, &asked, &headers, &new.name, Some(token))?)
            .into_response(),
    ))
}

/// Extend or replace a group's token
#[describe(tag = "policies",
    request_body = RenewGroup,
    params(("name" = String, Path, description = "Group name.")),
    responses((status = 200, body = GroupView)))]
async fn renew_group(
    api: Api,
    Path(name): Path<String>,
    headers: HeaderMap,
    asked: Asked,
    Body(new): Body<RenewGroup>,
) -> Reply {
    api.catch_up().await?;
    let old = find(&api, &asked, &name)?.settings;
    let until = expiry(new.ttl.as_deref().unwrap_or(TTL_DEFAULT), api.view(&asked).at())?;
    let (token, hash) = new.rotate.then(new_token).transpose()?.unzip();
    let settings = GroupSettings { hash: hash.unwrap_or(old.hash), until, ..old };
    let index = commit(&api, &asked, GroupChange::Renew(settings), &new.reason).await?;
    Ok(applied_at(index, answer(&api, &asked, &headers, &name, token)?.into_response()))
}

/// Delete a device group and revoke its token
#[describe(tag = "policies",
    params(("name" = String, Path, description = "Group name.")),
    responses((status = 204, description = "The group is deleted.")))]
async fn delete_group(api: Api, Path(name): Path<String>, asked: Asked) -> Reply {
    api.catch_up().await?;
    let change = GroupChange::Remove(find(&api, &asked, &name)?.settings);
    Ok(applied_at(commit(&api, &asked, change, "").await?, StatusCode::NO_CONTENT.into_response()))
}
