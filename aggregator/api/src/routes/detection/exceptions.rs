//! `/exceptions`: suppressions, expected behaviours, authorised hosts and approved vendors as one list.

use std::net::IpAddr;

use ipnet::IpNet;
use wardmesh_common::domain_name::owned_domain;
use wardmesh_common::rule::RuleName;
use wardmesh_domain::state::detection::exceptions::suppression_id;
use wardmesh_domain::state::detection::suppression_terms::{HOSTS_MAX, NEVER, Terms};
use wardmesh_domain::state::detection::suppressions::{Scope, Suppress};
use wardmesh_domain::state::exception_list::Exception;
use wardmesh_inventory::local_time;
use wardmesh_model::choices::Rules;
use wardmesh_model::detection::exceptions::{ExceptionStatus, ExceptionView, NewException};
use wardmesh_model::detection::suppressions::{Lifting, Preview};

use super::suppressions::covered;
use crate::http::choices::not_among;
use crate::query::view::Pinned;
use crate::routes::detection::suppressions::preview_of;
use crate::routes::prelude::*;

/// The longest DNS name.
const DOMAIN_LENGTH_MAX: usize = 253;

operations! {
    GET "/api/v1/exceptions" => list_exceptions: SEE, Sites, Page, Seconds, List, Bearer;
    POST "/api/v1/exceptions" => create_exception: JUDGE, Sites, Page, Seconds, Never, Bearer;
    POST "/api/v1/exceptions/{id}/end" => end_exception: JUDGE, Sites, Page, Seconds, Never, Bearer;
}

fn status(one: &Exception, now: Timestamp) -> ExceptionStatus {
    match (one.from, one.until) {
        (_, Some(until)) if until <= now => ExceptionStatus::Ended,
        (Some(from), _) if from > now => ExceptionStatus::Scheduled,
        _ => ExceptionStatus::Active,
    }
}

fn exception_view(state: &Pinned<'_>, one: &Exception) -> ExceptionView {
    let name = |end: &String| {
        end.parse()
            .ok()
            .and_then(|id| state.summary(id))
            .map_or_else(|| end.clone(), |device| device.name)
    };
    let (count, status) = (state.exception_count(&one.id), status(one, state.at()));
    let mut hiding = state.suppressions().filter(|row| {
        status == ExceptionStatus::Active
            && matches!(one.end, Intent::Lift(number) if number == row.number)
    });
    ExceptionView {
        id: one.id.clone(),
        kind: one.kind,
        who: one.who.iter().map(name).collect(),
        what: one.what.clone(),
        targets: one.targets.iter().map(name).collect(),
        site: one.site.clone(),
        from: one.from.map(time),
        until: one.until.map(time),
        status,
        reason: one.reason.clone(),
        by: one.by.clone(),
        applied: count.map_or(0, |count| count.count),
        last_applied: count.map(|count| time(count.last)),
        hidden: hiding
            .next()
            .map_or(0, |row| covered(state, (&row.what.scope, state.terms_of(row))).count()),
    }
}

/// List exceptions
///
/// Suppressions, expected behaviours, authorised hosts and approved vendors, sorted by ID.
#[describe(tag = "findings",
    params(("site" = Option<String>, Query, description = "Only those that hold at this site."),
        ("ended" = Option<bool>, Query, description = "Include suppressions that have ended."),
        FullPageParameters, ReadParameters),
    responses((status = 200, body = List<ExceptionView>)))]
async fn list_exceptions(api: Api, request: ListRequest) -> Reply {
    let ListRequest { asked, paging, fresh } = request;
    let site = asked.parameters().read::<SiteId>("site")?;
    let has_ended = asked.parameters().read("ended")?.unwrap_or(false);
    api.read_pinned(asked, move |state, asked| {
        let is_wanted = |one: &Exception| {
            (one.site.is_none() || site.is_none() || one.site == site)
                && (has_ended || status(one, state.at()) != ExceptionStatus::Ended)
        };
        let mut all: Vec<_> = state.exceptions().filter(is_wanted).collect();
        all.sort_by(|one, other| one.id.cmp(&other.id));
        let taken = paging.take(
            all.into_iter(),
            |one| one.id.clone().into_bytes(),
            |one| exception_view(state, one),
        )?;
        Ok(fresh.list(asked, taken.items, paging.page(taken.last, None, None), fresh.meta(state)))
    })
    .await
}

fn prefix(text: &str) -> Option<IpNet> {
    let prefix = text.parse::<IpAddr>().map(IpNet::from).or_else(|_| text.parse()).ok();
    prefix.filter(|prefix| *prefix == prefix.trunc() && prefix.prefix_len() > 0)
}

/// Findings name the domain that one owner controls. A longer name is refused rather than widened.
fn read_target(text: &str) -> Result<String, Problem> {
    let domain = text.trim_end_matches('.').to_ascii_lowercase();
    let is_domain = domain.len() <= DOMAIN_LENGTH_MAX
        && domain.contains('.')
        && domain.ends_with(|sign: char| sign.is_ascii_alphabetic())
        && domain.split('.').all(|label| {
            !label.is_empty()
                && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_".contains(&byte))
        });
    match prefix(text) {
        Some(prefix) => Ok(prefix.to_string()),
        None if !is_domain => Err(Problem::field(
            "/target",
            format!("'{text:.80}' is not a domain, an address or a prefix"),
        )),
        None if owned_domain(&domain) != domain => {
            let owned = owned_domain(&domain);
            Err(Problem::field("/target", format!("findings cover whole domains: give {owned}")))
        }
        None => Ok(domain),
    }
}

fn read_scope(rule: Option<String>, site: Option<String>) -> Result<Scope, Problem> {
    let rules = Rules::words();
    if let Some(rule) = rule.as_ref().filter(|rule| !rules.contains(&rule.as_str())) {
        return Err(Problem::field("/rule", not_among(rule, &rules)));
    }
    let site = site
        .map(|site| site.parse())
        .transpose()
        .map_err(|cause| Problem::field("/site", cause))?;
    Ok(Scope { rule, site, ..Scope::default() })
}

/// The start and end of an exception. Local times are resolved here, so that the command carries only instants.
struct Period {
    from: Option<Timestamp>,
    until: Option<Timestamp>,
}

impl Period {
    fn read(from: Option<&str>, until: Option<&str>, tz: Option<&str>) -> Result<Self, Problem> {
        let zone =
            tz.map(local_time::zone).transpose().map_err(|cause| Problem::field("/tz", cause))?;
        let start = from.and_then(local_time::parse);
        let end = until.and_then(local_time::parse);
        if let (Some(zone), Some(start), Some(end)) = (&zone, start, end)
            && let Some(period) = local_time::period(zone, start..end)
        {
            return Ok(Self { from: Some(period.start), until: Some(period.end) });
        }
        let opening = start.and_then(|start| local_time::opening(zone.as_ref()?, start));
        let closing = end.and_then(|end| local_time::closing(zone.as_ref()?, end));
        let instant = |member, text: &str, local: Option<Timestamp>| {
            local.map_or_else(|| text.parse(), Ok).map_err(|cause| Problem::field(member, cause))
        };
        Ok(Self {
            from: from.map(|text| instant("/from", text, opening)).transpose()?,
            until: until.map(|text| instant("/until", text, closing)).transpose()?,
        })
    }
}

pub(super) fn read_new_exception(
    request: NewException,
    device: Option<DeviceId>,
    now: Timestamp,
) -> Result<(Suppress, Terms), Problem> {
    let scope =
        Scope { device, subject: request.subject, ..read_scope(request.rule, request.site)? };
    if request.hosts.len() > HOSTS_MAX {
        return Err(Problem::field(
            "/hosts",
            format!("at most {HOSTS_MAX} are allowed: combine them into prefixes"),
        ));
    }
    let host = |text: &String| {
        prefix(text).ok_or_else(|| {
            Problem::field(
                "/hosts",
                format!("'{text:.80}' is not an address, or a prefix without host bits"),
            )
        })
    };
    let period =
        Period::read(request.from.as_deref(), request.until.as_deref(), request.tz.as_deref())?;
    let terms = Terms {
        from: period.from,
        hosts: request.hosts.iter().map(host).collect::<Result<_, _>>()?,
        target: request.target.as_deref().map(read_target).transpose()?,
    };
    let is_one_indicator =
        scope.rule.as_deref() == Some(RuleName::IndicatorSeen.as_str()) && scope.subject.is_some();
    let is_narrow = terms.target.is_some()
        || is_one_indicator
        || scope.rule.is_some() && !terms.hosts.is_empty();
    let until = match period.until {
        _ if !scope.is_bounded() && terms.hosts.is_empty() && terms.target.is_none() => {
            return Err(Problem::field(
                "",
                "at least one of 'rule', 'site', 'hosts' or 'target' is required",
            ));
        }
        None if is_narrow => NEVER,
        None => {
            return Err(Problem::field(
                "/until",
                "'until' is required without a target, or a rule and hosts",
            ));
        }
        Some(until) if until > now && terms.from < Some(until) => until,
        Some(_) if terms.from.is_none() => {
            return Err(Problem::field("/until", "'until' must be in the future"));
        }
        Some(_) => {
            return Err(Problem::field(
                "/until",
                "'until' must be in the future, and after 'from'",
            ));
        }
    };
    Ok((Suppress { scope, until }, terms))
}

/// Add an exception
///
/// Hides the matching findings, also from a later time on, as for a maintenance window. They are still recorded, and those
/// that are still open return when it ends. With `preview=true`, returns the findings that match now and changes nothing.
#[describe(tag = "findings",
    request_body = NewException,
    params(("preview" = Option<bool>, Query, description = "Report the matching findings without hiding them.")),
    responses((status = 200, body = Preview, description = "The preview, with `preview=true`."),
        (status = 201, body = ExceptionView)))]
async fn create_exception(api: Api, asked: Asked, Body(new): Body<NewException>) -> Reply {
    let is_preview = asked.parameters().read::<bool>("preview")?.unwrap_or(false);
    let (why, site) = (reason(&new.reason, true)?, new.site.clone().unwrap_or_default());
    let (what, terms) = read_new_exception(new, None, api.view(&asked).at())?;
    if is_preview {
        let preview = api.read_pinned(asked, move |state, _| {
            Ok(Json(preview_of(state, (&what.scope, Some(&terms)))).into_response())
        });
        return preview.await;
    }
    if what.scope.site.is_none() && asked.principal.sites.is_some() {
        return Err(Problem::new(
            &kinds::FORBIDDEN,
            "The token is site-scoped, so 'site' is required.",
        ));
    }
    let (receipt, index) =
        api.decide(&asked, why, Intent::SuppressWithTerms((what, terms))).await?;
    decided(receipt, "site", site)?;
    api.applied_here(index, WAIT_DEFAULT).await?;
    api.read_pinned(asked, move |state, _| {
        let id = suppression_id(index);
        let made = state
            .exceptions()
            .find(|one| one.id == id)
            .ok_or_else(|| Problem::no_such("exception", id))?;
        Ok(applied_at(
            index,
            (StatusCode::CREATED, Json(exception_view(state, &made))).into_response(),
        ))
    })
    .await
}

/// End an exception of any kind
#[describe(tag = "findings",
    request_body = Lifting,
    params(("id" = String, Path, description = "Exception ID.")),
    responses((status = 204, description = "The exception has ended.")))]
async fn end_exception(
    api: Api,
    Path(id): Path<String>,
    asked: Asked,
    Body(body): Body<Lifting>,
) -> Reply {
    let intent = api.view(&asked).exceptions().find(|one| one.id == id).map(|one| one.end);
    let intent = intent.ok_or_else(|| Problem::no_such("exception", &id))?;
    commit(&api, &asked, &body.reason, intent, ("exception", id)).await
}
